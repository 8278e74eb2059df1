"""All products, for reports that include retired products."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cassandra.cqlengine.connection import get_session

from store_manager.database.statements import Statement
from store_manager.models.products import Product

if TYPE_CHECKING:
    from uuid import UUID


def list_product_ids_after(after: UUID | None, limit: int) -> list[UUID]:
    """Return the ids of the products in any state that follow this one in the order of their tokens.

    Consistency: the read level. Idempotent. Partitions: up to `limit`.
    """
    # CQL text, because cqlengine can't prepare a comparison of tokens.
    where, values = (" WHERE token(product_id) > token(?)", [after, limit]) if after else ("", [limit])
    statement = Statement(f"SELECT product_id FROM {Product.table_name()}{where} LIMIT ?")
    return [row["product_id"] for row in get_session().execute(statement, values, fetch_size=limit + 1)]
