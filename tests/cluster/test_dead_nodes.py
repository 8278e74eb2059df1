"""One of three nodes is killed, a second one is stopped, and both come back: what callers and operators notice."""

from __future__ import annotations

from dataclasses import dataclass, replace
from datetime import timedelta
from typing import TYPE_CHECKING, Any
from uuid import UUID, uuid4

import pytest
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys

from store_manager.app import create_app
from store_manager.dao import stocks as stock_rows
from store_manager.database.connections import open_database
from store_manager.database.context import deadline
from store_manager.database.health import Coverage
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown
from store_manager.services.orders import lifecycle, placing
from store_manager.services.orders.baskets import Basket
from store_manager.services.orders.placing import Item
from store_manager.services.stock import balances, ledger_archive, reservations
from tests.support.browser.browsers import CHROMIUM, DRIVER
from tests.support.browser.ring_page import answered, one, open_page, seen_alive, shown_states, texts, trace
from tests.support.browser.ring_page import until as until_shown
from tests.support.database import java_options
from tests.support.database.cassandra_fixtures import with_hosts
from tests.support.database.keyspaces import own_keyspace, used
from tests.support.database.probe_rows import CHANGE, KEYS, readers
from tests.support.hosting.nodes import states
from tests.support.shop import ledgers, shops
from tests.support.waiting import until

if TYPE_CHECKING:
    from collections.abc import Iterator

    from selenium.webdriver import Chrome

    from store_manager.database.connections import Database
    from store_manager.hosting.lab.clusters import Cluster
    from store_manager.settings import Settings

pytestmark = pytest.mark.restarts_nodes

KILLED, STOPPED = 2, 1
TOO_FEW = {"replicas_required": 2, "replicas_alive": 1}


def open_shop(client: Any) -> dict[str, str]:
    """A product with stock, and a user."""
    sku = uuid4().hex
    product = client.post("/products", json={"sku": sku, "name": "Mouse", "price": 1}).json["product_id"]
    assert client.post("/stocks", json={"product_id": product, "quantity": 100}).status_code == 201
    user = client.post("/users", json={"name": "Jane", "email": f"{uuid4().hex}@example.ca"}).json["user_id"]
    return {"product": product, "sku": sku, "user": user}


def order(client: Any, shop: dict[str, str], **headers: str) -> Any:
    lines = [{"product_id": shop["product"], "quantity": 1}]
    return client.post("/orders", json={"user_id": shop["user"], "items": lines}, headers=headers)


def replicas_of(database: Database, keyspace: str, product_id: str) -> list[str]:
    """The addresses of the nodes that have a copy of this product; its conditional writes go to the first one."""
    replicas = database.cluster.metadata.get_replicas(keyspace, UUID(product_id).bytes)
    return [host.address for host in replicas]


# What there is before a node dies: made before any other fixture, thanks to `autouse`


@pytest.fixture(scope="module", autouse=True)
def shop(client: Any) -> dict[str, str]:
    return open_shop(client)


@pytest.fixture(scope="module", autouse=True)
def thinner(settings: Settings, database: Database) -> Iterator[dict[int, Database]]:
    """Connections to keyspaces with one copy and with two."""
    found = {}
    for copies in (1, 2):
        keyspace = f"{settings.cassandra_keyspace}_{copies}"
        database.raw.execute(
            f"CREATE KEYSPACE {keyspace} WITH replication = {{'class': 'NetworkTopologyStrategy', 'dc1': {copies}}}"
        )
        found[copies] = open_database(settings, keyspace)
    yield found
    for connection in found.values():
        connection.close()


@dataclass(frozen=True)
class TwoCopies:
    """A store with two copies of each row; the product of `hit` has one on the node that is killed."""

    settings: Settings
    client: Any
    hit: dict[str, str]
    spared: dict[str, str]


@pytest.fixture(scope="module", autouse=True)
def two_copies(
    settings: Settings, database: Database, three_nodes: Cluster, thinner: dict[int, Database]
) -> Iterator[TwoCopies]:
    assert thinner  # so that the flush includes those keyspaces
    address = three_nodes.node(KILLED).address
    with own_keyspace(database, replace(settings, cassandra_replication_factor=2), kept=True) as own:
        java_options.flush(database)
        with used(own):
            client: Any = create_app(own, database).test_client()
            made: dict[bool, dict[str, str]] = {}
            while len(made) < 2:
                shop = open_shop(client)
                made[address in replicas_of(database, own.cassandra_keyspace, shop["product"])] = shop
            assert order(client, made[True]).status_code == 201
        yield TwoCopies(own, client, made[True], made[False])


@dataclass(frozen=True)
class Sold:
    """Orders for one unit each of a product whose first copy is on the node that is killed."""

    product_id: UUID
    order_ids: list[UUID]


@pytest.fixture(scope="module", autouse=True)
def sold(settings: Settings, database: Database, three_nodes: Cluster) -> Sold:
    address, keyspace = three_nodes.node(KILLED).address, settings.cassandra_keyspace
    made = (UUID(str(shops.new_product(10).product_id)) for _ in iter(int, 1))
    product_id = next(key for key in made if replicas_of(database, keyspace, str(key))[0] == address)
    user_id = shops.new_user().user_id
    placed = [placing.place(Basket([Item(product_id, 1)], shops.CURRENCY, user_id=user_id)) for _ in range(5)]
    return Sold(product_id, [one.head.order_id for one in placed])


# One is dead


@pytest.fixture(scope="module")
def dead(three_nodes: Cluster, database: Database) -> str:
    """The address of a node that was killed."""
    three_nodes.kill(KILLED)
    until(lambda: not database.health().nodes[KILLED - 1].up, "it is known to be away")
    return three_nodes.node(KILLED).address


def test_a_node_that_is_killed_costs_no_read_and_no_sale_at_the_counter(
    request: pytest.FixtureRequest, store: str, shop: dict[str, str]
) -> None:
    counter = request.getfixturevalue("page") if CHROMIUM and DRIVER else None
    if counter:
        counter.get(f"{store}/counter?lang=en")
        until_shown(lambda: counter.switch_to.active_element.get_attribute("id") == "code")
        counter.switch_to.active_element.send_keys(shop["sku"], Keys.ENTER)
        until_shown(lambda: texts(counter, "#sum") == ["$1.00"])
        counter.switch_to.active_element.send_keys(Keys.ENTER)
        until_shown(lambda: counter.switch_to.active_element.get_attribute("id") == "tendered")
    with readers() as failures:
        if counter:
            counter.find_element(By.ID, "pay-card").click()
        request.getfixturevalue("dead")
    assert failures == []
    if counter:
        until_shown(lambda: "Sale complete" in counter.find_element(By.TAG_NAME, "main").text.splitlines())
        # A busy machine may not book the sale in time. The page sends it again, under the same key.
        complaints = [entry["message"] for entry in counter.get_log("browser")]
        assert [one for one in complaints if "/sales" not in one or "503" not in one] == []


def test_a_dead_contact_point_does_not_keep_the_others_from_being_used(
    settings: Settings, three_nodes: Cluster, dead: str
) -> None:
    others = [address for address in three_nodes.addresses if address != dead]
    database = open_database(with_hosts(settings, dead, *others))
    try:
        assert {node.address: node.up for node in database.health().nodes} == {dead: False} | dict.fromkeys(
            others, True
        )
    finally:
        database.close()


def test_a_dead_node_is_named(database: Database, dead: str) -> None:
    until(lambda: dead in " ".join(database.health().warnings), "it is named")


def parts(database: Database) -> tuple[Coverage, Coverage]:
    """Which parts of the rows can be read and written."""
    reach = database.availability()
    return reach.reading, reach.writing


@pytest.mark.usefixtures("dead")
def test_with_one_node_of_three_away_everything_goes_on_but_what_needs_every_copy(
    client: Any, shop: dict[str, str], database: Database, thinner: dict[int, Database]
) -> None:
    assert parts(database) == (Coverage.ALL, Coverage.ALL)
    assert order(client, shop).status_code == 201
    assert client.get(f"/stocks/{shop['product']}").headers["Consistency-Level"] == "LOCAL_QUORUM"
    refused = client.get(f"/products/{shop['product']}", headers={"Consistency-Level": "ALL"})
    assert (refused.status_code, refused.json["code"]) == (503, "DATABASE_UNAVAILABLE")
    assert (refused.json["replicas_required"], refused.json["replicas_alive"]) == (3, 2)
    until(lambda: parts(thinner[1]) == (Coverage.SOME, Coverage.SOME), "with one copy, a third of the rows is away")
    until(lambda: parts(thinner[2]) == (Coverage.ALL, Coverage.SOME), "with two, two thirds can't be written")


@pytest.mark.usefixtures("dead")
def test_of_two_copies_one_is_enough_to_read_products_and_stocks_and_orders_wait_for_the_other(
    two_copies: TwoCopies,
) -> None:
    client, hit, spared = two_copies.client, two_copies.hit, two_copies.spared
    with used(two_copies.settings):
        stock = f"/stocks/{hit['product']}"
        for path in (f"/products/{hit['product']}", stock):
            read = client.get(path)
            assert (read.status_code, read.headers["Consistency-Level"]) == (200, "LOCAL_ONE"), path
            assert "Possibly-Stale" not in read.headers  # each write takes both copies, so that one has them all
        assert client.get(stock).json["available"] == 99
        refused = order(client, hit, **{"Idempotency-Key": "once"})
        assert refused.status_code == 503
        assert {name: refused.json[name] for name in TOO_FEW} == TOO_FEW
        assert client.get(f"/products/{spared['product']}").headers["Consistency-Level"] == "LOCAL_QUORUM"
        other = client.get(f"/stocks/{spared['product']}")  # its value may need rows of the dead node
        assert other.headers["Consistency-Level"] in ("LOCAL_QUORUM", "LOCAL_QUORUM, LOCAL_ONE")


@pytest.mark.usefixtures("dead")
def test_orders_are_cancelled_and_their_movements_drained_while_a_node_is_away(
    sold: Sold, monkeypatch: pytest.MonkeyPatch
) -> None:
    for order_id in sold.order_ids:
        with deadline(20):
            lifecycle.cancel(order_id)
    monkeypatch.setattr(ledger_archive, "MIN_AGE", timedelta(0))
    for name in ("MIN_MOVEMENTS", "MIN_VERSIONS_BETWEEN", "PAUSE_S"):
        monkeypatch.setattr(ledger_archive, name, 1)
    monkeypatch.setattr(ledger_archive, "ARCHIVE_SIZE", 11)  # the count, five reservations, five releases
    until(lambda: move_by_nothing(sold.product_id) == 11)


def move_by_nothing(product_id: UUID) -> int:
    """Make a new version, with which old movements may leave; return how many have left."""
    with deadline(20):
        balances.adjust(product_id, balances.Adjustment(delta=0, reason="FOUND"))
    return balances.get(product_id).drained


def test_the_ring_page_shows_a_dead_node_that_quorum_does_without_and_all_does_not(
    page: Chrome, store: str, product: dict[str, Any], dead: str
) -> None:
    open_page(page, store, product)
    until_shown(lambda: shown_states(page)[KILLED - 1] == "DOWN")
    one(page, "#follow").click()
    until_shown(lambda: texts(page, "#step-answers strong")[0].startswith("QUORUM was met"))
    assert dead not in answered(trace(store, product, level="QUORUM"))
    one(page, 'input[name="level"][value="ALL"]').click()
    until_shown(lambda: "bad" in str(one(page, "#step-answers p").get_attribute("class")))
    failed = trace(store, product, level="ALL")
    assert (failed["outcome"], len(failed["failures"])) == ("FAILED", 1)


def test_the_others_see_a_dead_node_as_down(three_nodes: Cluster, store: str, dead: str) -> None:
    until(lambda: states(three_nodes) == [("running", "UN"), ("stopped", "DN"), ("running", "UN")])
    until(lambda: seen_alive(store, dead) == [False, False])


# Two are away


@pytest.fixture(scope="module")
def two_away(three_nodes: Cluster, client: Any, dead: str) -> None:
    """A second node was stopped."""
    assert dead
    three_nodes.stop(STOPPED)
    until(lambda: client.get("/readyz").json["writes"] == "none", "it is known that nothing can be written")


@pytest.mark.usefixtures("two_away")
def test_with_two_nodes_of_three_away_products_and_stocks_can_be_read_and_nothing_written(
    client: Any, shop: dict[str, str], settings: Settings, database: Database
) -> None:
    ready = client.get("/readyz")
    assert (ready.status_code, ready.json["status"], ready.json["reads"]) == (200, "degraded", "all")
    assert any(reason.startswith("Orders and users can't be read") for reason in ready.json["reasons"])
    product, stock = f"/products/{shop['product']}", f"/stocks/{shop['product']}"
    by_sku = f"/products?sku={shop['sku']}"
    for path in (product, stock, "/products", by_sku, "/stocks", "/stocks/reports/overview-stocks"):
        read = client.get(path)
        assert (read.status_code, read.headers["Possibly-Stale"]) == (200, "true"), path
        assert read.headers["Consistency-Level"] == "LOCAL_ONE"
    strict: Any = create_app(replace(settings, cassandra_stale_reads=False), database).test_client()
    for refused in (order(client, shop), client.put(stock, json={"quantity": 5}), strict.get(product)):
        assert refused.status_code == 503
        assert {name: refused.json[name] for name in TOO_FEW} == TOO_FEW
    with deadline(10), pytest.raises((DatabaseUnavailable, OutcomeUnknown)):
        CHANGE.run(key=KEYS[0], version=0, if_version=-1)


@pytest.mark.usefixtures("two_away")
def test_the_last_one_sees_a_stopped_node_as_down(three_nodes: Cluster) -> None:
    until(lambda: states(three_nodes) == [("stopped", "DN"), ("stopped", "DN"), ("running", "?")])


# They come back


@pytest.fixture(scope="module")
def one_back(three_nodes: Cluster, two_away: None) -> None:
    assert two_away is None
    three_nodes.start(STOPPED)


@pytest.mark.usefixtures("one_back")
def test_the_service_comes_back_by_itself_with_the_second_node(client: Any, shop: dict[str, str]) -> None:
    until(lambda: order(client, shop).status_code == 201, "orders are placed again")
    until(lambda: "Possibly-Stale" not in client.get(f"/products/{shop['product']}").headers, "reads are whole again")


@pytest.fixture(scope="module")
def all_back(three_nodes: Cluster, database: Database, one_back: None) -> None:
    assert one_back is None
    three_nodes.start(KILLED)
    until(lambda: database.health().warnings == [], "the node is found again")


@pytest.mark.usefixtures("one_back")
def test_a_node_that_comes_back_costs_no_read(request: pytest.FixtureRequest, three_nodes: Cluster) -> None:
    with readers() as failures:
        request.getfixturevalue("all_back")
    assert failures == []
    assert states(three_nodes) == [("running", "UN")] * 3


@pytest.mark.usefixtures("all_back")
def test_an_order_that_waited_for_the_second_copy_is_placed_after_all(two_copies: TwoCopies) -> None:
    client, hit, again = two_copies.client, two_copies.hit, {"Idempotency-Key": "once"}
    stock = f"/stocks/{hit['product']}"
    with used(two_copies.settings):
        until(lambda: order(client, hit, **again).status_code == 201, "the order is placed after all")
        until(lambda: client.get(stock).headers["Consistency-Level"] == "LOCAL_QUORUM", "both copies are read")
        assert client.get(stock).json["available"] == 98


@pytest.mark.usefixtures("all_back")
def test_a_node_that_was_away_while_reservations_were_released_and_deleted_brings_none_back(
    three_nodes: Cluster, sold: Sold
) -> None:
    three_nodes.freeze(KILLED % 3 + 1)  # from now on the node that was away is in every quorum
    ids = [reservations.operation_id_of(order_id, sold.product_id) for order_id in sold.order_ids]
    with deadline(20):
        assert stock_rows.find_operations(sold.product_id, ids) == {}
    for order_id in sold.order_ids:
        with deadline(20):
            assert lifecycle.cancel(order_id).head.status == "CANCELLED"
            reservations.release(order_id, [sold.product_id])
    with deadline(20):
        assert ledgers.balance(sold.product_id) == (10, 0) == ledgers.sums(sold.product_id)
    three_nodes.thaw(KILLED % 3 + 1)
