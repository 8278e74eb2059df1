"""When `run` doubts the clock, and what a doubt keeps."""

import signal
from dataclasses import replace
from datetime import timedelta
from types import SimpleNamespace

import pytest

from store_manager import clocks
from store_manager.hosting.node.errors import AlreadyRunning, StartAgain
from store_manager.hosting.run import clock_guard, local_nodes, outage_server
from store_manager.hosting.system import clock_monitor
from store_manager.maintenance.backups import dated_backups
from store_manager.settings import Settings
from store_manager.utils import clock_records, signals
from store_manager.utils.clock_records import DAY_S, ClockRecord

START, YEAR_S = 1_800_000_000, 365 * DAY_S


@pytest.mark.parametrize("error_s", [YEAR_S, -5 * YEAR_S])
@pytest.mark.parametrize("from_boot", [False, True])
@pytest.mark.parametrize("off_s", [0, DAY_S])
def test_a_correction_ends_the_doubt_and_names_the_wrong_times(error_s, from_boot, off_s):
    record, wrong_s = ClockRecord(START, 0), START + error_s
    record.observe(wrong_s, 0, was_off=from_boot)
    record.observe(wrong_s + 90, 90)
    assert record.doubted_s == error_s
    record.observe(START + 90 + off_s, 90, was_off=bool(off_s))
    assert (record.doubted_s, record.wrong_spans) == (0, [(wrong_s - 15, wrong_s + 105)])
    assert record.written_s >= wrong_s + 90


def test_a_sleep_or_a_night_raises_no_doubt_and_that_of_a_long_pause_ends_by_itself():
    record = ClockRecord(START, 0)
    record.observe(START + DAY_S, 0, was_off=True)
    assert (record.doubted_s, record.repairs_due) == (0, 0)
    record.observe(START + 41 * DAY_S, 40 * DAY_S)
    assert (record.doubted_s, record.repairs_due) == (0, 1)
    record.observe(START + 81 * DAY_S, 0, was_off=True)
    assert (record.doubted_s, record.repairs_due) == (40 * DAY_S, 2)
    record.observe(START + 82 * DAY_S, DAY_S)
    assert (record.doubted_s, record.wrong_spans) == (0, [])


def test_a_power_cut_weeks_after_a_small_correction_flags_no_further_sale():
    record = ClockRecord(START, 0)
    record.observe(START - 3600, 0)
    record.observe(START - 3600 + 21 * DAY_S, 21 * DAY_S)
    record.observe(record.seen_s + 5400, 0, was_off=True)
    assert record.wrong_spans == [(START - 3600, START)]


def test_a_doubtful_clock_deletes_no_backup_and_a_damaged_record_is_ignored(tmp_path, monkeypatch):
    new, old = (dated_backups.name_of("shop", clocks.now() - timedelta(days)) for days in (0, 1))
    record, path = ClockRecord(*clock_records.read_clocks()), tmp_path / "clock"
    monkeypatch.setenv(clock_records.VARIABLE, str(path))
    path.write_text(replace(record, seen_s=record.seen_s - YEAR_S).encode())
    assert dated_backups.Retention(1, timedelta(0)).choose_expired(new, [old]) == []
    path.write_text(path.read_text().replace('"seen_s": 1', '"seen_s": 3'))
    assert dated_backups.Retention(1, timedelta(0)).choose_expired(new, [old]) == [old]


def test_the_newest_backup_is_the_one_that_was_made_last(travel):
    travel.to(clocks.now().replace(hour=12))  # so that the fractions of a day end before midnight
    names = []
    for days in (0, 365, 0.01, -1826, 0.02, 1):
        with travel.by(days=days):
            assert dated_backups.is_due(names, "shop", timedelta(hours=1))
            full = dated_backups.name_of("shop", clocks.now(), names)
            names[:0] = dated_backups.name_after(full, clocks.now()), full
            assert not dated_backups.is_due(names, "shop", timedelta(hours=1))
        assert dated_backups.select(sorted(names), "shop") == names
    assert dated_backups.Retention(0, timedelta(0)).choose_expired(names[0], names[1:]) == names[2:]


@pytest.mark.parametrize(("answered_after", "pauses"), [(0, 0), (3, 3), (999, clock_monitor.NETWORK_TIME_TIMEOUT_S)])
def test_a_boot_waits_for_the_network_time_but_not_for_ever(monkeypatch, answered_after, pauses):
    slept = []
    monkeypatch.setattr(clock_monitor, "read_clocks", lambda: (START, 20))
    monkeypatch.setattr(clock_monitor, "time", SimpleNamespace(sleep=slept.append, monotonic=lambda: len(slept)))
    monkeypatch.setattr(clock_monitor, "_ask_systemd", lambda name: name == "NTP" or len(slept) >= answered_after)
    clock_monitor.await_network_time()
    assert len(slept) == pauses


def test_a_start_after_an_interrupted_rewrite_has_the_former_data_and_runs_alone(tmp_path, monkeypatch):
    monkeypatch.setenv("LAB_HOME", str(tmp_path))
    monkeypatch.setenv("CASSANDRA_HOSTS", "")
    monkeypatch.setattr(clock_monitor, "BOOT_S", 0)
    shop, found = tmp_path / "store-1", []
    with clock_guard.watched(Settings()) as watch:
        with pytest.raises(AlreadyRunning), clock_guard.watched(Settings()):
            pass
        for folder in ("node1/some", "rewriting/former/all"):
            (shop / folder).mkdir(parents=True)
        clock_guard.run_guarded(watch, Settings(), lambda: found.extend(shop.glob("*/*")), may_rewrite=lambda: True)
    assert found == [shop / "node1/all"]


@pytest.mark.parametrize("is_serving", [True, False], ids=["serving", "starting"])
@pytest.mark.parametrize(("stop", "runs"), [(None, 2), (signal.SIGTERM, 1), (signal.SIGHUP, 1)])
def test_a_stop_while_the_store_ends_for_a_corrected_clock_is_not_lost(monkeypatch, is_serving, stop, runs):
    watch, started = SimpleNamespace(), []
    monkeypatch.setattr(clock_guard, "_catch_up", lambda *_: None)

    def run_store():
        started.append(True)
        if len(started) > 1:
            return
        for number in (signal.SIGTERM, signal.SIGHUP) if is_serving else ():
            signal.signal(number, lambda *_: None)  # as the server's, which only notes that it must end
        watch.has_stopped_store = True
        try:
            signals.interrupt_self()
        finally:
            if stop:
                signal.raise_signal(stop)

    on_hangup = signal.signal(signal.SIGHUP, signal.SIG_DFL)  # the tests may run under nohup
    try:
        with signals.remembering_stops():
            clock_guard.run_guarded(watch, Settings(), run_store, may_rewrite=lambda: True)
    finally:
        signal.signal(signal.SIGHUP, on_hangup)
    assert len(started) == runs


@pytest.mark.parametrize(("is_stopped", "runs"), [(False, 2), (True, 1)])
def test_a_stop_while_the_store_ends_for_its_failed_node_is_not_lost(monkeypatch, is_stopped, runs):
    started = []
    monkeypatch.setattr(outage_server, "time", SimpleNamespace(sleep=lambda _: None))

    def run_store():
        started.append(True)
        if len(started) > 1:
            return
        try:
            local_nodes.end_store()
        finally:
            if is_stopped:
                signal.raise_signal(signal.SIGTERM)
            raise StartAgain("The node must stop.")

    with signals.remembering_stops():
        outage_server.StandIn(Settings()).keep_trying(run_store)
    assert len(started) == runs
