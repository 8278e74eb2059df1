"""Discounts, payments, refunds, exchanges and sales in one call."""

from datetime import timedelta
from functools import partial

from store_manager import clocks
from tests.support.effects import Call, Refused, case
from tests.support.effects.orders import one_unit, other_item
from tests.support.effects.tills import gift_card, open_till, sell, store_credit

PAID, FULFILLED = ["payment"], ["payment", "fulfilment"]
BY_CASH = {"payments": [{"method": "CASH"}]}
WRONG_TOTAL = {"expected_total": Refused(999, "TOTAL_CHANGED")}


def yesterday():
    return (clocks.system_time() - timedelta(days=1)).isoformat()


def plain_call(operation, shop, product_id):
    """Return the URL and the body of an operation's simplest request."""
    one, order = one_unit(product_id), partial(shop.order, product_id)
    dearer = {"returned": one["items"], "items": [{"product_id": product_id, "quantity": 3}]}
    return {
        "place_order": lambda: ("/orders", one),
        "quote_order": lambda: ("/orders/quote", one),
        "make_sale": lambda: ("/sales", one | BY_CASH),
        "change_items": lambda: (f"{order()}/items", one),
        "change_and_refund": lambda: (f"{order()}/changes", one),
        "pay_order": lambda: (f"{order()}/payment", {}),
        "give_up_items": lambda: (f"{order(steps=PAID)}/cancellations", one),
        "return_items": lambda: (f"{order(steps=FULFILLED)}/returns", one),
        "exchange_items": lambda: (f"{order(steps=FULFILLED)}/exchanges", dearer | BY_CASH),
        "swap_items": lambda: (f"{order(steps=PAID)}/swaps", {"cancelled": one["items"], "items": dearer["items"]}),
        "return_without_order": lambda: ("/returns", one | {"method": "CASH"}),
    }[operation]()


def shared_case(*operations):
    """Register a case for fields that several operations share. It also gets the operation's name."""

    def register(prepare):
        for operation in operations:
            case(operation)(partial(prepare, operation))

    return register


@shared_case(
    "place_order", "quote_order", "make_sale", "change_items", "change_and_refund", "exchange_items", "swap_items"
)
def discounts(operation, shop):
    url, body = plain_call(operation, shop, shop.product(9))
    vary = {"discounts.percent": 20, "discounts.line": 0, "discounts.reason": "Staff"}
    total = {} if operation == "quote_order" else WRONG_TOTAL
    return [
        Call(url, body | {"discounts": [{"percent": 10, "reason": "Dent"}]}, vary | total),
        Call(url, body | {"discounts": [{"amount": 1, "reason": "Dent"}]}, {"discounts.amount": 2}),
    ]


@shared_case("quote_order", "make_sale", "change_and_refund", "exchange_items", "swap_items", "return_without_order")
def items(operation, shop):
    return Call(*plain_call(operation, shop, shop.product(9)), other_item(shop.product(9)) | {"items.unit_price": 6})


@shared_case(
    "make_sale", "pay_order", "give_up_items", "return_items", "exchange_items", "swap_items", "return_without_order"
)
def till(operation, shop):
    shift = open_till(shop)
    return Call(*plain_call(operation, shop, shop.product(9)), {"till": shop.word}, read=shift)


@shared_case("make_sale", "exchange_items", "pay_order")
def payments(operation, shop):
    url, body = plain_call(operation, shop, shop.product(9))
    split = {"payments": [{"amount": 2}, {"method": "CARD"}]}
    vary = {"method": "CHEQUE", "reference": "slip 7", "amount": 3}
    return [
        Call(url, body | split, {f"payments.{name}": value for name, value in vary.items()}),
        Call(url, body | BY_CASH, {"payments.tendered": 50}),
    ]


@shared_case("make_sale", "exchange_items", "pay_order")
def payment_from_a_balance(operation, shop):
    url, body = plain_call(operation, shop, product_id := shop.product(9))
    vary = {"gift_card": gift_card(shop, 50)["code"], "store_credit": store_credit(shop, product_id)}
    in_list = Call(url, body | {"payments": [{}]}, {f"payments.{name}": value for name, value in vary.items()})
    return [in_list, Call(url, body, vary | {"amount": 4, "tendered": 50})] if operation == "pay_order" else in_list


@shared_case("give_up_items", "return_items", "exchange_items", "swap_items")
def refund(operation, shop):
    first, second = shop.product(9), shop.product(9)
    lines = [
        {"product_id": one, "quantity": 2, "unit_price": price}
        for one, price in ((first, 20), (first, 30), (second, 20))
    ]
    url = shop.order(items=lines, steps=PAID if operation in ("give_up_items", "swap_items") else FULFILLED)
    step = {
        "give_up_items": "cancellations",
        "return_items": "returns",
        "exchange_items": "exchanges",
        "swap_items": "swaps",
    }[operation]
    name, units = "items", {"line": 1, "unit_price": 30}
    if operation != "return_items":
        units |= {"product_id": second, "quantity": 2}
    if operation == "exchange_items":
        name, units = "returned", units | {"restock": False}
    if operation == "swap_items":
        name = "cancelled"
    vary = {f"{name}.{field}": value for field, value in units.items()}
    body = one_unit(second) | {name: one_unit(first)["items"]}
    return Call(f"{url}/{step}", body, vary | {"method": "CHEQUE", "gift_card": gift_card(shop)["code"]}, read=url)


@case("give_up_items")
def swap_to(shop):
    url, body = plain_call("give_up_items", shop, shop.product(9))
    new_order = shop.send("POST", "/orders", one_unit(shop.product(9)))
    return Call(url, body, {"swap_to": new_order["order_id"]})


@case("give_up_items")
def expected_due(shop):
    call = swap_to(shop)
    return Call(call.url, call.body | call.vary, {"expected_due": Refused(999, "TOTAL_CHANGED")})


@case("return_without_order")
def return_without_order(shop):
    body, card = one_unit(shop.product(9)), gift_card(shop)
    vary = {"items.restock": False, "method": "CARD", "note": "A present", "user_id": shop.user()} | WRONG_TOTAL
    return [
        Call("/returns", body | {"method": "CASH"}, vary),
        Call(
            "/returns", body | {"gift_card": card["code"]}, {"gift_card": gift_card(shop)["code"]}, **balance_of(card)
        ),
    ]


def balance_of(card):
    return {"read": f"/gift-cards/{card['card_id']}", "only": ("balance",)}


@case("make_sale")
def make_sale(shop):
    vary = {"user_id": shop.user(), "note": "A present", "sold_at": yesterday()}
    return Call("/sales", one_unit(shop.product(9)) | BY_CASH, vary)


@case("make_sale")
def sell_gift_card(shop):
    card, vary = gift_card(shop), {"gift_cards.code": gift_card(shop)["code"], "gift_cards.amount": 6}
    return Call("/sales", {"gift_cards": [{"code": card["code"], "amount": 5}]} | BY_CASH, vary, **balance_of(card))


@case("quote_order")
def quote_order(shop):
    open_till(shop)
    exempt = shop.send("PATCH", f"/users/{shop.user()}", {"tax_exemption": "School"})["user_id"]
    body = one_unit(shop.product()) | {"gift_cards": [{"code": gift_card(shop)["code"], "amount": 5}]}
    vary = {"user_id": exempt, "gift_cards.amount": 6, "gift_cards.code": Refused("NONE", "GIFT_CARD_NOT_FOUND")}
    return Call("/orders/quote", body, vary, only=("total",))


@case("correct_payment")
def correct_payment(shop):
    url = f"/orders/{sell(shop, payments=[{'method': 'CASH', 'amount': 2}, {'method': 'CASH'}])}"
    return Call(
        f"{url}/payment",
        {"entry": 1, "method": "CARD"},
        {"entry": 2, "method": "CHEQUE", "reference": "4711"},
        read=url,
    )


def flagged_sale(shop):
    """Return the URL of an offline sale of a product that was not in stock."""
    body = one_unit(shop.product(0)) | BY_CASH | {"sold_at": yesterday()}
    return f"/orders/{shop.send('POST', '/sales', body)['order_id']}"


@case("clear_flags")
def clear_flags(shop):
    url = flagged_sale(shop)
    loads = [{"code": gift_card(shop)["code"], "amount": 20}]
    payments = [{"method": "CARD", "amount": 5}]
    unpaid = shop.send("POST", "/sales", {"gift_cards": loads, "payments": payments, "sold_at": yesterday()})
    held = {"release_loads": Refused(value=False, code="ORDER_STATE_CONFLICT")}
    return [
        Call(f"{url}/review", {}, {"note": "Recounted"}, read=url),
        Call(f"/orders/{unpaid['order_id']}/review", {"release_loads": True}, held),
    ]


@case("list_flagged_sales")
def list_flagged_sales(shop):
    for _ in range(2):
        shop.callback(shop.send, "POST", f"{flagged_sale(shop)}/review")
    return shop.pages("/sales/flagged")
