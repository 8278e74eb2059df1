"""The balances of all stocks, for reports that include every location and retired products."""

from __future__ import annotations

from cassandra.cqlengine.connection import get_session

from store_manager.database.statements import Statement
from store_manager.models.stocks import Stock, StockId

# CQL text, because cqlengine can't prepare a comparison of tokens. The balance is the first row of its partition.
_HEADS = f"SELECT {', '.join(Stock.columns_except())} FROM {{keyspace}}.stocks"
_LIST_FIRST = Statement(f"{_HEADS} PER PARTITION LIMIT 1 LIMIT ?")
_LIST_AFTER = Statement(f"{_HEADS} WHERE token(product_id) > token(?) PER PARTITION LIMIT 1 LIMIT ?")


def list_after(after: StockId | None, limit: int) -> list[Stock]:
    """Return the balances that follow this stock in the order of their tokens.

    Consistency: the read level. Idempotent. Partitions: up to `limit`.
    """
    statement, values = (_LIST_AFTER, [after, limit]) if after else (_LIST_FIRST, [limit])
    return [Stock.from_row(row) for row in get_session().execute(statement, values, fetch_size=limit + 1)]
