"""The previews of an order's steps, the fee of a cancellation, and *Order again*."""

from tests.support.effects import Call, Refused, case
from tests.support.effects.excess_deposits import shrink
from tests.support.effects.promotions import TRADE, promote
from tests.support.effects.sales import FULFILLED, PAID, WRONG_TOTAL, shared_case

WRONG_UNIT = {"items.unit": Refused("g", "REQUEST_INVALID")}


@shared_case("preview_return", "preview_cancellation")
def units(operation, shop):
    first, second = shop.product(9), shop.product(9)
    prices = ((first, 20), (first, 30), (second, 40))
    lines = [{"product_id": product_id, "quantity": 2, "unit_price": price} for product_id, price in prices]
    steps, path = (FULFILLED, "returns") if operation == "preview_return" else (PAID, "cancellations")
    url = f"{shop.order(items=lines, steps=steps)}/{path}/preview"
    vary = {"items.product_id": second, "items.quantity": 2, "items.line": 1, "items.unit_price": 30}
    vary |= {"method": "CHEQUE"} | (
        {"refund": 3, "exchange_total": 5} if operation == "preview_return" else {"swap_total": 5}
    )
    return [
        Call(url, {"items": [{"product_id": first, "quantity": 1}]}, vary | WRONG_UNIT),
        Call(url, {"items": [{"sku": f"{shop.word}-1", "quantity": 1}]}, {"items.sku": f"{shop.word}-2"}),
    ]


@shared_case("give_up_items", "preview_cancellation")
def fee(operation, shop):
    url, _ = shrink(shop)
    return Call(f"{url}/cancellations{'/preview' if operation == 'preview_cancellation' else ''}", {}, {"fee": 5})


def all_of_an_offer(shop):
    """Return the URL of a paid order that just reaches a step, and one of its units."""
    promote(shop, **TRADE | {"steps": [{"from": 4, "percent": 10}]})
    item = {"product_id": shop.product(9), "quantity": 4}
    order = shop.send("POST", "/orders", {"items": [item], "apply_promotions": True})
    shop.send("POST", f"/orders/{order['order_id']}/payment", {"method": "CARD"})
    return f"/orders/{order['order_id']}", [item | {"quantity": 1}]


@shared_case("give_up_items", "preview_cancellation", "swap_items")
def undeliverable(operation, shop):
    url, items = all_of_an_offer(shop)
    path = {"give_up_items": "cancellations", "preview_cancellation": "cancellations/preview", "swap_items": "swaps"}
    body = {"items": items}
    if operation == "swap_items":  # as many new units would keep the step
        dear = {"product_id": shop.product(9, price=500), "quantity": 1}
        body = {"cancelled": [items[0] | {"quantity": 2}], "items": [dear]}
    return Call(f"{url}/{path[operation]}", body, {"undeliverable": True})


@case("preview_cancellation")
def goods_of_a_swap(shop):
    shirt, other = shop.product(9), shop.product(9)
    promote(shop, kind="group", parts=[{"count": 3, "products": [shirt]}], percent=100, discounted=1)
    item = {"product_id": shirt, "quantity": 2}
    order = shop.send("POST", "/orders", {"items": [item | {"quantity": 3}], "apply_promotions": True})
    shop.send("POST", f"/orders/{order['order_id']}/payment", {"method": "CARD"})
    url, body = f"/orders/{order['order_id']}/cancellations/preview", {"items": [item], "swap_total": 50}
    vary = {"swap_items.product_id": other, "swap_items.quantity": 1, "swap_items.unit_price": 1}
    by_sku = [{"sku": f"{shop.word}-1", "quantity": 2}]
    return [
        Call(url, body | {"swap_items": [dict(item)]}, vary | {"swap_items.unit": Refused("g", "REQUEST_INVALID")}),
        Call(url, body | {"swap_items": by_sku}, {"swap_items.sku": f"{shop.word}-2"}),
    ]


@case("preview_change")
def change(shop):
    url, body = shrink(shop)
    url, body = f"{url}/changes/preview", {"items": body["items"]}
    dearer = shop.product(9, price=12)
    vary = {"items.product_id": dearer, "items.quantity": 2, "items.unit_price": 6, "method": "CHEQUE"}
    by_sku = {"items": [{"sku": f"{shop.word}-1", "quantity": 1}]}
    other = {"product_id": dearer, "quantity": 1}
    by_percent = {"items": [*body["items"], other], "discounts": [{"percent": 10, "reason": "Dent"}]}
    return [
        Call(url, body, vary | WRONG_UNIT),
        Call(url, by_sku, {"items.sku": f"{shop.word}-2", "items.note": "Frame 7"}),
        Call(url, by_percent, {"discounts.percent": 20, "discounts.line": 0, "discounts.reason": "Staff"}),
        Call(url, body | {"discounts": [{"amount": 1, "reason": "Dent"}]}, {"discounts.amount": 2}),
    ]


@case("preview_change")
def change_with_promotions(shop):
    promote(shop, code="TEA")
    promote(shop, kind="spend", minimum=1)
    url, body = shrink(shop)
    vary = {"apply_promotions": True, "promotion_codes": ["tea"]}
    return Call(f"{url}/changes/preview", {"items": body["items"]}, vary)


@shared_case("repeat_order", "preview_repetition")
def repetition(operation, shop):
    url = f"{shop.order(shop.product(19))}/repeat"
    promote(shop)
    if operation == "repeat_order":
        return Call(url, {}, {"apply_promotions": False} | WRONG_TOTAL)
    return Call(f"{url}/preview", {}, {"apply_promotions": False})
