"""Dates that name their month, such as `2 Mar 2026` or `1er juillet 2026`."""

from __future__ import annotations

import re

from store_manager.services.text.normalization import fold

_NAMES = (
    "january janvier enero janeiro januar gennaio januari",
    "february fevrier febrero fevereiro februar febbraio februari",
    "march mars marzo marco marz mrz maart mrt",
    "april avril abril aprile",
    "may mai mayo maio maggio mei",
    "june juin junio junho juni giugno",
    "july juillet julio julho juli luglio",
    "august aout agosto augustus",
    "september septembre septiembre setembro settembre",
    "october octobre octubre outubro oktober ottobre",
    "november novembre noviembre novembro",
    "december decembre diciembre dezembro dezember dicembre",
)
_WEEKDAY = r"(?:[^\W\d]{2,10}\.?,? )??"
_DAY = r"(?P<day>\d\d?)(?:st|nd|rd|th|er|\.)?"
_MONTH = r"(?P<month>[^\W\d]{3,10})\.?"
_REST = r",?[ /-](?:de )?(?P<year>\d{4}|\d\d)(?:,? (?:at |à )?(?P<clock>\d.*))?"
_FORMS = [
    re.compile(f"{_WEEKDAY}{start}{_REST}", re.IGNORECASE)
    for start in (f"{_DAY}[ /-](?:de )?{_MONTH}", f"{_MONTH}[ /-]{_DAY}")
]


def with_numbers(text: str) -> str:
    """Return a date that names its month as `2026-3-2`, with its time of day. Any other text stays as it is."""
    for form in _FORMS:
        if found := form.fullmatch(" ".join(text.split())):
            start = fold(found["month"])
            months = [month for month, names in enumerate(_NAMES, 1) if f" {start}" in f" {names}"]
            if len(months) == 1:
                year = found["year"] if found["year"][2:] else f"20{found['year']}"
                return f"{year}-{months[0]}-{found['day']} {found['clock'] or ''}".strip()
    return text
