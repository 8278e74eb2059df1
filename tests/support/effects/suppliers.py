"""Suppliers, and what to order from them."""

from tests.support.effects import Call, case

VALUES = {
    "contact": "Jane",
    "email": "orders@example.ca",
    "phone": "555-0142",
    "address": "1 Main Street",
    "note": "Account 4711",
    "lead_days": 1,
    "safety_days": 2,
    "cover_days": 3,
}


def supplier(shop, name="acme", **values):
    return shop.send("POST", "/suppliers", {"name": f"{shop.word} {name}", **values})["supplier_id"]


@case("create_supplier")
def create_supplier(shop):
    return Call("/suppliers", {"name": shop.word}, VALUES | {"name": f"{shop.word} b"})


@case("change_supplier")
def change_supplier(shop):
    url = f"/suppliers/{supplier(shop)}"
    return Call(url, {"note": "Closed in August"}, VALUES | {"name": f"{shop.word} ACME"}, read=url)


@case("list_suppliers")
def list_suppliers(shop):
    supplier(shop)
    supplier(shop, "zenith")
    return shop.pages(f"/suppliers?search={shop.word}", {"?search": f"{shop.word} zen", "?retired": "true"})
