"""Situations planted on three real nodes in which a store loses or creates stock, if its design lets it."""

from __future__ import annotations

import socket
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import nullcontext
from dataclasses import replace
from datetime import timedelta
from functools import partial
from itertools import groupby, islice
from typing import TYPE_CHECKING, Any
from uuid import UUID, uuid4

import pytest

from benchmarks.histories.clients import HttpServer, order_id_of
from benchmarks.server_processes import ServerProcess
from store_manager import clocks
from store_manager.dao import conditional
from store_manager.dao import orders as order_rows
from store_manager.dao import stocks as stock_rows
from store_manager.database.context import deadline, statements
from store_manager.database.statements import Kind
from store_manager.errors import KeySpent, OutcomeUnknown
from store_manager.services.orders import crash_recovery, lifecycle, placing, queries
from store_manager.services.orders.baskets import Basket
from store_manager.services.orders.payment_entries import Tender
from store_manager.services.orders.placing import Item
from store_manager.services.recovery import recovery
from store_manager.services.requests import outcomes
from store_manager.services.requests.idempotency_keys import IdempotencyKey
from store_manager.services.stock import balances, reservations
from tests.support.load import workers
from tests.support.shop import shops
from tests.support.shop.ledgers import balance, movements_of, sums
from tests.support.waiting import until

if TYPE_CHECKING:
    from collections.abc import Iterator
    from concurrent.futures import Future
    from pathlib import Path

    from benchmarks.histories.clients import Reply
    from store_manager.database.connections import Database
    from store_manager.hosting.lab.clusters import Cluster
    from store_manager.hosting.node.nodes import Node
    from store_manager.models.orders import Order
    from store_manager.settings import Settings

PATIENCE_S = 60.0


@pytest.fixture(autouse=True)
def _impatient(database: Database, monkeypatch: pytest.MonkeyPatch) -> None:
    """Give a conditional write little time, so that a frozen node is noticed."""
    monkeypatch.setattr(database.raw.get_execution_profile(Kind.CONDITIONAL.value), "request_timeout", 2)


@pytest.fixture(autouse=True)
def _no_write_is_overtaken(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let a conditional write sleep in a frozen node: usually a second node is sent a copy before that matters."""
    monkeypatch.setattr(conditional, "statements", lambda **_: nullcontext())


@pytest.fixture(autouse=True)
def _all_answer(database: Database) -> None:
    wait_until_all_answer(database)


def wait_until_all_answer(database: Database) -> None:
    until(lambda: all(node.clock_skew_s is not None for node in database.health().nodes), "all nodes answer")


def first_replica_of(database: Database, product_id: UUID) -> str:
    """The node that every conditional write of this product goes to first."""
    keyspace = database.keyspace
    replicas = database.cluster.metadata.get_replicas(keyspace, product_id.bytes)
    return str(replicas[0].address)


@pytest.fixture
def _nobody_is_suspected(database: Database, monkeypatch: pytest.MonkeyPatch) -> None:
    """Let every statement go to its first replica, although others have been left unanswered there."""
    prober, hosts = database.session._prober, database.cluster.metadata.all_hosts()
    until(lambda: not any(host in prober._suspects for host in hosts))
    monkeypatch.setattr(prober, "suspect", lambda _: None)


def products_on(node: Node, database: Database) -> Iterator[UUID]:
    """New products whose conditional writes go to this node first."""
    while True:
        product_id = UUID(str(shops.new_product(5).product_id))
        if first_replica_of(database, product_id) == node.address:
            yield product_id


def test_writes_that_slept_in_a_frozen_coordinator_and_wake_up_sell_nothing_twice(
    three_nodes: Cluster, database: Database
) -> None:
    node = three_nodes.node(2)
    product_ids = list(islice(products_on(node, database), 3))
    order_ids = [uuid4() for _ in range(3)]
    three_nodes.freeze(node.number)
    for order_id in order_ids:
        with deadline(20):
            assert reservations.reserve(order_id, dict.fromkeys(product_ids, 1)) == []
    with deadline(20):
        reservations.release(order_ids[0], product_ids)
    three_nodes.thaw(node.number)
    wait_until_all_answer(database)
    # Whatever slept has been carried out or refused by now: asking again changes nothing.
    for order_id in order_ids:
        with deadline(20):
            reservations.reserve(order_id, dict.fromkeys(product_ids, 1))
    for product_id in product_ids:
        assert balance(product_id) == (5, 2) == sums(product_id)
    for order_id in order_ids:
        reservations.release(order_id, product_ids)


class Sleeper:
    """An order whose reservation is sent to a frozen coordinator, and whose caller gives up."""

    def __init__(self, three_nodes: Cluster, database: Database, coordinator: int) -> None:
        node = three_nodes.node(coordinator)
        self.product_id = next(products_on(node, database))
        elsewhere = (key for key in iter(uuid4, None) if first_replica_of(database, key) != node.address)
        order_id = next(elsewhere)  # the order itself shall be written
        self.key = IdempotencyKey(order_id, "digest", lease=timedelta(0))
        self._user_id = shops.new_user().user_id

    def place(self) -> Order:
        with deadline(20):
            return placing.place(Basket([Item(self.product_id, 1)], shops.CURRENCY, user_id=self._user_id), self.key)

    def give_up(self) -> None:
        with deadline(2), pytest.raises(OutcomeUnknown), outcomes.deciding():
            self.place()
        until(lambda: self.product_id not in balances.GROUP_COMMITS._queues)  # nobody in this process tries any more

    def is_reserved(self) -> bool:
        return balance(self.product_id) == (5, 1)


@pytest.mark.usefixtures("_nobody_is_suspected")
def test_a_write_that_wakes_up_after_its_caller_gave_up_is_found_and_one_that_recovery_decided_on_changes_nothing(
    three_nodes: Cluster, database: Database, monkeypatch: pytest.MonkeyPatch
) -> None:
    found, fenced = (Sleeper(three_nodes, database, 1) for _ in range(2))
    commit, sleeping = stock_rows.commit, []
    both_reserve = threading.Barrier(2, action=partial(three_nodes.freeze, 1), timeout=PATIENCE_S)

    def send_to_frozen_node(*batch: Any) -> bool:
        sleeping.append(batch)
        both_reserve.wait()
        return commit(*batch)

    with monkeypatch.context() as freezing:
        freezing.setattr(stock_rows, "commit", send_to_frozen_node)
        shops.at_once(2, lambda which: (found, fenced)[which].give_up())
    with monkeypatch.context() as usual, deadline(20):  # what recovery sends overtakes the node that is frozen
        usual.setattr(conditional, "statements", statements)
        assert crash_recovery.finish_placing(fenced.key.resource_id, pending_before=clocks.now())
    assert balance(found.product_id) == (5, 0)  # so it looks; it settles nothing
    three_nodes.thaw(1)
    wait_until_all_answer(database)
    # A node that thaws may also drop what it had received. So the same writes arrive once more, as late.
    for batch in sleeping:
        with deadline(20):
            commit(*batch)
    until(found.is_reserved)
    assert found.place().head.status == "CONFIRMED"
    with pytest.raises(KeySpent):
        fenced.place()
    assert balance(found.product_id) == (5, 1) == sums(found.product_id)
    assert balance(fenced.product_id) == (5, 0) == sums(fenced.product_id)


def test_a_service_whose_clock_is_two_seconds_ahead_does_no_harm(
    database: Database, monkeypatch: pytest.MonkeyPatch, travel
) -> None:
    stamp = database.cluster.timestamp_generator
    with monkeypatch.context() as ahead, travel.by(seconds=2):
        ahead.setattr(database.cluster, "timestamp_generator", lambda: stamp() + 2_000_000)
        product, user = shops.new_product(5), shops.new_user()
        kept, cancelled = (
            placing.place(Basket([Item(product.product_id, 1)], shops.CURRENCY, user_id=user.user_id)).head.order_id
            for _ in range(2)
        )
    lifecycle.pay(kept, Tender())
    lifecycle.cancel(cancelled)
    balances.count(product.product_id, 9, None)
    assert [change.status for change in lifecycle.get(kept).history] == ["PENDING", "CONFIRMED", "PAID"]
    assert [change.status for change in lifecycle.get(cancelled).history] == ["PENDING", "CONFIRMED", "CANCELLED"]
    assert lifecycle.fulfil(kept).head.status == "FULFILLED"
    listed = queries.find_page(user_id=user.user_id, limit=9, cursor=None).items
    assert {order.head.order_id for order in listed} == {kept, cancelled}
    assert balance(product.product_id) == (8, 0) == sums(product.product_id)


def test_two_processes_that_combine_for_one_product_sell_all_of_it_and_no_more(
    settings: Settings, database: Database
) -> None:
    assert database
    product_id, start = shops.new_product(200).product_id, workers.servers.Barrier(2)
    told = []
    for _ in range(2):
        receiver, sender = workers.servers.Pipe(duplex=False)
        workers.servers.Process(target=workers.buy_at_once, args=(settings, product_id, 150, start, sender)).start()
        told.append(receiver)
    answers = [receiver.recv() for receiver in told if receiver.poll(PATIENCE_S)]
    sold = [order_ids for order_ids, _ in answers]
    assert sum(len(order_ids) for order_ids in sold) == 200
    assert sum(lost for _, lost in answers) > 0  # they did compete
    assert balance(product_id) == (200, 200) == sums(product_id)
    movements = movements_of(product_id)[:-1]  # the oldest is the count
    assert [one.sequence for one in movements] == list(range(201, 1, -1))
    sellers = {reservations.operation_id_of(key, product_id): number for number in (0, 1) for key in sold[number]}
    batches = [list(part) for _, part in groupby(movements, key=lambda one: one.batch_id)]
    combined = {sellers[one.operation_id] for batch in batches for one in batch if len(batch) > 1}
    assert combined == {0, 1}  # both carried several reservations in one batch
    assert all(len({sellers[one.operation_id] for one in batch}) == 1 for batch in batches)
    shops.at_once(40, lambda number: release_all((sold[0] + sold[1])[number::40], product_id))
    assert balance(product_id) == (200, 0)


def release_all(order_ids: list[UUID], product_id: UUID) -> None:
    for order_id in order_ids:
        reservations.release(order_id, [product_id])


@pytest.fixture
def server(settings: Settings, database: Database, tmp_path: Path) -> Iterator[ServerProcess]:
    """A server that leaves recovery to others."""
    assert database
    host = f"{settings.cassandra_hosts[0].rpartition('.')[0]}.100"
    with socket.create_server((host, 0)) as probe:
        port = probe.getsockname()[1]
    own = replace(
        settings,
        http_host=host,
        http_port=port,
        request_timeout_s=3,
        order_pending_limit_s=3.5,
        recovery_interval_s=0,
    )
    service = ServerProcess(1, own, tmp_path)
    try:
        service.start()
        yield service
    finally:
        service.thaw()
        service.kill()


def test_a_server_that_was_frozen_while_it_placed_an_order_finds_it_given_up_when_it_thaws(
    server: ServerProcess,
) -> None:
    made = shops.at_once(15, lambda _: [shops.new_product(5).product_id for _ in range(2)])
    product_ids = [product_id for some in made if isinstance(some, list) for product_id in some]
    body = {
        "user_id": str(shops.new_user().user_id),
        "items": [{"product_id": str(product_id), "quantity": 1} for product_id in product_ids],
    }
    host, port = server.settings.http_host, server.settings.http_port
    http = HttpServer(host, port, timeout_s=PATIENCE_S, connections=2)
    # Recovery goes by a shorter limit than is set, then by that one: the server thaws while its request still has time,
    # then after that.
    for limit_s in (0.0, server.settings.order_pending_limit_s):
        key, answer = place_and_freeze(server, http, body)
        until(partial(recover_and_see_rejected, limit_s, UUID(order_id_of(key))))
        server.thaw()
        assert answer.result(PATIENCE_S).status == 503
        again = http.send("POST", "/orders", body, {"Idempotency-Key": key})
        assert (again.status, again.body["code"]) == (409, "IDEMPOTENCY_KEY_SPENT")
        assert {balance(product_id) for product_id in product_ids} == {(5, 0)}


def place_and_freeze(server: ServerProcess, http: HttpServer, body: dict[str, Any]) -> tuple[str, Future[Reply]]:
    """Send an order, and freeze the server when it has been written and not decided; return its key and its answer."""
    pool = ThreadPoolExecutor(1)
    for _ in range(10):
        key = shops.new_key()
        order_id = UUID(order_id_of(key))
        answer = pool.submit(http.send, "POST", "/orders", body, {"Idempotency-Key": key})
        until(partial(status_of, order_id))
        server.freeze()
        if status_of(order_id) == "PENDING":
            pool.shutdown(wait=False)
            return key, answer
        server.thaw()
        lifecycle.cancel(order_id)
    pytest.fail("the server is too fast to be frozen in the middle")


def recover_and_see_rejected(limit_s: float, order_id: UUID) -> bool:
    list(recovery.recover(recovery.limits_of(limit_s, 0)))
    return status_of(order_id) == "REJECTED"


def status_of(order_id: UUID) -> str | None:
    order = order_rows.find(order_id, serial=True)
    return None if order is None else str(order.head.status)
