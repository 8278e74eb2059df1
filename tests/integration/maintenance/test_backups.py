"""A store sells between the reads of a backup. After the restore, no unit and no cent is invented or lost.

Each story is a generator. It yields the step of the backup before which it continues, and at last `RESTORED`.
All stories share one backup and one restore.
"""

import gzip
from contextlib import suppress
from dataclasses import replace
from datetime import UTC, timedelta
from decimal import Decimal
from types import SimpleNamespace
from uuid import uuid4

import orjson
import pytest

from store_manager import clocks
from store_manager.dao import metadata as metadata_rows
from store_manager.dao import orders as order_rows
from store_manager.dao import table_copies as table_rows
from store_manager.errors import DatabaseUnavailable, PinLocked, RecoveryCodeInvalid, StoreError
from store_manager.maintenance.audit.books import BookingCheck
from store_manager.maintenance.audit.findings import GracePeriod
from store_manager.maintenance.backups import files, restoring, saving, tables
from store_manager.maintenance.backups.dated_backups import Retention
from store_manager.maintenance.backups.errors import BackupFailed, BackupInvalid, RestoreRefused
from store_manager.maintenance.backups.targets import Target
from store_manager.models.parties import Party
from store_manager.schema.own_tables import BOOK
from store_manager.services.access import devices, keys, staff
from store_manager.services.batches import column_choices, runs
from store_manager.services.catalogue import products, supplier_matches, suppliers
from store_manager.services.customers import users
from store_manager.services.mail import outbox
from store_manager.services.money import accounts, books, gift_cards, opening_balances, payouts, shifts, voids
from store_manager.services.orders import (
    collective_invoices,
    crash_recovery,
    exchange_requests,
    exchanges,
    fulfilments,
    invoices,
    items,
    lifecycle,
    placing,
    sales,
    single_invoices,
    swap_endings,
    swap_requests,
)
from store_manager.services.orders.baskets import Basket, CardLoad, Item
from store_manager.services.orders.invoice_contents import ChosenDetails
from store_manager.services.orders.offline import OfflineSale
from store_manager.services.orders.payment_entries import Tender
from store_manager.services.orders.refunds import ReturnedItem
from store_manager.services.privacy import erasures
from store_manager.services.purchasing import purchases, steps, transfers
from store_manager.services.shop import locations
from store_manager.services.shop import shop as shop_settings
from store_manager.services.stock import balances, consignment_moves
from store_manager.services.system import backup_records
from store_manager.settings import Settings
from tests.support import audits, backups, crashes
from tests.support.database.keyspaces import spare_keyspace, used
from tests.support.shop import shops
from tests.support.shop.invoices import BUYER, SELLER
from tests.support.shop.ledgers import balance
from tests.support.shop.money_shops import new_key
from tests.support.shop.purchasing import held
from tests.support.shop.tills import configured_shop

pytestmark = pytest.mark.one_location

RESTORED, AFTER_ORDERS, SECOND_ROUND = "restored", "recent changes, round 1", "recent changes, round 2"
UNIT, CASH = Decimal("11.50"), Tender("CASH")
STORIES = {}


def story(function):
    STORIES[function.__name__] = function
    return function


def quiet(*_):
    """Ignore the progress."""


class Shop:
    """A till, and a product with 20 units."""

    def __init__(self, database, till):
        self.database, self.till = database, till
        self.product = shops.new_product(20, price=Decimal("10.00")).product_id

    def items(self, units):
        return [Item(self.product, units)]

    def sell(self, units=1, tender=CASH):
        return sales.sell(Basket(self.items(units), "CAD"), [tender], self.till).head.order_id

    def place(self, units):
        return placing.place(Basket(self.items(units), "CAD")).head.order_id

    def sell_card(self, amount):
        _, code = gift_cards.issue()
        sales.sell(Basket([], "CAD", gift_cards=[CardLoad(code, Decimal(amount))]), [CASH], self.till)
        return code

    def deliver(self, units):
        balances.adjust(self.product, balances.Adjustment(delta=units, reason="RECEIVED"))

    def state(self):
        """Return the units on hand, those reserved, the cash, and the last receipt number."""
        shift = shifts.current(self.till)
        return *balance(self.product), shifts.expected_cash(shift), shift.last_number


@story
def sales_that_were_decided_before_the_backup_are_booked_during_it(shop):
    basket, recovered, repeated = Basket(shop.items(1), "CAD"), new_key(), new_key()
    for key in (recovered, repeated):
        with crashes.crash_in(books, "record_booking"):
            sales.sell(basket, [CASH], None, key)
    yield "orders"
    crash_recovery.finish_placing(recovered.resource_id, pending_before=clocks.now())
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(sales, "MAX_PLAIN_SETTLING_DELAY", timedelta(0))  # like the margin of this backup
        sales.sell(basket, [CASH], None, repeated)
    yield RESTORED
    assert balance(shop.product) == (18, 0)
    for key in (recovered, repeated):
        assert BookingCheck(GracePeriod(timedelta(0))).inspect(key.resource_id) == []


@story
def sales_are_rejected_after_their_stock_was_read(shop):
    def take(units):
        with crashes.crash_in(order_rows, "complete_sale"):
            sales.sell(Basket(shop.items(units), "CAD"), [CASH], shop.till, key := new_key())
        return key.resource_id

    counted = take(1)
    balances.count(shop.product, 20, None)
    early, pending = take(2), take(4)
    yield "orders"
    late = take(8)
    for order_id in (counted, early, late):
        crash_recovery.finish_placing(order_id, pending_before=clocks.now() + timedelta(hours=1))
    yield RESTORED
    assert shop.state() == (20, 0, 0, 0)
    assert lifecycle.get(pending).head.status == "REJECTED"


@story
def sales_between_all_tables(shop):
    shop.sell()
    for step in ("journal", "shifts", "gift_cards", "stocks", "stock_ledger", "orders", AFTER_ORDERS):
        yield step
        shop.sell()
    yield "products"
    too_late = shop.sell()
    yield RESTORED
    assert shop.state() == (12, 0, 8 * UNIT, 8)
    assert order_rows.find(too_late) is None


@story
def goods_are_sold_after_a_delivery_that_the_backup_lacks(shop):
    goods = shops.new_product(10, price=Decimal("10.00"), cost=Decimal("1.00")).product_id
    yield "orders"
    balances.adjust(goods, balances.Adjustment(delta=10, reason="RECEIVED", unit_cost=Decimal("3.00")))
    sold = sales.sell(Basket([Item(goods, 3)], "CAD"), [CASH], shop.till).head.order_id
    fulfilments.return_items(sold, [ReturnedItem(goods, 1)], till=shop.till)
    paid = placing.place(Basket([Item(goods, 3)], "CAD")).head.order_id
    lifecycle.pay(paid, Tender("CASH"), till=shop.till)
    fulfilments.hand_over(paid, [Item(goods, 2)])
    with crashes.crash_in(order_rows, "mark_settled"):
        fulfilments.hand_over(paid, [Item(goods, 1)])
    yield RESTORED
    assert held(goods) == (5, "5.00")


@story
def a_delivery_of_which_goods_were_sold_is_undone_after_its_stock_was_read(shop):
    goods = shops.new_product(10, price=Decimal("10.00"), cost=Decimal("1.00")).product_id
    line = {"product_id": goods, "delta": 10, "reason": "RECEIVED", "unit_cost": Decimal("3.00")}
    batch_id = runs.run("adjustments", [line]).head.batch_id
    sales.sell(Basket([Item(goods, 2)], "CAD"), [CASH], shop.till)
    yield "orders"
    runs.undo(batch_id)
    yield RESTORED
    assert held(goods) == (18, "36.00")  # the undo came too late for the backup
    runs.undo(batch_id)
    assert held(goods) == (8, "8.00")


@story
def the_stock_has_some_hand_overs_of_an_order(shop):
    goods = shops.new_product(10, price=Decimal("10.00"), cost=Decimal("1.00")).product_id
    paid = placing.place(Basket([Item(goods, 10)], "CAD")).head.order_id
    lifecycle.pay(paid, Tender("CASH"), till=shop.till)
    for units in (1, 5):
        fulfilments.hand_over(paid, [Item(goods, units)])
    yield "orders"
    fulfilments.hand_over(paid, [Item(goods, 2)])
    yield RESTORED
    assert held(goods) == (2, "2.00")


@story
def invoices_are_issued_between_the_reads(shop):
    def issue(order_id):
        return single_invoices.issue(order_id, UTC, details=ChosenDetails(buyer=Party(**BUYER)))[0]

    shop_settings.change(SELLER)
    saved, lost = shop.sell(), shop.sell()
    first = issue(saved)
    yield "orders"
    lost_number = issue(lost).number
    yield RESTORED
    again = issue(saved)
    assert (again.number, again.buyer, again.lines) == (first.number, first.buyer, first.lines)
    assert issue(lost).number.startswith(f"{first.series}-R"), lost_number
    cancellation, _ = invoices.cancel(first.number, UTC)
    assert (cancellation.corrects, issue(saved).sequence) == (first.number, cancellation.sequence + 1)


@story
def several_sales_are_invoiced_together_between_the_reads(shop):
    def sell():
        return sales.sell(Basket(shop.items(1), "CAD", user_id=user_id), [Tender("STORE_ACCOUNT")])

    def issue(order_ids):
        return collective_invoices.issue(user_id, order_ids, UTC, ChosenDetails(buyer=Party(**BUYER)))[0]

    shop_settings.change(SELLER)
    user_id = shops.new_user().user_id
    accounts.set_terms(user_id, Decimal(100))
    *saved, lost = (sell().head.order_id for _ in range(3))
    first = issue(saved)
    yield "orders"
    issue([lost])
    yield RESTORED
    assert single_invoices.issue(saved[1], UTC)[0].lines == first.lines
    invoices.cancel(first.number, UTC)
    assert issue([*saved, lost]).number.startswith(f"{first.series}-R")


@story
def goods_are_bought_and_transferred_between_the_reads(_shop):
    locations.create({"location": "north", "name": "North"})
    goods = shops.new_product(10, cost=Decimal("1.00")).product_id
    supplier_id = suppliers.create({"name": "Acme"}).supplier_id

    def units(quantity):
        return [steps.Item(goods, quantity, unit_cost=Decimal("4.00"))]

    order, first, second = (
        one.head.consignment_id
        for one in (
            purchases.create(supplier_id, None, units(5), "CAD"),
            *(transfers.create("main", "north", units(quantity), "CAD") for quantity in (4, 3)),
        )
    )
    purchases.dispatch(order)
    yield "orders"  # the stocks were read, and lack these steps
    transfers.dispatch(first)
    transfers.receive(first, units(3))
    yield AFTER_ORDERS  # the main stock is read again, and is then ahead of two consignments
    purchases.receive(order, units(4))
    transfers.dispatch(second)
    yield SECOND_ROUND
    with crashes.crash_in(consignment_moves, "receive"):
        transfers.receive(second, units(1))
    yield RESTORED
    assert (held(goods), held(goods, "north")) == ((7, "13.00"), (4, "7.43"))  # 14 units cost 26.00
    on_the_way = [transfers.TRANSFERS.get(one).lines[goods].outstanding.units for one in (first, second)]
    assert on_the_way == [1, 2]
    assert purchases.PURCHASE_ORDERS.get(order).lines[goods].arrived == (4, Decimal("16.00"))


@story
def freight_follows_goods_to_another_shop_after_the_stocks_were_read(_shop):
    goods = shops.new_product().product_id
    items = [steps.Item(goods, 10, unit_cost=Decimal("4.00"))]
    order = purchases.create(suppliers.create({"name": "Carrier"}).supplier_id, None, items, "CAD").head.consignment_id
    purchases.dispatch(order)
    purchases.receive(order, items)
    box = transfers.create("main", "north", items, "CAD").head.consignment_id
    transfers.dispatch(box)
    transfers.receive(box, [steps.Item(goods, 6)])
    yield "orders"
    purchases.add_freight(order, Decimal("20.00"))
    yield RESTORED
    assert held(goods, "north") == (6, "36.00")
    transfers.receive(box, [steps.Item(goods, 4)])
    assert held(goods, "north") == (10, "60.00")


@story
def whole_documents_with_a_return_a_recall_and_a_loss_follow_the_read_of_their_stock(shop):
    goods = shops.new_product(10, cost=Decimal("1.00")).product_id

    def units(quantity):
        return [steps.Item(goods, quantity, unit_cost=Decimal("4.00"))]

    yield "orders"
    order = purchases.create(suppliers.create({"name": "Bolt"}).supplier_id, None, units(5), "CAD").head.consignment_id
    purchases.dispatch(order)
    purchases.receive(order, units(5), freight=Decimal("3.00"))
    purchases.return_items(order, units(1))
    sales.sell(Basket([Item(goods, 2)], "CAD"), [CASH], shop.till)
    transfer = transfers.create("main", "north", units(6), "CAD").head.consignment_id
    transfers.dispatch(transfer)
    transfers.receive(transfer, units(3))
    transfers.receive(transfer, units(1), location="main")
    transfers.close(transfer)
    yield RESTORED
    assert (held(goods), held(goods, "north")) == ((7, "15.40"), (3, "6.60"))  # 15 units cost 33.00
    assert transfers.TRANSFERS.get(transfer).lines[goods].lost == (2, Decimal("4.40"))
    assert purchases.PURCHASE_ORDERS.get(order).lines[goods].returned == (1, Decimal("4.60"))


@story
def an_order_takes_many_steps_after_its_stock_was_read(shop):
    order_id, unit = shop.place(2), [ReturnedItem(shop.product, 1)]
    cancelled = shop.place(1)
    yield "orders"
    lifecycle.cancel(cancelled)
    items.change(order_id, shop.items(5))
    lifecycle.pay(order_id, Tender("CASH"), till=shop.till)
    fulfilments.hand_over(order_id, shop.items(2))
    fulfilments.give_up(order_id, unit, till=shop.till)
    fulfilments.return_items(order_id, unit, till=shop.till)
    yield RESTORED
    assert shop.state() == (19, 2, Decimal("34.49"), 3)


@story
def a_branch_sells_and_another_takes_back_after_the_stocks_were_read(shop):
    for code in ("quay", "hill"):
        locations.create({"location": code, "name": code})
    balances.count(shop.product, 9, None, location="quay")
    yield "orders"
    sale = sales.sell(Basket(shop.items(3), "CAD", location="quay"), [CASH])
    placing.place(Basket(shop.items(2), "CAD", location="quay"))
    fulfilments.return_items(sale.head.order_id, [ReturnedItem(shop.product, 1)], location="hill")
    yield RESTORED
    stocks = [balances.find(shop.product, code) for code in ("main", "quay", "hill")]
    assert [(one.on_hand, one.reserved) for one in stocks] == [(20, 0), (6, 2), (1, 0)]


@story
def a_delivery_is_sold_after_the_stock_was_read(shop):
    cancelled = shop.place(3)
    yield "orders"
    shop.deliver(10)
    shop.sell(25)
    lifecycle.cancel(cancelled)
    yield RESTORED
    assert shop.state() == (5, 0, Decimal("287.44"), 1)


@story
def an_order_is_cancelled_after_it_was_read_and_its_units_are_sold(shop):
    cancelled = shop.place(19)
    shop.sell()
    yield AFTER_ORDERS
    lifecycle.cancel(cancelled)
    shop.sell(19)
    yield RESTORED
    assert shop.state() == (0, 0, Decimal("229.95"), 2)
    assert lifecycle.get(cancelled).head.status == "CANCELLED"


@story
def a_card_is_sold_spent_and_paid_out_after_the_cards_were_read(shop):
    yield "stocks"
    code = shop.sell_card(50)
    shop.sell(2, Tender(gift_card=code))
    payouts.pay_out(gift_cards.id_of(code), uuid4(), Decimal(7), till=shop.till)
    yield RESTORED
    card = gift_cards.get_by_code(code)
    assert (card.balance, card.last4, shop.state()) == (20, code[-4:], (18, 0, 43, 3))


def import_points():
    user_id = users.create({"name": "Ann", "email": f"{uuid4().hex}@example.org"}).user_id
    opening = opening_balances.Opening(Decimal("1.20"), user_id=user_id, kind="STORE_POINTS")
    opening_balances.bring_in(opening, uuid4())
    return opening


def points_of(opening):
    card = gift_cards.get(opening.card_id)
    return card.holds_points, card.balance, opening_balances.is_new(opening)


@story
def a_confirmed_layout_a_match_and_imported_points_are_kept(_shop):
    opening = import_points()
    column_choices.confirm(["Name", "Punkte"], "customers", {1: "points"})
    supplier_matches.remember("Acme", {"code": "AC-77", "case_size": 6})
    yield RESTORED
    assert supplier_matches.recall("acme")["AC-77"].case_size == 6
    assert column_choices.find_confirmed(["Name", "Punkte"]) == {"customers": {1: "points"}}
    assert points_of(opening) == (True, Decimal("1.20"), False)


@story
def points_that_came_in_after_the_cards_were_read_can_be_imported_again(_shop):
    yield AFTER_ORDERS
    opening = import_points()
    yield RESTORED
    assert opening_balances.bring_in(opening, uuid4())
    assert points_of(opening) == (True, Decimal("1.20"), False)


@story
def a_refund_to_a_card_is_spent_after_its_order_was_read(shop):
    card = Tender(gift_card=shop.sell_card(UNIT))
    first = shop.sell(1, card)
    yield AFTER_ORDERS
    fulfilments.return_items(first, [ReturnedItem(shop.product, 1)])
    shop.sell(1, card)
    yield RESTORED
    assert (gift_cards.get_by_code(card.gift_card).balance, shop.state()) == (0, (19, 0, UNIT, 3))
    assert lifecycle.get(first).paid_back == UNIT


@story
def an_exchange_and_an_offline_sale(shop):
    first = shop.sell()
    yield "orders"
    wish = exchanges.Wish([ReturnedItem(shop.product, 1)], Basket(shop.items(2), "CAD"), [CASH], till=shop.till)
    exchange_requests.exchange(first, wish)
    sales.book_offline(OfflineSale(Basket(shop.items(1), "CAD"), [CASH], clocks.now(), shop.till))
    yield RESTORED
    assert shop.state() == (17, 0, 3 * UNIT, 4)


def interrupt_exchange(shop, sale_id):
    wish = exchanges.Wish([ReturnedItem(shop.product, 1)], Basket(shop.items(2), "CAD"), [CASH], till=shop.till)
    with crashes.crash_in(swap_endings, "complete"):
        exchange_requests.exchange(sale_id, wish)


@story
def an_exchange_has_only_its_return_and_began_after_the_stock_was_read(shop):
    first = shop.sell()
    yield "orders"
    interrupt_exchange(shop, first)
    yield RESTORED
    assert shop.state() == (18, 0, 2 * UNIT, 3)


@story
def an_exchange_has_only_its_return_and_began_after_the_orders_were_read(shop):
    first = shop.sell()
    yield AFTER_ORDERS
    interrupt_exchange(shop, first)
    yield RESTORED
    assert shop.state() == (18, 0, 2 * UNIT, 3)


@story
def a_swap_has_only_its_cancellation_and_began_after_the_stock_was_read(shop):
    old = shop.place(1)
    lifecycle.pay(old, CASH, till=shop.till)
    yield "orders"
    wish = swap_requests.Wish([ReturnedItem(shop.product, 1)], Basket(shop.items(3), "CAD"), till=shop.till)
    with crashes.crash_in(swap_endings, "complete"):
        swap_requests.swap(old, wish, key=(key := new_key()))
    yield RESTORED
    assert (balance(shop.product), lifecycle.get(key.resource_id).paid) == ((20, 3), UNIT)


@story
def a_card_gets_a_new_code_and_another_is_voided_after_the_cards_were_read(shop):
    yield "journal"  # a recent order makes the backup read its card again
    lost, stolen = shop.sell_card(50), shop.sell_card(20)
    yield "stocks"
    _, code = gift_cards.replace_code(gift_cards.id_of(lost))
    voids.void(gift_cards.id_of(stolen))
    yield RESTORED
    voided = gift_cards.get(gift_cards.id_of(stolen))
    assert (gift_cards.get_by_code(code).balance, voided.balance, gift_cards.is_voided(voided)) == (50, 0, True)


@story
def an_offline_sale_from_before_a_count_arrives_after_the_stock_was_read(shop):
    sale = OfflineSale(Basket(shop.items(3), "CAD"), [CASH], clocks.now(), shop.till)
    yield "journal"
    balances.count(shop.product, 17, None)
    yield "orders"
    sales.book_offline(sale)
    yield RESTORED
    assert balance(shop.product) == (17, 0)


@story
def shifts_close_and_a_payment_follows_the_last_read_of_its_till(shop):
    shop.sell()
    yield "gift_cards"
    shifts.close(shop.till, 1, None, counted=UNIT)
    yield "orders"
    shop.deliver(1)
    order_id = shop.place(20)  # the stock falls short, so this order is read again in the second round
    yield SECOND_ROUND
    lifecycle.pay(order_id, Tender("CASH"), till=shop.till)
    yield RESTORED
    assert shop.state() == (20, 20, Decimal("241.45"), 2)
    assert shifts.get(shop.till, 1).counted == UNIT


@story
def stocks_keep_their_location_and_value(_shop):
    product_id = shops.new_product().product_id
    for location, unit_cost in (("main", "2.00"), ("north", "3.3333")):
        balances.adjust(
            product_id, balances.Adjustment(delta=3, reason="RECEIVED", unit_cost=Decimal(unit_cost)), location=location
        )
    unvalued = shops.new_product(5).product_id
    for delta, reason in ((-3, "LOST"), (1, "FOUND")):
        balances.adjust(unvalued, balances.Adjustment(delta=delta, reason=reason))
    yield RESTORED
    assert (held(unvalued), balances.get(unvalued).missing[0]) == ((3, None), 2)
    balances.adjust(product_id, balances.Adjustment(delta=-1, reason="LOST"), location="north")
    assert balances.get(product_id, "north").place == (product_id, "north")
    assert (held(product_id), held(product_id, "north")) == ((3, "8.00"), (2, "5.33"))  # 6 units cost 16.00


@story
def movements_leave_for_the_ledger(shop):
    sold = shop.sell(2)
    shops.drain(pytest.MonkeyPatch(), shop.product)
    other, (on_hand, _) = shops.new_product(5).product_id, balance(shop.product)
    yield "stock_ledger"
    shops.drain(pytest.MonkeyPatch(), other)
    fulfilments.return_items(sold, [ReturnedItem(shop.product, 1)])
    yield RESTORED
    assert (balance(shop.product), balance(other)) == ((on_hand + 1, 0), (5, 0))


@story
def servers_die_during_sales(shop):
    card = Tender(gift_card=shop.sell_card(230))
    for step, first in (("shifts", 3), ("orders", 4)):
        yield step
        for write in range(first, 15, 2):
            with crashes.running(shop.database, write), suppress(crashes.CrashError, StoreError):
                shop.sell(1, card)
    yield RESTORED
    sold = (230 - gift_cards.get_by_code(card.gift_card).balance) / UNIT
    assert 0 < sold < 12
    assert shop.state() == (20 - sold, 0, 230, sold + 1)


@story
def a_product_is_renamed_between_its_row_and_its_index(shop):
    products.change(shop.product, {"name": "Crème 🍮"}, None)
    yield "claims"
    products.change(shop.product, {"name": "Teapot", "barcode": "4006381333931"}, None)
    yield RESTORED
    assert [one.name for one in products.find_page(search="creme", limit=5, cursor=None).items] == ["Crème 🍮"]


@story
def a_variant_keeps_its_options_and_its_prices_by_location(_shop):
    details = {"family": "T-shirt", "options": {"Size": "M", "Colour": "Red"}, "prices": {"north": Decimal("4.95")}}
    product_id = shops.new_product(**details).product_id
    yield RESTORED
    product = products.get(product_id)
    assert (list(product.options.items()), product.prices) == ([*details["options"].items()], details["prices"])


@story
def an_address_moves_to_a_customer_on_a_later_page(shop):
    for _ in range(2 * table_rows.ROWS_PER_PAGE):
        shops.new_user()
    first, *_, last = shop.database.raw.execute(f"SELECT * FROM {shop.database.session.keyspace}.users")
    yield "users 1"
    erasures.erase(first["user_id"], None)
    users.change(last["user_id"], {"email": first["email"]}, None)
    yield RESTORED
    assert users.find_page(email=first["email"], limit=5, cursor=None).items[0].user_id == last["user_id"]


@story
def a_mail_waits_during_the_backup(shop):
    values = {"kind": "RECEIPT", "document_id": shop.sell(), "address": "zoe@example.ca", "text_body": "Merci, Zoé"}
    mail = outbox.accept(lambda: values, Settings(smtp_host="127.0.0.1", smtp_from="shop@example.ca"), None)
    before = vars(outbox.get(mail.mail_id))
    yield RESTORED
    [listed] = outbox.find_page(limit=5, cursor=None, status="WAITING", document_id=mail.document_id).items
    assert vars(outbox.get(listed.mail_id)) == before
    assert outbox.is_paused()


@story
def a_key_is_revoked_after_the_backup(_shop):
    key = keys.create("Former owner", "owner").key
    yield RESTORED
    assert keys.get(key.key_id).revoked_at is not None


@story
def a_person_and_a_device_may_have_been_removed_after_the_backup(_shop):
    owner, code = staff.create_first_owner("Former partner", "2580")
    devices.start_session(devices.create("Lost phone").key.key_id, owner, hours=12)
    yield RESTORED
    assert ([member.name for member in staff.list_all()], devices.list_all()) == (["Former partner"], [])
    with pytest.raises(PinLocked):
        staff.check_pin(owner.staff_id, "2580")
    with pytest.raises(RecoveryCodeInvalid):
        staff.recover(code, "1470")


@pytest.fixture(scope="module")
def restored(database, settings, cassandra, tmp_path_factory):
    path, waiting = tmp_path_factory.mktemp("backups") / "store.backup", {}

    def continue_stories(step, rows):
        for running, awaited in waiting.items():
            if awaited == (f"{step} {rows}" if rows else step):
                waiting[running] = next(running)

    with spare_keyspace(database, settings, cassandra) as target:
        tills = [uuid4().hex for _ in STORIES]
        with configured_shop(tills=[{"till": one} for one in tills]), pytest.MonkeyPatch.context() as patch:
            patch.setattr(table_rows, "ROWS_PER_PAGE", 5)
            patch.setattr(saving, "MARGIN_S", 0)  # so that no order is recent just because the test is quick
            stories = {name: tell(Shop(database, tills.pop())) for name, tell in STORIES.items()}
            waiting.update({running: next(running) for running in stories.values()})
            saving.save(database, path, on_progress=continue_stories)
        assert set(waiting.values()) == {RESTORED}
        with used(target), pytest.raises(BackupFailed, match="has no products"):
            saving.save(database, path, on_progress=quiet)  # on a new machine, before the restore
        output = backups.run(target, "restore", path, "--yes")
        yield SimpleNamespace(path=path, source=settings, target=target, stories=stories, output=output)


@pytest.fixture(autouse=True)
def _in_the_restored_store(restored):
    with used(restored.target):
        yield


@pytest.mark.parametrize("name", STORIES)
def test_the_restored_store_adds_up(restored, name):
    assert next(restored.stories[name], None) is None


def test_the_audit_is_clean_and_the_revoked_keys_are_named(restored):
    assert audits.find_wrong() == []
    assert "were revoked: Former owner (owner), Lost phone (device)" in restored.output
    assert "have no PIN now: Former partner (owner)" in restored.output


def test_a_keyspace_with_data_is_refused(database, restored):
    with pytest.raises(RestoreRefused, match="is not empty"):
        restoring.Restore(database, restored.target, restored.path)


def test_a_backup_of_a_later_release_is_refused(database, restored, tmp_path):
    later = replace(files.verify(restored.path), columns={"products": ["smell"]}, migrations={"0999_later": "1"})
    with files.writing(tmp_path / "later", later):
        pass
    with pytest.raises(BackupInvalid, match=r"migration 0999_later, column products\.smell"):
        restoring.Restore(database, restored.target, tmp_path / "later")


def test_only_the_oldest_backups_of_the_keyspace_are_deleted(database, restored, tmp_path):
    dated = [f"{restored.target.cassandra_keyspace}-2020-01-0{day}T000000Z.backup" for day in (1, 2, 3)]
    others = ["notes.txt", "other-2020-01-01T000000Z.backup"]
    for name in dated + others:
        (tmp_path / name).touch()
    saved = saving.save(database, Target.at(str(tmp_path), restored.target, Retention(0)), on_progress=quiet)
    left = {one.name for one in tmp_path.iterdir() if not one.match("erased-*.txt")}
    assert left == {saved.address.rpartition("/")[2], dated[-1], *others}


@pytest.fixture
def later_migration(database, settings, tmp_path):
    """A folder with a migration, which the run's keyspace forgets after the test."""
    (tmp_path / "0900_later.py").write_text(LATER_MIGRATION)
    yield str(tmp_path)
    table = f"{settings.cassandra_keyspace}.schema_migrations"
    database.raw.execute(f"DELETE FROM {table} WHERE book = %s AND name = '0900_later'", [BOOK])


def test_an_older_backup_replaces_an_interrupted_restore_and_is_migrated(
    database, restored, later_migration, tmp_path, monkeypatch
):
    monkeypatch.setattr(saving, "MARGIN_S", 0)
    key, target, other = keys.create("Marie", "clerk").key, restored.target, restored.source
    saving.save(database, path := tmp_path / "again", on_progress=quiet)
    expired = [{"name": "expired", "value": "x"}, 1, 1]
    first, rest = gzip.decompress(path.read_bytes()).split(b"\n", 1)
    path.write_bytes(gzip.compress(b"\n".join([first, orjson.dumps(["store_facts", "expired", 0, [expired]]), rest])))
    with used(other):
        metadata_rows.record(backup_records.RESTORING, "interrupted")
        with pytest.raises(DatabaseUnavailable, match="restore has not finished"):
            saving.save(database, path, on_progress=quiet)
        output = backups.run(replace(other, schema_migrations=later_migration), "restore", path, "--yes", "--keep-keys")
        assert "Marie (clerk)" in output
        assert (keys.get(key.key_id).revoked_at, metadata_rows.find("expired"), metadata_rows.find("later")) == (
            None,
            None,
            "ran",
        )
    names = tables.list_copiers().keys() - tables.MAINTENANCE - {"restored_tills"}  # each restore adds rows there
    assert backups.dump(database, other, names) == backups.dump(database, target, names)
    times = "SELECT WRITETIME(key) AS written, TTL(key) AS left_s FROM {}.changes LIMIT 1"
    before, after = (database.raw.execute(times.format(one.cassandra_keyspace)).one() for one in (target, other))
    assert (after["written"], after["left_s"] > 0) == (before["written"], True)


LATER_MIGRATION = '''"""Note that it ran."""
from store_manager.dao import metadata

def migrate(tools):
    metadata.record("later", "ran")
'''
