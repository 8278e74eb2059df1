"""The role `webshop`: what it can do with its own orders and customers, and who can have it."""

from contextlib import nullcontext
from dataclasses import replace
from decimal import Decimal

import pytest
from click.testing import CliRunner

from store_manager.app import create_app
from store_manager.cli import keys as command
from store_manager.dao import orders as order_rows
from store_manager.models.shop import LoyaltyRule
from store_manager.services.access import keys
from tests.support.backed_up_stories import checked_chain
from tests.support.servers.webhook_receivers import advance_feed, skip_earlier_events
from tests.support.shop.staff import PIN, new_browser
from tests.support.shop.tills import configured_shop
from tests.support.shop.web_shops import KeyClient, closed_store

NOT_ALLOWED = "OPERATION_NOT_ALLOWED"


@pytest.fixture
def owner(app):
    with configured_shop(loyalty=LoyaltyRule(points=2, per=Decimal(1))) as till, closed_store(app, till) as client:
        yield client


@pytest.fixture
def web(app, owner):  # noqa: ARG001
    return KeyClient(app, "Web shop", "webshop")


def pay(web, order, method="CARD", **fields):
    due = web.get(f"/orders/{order['order_id']}")["due"]
    return web.on(order, "payment", **{"method": method, "amount": due} | fields)


def list_refunds(order):
    return [(entry["method"], entry["amount"]) for entry in order["entries"] if entry["kind"] == "REFUND"]


def test_a_backup_restores_the_orders_and_customers_of_a_web_shop(app, database, settings, cassandra, tmp_path):
    with checked_chain(database, settings, cassandra, tmp_path) as chain:
        with closed_store(app) as owner:
            web = KeyClient(app, "Web shop", "webshop")
            web.place(*owner.items(), user_id=web.post("/users", {"name": "Ada"})["user_id"])
            web.on(pay(web, web.place(*owner.items())), verb="DELETE")
        chain.save()


def test_it_changes_pays_cancels_and_refunds_its_orders(owner, web):
    user_id = web.post("/users", {"name": "Ada"})["user_id"]
    assert web.call("PATCH", f"/users/{user_id}", city="Laval")["city"] == "Laval"
    order = web.place(*owner.items(), user_id=user_id, discounts=[], allow_short=False, location="north", status=409)
    assert order["code"] == "STOCK_SHORT"
    order = web.place(*owner.items(), user_id=user_id)
    web.on(order, verb="PATCH", note="Ring twice")
    web.on(order, "items", "PUT", items=owner.items(3))
    paid = pay(web, order, reference="ch_1")
    assert (paid["status"], paid["user_id"], paid["payment_reference"]) == ("PAID", user_id, "ch_1")
    assert [one["order_id"] for one in web.get(f"/orders?user_id={user_id}")["orders"]] == [order["order_id"]]
    web.on(order, "cancellations", items=owner.items())
    owner.on(order, "fulfilment")
    by_sku = [{"sku": paid["lines"][0]["sku"], "quantity": 1}]
    assert list_refunds(web.on(order, "returns", items=by_sku)) == [("CARD", "11.92"), ("CARD", "11.93")]

    assert web.on(web.place(*owner.items()), verb="DELETE")["status"] == "CANCELLED"
    second = web.place(*owner.items())
    pay(web, second, "PAYPAL")
    assert list_refunds(web.on(second, verb="DELETE")) == [("PAYPAL", "11.92")]


def test_it_uses_no_till_no_balance_and_no_price_of_its_own(owner, web):
    user_id = web.post("/users", {"name": "Ada"})["user_id"]
    basket = {"items": owner.items(), "user_id": user_id}
    url = f"/orders/{web.post('/orders', basket)['order_id']}"
    code = owner.sell_card("50.00")["code"]
    open_price = owner.post("/products", {"sku": "ANY", "name": "Any", "price": "0", "open_price": True})["product_id"]
    payments = [{"method": name} for name in ("cash", "Store credit", "STORE_POINTS", "STORE_ACCOUNT", "GIFT_CARD")]
    payments += [{"method": name} for name in ("Espèces", "on account", "UNVERIFIED_GIFT_CARD", "?")]
    payments += [{"gift_card": code}, {"store_credit": user_id}, {"tendered": "20"}, {"till": owner.till}]
    refunds = [{"method": "CARD"}, {"gift_card": code}, {"till": owner.till}]
    for method, path, body in (
        *(("POST", f"{url}/payment", payment) for payment in payments),
        *(("POST", f"{url}/cancellations", refund) for refund in refunds),
        *(("POST", f"{url}/returns", refund | {"refund": "1"}) for refund in refunds),
        ("POST", "/orders", {"items": [{"product_id": open_price, "quantity": 1, "unit_price": 0}]}),
        ("POST", "/orders", basket | {"discounts": [{"percent": 50, "reason": "Why not"}]}),
        ("POST", "/orders", basket | {"allow_short": True}),
        ("POST", "/orders/quote", basket | {"gift_cards": [{"code": code, "amount": "1"}]}),
        ("PATCH", f"/users/{user_id}", {"tax_exemption": None}),
    ):
        assert web.request(method, path, body, status=403).json["code"] == NOT_ALLOWED
    web.post(f"{url}/payment", status=403, Till_Records="all")
    assert web.get(url)["entries"] == []


def test_it_cannot_remove_a_discount_that_the_staff_have_given(owner, web):
    order = web.place(*owner.items(2))
    owner.on(order, "items", "PUT", items=owner.items(2), discounts=[{"percent": 10, "reason": "Dented"}])
    assert web.on(order, "items", "PUT", items=owner.items(2), discounts=[], status=403)["code"] == NOT_ALLOWED
    assert web.on(order, "items", "PUT", items=owner.items(), allow_short=False)["discount"] == "1.04"


def test_its_list_of_cancelled_orders_reads_none_of_the_others(app, owner, monkeypatch):
    web = KeyClient(app, "Marketplace", "webshop")
    _, own, other = (one.on(one.place(*owner.items()), verb="DELETE")["order_id"] for one in (owner, web, owner))
    read, find_many = set(), order_rows.find_many

    def note_ids(order_ids):
        read.update(map(str, order_ids))
        return find_many(order_ids)

    monkeypatch.setattr(order_rows, "find_many", note_ids)
    assert [order["order_id"] for order in web.get("/orders?status=CANCELLED")["orders"]] == [own]
    assert read == {own}
    assert [order["order_id"] for order in owner.get("/orders?status=CANCELLED&limit=2")["orders"]] == [other, own]


@pytest.mark.parametrize("at_the_counter", [{"method": "CASH"}, {"method": "CARD"}])
def test_it_refunds_only_the_money_that_it_took(owner, web, at_the_counter):
    order = web.place(*owner.items())
    owner.on(order, "payment", amount="5.00", **at_the_counter)
    assert web.on(order, verb="DELETE", status=403)["code"] == NOT_ALLOWED
    pay(web, order, "PAYPAL")
    web.on(order, "returns", refund="6.93", status=403)
    web.on(order, "cancellations", status=403)
    assert list_refunds(web.on(order, "returns", refund="6.92")) == [("PAYPAL", "6.92")]
    owner.on(order, verb="DELETE")
    assert list_refunds(web.on(order, verb="DELETE"))[1:] == [(at_the_counter["method"], "5.00")]


def test_its_refund_goes_to_its_own_payment_although_the_staff_took_a_later_one(owner, web):
    order = pay(web, web.place(*owner.items()), amount="5.00")
    owner.on(order, "payment", method="CASH")
    assert list_refunds(web.on(order, "returns", refund="2.00")) == [("CARD", "2.00")]
    assert list_refunds(owner.on(order, "returns", refund="1.00"))[1:] == [("CASH", "1.00")]
    web.on(order, "returns", refund="3.01", status=403)
    assert list_refunds(web.on(order, "returns", refund="3.00"))[2:] == [("CARD", "3.00")]


def test_it_cannot_refund_a_payment_that_the_staff_have_corrected_to_cash(owner, web):
    order = pay(web, web.place(*owner.items()))
    owner.on(order, "payment", "PATCH", method="CASH")
    assert web.on(order, verb="DELETE", status=403)["code"] == NOT_ALLOWED


def test_the_payment_of_a_clerk_with_its_name_is_not_its_own(app, owner, web):
    order = web.place(*owner.items())
    KeyClient(app, "Web shop", "clerk").on(order, "payment", method="CARD", reference="Terminal 7")
    assert "Terminal 7" not in web.request("GET", f"/orders/{order['order_id']}").text
    assert web.on(order, verb="DELETE", status=403)["code"] == NOT_ALLOWED


def test_its_payment_books_what_it_has_charged_after_the_staff_have_changed_the_order(owner, web):
    order = web.place(*owner.items())
    owner.on(order, "items", "PUT", items=owner.items(3))
    for param, body in (("amount", {"method": "CARD"}), ("method", {"method": None, "amount": order["total"]})):
        assert web.on(order, "payment", status=400, **body)["errors"][0]["param"] == param
    web.post(f"/orders/{order['order_id']}/payment", status=400)
    paid = pay(web, order, "Carte", amount=order["total"])
    assert (paid["status"], paid["paid"]) == ("CONFIRMED", "11.92")


def test_it_learns_of_a_swap_but_not_of_the_new_order(owner, web):
    order, new = pay(web, web.place(*owner.items())), owner.place(*owner.items())
    owner.on(order, "cancellations", swap_to=new["order_id"])
    refund = web.on(order, verb="GET")["entries"][-1]
    assert (refund["purpose"], refund["linked_order_id"], refund["linked_order_number"]) == ("SWAP", None, None)
    assert (refund["method"], refund["reference"]) == ("STORE_CREDIT", "Swap")


def test_it_sees_the_reference_of_its_deposit_after_the_order_has_shrunk(owner, web):
    order = pay(web, web.place(*owner.items(2)), amount="11.92", reference="ch_1")
    owner.on(order, "changes", items=owner.items())
    assert web.on(order, verb="GET")["payment_reference"] == "ch_1"


def test_its_voucher_has_no_excess(owner, web):
    owner.call("PATCH", "/shop", payment_methods=[{"method": "VOUCHER", "name": "Voucher", "keeps_excess": True}])
    refusal = pay(web, web.place(*owner.items()), "VOUCHER", amount="50.00", status=400)
    assert refusal["errors"][0]["param"] == "amount"


def test_it_charges_shipping_as_an_untracked_product_and_writes_off_a_return(owner, web):
    owner.post("/products", {"sku": "SHIPPING", "name": "Shipping", "price": "8.00", "tracked": False})
    order = pay(web, web.place(*owner.items(), {"sku": "SHIPPING", "quantity": 1}))
    assert (order["status"], order["waiting"], order["lines"][1]["total"]) == ("PAID", False, "8.00")
    owner.on(order, "fulfilment")
    web.on(order, verb="DELETE", status=409)
    returned = web.on(order, "returns", items=[{"sku": order["lines"][0]["sku"], "quantity": 1, "restock": False}])
    assert [item["restock"] for item in returned["returns"][0]["items"]] == [False]


def test_it_reads_no_reason_that_the_staff_have_written(owner, web):
    user_id = web.post("/users", {"name": "Ada"})["user_id"]
    owner.call("PATCH", f"/users/{user_id}", tax_exemption="Secret certificate", exempt_from="QST")
    order = web.place(*owner.items(), user_id=user_id)
    changed = owner.on(order, "items", "PUT", items=owner.items(), discounts=[{"percent": 10, "reason": "Secret"}])
    assert changed["tax_exemption"] == "Secret certificate"
    user = web.call("PATCH", f"/users/{user_id}", city="Laval")
    quote = web.post("/orders/quote", {"items": owner.items(), "user_id": user_id})
    assert "Secret" not in str([user, order, quote, web.get(f"/orders?user_id={user_id}")])
    assert user["exempt_from"] is None
    assert owner.get(f"/users/{user_id}")["exempt_from"] == "QST"


def test_its_refund_goes_back_in_full_after_the_customer_has_spent_the_points(owner, web):
    user_id = owner.post("/users", {"name": "Ada"})["user_id"]
    order = web.place(*owner.items())
    pay(web, order)
    owner.on(order, "customer", "PUT", user_id=user_id)
    owner.sell(owner.items()[0] | {"unit_price": "0.10"}, payments=[{"method": "STORE_POINTS"}], user_id=user_id)
    assert list_refunds(web.on(order, verb="DELETE")) == [("CARD", "11.92")]


def test_it_reads_no_delivery_address_once_the_staff_have_named_a_customer(owner, web):
    address = {"name": "Zoé Roy", "street": "8, rue Neuve", "city": "Lyon"}
    order = web.place(*owner.items(), address=address)
    owner.on(order, "address", "PUT", **address | {"city": "Bron"})
    assert web.on(order, "address", "GET")["city"] == "Bron"
    owner.on(order, "customer", "PUT", user_id=owner.post("/users", {"name": "Ada"})["user_id"])
    assert "staff" in web.on(order, "address", "GET", status=403)["detail"]
    assert owner.on(order, "address", "GET")["city"] == "Bron"


def test_a_taken_address_gives_it_no_id(owner, web):
    holder = owner.post("/users", {"name": "Ada", "email": "ada@taken.example"})
    own = web.post("/users", {"name": "Bo"})
    body = {"name": "Eve", "email": "ada@taken.example"}
    for refused in (
        web.send("POST", "/users", key="eve", **body),
        web.send("POST", "/users", key="eve", **body),
        web.send("PATCH", f"/users/{own['user_id']}", **body),
    ):
        assert (refused.json["code"], holder["user_id"] in refused.text) == ("EMAIL_TAKEN", False)
    assert owner.post("/users", body, status=409)["user_id"] == holder["user_id"]


@pytest.mark.parametrize("key", ["WEB-1001", "0f8fad5b-d9cb-469f-a165-70867728950e", f"delivery.{'a' * 40}-1"])
def test_it_cannot_repeat_the_request_of_its_former_clerk_key(app, owner, web, key):
    clerk = KeyClient(app, "Web shop", "clerk")
    for path, body, id_field in (
        ("/orders", {"items": owner.items()}, "order_id"),
        ("/users", {"name": "Bo"}, "user_id"),
    ):
        first = clerk.send("POST", path, key=key, **body).json[id_field]
        repeat = web.send("POST", path, key=key, **body)
        assert (repeat.status_code, first in f"{repeat.headers}{repeat.text}") == (422, False)


@pytest.mark.parametrize("key", ["WEB-1002", "1f8fad5b-d9cb-469f-a165-70867728950e"])
def test_its_idempotency_keys_pass_to_its_next_key_and_to_no_other_web_shop(app, owner, web, key):
    order_id = web.place(*owner.items(), key=key)["order_id"]
    KeyClient(app, "Rival", "webshop").place(*owner.items(), key=key, status=422)
    assert KeyClient(app, " WEB  Shop", "webshop").place(*owner.items(), key=key)["order_id"] == order_id


def test_a_person_or_another_role_with_its_name_hands_it_nothing(app, owner, web):
    browser = new_browser(app)
    link = owner.post("/keys/links", {"name": "Web shop", "role": "clerk"})
    browser.post("/session", json={"code": link["code"]})
    user_id = browser.post("/users", json={"name": "Ada"}).json["user_id"]
    order_id = browser.post("/orders", json={"items": owner.items()}).json["order_id"]
    assert web.get(f"/users/{user_id}", status=404)["code"] == "USER_NOT_FOUND"
    assert web.get(f"/orders/{order_id}", status=404)["code"] == "ORDER_NOT_FOUND"


def test_it_hears_that_its_customer_was_erased(owner, web):
    user_id = web.post("/users", {"name": "Ada"})["user_id"]
    skip_earlier_events()
    cursor = web.get("/events")["next"]
    owner.request("DELETE", f"/users/{user_id}")
    advance_feed()
    assert [event["id"] for event in web.get(f"/events?after={cursor}")["events"]] == [user_id]
    web.get(f"/users/{user_id}", status=404)
    assert web.place(*owner.items(), user_id=user_id, status=422)["errors"][0]["param"] == "user_id"


def test_only_a_key_can_have_the_role(app, owner):
    body = {"name": "Web", "role": "webshop"}
    session = owner.get("/session")
    assert (session["key_roles"], "webshop" in session["roles"]) == (["webshop"], False)
    owner.post("/keys/links", body, status=400)
    owner.post("/staff", body | {"pin": PIN}, status=400)
    owner.request("DELETE", f"/keys/{owner.post('/keys', body)['key_id']}")
    left_over = new_browser(app)  # of a time when the settings had a role of this name
    left_over.post("/session", json={"code": keys.create_link(**body).code})
    assert left_over.get("/products").status_code == 403


@pytest.fixture
def run_command(monkeypatch, settings):
    monkeypatch.setattr(command, "_connected", lambda _: nullcontext())
    monkeypatch.setattr(command, "load", lambda: settings)
    return lambda arguments: CliRunner().invoke(command.keys, arguments)


def test_the_command_creates_such_a_key_but_no_link(owner, run_command):
    owner.secret = run_command("create Web --role webshop").stdout.strip()
    assert owner.get("/session")["role"] == "webshop"
    assert run_command("link Web --role webshop").exit_code == 2


def test_a_role_of_this_name_in_the_settings_keeps_its_meaning(settings, database):
    app = create_app(replace(settings, store_roles=("webshop=clerk+return_items",)), database)
    with closed_store(app) as owner:
        order = owner.place(*owner.items())
        assert owner.get("/session")["key_roles"] == []
        owner.post("/keys/links", {"name": "Ada", "role": "webshop"})
        owner.secret = owner.post("/keys", {"name": "Web", "role": "webshop"})["secret"]
        assert owner.on(order, "payment", method="CASH")["status"] == "PAID"
