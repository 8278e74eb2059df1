"""The code of each released commit fills a store, and today's code upgrades it: `make drill DRILLS=releases`.

It needs the history of the repository.
"""

import json
import os
import shutil
import socket
import subprocess
import sys
from contextlib import ExitStack, closing, contextmanager
from dataclasses import replace
from decimal import Decimal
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
from tests.support.hosting.grown_shop import Computer, opened
from tests.support.increments import SECRET, Chain
from tests.support.stateful import books
from tests.support.waiting import until

RELEASES = ("7af6d83", "ad2872d", "1b4ecfe", "ee3c0178", "0146a8d1", "a6b444c3", "6ec018a6")
CLOSED_GATES = {
    "ee3c0178": upgrades.UPGRADES[1:],
    "0146a8d1": upgrades.UPGRADES[2:],
    "a6b444c3": upgrades.UPGRADES[3:],
    "6ec018a6": upgrades.UPGRADES[4:],
}
NETWORK = "127.0.66"
ROOT = Path(__file__).parents[2]
COMMAND = "from store_manager.cli import main; main()"
FILL = (ROOT / "tests/support/released_store.py").read_text()
SETTINGS = ("port", "keyspace", "replication_factor", "read_timeout_s", "write_timeout_s", "conditional_timeout_s")


def environment_of(settings):
    """Return an environment with only those settings that every release knows."""
    known = {f"CASSANDRA_{name.upper()}": str(getattr(settings, f"cassandra_{name}")) for name in SETTINGS}
    return os.environ | known | {"CASSANDRA_HOSTS": ",".join(settings.cassandra_hosts)}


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


def create_store(release, checkout, cassandra, replicas=1):
    """Check a release out, and return the settings of an empty store that it has made."""
    archive = subprocess.run(["git", "archive", release], cwd=ROOT, capture_output=True, check=True).stdout
    subprocess.run(["tar", "-x"], cwd=checkout, input=archive, check=True)
    settings = settings_for(cassandra, replicas)
    run_python(checkout, settings, COMMAND, "schema", "sync")
    return settings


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
def old_server(checkout, settings):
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
            until(lambda: readiness.is_ready(settings, 5), "the old server to be ready")
            yield call
        finally:
            process.terminate()


@pytest.fixture(params=RELEASES)
def upgraded(request, cassandra, tmp_path):
    """A client of the upgraded store, and the requests that the release answered."""
    settings = create_store(request.param, tmp_path, cassandra)
    sent = json.loads(run_python(tmp_path, settings, FILL))
    assert "Applied migration" in run_python(ROOT, settings, COMMAND, "schema", "sync")
    with new_server(settings) as client:
        yield client, sent


def fill_shop(release, checkout, cassandra, replicas=1):
    settings = create_store(release, checkout, cassandra, replicas)
    shown = json.loads(run_python(checkout, settings, FILL, "shop"))
    run_python(checkout, settings, COMMAND, "backup", "shop.backup")
    return checkout, settings, shown


@pytest.fixture(scope="module")
def old_shop(cassandra, tmp_path_factory):
    """A checkout of version 1.0.0 with a backup in it, the settings of its store, and what that store shows."""
    return fill_shop("1b4ecfe", tmp_path_factory.mktemp("release"), cassandra)


@pytest.fixture(scope="module", params=CLOSED_GATES)
def later_shop(request, cassandra, tmp_path_factory):
    """The same for each later release, and the gates that its upgrade closes."""
    return *fill_shop(request.param, tmp_path_factory.mktemp("release"), cassandra), CLOSED_GATES[request.param]


def narrowed(now, before):
    """Return a response without the fields that were added since an earlier one."""
    if isinstance(now, dict) and isinstance(before, dict):
        return {name: narrowed(now[name], before[name]) for name in before if name in now}
    if isinstance(now, list) and isinstance(before, list) and len(now) == len(before):
        return list(map(narrowed, now, before))
    return now


def assert_whole(client, shown, unfinished=upgrades.UPGRADES):
    assert {path: narrowed(client.get(path).json, before) for path, before in shown.items()} == shown
    for path in shown:
        assert_documented(client.get(path))
    assert list(client.get("/products?sku=SHIRT").json["products"][0]["options"]) == ["Size", "Colour"]
    assert client.get("/products/scan?code=2100042003330").json["quantity"] == 333
    assert columns_of("BRIE", "cost", "unit", "barcodes") == [20, "g", ["B2", "A1"]]
    assert columns_of("PLAIN", "cost", "tracked") == [None, True]
    upgrades.read()
    assert upgrades.list_unfinished() == list(unfinished)
    brie = client.get("/products?sku=BRIE").json["products"][0]["product_id"]
    assert books.judge(lambda path: client.get(path).json, brie)["closing"] == 9334
    assert find_wrong() == []


def columns_of(sku, *names):
    return next(values for found, *values in Product.objects.values_list("sku", *names) if found == sku)


def test_a_backup_of_version_1_0_is_restored_whole(old_shop, cassandra):
    checkout, _, shown = old_shop
    settings = settings_for(cassandra, replicas=1)
    run_python(ROOT, settings, COMMAND, "restore", str(checkout / "shop.backup"), "--yes")
    with new_server(settings) as client:
        assert_whole(client, shown)


def test_a_server_of_version_1_0_changes_products_beside_a_new_one(old_shop):
    checkout, settings, shown = old_shop
    brie, _, repair, *_ = shown
    layout = {"scale_label_layout": "VERIFIER_AND_FOUR_DIGITS"}
    with ExitStack() as old_servers:
        old = old_servers.enter_context(old_server(checkout, settings))
        run_python(ROOT, settings, COMMAND, "schema", "sync")
        with new_server(settings) as new:
            assert_whole(new, shown)
            assert new.patch("/shop", json=layout).json["code"] == "UPGRADE_UNFINISHED"

            old("PATCH", brie, cost="21.00", barcodes=["C3"])
            assert new.patch(brie, json={"supplier": "Brie Ltd"}).json["cost"] == "21.00"
            assert old("GET", brie) == narrowed(new.get(brie).json, shown[brie])
            assert old("PATCH", brie, cost="22.00")["supplier"] == "Brie Ltd"
            old("PATCH", repair, open_price=False, tracked=True)
            assert new.get(repair).json["open_price"] is False
            old("POST", "/products", sku="OIL", name="Oil", price=9, unit="ml")
            tea = new.post("/products", json={"sku": "TEA", "name": "Tea", "price": 9, "unit": "g"}).json
            assert old("GET", f"/products/{tea['product_id']}") == narrowed(tea, shown[brie])

            old_servers.close()
            run_python(ROOT, settings, COMMAND, "audit", "--finish-upgrade")
            assert columns_of("BRIE", "cost", "supplier", "barcodes") == [22, "Brie Ltd", ["C3"]]
            assert columns_of("REPAIR", "open_price", "tracked") == [False, True]
            assert columns_of("OIL", "unit", "price_per") == ["ml", 1000]
            assert new.patch("/shop", json=layout).status_code == 200
            assert upgrades.read()
            assert find_wrong() == []


def test_a_backup_of_a_later_release_is_restored_whole(later_shop, cassandra):
    checkout, _, shown, gates = later_shop
    settings = settings_for(cassandra, replicas=1)
    printed = run_python(ROOT, settings, COMMAND, "restore", str(checkout / "shop.backup"), "--yes")
    assert "audit --finish-upgrade" in printed
    with new_server(settings) as client:
        assert_whole(client, shown, gates)


def test_a_later_release_keeps_its_features_beside_a_new_server_and_after_a_rollback(later_shop):
    checkout, settings, shown, gates = later_shop
    _, shirt, *_ = shown
    sale = {"items": [{"product_id": shown[shirt]["product_id"], "quantity": 1}], "payments": [{"method": "CARD"}]}
    with ExitStack() as old_servers:
        old = old_servers.enter_context(old_server(checkout, settings))
        run_python(ROOT, settings, COMMAND, "schema", "sync")
        with new_server(settings) as new:
            assert_whole(new, shown, gates)
            assert new.post("/suppliers", json={"name": "New Ltd"}).status_code == 201
            sold = [new.post("/sales", json=sale).json, old("POST", "/sales", **sale)]

            old_servers.close()
            old = old_servers.enter_context(old_server(checkout, settings))  # the way back
            old("POST", "/suppliers", name="Old Ltd")
            assert {"New Ltd", "Old Ltd"} <= {one["name"] for one in old("GET", "/suppliers")["suppliers"]}
            for path in (f"/orders/{order['order_id']}" for order in sold):
                assert (found := old("GET", path)) == narrowed(new.get(path).json, found)

            old_servers.close()
            run_python(ROOT, settings, COMMAND, "audit", "--finish-upgrade")
            assert upgrades.read()
            assert find_wrong() == []
            run_python(ROOT, settings, COMMAND, "backup", str(checkout / "new.backup"))
            empty = replace(settings, cassandra_keyspace=f"{settings.cassandra_keyspace}_empty")
            refusal = run_python(checkout, empty, COMMAND, "restore", "new.backup", "--yes", status=1)
            assert gates[0].migration in refusal


@pytest.mark.timeout(1800)
@pytest.mark.parametrize("release", ["a6b444c3", "6ec018a6"])
def test_a_release_restores_a_backup_from_before_the_upgrade_is_finished(release, cassandra, tmp_path):
    checkout, settings, _ = fill_shop(release, tmp_path, cassandra)
    run_python(ROOT, settings, COMMAND, "schema", "sync")
    with new_server(settings) as client:
        unfinished_shop.send_every_field(client)
        shown = unfinished_shop.fill(client)
        backups.run(settings, "backup", checkout / "new.backup")

    restored = settings_for(cassandra, replicas=1)
    assert " 0 wrong" in run_python(checkout, restored, COMMAND, "restore", "new.backup", "--yes", "--keep-keys")
    run_python(checkout, restored, COMMAND, "schema", "sync")  # as its `run` does
    run_python(ROOT, restored, COMMAND, "schema", "sync")  # the second attempt to upgrade
    with new_server(restored) as client:
        assert {path: client.get(path).json for path in shown} == shown
        assert find_wrong() == []


def test_increments_follow_version_1_1_which_takes_none_for_a_full_backup(cassandra, tmp_path):
    settings = create_store("ee3c0178", tmp_path, cassandra)
    run_python(ROOT, settings, COMMAND, "schema", "sync")
    (folder := tmp_path / "backups").mkdir()
    (tmp_path / "key").write_text(SECRET)
    forget_buckets()
    with closing(connect(settings)) as database:
        chain = Chain(database, settings, folder)
        chain.save()
        run_python(tmp_path, settings, FILL, "shop")
        assert chain.compare() == {}
        database.raw.execute(f"DROP KEYSPACE {settings.cassandra_keyspace}", timeout=300)
    restore = (tmp_path, settings, COMMAND, "restore", "--key", "key", "--yes")
    assert "needs a later release" in run_python(*restore, chain.saved.address, status=1)
    assert upgrades.TO_1_2.migration in run_python(*restore, str(folder), status=1)


@pytest.mark.timeout(1800)
@pytest.mark.parametrize("release", ["0146a8d1", "a6b444c3", "6ec018a6"])
def test_a_shop_that_a_release_set_up_is_upgraded_and_its_increments_are_restored(release, cassandra, tmp_path):
    machine, disk = Computer(tmp_path / "shop", "127.0.67.1", source=checkouts.find(release)), tmp_path / "disk"
    (machine.folder / ".env").write_text(f"CASSANDRA_HOSTS={machine.address}\nBACKUP_INCREMENTS=always\n")
    disk.mkdir()

    def sell():
        sale = shop.call("POST", "/sales", {"items": [tea | {"quantity": 1}], "payments": [{"method": "CASH"}]})
        return f"/orders/{sale['order_id']}"

    def save_increment():
        return dated_backups.number_of(Path(machine.type("backup").partition(": ")[0]).name) > 0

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
        checkout, settings, shown = fill_shop("1b4ecfe", tmp_path, Place(tuple(cluster.addresses)), replicas=3)
        with old_server(checkout, settings) as old:
            assert {path: old("GET", path) for path in shown} == shown
        run_python(ROOT, settings, COMMAND, "schema", "sync", "--servers-stopped")
        run_python(ROOT, settings, COMMAND, "audit", "--finish-upgrade")
        sent = json.loads(run_python(ROOT, settings, FILL))

        for node in cluster.nodes:
            cluster.kill(node.number)
        cluster.up()

        with new_server(settings) as client:
            assert_whole(client, shown, unfinished=())
            for name, one in sent.items():
                assert client.post(**one["request"]).headers.get("Idempotency-Replayed") == "true", name


def test_the_data_and_keys_of_a_release_work_after_the_upgrade(upgraded):
    client, sent = upgraded
    product_id, returned = sent["product"]["response"]["product_id"], int("return" in sent)

    def call(verb, path, **body):
        response = client.open(path, method=verb, json=body or None)
        assert response.status_code in (200, 201), response.text
        return response.json

    def on(name, verb, suffix="", **body):
        return call(verb, f"/orders/{sent[name]['response']['order_id']}{suffix}", **body)

    def units(quantity):
        return [{"product_id": product_id, "quantity": quantity}]

    def stock():
        found = call("GET", f"/stocks/{product_id}")
        return found["quantity"], found["reserved"]

    for name, one in sent.items():
        assert client.post(**one["request"]).headers.get("Idempotency-Replayed") == "true", name
    assert stock() == (17 + returned, 6)
    assert [one["sku"] for one in call("GET", "/products?search=kett")["products"]] == ["K-1"]
    assert [one["name"] for one in call("GET", "/users?search=zoe")["users"]] == ["Zoé"]
    assert len(call("GET", "/orders")["orders"]) == 3

    assert on("open", "POST", "/payment", method="CARD")["paid"] == "30.00"
    for name in ("open", "paid"):
        assert on(name, "POST", "/fulfilment")["status"] == "FULFILLED"
        assert on(name, "POST", "/returns", items=units(3))["paid_back"] == "30.00"
    assert on("fulfilled", "POST", "/returns", items=units(3 - returned))["paid_back"] == "30.00"
    assert call("POST", "/sales", items=units(1), payments=[{"method": "CASH"}])["total"] == "10.00"

    assert stock() == (19, 0)
    journal = call("GET", f"/orders/reports/journal?per=day&from={sent['open']['response']['created_at'][:10]}")
    money = [line for line in journal["lines"] if line["account"].startswith("payments:")]
    assert sum(Decimal(line["debit"]) - Decimal(line["credit"]) for line in money) == 10
    assert find_wrong() == []
