"""A sale takes its units at once. Wherever it dies or sleeps, it takes them once, or they go back once."""

from contextlib import suppress
from datetime import timedelta
from decimal import Decimal
from itertools import count

import pytest

from store_manager import clocks
from store_manager.dao import orders as order_rows
from store_manager.errors import InsufficientBalance, KeySpent, OrderGivenUp, StockShort, StoreError
from store_manager.maintenance.audit.findings import Code
from store_manager.models.locations import MAIN
from store_manager.models.stocks import Action
from store_manager.services.batches import runs
from store_manager.services.money import books, gift_cards
from store_manager.services.orders import (
    crash_recovery,
    fulfilments,
    lifecycle,
    payment_entries,
    sales,
    sold_units,
)
from store_manager.services.orders.baskets import Basket, CardLoad, Item
from store_manager.services.orders.payment_entries import Tender
from store_manager.services.orders.refunds import ReturnedItem
from store_manager.services.stock import balances, operations
from tests.support import audits, crashes
from tests.support.crashes import CrashError, crash_in
from tests.support.shop import shops
from tests.support.shop.ledgers import balance, movements_of
from tests.support.shop.money_shops import new_key
from tests.support.shop.purchasing import held

pytestmark = pytest.mark.usefixtures("database")

CARD = Tender("CARD")


class Sale:
    """A request that sells two units of each product, and can be sent again."""

    def __init__(self, *product_ids, tenders=(CARD,)):
        self.basket, self.tenders = Basket([Item(one, 2) for one in product_ids], "CAD"), tenders
        self.key = new_key()
        self.order_id = self.key.resource_id

    def send(self):
        return sales.sell(self.basket, self.tenders, None, self.key)

    def die_in(self, owner, name):
        with crash_in(owner, name):
            self.send()
        return self

    def recover(self):
        assert crash_recovery.finish_placing(self.order_id, pending_before=clocks.now() + timedelta(hours=1))
        return self.read()

    def read(self):
        return order_rows.find(self.order_id, serial=True)


def new_product(units=100):
    return shops.new_product(units, price=Decimal("10.00")).product_id


def deliver(product_id, units, unit_cost, location=MAIN):
    balances.adjust(
        product_id, balances.Adjustment(delta=units, reason="RECEIVED", unit_cost=Decimal(unit_cost)), location=location
    )


def drain(monkeypatch, product_id):
    """Let all present movements leave for the ledger, by changes that add up to nothing."""
    last = balances.get(product_id).version
    with monkeypatch.context() as quick:
        for name, value in {"MIN_AGE": timedelta(0), "MIN_MOVEMENTS": 2, "ARCHIVE_SIZE": 2, "PAUSE_S": 0.0}.items():
            quick.setattr(f"store_manager.services.stock.ledger_archive.{name}", value)
        quick.setattr("store_manager.services.stock.ledger_archive.MIN_VERSIONS_BETWEEN", 0)
        while balances.get(product_id).drained < last:
            for delta in (1, -1):
                balances.adjust(product_id, balances.Adjustment(delta=delta, reason="CORRECTION"))


def of_sales(product_id):
    return [(one.reason, one.delta, one.reserved_delta) for one in movements_of(product_id)[::-1] if one.order_id]


TAKING = [("RESERVED", 0, 2), ("FULFILLED", -2, -2)]
PUT_BACK = [*TAKING, ("RELEASED", 2, 0)]


@pytest.mark.parametrize("meanwhile", ["a count", "a second caller"])
def test_a_sale_dies_before_each_write(database, meanwhile):
    counted, other, (card, code) = new_product(), new_product(), gift_cards.issue()
    sales.sell(Basket([], "CAD", gift_cards=[CardLoad(code, Decimal(100))]), [CARD])
    statuses = []
    for write in count(1):
        sale = Sale(counted, other, tenders=[Tender(gift_card=code, amount=Decimal(1)), CARD])
        with crashes.running(database, write) as process, suppress(CrashError, StoreError):
            sale.send()
        if meanwhile == "a count":
            balances.count(counted, 70, None)
        else:
            sale.send()
        statuses.append(sale.recover().head.status)
        sold = statuses.count("FULFILLED")
        assert balance(counted) == (70 if meanwhile == "a count" else 100 - 2 * sold, 0)
        assert (balance(other), gift_cards.balance(card.card_id)) == ((100 - 2 * sold, 0), 100 - sold)
        if not process.is_dead:
            break
    assert set(statuses) == ({"VOID", "REJECTED", "FULFILLED"} if meanwhile == "a count" else {"FULFILLED"})


def test_a_refused_sale_dies_before_each_write(database, monkeypatch):
    def refuse(*_):
        raise InsufficientBalance("Another till was faster.")

    monkeypatch.setattr(payment_entries, "debit", refuse)
    product_id = new_product()
    for write in count(1):
        sale = Sale(product_id)
        with crashes.running(database, write) as process, suppress(CrashError, StoreError):
            sale.send()
        sale.recover()
        with pytest.raises((InsufficientBalance, KeySpent)):
            sale.send()
        assert balance(product_id) == (100, 0)
        if not process.is_dead:
            break
    assert of_sales(product_id)[-3:] == PUT_BACK


def test_a_sale_that_is_plainly_short_leaves_its_other_products_alone():
    plenty = new_product()
    with pytest.raises(StockShort):
        Sale(plenty, new_product(1)).send()
    assert of_sales(plenty) == []


def test_a_sale_puts_back_what_it_took_when_another_till_was_faster(before):
    plenty, last = new_product(), new_product(2)
    before(sold_units, "take", Sale(last).send)
    with pytest.raises(StockShort):
        Sale(plenty, last).send()
    assert (of_sales(plenty), of_sales(last)) == (PUT_BACK, TAKING)


def test_a_sale_that_is_resumed_after_a_drain_takes_only_what_it_lacks(monkeypatch):
    taken, untaken = new_product(), new_product()
    sale = Sale(taken, untaken).die_in(sold_units, "take")
    sold_units._run(sale.read(), Action.TAKE, {taken: 2}, None)
    for product_id in (taken, untaken):
        drain(monkeypatch, product_id)
    assert sale.send().head.status == "FULFILLED"
    assert of_sales(taken) == of_sales(untaken) == TAKING


@pytest.mark.parametrize(("colleague", "movements"), [(Sale.send, TAKING), (Sale.recover, [("VOID", 0, 0)])])
def test_a_call_that_wakes_up_after_a_drain_takes_nothing(monkeypatch, before, colleague, movements):
    sale = Sale(product_id := new_product())
    before(sold_units, "take", lambda: (colleague(sale), drain(monkeypatch, product_id)))
    with suppress(OrderGivenUp):
        sale.send()
    assert of_sales(product_id) == movements


@pytest.mark.parametrize(("is_counted", "left"), [(False, 100), (True, 98)])
def test_units_go_back_once_after_a_drain_unless_they_were_counted(monkeypatch, is_counted, left):
    sale = Sale(product_id := new_product()).die_in(order_rows, "complete_sale")
    if is_counted:
        balances.count(product_id, 98, None)
    for _ in range(2):
        drain(monkeypatch, product_id)
        sold_units.put_back(sale.recover(), [product_id])  # a second recovery has slept until now
        assert balance(product_id) == (left, 0)


def test_a_count_made_between_a_taking_and_its_put_back_stands_when_it_is_entered_later(travel):
    sale = Sale(product_id := new_product()).die_in(order_rows, "complete_sale")
    counted_at = clocks.now()
    travel.by(milliseconds=1)
    sale.recover()
    Sale(product_id).send()
    runs.run("counts", [{"product_id": product_id, "quantity": 90, "counted_at": counted_at}])
    assert balance(product_id) == (88, 0)


def test_a_late_plain_write_does_not_settle_a_later_change():
    sale = Sale(product_id := new_product()).send()
    assert order_rows.find(sale.head.order_id).head.settled
    with crash_in(books, "record_booking"):
        fulfilments.return_items(sale.head.order_id, [ReturnedItem(product_id, 1)])
    order_rows.mark_sale_settled(sale)
    assert lifecycle.get(sale.head.order_id, serial=True).head.settled is False
    assert crash_recovery.finish_change(sale.head.order_id)


def test_a_pending_sale_that_an_older_release_has_reserved_is_resumed_or_rejected():
    product_id = new_product()
    with pytest.MonkeyPatch.context() as planted:
        planted.setattr(sold_units, "note_stocks", lambda order, _: (order, set()))
        resumed, rejected = (Sale(product_id).die_in(order_rows, "complete_sale") for _ in range(2))
    assert (balance(product_id), resumed.read().head.settled) == ((100, 4), False)
    assert (resumed.send().takes_at_once, rejected.recover().head.status) == (False, "REJECTED")
    assert balance(product_id) == (98, 0)


def test_a_rejected_sale_leaves_the_value_as_if_it_had_never_begun(monkeypatch):
    product_id = new_product(None)
    deliver(product_id, 6, "1.00")
    first, second = (Sale(product_id).die_in(order_rows, "complete_sale") for _ in range(2))
    deliver(product_id, 2, "9.00")
    first.recover()
    assert held(product_id) == (6, "18.00")
    drain(monkeypatch, product_id)
    second.recover()
    assert held(product_id) == (8, "24.00")


def test_the_audit_finds_only_units_that_did_not_go_back_once(monkeypatch):
    """It comes last, so that it also judges the sales of the other tests."""
    kept, drained, twice = (new_product() for _ in range(3))
    with monkeypatch.context() as planted:
        planted.setattr(sold_units, "put_back", lambda *_: None)
        Sale(kept, drained).die_in(order_rows, "complete_sale").recover()
    drain(monkeypatch, drained)
    rejected = Sale(twice).die_in(order_rows, "complete_sale").recover()
    drain(monkeypatch, twice)
    with monkeypatch.context() as planted:
        taking = operations.History(99, 99, operations.Reservation(2, "FULFILLED", done_version=3))
        planted.setattr(sold_units, "_read_on", lambda *_: taking)
        sold_units.put_back(rejected, [twice])

    found = audits.find_wrong()
    assert [one.code for one in found] == [Code.PUT_BACK_WRONG] * 3
    for repair in filter(None, (one.repair for one in found)):
        repair()
    assert [balance(one)[0] for one in (kept, drained, twice)] == [100, 100, 102]
