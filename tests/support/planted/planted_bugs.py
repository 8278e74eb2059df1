"""Bugs planted in the store, each with the rule that it breaks, and the histories that show it: scripted or random."""

from __future__ import annotations

import itertools
import random
import re
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from typing import TYPE_CHECKING, Any
from uuid import UUID, uuid4

import pytest

from benchmarks.histories import histories
from benchmarks.histories.checks import Rule
from benchmarks.histories.clients import Client, NoAnswerError, Reply, parse_reply
from benchmarks.histories.final_states import read_final_state
from benchmarks.histories.histories import Journal
from benchmarks.histories.shoppers import SCARCE_UNITS, Traffic, Workload, create_stocked_shop
from store_manager.dao import orders as order_rows
from store_manager.dao import stocks as stock_rows
from store_manager.database.queries import BatchPart, param, params, prepare
from store_manager.errors import CountBelowReserved
from store_manager.models.orders import TRANSITIONS, Order, OrderStatus
from store_manager.models.stocks import Action, OperationState, Stock
from store_manager.services.stock import balances, reservations, rules, unit_rules
from store_manager.services.stock.group_commit import GroupCommits
from store_manager.services.stock.operations import Balance, Decision, Operation, Refusal, Reservation

if TYPE_CHECKING:
    from concurrent.futures import Future
    from pathlib import Path

    from flask import Flask

    from benchmarks.histories.histories import Attempt, History
    from benchmarks.histories.shoppers import Shop
    from store_manager.services.stock.group_commit import CompletedOperation

ID = re.compile(r"[0-9a-f-]{36}")
LATEST_S = 20.0
POLL_S = 0.005
MAX_S = 60.0

WORKLOAD = Workload(buyers=6, cancellers=3, restockers=2, readers=2)
ORDERS = 40

Plant = Callable[[pytest.MonkeyPatch], None]
Act = Callable[["Flask", "Shop", Callable[["Attempt"], None]], None]


class InProcess:
    """The application without a network between, save that every so many answers of each operation get lost."""

    def __init__(self, app: Flask, lost_every: int | None = None) -> None:
        self._app = app
        self._lost_every = lost_every
        self._answered = Counter[str]()

    def send(self, method: str, path: str, body: Any, headers: dict[str, str]) -> Reply:
        response = self._app.test_client().open(path, method=method, json=body, headers=headers)
        operation = f"{method} {ID.sub('', path)}"
        self._answered[operation] += 1
        if self._lost_every and self._answered[operation] % self._lost_every == 0:
            raise NoAnswerError("LOST", was_sent=True)
        return parse_reply(response.status_code, response.data, response.headers)


class Competitors:
    """The writers of several processes, as far as a stock can tell: operations go to them by turns."""

    def __init__(self) -> None:
        self._all = [GroupCommits() for _ in range(3)]
        self._writers = itertools.cycle(self._all)

    def prefetch_heads(self, product_ids: Iterable[UUID], **options: Any) -> dict[UUID, Stock]:
        return [writers.prefetch_heads(product_ids, **options) for writers in self._all][-1]

    def submit(self, product_id: UUID, operation: Operation) -> Future[CompletedOperation]:
        return next(self._writers).submit(product_id, operation)


def record(app: Flask, path: Path, act: Act, plant: Plant) -> History:
    """Return the history of a new shop in which this was done to a store with this bug, on several writers."""
    journal, calm = Journal(path), InProcess(app)
    client = Client([calm], journal.write, random.Random(random.random()), retry_timeout_s=0.0)
    shop = create_stocked_shop(calm, client, random.Random(random.random()), products=4, users=2)
    with pytest.MonkeyPatch.context() as planted:
        competitors = Competitors()
        planted.setattr(reservations, "GROUP_COMMITS", competitors)
        planted.setattr(balances, "GROUP_COMMITS", competitors)
        plant(planted)
        act(app, shop, journal.write)
    journal.close(read_final_state([calm], shop.product_ids, shop.user_ids, journal.orders))
    return histories.read_history(path)


def act_by_script(app: Flask, shop: Shop, tell: Callable[[Attempt], None]) -> None:
    """Do once what each of the bugs spoils; every other answer of an operation is lost, and the client asks again."""
    calm, lossy = InProcess(app), InProcess(app, lost_every=2)
    one, other = (Client([calm], tell, random.Random(random.random()), retry_timeout_s=0.0) for _ in range(2))
    patient = Client([lossy], tell, random.Random(random.random()), retry_timeout_s=MAX_S)
    hot, scarce, *_ = shop.product_ids
    user_id, _ = shop.user_ids
    at_once(lambda: lend(one, hot), lambda: lend(other, hot))
    one.count(scarce, SCARCE_UNITS, 1)  # done, for nobody has touched it yet
    placed = [patient.place(user_id, [(hot, 1), (scarce, 1)]).request["order_id"] for _ in range(3)]
    one.count(hot, 0, None)  # refused, for some are reserved
    for _ in range(2):
        patient.adjust(hot, 3, "RECEIVED")
        one.read_stock(hot)
    for order_id in placed[:2]:
        at_once(lambda key=order_id: one.cancel(key), lambda key=order_id: other.cancel(key))  # type: ignore[misc]
        one.read_stock(hot)
    patient.pay(placed[2])
    patient.fulfil(placed[2])


def act_short(app: Flask, shop: Shop, tell: Callable[[Attempt], None]) -> None:
    """Order and hand over more than is there, each time first without the flag. Then deliver, and break a unit."""
    client = Client([InProcess(app)], tell, random.Random(random.random()), retry_timeout_s=0.0)
    scarce, user_id = shop.product_ids[1], shop.user_ids[0]
    for allow_short in (False, True):
        order_id = client.place(user_id, [(scarce, SCARCE_UNITS + 2)], allow_short=allow_short).request["order_id"]
    client.pay(order_id)
    if client.fulfil(order_id).code:
        client.fulfil(order_id, allow_short=True)
    client.read_stock(scarce)
    client.adjust(scarce, 3, "RECEIVED")
    client.place(user_id, [(scarce, 1)])
    for allow_short in (False, True, True):
        client.adjust(scarce, -1, "DAMAGED", allow_short=allow_short)


def act_at_random(app: Flask, shop: Shop, tell: Callable[[Attempt], None], orders: int = ORDERS) -> None:
    """Let shoppers who know nothing of the bugs shop until enough orders are placed."""
    servers = [InProcess(app, lost_every=6)]
    traffic = Traffic(WORKLOAD, shop, servers, tell, uuid4().hex, retry_timeout_s=2.0, orders=orders)
    watchdog = threading.Timer(MAX_S, traffic.stop)
    watchdog.start()
    traffic.run()
    watchdog.cancel()


def at_once(*acts: Callable[[], object]) -> None:
    with ThreadPoolExecutor(len(acts)) as pool:
        for done in [pool.submit(act) for act in acts]:
            done.result()


def lend(client: Client, product_id: str) -> None:
    """Take one of a product and bring it back: if another is late, its stock has left and come back."""
    client.adjust(product_id, -1, "CORRECTION")
    client.adjust(product_id, 1, "CORRECTION")


def write_without_condition(planted: pytest.MonkeyPatch) -> None:
    write_on(planted)


def write_on_condition_of_a_value(planted: pytest.MonkeyPatch) -> None:
    write_on(planted, "on_hand", "reserved")


def write_on(planted: pytest.MonkeyPatch, *unchanged: str) -> None:
    """Write a stock's head if these columns are as they were read, whatever its version.

    The first write comes late, when another was made and the condition holds again.
    """
    commit, write_head, turn = stock_rows.commit, stock_rows._write_head, itertools.count()
    head = stock_rows._HEAD.iff(**dict.fromkeys(unchanged, param()))
    change = prepare(head.update(**params("on_hand", "reserved", "version", "updated_at")), at_start=False)

    def write(before: Stock | None, after: Stock) -> BatchPart:
        if before is None:
            return write_head(before, after)
        return change.part(after, **{f"if_{name}": getattr(before, name) for name in unchanged})

    def commit_late(before: Stock | None, *rest: Any) -> bool:
        if before is not None and next(turn) == 0:
            wait_for_another_version(before, unchanged)
        return commit(before, *rest)

    planted.setattr(stock_rows, "_write_head", write)
    planted.setattr(stock_rows, "commit", commit_late)


def wait_for_another_version(head: Stock, unchanged: Iterable[str]) -> None:
    end_s = time.monotonic() + LATEST_S
    while time.monotonic() < end_s:
        now = stock_rows.find(head.product_id)
        if now is None or now.version == head.version:
            time.sleep(POLL_S)
            continue
        if all(getattr(now, name) == getattr(head, name) for name in unchanged):
            return


def read_from_one_stale_replica(planted: pytest.MonkeyPatch) -> None:
    """Read as at consistency ONE from a replica that has missed the last writes: one node has no other replica."""
    find, replica = stock_rows.find, dict[UUID, Stock]()

    def find_stale(product_id: UUID, *, serial: bool = False) -> Stock | None:
        if not serial and product_id in replica:
            return replica[product_id]
        head = find(product_id, serial=serial)
        if head is not None:
            replica.setdefault(product_id, head)
        return head

    planted.setattr(stock_rows, "find", find_stale)


def drop_the_ids_of_reservations(planted: pytest.MonkeyPatch) -> None:
    planted.setattr(reservations, "operation_id_of", lambda *_: uuid4())


def drop_the_ids_of_adjustments(planted: pytest.MonkeyPatch) -> None:
    planted.setattr(Operation, "is_remembered", property(lambda one: one.action is not Action.ADJUST))


def release_twice(planted: pytest.MonkeyPatch) -> None:
    release = unit_rules._release

    def release_again(balance: Balance, operation: Operation, reservation: Reservation | None) -> Decision:
        if reservation is None or reservation.state != OperationState.RELEASED:
            return release(balance, operation, reservation)
        held = reservation.held
        return unit_rules.accept(balance, operation, reserved_delta=-held, state=OperationState.RELEASED, held=held)

    planted.setattr(unit_rules, "_release", release_again)


def tell_what_is_available_as_reserved(planted: pytest.MonkeyPatch) -> None:
    def refuse(message: str, *, available: int, **details: Any) -> CountBelowReserved:
        return CountBelowReserved(message, **details | {"reserved": available})

    planted.setattr(balances, "CountBelowReserved", refuse)


def refuse_each_count_on_a_version(planted: pytest.MonkeyPatch) -> None:
    judge = rules.decide

    def judge_sternly(balance: Balance, operation: Operation, reservation: Reservation | None) -> Decision:
        if operation.expected_version is not None:
            return Decision(operation, balance, Refusal.STALE)
        return judge(balance, operation, reservation)

    planted.setattr(rules, "decide", judge_sternly)


def refuse_to_cancel_what_is_not_paid(planted: pytest.MonkeyPatch) -> None:
    planted.setitem(TRANSITIONS, OrderStatus.CONFIRMED, frozenset({OrderStatus.PAID}))


def lose_a_line(planted: pytest.MonkeyPatch) -> None:
    insert = order_rows.insert
    planted.setattr(order_rows, "insert", lambda order: insert(Order(order.lines[:1])))


def reserve_only_the_first_line(planted: pytest.MonkeyPatch) -> None:
    def demand(order: Order) -> dict[UUID, int]:
        return {order.lines[0].product_id: order.lines[0].quantity}

    planted.setattr(Order, "demand", property(demand))


BUGS = [
    pytest.param(write_without_condition, Rule.VERSIONS, id="a read-modify-write without condition"),
    pytest.param(write_on_condition_of_a_value, Rule.VERSIONS, id="a condition on a value"),
    pytest.param(read_from_one_stale_replica, Rule.FRESH, id="consistency ONE"),
    pytest.param(drop_the_ids_of_reservations, Rule.ASKED, id="a dropped id of reservations"),
    pytest.param(drop_the_ids_of_adjustments, Rule.ONCE, id="a dropped id of adjustments"),
    pytest.param(release_twice, Rule.FOLLOWS, id="a double release"),
    pytest.param(tell_what_is_available_as_reserved, Rule.REASON, id="a refused count with another number"),
    pytest.param(refuse_each_count_on_a_version, Rule.REASON, id="a groundless refusal of a count"),
    pytest.param(refuse_to_cancel_what_is_not_paid, Rule.REASON, id="a groundless refusal to cancel"),
    pytest.param(lose_a_line, Rule.LINES, id="a lost line"),
    pytest.param(reserve_only_the_first_line, Rule.FOLLOWS, id="a line that is not reserved"),
]
