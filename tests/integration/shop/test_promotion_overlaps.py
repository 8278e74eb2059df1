"""A planned promotion learns which others it would meet, and which of them wins."""

from uuid import uuid4

import pytest

from store_manager.services.orders import promotion_overlaps
from tests.support.shop.locations import chain_of_shops
from tests.support.shop.sale_items import new_item, pick

pytestmark = pytest.mark.usefixtures("till")

THREE_FOR_TWO = {"kind": "group", "percent": 100, "discounted": 1}


@pytest.fixture
def teas():
    """The name of a category with one tea of 10.00."""
    category = uuid4().hex
    new_item("10.00", name="Tea", category=category)
    return category


def off(percent, *categories, **more):
    return {"kind": "each", "percent": percent, "categories": categories, **more}


def promote(api, name, terms):
    return api.call("POST", "/promotions", name=name, **terms)["promotion_id"]


def overlaps_of(api, planned):
    return api.call("POST", "/promotions/overlaps", **planned)["overlaps"]


def outcomes_of(api, planned):
    """Return the quantities, the winner and the price of each example, by the name of the other promotion."""
    return {
        overlap["name"]: [
            ([item["quantity"] for item in example["items"]], *pick(example, "winner with_both"))
            for example in overlap["examples"]
        ]
        for overlap in overlaps_of(api, planned)
    }


def test_the_better_offer_wins_and_a_sale_then_costs_what_the_example_said(api, teas):
    promote(api, "Everything", off(10))
    promote(api, "Mugs", off(50, uuid4().hex))

    [overlap] = overlaps_of(api, off(30, teas.upper()))

    [example] = overlap["examples"]
    assert overlap["name"] == "Everything"
    assert pick(example, "winner regular with_this with_other with_both") == ("THIS", "10.00", "7.00", "9.00", "7.00")
    promote(api, "Tea week", off(30, teas))
    items = [{"product_id": item["product_id"], "quantity": item["quantity"]} for item in example["items"]]
    assert api.sell(*items, apply_promotions=True)["discount"] == "3.00"


def test_each_kind_gets_the_baskets_at_which_the_winner_changes(api, teas):
    steps = [{"from": 2, "percent": 10}, {"from": 4, "percent": 15}, {"from": 6, "price": "7.00"}]
    promote(api, "Case", {"kind": "tiers", "categories": [teas], "steps": steps})
    promote(api, "Three for two", THREE_FOR_TWO | {"parts": [{"count": 3, "categories": [teas]}]})
    promote(api, "Two off", {"kind": "each", "amount": "2.00", "categories": [teas]})
    promote(api, "Big basket", {"kind": "spend", "minimum": "50.00", "amount": "5.00"})

    assert outcomes_of(api, off(20, teas)) == {
        "Case": [([2], "THIS", "16.00"), ([6], "OTHER", "42.00")],
        "Three for two": [([3], "OTHER", "20.00")],
        "Two off": [([1], "EITHER", "8.00")],
        "Big basket": [([5], "THIS", "40.00"), ([10], "BOTH", "75.00")],
    }


def test_a_kit_meets_the_offer_on_one_of_its_parts(api, teas):
    tea, mug = new_item("10.00", category=teas, family=teas, options={"Size": "S"}), new_item("8.00")
    promote(api, "Half", {"kind": "each", "percent": 50, "families": [teas]})
    parts = [{"count": 1, "products": [item["product_id"]]} for item in (tea, mug)]

    assert outcomes_of(api, {"kind": "group", "parts": parts, "price": "15.00"}) == {
        "Half": [([1, 1], "OTHER", "13.00")]
    }


def test_a_category_meets_an_offer_that_names_one_of_its_many_products(api, teas, monkeypatch):
    monkeypatch.setattr(promotion_overlaps, "MAX_SAMPLES", 1)
    brie = new_item("20.00", category=teas, unit="g", price_per=1000)
    new_item(category=teas)
    promote(api, "Brie", off(50, products=[brie["product_id"]]))

    assert outcomes_of(api, off(20, teas)) == {"Brie": [([1000], "OTHER", "10.00")]}


def test_promotions_meet_only_while_both_run(api, teas):
    promote(api, "Morning", off(10, starts_at="2099-07-01T06:00Z", ends_at="2099-07-01T12:00Z"))
    promote(api, "Ended", off(10, starts_at="2020-01-01T00:00Z", ends_at="2020-02-01T00:00Z"))

    [overlap] = overlaps_of(api, off(20, teas, starts_at="2099-07-01T11:00Z"))

    assert [overlap[name][:16] for name in ("starts_at", "ends_at")] == ["2099-07-01T11:00", "2099-07-01T12:00"]
    assert overlaps_of(api, off(20, teas, starts_at="2099-07-01T12:00Z")) == []
    assert [one["name"] for one in overlaps_of(api, off(20, teas, starts_at="2019-01-01T00:00Z"))] == ["Morning"]


def test_promotions_meet_only_where_both_apply(api, teas):
    with chain_of_shops():
        promote(api, "North", off(10, locations=["north", "south"]))

        assert [one["locations"] for one in overlaps_of(api, off(20, teas, locations=["main", "north"]))] == [["north"]]
        assert overlaps_of(api, off(20, teas, locations=["main"])) == []


def test_the_example_has_the_code_and_the_customer_group_that_both_need(api, teas):
    def price_for(*groups):
        return {"kind": "tiers", "steps": [{"from": 1, "percent": 15}], "categories": [teas], "customer_groups": groups}

    promote(api, "Coupon", off(50, code="HALF"))
    promote(api, "Trade", price_for("Trade"))

    found = overlaps_of(api, price_for("trade", "Staff"))

    assert [pick(one, "name code customer_groups") for one in found] == [
        ("Coupon", "HALF", ["trade", "Staff"]),
        ("Trade", None, ["Trade"]),
    ]
    assert outcomes_of(api, price_for("Staff")) == {"Coupon": [([1], "OTHER", "5.00")]}


def test_promotions_that_exclude_each_other_meet_without_a_common_product(api, teas):
    mug = new_item("8.00")
    promote(api, "Mugs", off(50, products=[mug["product_id"]], exclusion_group="Summer"))

    assert outcomes_of(api, off(30, teas, exclusion_group="summer")) == {"Mugs": [([1, 1], "OTHER", "14.00")]}
    assert outcomes_of(api, off(30, teas, exclusion_group="Winter")) == {}


def test_a_changed_promotion_does_not_meet_its_stored_form(api, teas):
    promotion_id = promote(api, "Tea week", off(10, teas))

    assert overlaps_of(api, off(30, teas, promotion_id=promotion_id)) == []


def test_a_list_that_is_cut_says_so(api, teas, monkeypatch):
    monkeypatch.setattr(promotion_overlaps, "MAX_OVERLAPS", 1)
    promote(api, "First", off(10))
    assert api.call("POST", "/promotions/overlaps", **off(30, teas))["has_more"] is False

    promote(api, "Second", off(20))
    found = api.call("POST", "/promotions/overlaps", **off(30, teas))

    assert ([one["name"] for one in found["overlaps"]], found["has_more"]) == (["First"], True)


def test_terms_that_contradict_each_other_are_refused(api):
    refusal = api.call("POST", "/promotions/overlaps", status=400, kind="spend", percent=10)

    assert [error["param"] for error in refusal["errors"]] == ["minimum"]
