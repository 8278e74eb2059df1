"""What the options of `store-manager backup` ask of a backup."""

from datetime import timedelta
from unittest.mock import Mock

import pytest
from click.testing import CliRunner

from store_manager.cli import backups as command
from store_manager.database import connections
from store_manager.maintenance.backups import files, saving
from store_manager.maintenance.backups.dated_backups import Retention
from store_manager.maintenance.backups.schedules import Schedule


@pytest.mark.parametrize(
    ("options", "retention"),
    [("", None), ("--keep 3", Retention(days=3))],
)
def test_old_backups_expire_only_as_the_options_say(tmp_path, monkeypatch, options, retention):
    saved = Mock(manifest=files.Manifest("store", "2026-01-01T00:00:00"), size_bytes=0, unsaved=())
    monkeypatch.setattr(connections, "connect", Mock())
    monkeypatch.setattr(saving, "save", save := Mock(return_value=saved))
    done = CliRunner().invoke(command.backup, [str(tmp_path), *options.split()], catch_exceptions=False)
    assert (done.exit_code, save.call_args.args[1].retention) == (0, retention)


def test_with_an_interval_the_command_keeps_backing_up_until_it_is_interrupted(tmp_path, monkeypatch):
    intervals = []
    monkeypatch.setattr(connections, "connect", lambda _: pytest.fail("it made a single backup"))
    monkeypatch.setattr(Schedule, "save_if_due", lambda schedule, _: intervals.append(schedule.interval))
    monkeypatch.setattr(Schedule, "follow_work", Mock(side_effect=[None, KeyboardInterrupt]))
    CliRunner().invoke(command.backup, [str(tmp_path), "--every-hours", "6"], catch_exceptions=False)
    assert intervals == [timedelta(hours=6)] * 2
