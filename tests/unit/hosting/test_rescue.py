"""What `machines rescue` refuses, and what it advises. No node runs: the drill `growth_faults` rescues a real shop."""

import shutil
from dataclasses import asdict, replace
from datetime import datetime, timedelta
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from click.testing import CliRunner

from store_manager import machine_files
from store_manager.cli import main
from store_manager.dao import repairs as repair_rows
from store_manager.hosting.high_availability import member_state, peer_api
from store_manager.hosting.high_availability.cluster_view import Status
from store_manager.hosting.high_availability.rosters import Member, Roster
from store_manager.hosting.run import data_copies, local_nodes
from store_manager.hosting.setup import rescue
from store_manager.hosting.system import version_switch
from store_manager.maintenance.backups.generations import Generation
from store_manager.services.system.machine_states import GrowthStep
from store_manager.settings import Settings
from store_manager.settings.names import NAMES
from tests.support.plugins.skips import needs_linux

pytestmark = needs_linux

THREE = Roster(tuple(Member(one, f"id{one}", f"host{one}", one - 1, 6999 + one) for one in (1, 2, 3)), GrowthStep.READY)
WITHOUT_THIRD = THREE.with_new_node(GrowthStep.SURVIVORS, 3, "id4", "host4")
THIRD = member_state.Membership("id3", THREE, "127.0.108.3", {"id1": "127.0.108.1"}, node_serial=2)
ORDERS = Path(".lab/store-1/node1/data/store_manager/orders-1")
NOON = datetime.fromisoformat("2026-05-04T12:00:00")


@pytest.fixture(autouse=True)
def _survivor(tmp_path, monkeypatch):
    """Make this folder the third machine. The others are silent, and the owner presses Ctrl-C as the copy starts."""
    for name in (*NAMES, "LAB_HOME", "LAB_NETWORK"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(peer_api, "make_context", Mock())
    monkeypatch.setattr(peer_api, "call", Mock(side_effect=peer_api.MachineSilent("silent")))
    monkeypatch.setattr(local_nodes, "started", Mock(side_effect=KeyboardInterrupt))
    for folder in (ORDERS, Path("backups")):
        folder.mkdir(parents=True)
    Path(".env").write_text("BACKUP_TO=backups\n")
    THIRD.save()


def fail_to_rescue(file="shop.backup"):
    done = CliRunner().invoke(main, ["machines", "rescue", file])
    assert (done.exit_code, ORDERS.exists(), data_copies.find_trial().exists()) == (1, True, False)
    return done.output


def test_an_interrupted_rescue_leaves_no_copy_even_after_one_that_was_killed():
    (data_copies.find_trial() / "store-1").mkdir(parents=True)
    assert "Aborted" in fail_to_rescue()
    assert not Path("shop.backup").exists()


@pytest.mark.parametrize(
    ("changes", "reason"),
    [
        ({"roster": WITHOUT_THIRD}, "was replaced"),
        ({"roster": THREE.at(GrowthStep.FACTOR_2)}, "does not have all"),
        ({"roster": THREE.at(GrowthStep.STREAMING), "node_serial": None}, "does not have all"),
        ({"roster": THREE.at(GrowthStep.FACTOR_2), "machine_id": "id1", "node_serial": 0}, "store-manager backup"),
    ],
)
def test_a_machine_that_is_no_survivor_is_refused(changes, reason):
    replace(THIRD, **changes).save()
    assert reason in fail_to_rescue()


@pytest.mark.parametrize("is_member", [True, False])
def test_a_superseded_machine_is_refused(is_member):
    if not is_member:
        machine_files.MEMBERSHIP.path.unlink()
    machine_files.SUPERSEDED.path.touch()
    assert "restored on another machine" in fail_to_rescue()


@pytest.mark.parametrize(("repair", "is_complete"), [(None, False), (Mock(nodes=1), False), (Mock(nodes=3), True)])
def test_the_third_machine_has_all_rows_only_after_the_last_repair_of_the_growth(monkeypatch, repair, is_complete):
    monkeypatch.setattr(repair_rows, "find_repair", lambda _: repair)
    assert rescue.has_rows_from_before_growth(replace(THIRD, roster=THREE.at(GrowthStep.FACTOR_3))) is is_complete
    assert rescue.has_rows_from_before_growth(replace(THIRD, roster=THREE.at(GrowthStep.FACTOR_3), machine_id="id2"))


@pytest.mark.parametrize(
    ("roster", "can_sell", "said"),
    [(THREE, True, "still sells at"), (WITHOUT_THIRD, False, "was replaced"), (THREE, False, "Warning: the machine")],
)
def test_a_partner_that_responds_is_believed(monkeypatch, roster, can_sell, said):
    monkeypatch.setattr(peer_api, "call", lambda *_: asdict(Status("id1", "127.0.108.1", roster, can_sell=can_sell)))
    assert said in fail_to_rescue()
    assert local_nodes.started.called == said.startswith("Warning")


@pytest.mark.parametrize(
    ("file", "reason"),
    [
        ("backups/shop.backup", "another folder"),
        ("link/shop.backup", "another folder"),
        (".lab/shop.backup", "another folder"),
        ("s3://bucket/shop.backup", "no folder or bucket"),
        (".env", "exists"),
        ("unmounted/shop.backup", "can't be written"),
    ],
)
def test_the_file_must_be_new_and_outside_the_shops_folders(file, reason):
    Path("link").symlink_to("backups")
    assert reason in fail_to_rescue(file)


def test_a_full_disk_is_named_before_the_copy(monkeypatch):
    monkeypatch.setattr(shutil, "disk_usage", lambda _: SimpleNamespace(free=2**20))
    assert "MB free" in fail_to_rescue()


def test_two_rescues_do_not_run_at_once():
    with version_switch.working_alone():
        assert "another rescue" in fail_to_rescue()


@pytest.mark.parametrize(
    ("place", "hours", "said"),
    [
        ("backups", 1, "lacks everything after 2026-05-04 12:00:00 UTC"),
        ("backups", -1, "The last backup is newer than this file"),
        ("unmounted", 1, "may have made a later one"),
        (".lab", 1, "disk may be at another machine"),
        ("", 1, "in .lab/backups on each of the machines"),
    ],
)
def test_the_owner_learns_which_is_newer(place, hours, said):
    Path("backups/store_manager-2026-05-04T120000Z.backup.age").touch()
    written_until = NOON + timedelta(hours=hours)
    advice = rescue.compare_with_backups(Settings(backup_to=place), written_until, None, Generation())
    assert (said in advice.text, advice.restores_file) == (True, hours > 0)


def test_an_interim_increment_counts_as_the_last_backup():
    Path("backups/store_manager-2026-05-04T110000Z.backup.age").touch()
    Path("backups/store_manager-2026-05-04T123000Z.increment-0000.0001-of-2026-05-04T110000Z.age").touch()
    assert not rescue.compare_with_backups(Settings(backup_to="backups"), NOON, None, Generation()).restores_file


def test_the_owner_learns_of_a_restore_that_this_machine_has_missed():
    restored, settings = Generation("20260503T120000.000000"), Settings(backup_to="backups")
    Path("backups", restored.name_mark("store_manager")).touch()
    assert not rescue.compare_with_backups(settings, NOON, None, Generation()).restores_file
    assert rescue.compare_with_backups(settings, NOON, None, restored).restores_file
