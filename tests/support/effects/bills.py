"""Returns to suppliers, and their deliveries and bills."""

from datetime import timedelta

from store_manager import clocks
from tests.support.effects import FAR_AHEAD, LONG_AGO, Call, Refused, case
from tests.support.effects.consignments import NOTE, items, other_items, start
from tests.support.effects.suppliers import supplier
from tests.support.shop.locations import chain_of_shops
from tests.support.shop.shops import AWKWARD_COST

BILL = {"number": "F-1", "total": "2.00"}


def days_ago(days):
    return str(clocks.now().date() - timedelta(days))


def send_back(shop, supplier_id):
    body = items(shop.product(9, cost=AWKWARD_COST), quantity=3, unit_cost="4") | {"supplier_id": supplier_id}
    return shop.send("POST", "/supplier-returns", body)


def enter(shop, supplier_id, **values):
    url = f"/suppliers/{supplier_id}/bills"
    return f"{url}/{shop.send('POST', url, BILL | values)['bill_id']}"


def reserve_all(shop, product_id):
    available = shop.send("GET", f"/stocks/{product_id}")["available"]
    shop.send("POST", "/orders", items(product_id, quantity=available))


RESERVED = {"allow_short": Refused(False, "STOCK_SHORT")}  # noqa: FBT003


@case("create_supplier_return")
def create_supplier_return(shop):
    shop.enter_context(chain_of_shops())
    first, second, reserved = (shop.product(9, cost=AWKWARD_COST) for _ in range(3))
    reserve_all(shop, reserved)
    body = {"supplier_id": supplier(shop)}
    vary = NOTE | other_items(second) | {"supplier_id": supplier(shop, "zenith"), "items.unit_cost": "2"}
    return [
        Call("/supplier-returns", body | items(first), vary | {"location": Refused("south", "STOCK_SHORT")}),
        Call("/supplier-returns", body | items(reserved) | {"allow_short": True}, RESERVED),
    ]


def take_reserved(shop, step):
    url, first, _ = start(shop, "/purchase-orders", "dispatch", "arrivals")
    reserve_all(shop, first)
    return Call(f"{url}/{step}", items(first) | {"allow_short": True}, RESERVED)


@case("return_to_supplier")
def return_reserved(shop):
    return take_reserved(shop, "returns")


@case("correct_arrival")
def correct_reserved(shop):
    return take_reserved(shop, "corrections")


@case("batch_adjustments")
def receive_from_supplier(shop):
    supplier_id = supplier(shop)
    line = {"product_id": shop.product(cost=AWKWARD_COST), "delta": 2, "reason": "RECEIVED", "supplier_id": supplier_id}
    vary = {"lines.supplier_id": supplier(shop, "zenith")}
    return Call("/batches/adjustments", {"lines": [line]}, vary, read=f"/suppliers/{supplier_id}/deliveries")


@case("list_deliveries")
def list_deliveries(shop):
    supplier_id = supplier(shop)
    for _ in range(2):
        send_back(shop, supplier_id)
    return shop.pages(f"/suppliers/{supplier_id}/deliveries", {})


@case("list_delivered_items")
def list_delivered_items(shop):
    order = shop.send("GET", start(shop, "/purchase-orders", "dispatch", "arrivals")[0])
    url, order_id = f"/suppliers/{order['supplier_id']}/deliveries/items", order["purchase_order_id"]
    return [
        Call(f"{url}?purchase_order_id={order_id}", vary={"?purchase_order_id": order["supplier_id"]}),
        Call(f"{url}?delivery_id={order_id}.2", vary={"?delivery_id": f"{order_id}.3"}),
    ]


@case("create_bill")
def create_bill(shop):
    shop.enter_context(chain_of_shops())
    supplier_id = supplier(shop)
    url, named = f"/suppliers/{supplier_id}/bills", [send_back(shop, supplier_id)["delivery_id"]]
    vary = NOTE | {"kind": "CREDIT_NOTE", "number": "F-2", "total": "6", "tax": "1", "location": "north"}
    vary |= {"dated_on": days_ago(3), "due_on": FAR_AHEAD, "deliveries": named}
    return [Call(url, BILL, vary), Call(url, BILL | {"kind": "CREDIT_NOTE", "deliveries": named}, {"is_final": True})]


@case("change_bill")
def change_bill(shop):
    supplier_id = supplier(shop)
    url = enter(shop, supplier_id, kind="CREDIT_NOTE", deliveries=[send_back(shop, supplier_id)["delivery_id"]])
    return Call(url, {"note": "Asked"}, NOTE | {"due_on": FAR_AHEAD, "deliveries": [], "is_final": True}, read=url)


@case("pay_bill")
def pay_bill(shop):
    url = enter(shop, supplier(shop))
    return Call(f"{url}/payment", {}, {"paid_on": days_ago(3)}, read=url)


def two_bills(shop):
    supplier_id = supplier(shop)
    enter(shop, supplier_id)
    enter(shop, supplier_id, number="F-2")
    return supplier_id


@case("list_bills")
def list_bills(shop):
    return shop.pages(f"/suppliers/{two_bills(shop)}/bills", {})


@case("list_open_bills")
def list_open_bills(shop):
    two_bills(shop)
    return shop.pages("/bills", {"?due_until": LONG_AGO})


@case("change_supplier")
def change_payment_days(shop):
    url = f"/suppliers/{supplier(shop)}"
    return Call(url, {"note": "Pays late"}, {"payment_days": 14}, read=url)


@case("create_supplier")
def create_with_payment_days(shop):
    return Call("/suppliers", {"name": shop.word}, {"payment_days": 14})


@case("change_shop")
def export_bills(_shop):
    return Call("/shop", {"bills_exported_from": FAR_AHEAD}, {"bills_exported_from": LONG_AGO}, read="/shop")
