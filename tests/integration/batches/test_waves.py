"""Lines that go through their steps together share statements, and keep the promises of lines that go alone."""

from datetime import timedelta
from decimal import Decimal
from random import Random
from uuid import uuid4

import pytest

from benchmarks.histories.stocktakers import BatchRule, Stocktakers, check_shelf
from store_manager import clocks
from store_manager.dao import commits
from store_manager.dao import indexes as index_rows
from store_manager.dao import low_stock as low_stock_rows
from store_manager.dao import stocks as stock_rows
from store_manager.dao import words as word_rows
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown
from store_manager.models.changes import PlannedChange
from store_manager.services.batches import resources, runs, steps, waves
from store_manager.services.catalogue import products
from store_manager.services.indexes import indexed_resources
from store_manager.services.recovery import unlisted_changes
from store_manager.services.stock import balances
from tests.support.planted.planted_bugs import InProcess
from tests.support.races import follow_once
from tests.support.servers.webhook_receivers import advance_feed, skip_earlier_events
from tests.support.shop import shops
from tests.support.shop.purchasing import held
from tests.support.waiting import until

pytestmark = pytest.mark.usefixtures("database")
BOTH = {"price": Decimal(7), "quantity": 9}
LISTED = {"price: 29.99 -> 7", "quantity: 5 -> 9"}


@pytest.fixture
def some():
    return [shops.new_product(5) for _ in range(3)]


def send(kind, some, key=None, **values):
    lines = [{"sku": one.sku, **values} for one in some]
    return runs.run(kind, lines, key=key and runs.key_of(kind, key), currency="CAD")


def outcomes_of(batch):
    return [line.outcome for line in batch.lines]


def state_of(product):
    return products.get(product.product_id).price, balances.get(product.product_id).on_hand


def changes_of(api, product):
    """Return what is listed of a product after its creation and its first count."""
    return {one["details"] for one in api.get(f"/changes?id={product.product_id}")["changes"][:-2]}


def plans_of(some):
    return [plan.plan_id for plan in PlannedChange.objects.all() if plan.key in {one.product_id for one in some}]


def sell(api, *some):
    api.sell(*({"product_id": str(one.product_id), "quantity": 1} for one in some))


def pass_a_moment():
    now = clocks.now()
    until(lambda: clocks.now() > now)
    return now


def go_down(*_):
    raise DatabaseUnavailable("down")


def test_a_colleague_keeps_a_price_that_was_set_between_the_steps(api, some, before):
    changes = zip(some, [{"price": Decimal(1)}, {"name": "Rat"}, {"price": Decimal(7)}], strict=True)
    before(steps, "act_on_each", lambda: [products.change(one.product_id, values, None) for one, values in changes])
    batch = send("prices", some, price=Decimal(7))
    assert outcomes_of(batch) == ["refused", "changed", "unchanged"]
    assert changes_of(api, some[0]) == {"price: 29.99 -> 1"}
    assert changes_of(api, some[1]) == {"price: 29.99 -> 7", "name: Mouse -> Rat"}
    assert plans_of(some) == []
    runs.undo(batch.head.batch_id)
    assert [state_of(one)[0] for one in some] == [1, Decimal("29.99"), 7]


def test_a_stocktake_keeps_a_sale_and_a_count_between_the_steps(api, some, before):
    before(steps, "act_on_each", lambda: (sell(api, some[0]), balances.count(some[1].product_id, 2, None)))
    batch = send("counts", some, quantity=9, counted_at=pass_a_moment())
    assert outcomes_of(batch) == ["changed", "refused", "changed"]
    assert [changes_of(api, one) for one in some] == [{"quantity: 4 -> 8"}, {"quantity: 5 -> 2"}, {"quantity: 5 -> 9"}]
    assert plans_of(some) == []
    runs.undo(batch.head.batch_id)
    assert [state_of(one)[1] for one in some] == [4, 2, 5]


@pytest.mark.parametrize(("kind", "name", "state"), [("prices", "price", (7, 5)), ("counts", "quantity", (3, 7))])
def test_the_second_line_of_a_product_is_refused(kind, name, state):
    product, number = shops.new_product(5, price=Decimal(3)), type(BOTH[name])
    batch = runs.run(kind, [{"sku": product.sku, name: number(7)}, {"product_id": product.product_id, name: number(8)}])
    assert (outcomes_of(batch), state_of(product)) == (["changed", "refused"], state)


def deliver(some):
    return send("adjustments", some, delta=4, reason="RECEIVED", unit_cost=Decimal(2))


def undone(batch):
    return [line.taken_back for line in runs.undo(batch.head.batch_id).lines]


def test_a_delivery_keeps_a_sale_between_the_steps(api, some, before):
    before(steps, "act_on_each", lambda: sell(api, some[0]))
    assert outcomes_of(deliver(some)) == ["changed"] * 3
    assert [changes_of(api, one) for one in some] == [{"quantity: 4 -> 8"}, {"quantity: 5 -> 9"}, {"quantity: 5 -> 9"}]
    assert plans_of(some) == []


def test_a_later_line_of_a_product_builds_on_the_earlier_one():
    product = shops.new_product(0, cost=Decimal(1))
    moves = [{"delta": 4, "reason": "RECEIVED", "unit_cost": Decimal(2)}, {"delta": -3, "reason": "DAMAGED"}]
    batch = runs.run("adjustments", [{"sku": product.sku, **move} for move in moves])
    assert [line.after["quantity"] for line in batch.lines] == [4, 1]
    assert held(product.product_id) == (1, "2.00")
    assert (undone(batch), state_of(product)[1], plans_of([product])) == (["changed"] * 2, 0, [])


def test_an_undo_keeps_a_sale_and_a_count_between_the_steps(api, some, before):
    batch = deliver(some)
    before(steps, "act_on_each", lambda: (sell(api, some[0]), balances.count(some[1].product_id, 12, None)))
    assert undone(batch) == ["changed", "refused", "changed"]
    assert [state_of(one)[1] for one in some] == [4, 12, 5]
    assert plans_of(some) == []


def test_an_undo_sees_a_count_that_its_plain_read_has_missed(monkeypatch):
    product = shops.new_product(5)
    batch = deliver([product])
    balances.count(product.product_id, 12, None)
    list_movements = stock_rows.list_movements

    def miss_the_newest(*stock, **where):
        monkeypatch.setattr(stock_rows, "list_movements", list_movements)
        return list_movements(*stock, **where)[1:]

    monkeypatch.setattr(stock_rows, "list_movements", miss_the_newest)
    assert (undone(batch), state_of(product)[1]) == (["refused"], 12)


@pytest.mark.parametrize("kind", ["prices", "products"])
def test_an_undo_keeps_a_price_that_was_set_before_or_between_the_steps(some, before, kind):
    batch = send(kind, some, price=Decimal(7))
    products.change(some[0].product_id, {"price": Decimal(1)}, None)
    before(steps, "act_on_each", lambda: products.change(some[1].product_id, {"price": Decimal(2)}, None))
    assert undone(batch) == ["refused", "refused", "changed"]
    assert [state_of(one)[0] for one in some] == [1, 2, Decimal("29.99")]


def test_the_undo_of_new_products_keeps_those_that_were_sold_or_changed_between_the_steps(api, before):
    skus = [uuid4().hex for _ in range(3)]
    batch = runs.run("products", [{"sku": sku, "name": "Tea", **BOTH} for sku in skus], currency="CAD")
    sold, changed, unused = (products.get(line.product_id) for line in batch.lines)
    before(steps, "act_on_each", lambda: (sell(api, sold), products.change(changed.product_id, {"name": "Rat"}, None)))
    assert undone(batch) == ["refused", "refused", "changed"]
    assert [balances.get(one.product_id).on_hand for one in (sold, changed, unused)] == [8, 9, 0]
    rows = products.INDEXED.rows_of(unused, word_rows.TABLE)
    assert index_rows.find_missing(rows) == rows


def test_a_product_that_is_restored_before_the_end_of_an_undo_stays_listed(before):
    batch = runs.run("products", [{"sku": uuid4().hex, "name": "Tea", **BOTH}], currency="CAD")
    product_id = batch.lines[0].product_id
    before(waves, "_finish", lambda: products.restore(product_id))
    assert undone(batch) == ["changed"]
    assert index_rows.find_missing(products.INDEXED.rows_of(products.get(product_id))) == []


def test_a_count_has_the_cost_and_the_minimum_of_its_own_line():
    product = shops.new_product(cost=Decimal(1))
    send("products", [product], cost=Decimal(2), low_stock_at=50, quantity=20)
    assert held(product.product_id) == (20, "40.00")
    low, no_longer_empty = low_stock_rows.rows_of(product, ["own", "1"])
    assert index_rows.find_missing([low, no_longer_empty]) == [no_longer_empty]


def test_a_count_has_the_cost_of_a_colleague_who_was_faster_than_its_line(before):
    product = shops.new_product(cost=Decimal(1))
    before(resources, "change_values", lambda: products.change(product.product_id, {"cost": Decimal(3)}, None))
    send("products", [product], **BOTH)
    assert held(product.product_id) == (9, "27.00")


def test_a_clock_that_is_behind_hides_no_sale_from_a_stocktake(api, travel):
    product, counted_at = shops.new_product(5), pass_a_moment()
    sell(api, product)
    with travel.to(counted_at - timedelta(minutes=1)):
        balances.fence(balances.get(product.product_id))
    assert send("counts", [product], quantity=9, counted_at=counted_at).lines[0].after == {"quantity": 8}


def test_each_change_has_its_event_and_is_listed(api, some):
    skip_earlier_events()
    cursor = api.get("/events")["next"]
    commits.take()
    send("products", some, **BOTH)
    assert len(commits.take()) == 2 * len(some), "webhooks are told at once"
    advance_feed()
    events = {(one["kind"], one["id"]) for one in api.get(f"/events?after={cursor}")["events"]}
    assert events == {(kind, str(one.product_id)) for kind in ("PRODUCT", "STOCK") for one in some}
    assert [changes_of(api, one) for one in some] == [LISTED] * 3


def test_lines_go_alone_if_the_shared_writes_fail(some, before, monkeypatch):
    before(indexed_resources, "send_by_partition", go_down)
    planned = []
    follow_once(monkeypatch, stock_rows, "commit", lambda *_: planned.extend(plans_of(some)))
    assert outcomes_of(send("counts", some, quantity=9)) == ["changed"] * 3
    assert planned


def test_a_retry_and_recovery_finish_a_line_whose_response_was_lost(api, some, monkeypatch, travel):
    def lose_response(*_):
        raise OutcomeUnknown("lost")

    product, key = some[0], uuid4().hex
    follow_once(monkeypatch, stock_rows, "commit", lose_response)
    assert outcomes_of(send("products", [product], key, **BOTH)) == ["unknown"]
    sell(api, product)
    travel.by(seconds=10)
    assert outcomes_of(send("products", [product], key, **BOTH)) == ["changed"]
    unlisted_changes.finish(*plans_of(some), clocks.now())
    assert (state_of(product), changes_of(api, product)) == ((7, 8), LISTED)


def test_the_plans_stay_if_the_listing_fails(some, before):
    before(steps, "act_on_each", lambda: before(indexed_resources, "send_by_partition", go_down))
    assert outcomes_of(send("prices", some, price=Decimal(7))) == ["changed"] * 3
    assert len(plans_of(some)) == 3


def test_the_stocktakers_of_chaos_keep_their_rules_and_find_each_breach(app):
    team, random = Stocktakers([InProcess(app)]), Random(1)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("benchmarks.histories.stocktakers.COUNT_AGE", timedelta(0))
        for act in (team.sell, team.send_batch) * 5:
            act(random)
    assert team.check() == []
    shelf = team.read(next(key for key, orders in team.sales.items() if orders))
    too_early = [line | {"counted_at": "2000-01-01T00:00:00Z"} for line in shelf.lines]
    for rule, fault in [
        (BatchRule.LISTED, {"price": "1.00"}),
        (BatchRule.LISTED, {"changes": [one for one in shelf.changes if one.startswith("price")]}),
        (BatchRule.ONCE, {"lines": [line | {"outcome": "refused"} for line in shelf.lines]}),
        (BatchRule.SOLD, {"sales": ["lost"]}),
        (BatchRule.SOLD, {"lines": too_early}),
    ]:
        assert {found for found, _ in check_shelf(shelf._replace(**fault))} == {rule}
