"""Leases on the real database: one process does a piece of work, and none waits for a lease that it can't ask for."""

from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from datetime import timedelta
from threading import Barrier
from unittest.mock import Mock
from uuid import uuid4

import pytest

from store_manager.dao import leases as lease_rows
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown
from store_manager.services.money import journal
from store_manager.services.stock import balances, ledger_archive
from store_manager.services.system import leases
from tests.support.shop import shops
from tests.support.waiting import until

pytestmark = pytest.mark.usefixtures("database")


def test_a_lease_is_extended_while_its_holder_works_and_is_free_after_a_failure(monkeypatch):
    name = uuid4().hex
    monkeypatch.setattr(leases, "TERM_S", 60)
    monkeypatch.setattr(leases, "EXTENSIONS_PER_TERM", 1_000)
    monkeypatch.setattr(lease_rows, "extend", extend := Mock(wraps=lease_rows.extend))

    def work():
        with leases.hold(name) as first, leases.hold(name) as second:
            assert (first, second) == (True, False)
            until(lambda: extend.called)
            raise KeyError

    with pytest.raises(KeyError):
        work()
    with leases.hold(name) as is_mine:
        assert is_mine


@pytest.mark.parametrize("error", [DatabaseUnavailable, OutcomeUnknown])
def test_the_work_is_done_if_nobody_can_tell_who_has_the_lease(monkeypatch, error):
    for name in ("acquire", "extend", "release"):
        monkeypatch.setattr(lease_rows, name, Mock(side_effect=error("planted")))
    with leases.hold("work") as is_mine:
        assert is_mine
    assert leases.hold_for_a_term("work", uuid4())


def test_only_one_of_the_processes_that_sell_a_product_copies_it_to_the_ledger(monkeypatch):
    monkeypatch.setattr(ledger_archive, "MIN_AGE", timedelta(seconds=-1))
    monkeypatch.setattr(ledger_archive, "ARCHIVE_SIZE", 1)
    monkeypatch.setattr(leases, "TERM_S", 60)
    head = balances.get(shops.new_product(5).product_id)
    first, second = ledger_archive.Archiver(), ledger_archive.Archiver()

    def copies(process):
        process._copy(head, is_shared=True)
        return process.copied.value.pop(head.product_id, None) is not None

    assert [copies(process) for process in (first, second, first)] == [True, False, True]
    lease_rows.release(f"ledger {head.product_id}", first._holder)  # as when it expires
    assert [copies(process) for process in (second, first)] == [True, False]


def test_the_journal_is_summed_by_the_next_process_if_its_holder_is_gone(monkeypatch):
    monkeypatch.setattr(journal, "total", total := Mock())
    sums = journal.BackgroundSums()
    with leases.hold("journal sums"):
        sums.catch_up()
    assert not total.called
    sums.catch_up()
    assert total.called


def test_of_two_machines_that_ask_at_once_only_one_holds_a_lease_alone():
    name, both = uuid4().hex, Barrier(2)

    def ask(_machine):
        with ExitStack() as stack:
            both.wait()
            is_mine = False
            with suppress(DatabaseUnavailable, OutcomeUnknown):
                is_mine = stack.enter_context(leases.hold_alone(name))
            both.wait()
            return is_mine

    with ThreadPoolExecutor(2) as pool:
        assert sum(pool.map(ask, range(2))) == 1
