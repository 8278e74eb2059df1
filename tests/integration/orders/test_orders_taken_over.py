"""Two calls at work on one order, because the second took over from a first that was slow and not dead."""

from __future__ import annotations

from datetime import timedelta
from typing import TYPE_CHECKING, Any
from uuid import UUID, uuid4

import pytest

from store_manager import clocks
from store_manager.dao import orders as order_rows
from store_manager.errors import StockShort
from store_manager.models.orders import Order, OrderStatus
from store_manager.services.orders import lifecycle, pending, placing
from store_manager.services.orders.baskets import Basket
from store_manager.services.orders.payment_entries import Tender
from store_manager.services.orders.placing import Item
from store_manager.services.requests.idempotency_keys import IdempotencyKey
from store_manager.services.stock import balances, reservations
from tests.support.crashes import crash_in
from tests.support.shop import shops

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

pytestmark = pytest.mark.usefixtures("database")


class Placing:
    """An order of one unit of each product, under a key whose next call may take over at once.

    A product of which None is on hand was never counted.
    """

    def __init__(self, *on_hand: int | None) -> None:
        self.product_ids = [shops.new_product(quantity).product_id for quantity in on_hand]
        self._user_id = shops.new_user().user_id
        self._key = IdempotencyKey(uuid4(), "digest", lease=timedelta(0))

    def place(self) -> Order:
        return placing.place(
            Basket([Item(key, 1) for key in self.product_ids], shops.CURRENCY, user_id=self._user_id), self._key
        )

    def stop_at(self, where: object, name: str) -> None:
        """Call, and stop at this function."""
        with crash_in(where, name):
            self.place()

    def read(self) -> Order:
        order = order_rows.find(self._key.resource_id, serial=True)
        assert order is not None
        return order

    def reserved(self) -> list[int]:
        return [balances.get(key).reserved for key in self.product_ids]


def meanwhile(monkeypatch: pytest.MonkeyPatch, act: Callable[[], object]) -> None:
    """Let this happen once, between the reservations of the next call and its decision."""
    reserve = reservations.reserve

    def reserve_and_act(
        order_id: UUID, demand: Mapping[UUID, int], made_by: None, **_: object
    ) -> list[reservations.ShortProduct]:
        short = reserve(order_id, demand, made_by)
        monkeypatch.setattr(reservations, "reserve", reserve)
        act()
        return short

    monkeypatch.setattr(reservations, "reserve", reserve_and_act)


def confirm(order: Order) -> Any:
    return order_rows.change_status(order, OrderStatus.CONFIRMED, at=clocks.now(), settled=True)


def test_an_order_that_another_call_confirms_meanwhile_is_answered_as_it_is(monkeypatch: pytest.MonkeyPatch) -> None:
    placing = Placing(5)
    placing.stop_at(reservations, "reserve")
    meanwhile(monkeypatch, lambda: confirm(placing.read()))
    assert placing.place().head.status == OrderStatus.CONFIRMED
    assert placing.reserved() == [1]


def test_who_finds_too_little_answers_an_order_that_another_call_has_confirmed(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    placing = Placing(5, 0)
    placing.stop_at(reservations, "reserve")

    def restock_and_place() -> None:
        balances.count(placing.product_ids[1], 5, None)
        assert placing.place().head.status == OrderStatus.CONFIRMED

    meanwhile(monkeypatch, restock_and_place)
    assert placing.place().head.status == OrderStatus.CONFIRMED
    assert placing.reserved() == [1, 1]


def test_what_one_call_reserves_while_another_rejects_is_given_back(monkeypatch: pytest.MonkeyPatch) -> None:
    placing = Placing(5, 0)
    placing.stop_at(reservations, "reserve")

    def restock_and_reserve() -> None:
        balances.count(placing.product_ids[1], 5, None)
        placing.stop_at(order_rows, "change_status")  # it has reserved both

    meanwhile(monkeypatch, restock_and_reserve)
    with pytest.raises(StockShort):
        placing.place()
    assert placing.read().head.status == OrderStatus.REJECTED
    assert placing.reserved() == [0, 0]


def test_a_first_call_that_found_too_little_does_not_reject_what_another_has_taken_over(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    placing = Placing(5, 0)

    def restock_and_reserve() -> None:
        balances.count(placing.product_ids[1], 5, None)
        placing.stop_at(order_rows, "change_status")  # it has reserved both

    meanwhile(monkeypatch, restock_and_reserve)
    assert placing.place().head.status == OrderStatus.CONFIRMED
    assert placing.reserved() == [1, 1]


@pytest.mark.parametrize("on_hand", [0, None])
def test_what_a_first_call_reserves_after_another_has_rejected_holds_nothing(on_hand: int | None) -> None:
    placing = Placing(5, on_hand)
    placing.stop_at(reservations, "reserve")
    with pytest.raises(StockShort):
        placing.place()
    balances.count(placing.product_ids[1], 5, None)
    reservations.reserve(placing.read().head.order_id, dict.fromkeys(placing.product_ids, 1))
    assert placing.reserved() == [0, 0]


def test_who_confirms_what_was_rejected_meanwhile_gives_back_and_tells_what_was_short(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    call = Placing(5, 0)
    call.stop_at(reservations, "reserve")
    short = reservations.reserve(call.read().head.order_id, dict.fromkeys(call.product_ids, 1))
    balances.count(call.product_ids[1], 5, None)

    def reject() -> None:
        with pytest.raises(StockShort):
            pending.reject(call.read(), short, placing._reserve_and_confirm)

    meanwhile(monkeypatch, reject)
    with pytest.raises(StockShort) as refused:
        call.place()
    assert [line["product_id"] for line in refused.value.details["lines"]] == [str(call.product_ids[1])]
    assert call.reserved() == [0, 0]


def test_what_a_call_reserves_after_so_long_a_sleep_that_the_order_was_handed_over_is_given_back(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    placing = Placing(5)
    [product_id] = placing.product_ids
    reserve = reservations.reserve

    def sleep_long(
        order_id: UUID, demand: Mapping[UUID, int], made_by: None, **_: object
    ) -> list[reservations.ShortProduct]:
        monkeypatch.setattr(reservations, "reserve", reserve)
        placing.place()
        lifecycle.pay(order_id, Tender())
        lifecycle.fulfil(order_id)
        shops.drain(monkeypatch, product_id)
        return reserve(order_id, demand, made_by)

    monkeypatch.setattr(reservations, "reserve", sleep_long)
    assert placing.place().head.status == OrderStatus.FULFILLED
    assert placing.reserved() == [0]
