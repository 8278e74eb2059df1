"""Expiry dates, and reduced labels."""

from datetime import timedelta

from store_manager import clocks
from tests.support.effects import Call, Refused, case
from tests.support.effects.chain_batches import import_order, orders_of_a_supplier
from tests.support.effects.consignments import items, start
from tests.support.effects.invoices import mail_quote
from tests.support.effects.locations import in_chain
from tests.support.effects.sales import plain_call, shared_case
from tests.support.shop.locations import NORTH


def day(days):
    return str(clocks.now().date() + timedelta(days=days))


def deliver(shop, days):
    """Return a new product of which 4 units expire in so many days."""
    product_id = shop.product(0)
    shop.send("POST", f"/stocks/{product_id}/adjustments", {"delta": 4, "reason": "RECEIVED", "expires_on": day(days)})
    return product_id


def new_label(product_id):
    return {"product_id": product_id, "price": 5, "quantity": 2, "valid_until": day(2)}


def reduce(shop, product_id):
    return shop.send("POST", "/reduced-labels", new_label(product_id))["code"]


@case("adjust_stock")
def date_an_adjustment(shop):
    return Call(f"/stocks/{shop.product(5)}/adjustments", {"delta": 1, "reason": "RECEIVED"}, {"expires_on": day(3)})


@case("batch_adjustments")
def date_a_delivery(shop):
    product_id = shop.product(5)
    body = {"lines": [{"product_id": product_id, "delta": 1, "reason": "RECEIVED"}]}
    return Call("/batches/adjustments", body, {"lines.expires_on": day(3)}, read=f"/stocks/{product_id}/movements")


@case("receive_purchase_order")
def date_an_arrival(shop):
    url, first, _ = start(shop, "/purchase-orders", "dispatch")
    return Call(f"{url}/arrivals", items(first), {"items.expires_on": day(3)}, read=f"/stocks/{first}/movements")


@case("batch_arrivals")
def date_an_imported_arrival(shop):
    orders_of_a_supplier(shop)
    product_id = shop.product()
    import_order(shop, [product_id])
    body = {"lines": [{"number": shop.word, **items(product_id)}]}
    return Call("/batches/arrivals", body, {"lines.items.expires_on": day(3)}, read=f"/stocks/{product_id}/movements")


@case("list_expiring_goods")
def list_expiring_goods(shop):
    in_chain(shop)
    for days in (3, 4, 5):
        deliver(shop, days)
    return shop.pages("/expiring-goods?days=7", {"?days": 0, "?location": NORTH})


@case("create_reduced_label")
def create_reduced_label(shop):
    in_chain(shop)
    vary = {"product_id": shop.product(price=77), "price": 6, "quantity": 3, "valid_until": day(3), "location": NORTH}
    return Call("/reduced-labels", new_label(shop.product(9)), vary, ignore=("code",))


@case("list_reduced_labels")
def list_reduced_labels(shop):
    in_chain(shop)
    reduce(shop, shop.product(9))
    return Call("/reduced-labels", vary={"?location": NORTH})


@case("withdraw_reduced_label")
def withdraw_reduced_label(shop):
    in_chain(shop)
    return Call(f"/reduced-labels/{reduce(shop, shop.product(9))}", vary={"?location": Refused(NORTH, "NOT_FOUND")})


@shared_case("make_sale", "quote_order", "exchange_items", "return_without_order")
def use_a_label(operation, shop):
    product_id = shop.product(9)
    url, body = plain_call(operation, shop, product_id)
    return Call(url, body, {"items.reduced_label": reduce(shop, product_id)})


@case("print_quote")
def print_with_a_label(shop):
    product_id = shop.product(9)
    return Call("/orders/quote.html", items(product_id), {"items.reduced_label": reduce(shop, product_id)})


@case("mail_quote")
def mail_with_a_label(shop):
    mail_quote(shop)  # lets the subject carry the content
    product_id = shop.product(9)
    body = items(product_id) | {"to": f"jd@{shop.word}.example"}
    return Call("/orders/quote/mails", body, {"items.reduced_label": reduce(shop, product_id)}, only=("subject",))
