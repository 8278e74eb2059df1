"""The dated backups of a keyspace in one storage: their names, when the next is due, and which are deleted.

Only a name of exactly this form counts. So no other file is ever deleted.

A backup that is dated before the last one begins a new *era*, because the clock went back. Backups are ordered by
their generation (ADR 054) and their era first, so the newest is the one that was really made last.

An *interim* increment follows work between two regular backups. `increment-0003.0007` is the seventh on top of the
regular increment 3. No regular backup builds on one, so the chains stay short.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from datetime import datetime, timedelta
from itertools import pairwise
from typing import TYPE_CHECKING, NamedTuple

from store_manager import clocks
from store_manager.utils import clock_records

if TYPE_CHECKING:
    from collections.abc import Iterable

GENERATION = r"\d{8}T\d{6}\.\d{6}"
"""The pattern of a generation's id."""

_DATED = "%Y-%m-%dT%H%M%SZ"
_NAME = re.compile(
    r"(?P<keyspace>\w+)-(?P<time>(?P<day>\d{4}-\d\d-\d\d)T\d{6}Z)"
    rf"(\.generation-(?P<generation>{GENERATION}))?(\.era-(?P<era>\d+))?"
    r"\.(backup|increment-(?P<number>\d{4,})(\.(?P<interim>\d{4,}))?"
    r"-of-(?P<full>\d{4}-\d\d-\d\dT\d{6}Z))(\.age)?",
    re.ASCII,
)
"""The name of an increment has its number and the time of its full backup, so thinning needs no secret key."""

MAX_COUNTED_PAUSE = timedelta(days=1)
INTERIMS_KEPT = timedelta(hours=2)


class Era(NamedTuple):
    """A stretch of one generation in which the clock did not go back."""

    generation: str
    number: int


@dataclass(frozen=True)
class Retention:
    """Says until which age a backup is kept. It also stays while a kept increment needs it.

    | backup | is kept for |
    |---|---|
    | the first of a day | `days` |
    | any other regular one, and the last one before the newest | `recent` |
    | an interim increment | `INTERIMS_KEPT` |

    Its age is the time until the newest backup, in which a pause between two backups counts as a day at most. So a shop
    that was closed for long, or a wrong clock, deletes no more than a day does.
    """

    days: int
    recent: timedelta = timedelta(hours=30)

    def choose_expired(self, newest: str, earlier: list[str]) -> list[str]:
        """Return the `earlier` backups, given newest first, that can go now that `newest` is verified.

        None is deleted while a clock error is suspected, or by the first backup of an era or a generation.
        """
        if clock_records.find_suspected_error() or not earlier or _era_of(newest) > _era_of(earlier[0]):
            return []
        regular = [name for name in (newest, *earlier) if not interim_number_of(name)]
        first_of_day = {(_era_of(name), _parse(name)["day"]): name for name in regular}
        kept_for = {name: INTERIMS_KEPT for name in earlier if _era_of(name) == _era_of(newest)}
        kept_for |= dict.fromkeys([*regular, earlier[0]], self.recent)
        kept_for |= dict.fromkeys(first_of_day.values(), max(timedelta(self.days), self.recent))
        ages = _measure_ages(newest, earlier)
        kept = [newest, *(name for name in earlier if ages[name] < kept_for.get(name, self.recent))]
        return _leave_out_needed(earlier, kept)


def _measure_ages(newest: str, earlier: list[str]) -> dict[str, timedelta]:
    ages, age = {}, timedelta(0)
    for later, name in pairwise([newest, *earlier]):
        age += min(max(time_of(later) - time_of(name), timedelta(0)), MAX_COUNTED_PAUSE)
        ages[name] = age
    return ages


def _leave_out_needed(backups: list[str], kept: list[str]) -> list[str]:
    """Return the backups that are neither kept nor below a kept one."""
    last_regular = {_chain_of(name): number_of(name) for name in sorted(kept, key=number_of)}
    last_interim = {_base_of(name): interim_number_of(name) for name in sorted(kept, key=interim_number_of)}

    def is_needed(name: str) -> bool:
        if interim_number_of(name):
            return interim_number_of(name) <= last_interim.get(_base_of(name), 0)
        return number_of(name) <= last_regular.get(_chain_of(name), -1)

    return [name for name in backups if not is_needed(name)]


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


def name_interim(previous: str, began_at: datetime, number: int) -> str:
    """Return the name of an unencrypted interim increment that follows a backup."""
    position_in_chain = f"{number_of(previous):04}.{number:04}-of-{_full_time_of(previous)}"
    return f"{_stem_of(keyspace_of(previous), began_at, _era_of(previous))}.increment-{position_in_chain}"


def name_after(previous: str, began_at: datetime) -> str:
    """Return the name of the unencrypted increment that follows a backup."""
    position_in_chain = f"{number_of(previous) + 1:04}-of-{_full_time_of(previous)}"
    return f"{_stem_of(keyspace_of(previous), began_at, _era_of(previous))}.increment-{position_in_chain}"


def number_of(name: str) -> int:
    """Return the number of a regular increment in its chain, or of the one below an interim increment. Else 0."""
    return int(_parse(name).get("number") or 0)


def interim_number_of(name: str) -> int:
    """Return the number of an interim increment, and 0 for any other file."""
    return int(_parse(name).get("interim") or 0)


def is_increment(name: str) -> bool:
    """Tell whether this is the name of a regular or an interim increment."""
    return bool(_parse(name).get("full"))


def list_interims(regular: str, names: Iterable[str]) -> list[str]:
    """Return the interim increments on top of a regular backup among these files, by their numbers."""
    interims = filter(interim_number_of, select_all(names, keyspace_of(regular)))
    return sorted((name for name in interims if _base_of(name) == _base_of(regular)), key=interim_number_of)


def _base_of(name: str) -> tuple[tuple[Era, str], int]:
    return _chain_of(name), number_of(name)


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
    """Return the regular backups of a keyspace among these files, newest first."""
    return [name for name in select_all(names, keyspace) if not interim_number_of(name)]


def select_all(names: Iterable[str], keyspace: str) -> list[str]:
    """Return the regular and the interim backups of a keyspace among these files, newest first."""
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
