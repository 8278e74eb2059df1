"""A repeated sale takes over from a first call that is only slow. Both finish, and the sale is booked once."""

from decimal import Decimal
from functools import partial

import pytest

from store_manager import clocks
from store_manager.dao import orders as order_rows
from store_manager.services.money import books
from store_manager.services.orders import payment_entries, sales, sold_units
from store_manager.services.orders.offline import OfflineSale
from store_manager.services.orders.payment_entries import Tender
from store_manager.services.stock import reservations
from tests.support.shop.money_shops import CASH, Shop, new_key
from tests.support.shop.tills import configured_shop


@pytest.fixture
def shop(database):  # noqa: ARG001
    with configured_shop() as till:
        yield Shop(till)


def overtake(monkeypatch, module, step, request):
    """Send a request, and send it again just before it takes a step. Return both receipt numbers."""
    real, orders = getattr(module, step), []

    def delayed(*args, **options):
        monkeypatch.setattr(module, step, real)
        orders.append(request())
        return real(*args, **options)

    monkeypatch.setattr(module, step, delayed)
    orders.append(request())
    return [order.receipt_number for order in orders]


@pytest.mark.parametrize(
    ("module", "step"),
    [
        (sold_units, "take"),
        (payment_entries, "debit"),
        (order_rows, "complete_sale"),
        (books, "record_booking"),
        (order_rows, "mark_sale_settled"),
    ],
)
def test_a_sale_takes_units_and_money_once(shop, monkeypatch, module, step):
    tenders = [Tender(gift_card=shop.code, amount=Decimal("1.50")), CASH]
    assert overtake(monkeypatch, module, step, partial(sales.sell, shop.basket, tenders, shop.till, new_key())) == [
        1,
        1,
    ]
    assert shop.state() == (1, 0, Decimal("1.50"), Decimal("10.40"), 1), "10.42 are due in cash, which is rounded"


@pytest.mark.parametrize(("module", "step"), [(reservations, "reserve_sold"), (order_rows, "complete_sale")])
def test_an_offline_sale_is_booked_once(shop, monkeypatch, module, step):
    sale = OfflineSale(shop.basket, [CASH], clocks.now(), shop.till)
    assert overtake(monkeypatch, module, step, partial(sales.book_offline, sale, new_key())) == [1, 1]
    assert shop.state() == (1, 0, 0, Decimal("11.90"), 1), "11.92 are due in cash, which is rounded"
