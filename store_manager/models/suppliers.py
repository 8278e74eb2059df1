"""Suppliers: from whom the shop buys."""

from __future__ import annotations

from typing import Any

from cassandra.cqlengine import columns

from store_manager.models.base import StoreModel, VersionedModel
from store_manager.models.exposure import hidden, shown, staff_name, writable
from store_manager.models.products import UnitCost

_DAYS: dict[str, Any] = {"minimum": 0, "maximum": 365}

USUAL_PAYMENT_DAYS = 30

MAX_CODE, MAX_CASE_SIZE = 200, 1_000_000
_WORDS: dict[str, Any] = {"minLength": 1, "maxLength": MAX_CODE, "format": "code"}


class Supplier(VersionedModel):
    """A supplier. Serves: read by id. Owned by LWT on `version`.

    The id derives from the first name, so a name exists once, and a product's `supplier` text leads to this row. A
    later name has a row that only points here. A retired supplier keeps its row, because purchase orders name it.

    Partition size: 1 row.
    """

    __table_name__ = "suppliers"
    __written_by__ = "store_manager.services.catalogue.suppliers"

    supplier_id = shown(columns.UUID(partition_key=True), "The supplier's id")
    name = writable(
        columns.Text(required=True),
        "The name, which its products have as `supplier`",
        example="Acme",
        minLength=1,
        maxLength=200,
        format="code",
    )
    contact = writable(columns.Text(), "Whom to ask for", example="Jane Doe", minLength=1, maxLength=200)
    email = writable(
        columns.Text(), "The e-mail address for orders", example="orders@example.ca", format="email", maxLength=254
    )
    phone = writable(columns.Text(), "Telephone number", example="+1 514 555-0199", minLength=1, maxLength=40)
    address = writable(
        columns.Text(), "Postal address, on one or more lines", example="1 Main Street", minLength=1, maxLength=500
    )
    note = writable(columns.Text(), "Any text", example="Our account is 4711", maxLength=4000)
    lead_days = writable(columns.Integer(default=7), "Days from an order to its arrival", example=7, **_DAYS)
    safety_days = writable(
        columns.Integer(default=7), "Days of sales to keep in reserve against delays", example=7, **_DAYS
    )
    cover_days = writable(columns.Integer(default=30), "Days of sales that one order covers", example=30, **_DAYS)
    payment_days = writable(
        columns.Integer(), f"Days from a bill's date to its due day; null for {USUAL_PAYMENT_DAYS}", example=30, **_DAYS
    )
    created_at = shown(columns.DateTime(), "When it was created, UTC", nullable=False)
    updated_at = shown(columns.DateTime(), "When it was last changed, UTC", nullable=False)
    updated_by = staff_name(columns.Text(), "Who changed it last; null if unknown")
    retired_at = shown(columns.DateTime(), "When it was retired, UTC; null while the shop buys from it")
    former_names = shown(
        columns.List(columns.Text), "Its earlier names. Products that have one of them are still its own"
    )
    alias_of = hidden(columns.UUID())
    """Set in a row that only keeps a later name for this supplier."""
    version = hidden(columns.BigInt())
    change_id = hidden(columns.UUID())
    request_id = hidden(columns.UUID())
    """Derived from the idempotency key of the request that created it."""
    request_digest = hidden(columns.Text())


class SupplierListing(StoreModel):
    """All suppliers in the order of their names. Serves: `GET /suppliers`. Scope `all`. Plain, idempotent writes.

    Partition size: 1 short row for each supplier that the shop has ever had.
    """

    __table_name__ = "supplier_listing"

    scope = columns.Text(partition_key=True)
    position = columns.Text(primary_key=True)
    """The name in the form in which two names are compared."""
    key = columns.UUID()


class SupplierMatch(StoreModel):
    """The product that a person has chosen for an item of a supplier. Serves: reading the supplier's next document.

    Plain, idempotent writes; the last choice counts.

    Partition size: 1 short row for each item of one supplier that a person was asked about.
    """

    __table_name__ = "supplier_matches"

    supplier_id = hidden(columns.UUID(partition_key=True))
    identity = hidden(columns.Text(primary_key=True))
    """The code in the form in which two codes are compared."""
    code = writable(
        columns.Text(required=True),
        "The supplier's code of the item; without one its barcode, or else its name",
        example="AC-1007",
        **_WORDS,
    )
    name = writable(columns.Text(), "What the supplier calls it. Another name is asked about", example="Mug", **_WORDS)
    barcode = writable(
        columns.Text(), "Its barcode in the document. Another one is asked about", example="4006381333931", **_WORDS
    )
    product_id = writable(columns.UUID(), "The shop's product; null leaves the item out")
    accepted_cost = writable(
        UnitCost(),
        "An unusual unit cost that is right. A cost above its half and below its double is not asked about, "
        "unless it is at least as near to the cost of a whole pack",
        example="12.4875",
    )
    case_size = writable(
        columns.Integer(), "The product's units in each `unit`", example=6, minimum=1, maximum=MAX_CASE_SIZE
    )
    unit = writable(
        columns.Text(), "What the supplier counts, such as `case`; null for pieces", example="case", **_WORDS
    )
