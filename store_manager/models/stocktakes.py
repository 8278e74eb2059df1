"""Stocktakes: the counts of many shelves at one location, which add up and are booked together.

Three Models share the table `stocktakes`, because a conditional batch can only write to one table and one partition:

- `Stocktake`: the static columns, with a `version` that only grows, and a first row without values;
- `Shelf`: a row for each list that somebody has saved;
- `ShelfCount`: each item of each shelf once more, in the order of the products.

Invariant: one batch on `version` writes a shelf and its counts. So a booking has every shelf that was accepted.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple
from uuid import UUID

from cassandra.cqlengine import columns

from store_manager.models.base import TABLE_OPTIONS, StoreModel, VersionedModel
from store_manager.models.changes import CHANGE_OPTIONS, KEPT_DAYS
from store_manager.models.exposure import hidden, shown, staff_name
from store_manager.models.frozen_columns import FrozenList
from store_manager.models.listings import Listing, ListingDirectory
from store_manager.models.text_enums import TextEnum

if TYPE_CHECKING:
    from datetime import datetime

HEAD, SHELF, COUNT = 0, 1, 2
"""The kinds of rows in a stocktake's partition, in the order in which they are sorted."""

NO_ID = UUID(int=0)
"""Fills the key columns that a kind of row does not need. It sorts before every other id."""

MAX_SHELF_ITEMS = 1_000
MAX_SHELVES = 2_000
MAX_COUNTS = 100_000
"""How many items all shelves of a stocktake have together."""


class StocktakeStatus(TextEnum):
    """How far a stocktake has come."""

    OPEN = "OPEN"
    BOOKING = "BOOKING"
    BOOKED = "BOOKED"
    DISCARDED = "DISCARDED"


class BookingStage(TextEnum):
    """Which products the booking plans next."""

    COUNTED = "COUNTED"
    UNCOUNTED = "UNCOUNTED"


class CountedUnits(NamedTuple):
    """The units that a product had at a time (naive UTC)."""

    product_id: UUID
    quantity: int
    counted_at: datetime


def _list_of_counted_units(*, static: bool = False) -> FrozenList:
    return FrozenList(columns.Tuple(columns.UUID(), columns.BigInt(), columns.DateTime()), static=static)


class StocktakePartition(StoreModel):
    """The key columns that all rows of a stocktake share."""

    __abstract__ = True
    __options__ = CHANGE_OPTIONS
    __written_by__ = "store_manager.services.stocktakes.stocktakes"

    stocktake_id = shown(columns.UUID(partition_key=True), "The stocktake's id")
    kind = hidden(columns.TinyInt(primary_key=True))
    product_id = hidden(columns.UUID(primary_key=True))
    shelf_id = shown(columns.UUID(primary_key=True), "The shelf's id")


class Stocktake(StocktakePartition, VersionedModel):
    """A stocktake. Serves: read by id. Owned by LWT on `version`. Expires by itself, as its batches do.

    Partition size: 1 row, and at most `MAX_SHELVES` and `MAX_COUNTS` more.
    """

    __table_name__ = "stocktakes"
    __rows_with__ = ("kind", HEAD)

    name = shown(columns.Text(static=True), "Its name; null if it has none", example="Year end")
    location = shown(columns.Text(static=True), "The location that is counted", example="main", nullable=False)
    category = shown(columns.Text(static=True), "Only this category is counted; null for any", example="Tea")
    brand = shown(columns.Text(static=True), "Only this brand is counted; null for any", example="Lumo")
    tag = shown(columns.Text(static=True), "Only goods with this tag are counted; null for any", example="Autumn")
    supplier = shown(columns.Text(static=True), "Only this supplier's goods are counted; null for any", example="Acme")
    status = shown(columns.Text(static=True), "Only an OPEN one takes counts", example="OPEN", nullable=False)
    created_at = shown(columns.DateTime(static=True), "When it was started, UTC", nullable=False)
    created_by = staff_name(columns.Text(static=True), "Who started it; null if unknown")
    ended_at = shown(columns.DateTime(static=True), "When its booking began or it was discarded, UTC")
    ended_by = staff_name(columns.Text(static=True), "Who booked or discarded it")
    shelves = shown(columns.Integer(static=True), "How many shelves were saved", example=4, nullable=False)
    counts = shown(columns.Integer(static=True), "How many items these have", example=212, nullable=False)
    request_digest = hidden(columns.Text(static=True))
    version = shown(columns.BigInt(static=True), "Increases with every change", example=5, nullable=False)
    change_id = hidden(columns.UUID(static=True))

    # The booking
    zero_uncounted = shown(columns.Boolean(static=True), "Whether its booking sets uncounted stock to zero")
    allow_short = hidden(columns.Boolean(static=True))
    stage = hidden(columns.Text(static=True))
    """The `BookingStage`; null once everything was planned."""
    stage_cursor = hidden(columns.Text(static=True))
    planned: columns.List[tuple[UUID, int, datetime]] = hidden(_list_of_counted_units(static=True))
    """The `CountedUnits` of the next batch. They are stored first, so that a repeat sends the same batch."""
    planned_stage = hidden(columns.Text(static=True))
    batches = hidden(columns.Integer(static=True))
    """How many batches are done."""
    action_id = shown(columns.UUID(static=True), "The action that undoes the booking; null while nothing is booked")
    booked = shown(columns.Integer(static=True), "How many products were booked so far", example=180, nullable=False)
    changed = shown(columns.Integer(static=True), "How many of them had another stock", example=7, nullable=False)
    refused = shown(columns.Integer(static=True), "How many could not be booked", example=0, nullable=False)

    @property
    def updated_at(self) -> datetime:
        """When its row in the listing last changed. It never does."""
        at: datetime = self.created_at
        return at


class Shelf(StocktakePartition):
    """One list of counts. Serves: list the shelves, correct one. Owned by LWT on the stocktake's `version`."""

    __table_name__ = "stocktakes"
    __rows_with__ = ("kind", SHELF)

    shelf_name = shown(columns.Text(), "Its name; null if it has none", name="name", example="Window")
    contents: columns.List[tuple[UUID, int, datetime]] = hidden(_list_of_counted_units())
    """Its `CountedUnits`."""
    products = shown(columns.Integer(), "How many products it has", example=53, nullable=False)
    saved_at = shown(columns.DateTime(), "When it was first saved, UTC", nullable=False)
    saved_by = staff_name(columns.Text(), "Who saved it first; null if unknown")
    corrected_at = shown(columns.DateTime(), "When it was last corrected, UTC")
    corrected_by = staff_name(columns.Text(), "Who corrected it last")
    shelf_digest = hidden(columns.Text())
    revision = shown(columns.BigInt(), "Increases with every correction", name="version", example=1, nullable=False)


class ShelfCount(StocktakePartition):
    """A product's units on one shelf. Serves: add up by product. Owned by LWT on the stocktake's `version`."""

    __table_name__ = "stocktakes"
    __rows_with__ = ("kind", COUNT)

    quantity = shown(columns.BigInt(), "The units that were counted", example=12, nullable=False)
    counted_at = shown(columns.DateTime(), "When they were counted, UTC", nullable=False)


class StocktakeListing(Listing):
    """Stocktakes, newest first. Serves: `GET /stocktakes`. Expires by itself.

    Partition size: 1 row for each stocktake of a day.
    """

    __table_name__ = "stocktake_listing"
    __options__ = CHANGE_OPTIONS


class StocktakeListingDirectory(ListingDirectory):
    """Which buckets `stocktake_listing` has. Serves: pages of it. Expires after its buckets.

    Partition size: 1 row for each day with stocktakes.
    """

    __table_name__ = "stocktake_listing_directory"
    __options__ = TABLE_OPTIONS | {"default_time_to_live": (KEPT_DAYS + 3) * 24 * 3600}
