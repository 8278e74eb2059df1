"""What `store-manager run` does on a machine that has invited or joined: it runs the node as the rounds decide."""

from __future__ import annotations

import errno
import threading
import time
from contextlib import closing, contextmanager, suppress
from dataclasses import replace
from typing import TYPE_CHECKING

from store_manager import machine_files
from store_manager.errors import NodeError
from store_manager.hosting.errors import DeploymentInvalid
from store_manager.hosting.high_availability import (
    discovery,
    join_server,
    member_alarms,
    member_state,
    peer_api,
    round_runner,
    shared_settings,
)
from store_manager.hosting.high_availability.cluster_view import advise_replacement
from store_manager.hosting.high_availability.heartbeat import Heartbeat, NodeAttempt
from store_manager.hosting.high_availability.rosters import FIRST
from store_manager.hosting.network import mdns
from store_manager.hosting.node import processes
from store_manager.hosting.node.errors import (
    AlreadyRunning,
    DiskFull,
    MachineAlone,
    MachineStopped,
    StartAgain,
    translate_file_errors,
)
from store_manager.hosting.node.networked_node import MemberClient, MemberCluster, NodeConfig
from store_manager.hosting.node.supervisor import Supervisor
from store_manager.hosting.run import data_copies, local_nodes
from store_manager.hosting.system import version_switch
from store_manager.maintenance.node_files.errors import DataDamaged
from store_manager.services.system import alarms
from store_manager.settings import SETTINGS, load

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.hosting.high_availability.cluster_view import View
    from store_manager.hosting.node.nodes import Node
    from store_manager.hosting.system.clock_monitor import Watch
    from store_manager.settings import Settings

POLL_S = 0.1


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
            data_copies.remove_expired()

    joins = join_server.JoinServer(heartbeat, local_nodes.find_cluster(1).node(1).directory)
    runner = round_runner.RoundRunner(heartbeat)
    jobs = drop_outdated_data, member_alarms.Reporter(heartbeat).report
    try:
        with (
            peer_api.serving(settings.http_host, joins.respond, lambda: set(heartbeat.membership.addresses.values())),
            discovery.Discovery(settings, heartbeat).watching(),
        ):
            time.sleep(mdns.RESPONSE_TIMEOUT_MS / 1000)  # a restored shop announces itself meanwhile
            with closing(runner), heartbeat.working(runner.run_round, *jobs):
                yield heartbeat
    finally:
        if heartbeat.membership.retirement:
            raise DeploymentInvalid(heartbeat.membership.retirement)


@contextmanager
def running(heartbeat: Heartbeat, settings: Settings) -> Iterator[Settings]:
    """Start this machine's node when its turn has come, and yield the settings for it as soon as it may serve.

    Raises NodeError when the node fails, or must stop.
    """
    attempt = heartbeat.attempt = NodeAttempt()
    try:
        with _started(heartbeat, attempt, _await_turn(heartbeat, attempt), settings) as connected:
            yield connected
    finally:
        heartbeat.attempt = None


@contextmanager
def _started(heartbeat: Heartbeat, attempt: NodeAttempt, view: View, settings: Settings) -> Iterator[Settings]:
    try:
        cluster = _prepare_node(heartbeat, view)
        attempt.node = cluster.member_node
        with _guarded(attempt), local_nodes.started(cluster):
            heartbeat.node, attempt.has_started = MemberClient(cluster.node(1)), True
            with Supervisor(cluster, 0, local_nodes.end_store):
                while not attempt.may_serve:
                    time.sleep(POLL_S)
                connected = load()
                names = [one.attribute for one in SETTINGS if one.name.startswith("CASSANDRA_")]
                watched = settings.disk_alarm_path or str(cluster.directory)
                yield replace(settings, **{name: getattr(connected, name) for name in names}, disk_alarm_path=watched)
    except AlreadyRunning, StartAgain, MachineAlone, MachineStopped:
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


def _await_turn(heartbeat: Heartbeat, attempt: NodeAttempt) -> View:
    """Return the view with which a round has decided to start the node."""
    while True:
        if heartbeat.membership.retirement:
            raise DeploymentInvalid(heartbeat.membership.retirement)
        if attempt.stop_reason:
            raise attempt.stop_reason
        if attempt.start_view:
            return attempt.start_view
        if attempt.is_waiting:
            attempt.is_waiting = False
            alarms.end(heartbeat.settings, MachineAlone.code)
            if heartbeat.failed_serial is None:
                alarms.end(heartbeat.settings, MachineStopped.code)
            _save_connection([one.address for one in heartbeat.view().others if one.factor])
        time.sleep(POLL_S)


def _prepare_node(heartbeat: Heartbeat, view: View) -> MemberCluster:
    """Prepare the folder, the certificate and the configuration of this machine's node. Raises NodeError.

    The node is new if the roster gives this machine another serial than that of its last node. It then starts empty.
    """
    me = view.me
    local = local_nodes.find_cluster_to_start(1)
    node = local.node(1)
    if local.process(node):
        raise AlreadyRunning(f"The node in {node.directory} is already running; nothing was changed.")
    is_new = view.own.node_serial != me.serial
    if is_new:
        _clear_former_node(heartbeat, view, node)
    else:
        _require_own_data(heartbeat, view, node)
    contacts = _list_contacts(view)
    if is_new and not contacts:
        raise StartAgain("The first machine does not answer.")
    own_address = heartbeat.address or node.address  # the only machine sells without a network, too
    _save_connection([own_address, *(address for address, _ in contacts)], certifies=True)
    if is_new:
        heartbeat.change(tried_serial=me.serial)
    config = NodeConfig(
        address=own_address,
        port=me.port,
        token=me.token,
        others=tuple(f"{address}:{port}" for address, port in contacts),
        authority=machine_files.AUTHORITY.path,
        key=machine_files.NODE_KEY.path,
        is_new=is_new,
        gets_rows=is_new and view.roster.is_shared,
        replaces=view.roster.replaced if is_new else "",
    )
    return MemberCluster(**vars(local), config=config)


def _clear_former_node(heartbeat: Heartbeat, view: View, node: Node) -> None:
    """Make room for an empty node.

    A folder with the data of the shared shop is set aside. Any other is deleted, such as that of a failed join.
    """
    folder = node.directory
    with suppress(OSError):
        node.log_path.replace(machine_files.FORMER_NODE_LOG.inside(folder.parent).path)
    joined_serial = heartbeat.membership.node_serial
    has_tried_another = heartbeat.membership.tried_serial not in (None, joined_serial)
    has_joined = joined_serial is not None and not has_tried_another
    if view.roster.is_shared and has_joined and folder.exists():
        with translate_file_errors(folder):
            kept = data_copies.set_aside(folder)
            local_nodes.say(f"This machine gets a new copy. Its old data are in {kept}.")
    version_switch.remove(folder)  # the node of an earlier attempt would bring deleted rows back


def _require_own_data(heartbeat: Heartbeat, view: View, node: Node) -> None:
    """Raise NodeError if a node that has run before has lost the shop's tables."""
    if not view.needs_partner:
        local_nodes.require_same_shop(heartbeat.settings, 1)
    elif not any(node.directory.glob("data/*/orders-*")):
        raise DataDamaged(f"{node.directory} is empty")


def _list_contacts(view: View) -> list[tuple[str, int]]:
    """Return the address and port of each other machine that is heard. Until the data are shared, only the first's."""
    contacts = []
    for member in view.roster.members:
        is_heard = member != view.me and member.number in view.statuses
        has_data = view.roster.is_shared or member.number == FIRST
        if is_heard and has_data:
            contacts.append((view.statuses[member.number].address, member.port))
    return contacts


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


@contextmanager
def _guarded(attempt: NodeAttempt) -> Iterator[None]:
    """Kill the node and end the block as soon as the node must not run. The reason is then raised."""
    has_ended, reasons = threading.Event(), list[NodeError]()

    def guard() -> None:
        while not has_ended.wait(POLL_S):
            if reason := attempt.stop_reason:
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


def _kill_node() -> None:
    cluster = local_nodes.find_cluster(1)
    if process := cluster.process(node := cluster.node(1)):
        with suppress(OSError):
            node.stop_mark_path.touch()
        processes.kill(process)
