"""The rows of the products' valuations, and of their closed months."""

from __future__ import annotations

from collections import defaultdict
from functools import partial
from itertools import batched
from typing import TYPE_CHECKING

from cassandra.cqlengine.connection import get_session
from cassandra.metadata import Murmur3Token

from store_manager.dao import chunks, shared_writes
from store_manager.database.queries import param, params, prepare, run_batch
from store_manager.database.statements import Statement
from store_manager.models.valuations import BUCKETS, ClosedStock, ClosedStockSum, Valuation
from store_manager.utils import parallel

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Sequence
    from datetime import date
    from uuid import UUID


MAX_KEYS = 100
READS_AT_ONCE = 8
NOTES_PER_BATCH = 20
CLOSED_PER_BATCH = 50
ROWS_PER_PAGE = 450
"""A valuation may have two tombstones, and Cassandra warns of 1,000 in a page."""

WHOLE = "*"
"""In place of a column's name, it asks for all columns."""

STATE = ("product_id", "changes", "versions", "read_at", "trusts_changes", "basis", "cost", "closing_id")
_MANY = Valuation.objects.filter(product_id__in=param("ids"))
_FIND = {name: prepare(_MANY.only([*STATE, name] if name else STATE)) for name in (None, "costs", "books", "ledger")}
_FIND[WHOLE] = prepare(_MANY)
_ONE = Valuation.objects.filter(product_id=param())
_STORE = prepare(_ONE.update(**params(*Valuation.columns_except("product_id", "changes"))))
_NOTE_CHANGE = prepare(_ONE.timestamp(param("version")).update(changes__update={param("source"): param("version")}))

_BUCKET = ClosedStock.objects.filter(closing_id=param(), month=param(), bucket=param(), product_id__in=param("ids"))
_FIND_CLOSED = {
    name: prepare(_BUCKET.only(["product_id", "month", "versions", "product_costs", name]))
    for name in ("costs", "totals")
}
_FIND_CLOSED["books"] = prepare(_BUCKET.only(["product_id", "books"]))
_FIND_CLOSED[WHOLE] = prepare(_BUCKET)
_INSERT_CLOSED = prepare(ClosedStock.objects.insert())
_DELETE_CLOSED = prepare(
    ClosedStock.objects.filter(closing_id=param(), month=param(), bucket__in=param("buckets")).delete(), at_start=False
)

_MONTH = ClosedStockSum.objects.filter(**params("closing_id", "month"))
_LIST_SUMS = prepare(_MONTH.filter(location__in=param("locations")))
_INSERT_SUM = prepare(ClosedStockSum.objects.insert(), at_start=False)
_DELETE_SUMS = prepare(_MONTH.delete(), at_start=False)


def find_many(product_ids: Iterable[UUID], column: str | None = None) -> dict[UUID, Valuation]:
    """Return the valuations that were ever made or noted. Of the packed columns, they have only this one.

    Consistency: the read level. Idempotent. Partitions: each (product_id), `MAX_KEYS` a statement.
    """
    reads = [partial(_FIND[column].all, ids=ids) for ids in chunks.split(product_ids, MAX_KEYS)]
    return {row.product_id: row for row in _read_together(reads)}


def find_consecutive(product_ids: Sequence[UUID], column: str | None = None) -> dict[UUID, Valuation]:
    """Return what `find_many` does, in a third of its time, for products that follow each other in a scan.

    Consistency: the read level. Idempotent. Partitions: all from the first product's token to the last one's.
    """
    names = Valuation.cql_names(*STATE, *filter(None, [column]))
    # CQL text, because cqlengine can't prepare a comparison of tokens.
    between = "token(product_id) >= token(?) AND token(product_id) <= token(?)"
    statement = Statement(f"SELECT {names} FROM {Valuation.table_name()} WHERE {between}")
    rows = get_session().execute(statement, [product_ids[0], product_ids[-1]], fetch_size=ROWS_PER_PAGE)
    wanted = set(product_ids)
    return {row["product_id"]: Valuation.from_row(row) for row in rows if row["product_id"] in wanted}


def _read_together[RowT](reads: Sequence[Callable[[], list[RowT]]]) -> list[RowT]:
    found = (parallel.run(*some, pool="valuation rows") for some in chunks.split(reads, READS_AT_ONCE))
    return [row for together in found for rows in together for row in rows]


def store(row: Valuation) -> None:
    """Replace a valuation, apart from its `changes`.

    Consistency: the write level. Idempotent. Partition: (product_id).
    """
    _STORE.run(row)


def note_change(product_ids: Iterable[UUID], source: str, version: int) -> None:
    """Note that this version of a source is about to be written. The version is the write time, so the highest stays.

    Consistency: the write level. Idempotent. Partitions: each (product_id).
    """
    for some in chunks.split(product_ids, NOTES_PER_BATCH):
        shared_writes.send(_NOTE_CHANGE.part(product_id=key, version=version, source=source) for key in some)


def _bucket_of(product_id: UUID) -> int:
    """Products that follow each other in a scan share a bucket."""
    return int((Murmur3Token.hash_fn(product_id.bytes) + 2**63) * BUCKETS // 2**64)


def sort_by_bucket(product_ids: Iterable[UUID]) -> list[UUID]:
    """Return these products in an order in which `find_closed` needs few statements for each portion."""
    return sorted(product_ids, key=_bucket_of)


def find_closed(months: Sequence[tuple[UUID, date]], product_ids: Iterable[UUID], column: str) -> list[ClosedStock]:
    """Return these products' rows of these months, each with its closing's id, in their order and with one text.

    With `books`, a row has only its product's id beside them, because a report reads thousands.

    Consistency: the read level. Idempotent. Partitions: each (closing_id, month, bucket).
    """
    buckets = defaultdict[int, list["UUID"]](list)
    for product_id in product_ids:
        buckets[_bucket_of(product_id)].append(product_id)
    reads = [
        partial(_FIND_CLOSED[column].all, closing_id=closing_id, month=month, bucket=bucket, ids=some)
        for closing_id, month in months
        for bucket, ids in buckets.items()
        for some in chunks.split(ids, MAX_KEYS)
    ]
    return _read_together(reads)


def insert_closed(rows: Iterable[ClosedStock]) -> None:
    """Store closed months of products.

    Consistency: the write level. Idempotent. Partitions: each (closing_id, month, bucket), one for each batch.
    """
    partitions = defaultdict[tuple["UUID", "date", int], list[ClosedStock]](list)
    for row in rows:
        bucket = _bucket_of(row.product_id)
        partitions[row.closing_id, row.month, bucket].append(row.replace(bucket=bucket))
    for of_partition in partitions.values():
        for some in batched(of_partition, CLOSED_PER_BATCH, strict=False):
            run_batch(map(_INSERT_CLOSED.part, some))


def delete_closed(closing_id: UUID, month: date) -> None:
    """Delete a month of a closing that will never be valid, with its sums.

    Consistency: the write level. Idempotent. Partitions: each (closing_id, month, bucket), and (closing_id, month).
    """
    _DELETE_CLOSED.run(closing_id=closing_id, month=month, buckets=list(range(BUCKETS)))
    delete_closed_sums(closing_id, month)


def list_closed_sums(closing_id: UUID, month: date, locations: Iterable[str]) -> list[ClosedStockSum]:
    """Return the sums of a closed month at these locations.

    Consistency: the read level. Idempotent. Partition: (closing_id, month).
    """
    return _LIST_SUMS.all(closing_id=closing_id, month=month, locations=list(locations))


def insert_closed_sums(rows: Iterable[ClosedStockSum]) -> None:
    """Store all sums of a closed month, or none of them.

    Consistency: the write level. Idempotent. Partition: (closing_id, month).
    """
    run_batch(map(_INSERT_SUM.part, rows))


def delete_closed_sums(closing_id: UUID, month: date) -> None:
    """Delete the sums of a closed month.

    Consistency: the write level. Idempotent. Partition: (closing_id, month).
    """
    _DELETE_SUMS.run(closing_id=closing_id, month=month)
