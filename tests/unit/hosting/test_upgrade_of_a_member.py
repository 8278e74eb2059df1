"""When `store-manager upgrade` refuses a new version on one of three machines, and when it takes one back."""

import sys
from contextlib import suppress
from unittest.mock import Mock

import click
import pytest

from store_manager import logs, machine_files, readiness
from store_manager.database import connections
from store_manager.errors import DatabaseUnavailable
from store_manager.hosting.high_availability.member_state import Membership
from store_manager.hosting.high_availability.rosters import Member, Roster
from store_manager.hosting.network import presence
from store_manager.hosting.node import downloads, parent_watch
from store_manager.hosting.system import version_switch
from store_manager.hosting.upgrade import self_upgrade, trial_run
from store_manager.schema import conversion
from store_manager.services.system.machine_states import GrowthStep

MEMBERS = tuple(Member(number, f"id{number}", f"host{number}", serial=number - 1) for number in (1, 2, 3))
NO_RESPONSE = DatabaseUnavailable("No Cassandra node responds")


@pytest.fixture
def download(tmp_path, monkeypatch):
    """Give a function that runs the step `download` on the first machine, and returns whether it has downloaded."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("LAB_HOME", str(tmp_path))
    monkeypatch.setattr(sys, "argv", ["upgrade_checks", "download"])
    monkeypatch.setattr(parent_watch, "die_with_parent", Mock())
    monkeypatch.setattr(logs, "configure", Mock())
    monkeypatch.setattr(connections, "connect", Mock())
    monkeypatch.setattr(downloads, "fetch", fetch := Mock())
    machine_files.SHOP.named(1).path.mkdir()

    def run(step=GrowthStep.READY, node_serial=0):
        Membership("id1", Roster(MEMBERS, step), "127.0.0.1", node_serial=node_serial).save()
        trial_run.main()
        return fetch.called

    return run


@pytest.mark.parametrize("node_serial", [0, None], ids=["with a node", "without a node"])
def test_shared_data_of_an_older_format_end_the_download_with_the_two_ways(download, monkeypatch, node_serial):
    monkeypatch.setattr(conversion, "is_needed", lambda _: True)
    with pytest.raises(SystemExit) as refused:
        download(node_serial=node_serial)
    assert refused.value.code == trial_run.TWO_WAYS


def test_shared_data_of_the_present_format_pass_the_download(download, monkeypatch):
    monkeypatch.setattr(conversion, "is_needed", lambda _: False)
    assert download()


def test_a_machine_that_waits_for_its_node_gets_its_java_with_the_upgrade(download):
    machine_files.SHOP.named(1).path.rmdir()
    assert download(GrowthStep.WAITING, node_serial=None)


def test_a_machine_that_has_only_invited_others_may_have_data_of_an_older_format(download, monkeypatch):
    monkeypatch.setattr(conversion, "is_needed", lambda _: True)
    assert download(GrowthStep.WAITING)


@pytest.mark.parametrize(("module", "name"), [(connections, "connect"), (conversion, "is_needed")])
def test_a_silent_database_ends_the_download_unless_the_machine_never_had_a_node(download, monkeypatch, module, name):
    monkeypatch.setattr(module, name, Mock(side_effect=NO_RESPONSE))
    with pytest.raises(SystemExit, match=r"(?s)does not say whether.*No Cassandra node responds"):
        download()
    assert download(node_serial=None)


@pytest.mark.parametrize(("status", "goes_back"), [(200, False), (500, True)])
def test_a_broken_page_takes_the_version_back_but_a_slow_one_does_not(tmp_path, monkeypatch, status, goes_back):
    def get_after_30_s(_settings, _path, timeout_s):
        return status if timeout_s > 30 else 0, b""

    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("LAB_HOME", str(tmp_path))
    for step in ("require_room", "_download", "await_pause", "_require_no_changes"):
        monkeypatch.setattr(self_upgrade, step, Mock())
    monkeypatch.setattr(version_switch, "switch", switch := Mock())
    monkeypatch.setattr(version_switch, "switch_back", switch_back := Mock())
    monkeypatch.setattr(readiness, "is_ready", lambda _: True)
    monkeypatch.setattr(presence, "_get", get_after_30_s)
    with version_switch.working_alone(), suppress(click.ClickException):
        self_upgrade._upgrade_one_of_several("next")
    assert (switch.called, switch_back.called) == (True, goes_back)
