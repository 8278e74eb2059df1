"""What `backup`, `restore` and the maker of a download print while they work."""

from contextlib import contextmanager
from queue import SimpleQueue

import pytest

from store_manager.maintenance.backups import downloads, fetching, restore_dialog
from store_manager.utils import progress


@pytest.fixture
def lines(monkeypatch):
    printed = SimpleQueue()
    monkeypatch.setattr(progress, "FIRST_LINE_AFTER_S", 0.001)
    monkeypatch.setattr(progress, "LINE_EVERY_S", 0.001)
    monkeypatch.setattr(progress.click, "echo", lambda text, err: err and printed.put(text))
    return printed


def test_a_log_gets_lines_while_a_step_is_silent(lines):
    with progress.showing_rows("tables") as report:
        first = lines.get(timeout=30)
        report("rows", 7800)
        while not (later := lines.get(timeout=30)).endswith("so far"):
            pass
    assert (first, later) == ("In progress: tables", "In progress: rows, 7,800 so far")


def test_a_restore_shows_that_it_reads_the_backup_except_during_a_question(monkeypatch):
    events = []

    @contextmanager
    def show(step):
        events.append(step)
        yield
        events.append("hidden")

    @contextmanager
    def fetch(_address, _settings, read_key, _choose):
        yield read_key()

    monkeypatch.setattr(restore_dialog, "showing_rows", show)
    monkeypatch.setattr(restore_dialog, "read_key", lambda _: events.append("question"))
    monkeypatch.setattr(fetching, "fetch", fetch)
    with restore_dialog.fetch("shop.backup.age", None, None, yes=True):
        assert events == ["reading the backup", "hidden", "question", "reading the backup", "hidden"]


def test_a_download_advances_inside_a_large_table_and_counts_each_table_once(capsys):
    report = downloads.Estimate(["stocks", "orders"]).report  # they weigh 20 and 80
    report("stocks", 0)
    report("orders", 0)
    report("orders", 1)
    report("orders", downloads.HALFWAY_ROWS)
    report("recent changes, round 1", 0)
    report("stocks", downloads.HALFWAY_ROWS)
    assert capsys.readouterr().out.split() == ["0%", "20%", "60%", "100%"]
