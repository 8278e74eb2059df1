"""Write the payments and refunds of existing orders to the journal, from which the takings are summed.

Such an order has one payment of its total, and its refunds use the same method. It reads each order once.
"""

from __future__ import annotations

import json
import time
import zlib
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from typing import TYPE_CHECKING, Any

from store_manager.schema.moves import Migrating, Put, put

if TYPE_CHECKING:
    from collections.abc import Iterator

SHARDS = 16
WRITTEN_WITHIN = timedelta(minutes=1)
"""A sum that a running server makes within this time may lack the document, so it is made again."""


def migrate(step: Migrating) -> None:
    """Read every order, and write the documents of those that were paid."""
    columns = ("order_total", "payment_method", "reached", "transfers", "terms", '"entries"')
    step.backfill("paid orders", table="orders", columns=columns, write=write_order)


def write_order(row: dict[str, Any]) -> Iterator[Put]:
    """Yield the documents of an order, for its first line only. Newer kinds of orders have written their own."""
    reached, total, method = dict(row["reached"] or {}), row["order_total"], row["payment_method"] or ""
    if row["line"] != 0 or "PAID" not in reached or total is None or row["terms"] or row["entries"]:
        return
    refunds = []
    for _, text in sorted((row["transfers"] or {}).items()):
        _, _, at, _, items, *_ = json.loads(text)
        refunds.append((datetime.fromisoformat(at), sum(Decimal(item[4]) for item in items)))
    if "CANCELLED" in reached:
        refunds.append((reached["CANCELLED"], total))
    documents = [(reached["PAID"], {f"payments:{method}": 1, f"paid:{method}": total, "sales:": total})]
    documents += [(at, {f"refunded:{method}": amount, "returns:": amount}) for at, amount in refunds if amount]
    for entry, (at, figures) in enumerate(documents, 1):
        yield from write_document(at, f"order/{row['order_id']}/{entry}", figures)


def write_document(at: datetime, name: str, figures: dict[str, Any]) -> Iterator[Put]:
    """Yield a document, and the notes that its day and its quarter-hour have changed."""
    position, now = f"{at.isoformat(timespec='milliseconds')}Z/{name}", time.time_ns() // 1000
    key = {"day": at.date(), "shard": zlib.crc32(position.encode()) % SHARDS, "position": position}
    text = json.dumps({figure: str(amount) for figure, amount in figures.items() if amount})
    yield put("journal", key | {"figures": text}, written_at=now)
    quarter_hour = at.replace(minute=at.minute // 15 * 15, second=0, microsecond=0)
    changed_at = datetime.now(UTC) + WRITTEN_WITHIN
    for length, start in (("quarter_hour", quarter_hour), ("day", quarter_hour.replace(hour=0, minute=0))):
        note = {"year": at.year, "length": length, "start": start, "changed_at": changed_at}
        yield put("journal_sums", note, written_at=int(changed_at.timestamp() * 1_000_000))
