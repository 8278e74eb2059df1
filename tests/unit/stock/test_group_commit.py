"""The writers of a process, without a database: who waits is served, whatever happens around."""

from __future__ import annotations

import multiprocessing
import threading
import time
from datetime import timedelta
from types import SimpleNamespace
from typing import TYPE_CHECKING, Any
from uuid import uuid4

import pytest
from cassandra import WriteTimeout, WriteType
from structlog.testing import capture_logs

from store_manager.dao import intents as intent_rows
from store_manager.dao import products as product_rows
from store_manager.dao import stocks as stock_rows
from store_manager.dao import valuations as valuation_rows
from store_manager.dao.stocks import LedgerCopy
from store_manager.database.context import deadline
from store_manager.errors import Contended, DatabaseUnavailable, OutcomeUnknown
from store_manager.models.stocks import Action
from store_manager.services.stock import backoff, group_commit, ledger_archive
from store_manager.services.stock.backoff import Backoff
from store_manager.services.stock.group_commit import GroupCommits, await_completion
from store_manager.services.stock.operations import Operation
from store_manager.services.system import leases, upgrades
from tests.support.waiting import until

if TYPE_CHECKING:
    from collections.abc import Callable
    from concurrent.futures import Future

    from store_manager.models import Stock
    from store_manager.models.stocks import StockMovement
    from store_manager.services.stock.group_commit import CompletedOperation


@pytest.fixture(autouse=True)
def _no_intents(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(intent_rows, "note_versions", lambda *_: None)


PATIENCE_S = 20.0


class Rows:
    """The stock of one product, kept in this process: what the DAO promises, and no more."""

    def __init__(self) -> None:
        self.head: Stock | None = None
        self.batches: list[int] = []
        self.carried: list[list[object]] = []
        self.gate: threading.Event | None = None
        self.error: Exception | None = None
        self.unreadable: Exception | None = None
        self.movements: dict[int, StockMovement] = {}
        self.ledger: list[int] = []

    def find(self, _product_id: object, **_: object) -> Stock | None:
        return self.head

    def find_operations(self, _product_id: object, _ids: object, **_: object) -> dict[object, object]:
        return {}

    def commit(
        self, before: Stock | None, after: Stock, changes: list[stock_rows.StockChange], copied: LedgerCopy | None
    ) -> bool:
        if self.gate is not None:
            self.gate.wait(10)
        if self.error is not None:
            raise self.error
        if before is not None and self.head is not None and before.drained != self.head.drained:
            return False
        if copied is not None:
            assert self.head is not None
            assert (copied.drained, copied.last_version) == (self.head.drained, after.drained)
            for version in range(copied.drained + 1, copied.last_version + 1):
                del self.movements[version]
        self.head = after
        self.batches.append(len(changes))
        self.carried.append([change.movement.operation_id for change in changes])
        self.movements |= {change.movement.sequence: change.movement for change in changes}
        return True

    def list_unarchived(self, stock: Stock, *, limit: int) -> list[StockMovement]:
        if self.unreadable is not None:
            raise self.unreadable
        span = range(stock.drained + 1, stock.drained + limit + 1)
        return [self.movements[version] for version in span if version in self.movements]

    def copy_to_ledger(self, stock: Stock, movements: list[StockMovement]) -> LedgerCopy:
        self.ledger += [movement.sequence for movement in movements]
        return LedgerCopy(stock.drained, movements[-1].sequence, ())


@pytest.fixture
def rows(monkeypatch: pytest.MonkeyPatch) -> Rows:
    made = Rows()
    for name in ("find", "find_operations", "commit", "list_unarchived", "copy_to_ledger"):
        monkeypatch.setattr(stock_rows, name, getattr(made, name))
    monkeypatch.setattr(product_rows, "find", lambda _: None)  # a product that no list of low stock can have
    monkeypatch.setattr(leases, "hold_for_a_term", lambda *_: True)
    monkeypatch.setattr(upgrades, "is_finished", lambda: True)
    monkeypatch.setattr(valuation_rows, "note_change", lambda *_: None)
    return made


def count(writers: GroupCommits, product_id: object, quantity: int = 5) -> Future[CompletedOperation]:
    return writers.submit(product_id, Operation(Action.COUNT, uuid4(), quantity))  # type: ignore[arg-type]


def test_those_who_wait_together_are_carried_by_one_batch(rows: Rows) -> None:
    rows.gate = multiprocessing.get_context("fork").Event()  # type: ignore[assignment]
    writers, product_id = GroupCommits(), uuid4()
    futures = [count(writers, product_id) for _ in range(70)]
    assert rows.gate is not None
    rows.gate.set()
    versions = [await_completion(future).decision.after.version for future in futures]
    assert versions == list(range(1, 71))
    assert max(rows.batches) == group_commit.MAX_BATCH_SIZE
    assert len(rows.batches) <= 4


def test_a_reservation_and_its_release_are_never_in_one_batch(rows: Rows) -> None:
    rows.gate = threading.Event()
    writers, product_id, reservation = GroupCommits(), uuid4(), uuid4()
    first = count(writers, product_id)
    futures = [
        writers.submit(product_id, Operation(Action.RESERVE, reservation, 2, order_id=uuid4())),
        writers.submit(product_id, Operation(Action.RESERVE, uuid4(), 1, order_id=uuid4())),
        writers.submit(product_id, Operation(Action.RELEASE, reservation)),
        writers.submit(product_id, Operation(Action.RESERVE, uuid4(), 1, order_id=uuid4())),
    ]
    rows.gate.set()
    for future in (first, *futures):
        await_completion(future)
    assert sum(rows.batches) == 5
    assert not any(len(set(ids)) < len(ids) for ids in rows.carried)


class Pauses:
    """What a writer does while it pauses: the first time what is given, then nothing; nobody else's pauses change."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.count = 0
        self.first: Callable[[], object] = lambda: None
        self._sleep = time.sleep
        monkeypatch.setattr(time, "sleep", self.pause)

    def pause(self, seconds: float) -> None:
        if not threading.current_thread().name.startswith("stock-writer"):
            self._sleep(seconds)
            return
        self.count += 1
        if self.count == 1:
            self.first()


def test_who_was_just_answered_comes_along_with_those_who_wait(rows: Rows, monkeypatch: pytest.MonkeyPatch) -> None:
    pauses, writers, product_id = Pauses(monkeypatch), GroupCommits(), uuid4()
    come_back: list[Future[CompletedOperation]] = []
    pauses.first = lambda: come_back.append(count(writers, product_id))
    rows.gate = threading.Event()
    first = count(writers, product_id)
    while not first.running():
        time.sleep(0.001)
    waiting = [count(writers, product_id) for _ in range(2)]
    rows.gate.set()
    for future in (first, *waiting):
        await_completion(future)
    await_completion(come_back[0])
    assert rows.batches == [1, 3]


@pytest.mark.usefixtures("rows")
def test_nobody_is_waited_for_when_nobody_waits(monkeypatch: pytest.MonkeyPatch) -> None:
    pauses, writers, product_id = Pauses(monkeypatch), GroupCommits(), uuid4()
    for number in range(5):
        await_completion(count(writers, product_id, number))
    assert pauses.count == 0


def test_an_error_reaches_everybody_who_waits_and_the_next_one_is_served(rows: Rows) -> None:
    writers, product_id = GroupCommits(), uuid4()
    rows.error = DatabaseUnavailable("planted")
    for future in [count(writers, product_id) for _ in range(3)]:
        with pytest.raises(DatabaseUnavailable):
            await_completion(future)
    rows.error = None
    assert await_completion(count(writers, product_id)).decision.after.on_hand == 5


def test_an_error_that_can_t_be_copied_reaches_everybody_all_the_same(rows: Rows) -> None:
    writers, product_id = GroupCommits(), uuid4()
    rows.error = WriteTimeout("too late", write_type=WriteType.CAS)
    with pytest.raises(WriteTimeout):
        count(writers, product_id).result(PATIENCE_S)
    rows.error = None
    assert count(writers, product_id).result(PATIENCE_S).decision.after.version == 1


@pytest.mark.usefixtures("rows")
def test_when_a_writer_fails_who_waits_hears_of_it_and_the_next_one_is_served(monkeypatch: pytest.MonkeyPatch) -> None:
    writers, product_id = GroupCommits(), uuid4()
    late: list[Future[CompletedOperation]] = []

    def fail(*_: object, **__: object) -> None:
        late.append(count(writers, product_id))
        raise MemoryError

    with monkeypatch.context() as failing:
        failing.setattr(writers._archiver, "consider", fail)
        assert count(writers, product_id).result(PATIENCE_S).decision.after.version == 1
        while not late:
            time.sleep(0.001)
        with pytest.raises(DatabaseUnavailable, match="nothing was changed"):
            late[0].result(PATIENCE_S)
    assert count(writers, product_id).result(PATIENCE_S).decision.after.version == 2


@pytest.mark.usefixtures("rows")
def test_when_no_thread_can_be_started_the_next_one_may_find_one(monkeypatch: pytest.MonkeyPatch) -> None:
    def refuse(*_: object) -> None:
        raise RuntimeError("can't start new thread")

    writers, product_id = GroupCommits(), uuid4()
    with monkeypatch.context() as full:
        full.setattr(writers, "_pool", SimpleNamespace(submit=refuse))
        with pytest.raises(DatabaseUnavailable, match="nothing was changed"):
            count(writers, product_id).result(PATIENCE_S)
    assert count(writers, product_id).result(PATIENCE_S).decision.after.version == 1
    writers._run(product_id)  # the work that was left finds nothing to do
    assert count(writers, product_id).result(PATIENCE_S).decision.after.version == 2


def test_who_gives_up_in_the_queue_has_changed_nothing_and_who_is_being_written_does_not_know(rows: Rows) -> None:
    rows.gate = multiprocessing.get_context("fork").Event()  # type: ignore[assignment]
    writers, product_id = GroupCommits(), uuid4()
    futures = [count(writers, product_id)]
    until(futures[0].running)
    futures.append(count(writers, product_id))
    with deadline(0):
        with pytest.raises(OutcomeUnknown):
            await_completion(futures[0])
        with pytest.raises(Contended):
            await_completion(futures[-1])
    assert rows.gate is not None
    rows.gate.set()
    assert futures[0].result(PATIENCE_S).decision.after.version == 1


def test_a_process_that_was_frozen_has_no_time_anew_for_those_who_gave_up(
    rows: Rows, monkeypatch: pytest.MonkeyPatch
) -> None:
    writers, now = GroupCommits(), time.monotonic
    take = writers._dequeue

    def freeze(*args: Any) -> Any:
        together = take(*args)
        monkeypatch.setattr(time, "monotonic", lambda: now() + 100)
        return together

    monkeypatch.setattr(writers, "_dequeue", freeze)
    with deadline(10):
        future = count(writers, uuid4())
    assert isinstance(future.exception(10), Contended)
    assert rows.batches == []


@pytest.mark.usefixtures("rows")
def test_whatever_happens_while_old_movements_leave_the_next_one_is_served(monkeypatch: pytest.MonkeyPatch) -> None:
    def fail(*_: object, **__: object) -> None:
        raise RuntimeError("planted")

    monkeypatch.setattr(ledger_archive, "MIN_MOVEMENTS", 1)
    monkeypatch.setattr(ledger_archive, "PAUSE_S", 0.0)
    monkeypatch.setattr(stock_rows, "list_unarchived", fail)
    writers, product_id = GroupCommits(), uuid4()
    with capture_logs() as told, deadline(10):
        assert [await_completion(count(writers, product_id)).decision.after.version for _ in range(3)] == [1, 2, 3]
        until(lambda: product_id not in writers._queues)
    assert {line["event"] for line in told} == {"copy_to_ledger_failed"}


@pytest.fixture
def hasty(monkeypatch: pytest.MonkeyPatch) -> None:
    """Movements leave at once, four at a time, as soon as eight have gathered."""
    monkeypatch.setattr(ledger_archive, "MIN_AGE", timedelta(seconds=-1))
    monkeypatch.setattr(ledger_archive, "MIN_MOVEMENTS", 8)
    monkeypatch.setattr(ledger_archive, "ARCHIVE_SIZE", 4)
    monkeypatch.setattr(ledger_archive, "MIN_VERSIONS_BETWEEN", 2)


def change_until(writers: GroupCommits, product_id: object, rows: Rows, drained: int) -> None:
    end_s = time.monotonic() + PATIENCE_S
    while rows.head is None or rows.head.drained < drained:
        assert time.monotonic() < end_s, "nothing leaves the partition"
        await_completion(count(writers, product_id, rows.head.version + 1 if rows.head else 1))


@pytest.mark.usefixtures("hasty")
def test_movements_leave_oldest_first_and_only_once_the_ledger_has_them(rows: Rows) -> None:
    change_until(GroupCommits(), uuid4(), rows, 16)
    assert rows.head is not None
    assert rows.ledger[: rows.head.drained] == list(range(1, rows.head.drained + 1))
    assert list(rows.movements) == list(range(rows.head.drained + 1, rows.head.version + 1))


@pytest.mark.usefixtures("hasty")
def test_movements_leave_as_well_where_many_are_refused(rows: Rows) -> None:
    writers, product_id = GroupCommits(), uuid4()
    for number in range(1, 101):
        await_completion(count(writers, product_id, number))
        too_many = writers.submit(product_id, Operation(Action.RESERVE, uuid4(), 1_000, order_id=uuid4()))
        assert await_completion(too_many).decision.refusal == "SHORT"
        writers._archiver._pool.submit(int).result()  # what was to be copied is
    assert len(rows.movements) < 20


@pytest.mark.usefixtures("hasty")
def test_a_sale_waits_for_no_copy(rows: Rows, monkeypatch: pytest.MonkeyPatch) -> None:
    copying, copied = threading.Event(), threading.Event()

    def copy_slowly(stock: Stock, movements: list[StockMovement]) -> LedgerCopy:
        copying.set()
        copied.wait(10)
        return rows.copy_to_ledger(stock, movements)

    monkeypatch.setattr(stock_rows, "copy_to_ledger", copy_slowly)
    writers, product_id = GroupCommits(), uuid4()
    for number in range(1, 9):
        await_completion(count(writers, product_id, number))
    assert copying.wait(10)
    with deadline(5):
        await_completion(count(writers, product_id, 9))
    copied.set()
    change_until(writers, product_id, rows, 4)


@pytest.mark.usefixtures("hasty")
def test_what_another_process_has_drained_meanwhile_is_not_taken_away_twice(rows: Rows) -> None:
    writers, product_id = GroupCommits(), uuid4()
    for number in range(1, 9):
        await_completion(count(writers, product_id, number))
    end_s = time.monotonic() + PATIENCE_S
    while not writers._archiver.copied.value:
        assert time.monotonic() < end_s
    assert rows.head is not None
    rows.head.drained = 6
    for version in range(1, 7):
        del rows.movements[version]
    await_completion(count(writers, product_id, 9))
    assert rows.head.drained == 6
    change_until(writers, product_id, rows, 10)


@pytest.mark.usefixtures("hasty")
def test_a_copy_that_fails_harms_no_sale_and_is_made_later(rows: Rows, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(ledger_archive, "PAUSE_S", 0.0)
    rows.unreadable = DatabaseUnavailable("planted")
    writers, product_id = GroupCommits(), uuid4()
    for number in range(1, 30):
        await_completion(count(writers, product_id, number))
    assert rows.head is not None
    assert rows.head.drained == 0
    rows.unreadable = None
    change_until(writers, product_id, rows, 8)


def test_the_pause_grows_while_races_are_lost_and_ends_with_the_rivalry(clock: list[float]) -> None:
    seen, product_id = Backoff(), uuid4()
    seen.note_batch(product_id, lost_races=1, took_s=0.02)  # its balance was old; reading it again may be enough
    assert (seen.is_shared(product_id), seen.choose_pause_s(product_id)) == (True, 0)
    for _ in range(9):
        seen.note_batch(product_id, lost_races=1, took_s=0.02)
    assert 0.02 <= seen.choose_pause_s(product_id) <= 0.08
    for _ in range(100):
        seen.note_batch(product_id, lost_races=0, took_s=0.01)
    assert seen.choose_pause_s(product_id) < 0.001
    clock[0] += backoff.REMEMBERED_S + 1
    assert not seen.is_shared(product_id)
