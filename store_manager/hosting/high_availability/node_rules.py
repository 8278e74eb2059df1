"""The part of a round that decides when a machine's node starts, when its server may use it, and when it must stop.

A machine that wakes from sleep stops its node only in its next round, so that node may run for up to a second.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.errors import NodeError
from store_manager.hosting.high_availability.cluster_view import ALONE_S
from store_manager.hosting.high_availability.commands import AwaitTurn, Command, RecordNode, Serve, StartNode, StopNode
from store_manager.hosting.high_availability.rosters import FIRST
from store_manager.hosting.node.errors import MachineAlone, MachineStopped, StartAgain
from store_manager.services.system.machine_states import FULL_COUNT

if TYPE_CHECKING:
    from store_manager.hosting.high_availability.round_state import NodeState, Round

PATIENCE_S = 90.0
"""How long a machine waits for the others before it tells the owner. They may start a little later."""


def control_node(now: Round) -> None:
    """Add the commands for this machine's node."""
    if (node := now.readings.node) is None:
        return
    if node.serial is None:
        now.commands += _decide_start(now)
    elif reason := _find_reason_to_stop(now, node):
        now.commands.append(StopNode(reason))
    elif now.view.own.factor and now.view.own.node_serial != node.serial:
        now.commands.append(RecordNode())
    elif node.has_started and not node.may_serve:
        now.commands += _decide_serving(now)


def _decide_start(now: Round) -> list[Command]:
    """Start once this machine needs a node, is on a network, and has heard that it is still a member."""
    view = now.view
    if fault := view.find_fault():
        return [StopNode(MachineStopped(fault))]
    if (now.readings.address and view.others) or not view.needs_partner:
        return [StartNode() if view.needs_node else AwaitTurn()]
    return [StopNode(_alone_error())] if now.lasts("no other machine", PATIENCE_S) else []


def _decide_serving(now: Round) -> list[Command]:
    """Serve with a second node, or as the only one."""
    view = now.view
    if not view.roster.is_shared:
        return [Serve()] if view.me.number == FIRST and view.own.factor == 1 and not now.readings.owners else []
    if view.own.factor == FULL_COUNT and (any(_are_in_ring(now)) or view.own.sees):
        return [Serve()]
    return [StopNode(_alone_error())] if not view.own.sees and now.lasts("no other node", PATIENCE_S) else []


def _find_reason_to_stop(now: Round, node: NodeState) -> NodeError | None:
    view, readings = now.view, now.readings
    if view.me.serial != node.serial:
        return StartAgain("The copying begins again, so this machine gets a new node.")
    if node.address and readings.address not in (None, node.address):
        return StartAgain(f"This machine's address is now {readings.address}.")
    if view.own.factor and view.roster.is_shared and not all(_are_in_ring(now)) and now.lasts("lost", 2 * PATIENCE_S):
        return StartAgain("This machine's node does not know the addresses of the others.")
    if node.has_failed_to_stream:
        return NodeError("This machine's node could not copy its data. See node1/logs/system.log in the shop's data.")
    # A machine that wakes up may have been replaced, whatever its node hears now.
    is_heard_by_node = view.roster.is_shared and max(readings.node_silence_s, now.pause_s) <= ALONE_S
    if view.needs_partner and readings.silence_s > ALONE_S and not is_heard_by_node:
        return _alone_error()
    return MachineStopped(fault) if (fault := view.find_fault()) else None


def _are_in_ring(now: Round) -> list[bool]:
    """Tell for each other node that runs whether this machine's node knows its address."""
    known = {endpoint.partition(":")[0] for endpoint in now.readings.owners.values()}
    return [one.address in known for one in now.view.others if one.factor]


def _alone_error() -> MachineAlone:
    return MachineAlone(
        "This machine reaches no working machine of the shop. Check power, network and clocks. "
        "If both others are lost, run `store-manager machines rescue FILE` here."
    )
