"""The rows of the saved quotes, and their listing.

Each write lives for `KEPT_DAYS`, so the cells of a later write outlive the quote. The reads leave such remains out.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.dao.listings import ListingTable
from store_manager.dao.versioned import VersionedRows
from store_manager.models.quotes import QuoteListing, QuoteListingDirectory, SavedQuote

if TYPE_CHECKING:
    from collections.abc import Iterable
    from uuid import UUID

_ROWS = VersionedRows(SavedQuote, also_changes=("claimed_by", "withdrawn_at", "replaced_by"))
LISTING = ListingTable(QuoteListing, QuoteListingDirectory, shards=1)

insert, change = _ROWS.insert, _ROWS.change


def find(quote_id: UUID, *, serial: bool = False) -> SavedQuote | None:
    """Return a quote, or None.

    Consistency: the read level, or SERIAL when asked. Idempotent. Partition: (quote_id).
    """
    quote = _ROWS.find(quote_id, serial=serial)
    return quote if quote and quote.created_at else None


def find_many(quote_ids: Iterable[UUID]) -> dict[UUID, SavedQuote]:
    """Return those of these quotes that exist, by id.

    Consistency: the read level. Idempotent. Partitions: each (quote_id).
    """
    return {quote_id: quote for quote_id, quote in _ROWS.find_many(quote_ids).items() if quote.created_at}
