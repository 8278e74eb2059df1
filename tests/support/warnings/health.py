"""The alarms, and the reasons that `/health` and `cluster status` give."""
# ruff: noqa: RUF001 - the messages have typographic apostrophes

import shutil
import time
from datetime import timedelta
from unittest.mock import MagicMock, Mock

from store_manager import clocks
from store_manager.database import levels
from store_manager.database.health import Availability, Coverage, Health, NodeHealth
from store_manager.database.node_settings import UNREADABLE, UnsafeSetting
from store_manager.errors import DatabaseUnavailable, NodeError
from store_manager.hosting.high_availability import commands, member_alarms, round_runner
from store_manager.hosting.network import mdns
from store_manager.hosting.node import errors as node_errors
from store_manager.hosting.run import outage_server, scheduled_audits, scheduled_backups
from store_manager.hosting.system import clock_monitor
from store_manager.http.contexts import EXTENSION
from store_manager.maintenance.audit.verdicts import Verdict
from store_manager.maintenance.backups import marks, saving
from store_manager.maintenance.backups.errors import BackupDiskMissing
from store_manager.maintenance.cluster import replication, statuses
from store_manager.maintenance.node_files.errors import DataDamaged
from store_manager.services.events import watermark
from store_manager.services.system import alarms, backup_keys, backup_records, disks, kept_backups, repair_alarms
from store_manager.services.upkeep import alarm_mails, jobs
from store_manager.settings import Settings
from store_manager.settings.replication import replication_warnings
from tests.support.warnings import produces

MANAGED = Settings(store_address="shop.local", backup_to="/mnt/backups", disk_alarm_path="/")


def list_alarms():
    return [f"alarm {one.code}: {one.message} {one.detail}" for one in alarms.list_open(MANAGED)]


@produces(
    "alarm DISK_FULL: The server has stopped, because its disk is full. The tills go on selling, and keep their "
    "sales. Make room on that disk, outside Store Manager’s folder. Planted.",
    "alarm TOO_LITTLE_MEMORY: The server has stopped, because it lacks memory. The tills go on selling, and keep "
    "their sales. Close the other programs on the server. Planted.",
    "alarm PORT_TAKEN: The server can’t start, because another program uses the port of its database. The tills go "
    "on selling, and keep their sales. Restart the server. Planted.",
    "alarm DATA_DAMAGED: The server has stopped, because data on its disk are damaged. The tills go on selling, and"
    " keep their sales. Restore the last backup, as your restore sheet says. Planted.",
    "alarm DATABASE_STOPPED: The server’s database does not start. The tills go on selling, and keep their sales. "
    "Have “store-manager log” run on the server, and show it to your technician. Planted.",
    "alarm MACHINE_ALONE: This machine reaches no other machine of the shop, so it saves nothing. The tills go on "
    "selling, and keep their sales. Check the power and the network cables of all machines. If both others are "
    "lost, save the shop on this one with “store-manager machines rescue ~/shop.backup”. Planted.",
    "alarm MACHINE_STOPPED: One of the shop’s machines has stopped its database. The tills go on selling. Have "
    "“store-manager log” run on that machine, and show it to your technician. Planted.",
)
def a_database_that_does_not_start():
    stand_in = outage_server.StandIn(MANAGED)
    stand_in._process = Mock()  # it serves already
    kinds = node_errors.DiskFull, node_errors.TooLittleMemory, node_errors.PortTaken, DataDamaged, NodeError
    for kind in (*kinds, node_errors.MachineAlone, node_errors.MachineStopped):
        stand_in._step_in(kind("Planted."))
        yield from list_alarms()


@produces(
    "alarm MACHINE_DOWN: One of the shop’s machines does not work, so no other may fail. You can go on selling. "
    "Check its power and its network cable today. Machine 3 (attic) does not answer.",
    "alarm CLOCKS_DIFFER: The clocks of the shop’s machines differ, so reports may miss a sale. You can go on "
    "selling. Let each machine set its time from the network. The clock of machine 2 is 90 s ahead of that of "
    "machine 1.",
    "alarm MACHINES_DIFFER: The shop’s machines have different versions or settings. Show the page “System and "
    "backup” to your technician. They differ in their version.",
)
def machines_that_are_silent_or_differ(clock):
    first, second, third = (Mock(number=number, machine_id=f"id{number}") for number in (1, 2, 3))
    third.name = "attic"
    working = {number: Mock(outage=None, skew_s=skew_s) for number, skew_s in ((1, 0), (2, 90))}
    view = Mock(me=first, statuses=working, roster=Mock(members=[first, second, third]))
    view.list_differences.return_value = ["their version"]
    reporter = member_alarms.Reporter(Mock(settings=MANAGED))
    reporter._raise_alarms(view)
    clock[0] += 24 * 3600
    reporter._raise_alarms(view)
    return list_alarms()


@produces(
    "alarm COPYING_FAILED: The machines could not copy their data to each other. They keep trying. Show the page "
    "“System and backup” to your technician. Planted.",
    "The copying between the machines was interrupted, and is tried again: Planted.",
)
def copying_that_fails():
    runner = Mock(_heartbeat=Mock(settings=MANAGED))
    for command in (commands.LogFailure("Planted."), commands.SetAlarm("Planted.")):
        round_runner.RoundRunner._carry_out(runner, command, Mock(), None)
    return list_alarms()


@produces(
    "alarm NAME_TAKEN: Another computer on the network uses the server’s name. The tills may not find the server. "
    "Give that computer another name. The machine at 192.0.2.9 answers to shop.local."
)
def another_machine_with_the_shops_name(monkeypatch):
    listener = Mock()
    listener.cache.get_all_by_details.return_value = [Mock(spec=mdns.DNSAddress, address=bytes([192, 0, 2, 9]))]
    monkeypatch.setattr(mdns, "list_networks", lambda _: [["192.0.2.1"]])
    monkeypatch.setattr(mdns, "_open", lambda _: listener)
    monkeypatch.setattr(mdns, "ask", Mock())
    announcer = Mock(settings=MANAGED, _look_s=time.monotonic(), _sharing=None, stopping=Mock(wait=lambda _: False))
    mdns._Announcer.look_around(announcer)
    return list_alarms()


@produces(
    "alarm CLOCK_DOUBTFUL: The server’s clock has jumped. You can go on selling, but sales may get a wrong date. "
    "Check the date and time of the server. The clock says 1970-01-01 (UTC)."
)
def a_clock_that_was_never_set(monkeypatch):
    unset = clocks.system_time().replace(1970, 1, 1)
    monkeypatch.setattr(clocks, "system_time", lambda: unset)
    watch = MagicMock(_settings=MANAGED, record=Mock(doubted_s=0))
    watch.changing.return_value.__enter__.return_value = watch.record
    clock_monitor.Watch._judge(watch)
    return list_alarms()


@produces(
    "alarm AUDIT_UNFINISHED: The automatic check of your data could not finish. Have “store-manager audit” run on "
    "the server. The store was stopped meanwhile, or its log has an error."
)
def an_audit_that_never_ends():
    for _ in range(scheduled_audits.MAX_ATTEMPTS + 1):
        scheduled_audits._count_attempt(MANAGED)
    return list_alarms()


@produces(
    "alarm AUDIT_FAILED: The automatic check found data that do not agree. You can go on selling. Have "
    "“store-manager audit” run on the server today. Planted."
)
def an_audit_with_faults(monkeypatch):
    monkeypatch.setattr(kept_backups, "keep_for_good", Mock())
    monkeypatch.setattr(kept_backups, "find", lambda _: [])
    Verdict.conclude(Mock(_settings=MANAGED, _backups=[], faults=["CLAIM_DEAD"], _advise=lambda: "Planted."))
    return list_alarms()


@produces(
    "alarm DISK_NEARLY_FULL: The server’s disk is nearly full. A full disk stops the server. Make room on it today,"
    " outside Store Manager’s folder. /",
    "The disk of / has only 7 MB left. A full disk stops sales: make room",
)
def a_disk_that_is_nearly_full(monkeypatch):
    monkeypatch.setattr(shutil, "disk_usage", lambda _: Mock(free=7_000_000))
    monkeypatch.setattr(alarm_mails, "note_language", Mock())
    jobs._watch_machine(MANAGED)
    return [*list_alarms(), disks.measure("/", alarm_mb=8).warning]


@produces("The disk of nowhere can't be measured (No such file or directory): correct DISK_ALARM_PATH")
def a_disk_that_is_not_there():
    return [disks.measure("nowhere", alarm_mb=8).warning]


@produces(
    "alarm BACKUP_DISK_MISSING: The backup disk is missing, so no backup is made. Connect it to the server. For a "
    "new disk, have “store-manager setup” run there. Planted.",
    "alarm BACKUP_FAILED: The automatic backups fail. The server keeps trying. Show the page “System and backup” to"
    " your technician. Planted.",
)
def scheduled_backups_that_fail(monkeypatch):
    monkeypatch.setattr(scheduled_backups, "_share_new_generation", Mock())
    for error in (NodeError("Planted."), BackupDiskMissing("Planted.")):
        schedule = Mock(settings=MANAGED, save_if_due=Mock(side_effect=error))
        rounds = scheduled_backups.MAX_FAILURES if isinstance(error, NodeError) else 1
        stopping = Mock(is_set=Mock(side_effect=[False] * rounds + [True]))
        scheduled_backups._back_up_when_due(Mock(shares_backups=lambda: False), schedule, stopping)
    return list_alarms()


@produces(
    "alarm BACKUP_DAMAGED: An earlier backup is damaged or gone. The server has made a complete new one. Have the "
    "backup disk checked. Planted."
)
def a_backup_after_a_damaged_one(monkeypatch):
    monkeypatch.setattr(kept_backups, "write", Mock())
    monkeypatch.setattr(marks, "mark_kept", Mock())
    saving._update_alarms(MANAGED, Mock(damage="Planted."))
    return list_alarms()


@produces(
    "alarm BACKUP_KEY_UNCONFIRMED: Nobody has confirmed a copy of the backups’ secret key. Until then, your backups "
    "may be open to a thief, or useless after a fire. Have “store-manager backup-key” run on the server. The backups "
    "are not encrypted."
)
def unencrypted_backups_that_leave_the_machine(monkeypatch):
    monkeypatch.setattr(backup_keys.metadata_rows, "find", {backup_keys.OFF_MACHINE: backup_keys.UNENCRYPTED}.get)
    backup_keys.update_alarm(MANAGED)
    return list_alarms()


@produces(
    "alarm RESTORED_ELSEWHERE: The shop was restored on another computer. This server may have outdated data, and "
    "what you enter here does not reach the other one. Ask your technician today which of the two must go on. "
    "/mnt/backups has the newer generation G2. If this machine has the real shop, run `store-manager machines "
    "resume`. Otherwise, switch it off."
)
def backups_of_a_newer_generation():
    marks.update_alarm(MANAGED, [], Mock(find_newer=lambda *_: "G2"))
    return list_alarms()


def node(address, clock_skew_s, schema_version):
    return NodeHealth(address, datacenter="dc1", up=True, clock_skew_s=clock_skew_s, schema_version=schema_version)


@produces(
    "Node 10.0.0.1 does not respond",
    "The clocks of node 10.0.0.2 and this service differ by +9.0 s: run NTP on both",
    "The nodes have different schemas",
)
def nodes_that_are_silent_or_differ():
    return Health((node("10.0.0.1", None, None), node("10.0.0.2", 9.0, "a"), node("10.0.0.3", 0.0, "b"))).warnings


@produces(
    "Some rows can't be written: too few replicas can be reached",
    "Stocks can't be read: too few replicas can be reached for CASSANDRA_READ_CONSISTENCY",
)
def too_few_replicas():
    exact = [("stocks", Coverage.NONE, "CASSANDRA_READ_CONSISTENCY")]
    return Availability(Coverage.ALL, Coverage.SOME, exact).warnings


@produces(
    "Node 10.0.0.1 has `commitlog_sync: periodic`, so a crash can lose acknowledged orders: set it to `batch` in "
    "cassandra.yaml",
    "The settings of node 10.0.0.1 can't be checked: GRANT SELECT ON KEYSPACE system_views to the user",
)
def unsafe_settings_of_a_node():
    unsafe = UnsafeSetting("10.0.0.1", "commitlog_sync", "periodic"), UnsafeSetting("10.0.0.1", UNREADABLE)
    return [one.warning for one in unsafe]


@produces(
    "CASSANDRA_READ_CONSISTENCY (ONE) and CASSANDRA_WRITE_CONSISTENCY (ONE) use 1 and 1 of 3 replicas, which may "
    "all be different: a read may miss an acknowledged write, and recovery may miss an unfinished order, whose "
    "units then stay reserved",
    "CASSANDRA_WRITE_CONSISTENCY (ONE) uses 1 of 3 replicas, fewer than a quorum (2): acknowledged writes, such as "
    "movements of stock, are lost with the only nodes that have them",
)
def weak_consistency_levels():
    return levels.describe_gaps("ONE", "ONE", replicas=3)


@produces(
    "CASSANDRA_REPLICATION_FACTOR is 3, but the data centre has 2 node(s): a quorum is counted over 3 replicas, 1 "
    "of which can't exist",
    "The data centre has 2 nodes, an even number: if the network splits them into halves, neither half has a majority",
    "CASSANDRA_REPLICATION_FACTOR is 3, but that of keyspace store_manager is 1, which applies: correct the "
    "setting, or change the keyspace by the steps of `store-manager schema plan`, each with its repair",
    "The replication factor of keyspace store_manager is 1: while a node is down, its rows can't be read or "
    "written, and a lost disk loses them",
)
def replicas_that_do_not_fit_the_nodes():
    settings = Settings(cassandra_replication_factor=3)
    return replication_warnings(settings, nodes=2) + replication_warnings(settings, nodes=3, actual_factor=1)


@produces(
    "The last backup began 30.0 hours ago, and BACKUP_ALARM_HOURS is 26: run `store-manager backup`, and check its "
    "schedule",
    "No backup was made yet, and BACKUP_ALARM_HOURS is 26: run `store-manager backup`, and check its schedule",
    "No full repair since the keyspace was created 9.0 days ago, more than 80 % of gc_grace_seconds (10.0 days): "
    "deleted rows may reappear. Run `store-manager cluster repair`; without Java, run `nodetool repair -full -pr` "
    "on each node, then `store-manager cluster note-repair --began` with the time when the first one began",
    "No Paxos repair since the keyspace was created 9.0 days ago, more than PAXOS_REPAIR_ALARM_HOURS (48): the "
    "nodes keep the state of every conditional write, and `system.paxos` grows. Run `store-manager cluster repair "
    "--paxos`; without Java, run `nodetool repair -full -pr --paxos-only` on each node, then `store-manager cluster"
    " note-repair --paxos --began` with the time when the first one began",
)
def overdue_backups_and_repairs():
    now = clocks.now()
    age = Mock(created_at=now - timedelta(days=9), gc_grace=timedelta(days=10))
    yield backup_records.describe_overdue(30 * 3600, alarm_hours=26)
    yield backup_records.describe_overdue(None, alarm_hours=26)
    yield repair_alarms.describe_overdue_full(age, None, percent=80, now=now)
    yield repair_alarms.describe_overdue_paxos(age, None, hours=48, now=now)


@produces(
    "The last scheduled backup failed: Planted.", "It is not known whether a backup or a repair is overdue: Planted."
)
def a_failed_backup_and_then_a_silent_database(monkeypatch, client, store_app):
    context = store_app.extensions[EXTENSION]
    database = Mock(unsafe_settings=lambda _: [], availability=lambda: Availability(Coverage.ALL, Coverage.ALL))
    database.health.return_value = Health((node("10.0.0.1", 0.0, "a"),))
    monkeypatch.setattr(type(context.connector), "require", lambda _: database)
    monkeypatch.setattr(repair_alarms, "find_overdue", Mock(side_effect=[[], DatabaseUnavailable("Planted.")]))
    monkeypatch.setattr(backup_keys, "find_alarm", lambda _: None)
    monkeypatch.setattr(backup_records, "find_age_s", lambda: 0)
    monkeypatch.setattr(backup_records, "find_file_and_failure", lambda: (None, "Planted."))
    monkeypatch.setattr(backup_records, "find_download_time", lambda: None)
    monkeypatch.setattr(watermark, "find_lag_s", lambda: 0)
    return client.get("/health").json["reasons"] + client.get("/health").json["reasons"]


@produces(
    "Node 10.0.0.1 is DN, not UN",
    "The nodes have 2 versions of the schema",
    "2 file(s) of hints wait for node 10.0.0.1",
    "Other replication than that of shop: system_auth; run `store-manager cluster replicate-system`",
)
def a_cluster_that_is_not_whole(monkeypatch):
    down = Mock(address="10.0.0.1", state="DN", schema_version="a", hints_for_it=2)
    up = Mock(state="UN", schema_version="b", hints_for_it=0)
    monkeypatch.setattr(replication, "plan", lambda *_: [Mock(keyspace="system_auth")])
    return statuses.ClusterStatus((down, up)).warnings + replication.warnings(Mock(), "shop")
