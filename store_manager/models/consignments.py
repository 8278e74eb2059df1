"""Consignments: goods that come to a location from another one (a transfer) or from a supplier (a purchase order).

A return to a supplier without a purchase order is one, too. Its `destination` is the location that the goods leave.

A consignment is a list of steps, and a step is a row of its own followed by a row for each item. Step 0 is the draft,
whose items are the *lines*. Later steps are only added, and all sums follow from them.

Invariant: for each line of a transfer, sent = arrived + lost + in transit, in units and in value.
"""

from __future__ import annotations

from dataclasses import dataclass
from functools import cached_property
from itertools import groupby
from operator import attrgetter
from typing import TYPE_CHECKING, NamedTuple

from cassandra.cqlengine import columns

from store_manager.models.base import VersionedModel
from store_manager.models.expiries import Expiries
from store_manager.models.exposure import hidden, shown, staff_name
from store_manager.models.listings import Listing, ListingDirectory
from store_manager.models.orders import number_of
from store_manager.models.products import Cost, UnitCost
from store_manager.models.text_enums import TextEnum
from store_manager.money import ZERO

if TYPE_CHECKING:
    from collections.abc import Iterable
    from datetime import date
    from decimal import Decimal
    from uuid import UUID

TRANSFER, PURCHASE_ORDER, SUPPLIER_RETURN = "TRANSFER", "PURCHASE_ORDER", "SUPPLIER_RETURN"


class ConsignmentStatus(TextEnum):
    """How far a consignment has come."""

    DRAFT = "DRAFT"
    SENT = "SENT"
    CLOSED = "CLOSED"
    VOID = "VOID"
    """Takes the place of a consignment whose creation was abandoned."""


class StepAction(TextEnum):
    """What a step of a consignment does."""

    DISPATCH = "DISPATCH"
    ARRIVAL = "ARRIVAL"
    RECALL = "RECALL"
    """An arrival at the source, or of the goods of a return without a purchase order."""
    RETURN = "RETURN"
    """Goods go back to the supplier."""
    CLOSING = "CLOSING"
    CORRECTION = "CORRECTION"
    """Reverses units that were booked but never came."""
    FREIGHT = "FREIGHT"
    """Freight that is billed later. It adds only value."""
    COST = "COST"
    """Corrects the cost or the freight of earlier steps. Its items have what it adds to the kept goods' value."""


STATUSES = (ConsignmentStatus.DRAFT, ConsignmentStatus.SENT, ConsignmentStatus.CLOSED)
"""The statuses that callers see."""

OUTFLOWS = (StepAction.DISPATCH, StepAction.RETURN, StepAction.CORRECTION)

UNDONE, WITHDRAWN = "undone", "withdrawn"
"""The endings of the key of a step that undoes an import: it reverses units, or the whole order."""

_TURNED_UP, _REPLACED = "turned up", "replaced"

MAX_LINES = 500
MAX_STEPS = 102
"""The dispatch, 100 arrivals or returns, and the closing."""
MAX_ROWS = 4_000
"""With more rows only a closing follows, so that one page of a read has the whole consignment."""


class ConsignmentRow(VersionedModel):
    """A step (line 0) or one of its items; the static columns hold the consignment. Serves: read by id.

    Owned by LWT on `version`.

    Partition size: a few rows for each line, and at most about 4,500.
    """

    __table_name__ = "consignments"
    __written_by__ = "store_manager.services.purchasing.steps"
    __keeps_null__ = frozenset({"expiries"})

    consignment_id = hidden(columns.UUID(partition_key=True))
    step = shown(columns.SmallInt(primary_key=True), "The step's number, from 1", example=2)
    line = hidden(columns.SmallInt(primary_key=True))

    kind = hidden(columns.Text(static=True))
    status = shown(columns.Text(static=True), "DRAFT, SENT or CLOSED", example=ConsignmentStatus.SENT, nullable=False)
    source = hidden(columns.Text(static=True))
    """Null for goods from a supplier."""
    destination = hidden(columns.Text(static=True))
    supplier_id = shown(columns.UUID(static=True), "The supplier", nullable=False)
    supplier_name = shown(
        columns.Text(static=True), "The supplier's name when the draft was made", example="Acme", nullable=False
    )
    currency = shown(columns.Text(static=True), "ISO 4217 code of the store's currency", example="CAD", nullable=False)
    expected_on = shown(columns.Date(static=True), "The day on which the goods should arrive")
    created_at = shown(columns.DateTime(static=True), "When it was created, UTC", nullable=False)
    updated_at = shown(columns.DateTime(static=True), "When it was last changed, UTC", nullable=False)
    closed_at = shown(columns.DateTime(static=True), "When it was closed, UTC")
    version = shown(columns.BigInt(static=True), "Increases with every change", example=3, nullable=False)
    change_id = hidden(columns.UUID(static=True))
    settled = shown(
        columns.Boolean(static=True), "False for a moment, until the stock has followed the last step", nullable=False
    )

    # A step
    action = shown(
        columns.Text(),
        "DISPATCH, ARRIVAL, RECALL, RETURN, CORRECTION, FREIGHT, COST or CLOSING",
        example=StepAction.ARRIVAL,
        nullable=False,
    )
    location = shown(columns.Text(), "The location whose stock it changed; null if none", example="main")
    made_at = shown(columns.DateTime(), "When it was made, UTC", nullable=False)
    made_by = staff_name(columns.Text(), "Who made it; null if unknown")
    note = shown(columns.Text(), "Any text", example="Delivery note 4471")
    step_key = hidden(columns.Text())
    expects_more = hidden(columns.Boolean())
    """Whether the supplier replaces the goods of a return."""
    expects_credit = hidden(columns.Boolean())
    """Whether the credit for a return is tracked. It is not for those from before version 2.0."""
    allow_short = hidden(columns.Boolean())
    """Whether units may leave that orders have reserved."""
    ended_at = hidden(columns.DateTime())
    """When the order had closed, if this step opens it again."""

    # An item
    product_id = shown(columns.UUID(), "The product", nullable=False)
    quantity = shown(columns.BigInt(), "Units", example=24, nullable=False)
    requested = shown(columns.BigInt(), "Units that were to leave the stock; more than `quantity` if it was short")
    free = shown(columns.BigInt(), "How many of the units cost nothing; null if none", example=2)
    damaged = shown(columns.BigInt(), "Further units that came damaged, and are in no stock; null if none", example=1)
    expiries: columns.List[tuple[date | None, int]] = hidden(Expiries())
    """The days of the units that arrive, or that a transfer sends."""
    already_counted = shown(columns.BigInt(), "How many of the units a count had already added; null if none")
    unit_cost = hidden(UnitCost())
    freight = shown(Cost(), "Its share of the freight", example="1.20")
    value = shown(Cost(), "What the units are worth, with freight; null if unknown", example="50.04")
    late_freight = hidden(Cost())
    """The part of `value` that is freight of an earlier step: it left with the last unit, or comes back with this."""
    corrects = hidden(columns.SmallInt())
    """Makes the row an *amendment*: its `value` and `freight` add to its product's item in the step of this number."""
    stock_version = hidden(columns.BigInt())
    moved_at = hidden(columns.DateTime())
    """The version and the time of the item's movement. Settling copies them from the stock."""

    # What a line keeps of its product
    sku = shown(columns.Text(), "The product's SKU", example="MOUSE-7", nullable=False)
    name = shown(columns.Text(), "The product's name", example="Gamer mouse", nullable=False)
    unit = shown(columns.Text(), "What the quantities count; null for pieces", example="g")
    price_per = shown(columns.Integer(), "How many units a cost is for", example=1, nullable=False)
    pack_size = shown(columns.Integer(), "Units in one of the supplier's packs", example=12)
    supplier_sku = shown(columns.Text(), "The supplier's code of the product", example="AC-1041")


class ConsignmentListing(Listing):
    """Consignments by kind, location, supplier and number, the open and the closed ones. Serves: lists and reports.

    Partition size: one row for each consignment of a scope and day.
    """

    __table_name__ = "consignment_listing"


class ConsignmentListingDirectory(ListingDirectory):
    """Which buckets `consignment_listing` has. Serves: its walk.

    Partition size: 1 row a day.
    """

    __table_name__ = "consignment_listing_directory"


class Goods(NamedTuple):
    """Units and their value. The value is None if it is unknown."""

    units: int = 0
    value: Decimal | None = ZERO

    def less(self, other: Goods) -> Goods:
        """Return what is left without the other goods."""
        units = self.units - other.units
        if self.value is None or other.value is None:
            return Goods(units, None if units else ZERO)
        return Goods(units, self.value - other.value)


def sum_goods(items: Iterable[ConsignmentRow]) -> Goods:
    """Return the units and the value of these items."""
    moved = [item for item in items if item.quantity or item.corrects]
    is_known = all(item.value is not None for item in moved)
    return Goods(sum(item.quantity for item in moved), sum((item.value for item in moved), ZERO) if is_known else None)


class Step(NamedTuple):
    """The row of a step, its items, and the amendments that were written with it or before the next step."""

    row: ConsignmentRow
    items: tuple[ConsignmentRow, ...]
    amendments: tuple[ConsignmentRow, ...] = ()

    @property
    def is_outflow(self) -> bool:
        """Whether its items leave a stock."""
        return self.row.action in OUTFLOWS

    @property
    def is_reversal(self) -> bool:
        """Whether its items never came: it is a correction, or the undo of an import."""
        return self.row.action == StepAction.CORRECTION or (self.row.step_key or "").endswith((UNDONE, WITHDRAWN))

    @property
    def moving(self) -> tuple[ConsignmentRow, ...]:
        """The items that change a stock."""
        return tuple(one for one in self.items if one.quantity or one.requested) if self.row.location else ()


@dataclass(frozen=True)
class Line:
    """A line with what has become of its units. `arrived` includes `recalled` and `free`, less corrections."""

    row: ConsignmentRow
    sent: Goods
    arrived: Goods
    recalled: Goods
    lost: Goods
    returned: Goods
    outstanding: Goods
    """What is still to arrive. Of a purchase order, the value is unknown until then."""
    free: int = 0
    damaged: int = 0
    lacking: int = 0
    """The ordered units that have not arrived, even if the order is closed."""
    waiting_freight: Decimal = ZERO
    """Late freight of units that were all reversed. The next arrival brings it."""

    @property
    def packs(self) -> int | None:
        """How many packs the line has, if they are whole."""
        size = self.row.pack_size
        return self.row.quantity // size if size and not self.row.quantity % size else None


@dataclass(frozen=True)
class Consignment:
    """All rows of a consignment, in their order."""

    rows: tuple[ConsignmentRow, ...]

    @property
    def head(self) -> ConsignmentRow:
        """The row of the draft. Only this row is sure to have the present static columns."""
        return self.rows[0]

    @property
    def number(self) -> str:
        """The number by which people name it, such as `7KQ4-M2XD`."""
        return number_of(self.head.consignment_id)

    @property
    def locations(self) -> tuple[str, ...]:
        """The locations whose stock it may change."""
        return tuple(filter(None, (self.head.source, self.head.destination)))

    @property
    def product_ids(self) -> list[UUID]:
        """The products of its lines, also those that arrived without being ordered."""
        return [row.product_id for row in self.rows if row.sku]

    @cached_property
    def steps(self) -> list[Step]:
        """The steps after the draft, oldest first."""
        grouped = (tuple(rows) for number, rows in groupby(self.rows, key=attrgetter("step")) if number)
        return [
            Step(row, tuple(one for one in rest if not one.corrects), tuple(one for one in rest if one.corrects))
            for row, *rest in grouped
        ]

    @cached_property
    def _amendments(self) -> dict[tuple[int, UUID], list[ConsignmentRow]]:
        found: dict[tuple[int, UUID], list[ConsignmentRow]] = {}
        for row in (row for step in self.steps for row in step.amendments):
            found.setdefault((row.corrects, row.product_id), []).append(row)
        return found

    def amendments_of(self, item: ConsignmentRow) -> list[ConsignmentRow]:
        """Return the amendments of an item, oldest first."""
        return self._amendments.get((item.step, item.product_id), [])

    def amend(self, item: ConsignmentRow) -> ConsignmentRow:
        """Return an item with its present value, freight and unit cost."""
        for one in self.amendments_of(item):
            freight = item.freight + one.freight if one.freight else item.freight
            item = item.replace(value=item.value + one.value, freight=freight, unit_cost=one.unit_cost)
        return item

    def list_items(self, product_id: UUID) -> list[tuple[Step, ConsignmentRow]]:
        """Return a product's amended items with their steps, oldest first."""
        return [(step, self.amend(one)) for step in self.steps for one in step.items if one.product_id == product_id]

    def until(self, number: int) -> Consignment:
        """Return the consignment without the steps after this one."""
        return Consignment(tuple(row for row in self.rows if row.step <= number))

    @property
    def was_dispatched(self) -> bool:
        """Whether it was ever sent. A closed one may be a draft that was given up."""
        return any(step.row.action == StepAction.DISPATCH for step in self.steps)

    @property
    def was_recalled(self) -> bool:
        """Whether goods were called back."""
        return any(step.row.action == StepAction.RECALL for step in self.steps)

    @property
    def was_closed_by_hand(self) -> bool:
        """Whether somebody has closed it. The arrival of its last unit closes it, too, but without such a step."""
        return any(step.row.action == StepAction.CLOSING for step in self.steps)

    @cached_property
    def lines(self) -> dict[UUID, Line]:
        """The lines by product, in their order."""
        return {product_id: self._sum_line(row) for product_id, row in self.line_rows.items()}

    def find_line(self, product_id: UUID) -> Line | None:
        """Return the line of a product, or None. It sums no other line."""
        row = self.line_rows.get(product_id)
        return None if row is None else self._sum_line(row)

    @cached_property
    def line_rows(self) -> dict[UUID, ConsignmentRow]:
        """The rows of the lines by product, without their sums."""
        rows = (row.replace(quantity=0, value=ZERO) if row.step else row for row in self.rows if row.sku)
        return {row.product_id: row for row in rows}

    @cached_property
    def _items(self) -> dict[tuple[UUID, str], list[ConsignmentRow]]:
        """The amended items by product and action."""
        items: dict[tuple[UUID, str], list[ConsignmentRow]] = {}
        is_lost = False
        for step in self.steps:
            action = UNDONE if (step.row.step_key or "").endswith((UNDONE, WITHDRAWN)) else step.row.action
            names = (action, _TURNED_UP if is_lost else None, _REPLACED if step.row.expects_more else None)
            for name in filter(None, names):
                for item in step.items:
                    items.setdefault((item.product_id, name), []).append(self.amend(item))
            is_lost |= action == StepAction.CLOSING
        return items

    @property
    def reopenings(self) -> list[ConsignmentRow]:
        """The steps that have opened it again after its last unit had arrived."""
        return [step.row for step in self.steps if step.row.ended_at]

    @property
    def line_list(self) -> list[Line]:
        """The lines in their order."""
        return list(self.lines.values())

    @property
    def total(self) -> Decimal | None:
        """The value of the lines, which only those of a purchase order have."""
        return sum_goods(line.row for line in self.lines.values()).value

    @property
    def arrival_versions(self) -> dict[UUID, int]:
        """By product, the version of the stock that its latest arrival has made."""
        items = (item for step in self.steps if step.row.action == StepAction.ARRIVAL for item in step.items)
        return {item.product_id: item.stock_version for item in items if item.stock_version}

    def list_arrivals(self, product_id: UUID) -> list[tuple[ConsignmentRow, int]]:
        """Return a product's items of arrivals, oldest first, each with its units that were not reversed, if any."""
        came: list[tuple[ConsignmentRow, int]] = []
        for step, item in self.list_items(product_id):
            if step.row.action == StepAction.ARRIVAL and item.quantity:
                came.append((item, item.quantity))
            elif step.is_reversal:
                left = item.quantity
                if (
                    step.row.action != StepAction.CORRECTION
                ):  # an undo takes its own arrival, which need not be the latest
                    mark = step.row.step_key.split()[-2][-32:]
                    came.sort(key=lambda one: (self.steps[one[0].step - 1].row.step_key or "").endswith(mark))
                while left and came:
                    last, units = came.pop()
                    came += [(last, units - left)] if units > left else []
                    left = max(left - units, 0)
                came.sort(key=lambda one: one[0].step)
        return came

    def with_rows(self, changed: Iterable[ConsignmentRow]) -> Consignment:
        """Return the consignment with these rows in the place of those with the same step and line."""
        new = {(row.step, row.line): row for row in changed}
        return Consignment(tuple(new.get((row.step, row.line), row) for row in self.rows))

    def _sum_line(self, row: ConsignmentRow) -> Line:
        items = self._items

        def total(*actions: str) -> Goods:
            return sum_goods(item for action in actions for item in items.get((row.product_id, action), ()))

        def count(column: str, action: str) -> int:
            return sum(getattr(item, column) or 0 for item in items.get((row.product_id, action), ()))

        sent, arrived, lost = (
            total(StepAction.DISPATCH),
            total(StepAction.ARRIVAL, StepAction.RECALL),
            total(StepAction.CLOSING),
        )
        free, damaged = (
            count("free", StepAction.ARRIVAL) - count("free", StepAction.CORRECTION),
            count("damaged", StepAction.ARRIVAL),
        )
        if self.head.source:
            lost = lost.less(total(_TURNED_UP))
            outstanding, lacking = sent.less(arrived).less(lost), 0
        else:
            arrived = arrived.less(total(StepAction.CORRECTION)).less(
                Goods(0, ZERO - (total(StepAction.FREIGHT).value or ZERO))
            )
            lacking = max(row.quantity - arrived.units + free + total(UNDONE, _REPLACED).units, 0)
            outstanding = Goods(lacking if self.head.status == ConsignmentStatus.SENT else 0, None)
        left = (one for action in (StepAction.CORRECTION, UNDONE) for one in items.get((row.product_id, action), ()))
        waiting = sum((one.late_freight or ZERO for one in left if one.quantity == one.requested), ZERO)
        sums = sent, arrived, total(StepAction.RECALL), lost, total(StepAction.RETURN, UNDONE), outstanding
        return Line(row, *sums, free, damaged, lacking, waiting - count("late_freight", StepAction.ARRIVAL))
