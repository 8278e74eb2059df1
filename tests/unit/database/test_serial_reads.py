"""With several replicas, Cassandra 4.1 fails a SERIAL read that has a PER PARTITION LIMIT. A single node hides it."""

from store_manager.dao import orders as order_rows


def test_an_order_is_read_with_a_plain_limit():
    assert "LIMIT" in order_rows.ROWS.find_query.cql
    assert "PER PARTITION" not in order_rows.ROWS.find_query.cql
