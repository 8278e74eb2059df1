"""Lets one of a shop's three machines stop only when the shop can spare it. A restart, a setup and an upgrade ask here.

A lease keeps two machines from stopping at once. Its holder then looks at the shop:

| this machine                  | may stop if                                                       |
|-------------------------------|-------------------------------------------------------------------|
| sells                         | both others sell, and all three nodes respond                     |
| is broken, but its node runs  | both others sell, or all three nodes respond, or no machine sells |
| has no node, or a frozen one  | always                                                            |
"""

from __future__ import annotations

from contextlib import ExitStack, closing, contextmanager, suppress
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

import click

from store_manager.database import connections
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown, StoreError
from store_manager.hosting.high_availability import member_state
from store_manager.hosting.node import lifecycle
from store_manager.hosting.run import local_nodes
from store_manager.hosting.system import version_switch
from store_manager.services.system import alarms, leases, machine_states
from store_manager.services.system.machine_states import FULL_COUNT, GrowthStep

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.hosting.high_availability.member_state import Membership
    from store_manager.services.system.machine_states import Machines
    from store_manager.settings import Settings

QUORUM = 2
OTHERS = FULL_COUNT - 1


@dataclass(frozen=True)
class Turn:
    """`need` says why the shop can't spare this machine now. Without `has_quorum`, its database has not responded."""

    need: str | None = None
    has_quorum: bool = True


@contextmanager
def taking_turn(settings: Settings) -> Iterator[Turn]:
    """Keep the other machines from stopping during the block. Raises ClickException if one of them has the turn."""
    membership = None
    with suppress(StoreError):  # a damaged file has stopped this machine already
        membership = member_state.find()
    if membership is None or not membership.roster.is_shared:
        yield Turn(describe_need(membership, settings))
        return
    with ExitStack() as stack:
        try:
            database = stack.enter_context(closing(connections.connect(settings)))
            if not stack.enter_context(leases.hold_alone(machine_states.TURN_LEASE)):
                raise click.ClickException("Another machine of the shop is being upgraded or restarted. Wait for it.")
            answering_nodes = sum(node.schema_version is not None for node in database.health().nodes)
        except DatabaseUnavailable, OutcomeUnknown:
            turn = Turn(_describe_doubt(membership, settings), has_quorum=False)
        else:
            turn = Turn(describe_need(membership, settings, answering_nodes), has_quorum=answering_nodes >= QUORUM)
        yield turn


def describe_need(membership: Membership | None, settings: Settings, answering_nodes: int = FULL_COUNT) -> str | None:
    """Return why the shop's other machines can't spare this one now, if so."""
    if not (membership and membership.member and _takes_part(settings)):
        return None
    if membership.roster.step == GrowthStep.WAITING:
        return None
    if membership.roster.step != GrowthStep.READY:
        return "The data are being copied between the machines, and a stop would interrupt that."
    machines = machine_states.find(settings)
    if machines is None or not _has_responsive_node():
        return None
    return find_need(replace(machines, answering_nodes=answering_nodes), membership.member.number)


def find_need(machines: Machines, number: int) -> str | None:
    """Return why a shop of three machines needs the one with this number, whose node runs."""
    if machines.up == 0 or machines.answering_nodes < QUORUM:  # the shop has stopped selling already
        return None
    others = [machine for machine in machines.members if machine.number != number]
    missing = [machine for machine in others if not machine.up]
    others_sell = len(others) == OTHERS and not missing
    nodes_respond = machines.answering_nodes == FULL_COUNT
    if others_sell and nodes_respond:
        return None
    is_broken = not _sells(machines, number)
    if is_broken and (others_sell or nodes_respond):
        return None
    faults = [f"Machine {machine.number} ({machine.name}) does not work" for machine in missing]
    cause = " and ".join(faults) or "The database of another machine does not respond"
    return f"{cause}, so the shop can't sell without this one."


def _describe_doubt(membership: Membership, settings: Settings) -> str | None:
    """Return why a machine that got no response must stay. In a shop that sells, another may have got the turn."""
    machines = machine_states.find(settings)
    if not (machines and membership.member and _takes_part(settings) and _has_responsive_node()):
        return None
    if machines.up >= QUORUM and _sells(machines, membership.member.number):
        return "The database did not say whether another machine is being restarted."
    return None


def _sells(machines: Machines, number: int) -> bool:
    return any(machine.up for machine in machines.members if machine.number == number)


def _takes_part(settings: Settings) -> bool:
    return version_switch.is_store_running() and not alarms.find_outage(settings)


def _has_responsive_node() -> bool:
    return bool(lifecycle.responsive_addresses(local_nodes.find_cluster(1).nodes))
