"""Whether the store of this machine may stop now: not during an upgrade, and not while its shop needs it."""

from __future__ import annotations

from contextlib import ExitStack, closing, contextmanager, suppress
from typing import TYPE_CHECKING

import click

from store_manager.database import connections
from store_manager.errors import DatabaseUnavailable
from store_manager.hosting.care import phases
from store_manager.hosting.high_availability import member_state
from store_manager.hosting.system import version_switch
from store_manager.services.system import alarms, leases, machine_states
from store_manager.services.system.machine_states import GrowthStep

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.settings import Settings


def require_no_upgrade() -> None:
    """Raise ClickException while an upgrade, or other work that pauses the store, is under way in this folder."""
    if version_switch.is_work_under_way():
        raise click.ClickException(
            "An upgrade, an invitation or a rescue runs in this folder, so nothing was changed. Wait for it."
        )
    if version_switch.UNFINISHED.exists():
        raise click.ClickException("An upgrade was interrupted, so nothing was changed. `make upgrade` finishes it.")


def describe_need(settings: Settings) -> str | None:
    """Return why the shop's other machines can't spare this one now, if so."""
    membership = phases.find_membership()
    takes_part = version_switch.is_store_running() and not alarms.find_outage(settings)
    if not (membership and membership.member and takes_part) or membership.roster.step == GrowthStep.WAITING:
        return None
    if membership.roster.step != GrowthStep.READY:
        return "The data are being copied between the machines, and a stop would interrupt that."
    machines = machine_states.find(settings)
    working = {one.number for one in machines.members if one.up} if machines else set()
    missing = [one for one in membership.roster.members if one != membership.member and one.number not in working]
    if len(missing) == 1:  # without both others, the shop has stopped selling already
        return (
            f"Machine {missing[0].number} ({missing[0].name}) does not work, so the shop can't sell without this one."
        )
    return None


@contextmanager
def taking_turn(settings: Settings) -> Iterator[None]:
    """Keep the other machines from upgrading or restarting. Raises ClickException if one of them does so."""
    with ExitStack() as stack:
        if member_state.is_shared() and version_switch.is_store_running():
            with suppress(DatabaseUnavailable):  # then no machine sells, and a restart spoils nothing
                stack.enter_context(closing(connections.connect(settings)))
                if not stack.enter_context(leases.hold(machine_states.TURN_LEASE)):
                    raise click.ClickException(
                        "Another machine of the shop is being upgraded or restarted. Wait for it."
                    )
        yield
