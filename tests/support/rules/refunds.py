"""What comes back for units: their share of the line and of its taxes, and the cash for it after rounding."""

from collections import Counter
from decimal import Decimal

from store_manager.services.money import gift_cards
from tests.support.rules import Rule, without
from tests.support.rules.sale_examples import compute, name_figures, select_examples
from tests.support.rules.sale_shop import open_shop
from tests.support.shop.sale_items import CARD, taxes_of

REFUNDS = Rule(
    "refunds",
    select_examples("return.", "refunded"),
    by_route=(
        "cash-refund",
        "two-cash-refunds",
        "three-returns",
        "given-away",
        "the cheapest of three is free",
    ),
    compute=compute,
    prepare=open_shop,
    is_used_by=lambda fields: {"method", "gift_card"} <= fields and "tendered" not in fields,
)

CASH = {"method": "CASH"}
ZERO = Decimal("0.00")


def list_returned(shop):
    """Return the item of each of the example's returns."""
    returns = shop.given["returns"]
    return [shop.items[returned["line"] - 1] | {"quantity": returned["quantity"]} for returned in returns]


def read_refund(place, entries):
    """Return the figures of the refunds among these entries."""
    refunds = [entry for entry in entries if entry["kind"] == "REFUND"]
    taxes = Counter()
    for entry in refunds:
        taxes.update({code: Decimal(tax) for code, tax in taxes_of(entry).items()})
    amount = sum((Decimal(entry["amount"]) for entry in refunds), ZERO)
    in_cash = [entry for entry in refunds if entry["method"] == "CASH"]
    cash = sum((Decimal(entry["amount"]) + Decimal(entry["rounding"]) for entry in in_cash), ZERO)
    return name_figures(f"return.{place}.", taxes, refund=amount, cash_out=cash)


def refund_in_turn(shop, order, send):
    """Send each return of the example. `send` takes the order and an item, and returns the changed order."""
    figures = {}
    for place, item in enumerate(list_returned(shop), 1):
        known = len(order["entries"])
        order = send(order, item)
        figures |= read_refund(place, order["entries"][known:])
    return figures | {"refunded": order["paid_back"]}


@REFUNDS.adapter("return_items")
def returns(shop):
    sale = shop.sell(shop.list_tenders())
    return refund_in_turn(shop, sale, lambda order, item: shop.api.on(order, "returns", items=[item]))


@REFUNDS.adapter("return_items")
def returns_of_an_offline_sale(shop):
    sale = shop.sell_offline(shop.list_tenders())
    return refund_in_turn(shop, sale, lambda order, item: shop.api.on(order, "returns", items=[item]))


@REFUNDS.adapter("exchange_items")
def exchanges_for_free_goods(shop):
    def exchange(order, item):
        return shop.api.on(order, "exchanges", returned=[item], items=[shop.free_item])["returned"]

    return refund_in_turn(shop, shop.sell(shop.list_tenders()), exchange)


has_no_reduction = without("discounts", "promotions")
"""A reduction may depend on the units that stay, which is a matter of pricing."""


def place_and_pay(shop):
    order = shop.place()
    for tender in shop.list_tenders():
        order = shop.api.on(order, "payment", **tender)
    return order


@REFUNDS.adapter("give_up_items", takes=has_no_reduction)
def cancellations(shop):
    return refund_in_turn(
        shop, place_and_pay(shop), lambda order, item: shop.api.on(order, "cancellations", items=[item])
    )


@REFUNDS.adapter("swap_items", takes=has_no_reduction)
def swaps_for_free_goods(shop):
    def swap(order, item):
        return shop.api.on(order, "swaps", cancelled=[item], items=[shop.free_item])["old_order"]

    return refund_in_turn(shop, place_and_pay(shop), swap)


def returns_all_at_once(given):
    """Tell whether an example has one line, without a reduction, and returns all of it in one go."""
    all_lines = [{"line": place, "quantity": line["quantity"]} for place, line in enumerate(given["lines"], 1)]
    return has_no_reduction(given) and len(all_lines) == 1 and given["returns"] == all_lines


@REFUNDS.adapter("return_without_order", takes=returns_all_at_once)
def return_without_a_receipt(shop):
    returned = shop.api.post("/returns", shop.basket | CASH)
    return read_refund(1, returned["entries"]) | {"refunded": returned["paid_back"]}


@REFUNDS.adapter("change_and_refund", takes=returns_all_at_once, lacks=("return.*.tax.*",))
def excess_of_a_deposit(shop):
    """The deposit is the basket's total. A further item keeps it from paying the whole order."""
    total = shop.api.post("/orders/quote", shop.basket)["total"]
    order = shop.place(items=[*shop.items, shop.free_item | {"unit_price": "1.00"}])
    shop.api.on(order, "payment", amount=total, **CARD)
    changed = shop.api.on(order, "changes", items=[shop.free_item | {"unit_price": "0.00"}], refund=total, **CASH)
    return read_refund(1, changed["entries"]) | {"refunded": changed["paid_back"]}


@REFUNDS.adapter("pay_out_gift_card", takes=returns_all_at_once, lacks=("return.*.tax.*", "refunded"))
def payout_of_the_card_that_got_the_refund(shop):
    card, code = gift_cards.issue()
    shop.api.on(shop.sell(), "returns", items=list_returned(shop), gift_card=code)
    payout = shop.api.post(f"/gift-cards/{card.card_id}/payouts", CASH)
    return name_figures("return.1.", refund=payout["amount"], cash_out=payout["paid_out"])
