"""A store as its owner starts it: by `store-manager run`, with the node and the node's settings of its version."""

from __future__ import annotations

import time
from dataclasses import replace
from typing import TYPE_CHECKING

from benchmarks import checkouts, harness
from benchmarks.server_processes import CLI, START_TIMEOUT_S, ServerProcess
from benchmarks.shops import store
from benchmarks.shops.base import require
from benchmarks.shops.tills import HOST
from store_manager import machine_files, readiness
from store_manager.hosting.node import downloads, processes, releases
from store_manager.hosting.node.clusters import LocalCluster
from store_manager.settings import Settings

if TYPE_CHECKING:
    from pathlib import Path

POLL_S = 0.1


class Installation:
    """The `run` of a checkout, with its data in a new folder `home`."""

    def __init__(self, name: str, checkout: Path, home: Path, network: str, port: int) -> None:
        self.name, self._checkout, self._home = name, checkout, home
        (home / "jars").mkdir(parents=True)
        downloads.fetch(harness.LAB / "jars", releases.DEFAULT)
        for java in machine_files.JAVA.named("*", "*").inside(harness.LAB / "jars").list_matches():
            (home / "jars" / java.name).symlink_to(java.resolve())
        for jar in (harness.LAB / "jars").glob("*.jar"):  # also another version's, but no archive of their classes
            (home / "jars" / jar.name).symlink_to(jar.resolve())
        variables = {"LAB_HOME": str(home), "LAB_NETWORK": network, "CASSANDRA_HOSTS": ""}
        code = checkouts.cli_of(checkout, f"os.environ.update({variables!r})\n{CLI}")
        self._settings = Settings(http_host=HOST, http_port=port, http_requests_per_s=0, backup_increments="never")
        self._run = ServerProcess(port, self._settings, home, (code, "run"))

    def start(self) -> float:
        """Start it, and return the seconds until it is ready. Raises `ChaosError`."""
        began_s = time.monotonic()
        self._run.start()
        while not readiness.is_ready(self._settings):
            require(time.monotonic() < began_s + START_TIMEOUT_S, f"{self.name} does not become ready")
            time.sleep(POLL_S)
        return time.monotonic() - began_s

    def stop(self) -> None:
        """Stop it as Ctrl-C would, if it runs."""
        for main in self._run.tree()[:1]:
            processes.terminate(main)
            require(processes.wait_until_ended(main, START_TIMEOUT_S), f"{self.name} does not stop")

    def open_shop(self) -> store.Store:
        """Start it twice, because the node of a new shop has no optimizing compiler. Return its calls, with a key."""
        self.start()
        cluster = LocalCluster.load(self._home, "store-1")
        own = replace(self._settings, cassandra_hosts=tuple(cluster.addresses), cassandra_replication_factor=1)
        headers = store.create_key(own, checkouts.cli_of(self._checkout))
        self.stop()
        self.start()
        shop = self.find_shop()
        shop.headers = headers
        return shop

    def find_shop(self) -> store.Store:
        """Return the running store with its present processes, and without a key."""
        cluster = LocalCluster.load(self._home, "store-1")
        return store.Store(self.name, self._settings.http_port, self._run.tree()[0], cluster.process(cluster.node(1)))
