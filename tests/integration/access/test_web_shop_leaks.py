"""A web shop tries every operation of Swagger on the orders and customers of others, and learns nothing of them."""

import base64
import json
import re
import tomllib
from decimal import Decimal
from pathlib import Path
from uuid import uuid4

import pytest

from store_manager.models.shop import LoyaltyRule
from store_manager.services.access.web_shop_rights import FIELDS
from tests.support.effect_operations import DOCUMENT, OPERATIONS, assert_documented
from tests.support.servers.webhook_receivers import advance_feed, skip_earlier_events
from tests.support.shop.promotions import remove_promotions
from tests.support.shop.tills import configured_shop
from tests.support.shop.web_shops import KeyClient, closed_store

ROLES = tomllib.loads((Path(__file__).parents[2] / "unit" / "access" / "roles.toml").read_text(encoding="utf-8"))
ROUTES = {
    operation["operationId"]: (method.upper(), path)
    for path, item in DOCUMENT["paths"].items()
    for method, operation in item.items()
}
SHARED_REFERENCE = "WEB-1"


class Scene:
    """The web shop has two orders. Between and after them, two other callers have placed theirs."""

    def __init__(self, app, owner):
        self.web = KeyClient(app, "Web", "webshop")
        skip_earlier_events()
        self.cursor = self.web.get("/events")["next"]
        # Lower costs could be read in the seconds of a time, as 7.77 in 16:30:07.774.
        purchasing = {"cost": "77.77", "purchase_cost": "7.6543", "supplier": "Quillfeather", "supplier_sku": "QF-1007"}
        self.product_id = owner.post("/products", {"sku": "LAMP", "name": "Lamp", "price": "10.37"} | purchasing)[
            "product_id"
        ]
        owner.call("PUT", f"/stocks/{self.product_id}", quantity=99)
        promotion = {"name": "Staff", "kind": "each", "percent": 10, "code": "HUSHCODE"}
        self.promotion_id = owner.post("/promotions", promotion)["promotion_id"]
        self.items = [{"product_id": self.product_id, "quantity": 2}]
        self.marks = [*purchasing.values(), "Marigold", "HUSHCODE", owner.till, "Zebulon", "zebra.example", "Xanthic"]
        tiers = {"kind": "tiers", "products": [self.product_id], "steps": [{"from": 1, "price": "6.66"}]}
        self.private_id = owner.post("/promotions", tiers | {"name": "Quince", "customer_groups": ["Yarrow"]})[
            "promotion_id"
        ]
        self.marks += ["Quince", "Yarrow", '"6.66"', self.private_id]
        self.owner = owner
        self.others, self.own_ids = [], []
        # The clerk's key has the web shop's name.
        for other in (KeyClient(app, "Web", "clerk"), KeyClient(app, "Rival", "webshop")):
            self.own_ids.append(self.web.place(*self.items, reference=SHARED_REFERENCE)["order_id"])
            self.add_order_of(other)
        self.serve_at_the_counter(owner, *self.others[0])
        advance_feed()

    def add_order_of(self, caller):
        user = caller.post("/users", {"name": "Zebulon", "email": f"z{len(self.others)}@zebra.example"})
        details = {"note": "Xanthic", "address": dict.fromkeys(("name", "street", "city"), "Xanthic")}
        order = caller.place(*self.items, user_id=user["user_id"], reference=SHARED_REFERENCE, **details)
        self.others.append((order["order_id"], user["user_id"]))
        self.marks += [order["order_id"], order["number"], user["user_id"]]

    def serve_at_the_counter(self, owner, other_order_id, user_id):
        """Give the web shop's first order a promotion's code, another's customer, and a payment by store credit."""
        other, own = {"order_id": other_order_id}, {"order_id": self.own_ids[0]}
        owner.on(other, "payment", method="CARD", reference="Xanthic slip")
        owner.on(other, "returns", refund="9.00", method="STORE_CREDIT")
        owner.on(own, "items", "PUT", items=self.items, promotion_codes=["HUSHCODE"])
        owner.on(own, "customer", "PUT", user_id=user_id)
        owner.on(own, "payment", store_credit=user_id, till=owner.till)
        owner.on(own, "payment", method="CARD", reference="Xanthic terminal")

    def list_probes(self, order_id, user_id):
        """Return the queries or bodies with which to try each operation of the role, on this order and customer."""
        basket = {"items": self.items, "user_id": user_id}
        orders = ["", "limit=1", "limit=2", "status=CONFIRMED&limit=1", "status=PAID&limit=1", "sort=oldest&limit=2"]
        orders += [f"reference={SHARED_REFERENCE}&limit={limit}" for limit in (1, 2)]
        orders += [f"user_id={user_id}", f"search={order_id}", "search=Zebulon", f"ids={order_id}"]
        orders += ["statuses=PENDING,CONFIRMED,PAID&limit=1", "waiting=false&limit=1"]
        plain = """get_session read_catalogue get_product get_photo list_categories list_promotions get_promotion
            list_locations get_location list_stocks get_stock list_stock_locations get_user get_order list_waiting_items
            get_address remove_address cancel_order give_up_items list_brands list_tags"""
        return dict.fromkeys(plain.split(), ("",)) | {
            "list_events": [f"after={self.cursor}", f"after={self.cursor}&limit=7"],
            "list_products": ["", "search=QF-1007"],
            "check_availability": [{"product_ids": [self.product_id]}],
            "create_user": [{"name": "Eve", "email": "Z0@ZEBRA.EXAMPLE"}],
            "change_user": [{"name": "Eve"}],
            "quote_order": [basket],
            "place_order": [basket, basket | {"location": "nowhere"}],
            "list_orders": orders,
            "change_order": [{"note": None}],
            "set_address": [{"name": "Eve", "street": "1 Elm St", "city": "Laval"}],
            "change_items": [{"items": self.items}],
            "pay_order": [{"method": "CARD", "amount": "1.00"}],
            "return_items": [{"refund": "1.00"}],
        }

    def send(self, operation, probe, order_id, user_id, promotion_id=None, **headers):
        method, route = ROUTES[operation]
        ids = {"order_id": order_id, "user_id": user_id, "location": "main"}
        ids |= {"product_id": self.product_id, "promotion_id": promotion_id or self.promotion_id}
        path = re.sub(r"\{(\w+)\}", lambda name: ids.get(name[1], order_id), route)
        if isinstance(probe, str):
            return self.web._open(method, f"{path}?{probe}", None, **headers)
        return self.web._open(method, path, probe, **headers)

    def find_marks(self, response, *named):
        """Return the marks in a response, its headers and its cursor, apart from those that the request has named."""
        cursor = (response.is_json and response.json.get("next")) or ""
        text = f"{response.headers}{response.text}{base64.urlsafe_b64decode(cursor + '===')}"
        return [mark for mark in self.marks if mark in text and mark not in named]


@pytest.fixture(scope="module")
def scene(app):
    with configured_shop(loyalty=LoyaltyRule(points=2, per=Decimal(1))) as till, closed_store(app, till) as owner:
        yield Scene(app, owner)
        remove_promotions()


def describe(response, *ids):
    """Return what a caller learns from a response, whatever ids the request has named."""
    body = {name: value for name, value in response.json.items() if name != "request_id"}
    return response.status_code, sorted(response.headers.keys()), re.sub("|".join(ids), "ID", json.dumps(body))


def test_every_operation_is_classed_and_each_one_of_the_role_has_a_probe(scene):
    classed = {name for names in ROLES.values() for name in names} - ROLES.keys()
    assert classed == ROUTES.keys(), "list each operation in roles.toml"
    assert scene.list_probes("", "").keys() == set(ROLES["webshop"])


def test_the_rights_name_only_fields_that_exist():
    for operation, names in FIELDS.items():
        fields = {field.removeprefix("?") for field in OPERATIONS[operation][2]} if names else set()
        assert set(names) <= fields | {field.partition(".")[0] for field in fields}, operation


def test_every_other_operation_is_refused_or_needs_no_key(scene):
    for operation in ROUTES.keys() - set(ROLES["webshop"]):
        for ids in (scene.others[0], (scene.own_ids[0], str(uuid4()))):
            response = scene.send(operation, "", *ids)
            assert scene.find_marks(response) == [], operation
            if operation not in ROLES["no_key"]:
                assert response.json["detail"] == f"The role webshop does not include {operation}."


def test_the_order_or_customer_of_another_is_answered_like_one_that_does_not_exist(scene):
    unknown = str(uuid4()), str(uuid4())
    for ids in scene.others:
        for operation, probes in scene.list_probes(*ids).items():
            for probe, blank in zip(probes, scene.list_probes(*unknown)[operation], strict=True):
                response = scene.send(operation, probe, *ids)
                named = [one for one in ids if one in f"{response.request.url}{probe}"]
                assert scene.find_marks(response, *named) == [], (operation, probe)
                if response.status_code < 300:
                    assert_documented(response)
                if named:
                    expected = describe(scene.send(operation, blank, *unknown), *unknown)
                    assert describe(response, *ids) == expected, (operation, probe)


def test_its_own_order_does_not_show_what_the_staff_have_added(scene):
    served = scene.own_ids[0]
    for operation in ("get_order", "list_orders", "list_products", "list_stocks", "list_promotions"):
        for headers in ({}, {"Accept": "text/csv"}, {"X_Fields": "*"}):
            response = scene.send(operation, "", served, "", **headers)
            assert (response.status_code, scene.find_marks(response)) == (200, []), (operation, headers)
    order = scene.web.get(f"/orders/{served}")
    assert (order["status"], order["user_id"], order["points"]["earned"]) == ("PAID", None, 0)
    assert [entry["method"] for entry in order["entries"]] == ["STORE_CREDIT", "CARD"]


def test_a_promotion_for_a_group_is_answered_like_one_that_does_not_exist(scene):
    unknown = str(uuid4())
    private, blank = (scene.send("get_promotion", "", "", "", one) for one in (scene.private_id, unknown))
    assert describe(private, scene.private_id) == describe(blank, unknown)


@pytest.mark.parametrize("query", ["", f"reference={SHARED_REFERENCE}", "status=CONFIRMED", "waiting=false"])
def test_its_pages_end_with_its_last_order(scene, query):
    expected = scene.own_ids[1:] if "status" in query else scene.own_ids
    pages = [scene.web.get(f"/orders?{query}&sort=oldest&limit=1")]
    while pages[-1]["next"]:
        pages.append(scene.web.get(f"/orders?{query}&sort=oldest&limit=1&cursor={pages[-1]['next']}"))
    assert [[order["order_id"] for order in page["orders"]] for page in pages] == [[one] for one in expected]


def test_ids_find_only_its_own_orders_and_no_customers(scene):
    order_id, user_id = scene.others[1]
    found = scene.web.get(f"/orders?ids={order_id},{scene.own_ids[0]}")["orders"]
    assert [(order["order_id"], order["customer_name"]) for order in found] == [(scene.own_ids[0], None)]
    scene.web.get(f"/users?ids={user_id}", status=403)


def test_the_feed_has_the_catalogue_and_its_own_orders(scene):
    events = scene.web.get(f"/events?after={scene.cursor}")["events"]
    own = {("ORDER", order_id) for order_id in scene.own_ids}
    expected = own | {("PRODUCT", scene.product_id), ("STOCK", scene.product_id)}
    assert {(event["kind"], event["id"]) for event in events} == expected
