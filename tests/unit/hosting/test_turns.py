"""When one of three machines may stop."""

from contextlib import nullcontext
from unittest.mock import Mock

import click
import pytest

from store_manager.dao import leases as lease_rows
from store_manager.database import connections
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown
from store_manager.hosting.high_availability.member_state import Membership
from store_manager.hosting.high_availability.rosters import Member, Roster
from store_manager.hosting.run import turns
from store_manager.hosting.setup import launcher
from store_manager.hosting.system import systemd, version_switch
from store_manager.hosting.upgrade import self_upgrade
from store_manager.services.system import machine_states
from store_manager.services.system.machine_states import GrowthStep, Machine, Machines
from store_manager.settings import Settings

NAMES = {1: "till", 2: "office", 3: "attic"}


def describe(down=(), answering_nodes=3):
    members = [Machine(number, name, "", name not in down) for number, name in NAMES.items()]
    return Machines(members, GrowthStep.READY, answering_nodes=answering_nodes)


@pytest.mark.parametrize(
    ("down", "answering_nodes", "cause"),
    [
        pytest.param([], 3, None, id="all work"),
        pytest.param(["attic"], 2, "Machine 3 (attic) does not work", id="another is off"),
        pytest.param(["attic"], 3, "Machine 3 (attic) does not work", id="another is still starting"),
        pytest.param([], 2, "The database of another machine", id="another has stopped a moment ago"),
        pytest.param(["office", "attic"], 3, "Machine 2 (office) does not work and Machine 3", id="it sells alone"),
        pytest.param(["office", "attic"], 1, None, id="both others are off"),
        pytest.param(["till"], 2, None, id="it is the broken one"),
        pytest.param(["till", "attic"], 3, None, id="two are broken, and all nodes run"),
        pytest.param(["till", "attic"], 2, "Machine 3 (attic)", id="it is broken, but the shop needs its node"),
        pytest.param(["till", "office", "attic"], 2, None, id="all are broken"),
    ],
)
def test_the_till_is_needed_only_if_its_stop_would_end_the_selling(down, answering_nodes, cause):
    need = turns.find_need(describe(down, answering_nodes), 1)
    assert need.startswith(cause) if cause else need is None


@pytest.fixture
def database(tmp_path, monkeypatch):
    """This machine is the till of a shop that sells. The three nodes respond, and the lease is free."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("LAB_HOME", str(tmp_path))
    members = tuple(Member(number, name, name, number) for number, name in NAMES.items())
    Membership("till", Roster(members, GrowthStep.READY), "127.0.0.1", node_serial=1).save()
    machine_states.save(describe())
    database = Mock()
    database.health().nodes = [Mock(schema_version="a") for _ in NAMES]
    monkeypatch.setattr(connections, "connect", lambda _: database)
    for name in ("acquire", "extend", "release"):
        monkeypatch.setattr(lease_rows, name, Mock(return_value=True))
    monkeypatch.setattr(version_switch, "is_store_running", lambda: True)
    monkeypatch.setattr(turns, "_has_responsive_node", lambda: True)
    return database


def ask():
    with turns.taking_turn(Settings()) as turn:
        return turn


def test_the_nodes_are_asked_because_the_heartbeats_may_be_behind(database):
    assert ask() == turns.Turn()
    database.health().nodes[2].schema_version = None
    assert "The database of another machine" in ask().need


@pytest.mark.usefixtures("database")
@pytest.mark.parametrize("error", [OutcomeUnknown, DatabaseUnavailable])
def test_a_machine_that_can_t_tell_who_has_won_the_turn_goes_only_if_it_is_broken(error):
    lease_rows.acquire.side_effect = error("planted")
    assert "did not say whether another machine" in ask().need
    machine_states.save(describe(down=["till"]))
    assert ask() == turns.Turn(need=None, has_quorum=False)


@pytest.mark.usefixtures("database")
def test_a_machine_whose_node_is_dead_may_restart_whatever_the_others_do(monkeypatch):
    machine_states.save(describe(down=["attic"]))
    assert ask().need
    monkeypatch.setattr(turns, "_has_responsive_node", lambda: False)
    assert ask().need is None


@pytest.mark.parametrize(("silent_nodes", "refusal"), [(1, "Upgrade when one machine may fail"), (2, "must sell")])
def test_an_upgrade_asks_in_the_same_way_and_also_needs_a_quorum(database, monkeypatch, silent_nodes, refusal):
    monkeypatch.setattr(self_upgrade.logs, "configure", Mock())
    with self_upgrade._taking_turn(Settings()):
        assert lease_rows.acquire.called
    for node in database.health().nodes[:silent_nodes]:
        node.schema_version = None
    with pytest.raises(click.ClickException, match=refusal), self_upgrade._taking_turn(Settings()):
        pass


@pytest.mark.usefixtures("database")
def test_the_setup_restarts_in_its_turn_and_keeps_the_turn_until_the_store_is_ready(monkeypatch):
    store = launcher.Store(1)
    was_released = []
    monkeypatch.setattr(store, "is_up_to_date", lambda: False)
    monkeypatch.setattr(store, "is_running", lambda: True)
    monkeypatch.setattr(store, "_start_unit", restart := Mock())
    monkeypatch.setattr(store, "_await_ready", lambda: was_released.append(lease_rows.release.called))
    monkeypatch.setattr(systemd, "is_active_for", lambda _: True)
    monkeypatch.setattr(systemd, "install_inhibitor", Mock())
    monkeypatch.setattr(launcher, "showing_steps", nullcontext)

    machine_states.save(describe(down=["attic"]))
    with pytest.raises(click.ClickException, match=r"The settings are saved\. Machine 3"):
        store.start(renews_unit=True)
    machine_states.save(describe())
    lease_rows.acquire.return_value = False
    with pytest.raises(click.ClickException, match="Another machine"):
        store.start(renews_unit=True)
    assert not restart.called

    lease_rows.acquire.return_value = True
    lease_rows.release.reset_mock()
    store.start(renews_unit=True)
    assert (restart.called, was_released, lease_rows.release.called) == (True, [False], True)
