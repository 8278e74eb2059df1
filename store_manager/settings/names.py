"""Finds variables that are named like a setting but are none, so that a misspelt setting gets a warning."""

from __future__ import annotations

import re
from difflib import SequenceMatcher
from typing import TYPE_CHECKING

from store_manager.settings.declarations import SETTINGS

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping

SECRETS = frozenset(one.name for one in SETTINGS if one.secret)
NAMES = frozenset(one.name for one in SETTINGS) | {one.file_name for one in SETTINGS if one.secret}
FAMILIES = frozenset(name.partition("_")[0] for name in NAMES)
"""The first words of all settings, such as CASSANDRA."""

LIKE_A_SETTING = re.compile(rf"\b(?:{'|'.join(sorted(FAMILIES))})_[A-Z_]+\b")

_OF_OTHERS = re.compile(r"HTTP_PROXY|\w+_IMAGE|\w+_SERVICE_(HOST|PORT)(_\w+)?|\w+_PORT_\d+_(TCP|UDP|SCTP)(_\w+)?")
"""What proxies, compose files and Kubernetes call their variables; the latter are named after its services."""

MISSPELT = 0.82
"""From which similarity on two words are the same one, misspelt."""


def describe_unknown(environment: Mapping[str, str], file: Mapping[str, str]) -> Iterator[str]:
    """Yield a warning for each variable that looks like a setting and is not one.

    In the `.env` file, that is every name that begins like a setting. The environment has many variables of other
    programs, so only a misspelt name counts there, and only while the right one is not set.
    """
    for name in _find_unknown(file):
        meant, similarity = _find_meant(name)
        warning = f"{name} in the file .env is not a setting of the store, and is ignored."
        if similarity >= MISSPELT:
            yield f"{warning} Did you mean {meant}?"
        elif _family_of(name) in FAMILIES:
            yield warning
    for name in _find_unknown(environment):
        if _family_of(name) in FAMILIES:
            meant, similarity = _find_meant(name)
            if similarity >= MISSPELT and meant not in environment:
                yield f"{name} in the environment is not a setting of the store, and is ignored. Did you mean {meant}?"


def _find_unknown(values: Mapping[str, str]) -> list[str]:
    return [name for name, text in values.items() if text and name not in NAMES and not _OF_OTHERS.fullmatch(name)]


def _family_of(name: str) -> str:
    return re.split(r"[_.-]", name.upper())[0]


def _find_meant(name: str) -> tuple[str, float]:
    """Return the setting with the most similar name, and how similar their less similar parts are, from 0 to 1."""
    # With `_FILE` at the end, somebody wants to name a file that holds the value, which only secrets have.
    family, _, rest = re.sub(r"[.-]", "_", name.upper()).removesuffix("_FILE").partition("_")

    def similarity(known: str) -> float:
        known_family, _, known_rest = known.partition("_")
        return min(_compare(family, known_family), _compare(rest, known_rest))

    meant = max(sorted(NAMES), key=similarity)
    return meant, similarity(meant)


def _compare(one: str, other: str) -> float:
    return SequenceMatcher(None, one, other).ratio()
