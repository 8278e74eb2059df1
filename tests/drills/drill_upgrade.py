"""Shops that a release set up are upgraded, by the manual's steps or by `make upgrade`, while a till sells.

The tests with the fixture `shop` continue each other. They install packages, so they need the registries.
"""

import os
import re
import shutil
import signal
import socket
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from uuid import uuid4

import psutil
import pytest
import requests

from store_manager.hosting.node import jars
from store_manager.models.stocks import HEAD, NO_OPERATION
from tests.support.hosting.cluster_commands import ROOT
from tests.support.waiting import eventually, until

pytestmark = pytest.mark.timeout(2400)

NETWORK, UNITS = "127.0.73", 100_000
VERSION_1_2, VERSION_1_3, LAST_RELEASE = "0146a8d1", "a6b444c3", "d3fcba5d"
"""Version 1.3.0 is the first that has `make upgrade`."""

SYSTEMCTL = """\
if [ $1 = start ]; then
  touch ../enabled ../active
  (while [ -e ../enabled ]; do .venv/bin/store-manager run & echo $! > ../pid; wait; sleep 3; done
   rm ../active) >> ../journal 2>&1 &
elif [ -e ../enabled ]; then
  rm ../enabled; kill $(cat ../pid)
  while [ -e ../active ]; do sleep 1; done
fi
"""


class Shop:
    def __init__(self, top):
        self.folder, self.origin, self.sold = top / "chez Léa", top / "origin", []
        (top / "bin").mkdir()
        for name, script in (("systemctl", SYSTEMCTL), ("sudo", 'exec "$@"')):
            (top / "bin" / name).write_text(f"#!/bin/bash\n{script}")
            (top / "bin" / name).chmod(0o755)
        with socket.create_server(("127.0.0.1", 0)) as free:
            self.port = free.getsockname()[1]
        self.environment = {
            name: value for name, value in os.environ.items() if not re.match("LAB_|CASSANDRA_|PYTHON|MAKE", name)
        }
        self.environment |= {
            "PATH": f"{top}/bin:{os.environ['PATH']}",
            "LAB_NETWORK": NETWORK,
            "PIP_COMPILE": "0",
            "HTTP_HOST": "127.0.0.1",
            "PYTHON": "/usr/bin/python3",  # as in a shop; on Debian 12, the upgrade must change to a newer one
        }

    def start(self, command, folder=None, output=subprocess.PIPE):
        options = {"stdin": subprocess.DEVNULL, "stdout": output, "stderr": subprocess.STDOUT, "text": True}
        return subprocess.Popen(["bash", "-ec", command], cwd=folder or self.folder, env=self.environment, **options)

    def type(self, command, folder=None, status=0):
        with self.start(command, folder) as process:
            output = process.stdout.read()
        assert process.returncode == status, output
        return output.strip()

    def follow(self, heading):
        section = (ROOT / "docs/how-to/upgrade.md").read_text().partition(f"# {heading}\n")[2]
        self.type(section.partition("```sh\n")[2].partition("```")[0])

    def publish(self, migration=None):
        if migration:
            text = f'"""A change."""\n\n\ndef migrate(step):\n    {migration}\n'
            (self.origin / "migrations/0099_change.py").write_text(text)
        self.type("git add . && git -c user.name=A -c user.email=a@b.c commit --allow-empty -m Next", self.origin)
        return self.type("git rev-parse --short=12 HEAD", self.origin)

    def publish_this_version(self):
        self.type("git rm -rq .", self.origin)
        for name in self.type("git ls-files --cached --others --exclude-standard", ROOT).splitlines():
            if (ROOT / name).is_file():
                (self.origin / name).parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(ROOT / name, self.origin / name)
        return self.publish()

    def call(self, path, body=None):
        """Retry as a till does. A request that hangs fails."""
        headers = {"Authorization": f"Bearer {self.key}", "Idempotency-Key": uuid4().hex}
        options = {
            "json": body,
            "headers": headers,
            "verify": str(next(self.folder.glob(".lab/certificates/**/root.crt"))),
            "timeout": 30,
        }

        def attempt():
            with suppress(requests.ConnectionError):
                response = requests.request(
                    "POST" if body else "GET", f"https://127.0.0.1:{self.port}{path}", **options
                )
                assert response.ok or response.status_code in (401, 503), response.text
                return response

        return eventually(attempt, 1800).json()

    def sell(self):
        sale = {"items": [{"product_id": self.product_id, "quantity": 1}], "payments": [{"method": "CASH"}]}
        self.sold.append(self.call("/sales", sale)["order_id"])

    @contextmanager
    def selling(self):
        def sell():
            longest_s = 0
            while not is_closing.wait(1):
                started_s = time.monotonic()
                self.sell()
                longest_s = max(longest_s, time.monotonic() - started_s)
            return longest_s

        is_closing = threading.Event()
        with ThreadPoolExecutor(1) as pool:
            till = pool.submit(sell)
            try:
                yield
            finally:
                is_closing.set()
        print(f"The till waited {till.result():.0f} s. It has made {len(self.sold)} sales.")  # noqa: T201

    def damage_a_stock(self):
        """The store's own audit can't repair this, so it lasts until the upgrade's check."""
        mug = self.call("/products", {"sku": "MUG", "name": "Mug", "price": "9.00"})["product_id"]
        self.call("/stocks", {"product_id": mug, "quantity": 5})
        row = f"product_id = {mug} AND kind = {HEAD} AND sequence = 0 AND operation_id = {NO_OPERATION}"
        damage = f"database.raw.execute('UPDATE store_manager.stocks SET on_hand = 6 WHERE {row}')"
        self.type(f'echo "{damage}" | .venv/bin/store-manager shell')
        assert self.call(f"/stocks/{mug}")["quantity"] == 6

    def is_upgrade_finished(self):
        script = "from store_manager.services.system import upgrades; print(upgrades.read())"
        return "True" in self.type(f"echo '{script}' | .venv/bin/store-manager shell").splitlines()

    def require_all_sales_on(self, commit):
        self.sell()
        assert self.call("/health")["build"] == commit
        assert self.call(f"/stocks/{self.product_id}")["quantity"] == UNITS - len(self.sold)
        assert all(self.call(f"/orders/{order_id}") for order_id in self.sold)


@contextmanager
def set_up_by(release, top):
    shop = Shop(top)
    shop.type(f"git clone -n '{ROOT}' origin; git -C origin checkout -B shops {release}", top)
    shop.type(f"git clone file://{shop.origin} '{shop.folder}'", top)
    (shop.folder / ".lab/jars").mkdir(parents=True)
    for jar in jars.fetch(ROOT / ".lab/jars"):
        (shop.folder / ".lab/jars" / jar.name).symlink_to(jar)
    (shop.folder / ".env").write_text(f"HTTP_PORT={shop.port}\nCASSANDRA_HOSTS={NETWORK}.1\nHTTP_WORKERS=1\n")
    (top / "backups").mkdir()
    shop.type(f"make setup ARGS='--yes --no-autostart --address 127.0.0.1 --backup-to {top}/backups'")
    try:
        shop.type("systemctl start")
        assert eventually(lambda: "The store is ready" in shop.type("cat ../journal"), 400)
        shop.key = re.search(r"smk_\S+", shop.type(".venv/bin/store-manager keys create Till --role owner"))[0]
        shop.product_id = shop.call("/products", {"sku": "TEA", "name": "Tea", "price": "2.00"})["product_id"]
        shop.call("/stocks", {"product_id": shop.product_id, "quantity": UNITS})
        shop.sell()
        yield shop
    finally:
        shop.type("systemctl stop")


@pytest.fixture(scope="module")
def shop(tmp_path_factory):
    with set_up_by(VERSION_1_2, tmp_path_factory.mktemp("upgrade")) as shop:
        yield shop


@pytest.mark.parametrize("release", [LAST_RELEASE, VERSION_1_3])
def test_a_release_upgrades_itself_although_its_audit_has_a_finding_and_rolls_back(release, tmp_path):
    with set_up_by(release, tmp_path) as shop:
        shop.damage_a_stock()
        before, commit = shop.call("/health")["build"], shop.publish_this_version()
        sold_before = len(shop.sold)
        with shop.selling():
            assert "older than this upgrade" in shop.type("make upgrade")
        shop.require_all_sales_on(commit)
        assert shop.is_upgrade_finished()

        if release != LAST_RELEASE:
            assert "too old" in shop.type("make rollback ARGS=--yes", status=2)
            return
        assert "Sales and orders that are new" in shop.type("make rollback ARGS='--yes --keep-keys'")
        sold_until_pause = UNITS - shop.call(f"/stocks/{shop.product_id}")["quantity"]
        assert sold_before <= sold_until_pause < len(shop.sold)
        del shop.sold[sold_until_pause:]  # this caller keeps no records
        shop.require_all_sales_on(before)


def test_the_manuals_steps_upgrade_version_1_2_0(shop):
    commit = shop.publish_this_version()
    shop.follow("By hand")
    shop.require_all_sales_on(commit)
    assert shop.is_upgrade_finished()


def test_a_commit_that_damages_the_data_is_refused_and_the_shop_sells_on(shop):
    before = shop.call("/health")["build"]
    shop.publish('step.read("TRUNCATE {keyspace}.journal")')
    with shop.selling():
        assert "JOURNAL_MISSING" in shop.type("make upgrade", status=2)
    shop.require_all_sales_on(before)


def test_the_store_comes_back_when_the_upgrade_is_killed_during_its_check(shop):
    before = shop.call("/health")["build"]
    shop.publish('import signal; print("migrating", flush=True); signal.pause()')
    with shop.selling(), shop.start("exec make upgrade") as make:
        assert any("migrating" in line for line in make.stdout)
        assert "Another upgrade" in shop.type("make upgrade", status=2)
        os.kill(int(shop.type("cat ../pid")), signal.SIGKILL)
        until(lambda: shop.type("tail -5 ../journal").count("waits for `make upgrade`") == 2, "the unit has started it")
        shop.type(".venv/bin/store-manager audit", status=3)  # no command reaches the copy
        psutil.Process(make.pid).children()[0].kill()
    shop.require_all_sales_on(before)


def test_a_later_upgrade_works(shop):
    commit = shop.publish('step.record_fact("drill", "done")')
    with shop.selling():
        assert "The store is ready" in shop.type("make upgrade")
    shop.require_all_sales_on(commit)
    assert "0 wrong" in shop.type(".venv/bin/store-manager audit")
    assert "Installing" not in shop.type("make install")


def test_a_store_in_a_terminal_is_upgraded_despite_old_findings_and_rolls_back_to_this_upgrade(shop):
    before, commit = shop.call("/health")["build"], shop.publish()
    shop.damage_a_stock()
    shop.type("systemctl stop")
    with (shop.folder / "../terminal").open("w") as terminal, shop.start("exec make run", output=terminal) as make:
        try:
            shop.sell()
            assert "older than this upgrade" in shop.type("make upgrade")
            shop.require_all_sales_on(commit)
        finally:
            make.terminate()
    assert len(list(shop.folder.glob(".lab/copy-*"))) == 1
    shop.type("make rollback ARGS='--yes --keep-keys'")
    shop.sold.pop()
    shop.type("systemctl start")
    shop.require_all_sales_on(before)
