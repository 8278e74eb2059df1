"""Locations, and the fields by which other requests name one."""

from tests.support.effects import LONG_AGO, Call, Refused, case
from tests.support.effects.access import as_owner, with_team
from tests.support.effects.sales import flagged_sale, plain_call, shared_case
from tests.support.effects.tills import open_till, sell
from tests.support.shop.locations import NORTH, chain_of_shops
from tests.support.shop.staff import PIN

DETAILS = {
    "name": "Harbour",
    "address": "5 Quay",
    "phone": "555",
    "timezone": "Europe/Paris",
    "set_up_until": LONG_AGO,
    "tax_classes.name": "zero",
    "tax_classes.taxes": ["QST"],
}
CLASSES = {"tax_classes": [{"name": "standard", "taxes": ["GST"]}]}
SET_UP = {"set_up_until": "2024-02-29"}


def in_chain(shop):
    shop.enter_context(chain_of_shops())


@case("create_location")
def create_location(shop):
    open_till(shop)
    return Call("/locations", {"location": "east", "name": "East"} | CLASSES | SET_UP, DETAILS | {"location": "west"})


@case("change_location")
def change_location(shop):
    open_till(shop)
    vary = {**DETAILS, "closed": Refused(value=True, code="REQUEST_INVALID")}
    return Call("/locations/main", CLASSES | SET_UP, vary)


@case("list_locations")
def list_locations(shop):
    in_chain(shop)
    shop.send("PATCH", "/locations/north", {"set_up_until": LONG_AGO})
    return Call("/locations", vary={"?needs_set_up_until": "true"})


@case("get_shop")
def get_shop(shop):
    in_chain(shop)
    shop.send("PATCH", "/locations/north", {"address": "5 Quay"})
    return Call("/shop", vary={"?location": NORTH})


@case("change_shop")
def change_shop(shop):
    open_till(shop)
    in_chain(shop)
    return Call("/shop", {"tills": [{"till": f"{shop.word}-2"}]}, {"tills.location": NORTH}, only=("tills",))


@case("create_product")
def create_product(shop):
    in_chain(shop)
    return Call("/products", {"sku": shop.word, "name": "Lamp", "price": 10}, {"prices": {NORTH: 12}})


@case("change_product")
def change_product(shop):
    in_chain(shop)
    return Call(f"/products/{shop.product()}", {"name": "Lamp"}, {"prices": {NORTH: 12}})


@case("batch_products")
def batch_products(shop):
    in_chain(shop)
    url, line = f"/products/{shop.product()}", {"sku": f"{shop.word}-1", "name": "Lamp", "price": 10}
    return Call("/batches/products", {"lines": [line]}, {"lines.prices": {NORTH: 12}}, read=url)


@case("scan_product")
def scan_product(shop):
    in_chain(shop)
    shop.callback(shop.send, "PATCH", "/shop", {"scale_label_value": "quantity"})
    shop.send("PATCH", "/shop", {"scale_label_value": "price"})
    code = f"2{shop.digits[-6:]}"
    shop.product(unit="g", scale_code=code, prices={NORTH: 20})
    digits = f"{code}00500"
    check = -sum(int(digit) * (3 if place % 2 else 1) for place, digit in enumerate(digits)) % 10
    return Call(f"/products/scan?code={digits}{check}", vary={"?location": NORTH}, only=("quantity",))


@case("check_availability")
def check_availability(shop):
    in_chain(shop)
    return Call("/catalogue/availability", {"product_ids": [shop.product(9)]}, {"location": NORTH})


@shared_case("place_order", "quote_order", "make_sale", "return_items", "exchange_items", "return_without_order")
def location_of_order(operation, shop):
    in_chain(shop)
    return Call(*plain_call(operation, shop, shop.product(9)), {"location": NORTH})


@case("list_orders")
def list_orders(shop):
    in_chain(shop)
    shop.order(shop.product(9), user_id=(user_id := shop.user()))
    return Call(f"/orders?user_id={user_id}", vary={"?location": NORTH})


@case("list_flagged_sales")
def list_flagged_sales(shop):
    in_chain(shop)
    shop.callback(shop.send, "POST", f"{flagged_sale(shop)}/review")
    return Call("/sales/flagged", vary={"?location": NORTH})


@case("list_tills")
def list_tills(shop):
    open_till(shop)
    in_chain(shop)
    return Call("/tills", vary={"?location": "main"})


@shared_case(
    "report_sales_by_day",
    "report_sales_by_hour",
    "report_sales_by_clerk",
    "report_best_sellers",
    "report_highest_spenders",
    "report_margins",
    "report_last_year",
    "report_takings",
    "report_taxes",
    "report_journal",
)
def report(operation, shop):
    in_chain(shop)
    sell(shop, user_id=shop.user())
    return Call(f"/orders/reports/{operation.removeprefix('report_').replace('_', '-')}", vary={"?location": NORTH})


@case("report_locations")
def report_locations(shop):
    sell(shop)
    url = "/orders/reports/locations?from=2001-01-01&to=2099-01-01"
    return Call(url, vary={"?from": "2098-01-01", "?to": "2001-01-02"}, only=("locations",))


@shared_case("create_key", "create_link")
def limit_of_key(operation, shop):
    url = "/keys" if operation == "create_key" else "/keys/links"
    return Call(url, {"name": "Ada", "role": "clerk"}, {"locations": ["main"]}, read="/keys", headers=as_owner(shop))


@case("create_staff_member")
def create_staff_member(shop):
    with_team(shop)
    return Call("/staff", {"name": "Ada", "role": "clerk", "pin": PIN}, {"locations": ["main"]})


@case("change_staff_member")
def change_staff_member(shop):
    return Call(f"/staff/{with_team(shop).add('Ada')}", {"name": "Ada"}, {"locations": ["main"]})
