"""What tells this store from another one that responds at the same address, such as an empty one before a restore.

Invariant: a store and every restore of it have the same id. The id is derived from the time of the store's first
migration, which the backups of all releases have. So a backup from before the id was recorded gives it again.
"""

from __future__ import annotations

from typing import TYPE_CHECKING
from uuid import NAMESPACE_OID, uuid4, uuid5

from store_manager.dao import metadata as metadata_rows
from store_manager.dao import products as product_rows
from store_manager.dao.caches import StoreCache
from store_manager.database import context
from store_manager.errors import WrongStore

if TYPE_CHECKING:
    from collections.abc import Collection
    from datetime import datetime
    from uuid import UUID

STORE_ID = "store_id"
"""The name of the metadata entry."""

_store_id = StoreCache[str | None](lambda: None)


def read_id() -> str:
    """Read the store's id, or record it if the store has none, and remember it."""
    store_id = _store_id.value = metadata_rows.find(STORE_ID) or metadata_rows.record_once(STORE_ID, _derive_id())
    return store_id


def _derive_id() -> str:
    created_at = metadata_rows.find_creation_time()
    return str(uuid5(NAMESPACE_OID, created_at.isoformat()) if created_at else uuid4())


def get_id() -> str:
    """Return the store's id. Only the first call of a process reads it."""
    if store_id := _store_id.value:
        return store_id
    with context.statements(stats=None):  # the read serves the process, so it is no cost of this request
        return read_id()


def require_own_sale(sold_at: datetime, product_ids: Collection[UUID]) -> None:
    """Raise `WrongStore` for a sale that is older than this store, which has none of its products.

    This protects the waiting sales of a till of version 1.1.0, which name no store. `sold_at` is naive UTC.
    """
    if product_ids and not product_rows.find_many(product_ids):
        created_at = metadata_rows.find_creation_time()
        if created_at and sold_at < created_at:
            raise WrongStore("This sale is from another store: it is older than this one, which lacks its products.")
