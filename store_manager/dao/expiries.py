"""The list of the products whose goods expire, and the rows of the reduced labels."""

from __future__ import annotations

from datetime import date, timedelta
from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.dao import chunks, shared_writes
from store_manager.database.queries import param, prepare
from store_manager.models.expiries import LABEL_KEPT, LISTED_AFTER_EXPIRY, ExpiryListing, ReducedLabel

if TYPE_CHECKING:
    from collections.abc import Iterable
    from uuid import UUID

    from store_manager.models.stocks import StockPlace

WEEK = timedelta(weeks=1)
MAX_TTL = timedelta(days=5 * 365)
"""A row for a later day does not expire, because Cassandra 4.1 has no time to live beyond 2038."""

MAX_KEYS = 100
"""How many labels one statement reads."""

_LIST = prepare(ExpiryListing.objects.ttl(param()).insert())
_LISTED = prepare(
    ExpiryListing.objects.filter(location=param(), monday__in=param("mondays")).only(["product_id"]).limit(None)
)

_LABELS = ReducedLabel.objects.filter(location=param())
_INSERT_LABEL = prepare(ReducedLabel.objects.ttl(param()).insert())
_FIND_LABELS = prepare(_LABELS.filter(code__in=param("codes")))
_LABELS_AFTER = prepare(_LABELS.filter(code__gt=param("after")).only(ReducedLabel.columns_except("uses")).limit(None))
_ONE_LABEL = _LABELS.filter(code=param()).ttl(param())
_WITHDRAW = prepare(_ONE_LABEL.update(withdrawn_at=param()))
_NOTE_USE = prepare(_ONE_LABEL.update(uses__update={param("order_id"): param("units")}))


def monday_of(day: date) -> date:
    """Return the first day of the week under which a day is listed."""
    return day - timedelta(days=day.weekday())


def _ttl_s(last_day: date) -> int:
    """Return a time to live that lasts through a day in every time zone."""
    left = max(last_day - clocks.now().date(), timedelta(0)) + timedelta(days=2)
    return 0 if left > MAX_TTL else int(left.total_seconds())


def add_to_listing(place: StockPlace, days: Iterable[date]) -> None:
    """List a stock under the weeks of these days. A day that has passed counts as today.

    Consistency: the write level. Idempotent. Partitions: (location, monday) of each week.
    """
    mondays = {monday_of(max(day, clocks.now().date())) for day in days}
    shared_writes.send(
        _LIST.part(
            ExpiryListing(location=place.location, monday=monday, product_id=place.product_id),
            ttl=_ttl_s(monday + WEEK + LISTED_AFTER_EXPIRY),
        )
        for monday in mondays
    )


def list_products(location: str, first_day: date, last_day: date) -> set[UUID]:
    """Return the products that are listed under the weeks of these days and of those between them.

    Consistency: the read level. Idempotent. Partitions: (location, monday) of each week, by one statement.
    """
    first = monday_of(first_day)
    mondays = [first + number * WEEK for number in range((last_day - first) // WEEK + 1)]
    return {row["product_id"] for row in _LISTED.rows(location=location, mondays=mondays)}


def insert_label(label: ReducedLabel) -> None:
    """Write a new label.

    Consistency: the write level. Idempotent. Partition: (location).
    """
    _INSERT_LABEL.run(label, ttl=_ttl_s(label.valid_until + LABEL_KEPT))


def find_labels(location: str, codes: Iterable[str]) -> dict[str, ReducedLabel]:
    """Return those of these labels that a location has, by code.

    Consistency: the read level. Idempotent. Partition: (location), `MAX_KEYS` rows a statement.
    """
    rows = (row for some in chunks.split(codes, MAX_KEYS) for row in _FIND_LABELS.all(location=location, codes=some))
    return {row.code: row for row in rows if row.product_id}  # a later write may outlive its label by some hours


def list_labels(location: str, after: str) -> list[ReducedLabel]:
    """Return a location's labels whose codes sort after a text, without their `uses`.

    Consistency: the read level. Idempotent. Partition: (location).
    """
    return [row for row in _LABELS_AFTER.all(location=location, after=after) if row.product_id]


def withdraw_label(label: ReducedLabel) -> None:
    """Store the `withdrawn_at` of this copy of a label.

    Consistency: the write level. Idempotent. Partition: (location).
    """
    _WITHDRAW.run(label, ttl=_ttl_s(label.valid_until + LABEL_KEPT))


def note_use(label: ReducedLabel, order_id: UUID, units: int) -> None:
    """Note that a sale has units with a label.

    Consistency: the write level. Idempotent. Partition: (location).
    """
    _NOTE_USE.run(label, order_id=order_id, units=units, ttl=_ttl_s(label.valid_until + LABEL_KEPT))
