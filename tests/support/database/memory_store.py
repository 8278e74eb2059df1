"""Orders and stocks in memory, under the real services. A conditional write applies or not, as in Cassandra."""

from __future__ import annotations

import random
from datetime import timedelta
from decimal import Decimal
from typing import TYPE_CHECKING, Any
from uuid import UUID

from store_manager.dao import conditional
from store_manager.dao import invoices as invoice_rows
from store_manager.dao import order_addresses as address_rows
from store_manager.dao import orders as order_rows
from store_manager.dao import products as product_rows
from store_manager.models.claims import ResourceState
from store_manager.models.orders import OPEN_STATUSES, Order, OrderRow
from store_manager.models.products import Product
from store_manager.models.stocks import Action, OperationState, StockMovement
from store_manager.services.catalogue import ordered_products
from store_manager.services.documents.intents import Intent
from store_manager.services.indexes import busy_days, change_plans, order_listings, sales_sums
from store_manager.services.money import books
from store_manager.services.orders import lifecycle, waiting
from store_manager.services.shop import shop as shop_settings
from store_manager.services.shop.values import Shop
from store_manager.services.stock import balances, reservations, rules
from store_manager.services.stock.group_commit import CompletedOperation
from store_manager.services.stock.operations import Balance, Operation, Reservation
from store_manager.utils import parallel
from tests.support.crashes import CrashError

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Mapping

    import pytest

order_settle = order_rows.mark_settled

ON_HAND = 12


class MemoryStore:
    """Three products and their orders. The process dies once `writes_left` calls of `write` have passed."""

    def __init__(self, seed: int = 0) -> None:
        self.dice = random.Random(seed)
        self.products = [UUID(int=number) for number in range(1, 4)]
        self.orders: dict[UUID, Order] = {}
        self.balances = dict.fromkeys(self.products, Balance(on_hand=ON_HAND))
        self.reservations: dict[UUID, dict[UUID, Reservation]] = {product_id: {} for product_id in self.products}
        self.sent: list[tuple[UUID, Operation]] = []
        self.writes_left: int | None = None
        self.listed: set[UUID] = set()

    def install(self, planted: pytest.MonkeyPatch) -> None:
        """Put this store in the place of the database."""
        planted.setattr(busy_days, "count_change", lambda *_: False)
        planted.setattr(conditional, "apply", lambda *_: True)
        planted.setattr(parallel, "run", lambda *parts: tuple(part() for part in parts))
        planted.setattr(parallel, "run_in_background", lambda _: None)
        planted.setattr(Intent, "write", lambda *_, **__: None)
        for name in ("add_to_status", "add_interrupted", "remove_from_statuses"):
            planted.setattr(order_listings, name, lambda *_, **__: None)
        planted.setattr(sales_sums, "note_change", lambda _: None)
        planted.setattr(books, "record_booking", lambda _: None)
        planted.setattr(shop_settings, "current", lambda **_: Shop())
        planted.setattr(change_plans, "make_edit", lambda _change, _former_id, write: write(None))
        planted.setattr(lifecycle, "CONCURRENT_CHANGE_WAIT", timedelta(-1))
        planted.setattr(conditional, "FIRST_PAUSE_S", 0.0)
        for name in ("change_status", "add_handover", "begin_increase", "change_lines", "fence", "mark_settled"):
            planted.setattr(order_rows, name, self.on_version(getattr(order_rows, name)))
        planted.setattr(order_rows, "find", lambda order_id, **_: self.orders.get(order_id))
        planted.setattr(ordered_products, "has_switch", lambda *_, **__: False)
        planted.setattr(address_rows, "list_all", lambda _: [])
        planted.setattr(invoice_rows, "list_pins", lambda *_, **__: [])
        planted.setattr(product_rows, "find_many", self.find_products)
        planted.setattr(reservations, "_run_operations", self.change_stocks)
        planted.setattr(balances, "find_last_movement", self.find_last_movement)
        planted.setattr(order_rows, "insert", self.insert)
        planted.setattr(reservations, "prefetch_stocks", self.has_enough)
        planted.setattr(waiting, "find", lambda _: {})  # these stocks are never short
        planted.setattr(order_listings, "add", lambda order: self.listed.add(order.head.order_id))
        planted.setattr(order_listings, "remove", lambda order: self.listed.discard(order.head.order_id))

    def write(self) -> None:
        """Check that every open order holds its remaining units, then perhaps let the process die."""
        for order in self.orders.values():
            if order.head.status in OPEN_STATUSES:
                for product_id, units in order.remaining.items():
                    assert self.held(order, product_id) >= units
        if self.writes_left is not None:
            self.writes_left -= 1
            if self.writes_left < 0:
                raise CrashError

    def insert(self, order: Order) -> bool:
        self.write()
        is_new = self.orders.setdefault(order.head.order_id, order) is order
        self.write()
        return is_new

    def has_enough(self, demand: Mapping[UUID, int], _location: str = "") -> bool:
        return all(self.balances[product_id].available >= units for product_id, units in demand.items())

    def held(self, order: Order, product_id: UUID) -> int:
        operation_id = reservations.operation_id_of(order.head.order_id, product_id)
        reservation = self.reservations[product_id].get(operation_id)
        return reservation.held if reservation is not None and reservation.state == OperationState.HELD else 0

    def on_version(self, write: Callable[..., Any]) -> Callable[..., Any]:
        """Return a write of an order that applies only to the version that was read."""

        def run(order: Order, *args: Any, **options: Any) -> Any:
            self.write()
            present = self.orders[order.head.order_id].head
            if present.version != order.head.version:
                return None
            written = write(order, *args, **options)
            if not isinstance(written, Order):
                now = {"settled": True} if write is order_settle else {"version": present.version + 1}
                written = Order((OrderRow(**vars(present) | now), *self.orders[present.order_id].lines[1:]))
            self.orders[present.order_id] = written
            self.write()
            return written

        return run

    def change_stocks(self, operations: Mapping[UUID, Operation]) -> dict[UUID, CompletedOperation]:
        completed = {}
        for product_id, operation in operations.items():
            self.sent.append((product_id, operation))
            self.write()
            completed[product_id] = self.change_stock(product_id, operation)
            self.write()
        return completed

    def change_stock(self, product_id: UUID, operation: Operation) -> CompletedOperation:
        known = self.reservations[product_id]
        [decision] = rules.decide_all(self.balances[product_id], [operation], known)
        self.balances[product_id] = decision.after
        assert 0 <= decision.after.reserved <= decision.after.on_hand
        if decision.state is not None:
            known[operation.operation_id] = Reservation(decision.held, decision.state, operation.order_version)
        return CompletedOperation(decision, None)

    def find_last_movement(self, place: Any, operation_id: UUID) -> StockMovement:
        """Answer a handover that arrives after its order was fulfilled. No other one may find its units gone."""
        assert self.reservations[place.product_id][operation_id].state == OperationState.FULFILLED
        return StockMovement(reason=Action.FULFIL)

    def find_products(self, product_ids: Iterator[UUID]) -> dict[UUID, Product]:
        prices = {product_id: Decimal(self.dice.randint(0, 3)) for product_id in product_ids}
        return {key: Product(product_id=key, price=price, state=ResourceState.ACTIVE) for key, price in prices.items()}
