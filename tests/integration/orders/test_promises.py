"""What was promised to a customer stays theirs, and the shop learns when it has come (ADR 053)."""

from decimal import Decimal
from uuid import UUID

import pytest

from store_manager.dao import mails as mail_rows
from store_manager.dao import orders as order_rows
from store_manager.dao import users as user_rows
from store_manager.errors import DatabaseUnavailable
from store_manager.services.catalogue import ordered_products, products
from store_manager.services.documents import open_orders, promises
from store_manager.services.money import accounts
from store_manager.services.till_records.records import Record
from store_manager.services.unique_values import row_changes
from tests.support import stories
from tests.support.servers.mail_servers import SENDER, with_settings
from tests.support.shop.locations import chain_of_shops
from tests.support.shop.purchasing import item, new_goods, purchase, transfer
from tests.support.shop.sale_items import pick

PHONE = "514 555-0102"


class Shop(stories.Shop):
    """Its product was never stocked."""

    def order_of(self, quantity, **more):
        return self.place(self.units(quantity), allow_short=True, **more)

    def edit(self, order, *items):
        return self.call("PUT", f"/orders/{order['order_id']}/items", items=list(items), allow_short=True)

    def receive(self, quantity, location="main"):
        return self.adjust(self.units(1), quantity, location, reason="RECEIVED")

    def lacking(self, *orders):
        return [sum(one["quantity"] for one in self.on(order, "waiting", "GET")["items"]) for order in orders]

    def batch(self, kind, *lines, query=""):
        return self.call("POST", f"/batches/{kind}{query}", lines=list(lines), status=200 if query else 207)

    def new_customer(self):
        body = {"name": "Karim Haddad", "phone": PHONE, "email": f"{self.name}@example.ca"}
        return self.call("POST", "/users", **body)["user_id"]

    def shortages(self, location):
        found = self.get(f"/stocks/reports/low-stock?short=true&location={location}")["stocks"]
        return [one["short"] for one in found if one["product_id"] == self.product_id]

    def takes_a_delivery(self, location):
        path = f"/stocks/{self.product_id}/adjustments?location={location}"
        response = self.send("POST", path, delta=1, reason="RECEIVED")
        assert response.status_code in (201, 404), response.text
        return response.status_code == 201

    def suggested(self):
        found = self.get("/reorder-suggestions?limit=1")["suggestions"]
        return sum(one["quantity"] for one in found if one["product_id"] == self.product_id)

    @property
    def path(self):
        return f"/products/{self.product_id}"

    @property
    def sku(self):
        return self.get(self.path)["sku"]


@pytest.fixture(scope="module", autouse=True)
def _chain(database):  # noqa: ARG001
    with chain_of_shops():
        yield


@pytest.fixture
def shop(app):
    return Shop(app)


def numbers_in(problem):
    assert problem["code"] == "ORDERS_OPEN"
    assert all(order["number"] in problem["detail"] for order in problem["orders"])
    return [order["number"] for order in problem["orders"]]


def shares_in(arrival):
    return [(one["number"], one["items"][0]["quantity"], one["waiting"]) for one in arrival.get("put_aside", [])]


def test_an_older_order_that_grows_does_not_take_the_unit_of_a_newer_one(shop):
    other = item(new_goods(), 1)
    shop.adjust(other, 1, reason="RECEIVED")
    shop.receive(1)
    older, newer = shop.place(other), shop.on(shop.place(shop.units(1)), "payment")
    shop.on(shop.edit(older, other, shop.units(1)), "payment")
    assert shop.lacking(older, newer) == [1, 0]
    assert shop.on(older, "fulfilment", status=409)["code"] == "STOCK_SHORT"
    assert shop.on(newer, "fulfilment")["status"] == "FULFILLED"


def test_a_decrease_gives_up_the_newest_units_and_a_handover_takes_the_oldest(shop):
    first, second = shop.order_of(2), shop.order_of(2)
    shop.edit(first, shop.units(4))
    shop.edit(first, shop.units(1))
    shop.edit(first, shop.units(3))
    assert shares_in(shop.receive(2)) == [(first["number"], 1, True), (second["number"], 1, True)]
    shop.on(shop.on(first, "payment"), "fulfilment", items=[shop.units(1)])
    assert shop.lacking(first, second) == [2, 1]
    assert shares_in(shop.receive(2)) == [(first["number"], 1, True), (second["number"], 1, False)]
    assert shares_in(shop.receive(5)) == [(first["number"], 1, False)]
    assert "put_aside" not in shop.receive(1)


def test_a_tills_record_brings_back_when_units_were_promised(shop):
    order_id = UUID(shop.order_of(1)["order_id"])
    shop.edit({"order_id": order_id}, shop.units(2))
    order = order_rows.find(order_id)
    recorded = Record.unseal(Record(order.head.updated_at, order=order).seal()).order
    other = order_rows.find(UUID(shop.order_of(1)["order_id"]))
    later = other.replace(promises=recorded.head.promises, version=other.head.version + 1)
    assert order_rows.overwrite(other, later)
    assert order_rows.find(other.head.order_id).head.promises == order.head.promises != None  # noqa: E711


def test_tracking_is_not_switched_by_any_way_while_an_order_has_the_product(shop, monkeypatch):
    monkeypatch.setattr(open_orders, "ORDERS_PER_READ", 3)
    switched_off = shop.batch("products", {"sku": shop.sku, "tracked": False})
    paid, unpaid = shop.on(shop.order_of(1), "payment"), shop.order_of(1)
    both, line = [paid["number"], unpaid["number"]], {"sku": shop.sku, "tracked": True}
    assert numbers_in(shop.call("PATCH", shop.path, tracked=True, status=409)) == both
    for batch in (
        shop.batch("products", line, query="?preview=true"),
        shop.batch("products", line),
        shop.call("DELETE", f"/batches/{switched_off['batch_id']}", status=207),
    ):
        assert numbers_in(batch["lines"][0]["problem"]) == both
    assert shop.call("PATCH", shop.path, tracked=False, name="Mower")["name"] == "Mower"
    shop.on(paid, "fulfilment")
    shop.call("DELETE", f"/orders/{unpaid['order_id']}")
    shop.call("PATCH", shop.path, tracked=True)


def test_a_retired_product_is_short_and_receivable_while_an_order_waits_for_it(shop):
    order = shop.on(shop.order_of(2, location="north"), "payment")
    assert shop.send("DELETE", shop.path).status_code == 204
    assert (shop.shortages("north"), shop.shortages("main")) == ([2], [])
    assert not shop.takes_a_delivery("main")
    assert shares_in(shop.receive(2, "north")) == [(order["number"], 2, False)]
    assert (shop.shortages("north"), shop.takes_a_delivery("north")) == ([], False)
    assert shop.on(order, "fulfilment")["status"] == "FULFILLED"


def test_a_retired_product_becomes_short_when_a_promised_unit_breaks(shop):
    shop.receive(1, "north")
    order = shop.order_of(1, location="north")
    assert shop.batch("products", {"sku": shop.sku, "retired": True})["lines"][0]["outcome"] == "changed"
    shop.adjust(shop.units(1), -1, "north", reason="DAMAGED", allow_short=True)
    assert shop.shortages("north") == [1]
    shop.call("DELETE", f"/orders/{order['order_id']}")
    assert (shop.shortages("north"), shop.takes_a_delivery("north")) == ([], False)


@pytest.mark.parametrize("has_many_orders", [False, True])
def test_a_customer_is_not_erased_while_the_shop_holds_their_deposit(shop, monkeypatch, has_many_orders):
    if has_many_orders:
        monkeypatch.setattr(open_orders, "ORDERS_PER_READ", 2)
    user_id = shop.new_customer()
    shop.order_of(1, user_id=user_id)
    shop.on(shop.order_of(1, user_id=shop.call("POST", "/users", name="Ann")["user_id"]), "payment")
    order = shop.on(shop.order_of(1, user_id=user_id), "payment", method="CARD", amount="0.50")
    for _ in range(2):
        shop.order_of(1, user_id=user_id)
    assert numbers_in(shop.call("DELETE", f"/users/{user_id}", status=409)) == [order["number"]]
    shop.call("DELETE", f"/orders/{order['order_id']}")
    assert shop.send("DELETE", f"/users/{user_id}").status_code == 204


def test_a_special_order_is_reordered_once(shop):
    order = shop.on(shop.order_of(1), "payment")
    assert shop.suggested() == 1
    shop.receive(1)
    assert shop.suggested() == 0
    shop.on(order, "fulfilment")
    assert shop.suggested() == 0
    shop.receive(1)
    shop.sell(shop.units(1))
    assert shop.suggested() > 0, "it has sold off the shelf"


def test_every_arrival_says_for_whom_to_put_goods_aside(shop):
    order = shop.order_of(6, user_id=shop.new_customer())
    shop.receive(1, "north")
    bought = purchase(shop, shop.units(2, unit_cost=Decimal(1))).sent()
    moved = transfer(shop, shop.units(1), source="north", to="main").sent()
    delivered = {"product_id": shop.product_id, "delta": 1, "reason": "RECEIVED"}
    assert "put_aside" not in shop.batch("adjustments", delivered, query="?preview=true")
    arrivals = [
        shop.receive(1),
        shop.batch("adjustments", delivered, delivered),
        bought.post("arrivals", shop.units(1)),
        shop.batch("arrivals", {"number": bought.read()["number"], "items": [{"sku": shop.sku, "quantity": 1}]}),
        moved.post("arrivals", shop.units(1)),
    ]
    shares = [(1, True), (2, True), (1, True), (1, True), (1, False)]
    assert [shares_in(one) for one in arrivals] == [[(order["number"], *share)] for share in shares]
    assert pick(arrivals[-1]["put_aside"][0], "customer_name customer_phone") == ("Karim Haddad", PHONE)


def test_an_arrival_names_the_recipient_of_an_order_without_a_customer(shop):
    address = {"name": "Zoé Roy", "street": "8, rue Neuve", "city": "Lyon", "phone": "04 72 00 00 00"}
    without_phone = shop.call("POST", "/users", name="Ada")["user_id"]
    for user_id in (shop.new_customer(), without_phone):
        shop.order_of(1, user_id=user_id, address=address)
    shop.order_of(1, address=address)
    shop.order_of(1)
    assert [pick(one, "customer_name customer_phone") for one in shop.receive(4)["put_aside"]] == [
        ("Karim Haddad", PHONE),
        ("Ada", address["phone"]),
        ("Zoé Roy", address["phone"]),
        (None, None),
    ]


def test_an_arrival_succeeds_if_its_orders_can_not_be_read(shop, monkeypatch):
    def fail(_):
        raise DatabaseUnavailable("The database did not respond.")

    shop.order_of(1)
    monkeypatch.setattr(promises, "read_queue", fail)
    assert pick(shop.receive(1), "delta put_aside") == (1, None)


def test_the_mail_goes_only_once_the_order_is_ready_and_says_what_is_due(shop, app):
    order = shop.order_of(2, user_id=shop.new_customer())
    with with_settings(app, smtp_host="127.0.0.1", smtp_from=SENDER):  # no job runs, so nothing is sent
        assert shop.name in shop.on(order, "ready-mails", status=409)["detail"]
        shop.receive(2)
        mail = shop.on(order, "ready-mails", status=202, lang="fr")
        shop.call("DELETE", f"/orders/{order['order_id']}")
        assert shop.on(order, "ready-mails", status=409)["order_status"] == "CANCELLED"
    assert pick(mail, "kind to") == ("ORDER_READY", f"{shop.name}@example.ca")
    assert mail["subject"].startswith(f"Votre commande {order['number']} est prête")
    text = mail_rows.find(UUID(mail["mail_id"])).text_body
    assert f"{shop.name} | 2" in text
    assert f"Il reste {order['total'].replace('.', ',')}" in text


def switch_by_patch(shop, tracked):
    return shop.send("PATCH", shop.path, tracked=tracked).json.get("code")


def switch_by_batch(shop, tracked):
    line = shop.batch("products", {"sku": shop.sku, "tracked": tracked})["lines"][0]
    return line["problem"]["code"] if line["outcome"] == "refused" else None


@pytest.mark.parametrize("switch", [switch_by_patch, switch_by_batch])
@pytest.mark.parametrize("tracked", [False, True])
def test_a_switch_of_the_tracking_and_a_simultaneous_order_never_both_pass(shop, before, switch, tracked):
    shop.call("PATCH", shop.path, tracked=not tracked)
    codes = []

    def try_switch():
        codes.append(switch(shop, tracked))

    before(order_rows, "change_status", try_switch)  # the order is listed, and has seen no switch
    order = shop.order_of(1)
    shop.call("DELETE", f"/orders/{order['order_id']}")
    before(ordered_products, "switching", lambda: codes.append(shop.order_of(1)["order_id"]))  # after a batch's plan
    try_switch()
    shop.call("DELETE", f"/orders/{codes.pop(1)}")
    assert codes == ["ORDERS_OPEN", "ORDERS_OPEN"]

    before(order_rows, "insert", try_switch)  # the order has read the product
    assert shop.order_of(1, status=503)["code"] == "ORDER_GIVEN_UP"
    assert (codes[-1], shop.get(shop.path)["tracked"], shop.shortages("main")) == (None, tracked, [])

    before(row_changes, "change", lambda: shop.order_of(1, status=503))  # the switch has found no order
    shop.call("PATCH", shop.path, tracked=not tracked)
    assert shop.order_of(1)["status"] == "CONFIRMED"


@pytest.mark.parametrize("tracked", [False, True])
def test_a_switch_and_a_simultaneous_change_of_items_never_both_pass(shop, before, tracked):
    shop.call("PATCH", shop.path, tracked=not tracked)
    other = item(new_goods(), 1)
    first, second = (shop.place(other, allow_short=True) for _ in range(2))

    before(order_rows, "change_lines", lambda: numbers_in(shop.call("PATCH", shop.path, tracked=tracked, status=409)))
    shop.edit(first, other, shop.units(1))
    shop.edit(first, other)

    before(order_rows, "begin_increase", lambda: shop.call("PATCH", shop.path, tracked=tracked))
    path, items = f"/orders/{second['order_id']}/items", [other, shop.units(1)]
    assert shop.call("PUT", path, items=items, allow_short=True, status=409)["code"] == "ORDER_STATE_CONFLICT"
    assert shop.shortages("main") == []


def test_a_switch_that_an_older_release_has_let_through_can_be_undone(shop):
    order = shop.on(shop.order_of(1), "payment")
    row_changes.change(products.PRODUCTS, UUID(shop.product_id), {"tracked": False}, None)
    assert ordered_products.has_switch(order_rows.find(UUID(order["order_id"])).lines, may_be_old=True)
    shop.call("PATCH", shop.path, tracked=True)
    assert shares_in(shop.receive(1)) == [(order["number"], 1, False)]


@pytest.mark.parametrize(("amount", "write"), [("0.50", "add_entries"), (None, "change_status")])
def test_an_erasure_that_overtakes_a_payment_refuses_it(shop, before, amount, write):
    user_id = shop.new_customer()
    order = shop.order_of(1, user_id=user_id)
    payment = {"method": "CARD"} | ({"amount": amount} if amount else {})
    before(order_rows, write, lambda: shop.call("DELETE", f"/users/{user_id}", status=204))

    assert shop.on(order, "payment", status=409, **payment)["code"] == "ORDER_STATE_CONFLICT"

    after = shop.get(f"/orders/{order['order_id']}")
    assert (after["status"], after["entries"]) == ("CANCELLED", [])


def test_a_deposit_that_overtakes_an_erasure_keeps_the_customer(shop, before):
    user_id = shop.new_customer()
    order = shop.order_of(1, user_id=user_id)
    before(user_rows, "change", lambda: shop.on(order, "payment", method="CARD", amount="0.50"))

    assert numbers_in(shop.call("DELETE", f"/users/{user_id}", status=409)) == [order["number"]]

    assert shop.get(f"/users/{user_id}")["phone"] == PHONE
    assert shop.on(order, "payment")["status"] == "PAID"


def test_an_order_takes_no_deposit_while_its_customer_is_being_erased(shop, before):
    user_id = shop.new_customer()
    order = shop.order_of(1, user_id=user_id)
    before(accounts, "close", lambda: shop.on(order, "payment", method="CARD", amount="0.50", status=409))
    shop.call("DELETE", f"/users/{user_id}", status=204)


def test_a_paid_order_gets_no_customer_who_is_being_erased(shop, before):
    user_id = shop.new_customer()
    order = shop.on(shop.order_of(1), "payment")
    before(accounts, "close", lambda: shop.on(order, "customer", "PUT", user_id=user_id, status=409))
    shop.call("DELETE", f"/users/{user_id}", status=204)
    assert shop.get(f"/orders/{order['order_id']}")["user_id"] is None


def test_an_erasure_waits_for_a_paid_order_that_is_just_getting_its_customer(shop, before):
    user_id = shop.new_customer()
    order, path = shop.on(shop.order_of(1), "payment"), f"/users/{user_id}"
    before(order_rows, "set_customer", lambda: shop.call("DELETE", path, status=503))
    shop.on(order, "customer", "PUT", user_id=user_id)
    assert numbers_in(shop.call("DELETE", path, status=409)) == [order["number"]]
    assert shop.get(path)["phone"] == PHONE
