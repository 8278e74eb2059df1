"""What only the code of a release can show about its upgrade: `make drill DRILLS=releases`.

It needs the history of the repository. The stores and backups of all releases are in `tests/support/formats`.
"""

import json
import re
import shutil
import socket
import subprocess
import sys
from contextlib import ExitStack, closing, contextmanager
from dataclasses import replace
from pathlib import Path
from urllib.request import ProxyHandler, Request, build_opener

import pytest

from benchmarks import checkouts
from store_manager import readiness
from store_manager.app import create_app
from store_manager.database.connections import connect
from store_manager.maintenance.backups import dated_backups
from store_manager.models import Product
from store_manager.services.system import upgrades
from tests.support import backups, unfinished_shop
from tests.support.audits import find_wrong
from tests.support.database.cassandra_fixtures import Place, lab_cluster, settings_for
from tests.support.database.keyspaces import forget_buckets
from tests.support.effect_operations import assert_documented
from tests.support.formats.old_servers import ROOT, check_out, environment_of
from tests.support.formats.releases import COMMITS
from tests.support.hosting.grown_shop import Computer, opened
from tests.support.stateful import books
from tests.support.waiting import until

PREVIOUS = "1.5.0"
NETWORK = "127.0.66"
COMMAND = "from store_manager.cli import main; main()"
FILL = (ROOT / "tests/support/released_store.py").read_text()
REPAIR_WITHOUT_GRACE = """
import json
from store_manager import logs, settings
from store_manager.database.connections import connect
from tests.support.audits import find_wrong

logs.configure("ERROR", "console")
database = connect(settings.load())
found = find_wrong()
for finding in found:
    finding.repair()
print(json.dumps([[finding.what for finding in findings] for findings in (found, find_wrong())]))
database.close()
"""
"""It prints the findings before and after their repair. The command would take them for requests in flight."""


def run_python(checkout, settings, code, *arguments, status=0):
    """Run code with the package of this checkout. Return its output, or its errors if it is expected to fail."""
    done = subprocess.run(
        [sys.executable, "-c", code, *arguments],
        cwd=checkout,
        env=environment_of(settings),
        capture_output=True,
        text=True,
        check=False,
    )
    assert done.returncode == status, done.stdout + done.stderr
    return done.stderr if status else done.stdout


@contextmanager
def new_server(settings):
    """Yield a client of today's code, and drop the keyspace afterwards."""
    forget_buckets()
    with closing(connect(settings)) as database:
        try:
            yield create_app(settings, database).test_client()
        finally:
            database.raw.execute(f"DROP KEYSPACE {settings.cassandra_keyspace}", timeout=300)


@contextmanager
def server_of(checkout, settings):
    """Serve with the code of a checkout, and yield a function that sends it a request."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        settings = replace(settings, http_port=free.getsockname()[1])

    def call(verb, path, **body):
        data = json.dumps(body).encode() if body else None
        request = Request(settings.http_url + path, data, {"Content-Type": "application/json"}, method=verb)
        with build_opener(ProxyHandler({})).open(request) as response:
            return json.load(response)

    environment = environment_of(settings) | {"HTTP_PORT": str(settings.http_port)}
    with subprocess.Popen([sys.executable, "-c", COMMAND, "serve"], cwd=checkout, env=environment) as process:
        try:
            until(lambda: readiness.is_ready(settings, 5), "the server to be ready")
            yield call
        finally:
            process.terminate()


def fill_shop(release, checkout, cassandra, replicas=1):
    """Check a release out. Return the settings of a store that it has made, and what that store shows."""
    check_out(release, checkout)
    settings = settings_for(cassandra, replicas)
    run_python(checkout, settings, COMMAND, "schema", "sync")
    return settings, json.loads(run_python(checkout, settings, FILL))


def narrowed(now, before):
    """Return a response without the fields that were added since an earlier one."""
    if isinstance(now, dict) and isinstance(before, dict):
        return {name: narrowed(now[name], before[name]) for name in before if name in now}
    if isinstance(now, list) and isinstance(before, list) and len(now) == len(before):
        return list(map(narrowed, now, before, strict=False))
    return now


def assert_whole(client, shown):
    assert {path: narrowed(client.get(path).json, before) for path, before in shown.items()} == shown
    for path in shown:
        assert_documented(client.get(path))
    assert list(client.get("/products?sku=SHIRT").json["products"][0]["options"]) == ["Size", "Colour"]
    assert client.get("/products/scan?code=2100042003330").json["quantity"] == 333
    assert columns_of("BRIE", "cost", "unit", "barcodes") == [20, "g", ["B2", "A1"]]
    assert columns_of("PLAIN", "cost", "tracked") == [None, True]
    brie = client.get("/products?sku=BRIE").json["products"][0]["product_id"]
    assert books.judge(lambda path: client.get(path).json, brie)["closing"] == 9334
    assert find_wrong() == []


def columns_of(sku, *names):
    return next(values for found, *values in Product.objects.values_list("sku", *names) if found == sku)


def assert_both_change_products(old, new, shown):
    """Each side reads and changes the details that the other has written."""
    brie, _, repair, *_ = shown
    old("PATCH", brie, cost="21.00", barcodes=["C3"])
    assert new.patch(brie, json={"supplier": "Brie Ltd"}).json["cost"] == "21.00"
    assert old("PATCH", brie, cost="22.00")["supplier"] == "Brie Ltd"
    assert new.patch(repair, json={"open_price": False, "tracked": True}).status_code == 200
    assert old("PATCH", repair, name="Mending")["open_price"] is False

    oil = old("POST", "/products", sku="Oil", name="Oil", price=9, unit="ml", cost=5, barcodes=["D4"])
    tea = {"sku": "Tea", "name": "Tea", "price": 9, "unit": "g", "cost": 4, "barcodes": ["E5"], "tracked": False}
    tea = new.post("/products", json=tea).json
    oil_path, tea_path = (f"/products/{product['product_id']}" for product in (oil, tea))
    assert new.patch(oil_path, json={"supplier": "Oil Ltd"}).status_code == 200
    old("PATCH", tea_path, supplier="Tea Ltd")

    details = ("unit", "cost", "barcodes", "tracked", "supplier")
    assert columns_of("BRIE", *details) == ["g", 22, ["C3"], True, "Brie Ltd"]
    assert columns_of("Oil", *details) == ["ml", 5, ["D4"], True, "Oil Ltd"]
    assert columns_of("Tea", *details) == ["g", 4, ["E5"], False, "Tea Ltd"]
    for path in (brie, repair, oil_path, tea_path, "/products?sku=Tea", "/products?search=oil"):
        found = old("GET", path)
        assert narrowed(new.get(path).json, found) == found


def test_the_previous_release_works_beside_a_new_server_and_after_a_rollback(cassandra, tmp_path):
    settings, shown = fill_shop(PREVIOUS, tmp_path, cassandra)
    _, shirt, *_ = shown
    sale = {"items": [{"product_id": shown[shirt]["product_id"], "quantity": 1}], "payments": [{"method": "CARD"}]}
    with ExitStack() as old_servers:
        old = old_servers.enter_context(server_of(tmp_path, settings))
        run_python(ROOT, settings, COMMAND, "schema", "sync")
        with new_server(settings) as new:
            assert not upgrades.read()
            assert_whole(new, shown)
            assert_both_change_products(old, new, shown)
            assert new.post("/suppliers", json={"name": "New Ltd"}).status_code == 201
            sold = [new.post("/sales", json=sale).json, old("POST", "/sales", **sale)]

            old_servers.close()
            old = old_servers.enter_context(server_of(tmp_path, settings))  # the way back
            old("POST", "/suppliers", name="Old Ltd")
            assert {"New Ltd", "Old Ltd"} <= {one["name"] for one in old("GET", "/suppliers")["suppliers"]}
            for path in (f"/orders/{order['order_id']}" for order in sold):
                assert (found := old("GET", path)) == narrowed(new.get(path).json, found)
            # As the manual says, 1.5.0 misses the claim of a SKU as it was typed. Its nightly audit repairs that.
            assert json.loads(run_python(tmp_path, settings, REPAIR_WITHOUT_GRACE)) == [["Tea is not claimed"], []]

            old_servers.close()
            run_python(ROOT, settings, COMMAND, "audit", "--finish-upgrade")
            assert upgrades.read()
            assert find_wrong() == []
            run_python(ROOT, settings, COMMAND, "backup", str(tmp_path / "new.backup"))
            empty = replace(settings, cassandra_keyspace=f"{settings.cassandra_keyspace}_empty")
            refusal = run_python(tmp_path, empty, COMMAND, "restore", "new.backup", "--yes", status=1)
            assert upgrades.MIGRATION in refusal


@pytest.mark.timeout(1800)
def test_the_previous_release_restores_a_backup_from_before_the_upgrade_is_finished(cassandra, tmp_path):
    settings, _ = fill_shop(PREVIOUS, tmp_path, cassandra)
    run_python(ROOT, settings, COMMAND, "schema", "sync")
    with new_server(settings) as client:
        unfinished_shop.send_every_field(client)
        shown = unfinished_shop.fill(client) | unfinished_shop.move_goods(client)
        backups.run(settings, "backup", tmp_path / "new.backup")

    restored = settings_for(cassandra, replicas=1)
    assert " 0 wrong" in run_python(tmp_path, restored, COMMAND, "restore", "new.backup", "--yes", "--keep-keys")
    run_python(tmp_path, restored, COMMAND, "schema", "sync")  # as its `run` does
    assert json.loads(run_python(tmp_path, restored, REPAIR_WITHOUT_GRACE)) == [[], []]
    run_python(ROOT, restored, COMMAND, "schema", "sync")  # the second attempt to upgrade
    with new_server(restored) as client:
        assert {path: client.get(path).json for path in shown} == shown
        assert find_wrong() == []
        stocks = [stock for stock in shown.values() if stock.get("quantity") and "reserved" in stock]
        with server_of(tmp_path, restored) as old:
            for stock in stocks:
                items = [{"product_id": stock["product_id"], "quantity": 1}]
                old("POST", "/sales", items=items, payments=[{"method": "CARD"}])
                assert client.get(f"/stocks/{stock['product_id']}").json["quantity"] == stock["quantity"] - 1
        assert json.loads(run_python(tmp_path, restored, REPAIR_WITHOUT_GRACE)) == [[], []]
        assert find_wrong() == []


@pytest.mark.timeout(1800)
@pytest.mark.parametrize("release", ["1.2.0", "1.3.0", "1.4.0", PREVIOUS])
def test_a_shop_that_a_release_set_up_is_upgraded_and_its_increments_are_restored(release, cassandra, tmp_path):
    machine = Computer(tmp_path / "shop", "127.0.67.1", source=checkouts.find(COMMITS[release]))
    disk = tmp_path / "disk"
    (machine.folder / ".env").write_text(f"CASSANDRA_HOSTS={machine.address}\nBACKUP_INCREMENTS=always\n")
    disk.mkdir()

    def sell():
        sale = shop.call("POST", "/sales", {"items": [tea | {"quantity": 1}], "payments": [{"method": "CASH"}]})
        return f"/orders/{sale['order_id']}"

    def save_increment():
        return dated_backups.number_of(Path(re.search(r"(\S+): .* verified", machine.type("backup"))[1]).name) > 0

    with opened(machine) as shop:
        shop.set_up("--backup-to", disk)
        sheet = (machine.folder / "restore-sheet.txt").rename(tmp_path / "sheet.txt")
        shop.create_key(machine)
        tea = {"product_id": shop.call("POST", "/products", {"sku": "TEA", "name": "Tea", "price": 2})["product_id"]}
        shop.call("POST", "/stocks", tea | {"quantity": 9})
        paths = [f"/stocks/{tea['product_id']}", sell()]
        shop.wait(save_increment, "the feed has a position, which an increment needs")
        paths.append(sell())
        assert save_increment()
        shop.call("POST", f"{paths[1]}/returns", {"items": [tea | {"quantity": 1}]})
        assert save_increment()
        shown = {path: shop.call("GET", path) for path in paths}
        machine.stop()
        shutil.copytree(disk, tmp_path / "old")

        machine.source = ROOT
        machine.start()
        shop.await_store(machine)
        assert {path: narrowed(shop.call("GET", path), before) for path, before in shown.items()} == shown
        sell()
        assert not save_increment()
        shop.require_clean_audit(machine)

    settings = settings_for(cassandra, replicas=1)
    run_python(ROOT, settings, COMMAND, "restore", str(tmp_path / "old"), "--key", str(sheet), "--keep-keys", "--yes")
    with new_server(settings) as client:
        headers = {"Authorization": f"Bearer {shop.key}"}
        assert {path: narrowed(client.get(path, headers=headers).json, old) for path, old in shown.items()} == shown
        assert find_wrong() == []


@pytest.mark.timeout(1800)
def test_three_nodes_start_again_after_an_upgrade_from_version_1_0_and_a_kill(tmp_path):
    """The upgrade adds columns to `products`, which can damage a node so that it fails only at its next start."""
    with lab_cluster("drill-releases", 3, NETWORK) as cluster:
        settings, shown = fill_shop("1.0.0", tmp_path, Place(tuple(cluster.addresses)), replicas=3)
        with server_of(tmp_path, settings) as old:
            assert {path: old("GET", path) for path in shown} == shown
        run_python(ROOT, settings, COMMAND, "schema", "sync", "--servers-stopped")
        run_python(ROOT, settings, COMMAND, "audit", "--finish-upgrade")
        with server_of(ROOT, settings) as new:
            oil = new("POST", "/products", sku="OIL", name="Oil", price=9, unit="ml", cost=5)

        for node in cluster.nodes:
            cluster.kill(node.number)
        cluster.up()

        with new_server(settings) as client:
            assert_whole(client, shown | {f"/products/{oil['product_id']}": oil})
