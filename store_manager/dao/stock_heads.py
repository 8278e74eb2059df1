"""The ids of all products, for reports that include retired products."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cassandra.cqlengine.connection import get_session

from store_manager.database.statements import Statement

if TYPE_CHECKING:
    from uuid import UUID

# CQL text, because cqlengine can't prepare a comparison of tokens.
_FIRST_PRODUCTS = Statement("SELECT product_id FROM {keyspace}.products LIMIT ?")
_PRODUCTS_AFTER = Statement("SELECT product_id FROM {keyspace}.products WHERE token(product_id) > token(?) LIMIT ?")


def list_product_ids_after(after: UUID | None, limit: int) -> list[UUID]:
    """Return the ids of the products in any state that follow this one in the order of their tokens.

    Consistency: the read level. Idempotent. Partitions: up to `limit`.
    """
    statement, values = (_PRODUCTS_AFTER, [after, limit]) if after else (_FIRST_PRODUCTS, [limit])
    return [row["product_id"] for row in get_session().execute(statement, values, fetch_size=limit + 1)]
