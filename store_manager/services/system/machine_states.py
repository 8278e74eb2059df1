"""The steps by which a shop grows to three machines, and its machines as `run` last saw them.

    growth       WAITING -> JOINING -> FACTOR_2 -> FACTOR_3 -> READY
                    ^----------'----------'        (any fault before FACTOR_3 leads back)
    replacement  SURVIVORS -> STREAMING -> FACTOR_3 -> READY
                    ^------------'                 (a node that fails to join leads back)

`run` keeps the step in its roster. It tells its server about the machines through a file.
"""

from __future__ import annotations

from contextlib import suppress
from dataclasses import asdict, dataclass, field
from typing import TYPE_CHECKING

from store_manager import machine_files
from store_manager.models.text_enums import TextEnum

if TYPE_CHECKING:
    from store_manager.settings import Settings


class GrowthStep(TextEnum):
    """How far a shop has come on its way to three machines, or with the replacement of one."""

    WAITING = "waiting"
    JOINING = "joining"
    FACTOR_2 = "factor-2"
    FACTOR_3 = "factor-3"
    READY = "ready"
    SURVIVORS = "survivors"
    STREAMING = "streaming"
    COPYING = "copying"
    """What the owner is shown for every step between WAITING and READY."""


FULL_COUNT = 3
"""The number of machines in a shop that has grown."""

TURN_LEASE = "upgrade of a machine"
"""A machine holds this lease while it is upgraded or restarted. Released versions know it by this name."""


@dataclass(frozen=True)
class Machine:
    """One machine. It is `up` if it sells, or waits for its data without a fault."""

    number: int
    name: str
    address: str
    up: bool


@dataclass(frozen=True)
class Machines:
    """`members` is empty until the shop has invited a machine. `alarms` has those of the others, with their details."""

    members: list[Machine] = field(default_factory=list)
    step: str = GrowthStep.WAITING
    percent: int = 0
    alarms: dict[str, str] = field(default_factory=dict)
    answering_nodes: int = FULL_COUNT
    """What the server itself sees, as a second opinion."""

    @property
    def count(self) -> int:
        """The number of machines."""
        return len(self.members) or 1

    @property
    def up(self) -> int:
        """The number of machines that are up."""
        return sum(one.up for one in self.members) if self.members else 1

    @property
    def may_fail(self) -> int:
        """How many machines may fail now without harm: 0 or 1."""
        return int(self.step == GrowthStep.READY and self.up == self.answering_nodes == FULL_COUNT)

    def describe(self) -> str:
        """Say whether a machine may fail now."""
        if self.may_fail:
            return "The shop has three machines, and any one of them may fail."
        if self.up < self.count:
            return f"{self.up} of the shop's {self.count} machines work, so none may fail now."
        if self.step == GrowthStep.COPYING:
            return f"The data are being copied between the machines: {self.percent} %."
        if self.count < FULL_COUNT:
            return f"The shop has {self.count} of three machines. `store-manager machines invite` adds the next one."
        return "The shop has three machines. The data are copied as soon as they are all ready."


def save(state: Machines) -> None:
    """Replace the file. On a full disk, the former one stays."""
    with suppress(OSError):
        machine_files.MACHINE_STATES.write(asdict(state))


def find(settings: Settings) -> Machines | None:
    """Return the machines, or None for a store that `setup` did not prepare."""
    with suppress(OSError, ValueError):
        values = machine_files.MACHINE_STATES.read()
        return Machines(**{**values, "members": [Machine(**one) for one in values["members"]]})
    return Machines() if settings.store_address else None
