"""The benchmarks of sales: counts, summaries and thresholds, without a database."""

from __future__ import annotations

import subprocess
import sys
from concurrent.futures import Future
from dataclasses import replace
from types import SimpleNamespace
from typing import TYPE_CHECKING, Any
from unittest.mock import create_autospec
from uuid import UUID, uuid4

import pytest
from cassandra.query import BatchStatement, BoundStatement

from benchmarks import direct_sales, hot_product, million_sales, rollouts
from benchmarks.buyers import Buyers
from benchmarks.hot_product import BY_HTTP, DIRECT, Row, check_thresholds, make_row, summarize
from benchmarks.million_sales import Medians
from benchmarks.partitions import Touched, touched_in
from benchmarks.strategies import CompareAndRetry, LockPerProduct, WithoutPrefetch, sell
from benchmarks.thresholds import Threshold, quantile
from benchmarks.write_counters import WriteCounter
from store_manager.dao import conditional
from store_manager.dao import stocks as stock_rows
from store_manager.errors import Contended, DatabaseUnavailable
from store_manager.models import MODELS, Stock

if TYPE_CHECKING:
    from pathlib import Path
from store_manager.models.stocks import Action
from store_manager.services.stock.group_commit import CompletedOperation
from store_manager.services.stock.operations import Balance, Decision, Operation, Refusal

ROW = Row(DIRECT, "combining", 1, 16, 100.0, 20.0, 40.0, 8.0, 0.125, failed=0, ceiling=50.0)


def test_a_threshold_is_met_at_its_bound_and_missed_beyond_it() -> None:
    assert Threshold("sales", 5.0, 5, at_least=True).met
    assert not Threshold("sales", 4.99, 5, at_least=True).met
    assert Threshold("p99", 4.0, 4, at_least=False).met
    assert str(Threshold("p99", 4.01, 4, at_least=False)) == "NOT MET: p99: 4.01, at most 4"


def test_a_quantile_is_one_of_the_values() -> None:
    assert quantile([3.0, 1.0, 2.0], 0.5) == 2.0
    assert quantile([3.0, 1.0, 2.0], 0.99) == 3.0
    assert quantile([], 0.5) == 0.0


def test_sales_are_given_as_a_part_of_what_the_ceiling_allows() -> None:
    measured = direct_sales.Measurement([0.010] * 300, failed=1, conditional=660, stock=60)
    row = make_row(measured, 3.0, level=BY_HTTP, strategy="combining", processes=1, buyers=16, ceiling=1000.0)
    assert (row.sales_per_s, row.reservations_per_write, row.writes_per_sale) == (100.0, 5.0, 2.2)
    assert row.of_ceiling == pytest.approx(100.0 / (1000.0 / 2.2))


def test_repetitions_are_summarized_by_their_medians_and_their_range() -> None:
    rows = [replace(ROW, sales_per_s=rate, failed=1) for rate in (90.0, 120.0, 100.0)]
    found = summarize([*rows, replace(ROW, level=BY_HTTP), replace(ROW, strategy="lock")])
    assert [key[0] for key in found] == [DIRECT, DIRECT, BY_HTTP]
    store = found[DIRECT, 1, 16, "combining"]
    assert (store.sales_per_s, store.min_sales_per_s, store.max_sales_per_s, store.failed) == (100.0, 90.0, 120.0, 3)


def test_the_store_is_compared_with_the_lock_and_with_a_single_buyer() -> None:
    rows = [
        ROW,
        replace(ROW, strategy="lock", sales_per_s=21.0),
        replace(ROW, buyers=1, p50_ms=9.0),
        replace(ROW, level=BY_HTTP, sales_per_s=1.0),
    ]
    assert [(one.actual, one.met) for one in check_thresholds(summarize(rows))] == [
        (8.0, True),
        (pytest.approx(4.76, abs=0.01), False),
        (pytest.approx(4.44, abs=0.01), False),
    ]
    assert len(check_thresholds(summarize([ROW]))) == 1
    assert check_thresholds(summarize([replace(ROW, level=BY_HTTP)])) == []


def test_the_hot_product_is_compared_with_a_new_one() -> None:
    last = SimpleNamespace(hot=Medians(2.4, 3.0, 12.1), control=Medians(2.0, 3.0, 10.0))
    assert [one.met for one in million_sales.check_thresholds(last)] == [True, True, False]  # type: ignore[arg-type]


def test_the_node_that_reads_most_counts_in_a_trace() -> None:
    events = [
        ("one", "Key cache hit for sstable 7"),
        ("one", "Partition index with 12 entries found for sstable 8"),
        ("one", "Key cache hit for sstable 7"),
        ("one", "Bloom filter allows skipping sstable 9"),
        ("two", "Key cache hit for sstable 3"),
        ("two", "Read 1 live rows and 12 tombstone cells"),
        ("one", "Read 1 live rows and 0 tombstone cells"),
    ]
    assert touched_in(events) == Touched(sstables=2, tombstones=12)
    assert touched_in([]) == Touched(0, 0)


class Refusing(WithoutPrefetch):
    """Writers that fail every third operation, and record all."""

    def __init__(self) -> None:
        self.asked: list[tuple[Action, UUID]] = []

    def submit(self, _product_id: UUID, operation: Operation) -> Future[CompletedOperation]:
        self.asked.append((operation.action, operation.operation_id))
        future: Future[CompletedOperation] = Future()
        if len(self.asked) % 3 == 0:
            future.set_exception(DatabaseUnavailable("planted"))
        else:
            future.set_result(CompletedOperation(Decision(operation, Balance()), None))
        return future


def test_buyers_fulfil_what_they_have_reserved_and_stop_when_enough_was_sold() -> None:
    writers, sold = Refusing(), []
    crowd = Buyers(writers, uuid4(), count=3, on_sold=lambda: sold.append(1))
    crowd.sell(20)
    reserved = [key for action, key in writers.asked if action is Action.RESERVE]
    assert len(set(reserved)) == 20
    assert {key for action, key in writers.asked if action is Action.FULFIL} <= set(reserved)
    assert len(crowd.errors) == len(writers.asked) // 3
    assert len(sold) == len(crowd.latencies_s) > 5


def test_a_refused_sale_is_an_error(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(stock_rows, "find", lambda _: None)
    with pytest.raises(Contended, match=Refusal.SHORT):
        sell(CompareAndRetry(), uuid4())


@pytest.mark.parametrize("strategy", [CompareAndRetry, LockPerProduct])
def test_every_strategy_sells_each_unit_once_although_others_are_faster(
    strategy: Any, monkeypatch: pytest.MonkeyPatch
) -> None:
    product_id = uuid4()
    heads = [_head(product_id, version) for version in (1, 5)]
    committed: list[tuple[int, int]] = []

    def commit(before: Stock, after: Stock, _changes: object) -> bool:
        committed.append((before.version, after.version))
        return bool(before.version >= 5)

    monkeypatch.setattr(conditional, "FIRST_PAUSE_S", 0.0)
    monkeypatch.setattr(stock_rows, "find", lambda _: heads.pop(0))
    monkeypatch.setattr(stock_rows, "commit", commit)
    sell(strategy(), product_id)
    assert committed == [(1, 2), (5, 6)]


def _head(product_id: UUID, version: int) -> Stock:
    return Stock(product_id=product_id, on_hand=9, reserved=0, version=version, drained=0)


def test_conditional_writes_are_counted_and_serial_reads_are_not(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(stock_rows, "commit", lambda *_: True)
    counts, sent = WriteCounter(), []
    raw = SimpleNamespace(execute_async=lambda query, **_: sent.append(query), keyspace="shop")
    database: Any = SimpleNamespace(session=SimpleNamespace(raw=raw))
    counts.install(database)
    read = create_autospec(BoundStatement, instance=True)
    read.prepared_statement = SimpleNamespace(query_string='SELECT "version" FROM stocks')
    for query, profile in ((read, "conditional"), (BatchStatement(), "conditional"), (BatchStatement(), "write")):
        database.session.raw.execute_async(query, execution_profile=profile)
    stock_rows.commit(None, None, [])  # type: ignore[arg-type]
    assert len(sent) == 3
    assert database.session.raw.keyspace == "shop"
    assert counts.reset() == {"conditional": 1, "stock": 1}
    assert counts.reset() == {"conditional": 0, "stock": 0}


def test_no_process_is_measured_without_a_buyer(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(hot_product, "new_product", uuid4)
    sellers = create_autospec(direct_sales.Sellers, instance=True)
    sellers.sell.return_value = direct_sales.Measurement([0.1], 0, 1, 1)
    plan = hot_product.Plan(1.0, 1, [1, 16], [1, 2])
    rows = list(hot_product.sell_directly(sellers, plan, 10.0))
    assert sorted({(row.processes, row.buyers) for row in rows}) == [(1, 1), (1, 16), (2, 16)]
    assert {call.args[3] for call in sellers.sell.call_args_list if call.args[2] == 2} == {8}


@pytest.mark.slow
def test_the_next_version_that_a_rolling_deployment_brings_has_one_more_table(tmp_path: Path) -> None:
    newer = rollouts._create_newer_source(tmp_path)
    code = "from store_manager.models import MODELS; print(MODELS[-1].__table_name__, len(MODELS))"
    command = [sys.executable, "-c", code]
    told = subprocess.run(command, cwd=newer, capture_output=True, text=True, check=True).stdout
    assert told.split() == ["product_skus", str(len(MODELS) + 1)]
