"""What `store-manager run` does on a machine that has invited or joined: when its node runs, and when it must not."""

from __future__ import annotations

import errno
import threading
import time
from contextlib import contextmanager, suppress
from dataclasses import replace
from typing import TYPE_CHECKING

from store_manager.errors import NodeError
from store_manager.hosting.errors import DeploymentInvalid
from store_manager.hosting.high_availability import (
    discovery,
    join_server,
    leader,
    member_alarms,
    member_state,
    peer_api,
    shared_settings,
)
from store_manager.hosting.high_availability.cluster_view import advise_replacement
from store_manager.hosting.high_availability.heartbeat import ALONE_S, Heartbeat
from store_manager.hosting.high_availability.rosters import FIRST
from store_manager.hosting.network import mdns
from store_manager.hosting.node import processes
from store_manager.hosting.node.errors import AlreadyRunning, DiskFull, MachineAlone, MachineStopped, StartAgain
from store_manager.hosting.node.networked_node import MemberClient, MemberCluster, NodeConfig
from store_manager.hosting.node.supervisor import Supervisor
from store_manager.hosting.run import data_copies, local_nodes
from store_manager.hosting.system import version_switch
from store_manager.maintenance.node_files.errors import DataDamaged
from store_manager.services.system import alarms
from store_manager.settings import SETTINGS, load

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from store_manager.hosting.high_availability.cluster_view import View
    from store_manager.hosting.node.networked_node import MemberNode
    from store_manager.hosting.system.clock_monitor import Watch
    from store_manager.settings import Settings

POLL_S = 0.5
PATIENCE_S = 90.0
"""How long a machine waits for the others before it tells the owner. They may start a little later."""


@contextmanager
def exchanging_heartbeats(settings: Settings, watch: Watch) -> Iterator[Heartbeat]:
    """Keep in touch with the shop's other machines, and lead them in turn. Raises DeploymentInvalid."""
    if (membership := member_state.find()) is None:
        raise DeploymentInvalid("This machine has just left its shop. Start the store again.")
    if membership.retirement:
        raise DeploymentInvalid(membership.retirement)
    if not settings.store_address:
        raise DeploymentInvalid(".env has lost the shop's address. Copy .env from another machine of the shop.")
    shared_settings.require_quorum_levels(settings)
    heartbeat = Heartbeat(settings, membership, watch)

    def drop_outdated_data() -> None:
        if heartbeat.membership.retirement:
            _kill_node()
            local_nodes.end_store()
        elif heartbeat.membership.roster.is_shared:  # a rollback to such a copy would count in a quorum
            data_copies.remove_dated()

    joins = join_server.JoinServer(heartbeat, local_nodes.find_cluster(1).node(1).directory)
    jobs = drop_outdated_data, member_alarms.Reporter(heartbeat).report, leader.Leader(heartbeat).lead
    try:
        with peer_api.serving(settings.http_host, joins.respond), discovery.Discovery(settings, heartbeat).watching():
            time.sleep(mdns.RESPONSE_TIMEOUT_MS / 1000)  # a restored shop announces itself meanwhile
            with heartbeat.working(*jobs):
                yield heartbeat
    finally:
        if heartbeat.membership.retirement:
            raise DeploymentInvalid(heartbeat.membership.retirement)


@contextmanager
def running(heartbeat: Heartbeat, settings: Settings) -> Iterator[Settings]:
    """Start this machine's node when its turn has come, and yield the settings for it as soon as it may serve.

    Raises NodeError when the node fails, or must stop.
    """
    view = _await_turn(heartbeat)
    try:
        cluster = _prepare_node(heartbeat, view)
        with _guarded(heartbeat, view.me.serial, cluster.member_node), local_nodes.started(cluster):
            heartbeat.node = MemberClient(cluster.node(1))
            with Supervisor(cluster, 0, local_nodes.say, local_nodes.end_store):
                _await_data(heartbeat, view.me.serial)
                connected = load()
                names = [one.attribute for one in SETTINGS if one.name.startswith("CASSANDRA_")]
                watched = settings.disk_alarm_path or str(cluster.directory)
                yield replace(settings, **{name: getattr(connected, name) for name in names}, disk_alarm_path=watched)
    except (AlreadyRunning, StartAgain, MachineAlone, MachineStopped):
        raise
    except NodeError as error:
        if not heartbeat.view().needs_partner:
            raise
        heartbeat.failed_serial = view.me.serial
        if isinstance(error, DataDamaged):  # its advice is for a shop of one machine
            raise MachineStopped(f"The data on this disk are damaged. {advise_replacement(view.me)}") from error
        raise MachineStopped(error.message) from error
    finally:
        if heartbeat.membership.node_serial != view.me.serial:
            heartbeat.failed_serial = view.me.serial
        client, heartbeat.node = heartbeat.node, None
        if client:
            client.end()


def _await_turn(heartbeat: Heartbeat) -> View:
    """Return the view once this machine needs a node, is on a network, and has heard that it is still a member."""
    end_s = time.monotonic() + PATIENCE_S
    while True:
        view = heartbeat.view()
        if heartbeat.membership.retirement:
            raise DeploymentInvalid(heartbeat.membership.retirement)
        if fault := view.find_fault():
            raise MachineStopped(fault)
        if (heartbeat.address and view.others) or not view.needs_partner:
            if view.needs_node:
                return view
            end_s = time.monotonic() + PATIENCE_S
            alarms.end(
                heartbeat.settings, MachineAlone.code, *[MachineStopped.code] * (heartbeat.failed_serial is None)
            )
            _save_connection([one.address for one in view.others if one.factor])
        elif time.monotonic() > end_s:
            raise _alone_error()
        time.sleep(POLL_S)


def _alone_error() -> MachineAlone:
    return MachineAlone("This machine reaches no working machine of the shop. Check power, network and clocks.")


def _prepare_node(heartbeat: Heartbeat, view: View) -> MemberCluster:
    me, roster, local = view.me, view.roster, local_nodes.find_cluster_to_start(1)
    is_new, folder = view.own.node_serial != me.serial, local.node(1).directory
    if local.process(local.node(1)):
        raise AlreadyRunning(f"The node in {folder} is already running; nothing was changed.")
    if is_new:
        with suppress(OSError):
            local.node(1).log_path.replace(folder.with_name("former-node.log"))
        version_switch.remove(folder)  # the node of an earlier attempt would bring deleted rows back
    elif view.needs_partner and not any(folder.glob("data/*/orders-*")):
        raise DataDamaged(f"{folder} is empty")
    elif not view.needs_partner:
        local_nodes.require_same_shop(heartbeat.settings, 1)
    heard = [(view.statuses[one.number].address, one) for one in roster.members if one.number in view.statuses]
    others = [(address, one) for address, one in heard if one != me and (roster.is_shared or one.number == FIRST)]
    if is_new and not others:
        raise StartAgain("The first machine does not answer.")
    own_address = heartbeat.address or local.node(1).address  # the only machine sells without a network, too
    _save_connection([own_address, *(address for address, _ in others)], certifies=True)
    if is_new:
        heartbeat.change(tried_serial=me.serial)
    config = NodeConfig(
        address=own_address,
        port=me.port,
        token=me.token,
        others=tuple(f"{address}:{one.port}" for address, one in others),
        authority=member_state.path_of(member_state.AUTHORITY),
        key=member_state.path_of(member_state.NODE_KEY),
        is_new=is_new,
        gets_rows=is_new and roster.is_shared,
        replaces=roster.replaced if is_new else "",
    )
    return MemberCluster(**vars(local), config=config)


def _save_connection(addresses: list[str], *, certifies: bool = False) -> None:
    """Let this folder's commands reach these nodes. With `certifies`, the first is this machine's own."""
    try:
        if certifies:
            member_state.certify_node(addresses[0])
        if addresses:
            cluster = local_nodes.find_cluster_to_start(1)
            member_state.save_connection(addresses, cluster.node(1).jmx_port)
    except DeploymentInvalid as error:
        is_full = getattr(error.__cause__, "errno", None) == errno.ENOSPC
        raise (DiskFull if is_full else NodeError)(error.message) from error


def _await_data(heartbeat: Heartbeat, serial: int) -> None:
    """Return when this machine's node can serve the shop: with a second node, or as the only one."""
    end_s = time.monotonic() + PATIENCE_S
    while True:
        view = heartbeat.view()
        if view.own.factor:
            heartbeat.change(node_serial=serial)
        if view.roster.is_shared:
            if view.own.factor == len(view.roster.members) and _count_partners(heartbeat, view):
                return
            if time.monotonic() > end_s:
                raise _alone_error()
        elif view.me.number == FIRST and view.own.factor == 1 and not heartbeat.ring:
            return
        else:
            end_s = time.monotonic() + PATIENCE_S
        time.sleep(POLL_S)


def _count_partners(heartbeat: Heartbeat, view: View) -> int:
    return sum(one.factor > 0 and one.address in heartbeat.ring for one in view.others)


@contextmanager
def _guarded(heartbeat: Heartbeat, serial: int, node: MemberNode) -> Iterator[None]:
    """Kill the node and end the block as soon as the node must not run. The reason is then raised."""
    has_ended, reasons = threading.Event(), list[NodeError]()
    find_reason = _watch(heartbeat, serial, node)

    def guard() -> None:
        while not has_ended.wait(POLL_S):
            if reason := find_reason():
                reasons.append(reason)
                _kill_node()
                local_nodes.end_store()
                return

    thread = threading.Thread(target=guard, name="guard", daemon=True)
    thread.start()
    try:
        yield
    finally:
        has_ended.set()
        thread.join()
        if reasons:
            raise reasons[0]


def _watch(heartbeat: Heartbeat, serial: int, node: MemberNode) -> Callable[[], NodeError | None]:
    agreed_s = time.monotonic()

    def find_reason() -> NodeError | None:
        nonlocal agreed_s
        view = heartbeat.view()
        if (
            not view.own.factor
            or not view.roster.is_shared
            or _count_partners(heartbeat, view) == sum(one.factor > 0 for one in view.others)
        ):
            agreed_s = time.monotonic()
        if view.me.serial != serial:
            return StartAgain("The copying begins again, so this machine gets a new node.")
        if heartbeat.address not in (None, node.address):
            return StartAgain(f"This machine's address is now {heartbeat.address}.")
        if time.monotonic() - agreed_s > 2 * PATIENCE_S:
            return StartAgain("This machine's node does not know the addresses of the others.")
        if view.own.node_serial != serial and node.has_failed_to_stream():
            return NodeError(f"This machine's node could not copy its data. Its log is {node.log_path}")
        if view.needs_partner and heartbeat.measure_silence_s() > ALONE_S:
            return _alone_error()
        return MachineStopped(fault) if (fault := view.find_fault()) else None

    return find_reason


def _kill_node() -> None:
    cluster = local_nodes.find_cluster(1)
    if process := cluster.process(node := cluster.node(1)):
        with suppress(OSError):
            node.stop_mark_path.touch()
        processes.kill(process)
