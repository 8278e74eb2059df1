"""Tells the owner about the shop's machines: by alarms, in the log, and through the file that `/health` reads."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING

from store_manager.services.system import alarms, machine_states
from store_manager.services.system.machine_states import (
    GrowthStep,
    Machine,
    Machines,
)
from store_manager.utils import journald
from store_manager.utils.journald import Priority

if TYPE_CHECKING:
    from store_manager.hosting.high_availability.cluster_view import View
    from store_manager.hosting.high_availability.heartbeat import Heartbeat
    from store_manager.hosting.high_availability.rosters import Member

ALARMS = ("MACHINE_DOWN", "MACHINES_DIFFER", "COPYING_FAILED", "CLOCKS_DIFFER")

DOWN_AFTER_S, IDLE_AFTER_S = 60.0, 600.0
"""How long a machine may have a fault, and how long it may not sell without one. A restart takes less."""

DIFFERENT_AFTER_S = 3600.0
"""An upgrade or a new setting reaches all machines within this time."""

MAX_CLOCK_SPREAD_S = 5.0
"""The store's sums rely on clocks that differ by no more."""

PERCENTS: dict[str, tuple[int, int]] = {
    GrowthStep.JOINING: (0, 10),
    GrowthStep.FACTOR_2: (10, 55),
    GrowthStep.SURVIVORS: (0, 35),
    GrowthStep.STREAMING: (35, 55),
    GrowthStep.FACTOR_3: (55, 99),
}
"""Where the progress stands at the beginning and at the end of each step."""


class Reporter:
    """Each machine shows the alarms of all. Only one raises an alarm about the others, so the owner gets one mail."""

    def __init__(self, heartbeat: Heartbeat) -> None:
        self._heartbeat, self._said = heartbeat, ""
        self._since_s: dict[str, float] = {}
        self._published: Machines | None = None

    def report(self) -> None:
        """Bring the alarms and the file up to date, and log what has changed."""
        view = self._heartbeat.view()
        self._raise_alarms(view)
        if (state := self._summarize(view)) != self._published:
            machine_states.save(state)
            self._published = state
        if (sentence := state.describe()) != self._said and view.works(view.me):
            self._said = sentence
            journald.say(sentence, Priority.WARNING if state.up < state.count else Priority.INFO)

    def _raise_alarms(self, view: View) -> None:
        faults = {one: fault for one in view.roster.members if (fault := self._find_lasting_fault(view, one))}
        speakers = [one for one in view.roster.members if one not in faults and not _find_fault(view, one)]
        is_speaker = speakers[:1] == [view.me]
        self._set("MACHINE_DOWN", " ".join(faults.values()) if is_speaker else "")
        differences = view.list_differences()
        is_lasting = self._lasts("differences", DIFFERENT_AFTER_S, is_so=bool(differences))
        # A difference keeps the growth from starting, so the owner learns of it at once.
        is_due = is_speaker and differences and (is_lasting or not view.roster.is_shared)
        self._set("MACHINES_DIFFER", f"They differ in {', '.join(differences)}." if is_due else "")
        clocks = describe_clocks(view)
        is_lasting = self._lasts("clocks", DOWN_AFTER_S, is_so=bool(clocks))  # one slow response spoils a measurement
        self._set("CLOCKS_DIFFER", clocks if is_speaker and is_lasting else "")

    def _find_lasting_fault(self, view: View, member: Member) -> str | None:
        fault = _find_fault(view, member)
        is_down = self._lasts(f"{member.machine_id} down", DOWN_AFTER_S, is_so=fault is not None)
        is_idle = self._lasts(f"{member.machine_id} idle", IDLE_AFTER_S, is_so=not view.works(member))
        return f"Machine {member.number} ({member.name}) {fault or 'does not sell.'}" if is_down or is_idle else None

    def _lasts(self, name: str, for_s: float, *, is_so: bool) -> bool:
        if not is_so:
            self._since_s.pop(name, None)
        return is_so and time.monotonic() - self._since_s.setdefault(name, time.monotonic()) >= for_s

    def _set(self, code: str, detail: str) -> None:
        if detail:
            alarms.begin(self._heartbeat.settings, code, detail)
        else:
            alarms.end(self._heartbeat.settings, code)

    def _summarize(self, view: View) -> Machines:
        addresses = self._heartbeat.membership.addresses | {view.me.machine_id: view.own.address}
        members = [
            Machine(one.number, one.name, addresses.get(one.machine_id, ""), view.works(one))
            for one in view.roster.members
        ]
        told = {
            code: f"Machine {number}: {detail}"
            for number, status in view.statuses.items()
            for code, detail in status.alarms.items()
            if status is not view.own and code not in alarms.OUTAGES
        }
        if (step := view.roster.step) in (GrowthStep.WAITING, GrowthStep.READY):
            return Machines(members, step, 100 * (step == GrowthStep.READY), told)
        first, last = PERCENTS[step]
        repaired = max(one.repaired for one in view.statuses.values())
        return Machines(members, GrowthStep.COPYING, first + 5 * int((last - first) * repaired / 5), told)


def describe_clocks(view: View) -> str:
    """Name the two machines whose clocks differ most, if they differ too much."""
    skews_s = {number: one.skew_s for number, one in view.statuses.items()}
    slow, fast = min(skews_s, key=skews_s.__getitem__), max(skews_s, key=skews_s.__getitem__)
    if (spread_s := skews_s[fast] - skews_s[slow]) <= MAX_CLOCK_SPREAD_S:
        return ""
    return f"The clock of machine {fast} is {spread_s:,.0f} s ahead of that of machine {slow}."


def _find_fault(view: View, member: Member) -> str | None:
    """Describe what is wrong with a machine. One that starts or waits has no fault."""
    if (status := view.statuses.get(member.number)) is None:
        return "does not answer."
    if status.outage is not None:
        return f"has stopped. {status.outage}"
    if status.factor and status.sees == () and any(one.sees for one in view.statuses.values()):
        return f"answers, but its database reaches no other. Let the firewalls allow TCP {member.port}."
    return "answers, but its database does not." if status.is_serving and not status.factor else None
