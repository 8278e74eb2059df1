"""Transfers and purchase orders."""

from tests.support.effects import FAR_AHEAD, Call, Refused, case
from tests.support.effects.suppliers import supplier
from tests.support.shop.locations import chain_of_shops
from tests.support.shop.shops import AWKWARD_COST

DRAFT = {"note": "Back door", "expected_on": FAR_AHEAD}
NOTE = {"note": "Back door"}


def items(product_id, **more):
    return {"items": [{"product_id": product_id, "quantity": 1, **more}]}


def start(shop, path, *steps):
    """Return the URL of a new document with 4 units of two products, and these products."""
    products = [shop.product(9, cost=AWKWARD_COST, pack_size=2) for _ in range(2)]
    lines = {"items": [{"product_id": one, "quantity": 4} for one in products]}
    if path == "/transfers":
        url = f"{path}/" + shop.send("POST", path, lines | {"from": "main", "to": "north"})["transfer_id"]
    else:
        url = f"{path}/" + shop.send("POST", path, lines | {"supplier_id": supplier(shop)})["purchase_order_id"]
    for step in steps:
        shop.send("POST", f"{url}/{step}", lines if step == "arrivals" else None)
    return url, *products


def other_items(product_id):
    other = {"items": items(product_id)["items"], "items.product_id": product_id, "items.quantity": 2}
    return other | {"items.unit": Refused("kg", "REQUEST_INVALID")}


def in_packs(url, product_id, body=None, read=None, **vary):
    body = (body or {}) | {"items": [{"product_id": product_id, "packs": 1}]}
    return Call(url, body, {"items.packs": 2} | {f"items.{name}": value for name, value in vary.items()}, read=read)


@case("create_transfer")
def create_transfer(shop):
    shop.enter_context(chain_of_shops())
    body = items(shop.product()) | {"from": "main", "to": "north"}
    return Call("/transfers", body, DRAFT | other_items(shop.product()) | {"from": "south", "to": "south"})


@case("change_transfer")
def change_transfer(shop):
    url, first, second = start(shop, "/transfers")
    return Call(url, items(first), DRAFT | other_items(second), read=url)


@case("receive_transfer")
def receive_transfer(shop):
    url, first, second = start(shop, "/transfers", "dispatch")
    return Call(f"{url}/arrivals", items(first), NOTE | other_items(second) | {"location": "main"})


@case("close_transfer")
def close_transfer(shop):
    url, *_ = start(shop, "/transfers")
    return Call(f"{url}/closing", {}, NOTE, read=url)


def list_documents(shop, path, body, filters):
    number, _ = (shop.send("POST", path, body)["number"] for _ in range(2))
    return shop.pages(path, {"?status": "SENT", "?location": "south", "?number": number} | filters)


@case("list_transfers")
def list_transfers(shop):
    shop.enter_context(chain_of_shops())
    return list_documents(shop, "/transfers", items(shop.product()) | {"from": "main", "to": "north"}, {})


@case("list_purchase_orders")
def list_purchase_orders(shop):
    shop.enter_context(chain_of_shops())
    body = items(shop.product(cost=AWKWARD_COST)) | {"supplier_id": supplier(shop)}
    return list_documents(shop, "/purchase-orders", body, {"?supplier_id": supplier(shop, "zenith")})


@case("create_purchase_order")
def create_purchase_order(shop):
    shop.enter_context(chain_of_shops())
    first, second = (shop.product(cost=AWKWARD_COST, pack_size=2) for _ in range(2))
    body, vary = {"supplier_id": supplier(shop)}, {"supplier_id": supplier(shop, "zenith"), "location": "north"}
    return [
        Call("/purchase-orders", body | items(first), DRAFT | other_items(second) | vary),
        in_packs("/purchase-orders", first, body, pack_size=3, unit_cost="2"),
    ]


@case("change_purchase_order")
def change_purchase_order(shop):
    url, first, second = start(shop, "/purchase-orders")
    return [
        Call(url, items(first), DRAFT | other_items(second), read=url),
        in_packs(url, first, read=url, pack_size=3, unit_cost="2"),
    ]


@case("print_purchase_order")
def print_purchase_order(shop):
    url, *_ = start(shop, "/purchase-orders")
    return Call(f"{url}/order.html?lang=en", vary={"?lang": "fr"})


@case("receive_purchase_order")
def receive_purchase_order(shop):
    url, first, second = start(shop, "/purchase-orders", "dispatch")
    surplus = items(first, quantity=5) | {"allow_more": True}
    vary = NOTE | other_items(second) | {"freight": 1, "allow_more": Refused(False, "TOO_MANY_UNITS")}  # noqa: FBT003
    return [
        Call(f"{url}/arrivals", surplus, vary),
        in_packs(f"{url}/arrivals", first, unit_cost="2", free=1, damaged=1),
    ]


@case("return_to_supplier")
def return_to_supplier(shop):
    url, first, second = start(shop, "/purchase-orders", "dispatch", "arrivals")
    return [
        Call(f"{url}/returns", items(first), NOTE | other_items(second) | {"replace": True}),
        in_packs(f"{url}/returns", first),
    ]


@case("correct_arrival")
def correct_arrival(shop):
    url, first, second = start(shop, "/purchase-orders", "dispatch", "arrivals")
    return [Call(f"{url}/corrections", items(first), NOTE | other_items(second)), in_packs(f"{url}/corrections", first)]


@case("add_freight")
def add_freight(shop):
    url, *_ = start(shop, "/purchase-orders", "dispatch", "arrivals")
    return Call(f"{url}/freight", {"freight": 1}, NOTE | {"freight": 2})


@case("correct_costs")
def correct_costs(shop):
    url, first, second = start(shop, "/purchase-orders", "dispatch", "arrivals")
    shop.send("POST", f"{url}/freight", {"freight": 1})
    other = {"items": [{"product_id": second, "unit_cost": 2}], "items.product_id": second, "items.unit_cost": 3}
    return [
        Call(f"{url}/costs", {"items": [{"product_id": first, "unit_cost": 2}]}, NOTE | other | {"freight": 2}),
        Call(f"{url}/costs", {"freight": 2}, {"step": 2}),
    ]


@case("close_purchase_order")
def close_purchase_order(shop):
    url, *_ = start(shop, "/purchase-orders")
    return Call(f"{url}/closing", {}, NOTE, read=url)
