"""What a product's stock is worth: its valuation as of now, which is derived, and that of each closed month."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cassandra.cqlengine import columns

from store_manager.models.base import StoreModel
from store_manager.models.frozen_columns import FrozenList, FrozenMap

if TYPE_CHECKING:
    from uuid import UUID

PRODUCT_SOURCE = "#product"
"""The source that is the product itself. The code of a location names its stock, and never begins with `#`."""

BUCKETS = 64
"""Into how many partitions a closed month is split, by the tokens of its products."""


def source_of_transfer(transfer_id: UUID) -> str:
    """Return the source that is a transfer. Its version is the number of its steps."""
    return f"#{transfer_id.hex}"


class Valuation(StoreModel):
    """A product's facts as they were read, and their result. Serves: every value and cost that callers see.

    It is derived from *sources*: the product's stocks, the product and its transfers. Backups leave it out. One plain
    write replaces all columns but `changes`, so a row is whole whichever process writes last.

    Partition size: 1 row. `ledger` grows by about 30 bytes for each day on which a location moves the product.
    """

    __table_name__ = "valuations"

    product_id = columns.UUID(partition_key=True)
    changes = columns.Map(columns.Text(), columns.BigInt())
    """By source, the newest version that may change a cost or an earlier day. It is noted before it is written."""
    versions = FrozenMap(columns.Text(), columns.BigInt())
    """By source, the version that was read."""
    read_at = columns.DateTime()
    trusts_changes = columns.Boolean()
    """Whether `changes` has everything that can outdate the costs. Servers of version 1.5.0 note nothing."""
    basis = columns.Text()
    """The currency, the time zone and the days of set-up with which it was made."""
    cost = columns.VarInt()
    """The present cost, as in `services.valuation.rules`; null if no cost is known."""
    costs = columns.Text()
    closing_id = columns.UUID()
    """The newest closing at that time. `books` begins on the day after it."""
    books = columns.Text()
    ledger = columns.Text()
    """These three texts are packed JSON, like the sums of sales: a report reads thousands of them."""


class ClosedStock(StoreModel):
    """A product's books of a closed month. Serves: reports on closed days, and the audit.

    Plain writes, before the `MonthClosing` that makes them valid. A row never changes afterwards.

    Partition size: 1 row for each 64th product that had units or movements, about 5 kB each with 30 locations.
    """

    __table_name__ = "closed_stock"

    closing_id = columns.UUID(partition_key=True)
    month = columns.Date(partition_key=True)
    bucket = columns.TinyInt(partition_key=True)
    product_id = columns.UUID(primary_key=True)
    versions = FrozenMap(columns.Text(), columns.BigInt())
    """By source, the version that the closing has read."""
    product_costs = columns.Integer()
    """How many costs the product had had by then."""
    costs = columns.Text()
    books = columns.Text()
    totals = columns.Text()
    """Only in a closing's last month: the running totals at its end. The three texts are packed as in `Valuation`."""


class ClosedStockSum(StoreModel):
    """The sum of a closed month's `ClosedStock` at a location. Serves: every total of the stock on closed days.

    It is derived, and backups leave it out. One batch writes the whole partition, which always has a row for `all`.
    That row has the lists of products, and the others have the amounts.

    Partition size: 1 or 2 rows of about 5 kB for each location, and 20 bytes for each product with a loss.
    """

    __table_name__ = "closed_stock_sums"

    closing_id = columns.UUID(partition_key=True)
    month = columns.Date(partition_key=True)
    location = columns.Text(primary_key=True)
    has_cost = columns.Boolean(primary_key=True)
    """Whether it adds up the products that had a cost, or the others."""
    opening = FrozenList(columns.Tuple(columns.VarInt(), columns.VarInt()))
    """The units and the cents on hand, in transit and owed."""
    entries = FrozenList(
        columns.Tuple(
            columns.Date(), columns.Boolean(), columns.Text(), columns.VarInt(), columns.VarInt(), columns.Boolean()
        )
    )
    """Each has its day, whether it is in transit, its figure, its units, its cents, and whether it is a correction."""
    loss_product_ids = FrozenList(columns.UUID())
    """The products that may have a loss in the month."""
    left_out_product_ids = FrozenList(columns.UUID())
    """The products whose books the sums lack, because no report showed them yet, such as an import's drafts."""
