"""The delivery addresses of orders."""

from tests.support.effects import Call, case

ADDRESS = {"name": "Zoé Roy", "street": "8, rue Neuve", "city": "Lyon"}
OTHER_PARTS = {
    "name": "Ada Roy",
    "street": "9, rue Neuve",
    "postcode": "69002",
    "city": "Bron",
    "province": "Rhône",
    "country": "FR",
    "phone": "04 72 00 00 00",
}


@case("set_address")
def set_address(shop):
    url = f"{shop.order(shop.product(9), address=ADDRESS | {'city': 'Vienne'})}/address"
    return Call(url, ADDRESS, OTHER_PARTS, read=url)


@case("place_order")
def order_with_address(shop):
    user_id = shop.user()
    body = {"user_id": user_id, "items": [{"product_id": shop.product(9), "quantity": 1}], "address": ADDRESS}
    vary = {f"address.{name}": part for name, part in OTHER_PARTS.items()}
    return Call("/orders", body, vary | {"address": None}, read=f"/users/{user_id}/addresses")


@case("set_customer")
def replaced_customer_with_address(shop):
    url = shop.order(shop.product(9), user_id=(former_id := shop.user()), address=ADDRESS)
    body = {"user_id": shop.user("bo"), "replaces": former_id, "keep_address": False}
    return Call(f"{url}/customer", body, {"keep_address": True})


@case("list_addresses")
def list_addresses(shop):
    user_id, product_id = shop.user(), shop.product(9)
    for city in ("Lyon", "Bron"):
        shop.order(product_id, user_id=user_id, address=ADDRESS | {"city": city})
    return shop.pages(f"/users/{user_id}/addresses")
