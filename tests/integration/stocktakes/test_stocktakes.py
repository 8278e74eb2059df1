"""Several people count a stocktake while the shop sells, and a manager books it."""

from datetime import timedelta
from uuid import uuid4

import pytest

from store_manager import clocks
from store_manager.services.stocktakes import booking, stocktakes
from tests.support.crashes import crash_in
from tests.support.shop.locations import limit_caller
from tests.support.shop.purchasing import held, item, new_goods, transfer
from tests.support.shop.sale_items import pick
from tests.support.shop.staff import Team, reopen
from tests.support.shop.stocktakes import Stocktake


def units(*product_ids, location="main"):
    return [held(product_id, location)[0] for product_id in product_ids]


@pytest.fixture
def category():
    return uuid4().hex


def test_shelves_add_up_once_and_a_sale_before_the_booking_is_deducted(api, category):
    tea, mug, pot = (new_goods(10, "2.00", category=category) for _ in range(3))
    stocktake = Stocktake(api, category=category.upper(), name="Year end")
    window = stocktake.count(item(tea, 2), item(mug, 10), item(tea, 1), name="Window", key="window")
    assert stocktake.count(item(tea, 2), item(mug, 10), item(tea, 1), name="Window", key="window") == window
    back_room = stocktake.count(item(tea, 50), item(pot, 1))
    url = f"{stocktake.url}/shelves/{back_room['shelf_id']}"
    corrections = [api.request("PUT", url, {"items": [item(tea, 5)]}, If_Match='"1"').json for _ in range(2)]
    assert [pick(one, "version products") for one in corrections] == [(2, 1), (2, 1)]
    api.request("PUT", url, {"items": [item(tea, 6)]}, If_Match='"1"', status=412)
    api.sell(item(tea, 2), item(mug, 1))

    [difference] = stocktake.list("differences")
    assert pick(difference, "product_id from to value doubts") == (tea, 8, 6, "-4.00", [])
    assert [pick(count, "name quantity") for count in difference["counts"]] == [("Window", 3), (None, 5)]
    assert [stock["product_id"] for stock in stocktake.list("uncounted")] == [pot]
    assert units(tea, mug, pot) == [8, 9, 10]

    api.request("POST", f"{stocktake.url}/booking", If_Match='"2"', status=412)
    booked = stocktake.book()
    assert pick(booked, "status shelves counts booked changed refused") == ("BOOKED", 2, 3, 2, 1, 0)
    assert units(tea, mug, pot) == [6, 9, 10]
    api.sell(item(tea, 1))
    assert (stocktake.book(), units(tea)) == (booked, [5])
    assert [pick(one, "product_id from to") for one in stocktake.list("differences")] == [(tea, 8, 6)]
    assert stocktake.count(item(pot, 1), status=409)["code"] == "STOCKTAKE_STATE_CONFLICT"
    assert stocktake.count(item(tea, 2), item(mug, 10), item(tea, 1), name="Window", key="window") == window
    count = next(one for one in api.get(f"/stocks/{tea}/movements")["movements"] if one["reason"] == "COUNTED")
    assert (count["note"], pick(count["document"], "kind id")) == ("Year end", ("STOCKTAKE", booked["stocktake_id"]))


def test_only_idle_uncounted_stock_of_the_scope_is_zeroed_and_one_undo_restores_all(api, category, monkeypatch):
    monkeypatch.setattr(booking, "MAX_LINES", 2)
    counted = [new_goods(5, category=category) for _ in range(3)]
    gone = [new_goods(5, category=category) for _ in range(3)]
    sold, reserved, other = new_goods(5, category=category), new_goods(5, category=category), new_goods(5)
    new_goods(0, category=category)
    api.place(item(reserved, 1))
    stocktake = Stocktake(api, category=category)
    api.sell(item(sold, 1))
    refusal = stocktake.count(item(counted[0], 1), item(other, 1), status=422)
    assert [error["param"] for error in refusal["errors"]] == ["items[1].product_id"]
    for quantity in (1, 2, 1):
        stocktake.count(*(item(product_id, quantity) for product_id in counted))
    marks = {one["product_id"]: pick(one, "reserved has_moved") for one in stocktake.list("uncounted", limit=2)}
    assert marks == dict.fromkeys(gone, (0, False)) | {sold: (0, True), reserved: (1, False)}
    assert sorted(one["product_id"] for one in stocktake.list("differences", limit=2)) == sorted(counted)

    with crash_in(booking, "_plan_next"):
        booking.book(stocktake.id, booking.Choices(zero_uncounted=True), None)
    assert stocktake.book(status=409)["code"] == "STOCKTAKE_STATE_CONFLICT", "the first choice stays"
    booked = stocktake.book(zero_uncounted=True)
    assert units(*counted, *gone, sold, reserved, other) == [4, 4, 4, 0, 0, 0, 4, 5, 5]
    assert stocktakes.get(stocktake.id).batches > 2
    assert sorted(one["product_id"] for one in stocktake.list("differences", limit=2)) == sorted(counted + gone)

    api.call("DELETE", f"/actions/{booked['action_id']}", status=207)
    assert units(*counted, *gone) == [5] * 6
    assert {one["is_undone"] for one in stocktake.list("differences")} == {True}


def test_doubts_and_refusals_are_named(api, category):
    spread, promised, recounted = (new_goods(9, category=category) for _ in range(3))
    api.place(item(promised, 3))
    stocktake = Stocktake(api, category=category)
    stocktake.count(item(spread, 5), item(promised, 2), item(recounted, 1))
    api.sell(item(spread, 1))
    stocktake.count(item(spread, 4))
    api.call("PUT", f"/stocks/{recounted}", quantity=7)
    found = {one["product_id"]: one for one in stocktake.list("differences")}
    assert pick(found[spread], "from to doubts") == (8, 8, ["MOVED_BETWEEN_SHELVES"])
    assert pick(found[promised], "from to doubts") == (9, 2, ["BELOW_RESERVED"])
    assert found[recounted]["problem"]["code"] == "CONFLICT"
    assert pick(stocktake.book(), "booked refused") == (1, 2)
    assert units(spread, promised, recounted) == [8, 9, 7]
    problems = {one["product_id"]: one["problem"]["code"] for one in stocktake.list("differences")}
    assert problems == {promised: "COUNT_BELOW_RESERVED", recounted: "CONFLICT"}


@pytest.mark.usefixtures("chain")
def test_goods_that_were_counted_before_their_arrival_come_once(api, category, monkeypatch):
    early, late = new_goods(9, category=category), new_goods(9, category=category)
    moving = transfer(api, item(early, 5), item(late, 5)).sent()
    stocktake = Stocktake(api, category=category, location="north")
    stocktake.count(item(early, 5), item(late, 1))
    moving.post("arrivals", item(early, 5), item(late, 5))
    found = {one["product_id"]: pick(one, "to doubts") for one in stocktake.list("differences")}
    assert found == {early: (5, ["INCLUDES_ARRIVAL"]), late: (6, [])}
    stocktake.book()
    assert units(early, late, location="north") == [5, 6]

    limit_caller(monkeypatch, "south")
    api.call("GET", f"{stocktake.url}/shelves", status=403)
    assert api.get("/stocktakes")["stocktakes"] == []


def test_a_clerk_sees_no_cost_and_corrects_only_their_own_shelf(app, api, category):
    tea = new_goods(5, category=category)
    new_goods(5, category=category)
    stocktake = Stocktake(api, category=category)
    try:
        team = Team(app)
        ada, bob = (team.till_of(team.add(name)) for name in ("Ada", "Bob"))
        url = ada.post(f"{stocktake.url}/shelves", json={"items": [item(tea, 1)]}).headers["Location"]
        statuses = [one.put(url, json={"items": [item(tea, 2)]}).status_code for one in (bob, ada, team.owner)]
        assert statuses == [403, 200, 200]
        assert [one.get("value") for one in ada.get(f"{stocktake.url}/uncounted").json["stocks"]] == [None]
        assert ada.post(f"{stocktake.url}/booking").status_code == 403
    finally:
        reopen(app)


def test_a_count_may_be_days_older_than_its_stocktake_but_not_weeks(api, category):
    tea = new_goods(5, category=category)
    stocktake = Stocktake(api, category=category)
    recent, old = ((clocks.system_time() - timedelta(days=days)).isoformat() for days in (6, 8))
    stocktake.count(item(tea, 1, counted_at=recent))
    assert stocktake.count(item(tea, 1, counted_at=old), status=400)["errors"][0]["param"] == "items[0].counted_at"


def test_a_stocktake_without_products_or_counts_changes_nothing(api, category):
    assert Stocktake.refusal(api, brand=category)["errors"][0]["param"] == "brand"
    tea = new_goods(5, category=category)
    stocktake = Stocktake(api, category=category)
    assert "Nothing was counted" in stocktake.book(zero_uncounted=True, status=409)["detail"]
    stocktake.count(item(tea, 1))
    assert api.call("DELETE", stocktake.url)["status"] == "DISCARDED"
    stocktake.book(status=409)
    assert units(tea) == [5]


@pytest.mark.usefixtures("during_upgrade")
def test_a_stocktake_waits_for_the_upgrade(api):
    assert Stocktake.refusal(api)["code"] == "UPGRADE_UNFINISHED"
