"""Two of the five nodes of `store-manager run` die or hang while tills sell, and no request fails.

`make drill DRILLS=five_nodes ARGS=-s` prints how long the sales took.
"""

import statistics
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from uuid import UUID, uuid4

import pytest
from cassandra import ConsistencyLevel
from cassandra.query import SimpleStatement

from store_manager.database.connections import open_database
from store_manager.database.replicas import MAX_UNNOTICED_S
from store_manager.hosting.lab.clusters import Cluster
from store_manager.maintenance.cluster import replication
from store_manager.settings import Settings
from tests.support.database import java_options
from tests.support.hosting.run_shops import Shop
from tests.support.load.sellers import Client
from tests.support.waiting import eventually, until

NETWORK = "127.0.65"
UNITS = 100_000
PAUSE_S = 0.5
RESTARTS_S = 400
ALL = ConsistencyLevel.ALL
MAX_WITHOUT_HINT = 4
"""Of over a hundred orders. A coordinator that dies, or has just started, may store no hint for a write."""

FAULT_S = MAX_UNNOTICED_S + 10
"""Until the other nodes consider both down, and the store has returned to quorum reads."""

pytestmark = pytest.mark.timeout(1800)


@pytest.fixture(scope="module")
def shop(tmp_path_factory):
    environment = {
        "CASSANDRA_REPLICATION_FACTOR": "5",
        "LOG_LEVEL": "WARNING",
        "JDK_JAVA_OPTIONS": " ".join(java_options.NO_MBEANS),
    }
    shop = Shop(tmp_path_factory.mktemp("five") / "shop", NETWORK, environment)
    with shop.running("--nodes", 5):
        yield shop


@pytest.fixture(scope="module")
def cluster(shop):
    return Cluster.load(shop.folder / ".lab", "store-5")


@pytest.fixture(scope="module")
def database(cluster):
    with closing(open_database(Settings(cassandra_hosts=tuple(cluster.addresses)))) as own:
        yield own


class Tills:
    """Two tills sell baskets of the same products, and look at lists in between. They never repeat a request."""

    def __init__(self, client):
        self.client, self.product_ids = client, [client.new_product(UNITS) for _ in range(3)]
        self.order_ids, self.durations_s, self.failures = set(), [], []

    @contextmanager
    def selling(self):
        stop = threading.Event()
        with ThreadPoolExecutor(2) as pool:
            tills = [pool.submit(self._work, stop, path) for path in ("/products?limit=5", "/orders?limit=5")]
            try:
                self.wait_for_sales()
                yield
                self.wait_for_sales()
            finally:
                stop.set()
                for till in tills:
                    till.result()

    def wait_for_sales(self):
        wanted = len(self.order_ids) + 6
        until(lambda: len(self.order_ids) >= wanted, "the tills sell")

    def _work(self, stop, list_path):
        items = [{"product_id": product_id, "quantity": 1} for product_id in self.product_ids]
        while not stop.wait(PAUSE_S):
            started_s = time.monotonic()
            if order := self._send("POST", "/sales", {"items": items, "payments": [{"method": "CARD"}]}):
                self.durations_s.append(time.monotonic() - started_s)
                self.order_ids.add(order["order_id"])
            self._send("GET", list_path)

    def _send(self, method, path, body=None):
        status, response = self.client.send(method, path, body, key=body and str(uuid4()))
        if status in {200, 201}:
            return response
        self.failures.append((time.strftime("%X"), method, path, status, response["code"]))
        return None


def read_own_orders(database, address):
    """Return the fulfilled orders that one node has itself. A scan at ONE asks no other replica, and repairs none."""
    host = next(host for host in database.cluster.metadata.all_hosts() if host.address == address)
    query = "SELECT order_id, status FROM store_manager.orders PER PARTITION LIMIT 1"
    rows = database.raw.execute(SimpleStatement(query, consistency_level=ConsistencyLevel.ONE), host=host)
    return {str(row["order_id"]) for row in rows if row["status"] == "FULFILLED"}


def let_run_restart(cluster, number):
    cluster.node(number).stop_mark_path.unlink()


def test_the_shop_and_cassandras_own_keyspaces_have_five_replicas(shop, database):
    assert database.replication_factor() == 5
    assert replication.plan(database, "store_manager") == []
    assert "everything works with 2 nodes down" in " ".join(shop.log.read_text().split())


@pytest.mark.parametrize(
    ("fail", "bring_back", "numbers"),
    [(Cluster.freeze, Cluster.thaw, (2, 4)), (Cluster.kill, let_run_restart, (1, 2))],
    ids=["frozen", "killed"],
)
def test_no_request_fails_without_two_nodes_and_they_heal(shop, cluster, database, fail, bring_back, numbers):
    client, addresses = Client("127.0.0.1", shop.port), [cluster.node(number).address for number in numbers]
    until(client.is_ready)
    tills = Tills(client)
    with tills.selling():
        failed_at = time.strftime("%X")
        for number in numbers:
            fail(cluster, number)
        try:
            end_s = time.monotonic() + FAULT_S
            while time.monotonic() < end_s:
                for path in ("/readyz", "/health"):
                    status, condition = client.send("GET", path)
                    assert (status, condition["status"], condition["writes"]) == (200, "degraded", "all"), condition
                    assert all(f"Node {address} does not respond" in condition["reasons"] for address in addresses)
                time.sleep(5)
            tills.wait_for_sales()
        finally:
            for number in numbers:
                bring_back(cluster, number)
        assert eventually(client.is_ready, RESTARTS_S), "both nodes are back"
    median_s, longest_s = statistics.median(tills.durations_s), max(tills.durations_s)
    print(f"{len(tills.order_ids)} sales: median {median_s:.2f} s, longest {longest_s:.2f} s")  # noqa: T201
    assert not tills.failures, f"the nodes failed at {failed_at}: {tills.failures}"

    until(lambda: all(node.schema_version for node in database.health().nodes), "all nodes answer")

    def find_missed():
        return {key for address in addresses for key in tills.order_ids - read_own_orders(database, address)}

    until(lambda: len(find_missed()) <= MAX_WITHOUT_HINT, "the hints arrive")
    print(f"{len(missed := find_missed())} orders are left to read repair")  # noqa: T201
    read = SimpleStatement("SELECT * FROM store_manager.orders WHERE order_id = %s", consistency_level=ALL)
    for order_id in missed:
        database.raw.execute(read, [UUID(order_id)])
    assert not find_missed()
    for product_id in tills.product_ids:
        assert client.call("GET", f"/stocks/{product_id}")[1]["quantity"] == UNITS - len(tills.order_ids)
    status, printed = shop.type("audit", CASSANDRA_HOSTS=addresses[0])
    assert status == 0, printed
