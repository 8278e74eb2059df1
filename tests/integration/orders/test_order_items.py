"""Changing the items of a confirmed order, on the real database: it never loses what it held."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from decimal import Decimal
from typing import TYPE_CHECKING
from uuid import UUID, uuid4

import pytest

from store_manager import clocks
from store_manager.dao import orders as order_rows
from store_manager.errors import (
    Contended,
    OrderStateConflict,
    OutcomeUnknown,
    ReferenceInvalid,
    StockShort,
    VersionStale,
)
from store_manager.services.catalogue import products
from store_manager.services.orders import items as order_items
from store_manager.services.orders import lifecycle, placing
from store_manager.services.orders.baskets import Basket
from store_manager.services.orders.payment_entries import Tender
from store_manager.services.orders.placing import Item
from store_manager.services.reports import sales
from store_manager.services.reports.sales import DayRange
from store_manager.services.stock import reservations
from tests.support.shop import shops
from tests.support.shop.ledgers import balance

if TYPE_CHECKING:
    from store_manager.models import Product
    from store_manager.models.orders import Order

pytestmark = pytest.mark.usefixtures("database")


def place(*items: tuple[Product, int]) -> UUID:
    ordered = [Item(product.product_id, quantity) for product, quantity in items]
    return placing.place(Basket(ordered, shops.CURRENCY, user_id=shops.new_user().user_id)).head.order_id


def lines_of(order: Order) -> list[tuple[UUID, int, Decimal]]:
    return [(line.row.product_id, line.row.quantity, line.row.unit_price) for line in order.present_lines]


def test_an_order_gets_exactly_the_wanted_items_and_keeps_the_prices_of_what_it_had() -> None:
    mouse, keys, pad = (shops.new_product(9, price=Decimal(price)) for price in ("30.00", "10.00", "5.00"))
    order_id = place((mouse, 2), (keys, 3))
    products.change(mouse.product_id, {"price": Decimal("35.00")}, None)
    wanted = [Item(mouse.product_id, 3), Item(keys.product_id, 1), Item(pad.product_id, 4)]
    changed = order_items.change(order_id, wanted)
    read = lifecycle.get(order_id)
    assert lines_of(changed) == lines_of(read)
    assert lines_of(read) == [
        (mouse.product_id, 2, Decimal("30.00")),
        (keys.product_id, 1, Decimal("10.00")),
        (mouse.product_id, 1, Decimal("35.00")),
        (pad.product_id, 4, Decimal("5.00")),
    ]
    assert (read.head.order_total, read.head.settled, read.head.version) == (
        Decimal("125.00"),
        True,
        changed.head.version,
    )
    assert [balance(one.product_id) for one in (mouse, keys, pad)] == [(9, 3), (9, 1), (9, 4)]
    assert order_items.change(order_id, wanted).head.version == changed.head.version, "nothing was left to do"


def test_a_discount_holds_for_the_units_that_were_ordered_with_it() -> None:
    lamp = shops.new_product(9, price=Decimal("30.00"))
    item = Item(lamp.product_id, 2, Decimal("25.00"))
    order = placing.place(Basket([item], shops.CURRENCY))
    assert order.head.order_total == Decimal("50.00")
    changed = order_items.change(order.head.order_id, [Item(lamp.product_id, 3)])
    assert lines_of(changed) == [(lamp.product_id, 2, Decimal("25.00")), (lamp.product_id, 1, Decimal("30.00"))]


def test_a_product_is_taken_off_and_comes_back_and_the_order_ends_as_any_other() -> None:
    mouse, keys = shops.new_product(9), shops.new_product(9)
    for end, left in ((lifecycle.cancel, 9), (lifecycle.fulfil, 8)):
        order_id = place((mouse, 2), (keys, 1))
        order_items.change(order_id, [Item(keys.product_id, 1)])
        assert (balance(mouse.product_id), len(lifecycle.get(order_id).present_lines)) == ((9, 0), 1)
        order_items.change(order_id, [Item(mouse.product_id, 1)])
        assert len(lifecycle.get(order_id).lines) == 2
        if end is lifecycle.fulfil:
            lifecycle.pay(order_id, Tender())
        end(order_id)
        assert (balance(mouse.product_id), balance(keys.product_id)) == ((left, 0), (9, 0))


def test_an_order_stays_as_it_was_if_there_is_not_enough_for_the_new_items() -> None:
    mouse, keys = shops.new_product(5), shops.new_product(1)
    order_id = place((mouse, 2))
    before = lines_of(lifecycle.get(order_id))
    with pytest.raises(StockShort) as refused:
        order_items.change(order_id, [Item(mouse.product_id, 4), Item(keys.product_id, 2)])
    assert refused.value.details["lines"] == [
        {"line": 1, "product_id": str(keys.product_id), "requested": 2, "available": 1}
    ]
    assert lines_of(lifecycle.get(order_id)) == before
    assert lifecycle.get(order_id).head.settled
    assert (balance(mouse.product_id), balance(keys.product_id)) == ((5, 2), (1, 0))


def test_only_what_is_on_sale_is_added_and_only_while_the_order_is_confirmed() -> None:
    mouse, retired = shops.new_product(5), shops.new_product(5)
    order_id = place((mouse, 1), (retired, 2))
    products.retire(retired.product_id, None)
    with pytest.raises(ReferenceInvalid) as refused:
        order_items.change(order_id, [Item(retired.product_id, 3), Item(uuid4(), 1)])
    assert [field.param for field in refused.value.fields] == ["items[0].product_id", "items[1].product_id"]
    version = lifecycle.get(order_id).head.version
    order_items.change(order_id, [Item(retired.product_id, 1)], version)
    with pytest.raises(VersionStale):
        order_items.change(order_id, [Item(mouse.product_id, 1)], version)
    lifecycle.pay(order_id, Tender())
    with pytest.raises(OrderStateConflict, match="items of a paid order"):
        order_items.change(order_id, [Item(mouse.product_id, 1)])


def test_many_change_pay_and_cancel_at_once_and_the_order_holds_what_its_lines_say() -> None:
    products_of = [shops.new_product(50) for _ in range(3)]
    order_id = place((products_of[0], 2))

    def act(number: int) -> Order:
        if number == 4:
            return lifecycle.pay(order_id, Tender())
        return order_items.change(order_id, [Item(one.product_id, 1 + number) for one in products_of[: 1 + number % 3]])

    outcomes = shops.at_once(6, act)
    order = lifecycle.get(order_id)
    assert order.head.status == ("CONFIRMED" if isinstance(outcomes[4], Contended) else "PAID"), outcomes[4]
    assert [balance(one.product_id) for one in products_of] == [
        (50, order.demand.get(one.product_id, 0)) for one in products_of
    ]


def test_a_payment_ends_a_change_that_sleeps_and_what_that_asks_for_later_has_no_effect(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    mouse, keys = shops.new_product(9), shops.new_product(9)
    order_id = place((mouse, 1))
    change, late = reservations.change, []

    def sleep(order: Order, *options: object, **_: object) -> None:
        late.append((order, *options))
        raise OutcomeUnknown("planted")

    with monkeypatch.context() as planted:
        planted.setattr(reservations, "change", sleep)
        with pytest.raises(OutcomeUnknown):
            order_items.change(order_id, [Item(mouse.product_id, 3), Item(keys.product_id, 2)])
    assert lifecycle.pay(order_id, Tender()).head.status == "PAID"
    [asked] = late
    assert change(*asked) == []
    assert order_rows.change_lines(asked[0], asked[0].lines, at=clocks.now()) is None
    assert (balance(mouse.product_id), balance(keys.product_id)) == ((9, 1), (9, 0))


def test_reports_follow_a_changed_order(travel) -> None:
    long_ago = datetime(2004, 5, 6, 12)  # noqa: DTZ001 - naive UTC
    product = shops.new_product(9, price=Decimal("10.00"))
    with travel.to(long_ago):
        order_id = place((product, 3))
    day = DayRange(long_ago.date(), long_ago.date(), UTC)
    assert sales.sum_by_day(day) == []
    assert [(one.quantity, one.revenue) for one in sales.sum_by_day(day, paid=False)] == [(3, Decimal("30.00"))]
    order_items.change(order_id, [Item(product.product_id, 2)])
    lifecycle.pay(order_id, Tender("CARD"))
    assert [(one.quantity, one.revenue) for one in sales.sum_by_day(day)] == [(2, Decimal("20.00"))]


def test_an_order_can_not_be_changed_without_end(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(order_items, "MAX_ROWS", 1)
    mouse, keys = shops.new_product(9), shops.new_product(9)
    order_id = place((mouse, 1))
    with pytest.raises(OrderStateConflict, match="too often"):
        order_items.change(order_id, [Item(keys.product_id, 1)])


def test_a_change_that_stopped_is_ended_by_the_next_one(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(lifecycle, "CONCURRENT_CHANGE_WAIT", timedelta(0))
    product = shops.new_product(9)
    order_id = place((product, 1))

    def lose_the_database(*_: object, **__: object) -> None:
        raise OutcomeUnknown("planted")

    for name in ("change", "mark_settled"):
        with monkeypatch.context() as planted:
            planted.setattr(reservations if name == "change" else order_rows, name, lose_the_database)
            with pytest.raises(OutcomeUnknown):
                order_items.change(order_id, [Item(product.product_id, 4)])
    assert order_items.change(order_id, [Item(product.product_id, 2)]).demand == {product.product_id: 2}
    assert balance(product.product_id) == (9, 2)
