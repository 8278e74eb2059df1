"""The tables into which `make bench-width` writes its shops keep Cassandra's rules of order and time."""

from types import SimpleNamespace

import pytest

from benchmarks.width.memory_tables import Bound, Table, WriteTime

KEY = ("tea",)


@pytest.fixture
def table():
    """A partition `product` of rows by descending `position`, with the static column `total`."""
    product = SimpleNamespace(name="product", is_static=False)
    position = SimpleNamespace(name="position", cql_type="text", is_reversed=True, is_static=False)
    columns = {"product": product, "position": position, "total": SimpleNamespace(is_static=True)}
    options = {"default_time_to_live": 0}
    return Table(
        SimpleNamespace(name="t", partition_key=[product], clustering_key=[position], columns=columns, options=options)
    )


def insert(table, position, cells=(), *, named=None, expires=None):
    table.write(KEY, (position,), dict(cells), WriteTime(100, named, expires), is_insert=True)


def read(table, column="position", *bounds, now=100):
    return [row.get(column) for _, row in table.find(KEY, [], list(bounds), now)]


def test_rows_come_in_their_clustering_order_within_their_bounds(table):
    for position in ("b", "a", "c", "ab"):
        insert(table, position)
    assert read(table) == ["c", "b", "ab", "a"]
    assert read(table, "position", Bound(">", "a"), Bound("<=", "b")) == ["b", "ab"]
    assert read(table, "position", Bound(">=", "a"), Bound("<", "b")) == ["ab", "a"]


def test_the_highest_write_time_wins_also_over_a_later_statement(table):
    insert(table, "a", {"name": "new"}, named=7)
    insert(table, "a", {"name": "old"}, named=6)
    table.delete(KEY, [["a"]], [], 5)
    assert read(table, "name") == ["new"]
    table.delete(KEY, [["a"]], [], 8)
    insert(table, "a", {"name": "late"}, named=8)
    assert read(table) == []


def test_a_row_expires_by_the_stores_clock_and_static_columns_stay(table):
    insert(table, "a", expires=200)
    table.write(KEY, (), {"total": 3}, WriteTime(100, None, None), is_insert=False)
    assert read(table, now=199) == ["a"]
    assert read(table, now=200) == [None]
    assert read(table, "total", now=200) == [3]


def test_each_entry_of_a_map_is_saved_with_its_own_write_time(table):
    insert(table, "a", {"name": "Tea"})
    table.write(KEY, ("a",), {("changes", "main"): 4}, WriteTime(100, 4, None), is_insert=False)
    [(_, row)] = table.list_rows(100)
    assert row.group_by_time() == {100: {"name": "Tea"}, 4: {("changes", "main"): 4}}
