"""Another quantity is priced by the terms of the quote or the order, and further goods for the present customer."""

import json
import random
import subprocess
from dataclasses import replace
from decimal import Decimal
from pathlib import Path
from uuid import UUID

import pytest

from store_manager import clocks
from store_manager.services.orders import lifecycle, repricing
from store_manager.services.shop import savings
from tests.support.programs import needs
from tests.support.shop import shops
from tests.support.shop.promotions import remove_promotions
from tests.support.shop.sale_items import as_clerk
from tests.support.upgrades import unfinished_upgrade

SCRIPT = Path(__file__).parents[2] / "support/till_quotes.js"
ASKED = {"apply_promotions": True}
TENTH = {"percent": 10, "reason": "Deal"}
FORTY = {"amount": "40.00", "reason": "Deal"}
TRADE = {"kind": "tiers", "customer_groups": ["Trade"], "steps": [{"from": 1, "percent": 20}]}
CASE = {"kind": "tiers", "categories": ["Wine"], "steps": [{"from": 6, "percent": 10}, {"from": 12, "percent": 20}]}


@pytest.fixture(autouse=True)
def _without_promotions(database):  # noqa: ARG001
    yield
    remove_promotions()


@pytest.fixture
def clerk(monkeypatch):
    """Call a function whose requests a clerk makes."""

    def call(method, *arguments, **body):
        with monkeypatch.context() as patch:
            as_clerk(patch)
            return method(*arguments, **body)

    return call


def product(price, **values):
    return str(shops.new_product(1000, price=Decimal(price), **values).product_id)


def customer(group=None):
    return str(shops.new_user(customer_group=group).user_id)


def item(product_id, quantity, **more):
    return {"product_id": product_id, "quantity": quantity, **more}


def promote(api, values, name="Offer"):
    return api.call("POST", "/promotions", name=name, starts_at=None, **values)


def save(api, *items, **body):
    return {"quote_id": api.call("POST", "/quotes", items=items, **ASKED, **body)["quote_id"]}


def put(api, order, *items, **body):
    return api.on(order, "items", "PUT", items=items, **body)


@pytest.mark.parametrize("is_old", [False, True])
@pytest.mark.parametrize(
    ("discount", "totals"), [(TENTH, ["225.00", "45.00", "450.00"]), (FORTY, ["230.00", "46.00", "460.00"])]
)
def test_a_discount_follows_the_quoted_units_down_and_back(api, clerk, request, discount, totals, is_old):
    chair, stool = product("50.00"), product("7.00")
    if is_old:
        request.getfixturevalue("during_upgrade")
    used = save(api, item(chair, 10), discounts=[discount])
    assert bool(api.get(f"/quotes/{used['quote_id']}")["line_terms"]) != is_old
    order = clerk(api.place, item(chair, 10), **used)
    api.call("PATCH", f"/products/{chair}", price="60.00")
    assert [clerk(put, api, order, item(chair, units))["total"] for units in (5, 1, 10)] == totals
    assert clerk(put, api, order, item(stool, 1))["total"] == "7.00"
    assert Decimal(clerk(put, api, order, item(chair, 11))["total"]) == Decimal(totals[-1]) + 60


def test_an_order_that_has_shrunk_with_its_whole_discount_keeps_it_until_its_items_change(api, clerk):
    chair = product("50.00")
    order = api.place(item(chair, 10), **save(api, item(chair, 10), discounts=[TENTH]))
    as_in_version_1_5 = {"amount": "50.00", "line": 0, "reason": "Deal"}
    assert put(api, order, item(chair, 5), discounts=[as_in_version_1_5])["total"] == "200.00"
    assert [clerk(put, api, order, item(chair, units))["total"] for units in (5, 4)] == ["200.00", "180.00"]
    assert put(api, order, item(chair, 4), discounts=[])["total"] == "200.00"


def test_a_discount_that_a_manager_has_given_in_place_of_the_quotes_stays(api):
    chair, stool = product("50.00"), product("7.00")
    order = api.place(item(chair, 10), **save(api, item(chair, 10), discounts=[TENTH]))
    assert put(api, order, item(chair, 10), discounts=[FORTY | {"line": 0}])["total"] == "460.00"
    assert put(api, order, item(chair, 10), item(stool, 1))["total"] == "467.00"


@pytest.mark.parametrize("items", [[15], [10, 5]])
def test_further_units_get_the_price_of_the_group(api, clerk, items):
    promote(api, TRADE)
    pipe, trader = product("10.00"), {"user_id": customer("Trade")}
    order = clerk(api.place, item(pipe, 10), **trader, **save(api, item(pipe, 10), **trader))
    changed = clerk(put, api, order, *(item(pipe, units) for units in items), **ASKED)
    assert (order["total"], changed["total"]) == ("80.00", "120.00")


def test_quoted_and_further_units_count_together_towards_a_step(api, clerk):
    promote(api, CASE)
    red, white = (product("10.00", category="Wine") for _ in range(2))
    order = clerk(api.place, item(red, 6), **save(api, item(red, 6)))
    assert (order["total"], clerk(put, api, order, item(red, 12), **ASKED)["total"]) == ("54.00", "96.00")
    for further in (red, white):
        assert clerk(api.place, item(red, 6), item(further, 6), **ASKED, **save(api, item(red, 6)))["total"] == "96.00"


def test_a_part_is_priced_by_the_quotes_steps_and_percent_after_the_promotion_and_the_category_have_gone(api, clerk):
    promote(api, CASE)
    red = product("10.00", category="Wine")
    for_sale, for_order = (save(api, item(red, 12), discounts=[TENTH]) for _ in range(2))
    remove_promotions()
    api.call("PATCH", f"/products/{red}", category="Red", price="12.00")
    assert clerk(api.sell, item(red, 1), **for_sale)["total"] == "9.00"
    order = clerk(api.place, item(red, 6), **for_order)
    assert [order["total"], *(clerk(put, api, order, item(red, units))["total"] for units in (1, 12))] == [
        *("48.60", "9.00", "86.40")
    ]
    assert repricing.with_quantities(lifecycle.get(UUID(order["order_id"])), {0: 6}).head.order_total == Decimal("48.6")


def test_only_a_manager_extends_an_ended_offer_of_a_quote_and_only_to_its_products(api, clerk):
    promote(api, CASE)
    red, white = (product("10.00", category="Wine") for _ in range(2))
    used = save(api, item(red, 6))
    remove_promotions()
    assert "has ended" in clerk(api.place, item(red, 6), item(red, 6), **used, status=403)["detail"]
    order = clerk(api.place, item(red, 6), item(white, 6), **ASKED, **used)
    assert order["total"] == "114.00"
    assert "has ended" in clerk(put, api, order, item(red, 12), status=403)["detail"]
    assert put(api, order, item(red, 12))["total"] == "96.00"
    assert clerk(put, api, order, item(red, 12), item(white, 1))["total"] == "106.00"


def test_an_offline_sale_is_flagged_only_if_it_goes_beyond_the_terms_of_its_quote(api, clerk):
    def sell(used, saved, *items, **body):
        given = [{"promotion_id": case, "line": line, "amount": saved} for line in range(len(items))]
        sale = clerk(api.sell, *items, savings=given, sold_at=f"{clocks.now().isoformat()}Z", **used, **body)
        return sale["total"], [flag["kind"] for flag in sale["flags"]]

    case, red = promote(api, CASE)["promotion_id"], product("10.00", category="Wine")
    honest, generous = (save(api, item(red, 12), discounts=[TENTH]) for _ in range(2))
    doubled = save(api, item(red, 6))
    remove_promotions()
    tenth = [{"amount": "5.40", "line": 0, "reason": "Deal"}]
    assert sell(honest, "6.00", item(red, 6), discounts=tenth) == ("48.60", [])
    assert sell(generous, "12.00", item(red, 6), discounts=tenth) == ("42.60", ["DISCOUNT", "PROMOTION"])
    assert sell(doubled, "12.00", item(red, 6), item(red, 6)) == ("96.00", ["QUOTE"])


def test_a_quote_without_terms_costs_what_it_shows_and_a_part_gets_the_promotions_that_it_names(api, clerk):
    case = promote(api, CASE)
    red, cork = product("10.00", category="Wine"), product("1.00")
    with unfinished_upgrade():
        part, whole, with_cork = (save(api, item(red, 12)) for _ in range(3))
    assert clerk(api.sell, item(red, 6), **part)["total"] == "54.00"
    api.call("PATCH", f"/promotions/{case['promotion_id']}", steps=[{"from": 6, "percent": 50}])
    assert clerk(api.sell, item(red, 12), **ASKED, **whole)["total"] == "96.00"
    remove_promotions()
    assert clerk(api.sell, item(red, 12), item(cork, 1), **with_cork)["total"] == "97.00"


def test_the_price_of_a_group_never_adds_to_the_ended_sale_price_of_a_quote(api):
    promote(api, TRADE)
    tea, trader = product("10.00", sale_price=Decimal("7.00")), {"user_id": customer("Trade")}
    used = save(api, item(tea, 2), **trader)
    api.call("PATCH", f"/products/{tea}", sale_price=None)
    assert api.sell(item(tea, 1), **trader, **used)["total"] == "7.00"


def test_quoted_and_further_units_count_together_after_their_category_was_renamed(api, clerk):
    promote(api, CASE | {"categories": ["Claret"]})
    red = product("10.00", category="Claret")
    used = save(api, item(red, 6))
    api.post("/categories/renamings", {"from": "Claret", "to": "Bordeaux"})
    assert clerk(api.place, item(red, 6), item(red, 6), **ASKED, **used)["total"] == "96.00"


def test_further_goods_never_bring_the_quotes_offer_on_the_basket_twice(api):
    promote(api, {"kind": "spend", "minimum": "50.00", "amount": "5.00"})
    lamp, desk = product("60.00"), product("70.00")
    assert api.sell(item(lamp, 1), item(desk, 1), **ASKED, **save(api, item(lamp, 1)))["total"] == "125.00"


def test_further_goods_get_the_prices_of_the_present_customer(api, clerk):
    promote(api, TRADE)
    pipe, tap, trader, friend = product("10.00"), product("30.00"), customer("Trade"), customer()
    passed_on = api.place(item(pipe, 2), user_id=trader, **ASKED)
    api.on(passed_on, "customer", "PUT", user_id=friend, replaces=trader)
    assert clerk(put, api, passed_on, item(pipe, 2), item(tap, 1))["total"] == "46.00"
    assert [clerk(put, api, passed_on, item(pipe, units))["total"] for units in (3, 4, 2)] == [
        "26.00",
        "36.00",
        "16.00",
    ]
    taken_over = api.place(item(pipe, 2), user_id=friend, **ASKED)
    api.on(taken_over, "customer", "PUT", user_id=trader, replaces=friend)
    assert [clerk(put, api, taken_over, item(pipe, units))["total"] for units in (3, 4, 2)] == [
        "28.00",
        "36.00",
        "20.00",
    ]


def test_an_order_of_another_rule_keeps_its_savings_until_its_items_change(api, clerk, monkeypatch):
    promote(api, {"kind": "each", "percent": 10})
    tea, find_savings = product("10.00"), savings.find_savings

    def save_half(lines, offers, *more):
        return find_savings(lines, [replace(offer, rate=offer.rate * 5) for offer in offers], *more)

    with monkeypatch.context() as patch:
        patch.setattr(savings, "find_savings", save_half)
        order = api.place(item(tea, 3), **ASKED)
    assert (order["total"], clerk(put, api, order, item(tea, 3), **ASKED)) == ("15.00", order)
    assert api.on(order, "customer", "PUT", user_id=customer())["total"] == "15.00"
    assert clerk(put, api, order, item(tea, 3, note="Gift"))["total"] == "15.00"
    split = clerk(put, api, order, item(tea, 2, note="Gift"), item(tea, 1, note="Own"))
    assert [line["payable"] for line in split["lines"]] == ["10.00", "5.00"]
    assert clerk(put, api, order, item(tea, 2))["total"] == "18.00"


@needs("node")
def test_the_till_shows_the_stored_total_of_an_order_that_has_shrunk_with_its_whole_discount(api):
    chair = product("50.00")
    quote = api.call("POST", "/quotes", items=[item(chair, 10)], discounts=[TENTH])
    order = api.place(item(chair, 10), quote_id=quote["quote_id"])
    order = put(api, order, item(chair, 5), discounts=[{"amount": "50.00", "line": 0, "reason": "Deal"}])
    asked = [ask_till(api, customer(), {chair: units}, quote=quote, order=order) for units in (5, 4)]
    assert [request["expected_total"] for request in asked] == ["200.00", "180.00"]


def test_an_order_that_asks_for_no_promotions_gets_only_those_of_its_quote(api, clerk):
    promote(api, CASE)
    promote(api, {"kind": "each", "percent": 50, "categories": ["Tea"]})
    red, tea = product("10.00", category="Wine"), product("8.00", category="Tea")
    order = clerk(api.place, item(red, 12), item(tea, 1), **save(api, item(red, 12)))
    assert (order["total"], order["apply_promotions"]) == ("104.00", False)
    totals = [clerk(put, api, order, item(red, units), item(tea, 1))["total"] for units in (6, 1, 12)]
    assert totals == ["62.00", "18.00", "104.00"]
    for applies, total in ((True, "100.00"), (False, "104.00")):
        assert clerk(put, api, order, item(red, 12), item(tea, 1), apply_promotions=applies)["total"] == total
    paid = lifecycle.get(UUID(order["order_id"]))
    assert repricing.with_quantities(paid, {0: 6}).head.order_total == Decimal(62)


def test_an_order_with_the_savings_of_a_quote_is_one_with_promotions_for_a_former_server(api):
    promote(api, CASE)
    red = product("10.00", category="Wine")
    with unfinished_upgrade():
        order = api.place(item(red, 12), **save(api, item(red, 12)))
    assert (order["total"], order["apply_promotions"]) == ("96.00", True)


@pytest.mark.parametrize("scope", [{"line": 0}, {}])
def test_a_note_that_splits_a_line_keeps_its_percent_and_a_clerk_adds_no_unit_to_it(api, clerk, scope):
    tea = product("10.00")
    order = api.place(item(tea, 3), discounts=[TENTH | scope])
    clerk(put, api, order, item(tea, 1, note="Gift"), item(tea, 3, note="Own"), status=403)
    split = clerk(put, api, order, item(tea, 2, note="Gift"), item(tea, 1, note="Own"))
    assert [line["payable"] for line in split["lines"]] == ["18.00", "9.00"]


@needs("node")
def test_the_till_keeps_the_percent_of_a_line_that_a_note_splits(api, clerk):
    tea = product("10.00")
    order = api.place(item(tea, 3), discounts=[TENTH | {"line": 0}])
    changed = clerk(
        api.on, order, "items", "PUT", **ask_till(api, customer(), {tea: 3}, order=order, noted={tea: "Gift"})
    )
    assert [line["payable"] for line in changed["lines"]] == ["18.00", "9.00"]


def ask_till(api, user_id, wanted, **more):
    """Return the till's request, whose `expected_total` the server refuses if it gets another."""
    known = {"products": [api.get(f"/products/{key}") for key in wanted], "customer": api.get(f"/users/{user_id}")}
    known |= {"promotions": api.get("/promotions")["promotions"], "now": f"{clocks.now().isoformat()}Z"}
    given = json.dumps(known | {"wanted": wanted, **more})
    return json.loads(
        subprocess.run(["node", SCRIPT], input=given, stdout=subprocess.PIPE, text=True, check=True).stdout
    )


class DrawnShop:
    """Four products, a trade customer and some promotions, which a seed chooses."""

    def __init__(self, api, seed):
        self.api, self.random = api, random.Random(seed)
        categories = ("Wine", "Wine", "Tea", None)
        self.ids = [product(self.draw_price(), category=category) for category in categories]
        self.user_id = customer("Trade")
        self.promotions = [promote(api, values) for values in self.random.sample(self.list_offers(), 4)]

    def draw_price(self):
        return str(Decimal(self.random.randint(300, 2000)).scaleb(-2))

    def list_offers(self):
        kit = [{"count": 1, "products": [key]} for key in self.ids[1:3]]
        return [
            *(TRADE, CASE),
            {"kind": "each", "percent": 15, "categories": ["Tea"]},
            {"kind": "each", "amount": "1.10", "products": [self.ids[0], self.ids[3]]},
            {"kind": "group", "parts": [{"count": 3, "categories": ["Wine"]}], "percent": 100, "discounted": 1},
            {"kind": "group", "parts": kit, "price": "6.00"},
            {"kind": "spend", "minimum": "60.00", "percent": 5},
        ]

    def draw_units(self):
        """Return units by product, of which the first is always there."""
        return {key: self.random.choice([1, 2, 6, 9] if key == self.ids[0] else [0, 0, 1, 3, 7]) for key in self.ids}

    def move_on(self):
        """Let time pass: a promotion ends, another one begins, two prices change, and perhaps the group."""
        self.api.send("DELETE", f"/promotions/{self.promotions[0]['promotion_id']}")
        promote(self.api, self.random.choice(self.list_offers()))
        for key in self.random.sample(self.ids, 2):
            self.api.call("PATCH", f"/products/{key}", price=self.draw_price())
        if self.random.random() < 0.3:
            self.api.call("PATCH", f"/users/{self.user_id}", customer_group=None)


@needs("node")
@pytest.mark.parametrize("seed", range(12))
def test_an_order_that_changes_and_changes_back_costs_the_same_and_the_till_agrees(api, seed):
    shop, quote = DrawnShop(api, seed), None
    first = shop.draw_units()
    if seed % 4:
        items = [item(key, units) for key, units in first.items() if units]
        discounts = shop.random.choice([[], [TENTH], [{"amount": "1.00", "line": 0, "reason": "Dent"}, TENTH]])
        quote = api.call("POST", "/quotes", items=items, user_id=shop.user_id, discounts=discounts, **ASKED)
        first = first if seed % 2 else shop.draw_units()
    shop.move_on()
    request = ask_till(api, shop.user_id, first, quote=quote)
    if seed % 4 == 3:
        del request["apply_promotions"]
    order = placed = api.call("POST", "/orders", user_id=shop.user_id, **request)
    if seed % 2:
        assert placed["total"] == quote["total"]
    for wanted in (shop.draw_units(), shop.draw_units(), first):
        order = api.on(order, "items", "PUT", **ask_till(api, shop.user_id, wanted, quote=quote, order=order))
    assert order["total"] == placed["total"]
