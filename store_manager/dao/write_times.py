"""The times at which rows were written, so that the audit can tell recent changes from old ones."""

from __future__ import annotations

from datetime import UTC, datetime
from typing import TYPE_CHECKING, Any

from cassandra.cqlengine.connection import get_session

from store_manager.database.statements import Statement
from store_manager.models import Claim

if TYPE_CHECKING:
    from store_manager.models.base import StoreModel

NEVER = datetime(1, 1, 1)  # noqa: DTZ001 - Cassandra's times are naive UTC here
"""The time of a row that lacks the column: no request is writing it."""


def read_write_time(model: type[StoreModel], column: str, key: dict[str, Any]) -> datetime | None:
    """Return when a column of this row was written (naive UTC, by the writer's clock), or None without a row.

    Consistency: the read level. Idempotent. Partition: that of the row.
    """
    where = " AND ".join(f"{name} = ?" for name in key)
    query = f"SELECT WRITETIME({column}) AS written_us FROM {model.table_name()} WHERE {where}"
    found = get_session().execute(Statement(query), list(key.values())).one()
    if found is None:
        return None
    if found["written_us"] is None:
        return NEVER
    return datetime.fromtimestamp(found["written_us"] / 1_000_000, UTC).replace(tzinfo=None)


def find_claim_time(claim: Claim) -> datetime | None:
    """Return when a claim was written (naive UTC), or None if there is none.

    Consistency: the read level. Idempotent. Partition: (kind, value).
    """
    return read_write_time(Claim, "claim_id", {"kind": claim.kind, "value": claim.value})
