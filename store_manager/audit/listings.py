"""Audit of the listings: each row against the resource that it names, and each bucket against the directory.

The other direction, whether every resource is in its listings, is part of the checks of products, users and orders.
"""

from __future__ import annotations

from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING, Any

from store_manager.audit.findings import Check, Code, Finding, GracePeriod
from store_manager.dao import listing_checks, listings, orders, products, scans, users, write_times
from store_manager.dao.listing_checks import ExpectedRow, ListingRow
from store_manager.dao.scans import ScopedBucket
from store_manager.models.claims import ACTIVE, DRAFT
from store_manager.models.orders import STATUSES_LISTED_APART, VOID
from store_manager.services.catalogue.products import category_scopes

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator
    from datetime import datetime
    from uuid import UUID

    from store_manager.dao.listings import ListingTable
    from store_manager.dao.scans import ScanPage
    from store_manager.models import Product, User
    from store_manager.models.orders import Order


def expect_product(product: Product) -> ExpectedRow | None:
    """Return the row that a product needs in the listing of all products, or None if it needs none."""
    if product.state not in (ACTIVE, DRAFT):  # a draft is listed before it becomes active
        return None
    return ExpectedRow(listings.PRODUCTS, listings.ALL, product.product_id, product.created_at)


def expect_in_category(product: Product) -> ExpectedRow | None:
    """Return the row that a product needs in the listing of its category, or None if it needs none."""
    return _expect_in_category(product, place=0)


def expect_in_category_as_written(product: Product) -> ExpectedRow | None:
    """Return the row that servers of the previous release look for, or None if it is the same one."""
    return _expect_in_category(product, place=1)


def _expect_in_category(product: Product, *, place: int) -> ExpectedRow | None:
    scopes = category_scopes(product.category)
    if product.state not in (ACTIVE, DRAFT) or place >= len(scopes):
        return None
    return ExpectedRow(listings.CATEGORIES, scopes[place], product.product_id, product.created_at)


def expect_user(user: User) -> ExpectedRow | None:
    """Return the row that a user needs in the listing of all users, or None if it needs none."""
    if user.state not in (ACTIVE, DRAFT):
        return None
    return ExpectedRow(listings.USERS, listings.ALL, user.user_id, user.created_at)


def expect_order(order: Order) -> ExpectedRow | None:
    """Return the row of an order in the listing of all orders, or None if no list has the order."""
    return _expect_order(listings.ORDERS, order, listings.ALL)


def expect_order_of_user(order: Order) -> ExpectedRow | None:
    """Return the row of an order in the listing of its user, or None if it has no user or no list has it."""
    user_id = order.head.user_id
    return _expect_order(listings.USER_ORDERS, order, str(user_id)) if user_id else None


def expect_order_of_status(order: Order) -> ExpectedRow | None:
    """Return the row of an order in the listing of its status, or None if the status has none."""
    head = order.head
    return _expect_order(listings.OPEN_ORDERS, order, head.status) if head.status in STATUSES_LISTED_APART else None


def _expect_order(table: ListingTable, order: Order, scope: str) -> ExpectedRow | None:
    head = order.head
    is_unlisted = head.status == VOID or order.was_refused
    return None if is_unlisted else ExpectedRow(table, scope, head.order_id, head.created_at)


def _lacks_time(row: Product | User) -> bool:
    return row.created_at is None


def _lacks_time_or_end(order: Order) -> bool:
    """Tell whether the right row is unknown: an unsettled order may yet be confirmed, or has yet to leave its lists."""
    return order.head.status != VOID and (order.head.created_at is None or not order.head.settled)


@dataclass(frozen=True)
class ListingSpec:
    """A listing, and how to find out whether one of its rows is right.

    `expect` returns the right row for a resource, or None if there is none; `expect_also` a second one. `is_incomplete`
    is true for a resource that lacks a column which `expect` needs.
    """

    table: ListingTable
    find_many: Callable[[Iterable[UUID]], dict[UUID, Any]]
    find: Callable[..., Any]
    expect: Callable[[Any], ExpectedRow | None]
    changed_at: Callable[[UUID], datetime | None]
    is_incomplete: Callable[[Any], bool]
    expect_also: Callable[[Any], ExpectedRow | None] = lambda _: None

    @property
    def name(self) -> str:
        """The name of the table."""
        return str(self.table.rows.__table_name__)


_OF_PRODUCTS = (products.find_many, products.find)
_OF_ORDERS = (scans.find_orders, orders.find)
_END_OF_ORDERS = (write_times.find_order_time, _lacks_time_or_end)

LISTINGS = (
    ListingSpec(listings.PRODUCTS, *_OF_PRODUCTS, expect_product, write_times.find_product_time, _lacks_time),
    ListingSpec(
        listings.CATEGORIES,
        *_OF_PRODUCTS,
        expect_in_category,
        write_times.find_product_time,
        _lacks_time,
        expect_in_category_as_written,
    ),
    ListingSpec(listings.USERS, users.find_many, users.find, expect_user, write_times.find_user_time, _lacks_time),
    ListingSpec(listings.ORDERS, *_OF_ORDERS, expect_order, *_END_OF_ORDERS),
    ListingSpec(listings.USER_ORDERS, *_OF_ORDERS, expect_order_of_user, *_END_OF_ORDERS),
    ListingSpec(listings.OPEN_ORDERS, *_OF_ORDERS, expect_order_of_status, *_END_OF_ORDERS),
)
"""The listings of the API. Intents are not checked, because only recovery reads them, and they expire."""


def find_missing(expected: ExpectedRow) -> Finding | None:
    """Return a finding if a listing lacks this row."""
    if not listing_checks.find_unlisted([expected]):
        return None
    return Finding(
        Code.LISTING_MISSING,
        "The listing lacks this row",
        _name(expected.table, expected.scope, expected.bucket, expected.position),
        repair=partial(listings.add, expected.table, expected.scope, expected.key, expected.created_at),
    )


class ListingCheck(Check[ListingRow, ListingRow]):
    """Checks every row of one listing."""

    def __init__(self, grace: GracePeriod, spec: ListingSpec) -> None:
        super().__init__(grace)
        self.name = spec.name
        self._spec = spec

    def pages(self) -> Iterator[ScanPage[ListingRow]]:
        """Yield the rows."""
        return scans.scan_listing(self._spec.table)

    def select_suspects(self, items: list[ListingRow]) -> Iterator[ListingRow]:
        """Return the rows that don't belong in the listing."""
        found = self._spec.find_many(row.key for row in items if row.key is not None)
        for row in items:
            if not self._belongs(row, None if row.key is None else found.get(row.key)):
                yield row

    def _belongs(self, row: ListingRow, resource: Any) -> bool:
        if resource is None:
            return False
        if self._spec.is_incomplete(resource):
            return True  # the right row is not known, so keep this one
        expected = [self._spec.expect(resource), self._spec.expect_also(resource)]
        return row in [ListingRow(one.scope, *one.bucket, one.position, one.key) for one in expected if one is not None]

    def inspect(self, key: ListingRow) -> list[Finding]:
        """Return a finding if a row does not belong in the listing."""
        written_at = listing_checks.find_listing_time(self._spec.table, key)
        resource = None if key.key is None else self._spec.find(key.key, serial=True)
        if written_at is None or self._belongs(key, resource):
            return []
        changed_at = None if key.key is None else self._spec.changed_at(key.key)
        return [
            Finding(
                Code.LISTING_DEAD,
                f"The row names {key.key}, which does not exist, has ended, or belongs elsewhere",
                _name(self._spec.table, key.scope, (key.day, key.shard), key.position),
                self.grace.judge_severity(written_at, changed_at),
                repair=lambda: listing_checks.delete_row(self._spec.table, key, written_before=self.grace.start()),
            )
        ]


class BucketCheck(Check[ScopedBucket, ScopedBucket]):
    """Checks that the directory of a listing has every bucket with rows."""

    def __init__(self, grace: GracePeriod, spec: ListingSpec) -> None:
        super().__init__(grace)
        self.name = f"{spec.name} buckets"
        self._table = spec.table

    def pages(self) -> Iterator[ScanPage[ScopedBucket]]:
        """Yield the buckets."""
        return scans.scan_buckets(self._table)

    def select_suspects(self, items: list[ScopedBucket]) -> list[ScopedBucket]:
        """Return the buckets that the directory lacks."""
        return [
            (scope, bucket) for scope, bucket in items if not listing_checks.is_announced(self._table, scope, bucket)
        ]

    def inspect(self, key: ScopedBucket) -> list[Finding]:
        """Return a finding if the directory lacks a bucket."""
        # Nothing is in flight here: a bucket is added to the directory before its first row is written.
        if listing_checks.is_announced(self._table, *key):
            return []
        text = "The bucket has rows, but is not in the directory, so readers skip it"
        repair = partial(listing_checks.announce, self._table, *key)
        return [Finding(Code.BUCKET_UNANNOUNCED, text, _name(self._table, *key), repair=repair)]


def _name(table: ListingTable, scope: str, bucket: listings.Bucket, position: str = "") -> str:
    name = table.rows.__table_name__
    return f"{name} {scope}, {bucket[0]}, shard {bucket[1]}{position and ', '}{position}"
