"""A shop on three machines, by the commands of docs/how-to/three-machines.md. Needs root.

`make drill DRILLS=machines ARGS=-s` prints how long orders took. With REUSE_IMAGES=1, it does not build the images
again. The machines share one `shop`, and each test leaves it whole.
"""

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
from tests.support.hosts import Host, Network
from tests.support.operators import ROOT
from tests.support.sellers import Client, Sales
from tests.support.waiting import eventually, until

CLIENTS, SHOP = "192.0.2.10", "192.0.2.20"
MACHINES = ("192.0.2.21", "192.0.2.22", "192.0.2.23")
IMAGES = ROOT / ".lab" / "ci" / "machine-images.tar"
DRILL_SETTINGS = """\
MACHINE_IMAGE=store-manager-drill-machine
CASSANDRA_IMAGE=store-manager-drill-cassandra
PROXY_IMAGE=store-manager-drill-proxy
HTTP_WORKERS=1
"""
UP = "up --detach --no-build"
START_S = 600

pytestmark = [pytest.mark.timeout(2400), pytest.mark.skipif(os.geteuid() != 0, reason="namespaces need root")]


@dataclass
class Shop:
    hosts: list[Host]
    generated: Path
    client: Client

    def install(self, host):
        ignored = shutil.ignore_patterns("wheels", ".env", "private", "backups")
        shutil.copytree(ROOT / "compose", host.folder.parent, ignore=ignored, dirs_exist_ok=True)
        shutil.copytree(self.generated / host.address, host.folder, dirs_exist_ok=True)
        with (host.folder / ".env").open("a") as settings:
            settings.write(DRILL_SETTINGS)
        host.run("docker", "load", "--input", IMAGES)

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


def can_sell(host):
    log = host.compose("logs floating-address").rpartition("Starting Keepalived")[2]
    return log.rpartition("VRRP_Script(can_sell) ")[2].startswith("succeeded")


@pytest.fixture(scope="module")
def shop():
    if not os.environ.get("REUSE_IMAGES"):
        subprocess.run(["bash", ROOT / ".ci" / "run", "machine-images"], check=True)
    with ExitStack() as stack:
        work = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="machines-")))
        network = stack.enter_context(closing(Network(CLIENTS)))
        generated = work / "generated"
        done = CliRunner().invoke(
            main, ["machines", "create", *MACHINES, "--shop-address", SHOP, "--output", generated]
        )
        assert done.exit_code == 0, done.output
        trusted = ssl.create_default_context(cafile=generated / MACHINES[0] / "private/proxy/root.crt")
        hosts = [Host(network, address, work / address) for address in MACHINES]
        shop = Shop(hosts, generated, Client(SHOP, 443, trusted, new_socket=network.socket))
        for host in hosts:
            stack.callback(host.lose_disk)
            host.power_on()
            stack.callback(save_log, host)
        shop.on_each(shop.install)
        shop.on_each(lambda host: host.compose(UP))
        shop.client.access_key = hosts[0].compose("run --rm -T --no-deps store keys create Marie --role owner").strip()
        shop.wait_until_whole()
        yield shop


def save_log(host):
    IMAGES.with_name(f"machine-{host.address}.log").write_text(host.compose("logs --timestamps", check=False))


def test_the_first_repair_runs_by_itself_and_nothing_is_wrong(shop):
    assert eventually(lambda: "full repair is complete" in shop.hosts[0].compose("logs repairs"), START_S)
    eventually(lambda: not shop.client.call("GET", "/health")[1]["reasons"])
    assert shop.client.call("GET", "/health")[1]["reasons"] == []


def test_the_default_password_is_refused(shop):
    default = "-e CASSANDRA_USERNAME=cassandra -e CASSANDRA_PASSWORD=cassandra -e CASSANDRA_PASSWORD_FILE="
    with pytest.raises(AssertionError, match="refuses the user or password"):
        shop.hosts[0].compose(f"exec -T {default} store store-manager cluster status")


@pytest.mark.parametrize(("port", "identity"), [(7000, None), (7000, "store/store.pem"), (9042, None)])
def test_a_node_refuses_a_caller_without_the_right_certificate(shop, port, identity):
    host = shop.hosts[0]
    tls = ssl.create_default_context(cafile=host.folder / "private/store/nodes.crt")
    tls.maximum_version = ssl.TLSVersion.TLSv1_2  # with 1.3, the refusal would come after the handshake
    if identity:
        tls.load_cert_chain(host.folder / "private" / identity)
    with tls.wrap_socket(host.network.socket(), server_hostname=host.address) as caller:
        caller.settimeout(30)
        with pytest.raises(ssl.SSLError, match="ALERT"):
            caller.connect((host.address, port))


def test_a_stopped_store_costs_no_request_and_a_stopped_proxy_gives_up_the_address(shop):
    host = next(host for host in shop.hosts if host.has(SHOP))
    host.compose("stop store")
    assert [shop.client.send("GET", "/products")[0] for _ in range(40)] == [200] * 40
    with shop.selling("proxy stopped"):
        host.compose("stop proxy")
    host.compose(UP)
    shop.wait_until_whole()


@pytest.mark.parametrize(
    ("fail", "recover"), [(Host.power_off, Host.power_on), (Host.cut_off, Host.reconnect)], ids=["killed", "cut"]
)
@pytest.mark.parametrize("number", range(3))
def test_tills_sell_on_when_the_machine_with_the_address_fails(shop, number, fail, recover):
    host = shop.hosts[number]
    shop.move_address_to(host)
    with shop.selling(f"{host.address} {fail.__name__}") as sales:
        assert host.has(SHOP)
        fail(host)
        sales.wait_for(60)
    with shop.selling(f"{host.address} {recover.__name__}", pause_s=1):
        recover(host)
        shop.wait_until_whole()
    sales.check(shop.client)


def test_an_empty_machine_replaces_a_dead_one(shop):
    dead, survivor, other = shop.hosts
    with shop.selling("replacement", pause_s=2) as sales:
        dead.lose_disk()
        dead.power_on()
        shop.install(dead)
        until(lambda: "is now DOWN" in survivor.compose("logs cassandra").rpartition("is now UP")[2])
        survivor.compose("exec -T store store-manager machines repair --survivors")
        dead.compose("-f compose.yml -f replace.yml run --rm -T repairs machines repair")
        dead.compose(UP)
        shop.wait_until_whole()
    other.cut_off()  # now every quorum needs the new node
    sales.check(shop.client)
    other.reconnect()
    shop.wait_until_whole()


def test_the_audit_finds_nothing_wrong(shop):
    shop.hosts[1].compose("exec -T store store-manager audit")
