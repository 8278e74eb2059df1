"""Which restore begins a generation, which machine then stops, and what a trial leaves alone."""

import os
from dataclasses import replace
from datetime import timedelta
from pathlib import Path
from unittest.mock import Mock

import click
import pytest
from click.testing import CliRunner

from store_manager import clocks, machine_files
from store_manager.cli import main
from store_manager.database import connections
from store_manager.hosting.errors import DeploymentInvalid
from store_manager.hosting.high_availability import discovery, member_state
from store_manager.hosting.network import owner_links
from store_manager.hosting.run import startup
from store_manager.hosting.run.deployments import LocalNodes
from store_manager.hosting.setup import launcher
from store_manager.maintenance.backups import dated_backups, generations, marks, storages, ways_back
from store_manager.services.events import http_sender
from store_manager.services.system import alarms
from store_manager.settings import load, trials
from store_manager.utils import prompts
from tests.support.plugins.skips import needs_linux
from tests.unit.hosting.test_setup import QUIET, folder, read_files, set_up  # noqa: F401 - the fixture
from tests.unit.hosting.test_setup_backups import disk, lost  # noqa: F401 - the fixtures

pytestmark = needs_linux
FUTURE = "20900101T000000.000000"


def type_command(*arguments, typed=None):
    return CliRunner().invoke(main, arguments, input=typed)


@pytest.fixture
def backups(disk):  # noqa: F811
    return disk


@pytest.fixture
def restore(lost, backups, monkeypatch):  # noqa: F811
    monkeypatch.setattr(owner_links, "create", lambda _: "the link")
    return lambda *more, source=backups, typed=None: set_up("--restore", source, "--key", lost[2], *more, typed=typed)


def test_a_damaged_mark_is_written_again(tmp_path):
    generation, storage = generations.Generation(FUTURE, ("shop-2026-05-04T120000Z.backup",)), storages.Folder(tmp_path)
    (mark := tmp_path / generation.name_mark("shop")).write_text("junk")
    marks.mark_generation(storage, [mark.name], "shop", generation)
    assert generations.Generation.parse(mark.read_text()) == generation


@pytest.mark.parametrize("is_copy", [False, True], ids=["the folder", "a file elsewhere"])
def test_a_restore_begins_a_generation_above_all_in_the_storage(restore, backups, tmp_path, monkeypatch, is_copy):
    monkeypatch.setattr(startup, "restore_shop", lambda *_, **__: Path(".lab/store-1").mkdir())
    (backups / f"store_manager.generation-{FUTURE}").touch()
    (tmp_path / "copy").hardlink_to(next(backups.glob("*.age")))
    done = restore("--backup-to", backups, *QUIET, source=tmp_path / "copy") if is_copy else restore(*QUIET)
    assert done.exit_code == 0, done.output
    assert generations.find_unrecorded().id > FUTURE
    assert machine_files.RESTORED_AT.find() > "2090"


def test_an_unreachable_storage_and_a_failed_audit_do_not_prevent_the_generation(restore, backups, monkeypatch):
    Path(".env").write_text(f"BACKUP_TO={backups.with_name('burnt')}\n")
    monkeypatch.setattr(startup, "restore_shop", Mock(side_effect=click.ClickException("The audit found errors")))
    assert "only this machine's clock" in restore(*QUIET, source=next(backups.glob("*.age"))).output
    assert generations.find_unrecorded().id


def test_two_restores_that_see_the_same_storage_get_different_generations(monkeypatch):
    ids = set()
    for home in "abc":
        monkeypatch.setenv("LAB_HOME", home)
        generations.begin("shop", [f"shop.generation-{FUTURE}"])
        ids.add(generations.find_unrecorded().id)
    assert len(ids) > 1


@pytest.mark.parametrize("mark", [None, b"", b"\xff\0 junk", FUTURE.encode()])
def test_only_a_person_chooses_between_generations(restore, backups, monkeypatch, mark):
    monkeypatch.setattr(prompts, "has_terminal", lambda: True)
    monkeypatch.setattr(startup, "restore_shop", restore_shop := Mock())
    old = next(backups.glob("*.age"))
    new = backups / f"{dated_backups.name_of('store_manager', clocks.now() - timedelta(hours=2), (), FUTURE)}.age"
    new.hardlink_to(old)
    if mark is not None:
        (backups / f"store_manager.generation-{FUTURE}").write_bytes(mark)
    for done in (restore(*QUIET), type_command("restore", str(backups), "--yes")):
        assert (done.exit_code, str(old) in done.output, str(new) in done.output) == (1, True, True)
    assert read_files(Path.cwd()) == {}
    assert restore("--no-trial", "--no-autostart", typed="\n3\n2\n").exit_code == 0
    assert restore_shop.call_args.args[2].address == str(old)


def test_a_terminal_asks_for_a_trial_which_gets_no_unit(restore, monkeypatch):
    monkeypatch.setattr(prompts, "has_terminal", lambda: True)
    monkeypatch.setattr(launcher.Store, "start_child", start := Mock())
    monkeypatch.setattr(launcher, "started", Mock(side_effect=AssertionError))
    monkeypatch.setattr(owner_links, "create", lambda _: "a working link" if start.called else "an early link")
    done = restore(typed="\ny\n")
    assert (done.exit_code, trials.is_here()) == (0, True)
    assert ("a working link" in done.output, "an early link" in done.output) == (True, False)
    assert restore("--no-autostart", typed="n\n").exit_code == 0
    assert (trials.is_here(), load().store_address) == (False, "lea.local")


def test_a_trial_reaches_nothing_of_the_shop_even_with_its_settings(restore, backups, tmp_path):
    before = read_files(backups)
    assert "the link" in restore("--trial", *QUIET).output
    assert (os.listdir(".lab"), load().is_local) == (["restore-trial"], True)  # noqa: PTH208
    Path(".env").write_text((tmp_path / "shop/.env").read_text() + "SMTP_HOST=127.0.0.1\n")
    assert not any((load().store_address, load().backup_to, load().smtp_host, load().printers))
    assert "sends nothing" in http_sender.post(None, None, ()).reason
    assert "makes no backup" in type_command("backup", str(backups)).output
    assert "can't become a shop" in set_up("--name", "Léa", *QUIET).output
    assert read_files(backups) == before
    type_command("reset")
    assert not trials.is_here()


def test_a_trial_never_replaces_a_shop_and_ignores_no_option(restore):
    assert "Leave those options out" in restore("--trial", "--name", "Léa", *QUIET).output
    Path(".env").write_text("CASSANDRA_HOSTS=127.0.0.9\n")
    assert "names a shop's database" in restore("--trial", *QUIET).output
    Path(".env").unlink()
    Path(".lab/store-1").mkdir(parents=True)
    assert "This folder has a shop" in restore("--trial", *QUIET).output
    assert not trials.is_here()


@pytest.fixture
def hear():
    """Set up a shop. Give a function by which it hears another machine, and which tells whether it then stops."""
    set_up("--name", "Other", *QUIET)
    set_up("--name", "Léa", *QUIET)

    def hear(restored_at, machine_id="stranger", shop="lea.local"):
        other, responder, stop = discovery.Discovery(replace(load(), store_address=shop), None), Mock(), Mock()
        other._id, other._announced_at = machine_id, restored_at
        other.announce(responder, ("127.0.0.1",))
        own = discovery.Discovery(load(), None, stop)
        own._pass_on(responder.register_service.call_args.args[0])
        own.look_around()
        return stop.called

    return hear


def test_a_single_machine_stops_only_for_a_later_restore_that_its_root_has_signed(hear):
    machine_files.RESTORED_AT.write("2026-06-01T00:00:00")  # as version 1.3.0 left it
    assert not any(map(hear, ("", "2026-01-01T00:00:00", "2026-06-01T00:00:00")))
    with pytest.raises(discovery.InvalidSignature):
        hear("2090-01-01T00:00:00", shop="other.local")
    assert member_state.describe_supersession() is None
    assert hear("2026-07-01T00:00:00")
    with pytest.raises(DeploymentInvalid, match="machines resume"), discovery.stopping_if_superseded(load(), Mock()):
        pytest.fail("it has started")


def test_a_superseded_machine_resumes_above_the_restore_that_stopped_it(hear, monkeypatch):
    assert "Nothing was changed" in type_command("machines", "resume", "--yes").output
    assert hear("2090-01-01T00:00:00")
    machine_files.ALARM.named("DATA_DAMAGED").write("")
    assert "no sound data" in type_command("machines", "resume", "--yes").output
    alarms.discard("DATA_DAMAGED")
    assert type_command("machines", "resume", typed="n\n").exit_code == 1
    machine_files.SHOP.named(1).path.mkdir(exist_ok=True)
    assert type_command("machines", "resume", "--yes", "--keep-keys").exit_code == 0
    monkeypatch.setattr(connections, "connect", Mock())
    monkeypatch.setattr(ways_back, "make_safe", step := Mock(side_effect=[InterruptedError, []]))
    with pytest.raises(InterruptedError):
        LocalNodes(1).prepare_to_serve(load())
    for _ in range(2):  # the next start repeats the step, and the one after it does not
        LocalNodes(1).prepare_to_serve(load())
    assert [call.kwargs for call in step.call_args_list] == [{"keep_keys": True}] * 2
    assert (hear("2090-01-01T00:00:00"), member_state.describe_supersession()) == (False, None)
    assert generations.find_unrecorded().id > FUTURE


def test_a_member_follows_the_machine_of_its_roster_that_was_resumed(hear):
    member_state.found("127.0.0.1")
    of_roster = member_state.find().machine_id
    hear("2026-07-01T00:00:00")
    hear("2026-06-01T00:00:00", of_roster)
    assert member_state.find().retirement
    hear("2026-08-01T00:00:00", of_roster)
    hear("2026-07-01T00:00:00")
    assert member_state.find().retirement is None
