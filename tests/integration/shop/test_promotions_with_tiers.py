"""Tiers: prices by quantity and for customer groups, and who may get them. `tests/support/rules` has their routes."""

from datetime import timedelta
from decimal import Decimal
from uuid import UUID

import pytest
from structlog.testing import capture_logs

from store_manager import clocks
from store_manager.maintenance.audit.order_money import find_wrong_money
from store_manager.services.orders import lifecycle
from store_manager.services.shop import promotions, shop
from tests.support.shop import shops
from tests.support.shop.locations import NORTH, chain_of_shops, limit_caller
from tests.support.shop.promotions import new_item
from tests.support.shop.sale_items import CARD, as_clerk, one, pick
from tests.support.shop.web_shops import KeyClient, closed_store

pytestmark = pytest.mark.usefixtures("till")

TRADE = {"name": "Trade price", "customer_groups": ["Trade"], "steps": [{"from": 1, "percent": 10}]}
CASE = {"name": "Case", "categories": ["Wine"], "steps": [{"from": 6, "percent": 15}, {"from": 12, "price": "8.00"}]}
ASKED = {"apply_promotions": True}


def promote(api, values=TRADE, **more):
    return api.call("POST", "/promotions", **{"kind": "tiers", "starts_at": None} | values | more)


def new_customer(group=" TRADÉ"):
    return str(shops.new_user(name="Garage Roy", customer_group=group).user_id)


def set_group(api, user_id, group):
    api.call("PATCH", f"/users/{user_id}", customer_group=group)


def saved_by(order):
    return [pick(promotion, "name amount") for promotion in order["promotions"]]


def logged_for(api, order):
    return {row["discount"] for row in api.call("GET", f"/changes?id={order['order_id']}&only=discounts")["changes"]}


def audit(order):
    return list(find_wrong_money(lifecycle.get(UUID(order["order_id"]))))


def test_tiers_are_kept_in_order_and_leave_nothing_that_a_till_of_1_4_would_give(api):
    steps = [{"from": 12, "percent": None, "price": "8.00"}, {"from": 6, "percent": 12.5, "price": None}]
    created = promote(api, steps=steps, customer_groups=["Café", " CAFE", "Staff"])
    assert pick(created, "steps customer_groups percent amount") == (steps[::-1], ["Café", "Staff"], None, None)
    shop._newest.value = None  # as in another process
    url = f"/promotions/{created['promotion_id']}"
    assert api.call("GET", url) == created
    assert api.call("PATCH", url, name="Cafés") == created | {"name": "Cafés"}
    [error] = api.call("PATCH", url, kind="each", percent=5, steps=[], status=400)["errors"]
    assert error["param"] == "customer_groups"
    plain = api.call("PATCH", url, kind="each", percent=5, steps=[], customer_groups=[])
    assert pick(plain, "steps customer_groups") == ([], [])


def test_tiers_that_contradict_themselves_are_refused_with_the_cause(api, monkeypatch):
    tenth, eight = {"from": 6, "percent": 10}, {"from": 6, "price": 8}
    for param, cause, values in [
        ("steps", "is required", {"steps": []}),
        ("percent", "give it in `steps`", {"percent": 10}),
        ("amount", "does not go with", {"amount": 1}),
        ("steps", "use the kind tiers", {"kind": "each", "percent": 10}),
        ("customer_groups", "use the kind tiers", {"kind": "each", "percent": 10, "steps": []}),
        ("price", "a unit price needs `tiers` with a step from 1", {"kind": "each", "price": 8, "steps": []}),
        ("steps[0].percent", "but not both", {"steps": [{"from": 6}]}),
        ("steps[0].percent", "but not both", {"steps": [tenth | eight]}),
        ("steps[0].percent", "more than 0", {"steps": [tenth | {"percent": 0}]}),
        ("steps[0].from", "at least 1", {"steps": [tenth | {"from": 0}]}),
        ("steps[1].from", "must differ", {"steps": [tenth, eight]}),
        ("steps[0].percent", "for fewer pieces", {"steps": [tenth | {"from": 12}, tenth]}),
        ("steps[1].price", "for fewer pieces", {"steps": [eight, {"from": 12, "price": 9}]}),
    ]:
        error = promote(api, status=400, **values)["errors"][0]
        assert (error["param"], cause in error["message"]) == (param, True), error
    url = f"/promotions/{promote(api)['promotion_id']}"
    monkeypatch.setattr(promotions, "MAX_BYTES", promotions._count_bytes(shop.read().promotions))
    for more in ({"steps": [*TRADE["steps"], eight]}, {"customer_groups": ["Trade", "Staff"]}):
        assert "would take more than" in api.call("PATCH", url, status=409, **more)["detail"]


def test_the_log_names_the_customer_and_the_group_and_a_promotion_spells_the_group(api):
    promote(api)
    user_id = new_customer("trade")
    order = api.call("POST", "/orders", items=[new_item("10.37", 1)], user_id=user_id, **ASKED)
    for query in (f"id={order['order_id']}", "kind=ORDER&limit=1"):
        [row] = api.call("GET", f"/changes?only=discounts&{query}")["changes"]
        assert row["details"] == f"customer: {user_id}; customer_group: trade"
    assert "Trade" in api.call("GET", "/users/groups")["customer_groups"]


def test_each_saving_is_named_and_reported_and_the_returns_refund_what_was_paid(api, till, monkeypatch):
    for values in (TRADE, CASE, {"name": "Tea week", "kind": "each", "percent": 30, "categories": ["Tea"]}):
        promote(api, values)
    tea, red, white = (
        new_item(price, units, category=category)
        for price, units, category in (("10.37", 1, "Tea"), ("9.99", 4, "Wine"), ("7.45", 2, "wine"))
    )
    cheese = new_item("21.90", 333, unit="g", price_per=1000, category="Wine") | {"unit": "g"}
    basket = {"items": [tea, red, white, cheese], "user_id": new_customer(), **ASKED}
    total = api.call("POST", "/orders/quote", **basket)["total"]
    with monkeypatch.context() as clerk:
        as_clerk(clerk)
        sale = api.call("POST", "/sales", **basket, payments=[CARD], expected_total=total, till=till)
    assert saved_by(sale) == [("Trade price", "0.73"), ("Case", "8.23"), ("Tea week", "3.11")]
    assert logged_for(api, sale) == {"0.73"}
    report = api.call("GET", "/orders/reports/promotions")["promotions"]
    costs = {row["promotion_id"]: row["cost"] for row in report}
    assert [costs[row["promotion_id"]] for row in sale["promotions"]] == ["0.73", "8.23", "3.11"]

    set_group(api, basket["user_id"], None)
    api.call("PATCH", f"/products/{red['product_id']}", price="11.00")
    api.on(sale, "returns", items=[one(red), one(white), cheese | {"quantity": 100}])
    rest = [tea, red | {"quantity": 3}, one(white), cheese | {"quantity": 233}]
    assert (api.on(sale, "returns", items=rest)["refunded"], audit(sale)) == (total, [])


def test_only_the_named_customers_group_gets_its_price_and_the_receipt_names_that_customer(api):
    def print_receipt(sale, query="lang=en"):
        return api.send("GET", f"/orders/{sale['order_id']}/receipt.html?{query}").text

    trade, item, user_id = promote(api), new_item("10.37", 3), new_customer()
    for other in ({}, {"user_id": new_customer("Staff")}, {"user_id": new_customer(None)}):
        plain = api.sell(item, **ASKED, **other)
        assert (saved_by(plain), "Garage Roy" in print_receipt(plain)) == ([], False)
    refused = api.sell(item, **ASKED, user_id=user_id, expected_total=plain["total"], status=409)
    assert refused["code"] == "TOTAL_CHANGED"  # so a till of 1.4.0 can't sell until it reloads

    sale = api.sell(item, **ASKED, user_id=user_id)
    api.send("DELETE", f"/promotions/{trade['promotion_id']}")
    assert pick(api.on(sale, "receipt", "GET"), "priced_for customer") == ("Garage Roy", None)
    assert "Customer: Garage Roy" in print_receipt(sale)
    assert "Trade price</th><td>-3.11" in print_receipt(sale)
    assert "Garage Roy" not in print_receipt(sale, "gift=true")
    api.send("DELETE", f"/users/{user_id}")
    assert "Garage Roy" not in print_receipt(sale)


def test_a_tier_counts_across_the_lines_of_an_order_and_ends_when_pieces_go(api, monkeypatch):
    def put(reds):
        return saved_by(api.on(order, "items", "PUT", items=[red | {"quantity": reds}, white]))

    promote(api, CASE)
    red, white = new_item("9.99", 3, category="Wine"), new_item("5.00", 2, category="Wine")
    as_clerk(monkeypatch)
    order = api.place(red, white, **ASKED)
    assert (saved_by(order), put(4)) == ([], [("Case", "7.49")])
    assert put(10) == [("Case", "21.40")]  # the white wine keeps its 15 %, because 8.00 is more than it costs
    assert (put(3), logged_for(api, order), audit(order)) == ([], set(), [])


def test_an_order_keeps_the_price_of_a_lost_group_only_for_the_units_that_it_has(api, monkeypatch):
    def put(*items, **body):
        with monkeypatch.context() as clerk:
            as_clerk(clerk)
            return api.on(order, "items", "PUT", items=items, **body)

    trade, user_id = promote(api), new_customer("Trade")
    dear, cheap = new_item("10.37", 2), new_item("1.13", 1)
    order = api.place(dear, cheap, **ASKED, user_id=user_id)
    assert saved_by(put(dear | {"quantity": 3}, cheap)) == [("Trade price", "3.22")]
    assert logged_for(api, order) == {"2.18", "3.22"}

    set_group(api, user_id, "Pro")
    assert saved_by(put(dear | {"quantity": 4}, cheap | {"quantity": 2})) == [("Trade price", "3.22")]
    assert pick(put(dear, cheap), "customer_group discount") == ("Trade", "2.18")
    api.call("PATCH", f"/promotions/{trade['promotion_id']}", customer_groups=["Pro"])  # the group was only renamed
    assert put(dear | {"quantity": 4})["discount"] == "4.15"

    set_group(api, user_id, None)
    assert api.on(order, "items", "PUT", items=[dear | {"quantity": 5}])["discount"] == "4.15"
    assert pick(api.on(order, "repeat"), "customer_group promotions") == (None, [])
    deposit = api.on(order, "payment", method="CARD", amount="30.00")
    shrunk = api.on(order, "changes", items=[one(dear)], refund=str(Decimal(deposit["paid"]) - Decimal("10.73")))
    assert (pick(shrunk, "status discount"), audit(order)) == (("PAID", "1.04"), [])


def test_naming_a_customer_changes_no_price_and_a_clerk_passes_no_trade_price_on(api, monkeypatch):
    promote(api, categories=["Tools"])
    tool, mug = new_item("10.37", category="Tools"), new_item("1.13")
    trader, friend = new_customer(), new_customer(None)
    as_clerk(monkeypatch)
    late = api.place(tool, **ASKED)
    assert pick(api.on(late, "customer", "PUT", user_id=trader), "total customer_group") == (late["total"], None)
    assert saved_by(api.on(late, "items", "PUT", items=[tool, mug])) == []

    replacement = {"user_id": friend, "replaces": trader}
    unreduced = api.place(mug, **ASKED, user_id=trader)
    assert api.on(unreduced, "customer", "PUT", **replacement)["customer_group"] is None
    assert saved_by(api.on(unreduced, "items", "PUT", items=[tool, mug])) == []

    reduced = api.place(tool, **ASKED, user_id=trader)
    for user_id in (friend, None):
        api.on(reduced, "customer", "PUT", user_id=user_id, replaces=trader, status=403)
    monkeypatch.undo()
    assert api.on(reduced, "customer", "PUT", **replacement)["total"] == reduced["total"]
    as_clerk(monkeypatch)
    assert api.on(reduced, "items", "PUT", items=[tool | {"quantity": 2}])["discount"] == reduced["discount"]


def test_the_refund_of_a_swap_pays_for_a_repeated_order_at_the_customers_price(api):
    promote(api)
    user_id = new_customer()
    paid = api.on(api.place(new_item("10.37"), **ASKED, user_id=user_id), "payment", method="CARD")
    other = api.on(paid, "repeat")
    api.on(paid, "cancellations", swap_to=other["order_id"], expected_due="10.73")
    assert api.on(other, "payment", store_credit=user_id)["status"] == "PAID"


def test_a_quote_keeps_the_trade_price_for_its_customer_and_its_units(api, monkeypatch):
    promote(api)
    item, user_id = new_item("10.37", 3), new_customer()
    quote = api.call("POST", "/quotes", items=[item], **ASKED, user_id=user_id)
    set_group(api, user_id, None)
    as_clerk(monkeypatch)
    used = {"quote_id": quote["quote_id"], **ASKED}
    api.sell(item, **used, status=400)
    sale = api.sell(item, one(item), **used, user_id=user_id)
    assert [line["discount"] for line in sale["lines"]] == ["3.11", "0.00"]
    assert api.on(sale, "receipt", "GET")["priced_for"] == "Garage Roy"


def test_an_offline_sale_is_flagged_only_if_its_savings_are_not_those_of_its_customer(api, monkeypatch):
    def sell(amount, **body):
        given = [{"promotion_id": key, "line": 0, "amount": amount}] if amount else []
        sold_at = f"{(clocks.now() - timedelta(minutes=9)).isoformat()}Z"
        sale = api.sell(item, sold_at=sold_at, savings=given, **ASKED, **body)
        assert (sale["discount"], audit(sale)) == (amount or "0.00", [])
        return [pick(flag, "kind expected actual") for flag in sale["flags"]]

    item, trader, friend = new_item("10.37", 6, category="Wine"), new_customer(), new_customer("Staff")
    key = promote(api)["promotion_id"]
    with monkeypatch.context() as clerk:
        as_clerk(clerk)
        assert sell("6.22", user_id=trader) == []
        assert sell("6.22", user_id=friend) == sell("6.22") == [("PROMOTION", "0.00", "6.22")]
        assert sell(None, user_id=trader) == [("PROMOTION", "6.22", "0.00")]  # as a till of 1.4.0 does
    key = promote(api, CASE)["promotion_id"]
    as_clerk(monkeypatch)
    assert sell("9.33") == []


def test_tiers_cost_a_sale_without_a_customer_no_statement(api, till):
    promote(api)
    promote(api, CASE)
    item = new_item(quantity=6, category="Wine")
    with capture_logs() as logged:
        for _ in range(4):  # the count varies with what the process remembers
            plain, reduced = api.sell(item, till=till), api.sell(item, till=till, **ASKED)
    counts = [line["statements"] for line in logged if line["event"] == "request"]
    assert (min(counts[1::2]), plain["discount"], reduced["discount"]) == (min(counts[::2]), "0.00", "9.33")


def test_a_web_shop_gets_the_trade_price_only_for_a_customer_whom_the_staff_have_given_the_group(app, api, till):
    promote(api)
    item = new_item("10.37")
    with closed_store(app, till) as owner:
        web = KeyClient(app, "Web", "webshop")
        user_id = web.post("/users", {"name": "Garage Roy"})["user_id"]
        assert web.place(item, **ASKED, user_id=user_id)["discount"] == "0.00"
        set_group(owner, user_id, "Trade")
        order = web.place(item, **ASKED, user_id=user_id)
        assert saved_by(order) == [("Trade price", "1.04")]
        set_group(owner, user_id, None)
        assert saved_by(web.on(order, "items", "PUT", items=[item | {"quantity": 2}])) == saved_by(order)


def test_a_unit_price_for_a_category_skips_a_pack(api):
    bottle = new_item("10.00", category="Wine")
    values = {"category": "Wine", "pack_of": bottle["product_id"], "pack_units": 6}
    pack = api.call("POST", "/products", sku=f"6-{bottle['product_id']}", name="Case", price="55.00", **values)
    promote(api, CASE, steps=[{"from": 2, "price": "8.50"}])
    items = [bottle, {"product_id": pack["product_id"], "quantity": 1}]
    assert saved_by(api.call("POST", "/sales", items=items, payments=[CARD], **ASKED)) == [("Case", "1.50")]


def test_a_limited_manager_changes_only_groups_whose_promotions_are_at_their_locations(api, monkeypatch):
    with chain_of_shops():
        promote(api)
        promote(api, customer_groups=["Club"], locations=[NORTH])
        trader, other = new_customer(), new_customer(None)
        limit_caller(monkeypatch, NORTH)
        for user_id, group, status in ((other, "trade", 403), (trader, None, 403), (trader, "Trade", 200)):
            api.call("PATCH", f"/users/{user_id}", customer_group=group, status=status)
        api.call("POST", "/batches/customers", lines=[{"name": "A friend", "customer_group": "Trade"}], status=403)
        assert api.call("PATCH", f"/users/{other}", customer_group="Club")["customer_group"] == "Club"


def test_the_report_has_the_saving_of_the_step_that_a_cancellation_leaves(api):
    wine = new_item("10.00", 12)
    steps = [{"from": 6, "percent": 10}, {"from": 12, "percent": 25}]
    deal = promote(api, {"name": "Cellar", "kind": "tiers", "products": [wine["product_id"]], "steps": steps})
    order = api.on(api.place(wine, **ASKED), "payment", **CARD)
    api.on(order, "cancellations", items=[wine | {"quantity": 6}])
    report = api.call("GET", "/orders/reports/promotions")["promotions"]
    [row] = [row for row in report if row["promotion_id"] == deal["promotion_id"]]
    assert pick(row, "units sales cost") == (6, "54.00", "6.00")
