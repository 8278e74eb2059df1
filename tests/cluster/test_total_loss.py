"""All three nodes hang, then all die: what was under way and what was answered outlives it, and the books are right."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from typing import TYPE_CHECKING, Any

import pytest

from store_manager.database.context import deadline
from store_manager.errors import StoreError
from store_manager.services.orders import lifecycle, placing
from store_manager.services.orders.baskets import Basket
from store_manager.services.orders.placing import Item
from store_manager.services.recovery import recovery
from tests.support import audits
from tests.support.database.probe_rows import FIND, KEYS
from tests.support.shop import shops
from tests.support.shop.ledgers import balance, sums
from tests.support.waiting import until

if TYPE_CHECKING:
    from store_manager.database.connections import Database
    from store_manager.hosting.lab.clusters import Cluster
    from store_manager.models.orders import Order

pytestmark = pytest.mark.restarts_nodes


def test_a_read_that_every_node_is_at_work_on_outlives_the_death_of_one(
    three_nodes: Cluster, database: Database, monkeypatch: pytest.MonkeyPatch
) -> None:
    futures: list[Any] = []
    send = database.raw.execute_async
    monkeypatch.setattr(database.raw, "execute_async", lambda *args, **options: keep(futures, send(*args, **options)))

    def everywhere() -> list[Any]:
        return [future for future in futures if len(set(future.attempted_hosts)) == len(three_nodes.nodes)]

    for node in three_nodes.nodes:
        three_nodes.freeze(node.number)
    with ThreadPoolExecutor(1) as reader:
        reading = reader.submit(FIND.one, key=KEYS[0])
        until(lambda: bool(everywhere()), "it is under way to every node")
        [future] = everywhere()
        killed, *others = (three_nodes.addresses.index(host.address) + 1 for host in future.attempted_hosts)
        three_nodes.kill(killed)
        until(lambda: bool(future._errors), "its connection has broken")
        for number in others:
            three_nodes.thaw(number)
        assert reading.result() is not None


def keep(futures: list[Any], future: Any) -> Any:
    futures.append(future)
    return future


def test_what_was_answered_survives_the_death_of_all_nodes_at_once(three_nodes: Cluster, database: Database) -> None:
    product, user = shops.new_product(50), shops.new_user()

    def place(_: int) -> Order:
        return placing.place(Basket([Item(product.product_id, 1)], shops.CURRENCY, user_id=user.user_id))

    placed = [order.head.order_id for order in shops.at_once(10, place) if not isinstance(order, StoreError)]
    for node in three_nodes.nodes:
        if three_nodes.process(node):
            three_nodes.kill(node.number)
    three_nodes.up()
    until(lambda: all(node.clock_skew_s is not None for node in database.health().nodes), "all nodes answer")
    with deadline(60):
        assert {lifecycle.get(order_id).head.status for order_id in placed} == {"CONFIRMED"}
    assert len(placed) == 10
    assert balance(product.product_id) == (50, 10) == sums(product.product_id)


@pytest.mark.usefixtures("database")
def test_after_all_that_these_tests_did_an_audit_finds_nothing() -> None:
    list(recovery.recover(recovery.limits_of(0, 0)))
    assert audits.find_wrong() == []
