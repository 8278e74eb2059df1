"""What a machine concludes from its own status and from those of the others. Nothing here acts.

Only Cassandra's quorum decides who may sell. So it does no harm if two machines have the name, or repair, for a moment.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from functools import cached_property
from typing import TYPE_CHECKING, Any

from store_manager.hosting.high_availability import absences, rosters
from store_manager.hosting.high_availability.rosters import FIRST, Member, Roster
from store_manager.services.system.alarms import OUTAGES
from store_manager.services.system.machine_states import FULL_COUNT, GrowthStep

if TYPE_CHECKING:
    from collections.abc import Mapping

    from store_manager.hosting.high_availability.absences import Absence

MAX_SKEW_S = 20
"""A machine does not serve with a clock that differs more. An alarm warns of a smaller difference."""

SILENCE_S = 8.0
"""A machine, a server or another node that has not been heard for so long counts as down."""

ALONE_S = 30.0
"""A machine that hears no status and no node for so long stops its own node. Its replacement waits longer."""


@dataclass(frozen=True)
class Status:
    """What a machine tells the others. Other versions read it, so a field keeps its meaning, and has a default."""

    machine_id: str
    address: str
    roster: Roster
    time_s: float = 0
    build: str = ""
    node_serial: int | None = None
    failed_serial: int | None = None
    """The serial of a node that could not start."""
    factor: int = 0
    """The replication factor as its node knows it; 0 while that node does not respond."""
    is_serving: bool = False
    can_sell: bool = False
    has_name: bool = False
    is_upgrading: bool = False
    repaired: float = 0
    """How much is done of the repair that it leads, from 0 to 1."""
    alarms: dict[str, str] = field(default_factory=dict)
    digests: dict[str, str] = field(default_factory=dict)
    lag_s: float = 0
    """How far its clock is behind the latest time that it has shown."""
    skew_s: float = 0
    """Its clock minus that of the listener, who measures it."""
    sees: tuple[int, ...] = ()
    """The numbers of the machines whose nodes its own node hears."""
    absences: tuple[Absence, ...] = ()
    has_task: bool = False

    @classmethod
    def parse(cls, values: Mapping[str, Any], skew_s: float = 0) -> Status:
        """Return a status from JSON."""
        roster = Roster.parse(values["roster"])
        sees = tuple(values.get("sees", ()))
        return rosters.parse(cls, values, roster=roster, skew_s=skew_s, sees=sees, absences=absences.parse(values))

    @property
    def outage(self) -> str | None:
        """Why its node does not run, if that is a fault."""
        return next((self.alarms[code] for code in OUTAGES if code in self.alarms), None)


@dataclass(frozen=True)
class View:
    """The statuses of this machine and of the members that it hears now, by their numbers."""

    roster: Roster
    me: Member
    statuses: Mapping[int, Status]

    @cached_property
    def own(self) -> Status:
        """The status of this machine."""
        return self.statuses[self.me.number]

    @cached_property
    def others(self) -> list[Status]:
        """The statuses of the other machines."""
        return [status for number, status in self.statuses.items() if number != self.me.number]

    @cached_property
    def absences(self) -> dict[int, Absence]:
        """What the machines together know of the writes that each member has missed, by its number."""
        told = {one for status in self.statuses.values() if abs(status.skew_s) <= MAX_SKEW_S for one in status.absences}
        latest_s = self.own.time_s + self.own.lag_s + MAX_SKEW_S
        told = {one for one in told if one.repaired_s <= latest_s}  # a wrong clock must not hide later absences
        return {one.number: absences.merge(one, told) for one in self.roster.members}

    def is_late(self, member: Member) -> bool:
        """Tell whether a machine's node would bring deleted rows back."""
        return self.absences[member.number].is_late(self.own.time_s)

    def is_sound(self, member: Member) -> bool:
        """Tell whether a machine's node responds, and may be copied from."""
        return self.has_node(member) and not self.is_late(member)

    def sees(self, member: Member) -> bool:
        """Tell whether this machine's node hears the node with that member's token."""
        return member.number in self.own.sees

    def is_seen(self, member: Member) -> bool:
        """Tell whether any node hears the node with that member's token."""
        return any(member.number in one.sees for one in self.statuses.values())

    def has_node(self, member: Member) -> bool:
        """Tell whether a machine's node has joined, and responds."""
        status = self.statuses.get(member.number)
        return status is not None and status.node_serial == member.serial and status.factor > 0

    def is_joining(self, member: Member) -> bool:
        """Tell whether a machine is still starting its new node."""
        status = self.statuses.get(member.number)
        return status is not None and member.serial not in (status.node_serial, status.failed_serial)

    def works(self, member: Member) -> bool:
        """Tell whether a machine does its part: it sells, or it has no fault while it waits for its data."""
        if (status := self.statuses.get(member.number)) is None:
            return False
        if status.node_serial == member.serial and (self.roster.is_shared or member.number == FIRST):
            return self.has_node(member) and status.can_sell
        return status.outage is None

    @property
    def is_complete(self) -> bool:
        """Whether all three nodes respond."""
        return sum(map(self.has_node, self.roster.members)) == FULL_COUNT

    @cached_property
    def is_connected(self) -> bool:
        """Whether all three nodes are sound, and hear each other."""
        are_heard = all(len(one.sees) == FULL_COUNT - 1 for one in self.statuses.values())
        return are_heard and all(map(self.is_sound, self.roster.members))

    @cached_property
    def leads(self) -> bool:
        """Whether this machine moves the roster on, and repairs."""
        able = [one for one in self.roster.members if self.has_node(one)]
        return able[:1] == [self.me] and (self.roster.is_shared or self.me.number == FIRST)

    @property
    def audits(self) -> bool:
        """Whether it is this machine's turn to audit. It does not slow the copying down."""
        return self.leads and (
            self.roster.step in (GrowthStep.WAITING, GrowthStep.READY) or len(self.statuses) < FULL_COUNT
        )

    @property
    def gets_name(self) -> bool:
        """Whether this machine announces the shop's name. If none can sell, one still shows the owner what is wrong."""
        if not self.roster.is_shared:
            return self.me.number == FIRST
        numbers = [number for number, one in self.statuses.items() if one.can_sell]
        numbers = numbers or [number for number, one in self.statuses.items() if one.is_serving]
        holders = [number for number in numbers if self.statuses[number].has_name]
        return min(holders or numbers, default=None) == self.me.number

    @property
    def needs_node(self) -> bool:
        """Whether it is this machine's turn to run a node."""
        if self.own.node_serial == self.me.serial or not self.needs_partner:
            return True
        # One joins after the other, or the third could ask the first for a range that the second has just taken.
        is_next = self.roster.step == GrowthStep.JOINING and all(
            map(self.has_node, self.roster.members[: self.me.number - 1])
        )
        return (is_next or self.roster.step == GrowthStep.STREAMING) and self.is_joining(self.me)

    @property
    def needs_partner(self) -> bool:
        """Whether its node may run only while it hears another machine, which would tell it of its replacement."""
        return self.roster.is_shared or self.me.number != FIRST

    @property
    def is_clock_confirmed(self) -> bool:
        """Whether another machine has the same time, and its clock has not gone back."""
        return self.needs_partner and any(max(abs(one.skew_s), one.lag_s) <= MAX_SKEW_S for one in self.others)

    def find_fault(self) -> str | None:
        """Return why this machine's node must not run, if so."""
        may_write = self.others or self.own.factor or not self.needs_partner
        if self.own.lag_s > MAX_SKEW_S and may_write and not self.is_clock_confirmed:
            return (
                f"This machine's clock has gone back by {self.own.lag_s:,.0f} s, so older writes would hide new ones. "
                "Set the clock. If its former time was the wrong one, follow the restore sheet."
            )
        if not self.needs_partner:
            return None
        skew_s = min((abs(one.skew_s) for one in self.others), default=0)
        if skew_s > MAX_SKEW_S:
            return f"This machine's clock differs from that of the others by {skew_s:,.0f} s. Set the clocks."
        if self.is_late(self.me) and self.needs_node:
            return (
                "This machine missed changes more than nine days ago, so it would bring deleted data back. "
                f"{self._advise_late_machine()}"
            )
        return None

    def _advise_late_machine(self) -> str:
        rescue = "run `store-manager machines rescue FILE` on"
        if sum(map(self.is_late, self.roster.members)) > 1:
            best = max(self.roster.members, key=lambda one: (not self.is_late(one), self.absences[one.number].since_s))
            return f"So did another machine. To save the shop, stop all three stores, and {rescue} {best}."
        return f"It gets a new copy by itself once both other machines work. If one is lost, {rescue} the other."

    def list_differences(self) -> list[str]:
        """Return the names of what should be the same on all machines, and is not."""
        own = self.own.digests
        names = {name for one in self.others for name, digest in one.digests.items() if own.get(name, digest) != digest}
        return sorted(names) + ["the version"] * any(one.build != self.own.build for one in self.others)


def advise_replacement(member: Member) -> str:
    """Return the sentence that says how to replace a machine."""
    return f"Replace it: run `store-manager machines invite --replace {member.number}` on another machine."
