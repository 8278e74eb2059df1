"""What must hold in a frozen store once today's code has opened it."""

from decimal import Decimal

import pytest

from tests.support.audits import find_wrong
from tests.support.formats.comparisons import list_differences
from tests.support.formats.opening import list_expected_findings
from tests.support.formats.releases import COMMITS, HISTORIES, is_at_least


def each_store(is_wanted=lambda _: True):
    """Give a test the `name` of each frozen store. CI always opens the oldest and the newest release among them."""
    names = [name for name, history in HISTORIES.items() if is_wanted(history)]
    oldest, *_, newest = (name for name in COMMITS if name in names)
    marks = dict.fromkeys((oldest, newest), pytest.mark.every_quarter)
    return pytest.mark.parametrize("name", [pytest.param(name, marks=marks.get(name, ())) for name in names])


def assert_shown_as_before(client, store):
    unordered = f"/stocks/{store.ids['CRASH']}/movements?limit=100"  # recovery may finish its orders in any order
    shown = {path: response for path, response in store.shown.items() if path != unordered}
    assert list_differences(client, store, shown) == []
    assert [finding.code for finding in find_wrong()] == list_expected_findings(store)


def send(client, request):
    """Send a frozen request with its own bytes."""
    content_type = request["data"] and "application/json"
    return client.post(request["path"], data=request["data"], headers=request["headers"], content_type=content_type)


def assert_keys_replay(client, store):
    stocks_before = client.get("/stocks?limit=100").json
    for request in store.replayed:
        response = send(client, request)
        assert (response.status_code, response.headers.get("Idempotency-Replayed")) == (request["status"], "true"), (
            request
        )
    assert client.get("/stocks?limit=100").json == stocks_before


class Clerk:
    """Goes on with what the old release has left."""

    def __init__(self, client, store):
        self._client = client
        self._store = store
        self._ids = store.ids

    def call(self, method, path, /, **body):
        response = self._client.open(path, method=method, json=body or None)
        assert response.status_code < 300, response.text
        return response.json

    def has(self, release):
        return is_at_least(HISTORIES[self._store.name].release, release)

    def stock_of(self, sku):
        stock = self.call("GET", f"/stocks/{self._ids[sku]}")
        return stock["quantity"], stock["reserved"]

    def assert_new_indexes_have_old_rows(self):
        customer = self._ids["Yves Latecomer"]
        assert [user["user_id"] for user in self.call("GET", "/users?search=latec")["users"]] == [customer]
        assert [found["sku"] for found in self.call("GET", "/products?search=waln")["products"]] == ["Oil-Late"]
        assert [found["sku"] for found in self.call("GET", "/products?sku=OIL-late")["products"]] == ["Oil-Late"]
        assert [found["sku"] for found in self.call("GET", "/products?category=pantry")["products"]] == ["Oil-Late"]
        if self.has("0.1.0"):
            (order,) = self.call("GET", "/orders?search=marzipan")["orders"]
            assert f"/orders/{order['order_id']}" == self._ids["late order"]
        if self.has("1.0.0"):
            assert list(self.call("GET", f"/products/{self._ids['SHIRT']}")["options"]) == ["Size", "Colour"]
        if self.has("1.2.0"):
            assert customer in [user["user_id"] for user in self.call("GET", "/users?sort=highest_debt")["users"]]

    def assert_low_stock_warns_as_before(self):
        """A product without its own minimum has had one of 10."""
        created = self.call("POST", "/products", sku="FEW", name="Few", price="1")["product_id"]
        low = {line["product_id"]: line for line in self.call("GET", "/stocks/reports/low-stock?limit=100")["stocks"]}
        few = self.call("GET", "/stocks/reports/low-stock?below=10&limit=100")["stocks"]
        plain = {line["product_id"] for line in few if line["low_stock_at"] is None}
        assert {created} < plain <= low.keys()
        assert low[created]["minimum"] == 10

    def assert_twins_are_told_apart(self):
        if "ABC" not in self._ids:
            return
        for sku in ("abc", "ABC"):
            assert self.call("GET", f"/products/scan?code={sku}")["product"]["product_id"] == self._ids[sku]
        self.call("PATCH", f"/products/{self._ids['abc']}", sku="abc-2")  # the audit names this one

    def assert_batches_are_undone(self):
        if not self.has("0.1.0"):
            return
        assert self.stock_of("Mug") == (8 + 12, 0)
        for batch in ("delivery batch", "product batch"):
            self.call("DELETE", f"/batches/{self._ids[batch]}")
        assert self.stock_of("Mug") == (8, 0)
        assert self.call("GET", f"/products/{self._ids['Mug']}")["price"] == "5.00"
        assert self.call("GET", "/products?sku=New-1")["products"] == []

    def assert_old_orders_go_on(self):
        """Each of the three orders has three kettles, and only the fulfilled one has taken them."""
        quantity, reserved = self.stock_of("Ket-1")
        kettles = [{"product_id": self._ids["Ket-1"], "quantity": 3}]
        paths = [self._ids[f"{state} order"] for state in ("open", "paid", "fulfilled")]
        self.call("POST", f"{paths[0]}/payment", method="CARD")
        for path in paths[:2]:
            assert self.call("POST", f"{path}/fulfilment")["status"] == "FULFILLED"
        for path in paths:
            assert self.call("POST", f"{path}/returns", items=kettles)["paid_back"] == self._store.shown[path]["total"]
        assert self.stock_of("Ket-1") == (quantity + 3, reserved - 6)

    def assert_it_sells_and_takes_back(self):
        before = self.stock_of("Ket-1")
        kettle = [{"product_id": self._ids["Ket-1"], "quantity": 1}]
        sale = self.call("POST", "/sales", items=kettle, payments=[{"method": "CARD"}])
        assert sale["total"] == ("11.50" if self.has("1.0.0") else "10.00")  # with Quebec's taxes
        assert self.stock_of("Ket-1") == (before[0] - 1, before[1])
        assert self.call("POST", f"/orders/{sale['order_id']}/returns", items=kettle)["paid_back"] == sale["total"]
        assert self.stock_of("Ket-1") == before

    def list_till_sales(self):
        """Return the orders that have moved the biscuits, which only the offline till sold. The cheapest is first."""
        movements = self.call("GET", f"/stocks/{self._ids['TILL']}/movements")["movements"]
        order_ids = {movement.get("order_id") for movement in movements} - {None}
        orders = [self.call("GET", f"/orders/{order_id}") for order_id in order_ids]
        return sorted(orders, key=lambda order: Decimal(order["total"]))
