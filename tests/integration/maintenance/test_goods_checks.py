"""The checker of goods finds nothing in a history of the real store, and each fault that is planted in that history.

`make drill DRILLS=histories` plants bugs in the store itself.
"""

from copy import deepcopy
from decimal import Decimal

import pytest

from benchmarks.histories.checks import check
from benchmarks.histories.goods_checks import GoodsRule, list_moves
from store_manager.app import create_app
from tests.support.planted import planted_goods_bugs as goods
from tests.support.planted.planted_money_bugs import record


@pytest.fixture(scope="module")
def history(settings, database, tmp_path_factory):
    path = tmp_path_factory.mktemp("goods") / "history.jsonl"
    return record(create_app(settings, database), path, goods.act_by_script, lambda _: None)


def test_the_store_as_it_is_keeps_every_rule_for_goods(history):
    assert check(history) == []
    assert [one.result.code for one in history.operations if one.result.code] == ["TOO_MANY_UNITS", "STOCK_SHORT"]
    reasons = {move.reason for moves in list_moves(history.final.goods).values() for move in moves}
    assert reasons == {"COUNTED", "SENT", "ARRIVED", "FULFILLED", "RETURNED", "RELEASED", "FOUND"}
    assert {rule for _, rule in goods.BUGS} == {rule for _, rule in FAULTS} == set(GoodsRule)


def test_a_sale_without_the_flag_that_got_missing_units_is_found(history):
    spoiled = deepcopy(history)
    del next(one for one in spoiled.operations if one.allows_short).request["allow_short"]
    assert {breach.rule for breach in check(spoiled)} == {GoodsRule.SOLD}


def movement(found, reason):
    return next(row for stock in found.stocks for row in stock["movements"] if row["reason"] == reason)


def transfer(found):
    return next(one for one in found.documents.values() if "transfer_id" in one)


def purchase(found):
    return next(one for one in found.documents.values() if "purchase_order_id" in one)


def delivery(found):
    rows = (row for stock in found.stocks for row in stock["movements"] if row["reason"] == "ARRIVED")
    return next(row for row in rows if row["consignment_id"] == purchase(found)["purchase_order_id"])


def add(row, name, amount="0.01"):
    row[name] = str(Decimal(row[name]) + Decimal(amount))


FAULTS = [
    (lambda found: found.stocks[0]["movements"].pop(), GoodsRule.LEDGER),
    (lambda found: next(one for one in found.stocks if one["short"]).update(short=0), GoodsRule.LEDGER),
    (lambda found: found.stocks[0].update(reserved=1), GoodsRule.LEDGER),
    (lambda found: add(found.stocks[0], "value", "1.00"), GoodsRule.AVERAGE),
    (lambda found: movement(found, "FULFILLED").update(value_delta="0.00"), GoodsRule.AVERAGE),
    (lambda found: found.imported.pop(), GoodsRule.IMPORTED),
    (lambda found: found.imported.append(found.imported[0]), GoodsRule.IMPORTED),
    (lambda found: found.stocks.pop(), GoodsRule.IMPORTED),
    (lambda found: movement(found, "RELEASED").update(delta=0, value_delta="0.00"), GoodsRule.SOLD),
    (lambda found: found.tills.update(dict.fromkeys(found.tills, "main")), GoodsRule.SOLD),
    (lambda found: movement(found, "RETURNED").update(delta=2), GoodsRule.TAKEN_BACK),
    (lambda found: found.documents.pop(transfer(found)["transfer_id"]), GoodsRule.STEPS),
    (lambda found: purchase(found)["steps"].append(purchase(found)["steps"][-1]), GoodsRule.STEPS),
    (lambda found: movement(found, "ARRIVED").update(delta=99), GoodsRule.MOVED),
    (lambda found: transfer(found).update(settled=False), GoodsRule.MOVED),
    (lambda found: add(transfer(found)["items"][0], "lost_value"), GoodsRule.TRANSIT),
    (lambda found: transfer(found)["items"][0].update(in_transit=1), GoodsRule.TRANSIT),
    (lambda found: add(purchase(found)["steps"][1]["items"][0], "value"), GoodsRule.BOUGHT),
    (lambda found: add(delivery(found), "value_delta"), GoodsRule.BOUGHT),
    (lambda found: found.stocks[1].update(quantity=found.stocks[1]["quantity"] + 1), GoodsRule.CHAIN),
]


@pytest.mark.parametrize(("plant", "rule"), FAULTS)
def test_a_planted_fault_is_found(plant, rule, history):
    spoiled = deepcopy(history)
    plant(spoiled.final.goods)
    assert rule in {breach.rule for breach in check(spoiled)}
