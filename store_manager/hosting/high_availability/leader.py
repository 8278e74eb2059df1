"""The part of a round that moves the roster on, and then maintains the cluster. Only the machine that `leads` acts.

Each step can be repeated, and the next one is recorded on the disk before it begins. So any crash resumes.
"""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

from store_manager.hosting.high_availability.absences import Absence
from store_manager.hosting.high_availability.catch_up import list_endpoints
from store_manager.hosting.high_availability.cluster_view import ALONE_S, MAX_SKEW_S, SILENCE_S
from store_manager.hosting.high_availability.commands import Advance
from store_manager.hosting.high_availability.rosters import FIRST
from store_manager.hosting.high_availability.round_state import Retry
from store_manager.hosting.node.lifecycle import JOIN_TIMEOUT_S
from store_manager.services.system.machine_states import (
    FULL_COUNT,
    GrowthStep,
)

if TYPE_CHECKING:
    from collections.abc import Callable

    from store_manager.hosting.high_availability.cluster_view import View
    from store_manager.hosting.high_availability.rosters import Roster
    from store_manager.hosting.high_availability.round_state import Round

FORMER_STATEMENTS_S = 10.0
"""After a change of the factor, the statements that were planned with the former one end within this time."""

FENCE_S = ALONE_S + 10
"""A replaced machine has stopped its node this long after it can last have heard a status or a node."""

RING_DELAY_S = 3.0
"""A removed node has left the readings after this time."""

MAINTAIN_EVERY_S = 1200.0


class _Disturbed(Exception):
    """A step can't be finished now."""


def lead(now: Round) -> None:
    """Add the commands that the present step asks for."""
    view = now.view
    try:
        if view.me.number == FIRST and view.roster.step in (GrowthStep.JOINING, GrowthStep.FACTOR_2):
            _require_all_nodes(now)
        if view.leads and not view.is_late(view.me) and (roster := _take_step(now)):
            now.commands.append(Advance(roster))
    except _Disturbed as error:
        _give_up(now, str(error))


def take_result(now: Round, task_name: str, failure: str) -> None:
    """Note that a task of the present step has ended."""
    if failure:
        _give_up(now, failure)
        return
    now.state.done.add(task_name)
    if task_name in ("repair_all", "maintain"):
        now.state.step_retry = Retry()


def _give_up(now: Round, reason: str) -> None:
    """Begin the step again later. A growth goes back, and the others need new nodes, because they now miss writes."""
    roster = now.view.roster
    if roster.step in (GrowthStep.JOINING, GrowthStep.FACTOR_2):
        for one in roster.members[1:]:
            roster = roster.with_new_node(GrowthStep.WAITING, one.number, one.machine_id, one.name)
        now.commands.append(Advance(roster))
    now.state.done.clear()
    now.postpone(now.state.step_retry, reason)


def _require_all_nodes(now: Round) -> None:
    view = now.view
    for one in view.roster.members:
        is_missing = not (
            view.has_node(one) or (view.is_joining(one) if view.roster.step == GrowthStep.JOINING else view.sees(one))
        )
        if is_missing and (not view.own.can_sell or now.lasts("node missing", SILENCE_S)):  # else it may only be slow
            raise _Disturbed(f"The node of {one} does not answer.")


def _take_step(now: Round) -> Roster | None:
    """Work on the present step, and return the next roster once that is due."""
    view = now.view
    if view.roster.step == GrowthStep.WAITING and not _stand_alone(now):
        return None
    if view.roster.is_shared:
        if not _replicate(now, FULL_COUNT):
            return None
        if roster := _refill_late_machine(view):
            return roster
    return _STEPS[view.roster.step](now) if now.now_s >= now.state.step_retry.due_s else None


def _stand_alone(now: Round) -> bool:
    """Go back to one replica, and remove the other nodes. Neither needs a quorum. Tell whether that is done."""
    if now.view.own.factor == FULL_COUNT:
        raise _Disturbed("This machine's list of the machines is older than its data.")
    if not _replicate(now, 1) or now.state.task:
        return False
    if (owners := now.readings.owners) and now.lasts("other nodes", RING_DELAY_S):
        now.start("remove_nodes", list(owners.values()))
    return not owners


def _refill_late_machine(view: View) -> Roster | None:
    """Let a late machine replace its own node, as soon as the two others are sound."""
    for one in filter(view.is_late, view.roster.members):
        others = [other for other in view.roster.members if other != one]
        if one.number in view.statuses and view.roster.step != GrowthStep.SURVIVORS and all(map(view.is_sound, others)):
            return view.roster.with_new_node(GrowthStep.SURVIVORS, one.number, one.machine_id, one.name)
    return None


def _begin(now: Round) -> Roster | None:
    view = now.view
    is_ready = len(view.statuses) == FULL_COUNT and all(
        one.roster == view.roster and abs(one.skew_s) <= MAX_SKEW_S for one in view.others
    )
    return (
        view.roster.at(GrowthStep.JOINING) if is_ready and view.own.can_sell and not view.list_differences() else None
    )


def _await_nodes(now: Round) -> Roster | None:
    if now.view.is_complete and len(now.readings.owners) == FULL_COUNT - 1:
        return now.view.roster.at(GrowthStep.FACTOR_2)
    _limit_wait(now, "The nodes did not join in time.")
    return None


def _copy_twice(now: Round) -> Roster | None:
    if "copy" in now.state.done:
        return now.view.roster.at(GrowthStep.FACTOR_3)
    if _replicate(now, 2) and _is_factor_in_force(now, 2):
        now.start("copy")
    return None


def _copy_thrice(now: Round) -> Roster | None:
    view, members = now.view, now.view.roster.members
    if "repair_all" in now.state.done:
        return view.roster.at(GrowthStep.READY, *(replace(one, absent_since_s=0) for one in members))
    if view.is_complete and _is_factor_in_force(now, FULL_COUNT) and view.is_connected:
        now.start("repair_all", repairs=members)
    return None


def _repair_survivors(now: Round) -> Roster | None:
    """Give both survivors all rows, because a replacement streams each row from only one of them."""
    view, done, newcomer = now.view, now.state.done, now.view.roster.newest
    partner = next(one for one in view.roster.members if one not in (newcomer, view.me))
    if "repair_pair" not in done:
        if not (view.is_sound(partner) and view.statuses[partner.number].roster == view.roster):
            return None
        if view.is_seen(newcomer):
            _limit_wait(now, f"The former machine {newcomer.number} still runs. Switch it off.")
        elif now.lasts(("fence", newcomer.serial), FENCE_S) and view.sees(partner):
            now.start("repair_pair", list_endpoints(now, partner), repairs=view.roster.members)
        return None
    old_node = now.readings.owners.get(newcomer.token, "")
    is_replaced = old_node.endswith(f":{newcomer.port}")
    if old_node and not is_replaced and "remove_nodes" not in done:
        now.start("remove_nodes", [old_node])
        return None
    now.absences.append(Absence(newcomer.serial, view.own.time_s, view.own.time_s))  # its source may miss later writes
    return replace(view.roster.at(GrowthStep.STREAMING), replaced=old_node if is_replaced else "")


def _await_newcomer(now: Round) -> Roster | None:
    view, one = now.view, now.view.roster.newest
    if view.is_complete:
        return replace(view.roster.at(GrowthStep.FACTOR_3), replaced="")
    if (status := view.statuses.get(one.number)) and status.failed_serial == one.serial != status.node_serial:
        now.postpone(now.state.step_retry, f"The node of {one} did not join.")
        return view.roster.with_new_node(GrowthStep.SURVIVORS, one.number, one.machine_id, one.name)
    return None


def _maintain(now: Round) -> None:
    """Repair when that is due, and finish an upgrade as soon as all machines have passed it."""
    view, state = now.view, now.state
    versions = [(one.build, one.is_upgrading) for one in view.statuses.values()]
    is_due = "maintain" not in state.done or now.lasts("maintained", MAINTAIN_EVERY_S) or versions != state.maintained
    if is_due and not state.task and view.is_connected and all(map(view.works, view.roster.members)):
        state.maintained = versions
        now.start("maintain", set(versions) == {(view.own.build, False)})


def _replicate(now: Round, factor: int) -> bool:
    """Give this machine's node a factor, and tell whether it has that."""
    if now.view.own.factor != factor:
        now.start("set_factor", factor)
    return now.view.own.factor == factor


def _is_factor_in_force(now: Round, factor: int) -> bool:
    if [one.factor for one in now.view.statuses.values()] == [factor] * FULL_COUNT:
        return now.lasts(("factor", factor), FORMER_STATEMENTS_S)
    _limit_wait(now, "The nodes did not agree in time.")
    return False


def _limit_wait(now: Round, reason: str) -> None:
    if now.lasts(reason, JOIN_TIMEOUT_S):
        raise _Disturbed(reason)


_STEPS: dict[str, Callable[[Round], Roster | None]] = {
    GrowthStep.WAITING: _begin,
    GrowthStep.JOINING: _await_nodes,
    GrowthStep.FACTOR_2: _copy_twice,
    GrowthStep.SURVIVORS: _repair_survivors,
    GrowthStep.STREAMING: _await_newcomer,
    GrowthStep.FACTOR_3: _copy_thrice,
    GrowthStep.READY: _maintain,
}
