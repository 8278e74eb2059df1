"""Several processes sync at once: one works, and when it is frozen another goes on. In full: `make schema-drill`."""

from __future__ import annotations

import os
import signal
from dataclasses import replace
from typing import TYPE_CHECKING
from unittest.mock import Mock

import pytest

from benchmarks import concurrent_syncs
from store_manager.schema import locks, own_tables, runner
from store_manager.schema.errors import LockLost
from store_manager.schema.runner import SyncOptions
from store_manager.schema.syncs import sync
from tests.support.plugins.seeds import unique_suffix

if TYPE_CHECKING:
    from collections.abc import Iterator
    from pathlib import Path

    from store_manager.settings import Settings


@pytest.fixture
def own(settings: Settings) -> Settings:
    return replace(settings, cassandra_keyspace=f"test_crowd_{unique_suffix()}", schema_lease_s=4)


@pytest.fixture
def observer(own: Settings) -> Iterator[concurrent_syncs.KeyspaceObserver]:
    observer = concurrent_syncs.KeyspaceObserver(own)
    yield observer
    observer.database.raw.execute(f"DROP KEYSPACE {own.cassandra_keyspace}")
    observer.close()


def test_of_several_processes_one_works_and_when_it_is_frozen_another_one_goes_on(
    own: Settings, observer: concurrent_syncs.KeyspaceObserver, tmp_path: Path
) -> None:
    with concurrent_syncs.start_syncs(own, 3, tmp_path) as syncs:
        observer.wait_for_steps(2)
        holder = observer.find_holder(syncs)
        concurrent_syncs.freeze(holder)
        others = [one for one in syncs if one is not holder]
        concurrent_syncs.wait_until_ended(others)
        concurrent_syncs.thaw(holder)
        concurrent_syncs.wait_until_ended([holder])
    assert holder.was_stopped, holder.error
    assert [one.process.exitcode for one in others] == [0, 0]
    assert [one.worked for one in others].count(True) == 1
    observer.require_complete()
    assert observer.list_repeated_steps(frozen=holder) == []


def test_an_interrupted_sync_gives_the_lock_back_and_the_next_one_goes_on(
    own: Settings, observer: concurrent_syncs.KeyspaceObserver, tmp_path: Path
) -> None:
    done = 0
    for number, status in ((signal.SIGINT, 130), (signal.SIGTERM, 143)):
        with concurrent_syncs.start_syncs(own, 1, tmp_path / number.name) as (one,):
            observer.wait_for_steps(done + 2)
            os.kill(one.pid, number)
            concurrent_syncs.wait_until_ended([one])
        assert one.process.exitcode == status
        assert "Traceback" not in one.error
        done = observer.count_steps()
    again = sync(observer.database, own, options=SyncOptions(wait_s=0))
    assert 0 < len(again.steps) < observer.count_steps()
    observer.require_complete()


def test_a_step_that_is_sent_after_another_sync_has_done_all_the_work_does_no_harm(
    own, observer, tmp_path, monkeypatch
):
    send = runner.send

    def send_late(*arguments):
        if observer.count_steps() == 2:
            locks.release(observer.database, own_tables.find_lock(observer.database))
            with concurrent_syncs.start_syncs(own, 1, tmp_path) as others:
                concurrent_syncs.wait_until_ended(others)
        send(*arguments)

    monkeypatch.setattr(locks, "RENEWALS", 0.001)  # as if its thread were frozen too
    monkeypatch.setattr(runner, "send", send_late)
    with pytest.raises(LockLost):
        sync(observer.database, own)
    assert len(observer.list_repeated_steps()) == 1
    assert observer.list_repeated_steps(frozen=concurrent_syncs.SyncProcess(0, Mock(pid=os.getpid()), tmp_path)) == []
    observer.require_complete()
    assert not sync(observer.database, own).steps
