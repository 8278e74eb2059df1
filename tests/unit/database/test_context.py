"""The terms of statements: until when, at which level, who counts them."""

from __future__ import annotations

import contextvars
import threading

import pytest

from store_manager.database import context
from store_manager.database.context import StatementContext, deadline, remaining_s, statements
from store_manager.database.statements import Kind
from store_manager.database.stats import StatementResult, StatementStats
from tests.support.database.statements import counted


def rest() -> float:
    left = remaining_s()
    assert left is not None
    return left


def test_without_terms_nothing_is_limited_counted_or_lowered() -> None:
    assert remaining_s() is None
    assert context.current() == StatementContext()


def test_a_deadline_is_a_moment_not_a_duration(clock: list[float]) -> None:
    with deadline(10):
        clock[0] += 4
        assert rest() == 6
        clock[0] += 7
        assert rest() == -1
    assert remaining_s() is None


def test_of_nested_deadlines_the_earlier_one_counts(clock: list[float]) -> None:
    with deadline(10):
        with deadline(2):
            assert rest() == 2
        with deadline(60):
            assert rest() == 10
        with deadline(end_s=clock[0] + 3):
            assert rest() == 3
        clock[0] += 1
        assert rest() == 9


def test_terms_inside_leave_the_others_as_they_are_outside(clock: list[float]) -> None:
    with statements(read_level=5, may_be_stale=True), deadline(10):
        with statements(may_be_stale=False):
            assert context.current() == StatementContext(end_s=clock[0] + 10, read_level=5)
        assert context.current().may_be_stale
    assert context.current() == StatementContext()


def test_terms_end_with_an_error_too() -> None:
    with pytest.raises(ZeroDivisionError), deadline(10):
        _ = 1 // 0
    assert remaining_s() is None


def test_a_thread_in_a_copy_of_the_context_works_under_the_same_terms(clock: list[float]) -> None:
    seen: list[float] = []

    def work() -> None:
        seen.append(rest())
        own = context.current().stats
        assert own is not None
        own.add(0.5)

    with deadline(10), counted() as stats:
        clock[0] += 3
        threads = [threading.Thread(target=contextvars.copy_context().run, args=(work,)) for _ in range(4)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
    assert seen == [7] * 4
    assert (stats.statements, stats.seconds) == (4, 2.0)


def test_statistics_name_who_answered_at_which_levels_and_the_most_attempts_at_one_statement() -> None:
    stats = StatementStats()
    stats.add(1, StatementResult("two", Kind.READ, "ONE"), attempts=1)
    stats.add(2, StatementResult("one", Kind.READ, "TWO", may_miss=True), attempts=3)
    stats.add(3, StatementResult("two", Kind.WRITE, "ONE"), attempts=2)
    stats.add(4, attempts=1)
    assert (stats.statements, stats.seconds, stats.attempts, stats.may_miss) == (4, 10, 3, True)
    assert (stats.coordinators, list(stats.levels)) == (["two", "one"], ["ONE", "TWO"])
    assert stats.responses == {("two", Kind.READ): 1, ("one", Kind.READ): 1, ("two", Kind.WRITE): 1}


def test_what_others_have_counted_for_the_same_work_is_added() -> None:
    stats, others = StatementStats(), StatementStats()
    stats.add(1, StatementResult("one", Kind.READ, "ONE"), attempts=2)
    others.add(2, StatementResult("two", Kind.READ, "TWO", may_miss=True), attempts=1)
    stats.absorb(others)
    assert (stats.statements, stats.seconds, stats.attempts, stats.may_miss) == (2, 3, 2, True)
    assert (stats.coordinators, list(stats.levels)) == (["one", "two"], ["ONE", "TWO"])
