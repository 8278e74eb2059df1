"""The part of a round that notices a node that misses writes, and repairs it. Every machine does so, in every step.

Any two nodes together have every acknowledged write. So a repair of two nodes brings both up to date.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.hosting.high_availability.absences import Absence
from store_manager.hosting.high_availability.round_state import Retry
from store_manager.maintenance.cluster.repair_schedule import FULL_INTERVAL
from store_manager.services.system.machine_states import FULL_COUNT, GrowthStep

if TYPE_CHECKING:
    from store_manager.hosting.high_availability.cluster_view import View
    from store_manager.hosting.high_availability.rosters import Member
    from store_manager.hosting.high_availability.round_state import Round

NOTICE_S = 6.0
"""How long a node must see only one other. A machine that is cut off itself loses sight of both within this time."""

RECORD_AHEAD_S = 8.0
"""An absence is recorded this far ahead, so that the disk is not written in every round."""

TURN_S = 10.0
"""Each machine waits this much longer than the one before it, so that only one of them repairs."""

SLOW_TURN_S = 120.0
"""The same, if the leader is about to repair all three, or a machine whose status is silent may be repairing."""

NEGLECT_S = 600.0
"""The scheduled repairs count as neglected when they have not been possible for so long."""

REPEAT_EVERY_S = 24 * 3600.0
"""How often a node is repaired that keeps missing writes, because it reaches only one of the others."""


def note_absences(now: Round) -> None:
    """Record the node without which this machine's node has a quorum, while the shop sells."""
    view = now.view
    time_s = view.own.time_s
    if not (view.roster.is_shared and view.own.sees):
        return
    for member in view.roster.members:
        if member == view.me or view.sees(member):
            continue
        is_missed = now.lasts(("missed", member.serial), NOTICE_S)
        needs_record = is_missed and view.absences[member.number].until_s <= time_s
        if needs_record and _does_shop_sell(view) and not view.find_fault():
            now.absences.append(Absence(member.serial, time_s, time_s + RECORD_AHEAD_S))


def _does_shop_sell(view: View) -> bool:
    return any(status.can_sell for status in view.statuses.values())


def repair_if_due(now: Round) -> None:
    """Repair this machine's node with another one, if either is behind, or if the scheduled repairs can't run.

    The machines take turns by their numbers. Machine 2 starts when the repair has been due for 2 * 10 = 20 s, and no
    machine has had a task or an upgrade meanwhile. If another repair may overlap, it waits 2 * 120 = 240 s.
    """
    view = now.view
    if view.own.factor != FULL_COUNT or view.is_late(view.me):
        return
    partners = _list_partners(now)
    if not partners:
        now.state.catch_up_retry = Retry()
        return
    if any(status.has_task or status.is_upgrading for status in view.statuses.values()):
        return
    turn_s = SLOW_TURN_S if _may_overlap_another_repair(view) else TURN_S
    is_own_turn = now.lasts("repair is due", turn_s * view.me.number)
    retry = now.state.catch_up_retry
    if is_own_turn and now.now_s >= retry.due_s:
        partner = partners[retry.failures % len(partners)]  # each failure moves on to the next one
        now.start("repair_pair", list_endpoints(now, partner), repairs=(view.me, partner), is_step=False)


def _list_partners(now: Round) -> list[Member]:
    """Return the machines to repair with: those that are due, and then, if this machine is due itself, all."""
    view = now.view
    is_neglected = not _can_run_scheduled_repairs(view) and now.lasts("not maintained", NEGLECT_S)
    due = [member for member in view.roster.members if _is_due(view, member, is_neglected=is_neglected)]
    candidates = [*due, *view.roster.members] if view.me in due else due
    return [member for member in candidates if _can_be_partner(view, member)]


def _can_run_scheduled_repairs(view: View) -> bool:
    return view.roster.step == GrowthStep.READY and view.is_connected and all(map(view.works, view.roster.members))


def _may_overlap_another_repair(view: View) -> bool:
    """Tell whether a machine whose status is silent may be repairing, or the leader is about to repair all three."""
    has_silent_machine = any(view.sees(member) and member.number not in view.statuses for member in view.roster.members)
    sees_both_others = len(view.own.sees) == FULL_COUNT - 1
    is_full_repair_next = view.roster.step == GrowthStep.FACTOR_3 and (view.is_complete or sees_both_others)
    return has_silent_machine or is_full_repair_next


def list_endpoints(now: Round, partner: Member) -> list[str]:
    """Return the address and port of this machine's node, and of one that it sees."""
    return [f"{now.view.own.address}:{now.view.me.port}", now.readings.owners[partner.token]]


def _is_due(view: View, member: Member, *, is_neglected: bool) -> bool:
    """Tell whether a node needs a repair.

    A node that is behind needs one `TURN_S` after its absence has ended, or after a day if the absence goes on.
    Any other needs one only if the scheduled repairs are neglected, and its last one is older than their interval.
    """
    absence = view.absences[member.number]
    time_s = view.own.time_s
    if absence.is_behind:
        return time_s > min(absence.until_s + TURN_S, absence.since_s + REPEAT_EVERY_S)
    return is_neglected and time_s - absence.repaired_s > FULL_INTERVAL.total_seconds()


def _can_be_partner(view: View, member: Member) -> bool:
    """Tell whether this machine's node hears that member's node, and may copy from it. It never hears itself."""
    if not view.sees(member) or view.is_late(member):
        return False
    if member.number in view.statuses:
        return view.has_node(member)
    # In a replacement, the node with the newcomer's token may still be the old one.
    return member != view.roster.newest or view.roster.step not in (GrowthStep.SURVIVORS, GrowthStep.STREAMING)
