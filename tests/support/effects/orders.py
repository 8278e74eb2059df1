"""Orders, from placing to returning."""

from tests.support.effects import FAR_AHEAD, LONG_AGO, Call, case

DETAILS = {"note": "Ring twice", "pickup_at": f"{FAR_AHEAD}T10:00:00Z"}


def one_unit(product_id):
    return {"items": [{"product_id": product_id, "quantity": 1}]}


def other_item(product_id):
    return {"items.product_id": product_id, "items.quantity": 2}


@case("place_order")
def place_order(shop):
    vary = DETAILS | other_item(shop.product(9)) | {"user_id": shop.user(), "items.unit_price": 6}
    return Call("/orders", one_unit(shop.product(9)), vary)


@case("change_order")
def change_order(shop):
    url = shop.order(shop.product(9))
    return Call(url, {"note": "Knock"}, DETAILS, read=url)


@case("change_items")
def change_items(shop):
    url = shop.order(first := shop.product(9))
    return Call(f"{url}/items", one_unit(first), other_item(shop.product(9)) | {"items.unit_price": 6}, read=url)


@case("pay_order")
def pay_order(shop):
    url = shop.order(shop.product(9))
    return Call(f"{url}/payment", {}, {"method": "CARD", "reference": "slip 7"}, read=url)


@case("fulfil_order")
def fulfil_order(shop):
    url = shop.order(first := shop.product(9), second := shop.product(9), steps=["payment"])
    return Call(f"{url}/fulfilment", one_unit(first), other_item(second), read=url)


@case("return_items")
def return_items(shop):
    url = shop.order(first := shop.product(9), second := shop.product(9), steps=["payment", "fulfilment"])
    vary = other_item(second) | {"items.restock": False, "refund": 4, "note": "Too small"}
    return Call(f"{url}/returns", one_unit(first), vary, read=url)


@case("list_orders")
def list_orders(shop):
    product_id, user_id = shop.product(9), shop.user()
    paid = shop.order(product_id, user_id=user_id, steps=["payment"])
    shop.order(product_id)
    filters = {"?search": shop.word, "?user_id": user_id, "?day": LONG_AGO, "?status": "PAID", "?sort": "oldest"}
    filters |= {"?statuses": "PAID,CANCELLED", "?waiting": "true", "?ids": paid.rpartition("/")[2]}
    return shop.pages("/orders", filters | {"?from": "2999-01-01", "?to": LONG_AGO})
