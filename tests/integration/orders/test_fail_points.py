"""Crashes that the fault sweep does not play: two in a row, with a rival, and in background work.

Those processes are played. Where an order is cancelled they are real ones, killed by SIGKILL, and end in the same way;
`make drill DRILLS=crashes` places orders in such processes, too.
"""

from __future__ import annotations

import random
from contextlib import suppress
from datetime import timedelta
from functools import partial
from typing import TYPE_CHECKING
from uuid import UUID, uuid4

import pytest

from store_manager import clocks
from store_manager.dao import intents as intent_rows
from store_manager.dao import orders as order_rows
from store_manager.errors import BarcodeTaken, StoreError
from store_manager.maintenance.audit import runs as audit
from store_manager.maintenance.audit.findings import Finding, GracePeriod
from store_manager.services.catalogue import products
from store_manager.services.orders import crash_recovery, fulfilments, lifecycle
from store_manager.services.orders import items as order_items
from store_manager.services.orders.fulfilments import ReturnedItem
from store_manager.services.orders.payment_entries import Tender
from store_manager.services.orders.placing import Item
from store_manager.services.recovery import recovery
from store_manager.services.stock import balances, ledger_archive, reservations
from store_manager.utils import parallel
from tests.support import crashes
from tests.support.crashes import CrashError, crash_in
from tests.support.database.keyspaces import reset
from tests.support.load.dying_servers import AT_ONCE, Shop
from tests.support.shop import shops

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from store_manager.database.connections import Database
    from store_manager.models.products import Product
    from store_manager.settings import Settings


@pytest.fixture
def shop(settings: Settings, database: Database) -> Shop:
    """The only shop of the store, because the tests audit all of it."""
    reset(database)
    return Shop(settings, database)


def test_cancelling_an_order(shop: Shop) -> None:
    # It takes about 20 statements, and more when the dying servers contend for a stock.
    shop.kill_at_each_statement(partial(lifecycle.cancel, shop.place()) for _ in range(100))
    ends = shop.recover()
    assert ends["CANCELLED"] >= 4  # from the decision on: two releases, and the note that they were made
    assert set(ends) == {"CONFIRMED", "CANCELLED"}


def change_items(shop: Shop, wanted: dict[UUID, int]) -> Callable[[], object]:
    """Place an order of two mice; return what changes its items."""
    shop.placing(shop.mouse, shop.mouse)()
    return partial(order_items.change, shop.last, [Item(key, units) for key, units in wanted.items()])


def test_paying_an_order_whose_items_were_being_changed(shop: Shop, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(parallel, "run_in_background", lambda what: what())
    reserve = reservations.change

    def reserve_and_crash(*args: object, **options: object) -> None:
        reserve(*args, **options)  # type: ignore[arg-type]
        raise CrashError

    def paying() -> Iterator[Callable[[], object]]:
        for _ in range(30):
            change = change_items(shop, {shop.mouse: 1, shop.keys: 3})
            with monkeypatch.context() as planted:
                planted.setattr(reservations, "change", reserve_and_crash)
                with pytest.raises(CrashError):
                    change()
            yield partial(lifecycle.pay, shop.last, Tender())

    shop.crash_at_each_write(paying())
    assert all(one.finished for one in recovery.recover(recovery.Limits(pending=AT_ONCE, unpaid=None)))
    shop.remove_dead_rows()
    assert set(shop.recover()) == {"CONFIRMED", "PAID"}
    assert all(order.demand[shop.mouse] == 2 for order in shop.orders())


def test_whatever_becomes_of_orders_in_processes_that_die(shop: Shop, monkeypatch: pytest.MonkeyPatch) -> None:
    """The same is played much more often in memory, in tests/unit/orders/test_order_changes.py."""
    monkeypatch.setattr(parallel, "run_in_background", lambda what: what())
    monkeypatch.setattr(lifecycle, "CONCURRENT_CHANGE_WAIT", timedelta(0))
    dice = random.Random(4)
    order_ids = [shop.place() for _ in range(3)]
    for _ in range(24):
        order_id, product_id = dice.choice(order_ids), dice.choice([shop.mouse, shop.keys])
        item, units = Item(product_id, 1), dice.randint(1, 4)
        acts: list[Callable[[], object]] = [
            partial(order_items.change, order_id, [Item(product_id, units)]),
            partial(lifecycle.pay, order_id, Tender()),
            *[partial(fulfilments.hand_over, order_id, [item])] * 2,
            *[partial(fulfilments.return_items, order_id, [ReturnedItem(product_id, 1)])] * 2,
        ]
        with crashes.running(shop.database, dice.randint(3, 15)), suppress(CrashError, StoreError):
            dice.choice(acts)()
    assert all(one.finished for one in recovery.recover(recovery.Limits(pending=AT_ONCE, unpaid=None)))
    list(audit.run(audit.plan(GracePeriod(AT_ONCE)), repair=True))  # a crash may leave a row too many in a list
    shop.recover()
    assert any(order.handovers for order in shop.orders())


@pytest.mark.parametrize(("where", "name"), [(order_rows, "insert"), (order_rows, "change_status")])
def test_recovering_an_order(shop: Shop, where: object, name: str) -> None:
    def recovering() -> Iterator[Callable[[], object]]:
        for _ in range(20):
            placing = shop.placing()
            with crash_in(where, name):
                placing()
            yield partial(crash_recovery.finish_placing, shop.last, pending_before=clocks.now() + timedelta(hours=1))

    shop.crash_at_each_write(recovering())
    assert set(shop.recover()) == {"VOID" if name == "insert" else "REJECTED"}


def test_creating_a_product_with_a_barcode(shop: Shop) -> None:
    wanted = [(shops.new_key(), str(uuid4().int)[:13]) for _ in range(40)]
    creations = (partial(shops.new_product, sku=sku, barcode=barcode) for sku, barcode in wanted)
    killed = shop.crash_at_each_write(creations)
    assert killed >= 8  # from the draft on: three claims, its listings and words, and that it is active
    for sku, barcode in wanted[:killed:2]:  # another product wants one of the values, before an audit has looked
        with suppress(BarcodeTaken):
            products.retire(shops.new_product(barcode=barcode).product_id, None)
        assert len(find_by(sku=sku)) == len(find_by(barcode=barcode))
    repair_all()
    for sku, barcode in wanted[: killed + 1]:
        [product] = find_by(sku=sku) or [shops.new_product(sku=sku, barcode=barcode)]
        assert [found.product_id for found in find_by(barcode=barcode)] == [product.product_id]


def test_changing_a_barcode(shop: Shop) -> None:
    barcodes = [(str(uuid4().int)[:13], str(uuid4().int)[:13]) for _ in range(30)]
    made: list[Product] = []

    def changing() -> Iterator[Callable[[], object]]:
        for old, new in barcodes:
            made.append(shops.new_product(barcode=old))
            yield partial(products.change, made[-1].product_id, {"barcode": new, "name": "New"}, None)

    killed = shop.crash_at_each_write(changing())
    assert killed >= 5
    repair_all()
    for product, pair in zip(made, barcodes, strict=False):
        has = products.get(product.product_id).barcode
        [free] = {*pair} - {has}
        assert find_by(barcode=free) == []
        assert shops.new_product(barcode=free).barcode == free


def find_by(**unique: str) -> list[Product]:
    return products.find_page(limit=5, cursor=None, **unique).items


def repair_all() -> None:
    """Repair what crashes have left: there is nothing that only people could decide."""
    for repair in (True, False):
        found = audit.run(audit.plan(GracePeriod(AT_ONCE)), repair=repair)
        assert [one for one in found if isinstance(one, Finding) and not one.repaired] == []


def test_moving_old_movements_to_the_ledger(shop: Shop) -> None:
    def draining() -> Iterator[Callable[[], object]]:
        for _ in range(20):
            product_id = shops.new_product(5).product_id
            reservations.release(uuid4(), [product_id])  # its operation leaves with the movements
            for quantity in (6, 7):
                balances.count(product_id, quantity, None)
            drained.append(product_id)
            yield partial(adjust_and_drain, product_id)

    drained: list[UUID] = []
    killed = shop.crash_at_each_write(draining())
    shop.recover()
    # After the movements have left, one statement lists the change, and one deletes its plan.
    assert [balances.get(product_id).drained for product_id in drained[: killed + 1]] == [0] * (killed - 2) + [3] * 3


def adjust_and_drain(product_id: UUID) -> None:
    """Change a stock, so that its movements are copied to the ledger, and once more, so that they leave."""
    with pytest.MonkeyPatch.context() as planted:  # no sooner: the movements of the preparation must stay
        for name, value in (("MIN_MOVEMENTS", 3), ("ARCHIVE_SIZE", 3), ("MIN_AGE", timedelta(0))):
            planted.setattr(ledger_archive, name, value)
        # Each further shard that a random id chooses costs a write, and the test counts them.
        planted.setattr(intent_rows.INTENTS, "shards", 1)
        balances.adjust(product_id, balances.Adjustment(delta=1, reason="FOUND"))
        balances.GROUP_COMMITS._archiver._pool.shutdown()  # which waits for the copies
        balances.adjust(product_id, balances.Adjustment(delta=1, reason="FOUND"))
