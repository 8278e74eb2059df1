"""Expiry dates: the column that holds them, the list of products that have some, and reduced labels."""

from __future__ import annotations

from datetime import date, timedelta
from typing import TYPE_CHECKING, NamedTuple
from uuid import UUID

from cassandra.cqlengine import columns

from store_manager.models.base import StoreModel
from store_manager.models.exposure import hidden, shown, staff_name
from store_manager.models.frozen_columns import FrozenList

if TYPE_CHECKING:
    from collections.abc import Iterable

LISTED_AFTER_EXPIRY = timedelta(days=30)
"""For at least how long goods that have expired are still listed."""

LABEL_KEPT = timedelta(days=90)
"""How long a reduced label is kept after its last day, for offline sales that arrive late."""

REDUCED_LABELS = UUID("4ed0ced0-0000-4000-8000-000000000000")
"""What reduced labels take off is a saving under this id, like that of a promotion."""


class DatedUnits(NamedTuple):
    """Units that expire at the end of a day. The day is None if nobody has named it."""

    day: date | None
    units: int


class Expiries(FrozenList):
    """A list of `DatedUnits`, in the order in which they came. It is null if none has a day."""

    is_added_last = True
    """In `stocks`, it would otherwise make `value_delta` a late column for an upgrade from 1.0.0."""

    def __init__(self) -> None:
        super().__init__(columns.Tuple(columns.Date(), columns.BigInt()), default=None)


def read_expiries(stored: Iterable[tuple[date | None, int]] | None) -> list[DatedUnits]:
    """Return the value of an `Expiries` column, which may be null."""
    return [DatedUnits(*one) for one in stored or ()]


class ExpiryListing(StoreModel):
    """The products of which a location has got goods that expire in one week. Serves: what expires soon.

    Plain, idempotent writes, each before the movement that brings the goods. A row only says which stock to read, and
    expires by itself.

    Partition size: at most 1 row for each product.
    """

    __table_name__ = "expiry_listing"

    location = columns.Text(partition_key=True)
    monday = columns.Date(partition_key=True)
    product_id = columns.UUID(primary_key=True)


class ReducedLabel(StoreModel):
    """A lower price for some units of a product. Serves: a location's labels from a day on, and a label by its code.

    Plain, idempotent writes. The code contains the last day, and rows expire `LABEL_KEPT` after it.

    Partition size: 1 row for each label of a location that has not expired.
    """

    __table_name__ = "reduced_labels"

    location = shown(columns.Text(partition_key=True), "The only location at which it is valid", example="main")
    code = shown(columns.Text(primary_key=True), "The code in its bars", example="R261122481516")
    label_id = hidden(columns.UUID())
    """Follows from the idempotency key, and so tells a repeated request from another one with the same code."""
    request_digest = hidden(columns.Text())
    product_id = shown(columns.UUID(), "The product", nullable=False)
    price = shown(columns.Decimal(), "The price, for as many units as the product's", example="1.99", nullable=False)
    quantity = shown(columns.BigInt(), "How many units may be sold with it", example=6, nullable=False)
    valid_until = shown(columns.Date(), "Its last day, at its location", nullable=False)
    created_at = shown(columns.DateTime(), "When it was made, UTC", nullable=False)
    created_by = staff_name(columns.Text(), "Who made it; null if unknown")
    withdrawn_at = hidden(columns.DateTime())
    uses = hidden(columns.Map(columns.UUID(), columns.BigInt()))
    """The units of each sale that names it. A sale is noted before its decision, so it may have been rejected."""
