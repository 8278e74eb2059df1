"""The time of a sale, whose day, time of day and time zone may each have a column."""

from __future__ import annotations

import re
from contextlib import suppress
from datetime import UTC, datetime, time, timedelta, timezone, tzinfo
from decimal import Decimal
from functools import cache
from typing import TYPE_CHECKING
from zoneinfo import ZoneInfo, available_timezones

from store_manager.services.spreadsheets.faults import Fault
from store_manager.services.spreadsheets.formats.name_folding import fold_name

if TYPE_CHECKING:
    from store_manager.services.spreadsheets.formats.cells import Cell
    from store_manager.services.spreadsheets.readers.rows import Row

_CLOCK = re.compile(r"(?:[\d/.-]{8,10}[ t])?(\d\d?)(?:[:h.](\d\d)(?:[:.](\d\d)(?:\.\d+)?)?)?\s*(?:([ap])\.?\s*m\.?)?")
_OWN_OFFSET = re.compile(r":\d\d(\.\d+)? ?([+-]\d\d(:?\d\d)?|Z|UTC)$", re.IGNORECASE)
_OFFSET = re.compile(r"\(?(?:UTC|GMT)? ?([+-])(0?\d|1[0-4])(?::?([0-5]\d))?\)?")
_NOON = 12

_REGIONS = {
    "America/New_York": "eastern time us canada, eastern time, eastern",
    "America/Chicago": "central time us canada, central time, central",
    "America/Denver": "mountain time us canada, mountain time, mountain",
    "America/Los_Angeles": "pacific time us canada, pacific time, pacific",
    "America/Halifax": "atlantic time canada",
    "America/Indiana/Indianapolis": "indiana east",
    "America/Phoenix": "arizona",
    "Europe/London": "edinburgh",
    "Asia/Tokyo": "osaka, sapporo",
    "Pacific/Auckland": "wellington",
}
"""What Square calls the zones that it does not name by their city or state."""


def read_moment(row: Row, store_zone: tzinfo) -> datetime | None:
    """Return when a row was sold, in UTC; None if its cells are empty or wrong."""
    if (text := row.get("sold_at")) is None:
        return None
    moment = datetime.fromisoformat(text)
    if _OWN_OFFSET.search(row.raw("sold_at")) or row.filled.keys().isdisjoint(("sold_time", "time_zone")):
        return moment
    local = moment.astimezone(store_zone)
    if "sold_time" in row.filled:
        try:
            local = datetime.combine(local.date(), _read_clock(row.cells[row.filled["sold_time"][0]]), store_zone)
        except Fault as fault:
            row.report("sold_time", fault)
            return None
    if (name := row.raw("time_zone")) and name.upper() != local.tzname():
        if zone := _find_zone(name):
            local = local.replace(tzinfo=zone)
        else:
            row.notes.append(Fault("unknown_zone", text=name))
    try:
        return local.astimezone(UTC)
    except OverflowError:
        row.report("sold_at", Fault("not_a_time", text=row.raw("sold_at")))
        return None


def _read_clock(cell: Cell) -> time:
    if isinstance(cell, Decimal) and 0 <= cell < 1:  # a workbook's time without its format
        cell = timedelta(seconds=round(cell * 86400))
    found = _CLOCK.fullmatch(str(cell).strip().lstrip("'").lower())
    if found and (found[2] or found[4]):
        hour, minute, second = (int(part or 0) for part in found.groups()[:3])
        if found[4] and hour <= _NOON:
            hour = hour % _NOON + _NOON * (found[4] == "p")
        with suppress(ValueError):
            return time(hour, minute, second)
    raise Fault("not_a_clock", text=cell)


def _find_zone(name: str) -> tzinfo | None:
    if found := _OFFSET.fullmatch(name):
        return timezone(int(f"{found[1]}1") * timedelta(hours=int(found[2]), minutes=int(found[3] or 0)))
    key = _list_zones().get(fold_name(name))
    return ZoneInfo(key) if key else None


@cache
def _list_zones() -> dict[str, str]:
    """Return the key of each zone, by its folded name and by that of its city."""
    keys = sorted(key for key in available_timezones() if "/" in key)  # EST would have no summer time
    zones = {fold_name(name): key for key in keys for name in (key, key.rpartition("/")[2])}
    return zones | {name: key for key, names in _REGIONS.items() for name in names.split(", ")}
