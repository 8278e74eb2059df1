"""A process dies before each write of a step. Recovery, a repeat or a colleague finishes it, and the audit agrees."""

from datetime import timedelta
from decimal import Decimal
from itertools import count
from uuid import UUID, uuid4

import pytest

from store_manager import clocks
from store_manager.dao import consignments as consignment_rows
from store_manager.errors import KeyReused, KeySpent
from store_manager.maintenance.audit.findings import Code
from store_manager.services.purchasing import purchases, queries, settling, transfers, transit
from store_manager.services.purchasing.steps import Item
from store_manager.services.recovery import recovery
from store_manager.services.requests.idempotency_keys import IdempotencyKey
from store_manager.services.stock import consignment_moves
from tests.support import crashes
from tests.support.shop.purchasing import held, item, new_goods, purchase, transfer

pytestmark = pytest.mark.usefixtures("chain")
AT_ONCE = timedelta(seconds=-1)


def new_key(resource_id=None, digest="digest"):
    return IdempotencyKey(resource_id or uuid4(), digest, timedelta(0))


def recover():
    [(*task, until)] = (one for one in recovery._plan_tasks(recovery.Limits(AT_ONCE, None)) if "consign" in one[0])
    assert all(one.finished for shard in range(4) for one in recovery._run_task(*task, shard, until, None))


def crash_at_each_write(database, prepare):
    """Return each prepared document with its step. The step was interrupted once, the last one excepted."""
    prepared = []

    def acts():
        for _ in count():
            prepared.append(prepare())
            yield prepared[-1][-1]

    assert crashes.crash_at_each_write(database, acts()) >= 4
    return prepared


def test_a_colleague_finishes_an_interrupted_arrival_and_its_repeat_adds_nothing(api, database):
    def prepare():
        product, key = new_goods(5, cost="1.00"), new_key()
        moving = transfer(api, item(product, 3)).sent()
        return product, moving, lambda: transfers.receive(moving.id, [Item(UUID(product), 2)], key=key)

    for product, moving, repeat in crash_at_each_write(database, prepare):
        moving.post("arrivals", item(product, 1))
        assert repeat().head.status == "CLOSED"
        assert (held(product, "north"), moving.audit(AT_ONCE)) == ((3, "3.00"), [])


def test_goods_are_in_transit_until_the_stock_has_followed_a_last_arrival(api, monkeypatch, travel):
    with monkeypatch.context() as outage, travel.by(hours=-1):
        product = new_goods(5)
        moving = transfer(api, item(product, 3)).sent()
        outage.setattr(settling, "settle", lambda decided: decided)
        transfers.receive(moving.id, [Item(UUID(product), 3)])
    assert settling.finish(moving.id)
    for minutes, expected in ((30, [3]), (0, [])):
        moment = clocks.now() - timedelta(minutes=minutes)
        on_the_way = transit.in_transit_at(moment, transit.list_transfers(moment, "main"))
        assert [one.quantity for one in on_the_way if one.product_id == UUID(product)] == expected


def test_an_interrupted_creation_is_listed_once_or_spends_its_key(database):
    items = [Item(UUID(new_goods()), 1)]

    def prepare():
        key = new_key()
        return key, lambda: transfers.create("main", "south", items, "CAD", key=key)

    prepared, outcomes = crash_at_each_write(database, prepare), set()
    recover()
    listed = [one.head.consignment_id for one in queries.list_open("TRANSFER")]
    for key, repeat in prepared:
        found = consignment_rows.find(key.resource_id)
        outcomes.add(status := found and found.head.status)
        assert listed.count(key.resource_id) == (status == "DRAFT")
        if status == "VOID":
            with pytest.raises(KeySpent):
                repeat()
        else:
            assert repeat().head.consignment_id == key.resource_id
    assert outcomes == {None, "VOID", "DRAFT"}
    with pytest.raises(KeyReused):
        transfers.create("main", "south", items, "CAD", key=new_key(key.resource_id, "other"))


def test_a_write_that_comes_after_recovery_is_not_applied(api, before):
    product = new_goods(5, cost="1.00")
    moving = transfer(api, item(product, 2))
    before(consignment_rows, "add_step", recover)
    late = api.app.test_client().post(f"{moving.url}/dispatch", headers={"If-Match": f'"{moving.draft["version"]}"'})
    assert (late.status_code, held(product)) == (412, (5, "5.00"))


def _receive_with(change):
    def plant(planted):
        receive = consignment_moves.receive

        def wrong(key, number, items, location, **more):
            return receive(key, number, {one: change(*items[one]) for one in items}, location, **more)

        planted.setattr(consignment_moves, "receive", wrong)

    return plant


def _receive_twice(planted):
    receive = consignment_moves.receive
    planted.setattr(
        consignment_moves,
        "receive",
        lambda key, number, *rest, **more: receive(key, -number, *rest, **more) and receive(key, number, *rest, **more),
    )


def _overvalue(planted):
    value = purchases._value_of
    planted.setattr(purchases, "_value_of", lambda *given: value(*given) + 1)
    planted.setattr(transfers, "share_value", lambda *_: Decimal("9.00"))


@pytest.mark.parametrize("start", [transfer, purchase])
@pytest.mark.parametrize(
    ("plant", "code"),
    [
        (_receive_with(lambda units, value: (units + 1, value)), Code.CONSIGNMENT_MOVEMENT_WRONG),
        (_receive_with(lambda units, value: (units, value + Decimal("0.01"))), Code.CONSIGNMENT_MOVEMENT_WRONG),
        (_receive_twice, Code.CONSIGNMENT_MOVEMENT_WRONG),
        (_overvalue, Code.CONSIGNMENT_WRONG),
        (lambda planted: planted.setattr(settling, "move_stock", lambda *_: []), Code.CONSIGNMENT_UNMOVED),
        (lambda planted: planted.setattr(settling, "settle", lambda one: one), Code.CONSIGNMENT_LEFT),
    ],
)
def test_the_audit_finds_a_planted_bug(api, start, plant, code):
    product = new_goods(5, cost="1.00")
    document = start(api, item(product, 3)).sent()
    with pytest.MonkeyPatch.context() as planted:
        plant(planted)
        document.post("arrivals", item(product, 2))
    [found] = document.audit(AT_ONCE)
    assert found.code is code
    if found.repair:
        found.repair()
        assert document.audit(AT_ONCE) == []
        assert held(product, "north") == (2, "2.00") if start is transfer else held(product) == (7, "7.00")
