"""The first machine and a joining one are killed at each step of the growth, while the shop sells.

Then the owner tries the restore sheet, and rescues the shop from its last machine.
The tests continue each other. The machines are on loopback.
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
from store_manager.services.system.machine_states import GrowthStep
from tests.support.hosting.grown_shop import Computer, opened
from tests.support.hosting.restore_trials import try_sheet

pytestmark = [pytest.mark.three_machines, pytest.mark.timeout(1800)]


@pytest.fixture(scope="module")
def shop(tmp_path_factory):
    folder = tmp_path_factory.mktemp("growth")
    machines = [Computer(folder / f"machine{one}", f"127.0.{103 + one}.1") for one in (1, 2, 3, 4)]
    with opened(machines[0]) as shop, ExitStack() as shop.till:
        shop.first, shop.lost, shop.third, shop.second = machines
        shop.backups = folder / "backups"
        shop.backups.mkdir()
        shop.set_up("--backup-to", shop.backups)
        assert "no access key" in shop.first.type("machines", "invite", status=1)
        shop.create_key(shop.first)
        shop.call("PATCH", "/shop", {"tills": [{"till": "front"}]})
        shop.till.enter_context(shop.selling())
        shop.doomed = shop.call("POST", "/users", {"name": "Ada", "email": "ada@example.com"})
        yield shop


def await_copying(shop):
    shop.await_step(GrowthStep.FACTOR_2)
    shop.wait(lambda: "Performing streaming repair" in shop.first.read_node_log()[-20_000:], "rows are copied")


def restart(computer):
    computer.kill()
    computer.start()


def test_only_a_new_machine_with_the_right_code_joins(shop):
    code = shop.invite(shop.first)
    real = Code.parse(code)
    for wrong, reason in (
        (Code(real.address, real.fingerprint, bytes(10)), "wrong, used, or older"),
        (Code(real.address, bytes(14), real.secret), "did not make this code"),
    ):
        assert reason in shop.lost.type("setup", "--join", wrong, "--yes", status=1)
    assert "on the new machine" in shop.first.type("setup", "--join", code, "--yes", status=1)
    assert shop.lost.list_files() == [".lab"]
    shop.join(shop.lost, code.lower())


def test_the_loss_of_a_waiting_machine_harms_nothing(shop):
    shop.wait(lambda: shop.summarize(shop.first) == (2, 2, 0), "the second machine waits")
    restart(shop.first)
    shop.await_store(shop.first)
    shop.await_sales()
    with shop.without_failure():
        shop.lost.kill()
        shop.wait(lambda: shop.summarize(shop.first) == (2, 1, 0), "the loss is seen")
        shop.first.type("backup", shop.first.folder / "while-waiting")
        shop.join(shop.second, shop.invite(shop.first, "--replace", "2"))
        shop.join(shop.third, shop.invite(shop.first))


def test_a_machine_dies_while_it_joins(shop):
    with shop.without_failure():
        shop.wait(lambda: "JOINING: sleeping" in shop.second.read_node_log(), "it joins")
        shop.second.kill()
        shop.await_step(GrowthStep.WAITING)
    shop.second.start()


def test_the_first_machine_dies_while_the_others_join(shop):
    shop.await_step(GrowthStep.JOINING)
    shop.wait(
        lambda: shop.second.membership["node_serial"] == shop.second.membership["roster"]["members"][1]["serial"],
        "one has joined",
    )
    restart(shop.first)
    shop.await_step(GrowthStep.WAITING)
    shop.await_sales()


def test_the_second_machine_dies_at_factor_2_and_the_first_goes_back_alone(shop):
    await_copying(shop)
    shop.second.kill()
    shop.await_step(GrowthStep.WAITING)
    shop.await_sales()
    assert shop.server.send("DELETE", f"/users/{shop.doomed['user_id']}").status == 204
    shop.wait(lambda: shop.first.type("cluster", "status").count("dc1/rack1") == 1, "the other nodes are removed")
    with shop.without_failure():
        shop.first.type("backup", shop.first.folder / "after-going-back")
    shop.second.start()


def test_the_first_machine_dies_at_factor_2(shop):
    await_copying(shop)
    restart(shop.first)
    shop.await_step(GrowthStep.WAITING)
    shop.await_sales()


def test_the_first_machine_dies_as_soon_as_it_has_recorded_factor_3(shop):
    shop.await_step(GrowthStep.FACTOR_3)
    restart(shop.first)
    shop.await_store(shop.first)
    shop.await_sales()
    assert shop.first.step != GrowthStep.WAITING


def test_a_machine_dies_at_factor_3_and_the_shop_sells_on(shop):
    assert shop.first.step == GrowthStep.FACTOR_3
    with shop.without_failure():
        shop.second.kill()
        shop.wait(lambda: shop.summarize(shop.first) == (3, 2, 0), "the loss is seen")
    shop.second.start()
    shop.await_protection(shop.first, shop.second, shop.third)
    assert shop.get(shop.second, f"/users/{shop.doomed['user_id']}")["status"] == 404


def test_the_owner_tries_the_restore_sheet_while_the_shop_sells(shop, tmp_path):
    machines = shop.first, shop.second, shop.third
    shop.await_protection(*machines)
    try_sheet(shop, machines, Computer(tmp_path / "spare", "127.0.109.1"), shop.backups)


def test_the_two_others_have_every_acknowledged_order(shop):
    shop.tea_id = shop.call("POST", "/products", {"sku": "TEA", "name": "Tea", "price": "4.00"})["product_id"]
    shop.call("PUT", f"/stocks/{shop.tea_id}", {"quantity": 10})
    shop.till_records = sell_at_till(shop, shop.tea_id)
    shop.sold_before_loss = list(shop.sold)
    shop.target = shop.second
    shop.await_sales()
    shop.first.kill()
    shop.till.close()
    shop.require_clean_audit(shop.third)


def test_the_first_machine_alone_rescues_the_shop_and_the_till_brings_back_the_sale_that_it_missed(shop):
    first, others = shop.first, (shop.second, shop.third)
    shop.wait(lambda: shop.summarize(shop.second) == (3, 2, 0), "the loss is seen")
    records = shop.till_records + sell_at_till(shop, shop.tea_id)
    assert "still sells" in first.type("machines", "rescue", "shop.backup", status=1)
    for other in others:
        other.kill()
    rescue_and_restore(shop, first, others, shop.backups)
    assert {shop.call("GET", f"/orders/{one}")["status"] for one in shop.sold_before_loss} == {"FULFILLED"}
    assert shop.call("GET", f"/stocks/{shop.tea_id}")["quantity"] == 9
    shop.call("POST", "/restore/uploads", {"till": "front", "records": records})
    shop.wait(lambda: not shop.call("POST", "/restore/applications")["waiting"], "the records are applied")
    assert shop.call("GET", f"/stocks/{shop.tea_id}")["quantity"] == 8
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
