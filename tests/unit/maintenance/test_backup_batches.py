"""Which values a backup leaves out of a partition, and which rows a restore sends together."""

from store_manager.dao.table_copies import RowCopy
from store_manager.maintenance.backups import restoring, tables


def test_only_the_first_line_of_an_order_keeps_the_static_values():
    rows = [RowCopy({"order_id": 1, "line": line, "status": "PAID", "quantity": 3}, 70 + line, None) for line in (0, 1)]
    assert tables.list_copiers()["orders"].drop_repeats(rows) == [
        rows[0],
        RowCopy({"order_id": 1, "line": 1, "quantity": 3}, 71, None),
    ]


def test_a_line_with_two_spans_of_a_ledger_is_two_partitions():
    rows = [[{"product_id": "a", "span": span}, 70, None] for span in (1, 0, 0)]
    assert list(tables.list_copiers()["stock_ledger"].split_partitions(rows)) == [rows[:1], rows[1:]]


def test_small_partitions_share_a_batch_and_a_large_one_has_its_own():
    half, half_of_own = restoring.MAX_BATCH_BYTES // 2, restoring.MAX_PARTITION_BATCH_BYTES // 2
    large = [(f"large {number}", half_of_own) for number in (1, 2, 3)]
    partitions = [[("a", half)], [], large, [("b", half)], [("c", 1)]]
    assert list(restoring.pack_batches(partitions)) == [["large 1", "large 2"], ["large 3"], ["a", "b"], ["c"]]
