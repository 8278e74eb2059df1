"""A shop grows to three machines on loopback while it sells, and loses the first. Then only that one is left.

Beyond `tests/machines`, it tries wrong codes, the sheet and the rescue. It needs no root. Its clients retry:
`three_machines` counts failed requests.
"""

import select
import shlex
import socket
from contextlib import ExitStack, contextmanager
from uuid import uuid4
from zlib import crc32

import pytest

from store_manager.hosting.high_availability.join_codes import Code
from store_manager.hosting.high_availability.rosters import NODE_PORTS
from store_manager.hosting.node.nodes import CQL_PORT
from tests.support.hosting.grown_shop import Computer, opened
from tests.support.hosting.restore_trials import try_sheet

pytestmark = [pytest.mark.three_machines, pytest.mark.timeout(2700)]


def test_a_selling_shop_grows_to_three_machines_does_without_one_and_is_rescued_from_one(tmp_path):
    first, second, third = (Computer(tmp_path / f"machine{one}", f"127.0.{100 + one}.1") for one in (1, 2, 3))
    with opened(first) as shop:
        (backups := tmp_path / "backups").mkdir()
        shop.set_up("--backup-to", backups)
        assert "no access key" in first.type("machines", "invite", status=1)
        shop.create_key(first)
        assert shop.summarize(first) == (1, 1, 0)
        shop.call("PATCH", "/shop", {"tills": [{"till": "front"}]})
        with shop.selling():
            code = shop.invite(first)
            real = Code.parse(code)
            for wrong, reason in (
                (Code(real.address, real.fingerprint, bytes(10)), "wrong, used, or older"),
                (Code(real.address, bytes(14), real.secret), "did not make this code"),
            ):
                assert reason in second.type("setup", "--join", wrong, "--yes", status=1)
            assert "on the new machine" in first.type("setup", "--join", code, "--yes", status=1)
            assert second.list_files() == [".lab"]
            shop.join(second, code.lower())
            shop.wait(lambda: shop.summarize(first) == (2, 2, 0), "the second machine waits")
            shop.join(third, shop.invite(second))
            shop.await_protection(first, second, third)
            try_sheet(shop, Computer(tmp_path / "spare", "127.0.109.1"), backups, first.folder / "restore-sheet.txt")
            product_id = shop.call("POST", "/products", {"sku": "TEA", "name": "Tea", "price": "4.00"})["product_id"]
            shop.call("PUT", f"/stocks/{product_id}", {"quantity": 10})
            records, sold = sell_at_till(shop, product_id), list(shop.sold)
            shop.await_sales()
            shop.target = second
            first.kill()
            shop.wait(lambda: shop.summarize(second) == (3, 2, 0), "the loss is seen")
            shop.await_sales()
        shop.require_clean_audit(third)

        records += sell_at_till(shop, product_id)  # the first machine never gets this sale
        assert "still sells" in first.type("machines", "rescue", "shop.backup", status=1)
        second.kill()
        third.kill()
        rescue_and_restore(shop, first, (second, third), backups)
        assert {shop.call("GET", f"/orders/{one}")["status"] for one in sold} == {"FULFILLED"}
        assert shop.call("GET", f"/stocks/{product_id}")["quantity"] == 9
        shop.call("POST", "/restore/uploads", {"till": "front", "records": records})
        shop.wait(lambda: not shop.call("POST", "/restore/applications")["waiting"], "the records are applied")
        assert shop.call("GET", f"/stocks/{product_id}")["quantity"] == 8
        first.environment["CASSANDRA_HOSTS"] = first.address  # its node is on loopback again
        shop.require_clean_audit(first)


def sell_at_till(shop, product_id):
    """Sell one unit, and return the records that the till keeps."""
    sale = {"till": "front", "items": [{"product_id": product_id, "quantity": 1}], "payments": [{"method": "CASH"}]}
    headers = {"Till-Records": "true", "Idempotency-Key": uuid4().hex}
    return shop.wait(lambda: shop.server.send("POST", "/sales", sale, headers).body.get("till_records"), "it is sold")


def rescue_and_restore(shop, survivor, lost, backups):
    """Follow the messages of a machine that is alone. The clients go on trusting the shop's former root."""
    shop.target, folders = survivor, (survivor.folder / ".lab/store-1/node1", backups)
    survivor.start()
    shop.wait((alarm := survivor.folder / ".lab/alarms/MACHINE_ALONE").exists, "it knows that it is alone")
    assert "machines rescue" in alarm.read_text()
    assert "machines rescue" in survivor.type("backup", status=1)
    assert "machines rescue" in survivor.type("machines", "invite", "--replace", 2, status=1)
    before = read_checksums(folders)
    with never_called(lost):
        printed = survivor.type("machines", "rescue", "shop.backup")
    assert "This file is newer than the last backup" in printed
    assert read_checksums(folders) == before
    assert survivor.process.poll() is None
    survivor.stop()
    arguments = shlex.split(shlex.split(printed.partition("ARGS=")[2].splitlines()[0])[0])
    assert "Audit: 0 wrong" in survivor.type("setup", *arguments, "--yes", "--no-autostart")
    survivor.start()
    shop.await_store(survivor)
    shop.create_key(survivor, "Rescue")
    assert shop.summarize(survivor) == (1, 1, 0)


def read_checksums(folders):
    return {one: crc32(one.read_bytes()) for folder in folders for one in folder.rglob("*") if one.is_file()}


@contextmanager
def never_called(computers):
    """Listen where the nodes of these machines did, and fail if anything connects."""
    with ExitStack() as stack:
        endpoints = [(one.address, port) for one in computers for port in (*NODE_PORTS, CQL_PORT)]
        listeners = [stack.enter_context(socket.create_server(one)) for one in endpoints]
        yield
        assert select.select(listeners, [], [], 0)[0] == []
