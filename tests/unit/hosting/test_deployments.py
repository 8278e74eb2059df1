"""Which deployment `store-manager run` chooses, and what each one decides."""

from contextlib import nullcontext
from dataclasses import replace
from unittest.mock import MagicMock, Mock

import click
import pytest

from store_manager.hosting.high_availability import member_state
from store_manager.hosting.high_availability.rosters import Member, Roster
from store_manager.hosting.network import presence
from store_manager.hosting.node.errors import MachineStopped
from store_manager.hosting.run import clock_guard, deployments, member_node, startup
from store_manager.hosting.run.deployments import ExternalCluster, LocalNodes, MemberMachine, SingleMachine
from store_manager.schema.errors import MigrationChanged, NodeAway
from store_manager.services.system import upgrades
from store_manager.services.system.machine_states import GrowthStep
from store_manager.settings import Settings

MEMBERS = tuple(Member(number, f"id{number}", f"host{number}", serial=number - 1) for number in (1, 2, 3))


@pytest.fixture(autouse=True)
def _empty_folder(tmp_path, monkeypatch):
    monkeypatch.setenv("LAB_HOME", str(tmp_path))
    monkeypatch.setenv("CASSANDRA_HOSTS", "")


def grow(step, machines=3):
    """Make this the first machine of a shop whose growth has reached a step."""
    member_state.Membership("id1", Roster(MEMBERS[:machines], step), "127.0.0.1", node_serial=0).save()


@pytest.fixture
def start(monkeypatch):
    """Sync a store, without a database. Return what was done to it."""
    steps = MagicMock()
    for name in ("connections", "sync", "restoring", "restore_dialog"):
        monkeypatch.setattr(startup, name, getattr(steps, name))
    for name in ("first_start", "currency_changes", "regions", "fences", "replication"):
        monkeypatch.setattr(deployments, name, getattr(steps, name))
    steps.fences.REMINDER = "Finish the upgrade."
    monkeypatch.setattr(upgrades, "read", lambda: False)

    def sync(deployment, *, is_new, **settings):
        steps.reset_mock()
        steps.sync.return_value = Mock(was_empty=is_new, left=())
        startup.sync_schema(deployment, replace(Settings(), **settings))
        return steps

    return sync


@pytest.mark.parametrize(
    ("hosts", "nodes", "is_member", "chosen"),
    [
        ("", 1, False, SingleMachine),
        ("", 3, False, LocalNodes),
        ("", 1, True, MemberMachine),
        ("", 3, True, LocalNodes),
        ("127.0.0.9", 1, False, ExternalCluster),
        ("127.0.0.9", 1, True, ExternalCluster),
    ],
)
def test_the_environment_the_nodes_and_the_membership_choose(monkeypatch, hosts, nodes, is_member, chosen):
    monkeypatch.setenv("CASSANDRA_HOSTS", hosts)
    if is_member:
        grow(GrowthStep.WAITING, machines=1)
    assert type(deployments.choose(nodes)) is chosen


@pytest.mark.parametrize(
    ("deployment", "address", "loads"),
    [(SingleMachine(), "", 1), (LocalNodes(3), "", 1), (SingleMachine(), "shop.local", 0), (ExternalCluster(), "", 0)],
)
def test_sample_data_go_only_into_local_nodes_that_are_no_real_shop(start, deployment, address, loads):
    assert start(deployment, is_new=True, store_address=address).first_start.load.call_count == loads
    assert not start(deployment, is_new=False).first_start.load.called


@pytest.mark.parametrize(("deployment", "changes"), [(LocalNodes(2), 1), (ExternalCluster(), 0)])
def test_only_local_nodes_get_their_system_keyspaces_replicated(start, deployment, changes):
    steps = start(deployment, is_new=True, cassandra_hosts=("127.0.0.1", "127.0.0.2"))
    assert steps.replication.apply.call_count == changes


@pytest.mark.parametrize(
    ("deployment", "is_alone"), [(SingleMachine(), True), (LocalNodes(3), True), (ExternalCluster(), False)]
)
def test_only_a_store_without_other_servers_finishes_its_upgrade(start, capsys, deployment, is_alone):
    steps = start(deployment, is_new=False)
    startup.restore_shop(deployment, Settings(), MagicMock(), (), (), keep_keys=False)
    assert steps.sync.call_args.kwargs["options"].servers_stopped is is_alone
    assert steps.restoring.Restore.call_args.kwargs["servers_stopped"] is is_alone
    assert steps.fences.finish_upgrade.called is is_alone
    assert ("Finish the upgrade." in capsys.readouterr().err) is not is_alone


def test_a_member_stops_acting_alone_when_its_shop_grows_while_it_runs(start, monkeypatch):
    watch, heartbeat = Mock(), Mock()
    monkeypatch.setattr(clock_guard, "watched", lambda *_, **__: nullcontext(watch))
    monkeypatch.setattr(member_node, "exchanging_heartbeats", lambda *_: nullcontext(heartbeat))
    monkeypatch.setattr(presence, "on_network", lambda settings, _: nullcontext(settings))
    grow(GrowthStep.WAITING, machines=1)
    member = deployments.choose(1)

    def observe():
        finishes_upgrade = start(member, is_new=False).fences.finish_upgrade.called
        return {"finishes": finishes_upgrade, "shares": member.shares_backups(), "clock": member.find_clock_watch()}

    with member.monitoring(Settings()):
        assert observe() == {"finishes": True, "shares": False, "clock": watch}
        grow(GrowthStep.JOINING)
        assert observe() == {"finishes": True, "shares": False, "clock": None}
        grow(GrowthStep.READY)
        assert observe() == {"finishes": False, "shares": True, "clock": None}
        for leads in (True, False):
            heartbeat.view.return_value.audits = leads
            assert member.is_auditor() is leads


def test_only_a_member_of_a_grown_shop_serves_a_schema_that_it_may_not_change(capsys):
    newer, away = MigrationChanged("A newer version ran."), NodeAway("A node is down.")
    grow(GrowthStep.WAITING, machines=1)
    for deployment in (ExternalCluster(), LocalNodes(3), SingleMachine(), MemberMachine()):
        with pytest.raises(MigrationChanged):
            deployment.handle_refused_sync(newer)
    grow(GrowthStep.READY)
    MemberMachine().handle_refused_sync(newer)
    assert "serves without changing the shop's tables. A newer version ran." in capsys.readouterr().err
    with pytest.raises(MachineStopped, match="needs all machines"):
        MemberMachine().handle_refused_sync(away)


@pytest.mark.parametrize("nodes", [1, 3])
def test_the_folder_of_a_member_is_restored_only_by_the_setup(nodes):
    deployments.choose(nodes).require_restorable()
    grow(GrowthStep.READY)
    with pytest.raises(click.UsageError, match="setup --restore"):
        startup.run(nodes, "backup.tar", die_with_parent=False)
