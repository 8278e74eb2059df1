"""What a basket costs: its taxes, its discounts, its promotions and their rounding."""

import re
from decimal import Decimal

from tests.support.rules import Rule, without
from tests.support.rules.sale_examples import compute, name_figures, select_examples
from tests.support.rules.sale_shop import open_shop
from tests.support.shop.sale_items import CARD, taxes_of

PRICES = Rule(
    "prices",
    select_examples("total", "net", "discount", "tax.", "line."),
    by_route=(
        "square-three-discounts",
        "included-five-lines",
        "weight-card-then-cash",
        "exempt-included",
        "given-away",
        "all-off",
        "nothing-off-and-no-tax",
        "a meal is shared before its taxes are found",
        "a code gives its promotion",
        "each line gets its best saving, so an offer on tea leaves the trade discount on the rest",
        "a kit rests if its parts have a better offer, and another kit still applies",
        "a set price takes no pack that it does not name",
        "a customer group's price competes with a sale price, and an offer for everybody reduces it",
        "weighed goods that are named get a price for the unit of their price",
    ),
    compute=compute,
    prepare=open_shop,
    is_used_by=lambda fields: not fields.isdisjoint({"discounts.percent", "apply_promotions"}),
    left_out={"mail_quote": "It mails the page of `print_quote`, and its response has no amount."},
)


def read_totals(total, taxes):
    return name_figures("", taxes, total=total, net=Decimal(total) - sum(map(Decimal, taxes.values())))


def read_prices(order):
    figures = read_totals(order["total"], taxes_of(order)) | {"discount": order["discount"]}
    for place, line in enumerate(order["lines"], 1):
        figures |= name_figures(f"line.{place}.", taxes_of(line), discount=line["discount"], payable=line["payable"])
    return figures


@PRICES.adapter("quote_order")
def preview(shop):
    return read_prices(shop.api.post("/orders/quote", shop.basket | shop.customer))


@PRICES.adapter("print_quote", lacks=("net", "discount", "tax.*", "line.*"))
def printed_preview(shop):
    page = shop.api.request("POST", "/orders/quote.html", shop.basket | shop.customer | {"lang": "en"}).text
    [total] = re.findall(r"\(CAD\)</th><td>\$([\d.]+)", page)
    return {"total": total}


@PRICES.adapter("save_quote", lacks=("discount", "line.*.payable", "line.*.tax.*"))
def saved_quote(shop):
    quote = shop.api.post("/quotes", shop.basket | shop.customer)
    figures = read_totals(quote["total"], taxes_of(quote))
    for index, line in enumerate(quote["lines"]):
        saved = sum(Decimal(saving["amount"]) for saving in quote["savings"] if saving["line"] == index)
        figures |= name_figures(f"line.{index + 1}.", discount=Decimal(line["discount"]) + saved)
    return figures


@PRICES.adapter("place_order")
def order(shop):
    return read_prices(shop.place())


@PRICES.adapter("place_order")
def order_of_a_saved_quote(shop):
    quote_id = shop.api.post("/quotes", shop.basket | shop.customer)["quote_id"]
    items = [{name: value for name, value in item.items() if name != "unit_price"} for item in shop.items]
    return read_prices(shop.api.place(*items, quote_id=quote_id, **shop.customer))


@PRICES.adapter("make_sale")
def sale(shop):
    return read_prices(shop.sell())


@PRICES.adapter("make_sale")
def offline_sale(shop):
    return read_prices(shop.sell_offline())


@PRICES.adapter("change_items")
def change(shop):
    former = shop.api.place(shop.free_item, **shop.customer)
    return read_prices(shop.api.on(former, "items", "PUT", **shop.basket))


@PRICES.adapter("change_and_refund")
def change_that_may_refund(shop):
    former = shop.api.place(shop.free_item, **shop.customer)
    return read_prices(shop.api.on(former, "changes", **shop.basket))


@PRICES.adapter("preview_change", lacks=("net", "discount", "tax.*", "line.*"))
def preview_of_a_change(shop):
    former = shop.api.place(shop.free_item, **shop.customer)
    return {"total": shop.api.on(former, "changes/preview", **shop.basket)["total"]}


@PRICES.adapter("exchange_items")
def exchange(shop):
    is_free = Decimal(preview(shop)["total"]) == 0
    return read_prices(shop.exchange_for_basket(**({} if is_free else {"payments": [CARD]})))


@PRICES.adapter("swap_items")
def swap(shop):
    former = shop.api.on(shop.api.place(shop.free_item, **shop.customer), "payment")
    return read_prices(shop.api.on(former, "swaps", cancelled=[shop.free_item], **shop.basket)["new_order"])


def has_list_prices(given):
    """Tell whether a basket has no price, discount or code of its own, which a repeated order would not get."""
    has_named_price = any("list_price" in line for line in given["lines"])
    return not has_named_price and without("discounts", "promotion_codes")(given)


@PRICES.adapter("repeat_order", takes=has_list_prices)
def repeated_order(shop):
    return read_prices(shop.api.on(shop.place(), "repeat"))


@PRICES.adapter("preview_repetition", takes=has_list_prices)
def preview_of_a_repetition(shop):
    return read_prices(shop.api.on(shop.place(), "repeat/preview"))


@PRICES.adapter(
    "return_without_order",
    takes=without("discounts", "promotion_codes"),
    lacks=("discount", "line.*.discount", "line.*.tax.*"),
)
def return_without_a_receipt(shop):
    returned = shop.api.post("/returns", shop.basket | shop.customer | CARD)
    [entry] = returned["entries"]
    items = returned["returns"][0]["items"]
    payables = {f"line.{place}.payable": item["refund"] for place, item in enumerate(items, 1)}
    return read_totals(entry["amount"], taxes_of(entry)) | payables
