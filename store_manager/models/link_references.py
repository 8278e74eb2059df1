"""The documented references of swaps and exchanges. Only this module reads them: every rule asks `Entry.link`.

Releases before 2.0 stored no link, and neither does this one until its upgrade is finished.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.models.order_money import EntryKind, Link, Purpose

if TYPE_CHECKING:
    from collections.abc import Sequence

    from store_manager.models.order_money import Entry

EXCHANGE = "Exchange"
SWAP_TO = "Swap to "
SWAP_FROM = "Swap from "
"""The number of the other order follows the last two."""


def read_purpose(reference: str | None) -> Purpose | None:
    """Return the purpose that a refund with this reference would seem to have."""
    if reference == EXCHANGE:
        return Purpose.EXCHANGE
    return Purpose.SWAP if (reference or "").startswith(SWAP_TO) else None


def read_former_link(entry: Entry, entries: Sequence[Entry]) -> Link | None:
    """Return the link of a refund that has no stored one, without its order. `entries` are all of its order.

    A caller can't name the reference of a refund, but a refund to a card copies that of its payment. So any other
    reference is the store's own.
    """
    if entry.kind != EntryKind.REFUND or entry.card_id is None:
        return None
    purpose = read_purpose(entry.reference)
    is_copied = any(one.number == entry.payment and one.reference == entry.reference for one in entries)
    return Link(purpose, None, is_late=True) if purpose and not is_copied else None


def read_other_number(entry: Entry) -> str | None:
    """Return the number of the other order of a swap that an entry claims. That of a payment is a caller's text."""
    prefix = SWAP_FROM if entry.kind == EntryKind.PAYMENT else SWAP_TO
    reference = entry.reference or ""
    return reference.removeprefix(prefix) if entry.card_id and reference.startswith(prefix) else None
