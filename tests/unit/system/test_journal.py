"""What the store writes for systemd's journal, under its unit."""

import ast
import os
import random
import re
import subprocess
import sys
import threading
from pathlib import Path
from unittest.mock import Mock

import pytest

import store_manager
from store_manager import log_outages, log_sentences
from store_manager.errors import DatabaseUnavailable
from store_manager.hosting.run import scheduled_audits, scheduled_backups, startup
from store_manager.hosting.system import systemd
from store_manager.services.upkeep import jobs, outage_watch
from store_manager.settings import Settings
from store_manager.utils import journald
from tests.support.hosting import child_tasks

LEVELS = ("debug", "info", "warning", "error", "exception", "critical")

SCRIPT = """
import click, logging, multiprocessing, structlog, sys, threading
from store_manager import log_outages, logs
from store_manager.errors import DatabaseUnavailable
from store_manager.utils.progress import console
logs.configure(sys.argv[1], "json", is_final=True)
log = structlog.get_logger()
"""


@pytest.fixture(autouse=True)
def _under_the_unit(tmp_path, monkeypatch):
    monkeypatch.setenv("LAB_HOME", str(tmp_path))
    monkeypatch.setenv(*re.search(r"^Environment=(LOG_\w+)=(\w+)$", systemd._UNIT, re.MULTILINE).groups())


def lines_of(script, level="INFO"):
    ran = subprocess.run([sys.executable, "-c", SCRIPT + script, level], capture_output=True, text=True, check=False)
    assert ran.stdout == ""
    return ran.stderr.splitlines()


def list_logged_events():
    """Yield the name and the fields of each event in the source."""
    for path in Path(store_manager.__file__).parent.rglob("*.py"):
        source = path.read_text(encoding="utf-8")
        for call in ast.walk(ast.parse(source)) if "structlog" in source else ():
            is_method = isinstance(call, ast.Call) and isinstance(call.func, ast.Attribute)
            if is_method and call.func.attr in LEVELS and call.args and isinstance(call.args[0], ast.Constant):
                yield call.args[0].value, {one.arg for one in call.keywords}
    for job in jobs.list_jobs(Settings(), Mock()):
        yield from ((job.postponed_event, set()), (job.failed_event, set()))


def test_every_event_has_a_sentence_that_its_fields_can_fill():
    events = list(list_logged_events())
    assert {"worker_died", "mail_put_off"} <= dict(events).keys()
    assert {name for name, _ in events} - log_sentences.SENTENCES.keys() == set()
    for name, fields in events:
        assert log_sentences.list_placeholders(log_sentences.SENTENCES[name]) <= fields, name


def test_events_and_prints_are_sentences_with_their_priority_and_details_need_the_level_debug():
    script = """
log.error("worker_died", workers=1)
log.warning("printer_silent", printer="192.168.1.30", reason="timed out")
log.info("request", method="POST", route="/sales", status=201, duration_ms=8.5)
log.debug("statement_prepared_late", shape="SELECT 1")
logging.getLogger("cassandra.pool").warning("Host 127.0.0.1 has been marked down")
logging.getLogger("_granian").error("Unexpected exit from worker-1")
logging.getLogger("zeroconf").warning("No {socket}")
click.echo("Warning: the clock is wrong.", err=True)
console.print("long " * 30 + "sentence.")
click.ClickException("No disk.\\nConnect it.").show()
"""
    assert lines_of(script) == [
        "<3>A worker process has ended unexpectedly, so another one replaces it. (workers: 1)",
        "<4>The printer 192.168.1.30 does not answer. timed out.",
        "<4>No {socket} (logger: zeroconf)",
        "<4>Warning: the clock is wrong.",
        f"<6>{'long ' * 30}sentence.",
        "<3>Error: No disk.",
        "<3>  | Connect it.",
    ]
    details = [line for line in lines_of(script, "DEBUG") if line.startswith("<7>")]
    assert (details[0], len(details)) == ("<7>POST /sales was answered with 201 in 8.5 ms.", 4)


def test_each_line_of_a_traceback_is_an_error_wherever_it_comes_from():
    script = """
def fail(): raise ValueError("wrong\\n<6>The shop sells.")
try: fail()
except ValueError: log.exception("mail_failed")
for kind in (multiprocessing.get_context("fork").Process, threading.Thread):
    (one := kind(target=fail, name="one")).start()
    one.join()
fail()
"""
    lines = lines_of(script)
    assert lines[:2] == ["<3>The sending of e-mail has failed.", "<3>  | Traceback (most recent call last):"]
    assert [line for line in lines if not line.startswith("<3>")] == ["<6>Process one:"]
    assert lines.count("<3>  | <6>The shop sells.") == 4


def test_a_task_that_comes_too_late_at_a_stop_is_no_error():
    script = """
from concurrent.futures import ThreadPoolExecutor
(pool := ThreadPoolExecutor()).shutdown()
threading.Thread(target=pool.submit, args=(print,)).start()
"""
    assert lines_of(script) == []


def test_no_text_can_fake_a_line_or_a_priority(capfdbinary):
    dice = random.Random(1)
    for _ in range(200):
        name = "".join(
            dice.choices(["\n", "\r", "\0", "\x1b[1A", "\u2028", "\udc80", "<0>", "{x}", "Léa", "é" * 30_000], k=6)
        )
        journald.write(log_sentences.describe({"event": "drawer_pulse", "by": name}), journald.Priority.INFO)
        first, *rest = capfdbinary.readouterr().err.decode().splitlines()
        assert first.startswith("<6>A cash drawer was opened. (by: ")
        assert all(line.startswith("<6>  | ") for line in rest)
        assert all(line.isprintable() and len(line.encode()) < 48_000 for line in (first, *rest))
        assert not rest or "é" * 30_000 in name


@pytest.fixture
def look(monkeypatch):
    """Lets each of these workers look at the database so many times."""
    monkeypatch.setattr(outage_watch.metadata_rows, "find", Mock())

    def look(workers, times, *, responds):
        database = Mock(side_effect=None if responds else DatabaseUnavailable("1 replicas must respond"))
        for watch in workers * times:
            outage_watch.look(watch, database)

    return look


def test_each_outage_is_one_warning_and_its_end_one_line_also_with_several_workers(look, capfd):
    workers = [log_outages.Watch() for _ in range(3)]
    for _ in range(2):
        workers[0].hold("The event feed is behind.")
        look(workers, 9, responds=False)
        workers[1].hold("The sums of sales are put off.")
        look(workers[:1], 1, responds=True)
        look(workers[1:], 4, responds=False)  # they connect later
        look(workers, 4, responds=True)
        assert capfd.readouterr().err.splitlines() == [
            "<4>The database does not respond, so the tills sell offline. `make status` says what to do.",
            "<6>The database responds again.",
        ]


def test_workers_add_nothing_to_the_warning_of_a_killed_node(look, capfd):
    workers = [log_outages.Watch()]
    look(workers, 1, responds=False)
    log_outages.tell_of_node("Cassandra has ended.", is_down=True)
    look(workers, 5, responds=False)
    log_outages.tell_of_node("Cassandra answers again.", is_down=False)
    look(workers, 5, responds=False)
    look(workers, 3, responds=True)
    assert capfd.readouterr().err.splitlines() == ["<4>Cassandra has ended.", "<6>Cassandra answers again."]


def test_an_audit_that_meets_an_outage_adds_no_warning(monkeypatch, capfd):
    monkeypatch.setattr(scheduled_audits, "_audit", child_tasks.miss_database)
    assert not scheduled_audits._await_audit(Settings(), threading.Event(), [])
    assert capfd.readouterr().err == "<6>The audit is put off, because the database does not respond.\n"


def test_a_scheduled_backup_has_a_line_and_adds_no_warning_to_an_outage(monkeypatch, capfd):
    monkeypatch.setattr(scheduled_backups, "_share_new_generation", Mock())
    outcomes = [None, DatabaseUnavailable("No Cassandra node responds"), Mock()]
    schedule = Mock(settings=Settings(), save_if_due=Mock(side_effect=outcomes))
    stopping = Mock(is_set=lambda: schedule.save_if_due.call_count == len(outcomes))
    scheduled_backups._back_up_when_due(Mock(shares_backups=lambda: False), schedule, stopping)
    assert capfd.readouterr().err.splitlines() == [
        "<6>The backups wait, because the database does not respond.",
        "<6>A scheduled backup was made.",
    ]


def test_a_job_that_fails_while_the_database_responds_is_still_a_warning():
    script = """
watch = log_outages.watch = log_outages.Watch()
try: raise DatabaseUnavailable("A node failed the read")
except DatabaseUnavailable as error: log.warning("recovery_put_off", reason=error.message)
print("Held back", file=sys.stderr)
for _ in range(4): watch.note_success(was_told=False)
"""
    assert lines_of(script) == [
        "<6>Held back",
        "<4>The recovery of interrupted changes is put off. A node failed the read.",
    ]


@pytest.mark.parametrize(
    ("style", "expected"),
    [("journal", "<4>No disk\n<6>No disk\n<6>Mended\n<4>No disk\n"), ("", "No disk\n" * 3)],
)
def test_a_failure_that_repeats_is_one_warning_and_other_logs_get_no_priority(capfd, monkeypatch, style, expected):
    monkeypatch.setitem(os.environ, journald.VARIABLE, style)
    trouble = journald.Trouble()
    trouble.end("Mended")
    trouble.begin("No disk")
    trouble.begin("No disk")
    trouble.end("Mended")
    trouble.begin("No disk")
    assert capfd.readouterr().err == expected


def test_a_first_start_has_one_line_for_all_tables(monkeypatch):
    monkeypatch.setattr(startup, "console", Mock(is_terminal=False))
    lines = []
    show = startup._summarizing(lines.append)
    for step in ("create keyspace shop", "create type party", "create table products", "migration 0007"):
        show(step)
    assert lines == ["Schema: create keyspace shop", "Schema: create the tables", "Schema: migration 0007"]
