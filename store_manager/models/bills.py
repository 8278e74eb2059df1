"""The bills and credit notes of suppliers.

One partition has all bills of a supplier, and one conditional write changes it. So a number is entered once, and a
delivery is billed once, without a claim or a step of recovery.
"""

from __future__ import annotations

from datetime import date
from typing import TYPE_CHECKING, NamedTuple

from cassandra.cqlengine import columns

from store_manager.models.base import VersionedModel
from store_manager.models.exposure import hidden, shown
from store_manager.models.frozen_columns import FrozenList
from store_manager.models.products import Cost
from store_manager.models.text_enums import TextEnum

if TYPE_CHECKING:
    from datetime import datetime
    from decimal import Decimal

MAX_MATCHES = 100
MAX_ENTRIES = 20


class BillKind(TextEnum):
    """Whether the shop owes the supplier, or the supplier owes the shop."""

    BILL = "BILL"
    CREDIT_NOTE = "CREDIT_NOTE"


class BillStatus(TextEnum):
    """How far a bill has come. A credit note is PAID once it was refunded, or deducted from a payment."""

    OPEN = "OPEN"
    PAID = "PAID"
    VOID = "VOID"


class BillAction(TextEnum):
    """What was done with a bill."""

    ENTERED = "ENTERED"
    PAID = "PAID"
    UNPAID = "UNPAID"
    """Takes a mistaken payment back."""
    VOIDED = "VOIDED"


_STATUS_AFTER = {BillAction.PAID: BillStatus.PAID, BillAction.VOIDED: BillStatus.VOID}


class Section(TextEnum):
    """By what a row finds its bill."""

    ANY = "ANY"
    """By its id. The position is `NO_POSITION`."""
    BOOKED = "BOOKED"
    """By each day on which the journal has an entry of it."""
    CREDIT = "CREDIT"
    """By each return that it credits."""
    DATED = "DATED"
    DELIVERY = "DELIVERY"
    """By each delivery that it bills."""
    HEAD = "HEAD"
    """The first row that a partition gets. It has no bill."""
    NUMBER = "NUMBER"
    OPEN = "OPEN"
    """By its due day, while it is not paid."""


NO_POSITION = "-"


class Match(NamedTuple):
    """A delivery that a bill charges, or a return with the `credit` that it gives."""

    delivery_id: str
    credit: Decimal | None = None
    is_final: bool = True
    """Whether it ends the return's credit, whatever becomes of other bills: it credits all, or gives the rest up."""


class Entry(NamedTuple):
    """A step of a bill. It happened on `day`, and the journal has it on `booked_on`, which was an open day."""

    action: str
    day: date
    booked_on: date
    made_at: datetime
    made_by: str | None
    step_key: str


class Bill(VersionedModel):
    """A bill or a credit note. Each has a copy in every `Section` that finds it. Serves: all reads of bills.

    Owned by LWT on `version`, which is that of the whole partition.

    Partition size: about 6 short rows for each bill of one supplier.
    """

    __table_name__ = "bills"
    __written_by__ = "store_manager.services.purchasing.bills"

    supplier_id = shown(columns.UUID(partition_key=True), "The supplier")
    section = hidden(columns.Text(primary_key=True))
    position = hidden(columns.Text(primary_key=True, clustering_order="DESC"))
    bill_id = shown(columns.UUID(primary_key=True, clustering_order="DESC"), "Its id")

    version = hidden(columns.BigInt(static=True))
    change_id = hidden(columns.UUID(static=True))

    revision = shown(columns.BigInt(), "Increases with every change", name="version", example=2, nullable=False)
    kind = shown(columns.Text(), "BILL or CREDIT_NOTE", example=BillKind.BILL, nullable=False)
    number = shown(columns.Text(), "The number that the supplier has given it", example="F-1041", nullable=False)
    location = shown(columns.Text(), "The location whose books have it", example="main", nullable=False)
    currency = shown(columns.Text(), "ISO 4217 code of the store's currency", example="CAD", nullable=False)
    total = shown(Cost(), "Its amount with tax. That of a credit note is positive, too", example="114.98")
    tax = shown(Cost(), "The tax in `total` that the shop gets back", example="14.98")
    due_on = shown(columns.Date(), "The last day to pay it", nullable=False)
    note = shown(columns.Text(), "Any text", example="Asked about the freight")
    stored_matches: columns.List[tuple[str, Decimal | None, bool]] = hidden(
        FrozenList(columns.Tuple(columns.Text(), columns.Decimal(), columns.Boolean()))
    )
    """As `Match`. A copy in the sections CREDIT and DELIVERY has only the match of its position."""
    stored_entries: columns.List[tuple[str, date, date, datetime, str | None, str]] = hidden(
        FrozenList(
            columns.Tuple(
                columns.Text(), columns.Date(), columns.Date(), columns.DateTime(), columns.Text(), columns.Text()
            )
        )
    )
    """As `Entry`, oldest first."""

    @property
    def matches(self) -> list[Match]:
        """The deliveries and the returns that it names."""
        return [Match(*match) for match in self.stored_matches or ()]

    @property
    def entries(self) -> list[Entry]:
        """What was done with it, oldest first."""
        return [
            Entry(action, to_day(day), to_day(booked_on), *rest)
            for action, day, booked_on, *rest in self.stored_entries
        ]

    @property
    def status(self) -> BillStatus:
        """Whether it is open, paid or void."""
        return _STATUS_AFTER.get(BillAction(self.stored_entries[-1][0]), BillStatus.OPEN)

    @property
    def dated_on(self) -> date:
        """The date that the supplier has given it."""
        return self.entries[0].day

    @property
    def paid_on(self) -> date | None:
        """The day of its payment, if it is paid."""
        return self.entries[-1].day if self.status == BillStatus.PAID else None

    @property
    def net(self) -> Decimal:
        """Its amount without tax."""
        net: Decimal = self.total - self.tax
        return net

    @property
    def sign(self) -> int:
        """1 for a bill, and -1 for a credit note."""
        return -1 if self.kind == BillKind.CREDIT_NOTE else 1


def to_day(stored: object) -> date:
    """Return a day that the driver may have read as its own type."""
    return date.fromisoformat(str(stored))
