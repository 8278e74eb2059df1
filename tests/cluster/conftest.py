"""What the tests on three nodes share: the nodes, a store on them, and a browser that looks at it.

Every file begins and ends with all nodes up. Within a file a fixture stands for a state of the nodes, such as one that
is dead, and the tests stand in the order of the states: each is entered once, for all tests that need it.
"""

from __future__ import annotations

import json
import urllib.request
from contextlib import closing
from dataclasses import replace
from typing import TYPE_CHECKING, Any
from uuid import uuid4

import pytest

from benchmarks.server_processes import ServerProcess
from store_manager.app import create_app
from store_manager.hosting.node import processes
from tests.support.browser import ring_page
from tests.support.browser.browsers import start_chrome
from tests.support.database import java_options, probe_rows
from tests.support.database.cassandra_fixtures import Place, lab_cluster, settings_for, store_keyspace
from tests.support.waiting import until

if TYPE_CHECKING:
    from collections.abc import Iterator

    from selenium.webdriver import Chrome

    from store_manager.database.connections import Database
    from store_manager.hosting.lab.clusters import Cluster
    from store_manager.settings import Settings

NETWORK = "127.0.9{}"
"""The network of each worker's nodes, by its last digit: one that ended in the middle of a test is replaced."""

PORT = 5000
NAME = "Gamer mouse <b>7</b>"


@pytest.fixture(scope="package")
def three_nodes(worker: int) -> Iterator[Cluster]:
    """Three nodes, whatever `--cassandra` says. Tables that have to outlive a kill need `java_options.flush`."""
    with lab_cluster(f"test-three-{worker}", 3, NETWORK.format(worker % 10), java_options.NO_SYSTEM_FLUSH) as cluster:
        yield cluster


@pytest.fixture(scope="package")
def settings(three_nodes: Cluster) -> Settings:
    """The settings of a keyspace with three copies of each row."""
    return settings_for(Place(tuple(three_nodes.addresses)), replicas=3)


@pytest.fixture(scope="package")
def database(settings: Settings) -> Iterator[Database]:
    """The connection of this process, in a keyspace with all tables and beacons."""
    with store_keyspace(settings, kept=True) as database:
        probe_rows.light(database)
        java_options.flush(database)
        yield database


def bring_back(cluster: Cluster, database: Database) -> None:
    """Thaw and start what is away, and return when all nodes answer."""
    for node in cluster.nodes:
        process = cluster.process(node)
        if process is None:
            cluster.start(node.number)
        elif processes.is_frozen(process):
            cluster.thaw(node.number)
    until(lambda: all(node.clock_skew_s is not None for node in database.health().nodes), "all nodes answer")


@pytest.fixture(scope="module", autouse=True)
def _all_nodes_up_again(three_nodes: Cluster, database: Database) -> Iterator[None]:
    yield
    bring_back(three_nodes, database)


@pytest.fixture(scope="package")
def client(settings: Settings, database: Database) -> Any:
    """The store in this process."""
    return create_app(settings, database).test_client()


@pytest.fixture(scope="package")
def store(settings: Settings, database: Database, tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    """The address of a server on the same keyspace, which gives up soon."""
    assert database
    network = settings.cassandra_hosts[0].rpartition(".")[0]
    own = replace(
        settings, cassandra_read_timeout_s=2, http_host=f"{network}.101", http_port=PORT, recovery_interval_s=0
    )
    server = ServerProcess(1, own, tmp_path_factory.mktemp("service"))
    address = f"http://{own.http_host}:{PORT}"
    try:
        server.start()
        until(lambda: is_ready(address))
        yield address
    finally:
        server.kill()


def is_ready(address: str) -> bool:
    try:
        return bool(ring_page.get(f"{address}/readyz"))
    except OSError:
        return False


@pytest.fixture(scope="module")
def product(store: str) -> dict[str, Any]:
    """A product whose name would be markup if it were taken for it."""
    body = {"sku": f"MOUSE-{uuid4().hex[:8]}", "name": NAME, "price": "29.99"}
    headers = {"Content-Type": "application/json"}
    request = urllib.request.Request(f"{store}/products", json.dumps(body).encode(), headers)
    with closing(urllib.request.urlopen(request, timeout=ring_page.PATIENCE_S)) as response:
        created: dict[str, Any] = json.load(response)
    return created


@pytest.fixture(scope="package")
def chrome() -> Iterator[Chrome]:
    """Chromium, without a window."""
    driver = start_chrome()
    yield driver
    driver.quit()


@pytest.fixture
def page(chrome: Chrome) -> Iterator[Chrome]:
    """The browser; whatever a test did in it, the console has no complaint."""
    yield chrome
    entries = chrome.get_log("browser")  # type: ignore[no-untyped-call]
    assert [entry for entry in entries if entry["level"] == "SEVERE"] == []
    chrome.get("about:blank")
    chrome.execute_cdp_cmd("Emulation.clearDeviceMetricsOverride", {})
