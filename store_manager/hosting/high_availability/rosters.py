"""The roster: which machines a shop has, and how far its data are copied. Each machine keeps it on its disk.

`services.system.machine_states` has the steps of the copying, and their order.

Invariant: before FACTOR_3, the first machine has every acknowledged write. From then on, any two machines have.
"""

from __future__ import annotations

from dataclasses import dataclass, fields, replace
from typing import TYPE_CHECKING, Any

from store_manager.services.system.machine_states import GrowthStep
from store_manager.utils.token_ring import FIRST_TOKEN

if TYPE_CHECKING:
    from collections.abc import Mapping

FIRST = 1

NODE_PORTS = range(7000, 7009)
"""Cassandra knows a node by its address and port. With a port of its own, a node may get another one's address."""


def parse[Record](kind: type[Record], values: Mapping[str, Any], **parsed: Any) -> Record:
    """Return a dataclass from JSON. It skips unknown fields, because a newer version may have written them."""
    known = {one.name for one in fields(kind)}  # type: ignore[arg-type]
    return kind(**{name: value for name, value in values.items() if name in known} | parsed)


@dataclass(frozen=True)
class Member:
    """A machine. Its replacement has the same `number`. Each new, empty node of the shop gets a higher `serial`."""

    number: int
    machine_id: str
    name: str
    serial: int
    port: int = NODE_PORTS[0]
    """The port at which its node talks to the others."""
    absent_since_s: float = 0
    """Since when the others have sold without it. Only releases up to 1.5.0 set it, and a repair of all clears it.

    It is passed on unchanged, because a leader of 1.5.0 waits until its partner's roster equals its own.
    """

    @property
    def token(self) -> int:
        """Its node's token. The others follow the first one at once, so they own no row while the factor is 1."""
        return FIRST_TOKEN + self.number - FIRST

    def __str__(self) -> str:
        return f"machine {self.number} ({self.name})"


@dataclass(frozen=True)
class Roster:
    """The members, by number. `replaced` is the address and port of the node whose place the newest member takes."""

    members: tuple[Member, ...]
    step: str = GrowthStep.WAITING
    version: int = 0
    replaced: str = ""

    @classmethod
    def parse(cls, values: Mapping[str, Any]) -> Roster:
        """Return a roster from JSON."""
        return parse(cls, values, members=tuple(parse(Member, one) for one in values["members"]))

    @property
    def rank(self) -> tuple[bool, int, int, float]:
        """Of two rosters, that of the higher rank holds. So a replaced machine can't outrank its replacement."""
        return self.is_shared, self.newest.serial, self.version, sum(one.absent_since_s for one in self.members)

    @property
    def is_shared(self) -> bool:
        """Whether the first machine has asked for three replicas. It can never go on alone again."""
        return self.step not in (GrowthStep.WAITING, GrowthStep.JOINING, GrowthStep.FACTOR_2)

    @property
    def newest(self) -> Member:
        """The member that was the last to get a new node."""
        return max(self.members, key=lambda one: one.serial)

    def find(self, machine_id: str) -> Member | None:
        """Return a member, or None if this machine is none."""
        return next((one for one in self.members if one.machine_id == machine_id), None)

    def at(self, step: str, *changed: Member) -> Roster:
        """Return the next roster, in which these members take the places of their numbers."""
        members = {one.number: one for one in (*self.members, *changed)}
        return replace(
            self, members=tuple(map(members.__getitem__, sorted(members))), step=step, version=self.version + 1
        )

    def with_new_node(self, step: str, number: int, machine_id: str, name: str) -> Roster:
        """Return the next roster, in which this machine will start an empty node.

        Cassandra replaces a node only by one at the same port, and can't always do so after an attempt that failed.
        Then, as in the growth, the old node is removed. Cassandra ignores its port for a minute, so the port changes.
        """
        serial, ports = self.newest.serial + 1, {one.number: one.port for one in self.members}
        free = [port for port in NODE_PORTS if port not in ports.values()]
        next_free = min(free, key=lambda one: (one - self.newest.port) % len(NODE_PORTS))
        port = ports[number] if self.step in (GrowthStep.FACTOR_3, GrowthStep.READY) else next_free
        return self.at(step, Member(number, machine_id, name, serial, port))
