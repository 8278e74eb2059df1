"""A shop on three machines, for the drills. With REUSE_IMAGES=1, the images are not built again."""

import os
import shutil
import ssl
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager
from dataclasses import dataclass, replace
from pathlib import Path
from statistics import median

import pytest
from click.testing import CliRunner

from store_manager.cli import main
from tests.support.hosting.cluster_commands import ROOT
from tests.support.hosting.hosts import Host, Network
from tests.support.load.sellers import Client, Sales
from tests.support.waiting import eventually, until

CLIENTS, SHOP = "192.0.2.10", "192.0.2.20"
MACHINES = ("192.0.2.21", "192.0.2.22", "192.0.2.23")
IMAGES = ROOT / ".lab" / "ci" / "machine-images.tar"
DRILL_SETTINGS = """\
MACHINE_IMAGE=store-manager-drill-machine
STORE_IMAGE=store-manager-drill-machine
CASSANDRA_IMAGE=store-manager-drill-cassandra
PROXY_IMAGE=store-manager-drill-proxy
HTTP_WORKERS=1
"""
UP = "up --detach --no-build"
START_S = 600

MARKS = [
    pytest.mark.three_machines,
    pytest.mark.timeout(2400),
    pytest.mark.skipif(os.geteuid() != 0, reason="namespaces need root"),
]


@dataclass
class Shop:
    hosts: list[Host]
    generated: Path
    client: Client

    def generate(self, *options):
        words = ["machines", "create", *MACHINES, "--shop-address", SHOP, "--output", str(self.generated), *options]
        done = CliRunner().invoke(main, words)
        assert done.exit_code == 0, done.output

    def copy_folder(self, host):
        shutil.copytree(self.generated / host.address, host.folder, dirs_exist_ok=True)
        with (host.folder / ".env").open("a") as settings:
            settings.write(DRILL_SETTINGS)

    def erase(self):
        """Leave the machines switched on, with nothing installed."""
        shutil.rmtree(self.generated, ignore_errors=True)
        for host in self.hosts:  # not in other threads, because a machine dies with the thread that switched it on
            save_log(host, "erased")
            host.lose_disk()
            host.power_on()

    def on_each(self, action):
        with ThreadPoolExecutor() as pool:
            list(pool.map(action, self.hosts))

    def wait_until_whole(self):
        for host in self.hosts:
            trusted = ssl.create_default_context(cafile=host.folder / "private/proxy/stores.crt")
            store = replace(self.client, address=host.address, port=5000, tls=trusted)
            assert eventually(store.is_ready, START_S), store.send("GET", "/health")
            store.order(store.new_product())
        until(lambda: sum(host.has(SHOP) for host in self.hosts) == 1, "one machine has the shop's address")

    def move_address_to(self, host):
        others = [other for other in self.hosts if other is not host]
        until(lambda: can_sell(host), "keepalived counts the machine as healthy")
        if not host.has(SHOP):
            for verb in ("stop", "start"):
                for other in others:
                    other.compose(f"{verb} floating-address")
                until(lambda: host.has(SHOP))
        until(lambda: all(map(can_sell, others)))

    @contextmanager
    def selling(self, title, **options):
        with Sales(self.client, **options).running() as sales:
            yield sales
            sales.wait_for(10)
        times_s = sales.durations_s
        print(f"\n{title}: {len(times_s)} orders, median {median(times_s):.2f} s, slowest {max(times_s):.2f} s")  # noqa: T201
        sales.check(self.client)


def install(host):
    """Give a machine what a clone and a build would."""
    ignored = shutil.ignore_patterns("wheels", ".env", "private", "backups")
    shutil.copytree(ROOT / "compose", host.folder.parent, ignore=ignored, dirs_exist_ok=True)
    host.run("docker", "load", "--input", IMAGES)


def can_sell(host):
    log = host.compose("logs floating-address").rpartition("Starting Keepalived")[2]
    return log.rpartition("VRRP_Script(can_sell) ")[2].startswith("succeeded")


@contextmanager
def empty_machines():
    """Yield a shop whose machines are switched on, and have nothing installed."""
    if not os.environ.get("REUSE_IMAGES"):
        subprocess.run(["bash", ROOT / ".ci" / "run", "machine-images"], check=True)
    with ExitStack() as stack:
        work = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="machines-")))
        network = stack.enter_context(closing(Network(CLIENTS)))
        hosts = [Host(network, address, work / address) for address in MACHINES]
        for host in hosts:
            stack.callback(host.lose_disk)
            host.power_on()
            stack.callback(save_log, host)
        yield Shop(hosts, work / "generated", Client(SHOP, 443, new_socket=network.socket))


def save_log(host, name="machine"):
    IMAGES.with_name(f"{name}-{host.address}.log").write_text(host.compose("logs --timestamps", check=False))
