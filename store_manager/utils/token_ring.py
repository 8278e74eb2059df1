"""Computations on the token ring, and nodetool's letters for the state of a node."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

RING_SIZE = 2**64
FIRST_TOKEN = -(2**63)

_STATE_LETTERS = {
    "NORMAL": "N",
    "shutdown": "N",
    "BOOT": "J",
    "BOOT_REPLACE": "J",
    "hibernate": "J",  # a replacement that has the address of the dead node
    "LEAVING": "L",
    "LEFT": "L",
    "MOVING": "M",
}
"""By gossip's status: normal, joining, leaving or moving."""


def state_letter(status: str) -> str:
    """Return the second letter of nodetool's state for a status in gossip; `?` if it is unknown."""
    return _STATE_LETTERS.get(status.partition(",")[0], "?")


def shares(tokens: Mapping[str, Sequence[int]]) -> dict[str, float]:
    """Return the part of the ring, between 0 and 1, that each address owns: a token owns the range that it ends."""
    owned = dict.fromkeys(tokens, 0.0)
    for width, _, address in _ranges(tokens):
        owned[address] += width / RING_SIZE
    return owned


def halve_widest_range(tokens: Mapping[str, Sequence[int]]) -> tuple[int, str]:
    """Return the token that halves the widest range of the ring, and the address that owns that range."""
    width, token, address = max(_ranges(tokens))
    return (token - width // 2 - FIRST_TOKEN) % RING_SIZE + FIRST_TOKEN, address


def _ranges(tokens: Mapping[str, Sequence[int]]) -> list[tuple[int, int, str]]:
    """Return the width, the last token and the owner of each range of the ring."""
    ring = sorted((token, address) for address, some in tokens.items() for token in some)
    return [
        ((token - ring[position - 1][0]) % RING_SIZE or RING_SIZE, token, address)
        for position, (token, address) in enumerate(ring)
    ]
