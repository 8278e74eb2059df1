"""Orders that are handed over in parts and come back, on the real database: stock and money follow, exactly once."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from decimal import Decimal
from typing import TYPE_CHECKING
from uuid import UUID, uuid4

import pytest

from store_manager.dao import orders as order_rows
from store_manager.dao import stocks as stock_rows
from store_manager.errors import (
    KeyReused,
    OrderStateConflict,
    OutcomeUnknown,
    ReferenceInvalid,
    RequestInvalid,
    VersionStale,
)
from store_manager.services.indexes import change_log
from store_manager.services.orders import fulfilments, lifecycle, placing, settling
from store_manager.services.orders.baskets import Basket
from store_manager.services.orders.fulfilments import ReturnedItem
from store_manager.services.orders.payment_entries import Tender
from store_manager.services.orders.placing import Item
from store_manager.services.reports import best_sellers, sales
from store_manager.services.reports.sales import DayRange
from store_manager.services.requests import outcomes
from store_manager.services.requests.idempotency_keys import IdempotencyKey
from store_manager.services.stock import reservations
from tests.support.shop import shops
from tests.support.shop.ledgers import balance, movements_of

if TYPE_CHECKING:
    from store_manager.models import Product

pytestmark = pytest.mark.usefixtures("database")


def sell(*items: tuple[Product, int], handed_over: bool = True) -> UUID:
    """Sell these products, and return the id of the paid order."""
    user_id = shops.new_user().user_id
    ordered = [Item(product.product_id, quantity) for product, quantity in items]
    order_id = placing.place(Basket(ordered, shops.CURRENCY, user_id=user_id)).head.order_id
    lifecycle.pay(order_id, Tender("CARD"))
    if handed_over:
        lifecycle.fulfil(order_id)
    return order_id


def test_an_order_is_handed_over_in_parts_until_nothing_is_left() -> None:
    mouse, keys = shops.new_product(5), shops.new_product(5)
    order_id = sell((mouse, 3), (keys, 1), handed_over=False)
    for left in (2, 1):
        order = fulfilments.hand_over(order_id, [Item(mouse.product_id, 1)])
        assert (order.head.status, order.remaining) == ("PAID", {mouse.product_id: left, keys.product_id: 1})
        assert (balance(mouse.product_id), balance(keys.product_id)) == ((2 + left, left), (5, 1))
    with pytest.raises(OrderStateConflict, match="Only 1 of product"):
        fulfilments.hand_over(order_id, [Item(mouse.product_id, 2)])
    with pytest.raises(OrderStateConflict, match="A part of the order was handed over"):
        lifecycle.cancel(order_id)
    fulfilments.return_items(order_id, [ReturnedItem(mouse.product_id, 2)])
    order = fulfilments.hand_over(order_id, [Item(keys.product_id, 1), Item(mouse.product_id, 1)])
    assert order.head.status == "FULFILLED"
    assert [(line.handed_over, line.returned) for line in lifecycle.get(order_id).present_lines] == [(3, 2), (1, 0)]
    assert (balance(mouse.product_id), balance(keys.product_id)) == ((4, 0), (4, 0))
    movements = [(one.reason, one.delta) for one in movements_of(mouse.product_id)]
    assert movements[:4] == [("FULFILLED", -1), ("RETURNED", 2), ("HANDED_OVER", -1), ("HANDED_OVER", -1)]


def test_what_is_left_of_an_order_is_handed_over_as_before() -> None:
    mouse, keys = shops.new_product(5), shops.new_product(5)
    order_id = sell((mouse, 3), (keys, 1), handed_over=False)
    fulfilments.hand_over(order_id, [Item(keys.product_id, 1)])
    assert lifecycle.fulfil(order_id).head.status == "FULFILLED"
    assert (balance(mouse.product_id), balance(keys.product_id)) == ((2, 0), (4, 0))


def test_only_a_paid_order_is_handed_over_in_parts() -> None:
    product = shops.new_product(5)
    order_id = placing.place(
        Basket([Item(product.product_id, 2)], shops.CURRENCY, user_id=shops.new_user().user_id)
    ).head.order_id
    with pytest.raises(OrderStateConflict, match="Only a fully paid order"):
        fulfilments.hand_over(order_id, [Item(product.product_id, 1)])


def test_many_hand_over_at_once_and_each_unit_leaves_once() -> None:
    product = shops.new_product(9)
    order_id = sell((product, 4), handed_over=False)
    done = shops.at_once(6, lambda _: fulfilments.hand_over(order_id, [Item(product.product_id, 1)]))
    assert sorted(type(one).__name__ for one in done) == ["Order"] * 4 + ["OrderStateConflict"] * 2
    assert (lifecycle.get(order_id).head.status, balance(product.product_id)) == ("FULFILLED", (5, 0))


@pytest.mark.parametrize("quantity", [1, 3])
def test_a_part_is_handed_over_once_for_its_key(quantity: int) -> None:
    product, key = shops.new_product(5), uuid4()
    order_id = sell((product, 3), handed_over=False)
    for _ in range(2):
        items = [Item(product.product_id, quantity)]
        order = fulfilments.hand_over(order_id, items, key=IdempotencyKey(key, "one", timedelta(0)))
        assert (sum(line.handed_over for line in order.present_lines), balance(product.product_id)[0]) == (
            quantity,
            5 - quantity,
        )


def test_returned_units_go_back_into_the_stock_unless_they_are_written_off() -> None:
    mouse, keys = shops.new_product(5), shops.new_product(5, price=Decimal("10.5"))
    order_id = sell((mouse, 3), (keys, 2))
    items = [
        ReturnedItem(mouse.product_id, 1),
        ReturnedItem(mouse.product_id, 1, restock=False),
        ReturnedItem(keys.product_id, 2),
    ]
    order = fulfilments.return_items(order_id, items, note="Too small")
    assert (balance(mouse.product_id), balance(keys.product_id)) == ((3, 0), (5, 0))
    read = lifecycle.get(order_id)
    assert (order.head.version, order.returns) == (read.head.version, read.returns)
    assert (read.head.status, read.head.settled, read.refunded) == ("FULFILLED", True, Decimal("80.98"))
    assert [(line.handed_over, line.returned) for line in read.present_lines] == [(3, 2), (2, 2)]
    newest = [(one.reason, one.delta, one.order_id, one.note) for one in movements_of(mouse.product_id)[:2]]
    assert newest == [("DAMAGED", 0, order_id, "Too small"), ("RETURNED", 1, order_id, "Too small")]


def test_never_more_comes_back_than_was_handed_over() -> None:
    product = shops.new_product(5)
    user_id = shops.new_user().user_id
    open_order = placing.place(Basket([Item(product.product_id, 1)], shops.CURRENCY, user_id=user_id)).head.order_id
    with pytest.raises(OrderStateConflict, match="Only 0 of product"):
        fulfilments.return_items(open_order, [ReturnedItem(product.product_id, 1)])
    order_id = sell((product, 2))
    with pytest.raises(ReferenceInvalid) as refused:
        fulfilments.return_items(order_id, [ReturnedItem(product.product_id, 1), ReturnedItem(uuid4(), 1)])
    assert [field.param for field in refused.value.fields] == ["items[1].product_id"]
    returned = shops.at_once(5, lambda _: fulfilments.return_items(order_id, [ReturnedItem(product.product_id, 1)]))
    assert sorted(type(one).__name__ for one in returned) == ["Order"] * 2 + ["OrderStateConflict"] * 3
    assert balance(product.product_id) == (5, 1)
    assert lifecycle.get(order_id).refunded == Decimal("59.98")


def test_a_refund_is_at_most_what_the_units_had_cost() -> None:
    product = shops.new_product(5)
    order_id = sell((product, 2))
    with pytest.raises(RequestInvalid) as refused:
        fulfilments.return_items(order_id, [ReturnedItem(product.product_id, 1)], refund=Decimal("30.00"))
    assert [field.param for field in refused.value.fields] == ["refund"]
    order = fulfilments.return_items(order_id, [ReturnedItem(product.product_id, 1)], refund=Decimal("10.00"))
    assert order.refunded == Decimal("10.00")


def test_a_return_is_made_once_for_its_key_and_only_of_the_version_that_was_read() -> None:
    product = shops.new_product(5)
    order_id = sell((product, 3))
    items, key = [ReturnedItem(product.product_id, 1)], uuid4()
    version = lifecycle.get(order_id).head.version
    returned = [
        fulfilments.return_items(order_id, items, version=version, key=IdempotencyKey(key, "one", timedelta(0)))
        for _ in range(2)
    ]
    assert [len(order.returns) for order in returned] == [1, 1]
    with pytest.raises(KeyReused):
        fulfilments.return_items(order_id, items, key=IdempotencyKey(key, "other", timedelta(0)))
    with pytest.raises(VersionStale):
        fulfilments.return_items(order_id, items, version=version)
    assert balance(product.product_id) == (3, 0)


def test_an_order_has_so_many_returns_and_no_more(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(fulfilments, "MAX_HANDOVERS", 1)
    product = shops.new_product(5)
    order_id = sell((product, 3))
    fulfilments.return_items(order_id, [ReturnedItem(product.product_id, 1)])
    with pytest.raises(OrderStateConflict, match="can't have more"):
        fulfilments.return_items(order_id, [ReturnedItem(product.product_id, 1)])


def test_reports_take_off_what_came_back(travel) -> None:
    long_ago = datetime(2003, 5, 6, 12)  # noqa: DTZ001 - naive UTC
    mouse, keys = shops.new_product(9), shops.new_product(9, price=Decimal("10.00"))
    with travel.to(long_ago):
        order_id, whole = sell((mouse, 3), (keys, 1)), sell((keys, 2))
    day = DayRange(long_ago.date(), long_ago.date(), UTC)
    assert [(one.orders, one.quantity, one.revenue) for one in sales.sum_by_day(day)] == [(2, 6, Decimal("119.97"))]
    fulfilments.return_items(order_id, [ReturnedItem(mouse.product_id, 1)], refund=Decimal("9.97"))
    fulfilments.return_items(whole, [ReturnedItem(keys.product_id, 2)])
    assert [(one.orders, one.quantity, one.revenue) for one in sales.sum_by_day(day)] == [(1, 3, Decimal("90.00"))]
    sold = {one.product_id: (one.quantity, one.revenue) for one in best_sellers.find(day, limit=9)}
    assert sold == {mouse.product_id: (2, Decimal("80.00")), keys.product_id: (1, Decimal("10.00"))}


def test_the_list_of_changes_tells_who_took_something_back() -> None:
    product = shops.new_product(5)
    order_id = sell((product, 1))
    fulfilments.return_items(order_id, [ReturnedItem(product.product_id, 1)])
    found = change_log.find_page(thing_id=order_id, limit=9, cursor=None).items
    assert [change.action for change in found] == ["RETURNED", "FULFILLED", "PAID", "CONFIRMED"]
    recent = change_log.find_page(kind="ORDER", limit=100, cursor=None).items
    assert [one.action for one in recent if one.key == order_id] == ["RETURNED", "FULFILLED", "PAID", "CONFIRMED"]


def test_a_return_that_the_stock_has_not_followed_is_finished_by_the_next_call(monkeypatch: pytest.MonkeyPatch) -> None:
    product = shops.new_product(5)
    order_id = sell((product, 3))

    def lose_the_database(*_: object) -> None:
        raise OutcomeUnknown("planted")

    with monkeypatch.context() as planted:
        planted.setattr(reservations, "return_items", lose_the_database)
        with pytest.raises(OutcomeUnknown) as unknown, outcomes.deciding():
            fulfilments.return_items(order_id, [ReturnedItem(product.product_id, 1)])
    assert unknown.value.details["location"] == f"/orders/{order_id}"
    assert balance(product.product_id) == (2, 0)
    fulfilments.return_items(order_id, [ReturnedItem(product.product_id, 1)])
    assert balance(product.product_id) == (4, 0)


@pytest.mark.parametrize("is_done", [False, True])
def test_a_return_whose_row_has_expired_is_still_finished_only_once(
    monkeypatch: pytest.MonkeyPatch, *, is_done: bool
) -> None:
    product = shops.new_product(5)
    order_id = sell((product, 3))
    with monkeypatch.context() as planted:
        planted.setattr(order_rows, "mark_settled", lambda *_: True)
        if not is_done:
            planted.setattr(reservations, "return_items", lambda *_: None)
        fulfilments.return_items(order_id, [ReturnedItem(product.product_id, 1)])
    order = lifecycle.get(order_id)
    assert balance(product.product_id) == (3 if is_done else 2, 0)
    stock_rows._DELETE_OPERATION.run(
        product_id=product.product_id, operation_id=reservations.return_id_of(order_id, product.product_id, 1)
    )
    monkeypatch.setattr(reservations, "INTENT_TTL_S", -1)
    settling.ensure_settled(order)
    assert balance(product.product_id) == (3, 0)
