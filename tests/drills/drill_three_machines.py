"""A shop that 1.2.0 set up grows to three machines, and loses them in every way. The tests continue each other.

The machines are network namespaces. A tablet in Chromium and one API client find the shop by its name, through Avahi.
Another API client calls a machine that stays. `ARGS=-s` shows the times.
"""

import os
import re
import shutil
import socket
import subprocess
import sys
from contextlib import ExitStack, contextmanager, suppress
from types import SimpleNamespace

import pytest

from benchmarks import checkouts
from benchmarks.histories.invoicers import ADDRESS
from tests.support.browser.browsers import start_chrome
from tests.support.browser.page_driver import Visitor
from tests.support.browser.till_driver import open_counter, pay, scan, wait_until_installed
from tests.support.hosting.cluster_commands import ROOT
from tests.support.hosting.grown_shop import NAME, PORT, Computer, Server, opened, timed
from tests.support.hosting.locked_jars import fetch_jars_of
from tests.support.hosting.namespaces import HERE, Machine, shop_network
from tests.support.servers.mail_servers import SENDER, mail_server
from tests.support.servers.printers import Printer

FIRST_VERSION = "0146a8d1"
URL, UNITS = f"https://{NAME}:{PORT}", 1000
pytestmark = [
    pytest.mark.three_machines,
    pytest.mark.timeout(1800),
    pytest.mark.skipif(os.geteuid() != 0, reason="namespaces need root"),
    pytest.mark.skipif(
        not (shutil.which("avahi-daemon") and shutil.which("certutil")),
        reason="needs Debian's avahi-daemon, libnss-mdns and libnss3-tools",
    ),
]

KNOCK = """
import socket, ssl, sys
address, ports = sys.argv[1], map(int, sys.argv[2:])
context = ssl._create_unverified_context()
OPTIONS, EXCHANGE = bytes([4, 0, 0, 1, 5, 0, 0, 0, 0]), b'{"call": "exchange"}\\n'
for port in ports:
    for wrap in (lambda plain: plain, context.wrap_socket):
        try:
            with wrap(socket.create_connection((address, port), 10)) as connection:
                connection.sendall(EXCHANGE if port == 7009 else OPTIONS)
                print(port, connection.recv(4096))
        except OSError as error:
            print(port, type(error).__name__, error)
"""


def resolve():
    with suppress(OSError):
        return socket.gethostbyname(NAME)
    return None


class Scene:
    def __init__(self, folder, stack):
        self.folder, self.stack, self.selling, self.tablet_sales = folder, stack, ExitStack(), 0
        self.shop = stack.enter_context(opened(self.buy(21, source=checkouts.find(FIRST_VERSION))))
        stack.enter_context(self.selling)
        self.inbox, self.printer = stack.enter_context(mail_server(host=HERE)), stack.enter_context(Printer(HERE))

    def buy(self, number, source=ROOT):
        cable = Machine(self.folder / f"machine{number}", number)
        computer = Computer(cable.folder, cable.address, cable.prefix, source)
        computer.cable = cable
        return computer

    def find_holder(self):
        address = self.shop.wait(resolve, "the name is announced")
        return next(one for one in self.machines if one.address == address)

    def sell_on_tablet(self):
        scan(self.tablet, self.tea["barcode"])
        pay(self.tablet, "Cash", "20")
        self.tablet.click("Next sale")
        self.tablet_sales += 1

    def await_tablet(self):
        path = f"/stocks/{self.tea['product_id']}"
        self.shop.wait(
            lambda: self.shop.get(self.shop.target, path).get("quantity") == UNITS - self.tablet_sales,
            "the tablet's sales are booked",
        )

    def read_alarm_mails(self):
        return "".join(mail.get_body(("plain",)).get_content() for mail in self.inbox.of(SENDER))

    def leave(self, lost):
        """Keep the one client at a machine that stays."""
        self.shop.target = next(one for one in self.machines if one is not lost)
        self.shop.await_sales()

    def see_name_move(self, lost):
        others = [one.address for one in self.machines if one is not lost]
        with timed("  the tablet is online"):
            with timed("  the name has moved"):
                self.shop.wait(lambda: resolve() in others, "the name moves")
            self.sell_on_tablet()
            self.await_tablet()


@pytest.fixture(scope="module")
def scene(tmp_path_factory):
    folder = tmp_path_factory.mktemp("machines")
    fetch_jars_of(ROOT)  # the shop's network has no way out
    fetch_jars_of(checkouts.find(FIRST_VERSION))
    with pytest.MonkeyPatch.context() as patch, shop_network(folder), ExitStack() as stack:
        for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
            patch.delenv(name)
        scene = Scene(folder, stack)
        patch.setenv("HOME", str(folder))
        yield scene


def test_a_shop_of_1_2_0_is_upgraded(scene):
    shop, first, smtp = scene.shop, scene.shop.target, scene.inbox.settings
    lines = [f"{name.upper()}={value}" for name, value in smtp.items()] + [f"PRINTERS=main={scene.printer.address}"]
    (first.folder / ".env").write_text("\n".join(lines))
    (scene.folder / "backups").mkdir()
    shop.set_up("--backup-to", scene.folder / "backups")
    scene.sheet = (first.folder / "restore-sheet.txt").rename(scene.folder / "sheet.txt")
    shop.create_key(first)
    shop.call("PATCH", "/shop", {"name": "Chez Léa", "tax_number": "123456789", "currency": "CAD", **ADDRESS})
    scene.tea = shop.call("POST", "/products", {"sku": "TEA", "barcode": "4006381333931", "name": "Tea", "price": "10"})
    shop.call("POST", "/stocks", {"product_id": scene.tea["product_id"], "quantity": UNITS})
    scene.selling.enter_context(shop.selling(shop.server, Server(shop, lambda: socket.gethostbyname(NAME))))
    shop.await_sales()
    first.stop()
    first.source = ROOT
    first.start()
    shop.await_store(first)
    shop.await_sales()
    assert shop.summarize(first) == (1, 1, 0)

    database = scene.folder / ".pki" / "nssdb"
    database.mkdir(parents=True)
    for arguments in (("-N", "--empty-password"), ("-A", "-t", "C,,", "-n", "shop", "-i", shop.root)):
        subprocess.run(["certutil", "-d", f"sql:{database}", *arguments], check=True)
    scene.tablet = Visitor(start_chrome(scene.folder / "tablet"), SimpleNamespace(address=URL))
    scene.stack.callback(scene.tablet.driver.quit)
    scene.tablet.open(shop.call("POST", "/keys/links", {"name": "Max", "role": "manager"})["url"].removeprefix(URL))
    scene.tablet.click("Sign in")
    scene.tablet.see("You are signed in as Max")
    open_counter(scene.tablet)
    wait_until_installed(scene.tablet)
    scene.sell_on_tablet()
    scene.await_tablet()


def knock(scene, computer, *ports):
    command = [*scene.stranger.prefix, sys.executable, "-c", KNOCK, computer.address, *map(str, ports)]
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout


def test_it_grows_without_a_failed_request(scene):
    shop, first = scene.shop, scene.shop.target
    second, third, scene.stranger = map(scene.buy, (22, 23, 99))
    scene.machines = [first, second, third]
    assert knock(scene, first, 7000, 7009, 9042).count("ConnectionRefusedError") == 6
    with timed("the first invitation"):
        code = shop.invite(first)
    shop.await_sales()
    with shop.without_failure():
        block = [*second.prefix, "ip", "rule", "add", "ipproto", "tcp", "sport", "7003", "blackhole"]
        subprocess.run(block, check=True)
        assert f"{second.address}:7003" in second.type("setup", "--join", code, "--yes", status=1)
        subprocess.run([word.replace("add", "del") for word in block], check=True)
        shop.join(second, code)
        with timed("the growth"):
            shop.join(third, shop.invite(first))
            scene.sell_on_tablet()
            shop.await_protection(*scene.machines)
    scene.await_tablet()
    assert "three machines" in first.type("machines", "invite", status=1)
    assert "switch it off first" in first.type("machines", "invite", "--replace", "2", status=1)
    assert third.type("cluster", "status").count("UN") == 3
    assert "3 nodes repaired" in second.type("cluster", "repair", "--paxos")
    scene.tablet.open("/office#/state")
    scene.tablet.see("Any one of the three machines may fail")
    scene.tablet.screenshot("three-machines")
    open_counter(scene.tablet)


def test_a_stranger_on_the_network_gets_nothing(scene):
    for computer in scene.machines:
        me = next(
            one
            for one in computer.membership["roster"]["members"]
            if one["machine_id"] == computer.membership["machine_id"]
        )
        answers = knock(scene, computer, me["port"], 9042)
        assert len(re.findall("CERTIFICATE_REQUIRED|BAD_CERTIFICATE|SSLEOFError|ConnectionReset", answers)) >= 2, (
            answers
        )
        assert "CQL_VERSION" not in answers
        assert "machines may ask that" in knock(scene, computer, 7009)
        assert knock(scene, computer, 17191).count("ConnectionRefusedError") == 2


def test_each_machine_is_cut_off_in_turn(scene):
    shop, waiting = scene.shop, list(scene.machines)
    while waiting:
        holder = scene.find_holder()
        waiting.remove(lost := holder if holder in waiting else waiting[0])
        scene.leave(lost)
        with timed(f"{lost.folder.name} was away"), shop.without_failure():
            lost.cable.cut()
            scene.see_name_move(lost)
            shop.wait(lambda: shop.summarize(shop.target) == (3, 2, 0), "the loss is seen")
            if not waiting:
                shop.wait((lost.folder / ".lab/alarms/MACHINE_ALONE").exists, "it knows that it is alone")
            lost.cable.plug()
            shop.await_protection(*scene.machines)


def test_the_first_machine_is_destroyed_and_all_work_goes_on(scene):
    shop, first = scene.shop, scene.machines[0]
    sale = {"items": [{"product_id": scene.tea["product_id"], "quantity": 1}], "payments": [{"method": "CARD"}]}
    scene.leave(first)
    scene.tablet_sales += 1
    survivor, shop.target = shop.target, first
    order_id = shop.call("POST", "/sales", sale)["order_id"]
    invoice = shop.call("POST", f"/orders/{order_id}/invoices", {"buyer": {"name": "Garage Roy", **ADDRESS}})
    shop.call("PATCH", f"/products/{scene.tea['product_id']}", {"description": "Green"})
    shop.target = survivor
    shop.await_sales()
    with shop.without_failure():
        first.cable.cut()
        first.kill()
        scene.see_name_move(first)
        assert [one["number"] for one in shop.call("GET", "/invoices")["invoices"]] == [invoice["number"]]
        assert shop.call("GET", f"/products/{scene.tea['product_id']}")["description"] == "Green"
        shop.call("PATCH", "/shop", {"tills": [{"till": "main"}]})
        assert shop.server.send("POST", "/tills/main/drawer-openings", {"pulse": True}).status == 204
        shop.call("PATCH", "/shop", {"tills": []})
        shop.wait(lambda: scene.printer.pulses == 1, "the drawer opens")
        assert shop.server.send("POST", f"/invoices/{invoice['number']}/mails", {"to": "roy@example.ca"}).status == 202
        shop.wait(lambda: scene.inbox.of("roy@example.ca"), "the buyer has the invoice")
        assert "encrypted, verified" in scene.machines[2].type("backup", "--new-disk")
        for one in scene.machines[1:]:
            shop.wait(lambda one=one: "MACHINE_DOWN" in shop.list_alarms(one), "each machine shows the alarm")
        # The mail may be from when it was cut off: an alarm that returns within an hour gets no second one.
        shop.wait(lambda: "MACHINE_DOWN Machine 1" in scene.read_alarm_mails(), "the owner has a mail")


def test_it_is_replaced_and_refuses_to_come_back(scene):
    shop, old, new = scene.shop, scene.machines[0], scene.buy(24)
    assert "--replace 1" in scene.machines[2].type("machines", "invite", status=1)
    with timed("the replacement"), shop.without_failure():
        shop.join(new, shop.invite(scene.machines[2], "--replace", "1"))
        scene.machines[0] = new
        shop.await_protection(*scene.machines)
        old.cable.plug()
        assert "This machine was replaced" in old.type("run", status=1)
    shop.wait(lambda: shop.list_alarms(new) == [], "the alarm ends")


@contextmanager
def blocked(computer, ports):
    """Let a machine neither call these TCP ports nor respond at them."""

    def change_rules(verb):
        for side in ("sport", "dport"):
            rule = ["ip", "rule", verb, "ipproto", "tcp", side, ports, "blackhole"]
            subprocess.run([*computer.prefix, *rule], check=True)

    change_rules("add")
    try:
        yield
    finally:
        change_rules("del")


def test_a_silent_status_channel_stops_no_node(scene):
    shop, (first, second, third) = scene.shop, scene.machines

    def count_stops():
        return [one.log.read_text().count("reaches no working machine") for one in scene.machines]

    stops = count_stops()
    with shop.without_failure(), blocked(second, "7009"), blocked(third, "7009"):
        shop.wait(lambda: "MACHINE_DOWN" in shop.list_alarms(first), "the silence has lasted a minute")
    assert count_stops() == stops
    shop.await_protection(*scene.machines)


def test_all_come_back_after_a_power_cut_with_swapped_addresses(scene):
    shop, (one, two, three) = scene.shop, scene.machines
    for computer in scene.machines:
        computer.kill()
    scene.sell_on_tablet()
    for backup in (scene.folder / "backups").glob("store_manager*"):
        backup.unlink()
    for computer, address in ((one, two.address), (two, one.address), (three, "10.56.0.33")):
        computer.cable.move(address)
        computer.address = address
    with timed("the start after the power cut"):
        for computer in scene.machines:
            computer.start()
        shop.await_protection(*scene.machines)
    scene.await_tablet()
    shop.wait(lambda: list((scene.folder / "backups").glob("store_manager*")), "a backup is made")
    scene.leave(two)
    with shop.without_failure():
        two.kill()
        shop.wait(lambda: shop.summarize(shop.target) == (3, 2, 0), "the loss is seen")
    two.start()
    shop.await_protection(*scene.machines)


def test_every_acknowledged_sale_is_there_once(scene):
    scene.selling.close()
    scene.await_tablet()
    scene.shop.require_clean_audit(scene.machines[0])
    print(f"{len(scene.shop.sold)} orders, and {scene.tablet_sales} sales at the till")  # noqa: T201


def test_with_two_lost_the_sheet_makes_a_shop_of_one_machine(scene):
    shop, (survivor, *lost) = scene.shop, scene.machines
    shop.target, authority = survivor, (survivor.folder / ".lab/machines/nodes.crt").read_text()
    survivor.type("backup")
    for computer in lost:
        computer.cable.cut()
    shop.wait(
        lambda: (
            shop.list_alarms(survivor) == ["MACHINE_ALONE"] or "MACHINE_ALONE" in str(shop.get(survivor, "/health"))
        ),
        "it says why it can't sell",
    )
    assert resolve() == survivor.address
    survivor.stop()
    for computer in lost:
        computer.kill()
    arguments = "--restore", scene.folder / "backups", "--key", scene.sheet, "--yes", "--no-autostart"
    assert "All other changes since then are lost" in survivor.type("setup", *arguments)
    assert list(survivor.folder.glob(".lab/store-1.until-*"))
    survivor.start()
    shop.await_store(survivor)
    shop.create_key(survivor, "Rescue")
    assert shop.summarize(survivor) == (1, 1, 0)
    scene.await_tablet()
    for computer in lost:
        computer.cable.plug()
        assert "restored on another machine" in computer.type("run", status=1)
    scene.authority = authority


def test_after_a_theft_it_gets_new_keys_and_grows_again(scene):
    shop, (first, second, stolen) = scene.shop, scene.machines
    old_root = shop.root.read_text()
    first.stop()
    shutil.rmtree(first.folder / ".lab/certificates")
    assert "Each device has to install the new one" in first.type("setup", "--yes", "--no-autostart")
    shop.trust(first)
    first.start()
    shop.await_store(first)
    second.type("reset", "--yes")
    shop.join(second, shop.invite(first))
    shop.join(third := scene.buy(25), shop.invite(first))
    shop.await_protection(first, second, third)
    assert shop.root.read_text() != old_root
    assert (third.folder / ".lab/machines/nodes.crt").read_text() != scene.authority
    assert "TLS with Cassandra" in stolen.type("cluster", "status", status=1)
    scene.await_tablet()
    shop.require_clean_audit(third)
