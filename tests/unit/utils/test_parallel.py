"""Reads at the same time, without a database."""

from __future__ import annotations

import threading
from concurrent.futures import ThreadPoolExecutor
from queue import Queue
from typing import TYPE_CHECKING

import pytest

from store_manager.database import context
from store_manager.database.context import deadline
from store_manager.utils import parallel
from tests.support.database.statements import counted

if TYPE_CHECKING:
    from collections.abc import Iterator


def ask() -> float | None:
    """Ask the database something, and return by when it has to answer."""
    terms = context.current()
    if terms.stats is not None:
        terms.stats.add(0.5)
    return terms.end_s


def test_reads_meet_and_each_answer_stands_in_its_place() -> None:
    meeting = threading.Barrier(3, timeout=10)  # one read after the other would never get past it

    def answer(what: str) -> str:
        meeting.wait()
        return what

    assert parallel.run(lambda: answer("a"), lambda: answer("b"), lambda: answer("c")) == ("a", "b", "c")


def test_each_read_has_its_callers_deadline_and_is_counted_for_it() -> None:
    with counted() as stats, deadline(60):
        assert set(parallel.run(ask, ask, ask)) == {context.current().end_s}
    assert (stats.statements, stats.seconds) == (3, 1.5)


@pytest.mark.parametrize("failing", [0, 1, 2])
def test_a_read_that_fails_fails_them_all(failing: int) -> None:
    reads = [lambda: 1, lambda: 2, lambda: 3]
    reads[failing] = lambda: 1 // 0
    with pytest.raises(ZeroDivisionError):
        parallel.run(*reads)


def test_what_runs_in_the_background_has_no_deadline_and_is_not_counted() -> None:
    told: Queue[float | None] = Queue()
    with counted() as stats, deadline(60):
        parallel.run_in_background(lambda: told.put(ask()))
        assert told.get(timeout=10) is None
    assert stats.statements == 0


def test_a_caller_goes_on_where_no_thread_can_be_started_for_the_background(monkeypatch: pytest.MonkeyPatch) -> None:
    pool = ThreadPoolExecutor()
    pool.shutdown()
    monkeypatch.setattr(parallel, "_pool", lambda *_: pool)
    done = []
    parallel.run_in_background(lambda: done.append(True))
    assert done == [], "the caller must not do the work itself"


def test_nobody_waits_for_what_runs_in_the_background() -> None:
    is_awaited, is_done = threading.Event(), threading.Event()

    def wait_and_do() -> None:
        is_awaited.wait(10)
        is_done.set()

    parallel.run_in_background(wait_and_do)
    assert not is_done.is_set()
    is_awaited.set()
    assert is_done.wait(10)


def test_many_items_are_read_a_few_together_and_none_far_ahead() -> None:
    meeting, asked = threading.Barrier(3, timeout=10), []

    def double(number: int) -> int:
        asked.append(number)
        meeting.wait()
        return 2 * number

    results = parallel.read_each(double, range(6), at_once=3)
    assert (next(results), sorted(asked)) == ((0, 0), [0, 1, 2])
    assert list(results) == [(1, 2), (2, 4), (3, 6), (4, 8), (5, 10)]


def test_the_next_page_is_read_while_the_caller_works_and_its_error_comes_in_its_turn() -> None:
    is_second_read = threading.Event()

    def read_pages() -> Iterator[float | None]:
        yield None
        is_second_read.set()
        yield ask()
        raise LookupError

    with deadline(60):
        pages = parallel.read_ahead(read_pages())
        assert (next(pages), is_second_read.wait(10)) == (None, True)
        assert next(pages) == context.current().end_s
        with pytest.raises(LookupError):
            next(pages)
