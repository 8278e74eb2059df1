"""The rows of the suppliers, and their listing."""

from __future__ import annotations

from store_manager.dao.indexes import IndexTable
from store_manager.dao.listings import ALL, Entry
from store_manager.dao.versioned import VersionedRows
from store_manager.database.queries import param, prepare
from store_manager.models.suppliers import Supplier, SupplierListing

ROWS = VersionedRows(
    Supplier, also_changes=("updated_at", "updated_by", "retired_at", "former_names", "request_id", "request_digest")
)
LISTING = IndexTable(SupplierListing)

insert, find, find_many, change = ROWS.insert, ROWS.find, ROWS.find_many, ROWS.change

_AFTER = prepare(SupplierListing.objects.filter(scope=ALL, position__gt=param("after")).only(["position", "key"]))


def list_after(position: str) -> list[Entry]:
    """Return the entries of the listing after a position; all of them for an empty one.

    Consistency: the read level. Idempotent. Partition: the only one.
    """
    return [Entry(**row) for row in _AFTER.rows(after=position)]
