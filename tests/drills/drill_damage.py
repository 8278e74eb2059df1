"""Damages each kind of file of a small shop of `setup`: `make drill DRILLS=damage ARGS=-s`.

Each trial must end with all data, or with a message that says what to do. A trial runs only the checks that come before
a start. The damage that they let pass stays, and the real store then starts on all of it at once.
"""

import os
import shutil
import subprocess
import sys
from collections import Counter
from contextlib import chdir, contextmanager, suppress
from random import Random

import pytest
import requests

from store_manager.errors import StoreError
from store_manager.hosting.network import shop_certificates
from store_manager.hosting.node import lifecycle
from store_manager.hosting.node.clusters import LocalCluster
from store_manager.hosting.run import local_nodes
from store_manager.maintenance.node_files.file_checksums import Inventory
from store_manager.settings import load
from tests.support.database import java_options
from tests.support.hosting import damages, run_shops
from tests.support.hosting.cluster_commands import ROOT, SCRIPT
from tests.support.hosting.nodes import talk_to
from tests.support.hosting.sheets import encrypt_for_sheet
from tests.support.waiting import eventually

NETWORK, SEED = "127.0.94", os.environ.get("SEED", "1")
NODE = ".lab/store-1/node1"
TABLES = ("store_manager/orders", "store_manager/stocks", "system_schema/columns", "system/local")
PARTS = ("Data", "Index", "Statistics", "CompressionInfo", "Filter", "Summary", "Digest", "TOC")
FOLDERS = (".lab/store-1", NODE, f"{NODE}/data", f"{NODE}/commitlog", *(f"{NODE}/data/{table}-*" for table in TABLES))
FILES = (
    *(f"{NODE}/data/{table}-*/*-{part}.*" for table in TABLES for part in PARTS),
    *(f".lab/certificates/*/{name}" for name in ("root.crt", "root.key", "server.pem")),
    ".lab/store-1/cluster.json",
    *(f"{NODE}/{name}" for name in ("conf/cassandra.yaml", "process.json", "logs/system.log", "inventory")),
)
pytestmark = pytest.mark.timeout(3600)


def copy(source, target):
    if target.exists():
        damages.lose(target)
    subprocess.run(["cp", "-a", source, target], check=True)


class Shop(run_shops.Shop):
    def __init__(self, base):
        quick = " ".join([*java_options.NO_MBEANS, "-XX:TieredStopAtLevel=1"])
        super().__init__(base / "shop", NETWORK, {"JDK_JAVA_OPTIONS": quick, "HTTP_WORKERS": "1"})
        self.base, self.node, self.orders, self.key = base, self.folder / NODE, [], ""
        (self.folder / ".env").write_text(f"CASSANDRA_HOSTS={NETWORK}.1\n")
        del self.options["env"]["CASSANDRA_HOSTS"]
        (base / "backups").mkdir()
        self.must("setup", "--yes", "--no-autostart", "--address", "127.0.0.1", "--backup-to", base / "backups")
        encrypt_for_sheet(self.folder)
        copy(self.find(".lab/certificates/*/root.crt"), base / "root.crt")

    def must(self, *arguments):
        status, printed = self.type(*arguments)
        assert status == 0, printed
        return printed

    def find(self, pattern):
        return max(self.folder.glob(pattern), key=lambda path: path.stat().st_size)

    def call(self, method, path, body=None):
        headers = {"Authorization": f"Bearer {self.key}"} if self.key else {}
        with suppress(requests.RequestException):
            url = f"https://127.0.0.1:{self.port}{path}"
            return requests.request(method, url, json=body, headers=headers, verify=self.base / "root.crt", timeout=60)

    def get(self, path):
        return self.call("GET", path)

    @contextmanager
    def until_it_says(self, words="The store is ready"):
        command = [sys.executable, "-c", SCRIPT, "run", "--die-with-parent"]
        with self.log.open("w") as log, subprocess.Popen(command, stdout=log, stderr=log, **self.options) as process:
            try:
                self.await_words(words)
                yield process
            finally:
                process.terminate()

    def await_words(self, words):
        eventually(lambda: any(one in self.log.read_text() for one in (words, "Error: ")), 600)
        assert words in self.log.read_text()

    def sell_one(self):
        sale = {"items": [{"product_id": self.product, "quantity": 1}], "payments": [{"method": "CASH"}]}
        response = self.call("POST", "/sales", sale)
        assert response.ok, response.text
        self.orders.append(response.json()["order_id"])

    def assert_whole(self, sales):
        assert all(self.get(f"/orders/{order}") for order in self.orders[:sales])
        assert len(self.get("/orders").json()["orders"]) == sales
        assert self.get(f"/stocks/{self.product}").json()["quantity"] == self.units - sales

    def go_back(self, state):
        copy(self.base / state, self.folder)

    def check(self):
        """Return what the checks before a start refuse, if anything."""
        with chdir(self.folder):
            try:
                shop_certificates.renew(load())
                local_nodes.require_same_shop(load(), 1)
                Inventory(self.node).check_before_start()
            except StoreError as error:
                return error.message
        return None


@pytest.fixture(scope="module")
def shop(tmp_path_factory):
    """A shop with two copies: `stopped` has five sales, as the backup has, and `killed` has six."""
    shop = Shop(tmp_path_factory.mktemp("damage"))
    with shop.until_it_says():
        shop.must("sample")
        printed = shop.must("keys", "create", "drill", "--role", "owner")
        shop.key = next(word for word in printed.split() if word.startswith("smk_"))
        assert eventually(lambda: shop.get("/products"))
        shop.product = shop.get("/products?sku=CABLE-C").json()["products"][0]["product_id"]
        shop.units = shop.get(f"/stocks/{shop.product}").json()["quantity"]
        for _ in range(5):
            shop.sell_one()
        shop.must("backup")
    copy(shop.folder, shop.base / "stopped")
    with shop.until_it_says() as process:
        shop.sell_one()
        assert eventually(lambda: '"is_settled": true' in (shop.node / "inventory").read_text())
        process.kill()
    cluster = LocalCluster.load(shop.folder / ".lab", "store-1")
    lifecycle.wait_until_ports_free(cluster.node(1))
    assert eventually(lambda: shop.get("/livez") is None, 60)
    copy(shop.folder, shop.base / "killed")
    return shop


@pytest.mark.parametrize("damage", damages.DAMAGES)
@pytest.mark.parametrize(("state", "sales"), [("killed", 6), ("stopped", 5)])
def test_each_kind_of_file_in_turn(shop, state, sales, damage, monkeypatch):
    monkeypatch.delenv("LAB_HOME", raising=False)
    shop.go_back(state)
    random, counts, sound = Random(f"{SEED} {state}"), Counter(), shop.base / "sound"
    patterns = [*(FOLDERS if damage in (damages.empty, damages.lose) else ()), *FILES]
    paths = [random.choice(sorted(shop.folder.glob(pattern))) for pattern in patterns]
    for path in filter(os.path.exists, [*sorted((shop.node / "commitlog").iterdir()), *paths]):
        copy(path, sound)
        damage(path, random)
        if message := shop.check():
            assert "`store-manager setup" in message
            copy(sound, path)
            (shop.node / "damaged").unlink(missing_ok=True)
            assert shop.check() is None
        counts["refused" if message else "all data"] += 1
    with shop.until_it_says():
        shop.assert_whole(sales)
    print(f"\n{state}, {damage.__name__}: {dict(counts)}")  # noqa: T201


@pytest.mark.parametrize("damage", damages.DAMAGES)
def test_damaged_settings_never_start_an_empty_shop(shop, damage, monkeypatch, capsys):
    shop.go_back("stopped")
    monkeypatch.delenv("LAB_HOME", raising=False)
    monkeypatch.chdir(shop.folder)
    path, random = shop.folder / ".env", Random(SEED)
    sound = f"{path.read_text()}CASSANDRA_KEYSPACE=store_manager\n"
    for _ in range(50 if damage in (damages.flip, damages.cut) else 1):
        path.write_text(sound)
        damage(path, random)
        with suppress(StoreError):
            local_nodes.require_same_shop(settings := load(), 1)
            assert settings.cassandra_keyspace == "store_manager"
            assert settings.store_address or "Run `store-manager setup` again" in capsys.readouterr().err


def test_after_a_power_cut_the_store_starts_with_every_sale(shop):
    shop.go_back("killed")
    damages.cut_power(shop.node)
    for name in ("../cluster.json", "conf/cassandra.yaml"):
        damages.empty(shop.node / name)
    with shop.until_it_says():
        shop.assert_whole(6)


def test_damage_while_the_store_runs_stops_the_backup_and_the_store(shop):
    shop.go_back("stopped")
    with shop.until_it_says():
        before = sorted((shop.base / "backups").iterdir())
        damages.overwrite(shop.find(f"{NODE}/data/store_manager/orders-*/*-Index.db"), 4, b"damage")
        assert shop.type("backup")[0] == 1
        shop.await_words("Index.db has changed")
        assert not shop.get("/readyz")
        assert sorted((shop.base / "backups").iterdir()) == before


def test_damage_that_cassandra_finds_stops_the_store(shop):
    shop.go_back("stopped")
    with shop.until_it_says():
        damages.overwrite(shop.find(f"{NODE}/data/store_manager/orders-*/*-Data.db"), 20, b"damage")
        assert not shop.get("/orders")
        shop.await_words("Data.db has changed")


def test_the_advice_brings_the_shop_back_and_keeps_the_damaged_folder(shop):
    shop.go_back("killed")
    damages.flip(shop.find(f"{NODE}/data/store_manager/orders-*/*-Statistics.db"), Random(SEED))
    before = {path.relative_to(shop.node) for path in shop.node.rglob("*")}
    with shop.until_it_says("store-manager setup --restore"):
        assert eventually(lambda: shop.get("/livez"), 120)
        assert "DATA_DAMAGED" in shop.get("/health").text
    for pattern in (".lab/store-1/cluster.json", ".lab/certificates/*/root.crt"):
        damages.empty(shop.find(pattern))
    shutil.copytree(shop.base / "backups", place := shop.base / "copied")
    shop.must("setup", "--yes", "--no-autostart", "--restore", place, "--key", "restore-sheet.txt", "--keep-keys")
    kept = shop.find(".lab/store-1.until-*/node1")
    assert {path.relative_to(kept) for path in kept.rglob("*")} >= before
    with shop.until_it_says():
        shop.assert_whole(5)


def test_a_crash_at_any_moment_raises_no_false_alarm(tmp_path):
    """Freezes a node amid compactions and schema changes, and checks a copy of its files with an older inventory."""
    cluster = LocalCluster(tmp_path, 1, network=NETWORK, owned=True, jar_directory=ROOT / ".lab" / "jars")
    node, random = cluster.node(1), Random(SEED)
    with java_options.given(*java_options.NO_MBEANS):
        cluster.up()
    insert = "INSERT INTO shop.t (key) VALUES (1)"
    steps = "CREATE TABLE shop.t (key int PRIMARY KEY)", insert, "ALTER TABLE shop.t ADD a int", "TRUNCATE shop.t"
    try:
        with talk_to(node.address) as session:
            session.execute("CREATE KEYSPACE shop WITH replication={'class':'SimpleStrategy','replication_factor':1}")
            for statement in (*steps, insert, "DROP TABLE shop.t") * 10:
                running = session.execute_async(statement, timeout=120)
                for _ in range(3):
                    cluster.process(node).suspend()
                    Inventory(node.directory).check_indexes()
                    copy(node.directory, tmp_path / "crashed")
                    cluster.process(node).resume()
                    Inventory(tmp_path / "crashed").check_before_start()
                    if random.random() < 0.3:
                        cluster.check_files()
                running.result()
    finally:
        cluster.down()
    Inventory(node.directory).check_before_start()


def test_a_release_that_keeps_no_inventory_may_have_run_the_shop(shop):
    shop.go_back("killed")
    copy(shop.base / "stopped" / NODE / "inventory", shop.node / "inventory")
    Inventory(shop.node).check_before_start()
    damages.lose(shop.node / "inventory")
    Inventory(shop.node).check_before_start()
