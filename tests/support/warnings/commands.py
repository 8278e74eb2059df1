"""What commands print as warnings, also about the settings and the schema."""

import errno
from contextlib import nullcontext
from pathlib import Path
from unittest.mock import MagicMock, Mock

import click
import pytest
from click.testing import CliRunner

from store_manager import clocks, log_outages, logs, machine_files, readiness
from store_manager.cli import backups as backup_command
from store_manager.cli import main
from store_manager.cli import restore as restore_command
from store_manager.cli import schema as schema_command
from store_manager.database import connections
from store_manager.hosting.care import phases, removal
from store_manager.hosting.compose import machine_folders
from store_manager.hosting.errors import DeploymentInvalid
from store_manager.hosting.high_availability import heartbeat, member_state, peer_api
from store_manager.hosting.high_availability.cluster_view import Status
from store_manager.hosting.lab import clusters
from store_manager.hosting.network import (
    first_page_server,
    host_names,
    mdns,
    ports,
    presence,
    root_certificate,
    shop_certificates,
    short_address,
)
from store_manager.hosting.node import parent_watch
from store_manager.hosting.run import (
    clock_guard,
    default_backups,
    deployments,
    local_nodes,
    scheduled_audits,
    scheduled_backups,
    startup,
)
from store_manager.hosting.server import memory
from store_manager.hosting.setup import (
    backup_step,
    disk_step,
    folder_access,
    invitations,
    machine_checks,
    rescue,
    restore_step,
    wizard,
)
from store_manager.hosting.system import background_tasks, backup_identity, clock_monitor, systemd, version_switch
from store_manager.hosting.upgrade import self_rollback
from store_manager.maintenance.backups import (
    disk_marker,
    ending_lists,
    generations,
    key_confirmations,
    last_replica,
    saving,
    snapshots,
    storages,
)
from store_manager.maintenance.node_files import commit_logs
from store_manager.schema import comparisons, own_tables, replications, table_options, unlisted_models, user_types
from store_manager.services.system import backup_keys, backup_records
from store_manager.services.system.machine_states import GrowthStep
from store_manager.settings import Settings, load, trials
from store_manager.utils import journald
from tests.support.warnings import produces

MANAGED = Settings(store_address="shop.local")


def refuse(*_, **__):
    raise DeploymentInvalid("Planted")


def stub(monkeypatch, owner, **results):
    """Let each of these functions return its result."""
    for name, result in results.items():
        monkeypatch.setattr(owner, name, MagicMock(return_value=result))


# Settings


@produces(
    "Warning: Line 2 of DIR/.env does not set LOG_LEVEL: write it as LOG_LEVEL=value",
    "Warning: HTTP_PROT in the file .env is not a setting of the store, and is ignored.",
    "Warning: CASSANDRA_KEYSPCE in the environment is not a setting of the store, and is ignored. Did you mean "
    "CASSANDRA_KEYSPACE?",
    "Warning: CASSANDRA_HOST in the file .env is not a setting of the store, and is ignored. "
    "Did you mean CASSANDRA_HOSTS?",
    relayed_by=load,
)
def misspelt_settings(monkeypatch):
    Path(".env").write_text("HTTP_PROT=5001\nLOG_LEVEL: DEBUG\nCASSANDRA_HOST=db\n")
    monkeypatch.setenv("CASSANDRA_KEYSPCE", "shop")
    load()


@produces("Warning: This store is the trial of a restore, so it does not use BACKUP_TO.")
def a_trial_with_the_shops_backups(monkeypatch):
    stub(monkeypatch, trials, is_here=True)
    Path(".env").write_text("BACKUP_TO=/mnt/backups\n")
    load()


# The schema


@produces("Warning: It has one replica", relayed_by=schema_command._connected)
def a_schema_command_on_one_node(monkeypatch):
    database = MagicMock(warnings=lambda _: ["It has one replica"])
    stub(monkeypatch, schema_command, open_database=database)
    stub(monkeypatch, logs, configure=None)
    with schema_command._connected():
        pass


@produces(
    "Warning: store_manager.models.gone can't be imported, so a sync ignores its Models: ModuleNotFoundError: No "
    "module named 'store_manager.models.gone'",
    "Warning: A sync ignores the Model Repair of store_manager.models.repairs. List it in MODELS, in "
    "store_manager/models/__init__.py",
    relayed_by=schema_command._warn_of_unlisted_models,
)
def models_that_a_sync_ignores(monkeypatch):
    files = [Mock(), Mock()]
    files[0].name, files[1].name = "store_manager.models.gone", "store_manager.models.repairs"
    stub(monkeypatch, unlisted_models, walk_packages=files, _is_missing=True)
    schema_command._warn_of_unlisted_models()


@produces(
    "Table aisles was made by something else: its id is 7, not the one that a sync derives from the name. It works "
    "like any other table, and no statement changes an id",
    "Table aisles has an option that no Model declares: crc_check_chance from 0.5 to 1.0, the default; "
    "Cassandra 4.1 ignores "
    "a statement that changes only this option of a table",
    "Table aisles has triggers, which no Model declares: audit",
    "Keyspace shop has the function twice(int), which no Model can declare",
    "Type address has the field floor, which Address does not declare; no statement drops it",
)
def what_no_model_declares(monkeypatch):
    table = Mock()
    table.name = "aisles"
    option = MagicMock()
    option.name, option.__str__.return_value = table_options.IGNORED_ALONE, "crc_check_chance from 0.5 to 1.0"
    stub(monkeypatch, table_options, find_undeclared=[option])
    yield from comparisons._remark_on_table("shop", table, Mock(id=7, metadata=Mock(triggers=["audit"])))
    keyspace = Mock(functions=["twice(int)"], aggregates=[])
    keyspace.name = "shop"
    yield from comparisons._remark_on_functions(Mock(metadata=keyspace))
    stub(monkeypatch, user_types, _fields_of=["street"])
    yield from user_types.remark_on_types(
        {"address": type("Address", (), {})}, {"address": Mock(field_names=["floor"])}
    )


@produces(
    "Keyspace shop has 1 of 3 replicas (CASSANDRA_REPLICATION_FACTOR), because dc1 has 1 node(s): plan again when "
    "there are more",
    "Keyspace shop has 3 replicas in data centre dc2 too, which has no node: the next change of replication drops them",
)
def replicas_that_are_missing_or_elsewhere():
    settings, topology = Settings(cassandra_datacenter="dc1", cassandra_replication_factor=3), Mock(nodes={"dc1": 1})
    factors = {"dc1": 1, "dc2": 3}
    yield from replications._remark_on_few_nodes("shop", factors, settings, topology)
    yield from replications._remark_on_other_data_centres("shop", factors, settings, topology)


# Backups


@produces("Warning: shop.backup is damaged. So this backup is a full one. Check the disk.")
def a_backup_after_a_damaged_one():
    saved = Mock(manifest=Mock(rows=1), size_bytes=1, damage="shop.backup is damaged", unsaved=[])
    backup_command._describe(saved)


@produces("Warning: DIR is on the store's own disk, so its backups would be lost with it.")
def backups_on_the_own_disk(tmp_path):
    disk_marker.accept(storages.Folder(tmp_path), click.echo)


@produces("Warning: the backup will lack the shop's certificate. Planted")
def a_backup_without_the_certificate(monkeypatch):
    monkeypatch.setattr(shop_certificates, "read_root", refuse)
    backup_identity.attach(Mock(), MANAGED)


@produces("Warning: the backup failed. Planted. Correct that, then run the setup again.")
def a_first_backup_that_fails(monkeypatch):
    monkeypatch.setattr(connections, "connect", refuse)
    backup_step.try_backup(MANAGED, Mock())


@produces("Warning: Planted. So only this machine's clock dates the new generation.")
def a_restore_that_can_t_list_the_backups(monkeypatch):
    monkeypatch.setattr(storages, "open_storage", refuse)
    restore_step.list_backup_files(Settings(backup_to="/mnt/backups"))


@produces(
    "Warning: a desktop has mounted /media/ann/backups. After a reboot, no backup is made until somebody logs in. "
    "To mend that, change where backups go, and choose that disk.",
    "Warning: the shop can't back up there. Planted",
)
def a_disk_that_a_desktop_has_mounted_for_another_user(monkeypatch):
    stub(monkeypatch, disk_step, _find_desktop_disk=Mock())
    stub(monkeypatch, disk_marker, is_at_hand=True)
    monkeypatch.setattr(folder_access, "offer_ownership", refuse)
    disk_step.look_after(Mock(), "/media/ann/backups")
    disk_step._open_backups(Mock(), Path.cwd(), is_trial=False)


@produces("Warning: Planted", relayed_by=disk_step.look_after)
def a_folder_that_can_t_be_handed_over(monkeypatch):
    stub(monkeypatch, disk_step, _find_desktop_disk=None)
    stub(monkeypatch, disk_marker, is_at_hand=True)
    monkeypatch.setattr(folder_access, "offer_ownership", refuse)
    disk_step.look_after(Mock(), "/mnt/backups")


@produces("This store is too old for a backup, so it is upgraded without one.")
def a_store_that_is_too_old_for_a_backup(monkeypatch):
    stub(monkeypatch, connections, connect=Mock())
    stub(monkeypatch, own_tables, is_keyspace_empty=False)
    stub(monkeypatch, saving, is_possible=False)
    scheduled_backups.save_before_upgrade(Mock(), MANAGED)


# The setup and the network


@produces(
    "Warning: no time service was found, so the clock and the times of sales will drift. Run `sudo apt-get install "
    "systemd-timesyncd`, then `sudo timedatectl set-ntp true`.",
    "Warning: the disk of DIR/.lab needs 200 ms to make a write safe, so each sale would wait 4.4 s. Put the store "
    "on an SSD. If the disk is only busy now, run the setup again later.",
)
def a_machine_without_a_time_service_and_with_a_slow_disk(monkeypatch):
    stub(monkeypatch, clock_monitor, has_time_service=False)
    stub(monkeypatch, local_nodes, are_used=True)
    stub(monkeypatch, machine_checks, measure_flush_s=0.2)
    machine_checks.warn()


@produces(
    "Warning: another program uses port 80. So the name alone does not lead to the shop: devices need "
    "https://shop.local:5000/ in full.",
    "Warning: the running store does not have port 80. So the name alone does not lead to the shop: devices need "
    "https://shop.local:5000/ in full. `make restart` tries that port again.",
)
def a_short_address_whose_port_is_taken(monkeypatch):
    stub(monkeypatch, ports, has_listener=True)
    short_address.choose(MANAGED)
    stub(monkeypatch, short_address, is_wanted=True, is_served=False)
    wizard._tell_short_address(MANAGED)


@produces(
    "Warning: another program uses port 80. So the name alone does not lead to the shop: devices need "
    "https://shop.local:5000/ in full.",
    relayed_by=first_page_server.serving,
)
def a_short_address_that_can_t_listen(monkeypatch):
    stub(monkeypatch, short_address, is_wanted=True)
    stub(monkeypatch, first_page_server, create_app=None)
    taken = OSError(errno.EADDRINUSE, "Address already in use")
    monkeypatch.setattr(first_page_server, "_listening", Mock(side_effect=[nullcontext(), taken]))
    with first_page_server.serving(MANAGED, Mock()):
        pass


@produces(
    "Warning: this machine's clock says 1970-01-01, which is before the shop was set up. Set the clock, or sales "
    "get a wrong date.",
    "Warning: this machine does not have the address 192.0.2.20, so devices can't reach the store. Give it back to "
    "this machine in your router.",
)
def a_machine_with_an_old_date_and_another_address(monkeypatch):
    unset = clocks.system_time().replace(1970, 1, 1)
    stub(monkeypatch, clocks, system_time=unset)
    stub(monkeypatch, shop_certificates, read_root=Mock(), is_clock_behind=True)
    stub(monkeypatch, host_names, is_foreign=True)
    monkeypatch.setattr(shop_certificates, "renew", refuse)  # the start ends here, before it listens
    with pytest.raises(DeploymentInvalid), presence.on_network(Settings(store_address="192.0.2.20")):
        pass


@produces("Warning: the certificate can't be renewed. Planted")
def a_certificate_that_can_t_be_renewed(monkeypatch):
    one_round = Mock(wait=Mock(side_effect=[False, True]))
    in_this_thread = Mock(Event=lambda: one_round, Thread=lambda target, **_: Mock(start=target))
    monkeypatch.setattr(presence, "threading", in_this_thread)
    monkeypatch.setattr(shop_certificates, "renew", refuse)
    with presence._renewing(MANAGED):
        pass


@produces("Warning: devices may not find shop.local: no network. The store keeps trying.")
def a_name_that_can_t_be_announced():
    mdns._Announcer._warn(Mock(_warned=set(), _risk="devices may not find shop.local"), "no network")


@produces(
    "Warning: 198.51.100.20 is outside 192.0.2.0/24, where the machines are. Clients can reach it only if the "
    "machines' subnet includes it. If it does not, delete machines and start again."
)
def a_floating_address_in_another_subnet(monkeypatch):
    stub(monkeypatch, machine_folders, create=Mock())
    arguments = "machines create 192.0.2.21 192.0.2.22 192.0.2.23 --shop-address 198.51.100.20"
    return CliRunner().invoke(main, arguments).output.splitlines()


@produces("Warning: this root can vouch for any website. See docs/how-to/upgrade-an-older-version.md.")
def a_root_certificate_without_limits(monkeypatch):
    stub(monkeypatch, root_certificate, provide=(Mock(), False), is_limited_to=False)
    return CliRunner().invoke(main, "machines root-certificate 192.0.2.20 .").output.splitlines()


# A store that runs


@produces(
    "Warning: The store's systemd unit is from an older version. Run `make setup` again to renew it.",
    relayed_by=startup.run,
)
def a_unit_of_an_older_version(monkeypatch):
    stub(monkeypatch, systemd, is_outdated=True)
    stub(monkeypatch, memory, return_large_blocks=None)
    stub(monkeypatch, parent_watch, hang_up_with_terminal=None)
    monkeypatch.setenv("STORE_ADDRESS", "shop.local")
    monkeypatch.setattr(Settings, "check_certificate", refuse)  # the start ends here
    with pytest.raises(DeploymentInvalid):
        startup.run(1, die_with_parent=False)


@produces(
    "Put CASSANDRA_HOSTS=127.0.9.1 into .env, or commands such as `backup` may reach another shop.",
    "`run` starts its own nodes. For the CASSANDRA_HOSTS of .env, use `store-manager serve`.",
    "Warning: .env has lost the shop's address, shop.local, and perhaps more. Run `store-manager setup` again.",
)
def settings_that_have_lost_the_shop():
    cluster = local_nodes.find_cluster(1)
    (cluster.nodes[0].directory / "data/store_manager/orders-1").mkdir(parents=True)
    machine_files.SHOP_ADDRESS.named(1).write_or_log("shop.local")
    local_nodes.require_same_shop(Settings(), 1)
    elsewhere = Mock(addresses=["127.0.9.1"])
    yield local_nodes.explain_other_hosts(Settings(), elsewhere)
    yield local_nodes.explain_other_hosts(Settings(cassandra_hosts=("192.0.2.21",)), elsewhere)


@produces("Warning: node1/CommitLog-7.log is damaged. Run `store-manager cluster repair`.")
def a_damaged_commit_log(monkeypatch):
    stub(monkeypatch, commit_logs, mend=["CommitLog-7.log"])
    with clusters.Cluster._checking(Mock(), Mock(directory=Path("node1"))):
        pass


@produces(
    "The backups' folder DIR/.lab/backups/store-1 can't be prepared: [Errno 20] Not a directory: "
    "'DIR/.lab/backups/store-1'"
)
def a_file_in_the_place_of_the_default_backups(monkeypatch):
    stub(monkeypatch, local_nodes, are_used=True)
    machine_files.HOME.path.mkdir()
    machine_files.BACKUPS.path.touch()
    default_backups.prepare(default_backups.with_default(Settings(), 1), 1)


@produces("The store is still starting. http://127.0.0.1:5000/readyz says what it waits for.")
def a_slow_start(monkeypatch):
    monkeypatch.setattr(readiness, "is_ready", Mock(side_effect=[False, True]))
    monkeypatch.setattr(startup, "SLOW_START_S", 0)
    monkeypatch.setattr(startup, "SLOW_POLL_S", 0)
    startup._announce(Settings(), None)


@produces("The clock went back, so the store rewrites its data. The tills sell offline.")
def a_clock_that_went_back(monkeypatch):
    stub(monkeypatch, local_nodes, find_cluster_to_start=local_nodes.find_cluster(1))
    stub(monkeypatch, clock_guard, _tidy_up=None, _rewrite=None)
    watch = MagicMock(measure_lag_s=Mock(side_effect=[clock_guard.MAX_WAIT_S + 1, 0]))
    watch.changing.return_value.__enter__.return_value = Mock(set_back_from_s=0, written_s=0, repairs_due=0)
    clock_guard._catch_up(watch, MANAGED)


@produces("The audit did not start: Planted.", "The audit did not finish: Planted.")
def audits_that_do_not_start_or_finish(monkeypatch):
    failed = nullcontext(Mock(lacks_database=False, failure="Planted."))
    monkeypatch.setattr(background_tasks, "running", Mock(side_effect=[OSError("Planted."), failed]))
    for _ in range(2):
        scheduled_audits._await_audit(MANAGED, Mock(), [])


@produces("The database does not respond, so the tills sell offline. `make status` says what to do.")
def a_database_that_stays_silent(monkeypatch):
    monkeypatch.setattr(journald, "write", write := Mock())
    watch = log_outages.Watch()
    for _ in range(log_outages.FAILED_LOOKS):
        watch.note_failure()
    return [text for (text, priority), _ in write.call_args_list if priority == journald.Priority.WARNING]


# Three machines


@produces(
    "Warning: the shop's backups stay on its machines, and a fire or a theft can take them all. To choose where "
    "backups go, run `make setup` before the new machine joins. Then invite again."
)
def an_invitation_to_a_shop_without_backups(monkeypatch):
    stub(monkeypatch, invitations, _require_shop_that_grows=None)
    stub(monkeypatch, member_state, exists=True)
    stub(monkeypatch, peer_api, make_context=None, call={"code": "CODE"})
    invitations.invite(None)


@produces("Warning: Planted", relayed_by=heartbeat.Heartbeat._repeat)
def a_heartbeat_that_fails():
    one_round = Mock(is_set=Mock(side_effect=[False, True]))
    heartbeat.Heartbeat._repeat(Mock(stopping=one_round), refuse, pause_s=0)


@produces("This machine serves without changing the shop's tables. Planted")
def a_machine_that_may_not_change_the_tables():
    deployments.MemberMachine.handle_refused_sync(Mock(is_only_server=lambda: False), DeploymentInvalid("Planted"))


@produces(
    "Warning: The data are being copied between the machines, and a stop would interrupt that.",
    relayed_by=removal._list_consequences,
)
def the_removal_of_a_machine_during_the_growth(monkeypatch):
    stub(monkeypatch, phases, find_membership=Mock(roster=Mock(step=GrowthStep.FACTOR_2)))
    stub(monkeypatch, version_switch, is_store_running=True)
    return removal._list_consequences(Mock(settings=MANAGED))


@produces(
    "Warning: this machine has missed writes since TIME UTC. So any backup after that time may have sales that this"
    " file lacks, deleted data may return, and the audit may find errors.",
    "Warning: 2 of the orders are left out, because this machine missed their creation.",
)
def a_rescue_from_a_machine_that_has_missed_writes(monkeypatch):
    membership = Mock(find_missed_since_s=lambda: 1_800_000_000)
    stub(monkeypatch, rescue, _require_survivor=membership, _require_lost_partners=None)
    stub(monkeypatch, rescue, _paused=nullcontext(), _running_copy=nullcontext(), has_rows_from_before_growth=True)
    stub(monkeypatch, connections, connect=Mock())
    stub(monkeypatch, last_replica, save=Mock(rows=9, written_until=clocks.now(), fragments={"orders": 2}))
    stub(monkeypatch, backup_keys, find_confirmed=None)
    stub(monkeypatch, backup_records, find_time=None)
    stub(monkeypatch, generations, read=None)
    stub(monkeypatch, saving, list_unsaved=[])
    machine_files.HOME.path.mkdir()
    rescue.rescue("shop.backup")


@produces("Warning: the machine at 192.0.2.22 responds. If its store and this one work, restore nothing.")
def a_rescue_while_a_partner_responds(monkeypatch):
    roster = Mock(rank=1)
    stub(monkeypatch, peer_api, make_context=None, call={})
    stub(monkeypatch, Status, parse=Mock(roster=roster, can_sell=False))
    stub(monkeypatch, rescue, asdict={}, replace=Mock(retirement=None))
    rescue._require_lost_partners(Mock(roster=roster, addresses={"id2": "192.0.2.22"}))


# The lists of erasures


@produces("Warning: Planted", relayed_by=ending_lists.describe)
def a_list_that_a_restore_can_t_read():
    found = ending_lists.Found(places=["DIR"], problems=["Planted"])
    return ending_lists.describe(found, ending_lists.Applied(0, 0, []))


@produces(
    "Warning: the list has the later key age1planted, which is not used, because these data can't verify it. "
    "Confirm your copy of your own key: `store-manager backup-key --confirm`"
)
def a_listed_key_that_older_data_can_t_verify():
    adoption = key_confirmations.Adoption(refused=key_confirmations.Confirmation(clocks.now(), "age1planted"))
    return ending_lists.describe(ending_lists.Found(places=["DIR"]), ending_lists.Applied(0, 0, [], key=adoption))


@produces("Warning: Planted", relayed_by=restore_command.begin.callback)
def a_list_that_is_not_written_before_a_snapshot(monkeypatch):
    stub(monkeypatch, logs, configure=None)
    stub(monkeypatch, connections, connect=MagicMock())
    stub(monkeypatch, snapshots, begin_restore=["Planted"])
    restore_command.begin.callback()


@produces(
    "Warning: Unreadable list",
    "Warning: the present data can't be read, so only the lists of erasures count: Planted",
    relayed_by=self_rollback._gather_endings,
)
def a_rollback_of_data_that_can_t_be_read(monkeypatch):
    stub(monkeypatch, default_backups, with_default=MANAGED)
    stub(monkeypatch, ending_lists, read=ending_lists.Found(problems=["Unreadable list"]))
    monkeypatch.setattr(self_rollback, "_reading", refuse)
    self_rollback._gather_endings(MANAGED, 1)
