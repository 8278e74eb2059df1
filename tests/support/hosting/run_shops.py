"""A shop of `store-manager run`, in a folder of its own."""

import os
import socket
import subprocess
import sys
from contextlib import contextmanager, suppress

import requests

from store_manager.hosting.lab.clusters import Cluster
from tests.support.hosting.cluster_commands import ROOT, SCRIPT
from tests.support.waiting import eventually


class Shop:
    """A folder in which `store-manager` is typed."""

    def __init__(self, folder, network, environment):
        (folder / ".lab").mkdir(parents=True)
        (ROOT / ".lab" / "jars").mkdir(parents=True, exist_ok=True)
        (folder / ".lab" / "jars").symlink_to(ROOT / ".lab" / "jars")
        with socket.create_server(("127.0.0.1", 0)) as probe:
            port = probe.getsockname()[1]
        self.folder, self.port, self.url, self.log = folder, port, f"http://127.0.0.1:{port}", folder / "run.log"
        own = {"HTTP_PORT": str(port), "LAB_NETWORK": network, "LAB_HOME": "", "CASSANDRA_HOSTS": ""}
        self.options = {"cwd": folder, "env": os.environ | own | environment, "stdin": subprocess.DEVNULL}

    def type(self, *arguments, **environment):
        options = self.options | {"env": self.options["env"] | environment}
        command = [sys.executable, "-c", SCRIPT, *map(str, arguments)]
        done = subprocess.run(command, capture_output=True, text=True, check=False, **options)
        return done.returncode, done.stdout + done.stderr

    @contextmanager
    def running(self, *arguments):
        command = [sys.executable, "-c", SCRIPT, "run", "--die-with-parent", *map(str, arguments)]
        with self.log.open("w") as log, subprocess.Popen(command, stdout=log, stderr=log, **self.options) as process:
            try:
                eventually(lambda: process.poll() is not None or self.get("/products"), 400)
                assert process.poll() is None, self.log.read_text()
                yield process
            finally:
                process.terminate()
                print(self.log.read_text()[-6000:])  # noqa: T201 - shown if the drill fails

    def get(self, path):
        with suppress(requests.RequestException):
            return requests.get(self.url + path, timeout=60)
        return None

    def sell(self, key):
        """Return the id of the order, or None if the store can't sell."""
        if not (found := self.get("/products?sku=CABLE-C")):
            return None
        items = [{"product_id": found.json()["products"][0]["product_id"], "quantity": 1}]
        sale = {"items": items, "payments": [{"method": "CASH"}]}
        response = requests.post(f"{self.url}/sales", json=sale, headers={"Idempotency-Key": key}, timeout=60)
        assert response.ok or response.status_code >= 500 or "KEY_IN_USE" in response.text, response.text
        return response.json()["order_id"] if response.ok else None

    def find_node(self):
        cluster = Cluster.load(self.folder / ".lab", "store-1")
        return cluster.process(cluster.node(1))

    def kill_node(self):
        self.find_node().kill()
