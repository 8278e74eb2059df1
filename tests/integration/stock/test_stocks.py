"""Stock on the real database: counts, adjustments, the ledger, and what many do at once."""

from __future__ import annotations

import threading
from datetime import timedelta
from typing import TYPE_CHECKING, Any
from unittest.mock import Mock
from uuid import UUID, uuid4

import pytest

from store_manager.dao import scans as scanned_rows
from store_manager.dao import stocks as stock_rows
from store_manager.errors import (
    CountBelowReserved,
    OutcomeUnknown,
    ReferenceInvalid,
    StockNotFound,
    StockShort,
    VersionStale,
)
from store_manager.models.claims import KEY, SKU
from store_manager.models.stocks import DONE_TTL_S, Action, Stock, StockMovement
from store_manager.services.catalogue import products
from store_manager.services.orders import placing
from store_manager.services.orders.baskets import Basket
from store_manager.services.orders.placing import Item
from store_manager.services.requests.idempotency_keys import IdempotencyKey
from store_manager.services.stock import balances, group_commit, ledger_archive, reservations, stock_lists
from store_manager.services.stock.operations import Operation
from tests.support.shop import shops

if TYPE_CHECKING:
    from store_manager.database.connections import Database

pytestmark = [pytest.mark.quick, pytest.mark.usefixtures("database")]


def sums(product_id: UUID) -> tuple[int, int]:
    """What the ledger adds up to, page by page."""
    on_hand = reserved = 0
    cursor = None
    while True:
        page = stock_lists.find_movements(product_id, limit=50, cursor=cursor)
        on_hand += sum(movement.delta for movement in page.items)
        reserved += sum(movement.reserved_delta for movement in page.items)
        cursor = page.next
        if cursor is None:
            return on_hand, reserved


def versions(product_id: UUID) -> list[int]:
    found, cursor = [], None
    while True:
        page = stock_lists.find_movements(product_id, limit=70, cursor=cursor)
        found += [movement.sequence for movement in page.items]
        cursor = page.next
        if cursor is None:
            return found


def test_a_first_count_creates_the_stock_and_the_next_one_sets_it() -> None:
    product = shops.new_product()
    stock, created = balances.count(product.product_id, 5, None)
    assert (stock.on_hand, stock.version, created) == (5, 1, True)
    stock, created = balances.count(product.product_id, 3, None)
    assert (stock.on_hand, stock.version, created) == (3, 2, False)
    assert balances.get(product.product_id).available == 3


def test_what_was_never_counted_is_not_found_and_short() -> None:
    product = shops.new_product()
    with pytest.raises(StockNotFound):
        balances.get(product.product_id)
    assert [short.available for short in reservations.reserve(uuid4(), {product.product_id: 1})] == [0]


def test_a_stock_needs_a_tracked_product_on_sale() -> None:
    retired, untracked = shops.new_product(0), shops.new_product(tracked=False)
    products.retire(retired.product_id, None)
    for product_id, cause in (
        (uuid4(), "no product"),
        (retired.product_id, "no product"),
        (untracked.product_id, "not tracked"),
    ):
        with pytest.raises(ReferenceInvalid, match=cause):
            balances.count(product_id, 0, None)
        with pytest.raises(ReferenceInvalid, match=cause):
            balances.adjust(product_id, balances.Adjustment(delta=5, reason="FOUND"))


def test_an_adjustment_answers_its_movement() -> None:
    product = shops.new_product(5)
    movement = balances.adjust(product.product_id, balances.Adjustment(delta=-2, reason="DAMAGED", note="fell"))
    assert (movement.delta, movement.reason, movement.note, movement.sequence) == (-2, "DAMAGED", "fell", 2)
    [read] = stock_lists.find_movements(product.product_id, limit=1, cursor=None).items
    assert (read.movement_id, read.delta, read.note) == (movement.movement_id, -2, "fell")
    assert balances.get(product.product_id).on_hand == 3


def test_an_adjustment_below_what_is_available_is_refused() -> None:
    product = shops.new_product(5)
    reservations.reserve(uuid4(), {product.product_id: 4})
    with pytest.raises(StockShort):
        balances.adjust(product.product_id, balances.Adjustment(delta=-2, reason="LOST"))


def test_a_recount_below_what_is_reserved_is_refused_and_says_how_much_is() -> None:
    product = shops.new_product(5)
    reservations.reserve(uuid4(), {product.product_id: 4})
    with pytest.raises(CountBelowReserved) as refused:
        balances.count(product.product_id, 3, None)
    assert refused.value.details["reserved"] == 4
    assert balances.get(product.product_id).on_hand == 5


def test_a_count_on_a_version_that_has_passed_changes_nothing() -> None:
    product = shops.new_product(5)
    balances.count(product.product_id, 6, 1)
    with pytest.raises(VersionStale):
        balances.count(product.product_id, 7, 1)
    assert balances.get(product.product_id).on_hand == 6


def test_the_key_of_a_count_is_forgotten_one_day_and_a_sku_is_not(database: Database) -> None:
    product, key = shops.new_product(), IdempotencyKey(uuid4(), "digest", timedelta(0))
    balances.count(product.product_id, 5, None, key)
    lives_s = [
        database.raw.execute(
            f"SELECT TTL(claim_id) AS life_s FROM {database.keyspace}.claims WHERE kind = %s AND value = %s", claimed
        ).one()["life_s"]
        for claimed in ((KEY, str(key.resource_id)), (SKU, product.sku))
    ]
    assert 0 < lives_s[0] <= DONE_TTL_S
    assert lives_s[1] is None


def test_many_at_once_leave_a_ledger_that_adds_up_version_by_version() -> None:
    product = shops.new_product(40)
    product_id = product.product_id
    order_ids = [uuid4() for _ in range(60)]

    def act(number: int) -> None:
        if number % 10 == 9:
            balances.adjust(product_id, balances.Adjustment(delta=1, reason="FOUND"))
        reservations.reserve(order_ids[number], {product_id: 1})
        if number % 3 == 0:
            reservations.release(order_ids[number], [product_id])

    shops.at_once(60, act)
    stock = balances.get(product_id)
    assert 0 <= stock.reserved <= stock.on_hand == 46
    assert sums(product_id) == (stock.on_hand, stock.reserved)
    assert versions(product_id) == list(range(stock.version, 0, -1))


def test_an_operation_happens_once_however_often_it_is_asked_for(before: Any) -> None:
    product, order_id = shops.new_product(5), uuid4()
    shops.at_once(10, lambda _: reservations.reserve(order_id, {product.product_id: 2}))
    assert balances.get(product.product_id).reserved == 2
    shops.at_once(10, lambda _: reservations.release(order_id, [product.product_id]))
    assert balances.get(product.product_id).reserved == 0

    def overtaken(change: Any, *arguments: Any) -> Any:
        """Return the result of a call that its own repeat overtakes just before the write."""
        before(balances.GROUP_COMMITS, "submit", lambda: change(product.product_id, *arguments))
        return change(product.product_id, *arguments)

    count_key, loss_key = (IdempotencyKey(uuid4(), "digest", timedelta(0)) for _ in range(2))
    stock, is_first_count = overtaken(balances.count, 9, None, count_key)
    assert (stock.on_hand, is_first_count) == (9, False)
    assert overtaken(balances.adjust, balances.Adjustment(delta=-2, reason="LOST"), None, loss_key).delta == -2
    line_of_batch = Operation(Action.ADJUST, uuid4(), 3, reason="FOUND", digest="digest")
    assert overtaken(balances.change_units, line_of_batch) == balances.UnitsChange(before=7, after=10)
    assert balances.get(product.product_id).on_hand == 9 - 2 + 3


def test_two_processes_that_write_one_product_lose_nothing() -> None:
    """Two sets of writers share nothing, as two processes do."""
    product, writers = shops.new_product(30), (group_commit.GroupCommits(), group_commit.GroupCommits())

    def buy(number: int) -> bool:
        operation = Operation(Action.RESERVE, uuid4(), 1)
        done = group_commit.await_completion(writers[number % 2].submit(product.product_id, operation))
        return done.decision.refusal is None

    assert shops.at_once(40, buy).count(True) == 30
    assert balances.get(product.product_id).available == 0
    assert sums(product.product_id) == (30, 30)


def test_a_lost_race_costs_no_serial_read_and_the_next_batch_does_not_lose(monkeypatch: pytest.MonkeyPatch) -> None:
    product_id, writers = shops.new_product(30).product_id, group_commit.GroupCommits()
    spies = {name: Mock(wraps=getattr(stock_rows, name)) for name in ("commit", "find", "find_operations")}
    for name, spy in spies.items():
        monkeypatch.setattr(stock_rows, name, spy)
    key = uuid4()
    for action in (Action.RESERVE, Action.FULFIL):
        writers.prefetch_heads([product_id])
        balances.adjust(product_id, balances.Adjustment(delta=1, reason="RECEIVED"))  # by another process
        assert group_commit.await_completion(writers.submit(product_id, Operation(action, key, 1))).decision.changes
    assert spies["commit"].call_count == 2 + 3
    assert not any(call.kwargs.get("serial") for spy in spies.values() for call in spy.call_args_list)
    assert sums(product_id) == (31, 0)


@pytest.mark.parametrize("stale", [{"held": 1}, {"order_version": 9}, {"operation_state": "FULFILLED"}])
def test_a_reservation_from_a_replica_that_is_behind_decides_nothing(
    monkeypatch: pytest.MonkeyPatch, stale: dict[str, Any]
) -> None:
    product_id, order_id, find = shops.new_product(5).product_id, uuid4(), stock_rows.find_operations
    reservations.reserve(order_id, {product_id: 3})

    def find_stale(*args: Any, serial: bool) -> dict[UUID, Any]:
        return {key: row if serial else row.replace(**stale) for key, row in find(*args).items()}

    monkeypatch.setattr(stock_rows, "find_operations", find_stale)
    reservations.fulfil(order_id, [product_id])
    assert sums(product_id) == (2, 0)


def test_a_reservation_that_is_released_while_it_waits_holds_nothing(monkeypatch: pytest.MonkeyPatch) -> None:
    """Recovery gives an order up while its reservation waits for the writer: nobody who waits beside them is harmed."""
    product, order_id, gate = shops.new_product(5), uuid4(), threading.Event()
    find = stock_rows.find

    def find_later(*args: object, **options: object) -> object:
        gate.wait(10)
        return find(*args, **options)  # type: ignore[arg-type]

    monkeypatch.setattr(stock_rows, "find", find_later)
    writers, reservation = group_commit.GroupCommits(), reservations.operation_id_of(order_id, product.product_id)
    operations = [
        Operation(Action.ADJUST, uuid4(), 1, reason="RECEIVED"),  # the writer begins with it, and the others gather
        Operation(Action.RESERVE, reservation, 2, order_id=order_id),
        Operation(Action.RELEASE, reservation),
        Operation(Action.RESERVE, uuid4(), 1),
    ]
    futures = [writers.submit(product.product_id, operation) for operation in operations]
    gate.set()
    assert [group_commit.await_completion(future).decision.refusal for future in futures] == [None] * 4
    stock = balances.get(product.product_id)
    assert (stock.on_hand, stock.reserved) == (6, 1)


def test_a_release_that_comes_first_makes_the_reservation_impossible() -> None:
    product, order_id = shops.new_product(5), uuid4()
    reservations.release(order_id, [product.product_id])
    assert reservations.reserve(order_id, {product.product_id: 2}) == []  # not short: voided
    assert balances.get(product.product_id).reserved == 0


def test_an_answer_that_was_lost_is_found_again(monkeypatch: pytest.MonkeyPatch) -> None:
    """The batch applies, but its answer is lost: the same batch sent again is refused, and proves to be ours."""
    product = shops.new_product(5)
    run_batch, sent = stock_rows.run_batch, list[Any]()

    def lose_the_first_answer(parts: Any) -> bool:
        sent.append(parts)
        is_applied = run_batch(parts)
        if len(sent) == 1:
            raise OutcomeUnknown("planted: the answer was lost")
        return is_applied

    monkeypatch.setattr(stock_rows, "run_batch", lose_the_first_answer)
    assert balances.adjust(product.product_id, balances.Adjustment(delta=3, reason="FOUND")).sequence == 2
    assert len(sent) == 2
    assert balances.get(product.product_id).on_hand == 8
    assert sums(product.product_id) == (8, 0)


def test_old_movements_leave_for_the_ledger_and_nothing_is_lost(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(ledger_archive, "MIN_AGE", timedelta(0))
    monkeypatch.setattr(ledger_archive, "MIN_MOVEMENTS", 20)
    monkeypatch.setattr(ledger_archive, "ARCHIVE_SIZE", 10)
    monkeypatch.setattr(ledger_archive, "MIN_VERSIONS_BETWEEN", 5)
    product, order_ids = shops.new_product(100), []
    while balances.get(product.product_id).drained < 20:
        order_ids.append(uuid4())
        assert len(order_ids) < 200, "nothing leaves the partition"
        reservations.reserve(order_ids[-1], {product.product_id: 1})
        reservations.release(order_ids[-1], [product.product_id])
    stock = balances.get(product.product_id)
    in_partition = scanned_rows.scan_recent_movements(product.product_id, until=stock.version)
    assert min(moved.version for moved in in_partition) == stock.drained + 1
    assert versions(product.product_id) == list(range(stock.version, 0, -1))
    assert sums(product.product_id) == (100, 0)
    left = stock_rows.find_operations(product.product_id, [_operation(key, product.product_id) for key in order_ids])
    assert len(left) == (stock.version - stock.drained + 1) // 2


def test_a_stock_from_which_much_has_left_is_walked_in_slices_and_whole(monkeypatch: pytest.MonkeyPatch) -> None:
    product, order_ids = shops.new_product(100), [uuid4() for _ in range(30)]
    for order_id in order_ids:
        reservations.reserve(order_id, {product.product_id: 1})
    head = stock_rows.find(product.product_id, serial=True)
    assert head is not None
    after = Stock(**vars(head) | {"version": head.version + 1, "drained": 12})
    movement = StockMovement(product_id=head.product_id, kind=2, sequence=after.version, operation_id=uuid4())
    copied = stock_rows.LedgerCopy(0, 12, ())
    assert stock_rows.commit(head, after, [stock_rows.StockChange(movement)], copied)
    monkeypatch.setattr(scanned_rows, "MAX_DELETED_PER_SLICE", 2)
    pages = list(scanned_rows.scan_stock(product.product_id))
    assert len(pages) > 4
    assert [entry.kind for entry in pages[0].entries] == [0]
    walked = [entry.operation_id for page in pages[1:] for entry in page.entries]
    assert walked == sorted(_operation(key, product.product_id) for key in order_ids)


def _operation(order_id: UUID, product_id: UUID) -> UUID:
    return reservations.operation_id_of(order_id, product_id)


def test_stocks_and_reports_show_what_is_on_sale() -> None:
    much, little, gone = shops.new_product(50), shops.new_product(1), shops.new_product(1)
    products.retire(gone.product_id, None)
    listed = {stock.product_id for stock in stock_lists.find_page(limit=100, cursor=None).items}
    assert {much.product_id, little.product_id} <= listed
    assert gone.product_id not in listed
    low = {line.product.product_id for line in stock_lists.find_low(below=2, limit=100, cursor=None).items}
    assert little.product_id in low
    assert much.product_id not in low


def test_a_product_that_was_never_counted_is_low_and_says_so() -> None:
    product = shops.new_product(low_stock_at=1)
    for found in (stock_lists.find_low(below=None, limit=1, cursor=None), stock_lists.overview(limit=1, cursor=None)):
        [line] = found.items
        assert (line.product.product_id, line.stock.available, line.counted) == (product.product_id, 0, False)


def test_a_page_of_stocks_goes_on_past_products_that_were_never_counted() -> None:
    counted = shops.new_product(1)
    for _ in range(6):
        shops.new_product()
    [stock] = stock_lists.find_page(limit=1, cursor=None).items
    assert stock.product_id == counted.product_id


def test_a_stock_is_low_by_the_minimum_of_its_product() -> None:
    few, enough = shops.new_product(20, low_stock_at=21), shops.new_product(5, low_stock_at=5)
    usual = shops.new_product(9)
    low = {line.product.product_id for line in stock_lists.find_low(below=None, limit=100, cursor=None).items}
    assert few.product_id in low
    assert not {enough.product_id, usual.product_id} & low
    low = {line.product.product_id for line in stock_lists.find_low(below=6, limit=100, cursor=None).items}
    assert enough.product_id in low
    assert not {few.product_id, usual.product_id} & low


def test_low_stock_counts_what_is_available_not_what_is_on_hand() -> None:
    product, user = shops.new_product(3), shops.new_user()
    placing.place(Basket([Item(product.product_id, 3)], shops.CURRENCY, user_id=user.user_id))
    low = {line.product.product_id for line in stock_lists.find_low(below=1, limit=100, cursor=None).items}
    assert product.product_id in low
