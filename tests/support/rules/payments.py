"""What each payment collects: tendered cash, its rounding and its change, gift cards, and parts of a total."""

from decimal import Decimal

from tests.support.rules import Rule
from tests.support.rules.sale_examples import compute, name_figures, select_examples
from tests.support.rules.sale_shop import open_shop
from tests.support.shop import shops
from tests.support.shop.sale_items import balance_of

PAYMENTS = Rule(
    "payments",
    select_examples("payment."),
    by_route=(
        "canada-cash-down",
        "quebec-gift-card",
        "weight-card-then-cash",
        "cash-then-card",
        "cash-rounds-to-nothing",
    ),
    compute=compute,
    prepare=open_shop,
    is_used_by=lambda fields: {"method", "amount"} <= fields or "payments.method" in fields,
    left_out={"pay_out_gift_card": "It pays money out, so the rule of refunds has its adapter."},
)


def read_payments(order, tenders):
    figures = {}
    due = Decimal(order["total"])
    for place, (entry, tender) in enumerate(zip(order["entries"], tenders, strict=True), 1):
        due -= Decimal(entry["amount"])
        collected = Decimal(entry["amount"]) + Decimal(entry["rounding"])
        amounts = {"collected": collected, "rounding": entry["rounding"], "change": entry["change"], "due_after": due}
        if "gift_card" in tender:
            amounts["balance_after"] = balance_of(tender["gift_card"])
        figures |= name_figures(f"payment.{place}.", **amounts)
    return figures


@PAYMENTS.adapter("make_sale")
def sale(shop):
    tenders = shop.list_tenders()
    return read_payments(shop.sell(tenders), tenders)


@PAYMENTS.adapter("make_sale")
def offline_sale(shop):
    tenders = shop.list_tenders()
    return read_payments(shop.sell_offline(tenders), tenders)


@PAYMENTS.adapter("exchange_items")
def exchange(shop):
    tenders = shop.list_tenders()
    return read_payments(shop.exchange_for_basket(payments=tenders), tenders)


@PAYMENTS.adapter("pay_order")
def deposits_and_the_rest(shop):
    tenders = shop.list_tenders()
    order = shop.place()
    for tender in tenders:
        order = shop.api.on(order, "payment", **tender)
    return read_payments(order, tenders)


@PAYMENTS.adapter("pay_order")
def all_parts_at_once(shop):
    tenders = shop.list_tenders()
    return read_payments(shop.api.on(shop.place(), "payment", payments=tenders or [{}]), tenders)


def has_no_gift_card(given):
    return all(payment["method"] != "gift_card" for payment in given["payments"])


@PAYMENTS.adapter("pay_account", takes=has_no_gift_card, lacks=("payment.*.change",))
def payments_of_a_debt(shop):
    user_id = str(shops.new_user().user_id)
    url = f"/users/{user_id}/account"
    shop.api.request("PUT", url, {"limit": "1000.00"})
    debt = shop.sell([{"method": "STORE_ACCOUNT"}], user_id=user_id)["total"]
    figures = {}
    *parts, last = shop.list_tenders()
    for place, tender in enumerate([*parts, last], 1):
        amount = debt if tender is last else tender.get("amount") or tender["tendered"]
        payment = shop.api.post(f"{url}/payments", {"method": tender["method"], "amount": amount})
        debt = shop.api.get(url)["debt"]
        rounding = Decimal(payment["collected"]) - Decimal(payment["amount"])
        figures |= name_figures(f"payment.{place}.", collected=payment["collected"], rounding=rounding, due_after=debt)
    return figures
