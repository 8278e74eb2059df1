"""The rows of the suppliers, and their listing and matches."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.dao.indexes import IndexTable
from store_manager.dao.listings import ALL, Entry
from store_manager.dao.versioned import VersionedRows
from store_manager.database.queries import param, prepare
from store_manager.models.suppliers import Supplier, SupplierListing, SupplierMatch

if TYPE_CHECKING:
    from uuid import UUID

ROWS = VersionedRows(
    Supplier, also_changes=("updated_at", "updated_by", "retired_at", "former_names", "request_id", "request_digest")
)
LISTING = IndexTable(SupplierListing)

insert, find, find_many, change = ROWS.insert, ROWS.find, ROWS.find_many, ROWS.change

_AFTER = prepare(SupplierListing.objects.filter(scope=ALL, position__gt=param("after")).only(["position", "key"]))
_LIST_MATCHES = prepare(SupplierMatch.objects.filter(supplier_id=param()))
_FIND_MATCH = prepare(SupplierMatch.objects.filter(supplier_id=param(), identity=param()).only(["code"]))
_SAVE_MATCH = prepare(SupplierMatch.objects.insert())
_DELETE_MATCH = prepare(SupplierMatch.objects.filter(supplier_id=param(), identity=param()).delete())


def list_after(position: str) -> list[Entry]:
    """Return the entries of the listing after a position; all of them for an empty one.

    Consistency: the read level. Idempotent. Partition: the only one.
    """
    return [Entry(**row) for row in _AFTER.rows(after=position)]


def list_matches(supplier_id: UUID) -> list[SupplierMatch]:
    """Return all matches of a supplier, in the order of their codes.

    Consistency: the read level. Idempotent. Partition: (supplier_id).
    """
    return _LIST_MATCHES.all(supplier_id=supplier_id)


def save_match(match: SupplierMatch) -> None:
    """Store a match, replacing the one with its code. Then its nulls are written too, so that no former answer stays.

    A new match writes no nulls: each would be a tombstone, and every import reads all matches of its supplier.

    Consistency: the read level, then the write level. Idempotent. Partition: (supplier_id).
    """
    replaces_one = bool(_FIND_MATCH.all(supplier_id=match.supplier_id, identity=match.identity))
    nulls = {name: None for name in _SAVE_MATCH.names if replaces_one and getattr(match, name) is None}
    _SAVE_MATCH.run(match, **nulls)


def delete_match(supplier_id: UUID, identity: str) -> None:
    """Remove a match.

    Consistency: the write level. Idempotent. Partition: (supplier_id).
    """
    _DELETE_MATCH.run(supplier_id=supplier_id, identity=identity)
