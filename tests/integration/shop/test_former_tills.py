"""A till of version 1.5.0 gives a tea of 10.00 the older offer of 10% off, and the store the better one of 30%."""

from uuid import uuid4

import pytest

from store_manager import clocks
from tests.support.shop.promotions import remove_promotions
from tests.support.shop.sale_items import CARD, new_item, pick, stock_of

FORMER_TILL = {"Till_Records": "customers", "Origin": "http://localhost"}
PRESENT_TILL = FORMER_TILL | {"Till_Pricing": "facets"}
PROGRAM = {"Till_Records": "customers"}
CHARGED, RIGHT = "10.35", "8.05"
"""9.00 and 7.00, with taxes."""

pytestmark = pytest.mark.usefixtures("till")


@pytest.fixture
def tea(api):
    item = new_item("10.00", on_hand=1)
    api.call("POST", "/promotions", name="Tea week", kind="each", percent=30, products=[item["product_id"]])
    return item


def basket_of(item, total=CHARGED):
    return {"items": [item], "apply_promotions": True, "expected_total": total}


def test_its_sale_is_booked_once_as_it_was_charged_and_flagged(api, tea):
    older = api.call("POST", "/promotions", name="All", kind="each", percent=10)
    online = basket_of(tea) | {"payments": [CARD | {"amount": "6.00"}, {"method": "CASH", "tendered": "5.00"}]}
    saving = {"promotion_id": older["promotion_id"], "line": 0, "amount": "1.00"}
    offline = online | {"savings": [saving], "sold_at": f"{clocks.now().isoformat()}Z"}
    headers = FORMER_TILL | {"Idempotency_Key": uuid4().hex}

    api.post("/sales", online, status=503, **headers)
    assert stock_of(tea) == (1, 0)
    sale = api.post("/sales", offline, **headers)

    assert (sale["total"], [pick(one, "name amount") for one in sale["promotions"]]) == (CHARGED, [("All", "1.00")])
    assert [pick(one, "amount rounding") for one in sale["entries"]] == [("6.00", "0.00"), ("4.35", "0.00")]
    assert [pick(flag, "kind line expected actual") for flag in sale["flags"]] == [("PROMOTION", 0, "3.00", "1.00")]
    assert api.post("/sales", offline, **headers)["order_id"] == sale["order_id"]
    assert stock_of(tea) == (0, 0)


def test_it_sells_nothing_that_is_out_of_stock_unless_the_clerk_agrees(api, tea):
    sale = basket_of(tea | {"quantity": 2}, "20.70") | {"payments": [CARD]}

    refusal = api.post("/sales", sale, status=409, **FORMER_TILL)

    assert (refusal["code"], pick(refusal["lines"][0], "requested available")) == ("STOCK_SHORT", (2, 1))
    api.post("/sales", sale | {"allow_short": True}, status=503, **FORMER_TILL)


@pytest.mark.parametrize("path", ["/orders", "/quotes"])
def test_a_request_that_takes_no_money_asks_for_a_reload(api, tea, path):
    refusal = api.post(path, basket_of(tea), status=409, **FORMER_TILL)

    assert refusal["code"] == "CONFLICT"
    assert refusal["detail"].endswith(f"Reload it, and try again: the total is now {RIGHT}.")


def test_a_change_of_an_order_names_the_total_which_the_till_offers_its_clerk(api, tea):
    order = api.post("/orders", basket_of(tea, RIGHT), **FORMER_TILL)

    refusal = api.request("PUT", f"/orders/{order['order_id']}/items", basket_of(tea), status=409, **FORMER_TILL).json

    assert pick(refusal, "code total") == ("TOTAL_CHANGED", RIGHT)


@pytest.mark.parametrize("caller", [PRESENT_TILL, PROGRAM])
def test_any_other_caller_is_told_the_total_and_its_savings(api, tea, caller):
    refusal = api.post("/sales", basket_of(tea) | {"payments": [CARD]}, status=409, **caller)

    assert pick(refusal, "code total savings") == ("TOTAL_CHANGED", RIGHT, "3.00")


@pytest.mark.parametrize("pricing", [{}, {"Till_Pricing": "lowest"}])
def test_it_gets_no_promotion_by_brand_and_its_sale_is_booked_at_the_price_that_it_showed(api, pricing):
    remove_promotions()
    brand = uuid4().hex
    lamp = new_item("10.00", on_hand=1, brand=brand)
    api.call("POST", "/promotions", name=brand, kind="group", parts=[{"count": 1, "brands": [brand]}], price=7)
    quote = api.post("/quotes", {"items": [lamp], "apply_promotions": True})
    page = {"Store_Id": "*", "User_Agent": "Mozilla/5.0"}

    def is_given(**headers):
        found = (api.request("GET", url, **headers).json for url in ("/promotions", f"/quotes/{quote['quote_id']}"))
        return [brand in [one["name"] for one in shown["promotions"]] for shown in found]

    assert is_given(**page, **pricing) == [False, False]
    assert is_given(**page, Till_Pricing="facets") == is_given(Store_Id="*") == [True, True]

    online = basket_of(lamp, "11.50") | {"payments": [CARD]}
    headers = FORMER_TILL | pricing | {"Idempotency_Key": uuid4().hex}
    api.post("/sales", online, status=503, **headers)
    sale = api.post("/sales", online | {"savings": [], "sold_at": f"{clocks.now().isoformat()}Z"}, **headers)
    assert (sale["total"], [flag["kind"] for flag in sale["flags"]]) == ("11.50", ["PROMOTION"])
