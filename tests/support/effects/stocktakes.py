"""Stocktakes, and arrivals that a count has included."""

from tests.support.effects import FAR_AHEAD, Call, Refused, case
from tests.support.effects.consignments import items, start
from tests.support.effects.locations import in_chain


def start_stocktake(shop, **body):
    """Return the URL of a new stocktake of three products with 9 units each, and these products."""
    products = [shop.product(9, category=shop.word) for _ in range(3)]
    stocktake = shop.send("POST", "/stocktakes", {"category": shop.word} | body)
    return f"/stocktakes/{stocktake['stocktake_id']}", *products


def add_shelf(shop, url, product_id, **more):
    return f"{url}/shelves/" + shop.send("POST", f"{url}/shelves", items(product_id, **more))["shelf_id"]


def vary_shelf(product_id):
    future = Refused(f"{FAR_AHEAD}T00:00:00Z", "REQUEST_INVALID")
    vary = {"name": "Window", "items.product_id": product_id, "items.quantity": 2, "items.counted_at": future}
    return vary | {"items": items(product_id)["items"]}


@case("start_stocktake")
def start_one(shop):
    in_chain(shop)
    word = shop.word
    shop.product(category=word, brand=word, tags=[word], supplier=word)
    vary = {"name": "Spring", "location": "north"} | dict.fromkeys(("category", "brand", "tag", "supplier"), word)
    return Call("/stocktakes", {"name": "Year end"}, vary)


@case("list_stocktakes")
def list_stocktakes(shop):
    in_chain(shop)
    for name in ("First", "Second"):
        shop.send("POST", "/stocktakes", {"name": name})
    return shop.pages("/stocktakes", {"?status": "BOOKING", "?location": "south"})


@case("add_shelf")
def add_a_shelf(shop):
    url, first, second, _ = start_stocktake(shop)
    return Call(f"{url}/shelves", items(first), vary_shelf(second))


@case("correct_shelf")
def correct_a_shelf(shop):
    url, first, second, third = start_stocktake(shop)
    shelf = add_shelf(shop, url, third)
    return Call(shelf, items(first), vary_shelf(second), read=shelf)


@case("list_shelves")
def list_shelves(shop):
    url, first, second, _ = start_stocktake(shop)
    for product_id in (first, second):
        add_shelf(shop, url, product_id)
    return shop.pages(f"{url}/shelves")


@case("list_stocktake_differences")
def list_differences(shop):
    url, first, second, _ = start_stocktake(shop)
    for product_id in (first, second):
        add_shelf(shop, url, product_id)
    return shop.pages(f"{url}/differences")


@case("list_uncounted_stocks")
def list_uncounted(shop):
    return shop.pages(f"{start_stocktake(shop)[0]}/uncounted")


@case("book_stocktake")
def book(shop):
    url, first, reserved, _ = start_stocktake(shop)
    shop.send("POST", "/orders", items(reserved, quantity=3))
    for product_id in (first, reserved):
        add_shelf(shop, url, product_id)
    return Call(
        f"{url}/booking", {"zero_uncounted": True, "allow_short": True}, {"zero_uncounted": False, "allow_short": False}
    )


def arrive_after_a_count(shop, path, location):
    url, first, _ = start(shop, path, "dispatch")
    shop.send("PUT", f"/stocks/{first}?location={location}", {"quantity": 20})
    vary = {"items.already_counted": 0}
    return Call(f"{url}/arrivals", items(first, already_counted=1), vary, read=f"/stocks/{first}?location={location}")


case("receive_transfer")(lambda shop: arrive_after_a_count(shop, "/transfers", "north"))
case("receive_purchase_order")(lambda shop: arrive_after_a_count(shop, "/purchase-orders", "main"))
