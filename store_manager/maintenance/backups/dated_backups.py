"""The dated backups of a keyspace in one storage: their names, when the next is due, and which are deleted.

Only a name of exactly this form counts. So no other file is ever deleted.

A backup that is dated before the last one begins a new *era*, because the clock went back. Backups are ordered by
their generation (ADR 054) and their era first, so the newest is the one that was really made last.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from datetime import datetime
from typing import TYPE_CHECKING, NamedTuple

from store_manager import clocks
from store_manager.utils import clock_records

if TYPE_CHECKING:
    from collections.abc import Iterable
    from datetime import timedelta

GENERATION = r"\d{8}T\d{6}\.\d{6}"
"""The pattern of a generation's id."""

_DATED = "%Y-%m-%dT%H%M%SZ"
_NAME = re.compile(
    r"(?P<keyspace>\w+)-(?P<time>(?P<day>\d{4}-\d\d-\d\d)T\d{6}Z)"
    rf"(\.generation-(?P<generation>{GENERATION}))?(\.era-(?P<era>\d+))?"
    r"\.(backup|increment-(?P<number>\d{4,})-of-(?P<full>\d{4}-\d\d-\d\dT\d{6}Z))(\.age)?",
    re.ASCII,
)
"""The name of an increment has its number and the time of its full backup, so thinning needs no secret key."""


class Era(NamedTuple):
    """A stretch of one generation in which the clock did not go back."""

    generation: str
    number: int


@dataclass(frozen=True)
class Retention:
    """Keeps the newest `count` backups. With `thins`, it also keeps the first backup of the last `count` days.

    Only days with a backup count, so a shop that was closed for long, or a wrong clock, deletes no more than usual.
    A backup also stays while a kept increment needs it.
    """

    count: int
    thins: bool = False

    def choose_expired(self, newest: str, earlier: list[str]) -> list[str]:
        """Return the `earlier` backups, given newest first, that can go now that `newest` is verified.

        None is deleted while a clock error is suspected, or by the first backup of an era or a generation.
        """
        if clock_records.find_suspected_error() or (earlier and _era_of(newest) > _era_of(earlier[0])):
            return []
        first_of_day = {(_era_of(name), _parse(name)["day"]): name for name in (newest, *earlier)} if self.thins else {}
        daily = {first_of_day[day] for day in sorted(first_of_day)[-self.count :]}
        needed = {_chain_of(name): name for name in sorted({newest, *earlier[: self.count - 1], *daily})}
        return [name for name in earlier[self.count - 1 :] if name > needed.get(_chain_of(name), "")]


def name_of(keyspace: str, began_at: datetime, existing: Iterable[str] = (), generation: str = "") -> str:
    """Return the name of an unencrypted backup that began at this time (UTC), after its generation's `existing`."""
    earlier = select(existing, keyspace)
    era = _era_of(earlier[0]).number + (_parse(earlier[0])["time"] > f"{began_at:{_DATED}}") if earlier else 0
    return f"{_stem_of(keyspace, began_at, Era(generation, era))}.backup"


def _stem_of(keyspace: str, began_at: datetime, era: Era) -> str:
    generation = f".generation-{era.generation}" if era.generation else ""
    return f"{keyspace}-{began_at:{_DATED}}{generation}" + (f".era-{era.number}" if era.number else "")


def generation_of(name: str) -> str:
    """Return the id of a backup's generation. That of the first is empty."""
    return _parse(name).get("generation") or ""


def _era_of(name: str) -> Era:
    return Era(generation_of(name), int(_parse(name).get("era") or 0))


def position_of(name: str) -> tuple[Era, str]:
    """Return when a dated backup was made, whatever its keyspace and its form are."""
    return _era_of(name), _parse(name)["time"]


def rank_of(name: str) -> tuple[Era, str]:
    """Return what orders the backups of a keyspace, with the newest generation last."""
    return _era_of(name), name


def name_after(previous: str, began_at: datetime) -> str:
    """Return the name of the unencrypted increment that follows a backup."""
    position_in_chain = f"{number_of(previous) + 1:04}-of-{_full_time_of(previous)}"
    return f"{_stem_of(keyspace_of(previous), began_at, _era_of(previous))}.increment-{position_in_chain}"


def number_of(name: str) -> int:
    """Return the number of an increment in its chain, and 0 for any other file."""
    return int(_parse(name).get("number") or 0)


def keyspace_of(name: str) -> str:
    """Return the keyspace of a dated backup, and nothing for any other file."""
    return _parse(name).get("keyspace", "")


def time_of(name: str) -> datetime:
    """Return when a dated backup began (naive UTC)."""
    return datetime.fromisoformat(_parse(name)["time"]).replace(tzinfo=None)


def list_chain(name: str, backups: Iterable[str]) -> list[str]:
    """Return those of a keyspace's backups that have the same full backup as this one, oldest first."""
    return sorted(one for one in backups if _chain_of(one) == _chain_of(name))


def _chain_of(name: str) -> tuple[Era, str]:
    return _era_of(name), _full_time_of(name)


def _full_time_of(name: str) -> str:
    return _parse(name)["full"] or _parse(name)["time"]


def select(names: Iterable[str], keyspace: str) -> list[str]:
    """Return the backups of a keyspace among these files, newest first."""
    return sorted((name for name in names if _parse(name).get("keyspace") == keyspace), key=rank_of, reverse=True)


def list_keyspaces(names: Iterable[str]) -> list[str]:
    """Return the keyspaces that have backups among these files."""
    return sorted({parts["keyspace"] for parts in map(_parse, names) if parts})


def is_due(names: Iterable[str], keyspace: str, interval: timedelta) -> bool:
    """Tell whether the newest backup among these files did not begin within the last `interval`."""
    return not select_since(select(names, keyspace)[:1], clocks.now() - interval)


def select_since(backups: list[str], since: datetime | None) -> list[str]:
    """Return those of these backups, given newest first, that began in the last era between this time (UTC) and now."""
    first = f"{since:{_DATED}}" if since else ""
    last = f"{clocks.now():{_DATED}}"
    return [name for name in backups if _era_of(name) == _era_of(backups[0]) and first < _parse(name)["time"] <= last]


def _parse(name: str) -> dict[str, str]:
    found = _NAME.fullmatch(name)
    return found.groupdict() if found else {}
