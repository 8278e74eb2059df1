"""Placing an order on a store in memory: all of it is reserved or nothing, wherever the process dies."""

from datetime import timedelta
from uuid import UUID

import pytest

from store_manager import clocks
from store_manager.errors import StockShort
from store_manager.models.orders import OrderStatus
from store_manager.services.orders import crash_recovery, placing
from store_manager.services.orders.baskets import Basket
from store_manager.services.orders.placing import Item
from store_manager.services.requests.idempotency_keys import IdempotencyKey
from store_manager.services.stock import reservations
from tests.support.crashes import CrashError
from tests.support.database.memory_store import ON_HAND, MemoryStore

ORDER_ID = UUID(int=100)
CRASH_POINTS = range(8)
"""Before and after each of four writes: the order, two reservations, the decision."""


@pytest.fixture
def store(monkeypatch):
    store = MemoryStore()
    store.install(monkeypatch)
    return store


def place(store, *quantities):
    items = list(map(Item, store.products, quantities, strict=False))
    return placing.place(Basket(items, "CAD"), IdempotencyKey(ORDER_ID, "digest", lease=timedelta(0)))


def place_and_crash(store, point, *quantities):
    store.writes_left = point
    with pytest.raises(CrashError):
        place(store, *quantities)
    store.writes_left = None


def reserved(store):
    return [balance.reserved for balance in store.balances.values()]


@pytest.mark.parametrize("point", CRASH_POINTS)
def test_a_repeated_request_finishes_an_interrupted_order_and_reserves_once(store, point):
    place_and_crash(store, point, 2, 3)
    assert place(store, 2, 3).head.status == OrderStatus.CONFIRMED
    assert (reserved(store), store.listed) == ([2, 3, 0], {ORDER_ID})


@pytest.mark.parametrize("point", CRASH_POINTS)
def test_recovery_releases_an_interrupted_order_unless_it_was_confirmed(store, point):
    place_and_crash(store, point, 2, 3)
    assert crash_recovery.finish_placing(ORDER_ID, pending_before=clocks.now() + timedelta(minutes=1))
    status = {CRASH_POINTS[0]: OrderStatus.VOID, CRASH_POINTS[-1]: OrderStatus.CONFIRMED}.get(
        point, OrderStatus.REJECTED
    )
    assert store.orders[ORDER_ID].head.status == status
    assert reserved(store) == ([2, 3, 0] if status == OrderStatus.CONFIRMED else [0, 0, 0])


@pytest.mark.parametrize("seems_available", [False, True])
def test_a_refused_order_is_neither_reserved_nor_listed(store, monkeypatch, seems_available):
    monkeypatch.setattr(reservations, "prefetch_stocks", lambda *_: seems_available)
    with pytest.raises(StockShort):
        place(store, 2, ON_HAND + 1)
    assert (reserved(store), store.listed) == ([0, 0, 0], set())


def test_a_refused_order_leaves_the_lists_that_an_interrupted_request_put_it_in(store, monkeypatch):
    monkeypatch.setattr(reservations, "prefetch_stocks", lambda *_: True)
    place_and_crash(store, CRASH_POINTS[-2], 2, ON_HAND + 1)
    assert store.listed == {ORDER_ID}
    with pytest.raises(StockShort):
        place(store, 2, ON_HAND + 1)
    assert (reserved(store), store.listed) == ([0, 0, 0], set())
