"""Shops of any size and age, written straight into the tables as the store's own calls would have left them."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from itertools import islice
from typing import TYPE_CHECKING, Any
from uuid import UUID, uuid4

from cassandra.concurrent import execute_concurrent
from cassandra.query import UNSET_VALUE, BatchStatement, BatchType

from store_manager.dao import listings as listing_rows
from store_manager.dao import orders as order_rows
from store_manager.dao import products as product_rows
from store_manager.dao import stocks as stock_rows
from store_manager.dao import users as user_rows
from store_manager.models import Product, Stock, User
from store_manager.models.claims import ResourceState
from store_manager.models.orders import OrderRow, OrderStatus
from store_manager.models.stocks import HEAD, NO_OPERATION

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator

    from store_manager.dao.listings import ListingTable
    from store_manager.database.connections import Database
    from store_manager.database.statements import Statement

ON_HAND = 1_000_000_000
AT_ONCE = 20
TOGETHER = 10
"""How many rows one statement writes: of more, Cassandra would warn."""


@dataclass(frozen=True)
class Catalogue:
    """A shop's products, oldest first, and three users with twenty orders each.

    Those of the busy one and the buyer are of one day, those of the faithful one of twenty days. Only the buyer orders
    more, so that the lists of the others stay as they are.
    """

    product_ids: list[UUID]
    busy_user: UUID
    faithful_user: UUID
    buyer: UUID


def write(
    database: Database,
    *,
    number: int,
    a_day: int,
    adjust: Callable[[Product, int], None] | None = None,
) -> Catalogue:
    """Write so many products with their stock, so many of them new each day until today, and its users with orders.

    `adjust` may change each product, given its place.
    """
    writer = Writer(database)
    today = datetime.now(UTC).replace(tzinfo=None, microsecond=0)
    made = [
        Product(
            product_id=uuid4(),
            sku=f"SKU-{place:06}",
            name=f"Product {place:06}",
            price=Decimal("29.99"),
            currency="CAD",
            category="peripherals",
            description="Seven buttons and a cable",
            created_at=(at := today - timedelta(days=(number - 1 - place) // a_day, seconds=number - place)),
            updated_at=at,
            state=ResourceState.ACTIVE,
            version=2,
            change_id=uuid4(),
        )
        for place in range(number)
    ]
    if adjust:
        for place, row in enumerate(made):
            adjust(row, place)
    writer.write(product_rows.ROWS.insert_query, (product_rows.ROWS.insert_query.bind(row) for row in made))
    heads = (
        Stock(
            product_id=row.product_id,
            kind=HEAD,
            sequence=0,
            operation_id=NO_OPERATION,
            on_hand=ON_HAND,
            reserved=0,
            version=1,
            updated_at=row.created_at,
            drained=0,
        )
        for row in made
    )
    writer.write(stock_rows._INSERT, (stock_rows._INSERT.bind(row) for row in heads))  # noqa: SLF001
    writer.add(listing_rows.PRODUCTS, [(listing_rows.ALL, row.product_id, row.created_at) for row in made])
    days_apart = (timedelta(0), timedelta(days=1), timedelta(0))
    return Catalogue(
        [row.product_id for row in made], *(_write_user(writer, made[0], today, apart) for apart in days_apart)
    )


def _write_user(writer: Writer, product: Product, today: datetime, apart: timedelta) -> UUID:
    user_id = uuid4()
    user = User(
        user_id=user_id,
        name="Jane Doe",
        email=f"{user_id}@example.ca",
        created_at=today,
        updated_at=today,
        state=ResourceState.ACTIVE,
        version=2,
        change_id=uuid4(),
    )
    writer.write(user_rows.ROWS.insert_query, [user_rows.ROWS.insert_query.bind(user)])
    placed = [
        OrderRow(
            order_id=uuid4(),
            line=0,
            user_id=user_id,
            status=OrderStatus.CONFIRMED,
            order_total=product.price,
            currency=product.currency,
            created_at=(at := today - number * (apart + timedelta(seconds=1))),
            updated_at=at,
            reached={OrderStatus.CONFIRMED: at},
            version=2,
            change_id=uuid4(),
            settled=True,
            product_id=product.product_id,
            sku=product.sku,
            name=product.name,
            quantity=1,
            unit_price=product.price,
            total=product.price,
        )
        for number in range(20)
    ]
    writer.write(order_rows.ROWS.insert_query, (order_rows.ROWS.insert_query.bind(row) for row in placed))
    writer.add(listing_rows.USER_ORDERS, [(str(user_id), row.order_id, row.created_at) for row in placed])
    return user_id


class Writer:
    """Sends many rows at once by the store's own statements."""

    def __init__(self, database: Database) -> None:
        self._raw, self._keyspace = database.raw, database.session.keyspace

    def write(self, statement: Statement, rows: Iterable[list[Any]]) -> None:
        """Send a statement for each of these rows."""
        # A condition would cost each row a round of Paxos, and nobody else writes here.
        cql = statement.cql.replace("{keyspace}", self._keyspace).replace(" IF NOT EXISTS", "")
        prepared, rest = self._raw.prepare(cql), iter(rows)
        batches = iter(lambda: list(islice(rest, TOGETHER)), [])
        execute_concurrent(self._raw, ((_join(prepared, some), None) for some in batches), concurrency=AT_ONCE)

    def add(self, table: ListingTable, entries: list[tuple[str, UUID, datetime]]) -> None:
        """List keys, each in a scope, by the time of its creation."""

        def places() -> Iterator[tuple[str, Any, int, str, UUID]]:
            for scope, key, created_at in entries:
                yield (
                    scope,
                    *listing_rows.bucket_of(table, key, created_at),
                    listing_rows.position_of(key, created_at),
                    key,
                )

        self.write(table.announce, {place[:3]: list(place[:3]) for place in places()}.values())
        self.write(table.add, ([*place, UNSET_VALUE] for place in places()))


def _join(prepared: Any, rows: list[list[Any]]) -> BatchStatement:
    batch = BatchStatement(BatchType.UNLOGGED)
    for row in rows:
        batch.add(prepared, row)
    return batch
