"""Where an order is delivered. It is personal data, so it is kept apart from the order, which stays for ever."""

from __future__ import annotations

from datetime import timedelta

from cassandra.cqlengine import columns

from store_manager.models.base import StoreModel
from store_manager.models.exposure import RARELY_SET, hidden, writable
from store_manager.models.parties import detail

KEPT_FOR_GUESTS = timedelta(days=90)
"""How long the address of an order without a customer is kept after the order has ended, for returns and claims."""


class OrderAddress(StoreModel):
    """A delivery address. Serves: read the addresses of an order. Plain, idempotent writes.

    A row never changes. It is written first, and counts once the order names it in its `address_id`. So one conditional
    write of the order decides each change, and no handover can come in between.

    Partition size: 1 row, or 2 while the address changes.
    """

    __table_name__ = "order_addresses"
    __written_by__ = "store_manager.services.orders.addresses"

    order_id = hidden(columns.UUID(partition_key=True))
    address_id = hidden(columns.UUID(primary_key=True))
    order_version = hidden(columns.BigInt())
    """The version of the order that was to name it. If that version names another address, this one never counts."""
    created_at = hidden(columns.DateTime())

    name = writable(columns.Text(required=True), "The recipient", example="Jane Doe", minLength=1, maxLength=200)
    street = writable(
        columns.Text(required=True),
        "Street and number, with any flat or floor",
        example="12, rue Principale",
        minLength=1,
        maxLength=200,
    )
    postcode = detail("postcode")
    city = writable(columns.Text(required=True), "City", example="Montréal", minLength=1, maxLength=100)
    province = detail("province")
    country = detail("country")
    phone = writable(
        columns.Text(), "The recipient's phone", example="+1 514 555-0199", minLength=1, maxLength=40, **RARELY_SET
    )
