"""A server dies before each write of a sale, a payment or a refund. After recovery no cent and no unit is astray."""

from contextlib import suppress
from dataclasses import replace
from datetime import timedelta
from decimal import Decimal
from functools import partial
from uuid import uuid4

import pytest

from store_manager import clocks
from store_manager.audit import runs as audit
from store_manager.audit.findings import Code, Finding, GracePeriod
from store_manager.dao import orders as order_rows
from store_manager.errors import KeySpent
from store_manager.services.money import accounts, gift_cards
from store_manager.services.orders import corrections, exchanges, handovers, lifecycle, placing, sales
from store_manager.services.orders.baskets import Basket, CardLoad, Item
from store_manager.services.orders.offline import OfflineSale
from store_manager.services.orders.payment_entries import Tender
from tests.support import shops
from tests.support.dying_servers import AT_ONCE
from tests.support.keyspaces import own_keyspace, used
from tests.support.ledgers import balance
from tests.support.money_shops import CASH, TOTAL, Shop, new_key
from tests.support.tills import configured_shop


@pytest.fixture(scope="module")
def keyspace(database, settings, cassandra):
    with own_keyspace(database, settings, kept=cassandra.temporary) as own:
        yield own
        with used(own):
            found = [one for one in audit.run(audit.plan(GracePeriod(AT_ONCE))) if isinstance(one, Finding)]
        assert [one for one in found if one.code is not Code.LISTING_DEAD] == []  # readers skip dead rows


@pytest.fixture
def shop(keyspace, database):
    with used(keyspace), configured_shop() as till:
        yield Shop(database, till)


def test_a_sale_happens_whole_or_not_at_all(shop):
    tenders = [Tender(gift_card=shop.code, amount=Decimal("1.50")), CASH]
    requests = shop.crash(lambda: partial(sales.sell, shop.basket, tenders, shop.till, new_key()))
    stored = order_rows.find_many(request.args[-1].resource_id for request in requests).values()
    statuses = [order.head.status for order in stored]
    assert set(statuses) == {"VOID", "REJECTED", "FULFILLED"}
    sold = statuses.count("FULFILLED")
    assert shop.state() == (sold, 0, Decimal("1.50") * sold, 10 * sold, sold)
    numbers = []
    for request in requests:
        with suppress(KeySpent):
            numbers.append(request().receipt_number)
    assert sorted(numbers) == list(range(1, shop.state()[0] + 1))


def test_a_sale_on_account_and_its_payment_happen_whole_or_not_at_all(shop):
    user_id = shops.new_user().user_id
    accounts.set_terms(user_id, Decimal(1000))
    basket, tenders = replace(shop.basket, user_id=user_id), [Tender("STORE_ACCOUNT")]
    shop.crash(lambda: partial(sales.sell, basket, tenders, shop.till, new_key()))
    owed = TOTAL * shop.state()[0]
    assert accounts.find(user_id).debt == owed
    requests = shop.crash(lambda: partial(accounts.take_payment, user_id, uuid4(), Decimal(1), "CASH", shop.till))
    assert accounts.find(user_id).debt == owed - shop.state()[3] < owed
    for request in requests:
        request()
    assert (accounts.find(user_id).debt, shop.state()[3]) == (owed - len(requests), len(requests))


def test_an_offline_sale_is_booked_once_with_its_flag(shop):
    none = shops.new_product(price=Decimal("10.00")).product_id
    sale = OfflineSale(Basket([Item(none, 1)], "CAD"), [CASH], clocks.now() - timedelta(hours=20), shop.till)
    requests = shop.crash(lambda: partial(sales.book_offline, sale, new_key()))
    booked = [request() for request in requests]
    assert [[flag.kind for flag in one.terms.flags] for one in booked] == [["STOCK"]] * len(booked)
    assert len(corrections.find_flagged(limit=100, cursor=None).items) == len(booked)
    assert (balance(none), shop.state()[3:]) == ((0, 0), (TOTAL * len(booked), len(booked)))


def test_an_offline_sale_empties_a_card_that_is_too_low_once(shop):
    card_ids = []

    def overdrawing():
        card, code = gift_cards.issue()
        sales.sell(Basket([], "CAD", gift_cards=[CardLoad(code, Decimal(4))]), [Tender("CARD")])
        card_ids.append(card.card_id)
        return partial(sales.book_offline, OfflineSale(shop.basket, [Tender(gift_card=code)], clocks.now()), new_key())

    booked = [request() for request in shop.crash(overdrawing)]
    assert {tuple(entry.amount for entry in one.entries) for one in booked} == {(4, TOTAL - 4)}
    assert set(map(gift_cards.balance, card_ids)) == {0}


def test_a_card_is_debited_only_for_a_payment(shop):
    def paying():
        order_id = placing.place(None, shop.basket.items, "CAD").head.order_id
        return partial(lifecycle.pay, order_id, None, None, key=new_key(), gift_card=shop.code, till=shop.till)

    requests = shop.crash(paying)
    paid = sum(lifecycle.get(request.args[0]).head.status == "PAID" for request in requests)
    assert shop.state() == (0, len(requests), TOTAL * paid, 0, paid)
    paid = len([request() for request in requests])
    assert shop.state() == (0, paid, TOTAL * paid, 0, paid)


@pytest.mark.parametrize("handed_over", [0, 1])
def test_units_are_given_up_and_refunded_once(shop, handed_over):
    def giving_up():
        order_id = placing.place(None, [Item(shop.product_id, 2)], "CAD").head.order_id
        lifecycle.pay(order_id, None, None, gift_card=shop.code)
        if handed_over:
            handovers.hand_over(order_id, shop.basket.items)
        return partial(handovers.give_up, order_id, [], till=shop.till, key=new_key())

    count = len([request() for request in shop.crash(giving_up)])
    assert shop.state() == (handed_over * count, 0, TOTAL * handed_over * count, 0, count)


def test_an_exchange_is_finished_by_the_same_request(shop):
    two = Basket([Item(shop.product_id, 2)], "CAD")

    def exchanging():
        order_id = sales.sell(shop.basket, [Tender("CARD")]).head.order_id
        return partial(exchanges.exchange, order_id, shop.unit, two, [CASH], till=shop.till, key=new_key())

    done = [request() for request in shop.crash(exchanging)]
    assert shop.state() == (2 * len(done), 0, 0, TOTAL * len(done), 2 * len(done))
    assert {gift_cards.balance(gift_cards.credit_id(one.returned.head.order_id)) for one in done} == {0}


def test_a_return_without_an_order_happens_whole_or_not_at_all(shop):
    request = partial(exchanges.return_without_order, shop.basket, [True], shop.card, shop.till)
    shop.crash(lambda: request)
    count = shop.state()[-1]
    assert count > 1
    assert shop.state() == (-count, 0, -TOTAL * count, 0, count)


def test_a_method_is_corrected_once(shop):
    def correcting():
        order_id = sales.sell(shop.basket, [Tender("CARD")], shop.till).head.order_id
        return partial(corrections.correct_method, order_id, "CASH")

    count = len([request() for request in shop.crash(correcting)])
    assert shop.state()[3] == TOTAL * count
