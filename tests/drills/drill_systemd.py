"""An owner looks after a shop on a fresh Debian with a running systemd, while its tablet sells. No sale is lost.

The tests of a class continue each other, because each start of Cassandra is costly.
"""

import json
import re
from uuid import uuid4

import pytest

from tests.support.hosting import systemd_host as host
from tests.support.hosting.cluster_commands import ROOT
from tests.support.hosting.debian_images import ORIGIN
from tests.support.hosting.systemd_host import SHOP, SHOP_ADDRESS, SHOP_NAME, as_owner, as_root, curl
from tests.support.waiting import eventually, until

pytestmark = [
    pytest.mark.timeout(1800),
    pytest.mark.skipif(not host.can_run(), reason=f"needs root, and {', '.join(host.PROGRAMS)}"),
]

LAST_RELEASE, VERSION_1_4 = "d3fcba5d", "6ec018a6"
URL = f"https://{SHOP_ADDRESS}:5000"
SERVICE, INHIBITOR = "store-manager.service", "store-manager-awake.service"
MOUNT_POINT = "/mnt/store-manager"
BACKUPS = f"{MOUNT_POINT}/chez-lea-backups"
UNITS = 1000
START_PATIENCE_S = 600
ALL_IS_WELL, NEEDS_ATTENTION, DOES_NOT_SELL = 0, 1, 3
MAKE_FAILED = 2


class Till:
    """The tablet's till. It remembers each sale that was answered 201."""

    def __init__(self):
        self.product_id, self.sold = None, []

    def open(self):
        host.trust_shop()
        self.product_id = self.call("/products", {"sku": "TEA", "name": "Tea", "price": "2.00"})["product_id"]
        self.call("/stocks", {"product_id": self.product_id, "quantity": UNITS})

    def call(self, path, body=None):
        """Repeat a request until the store takes it, as a till does."""
        options = ("--json", json.dumps(body), "--header", f"Idempotency-Key: {uuid4()}") if body else ()

        def attempt():
            status, text = curl(*options, URL + path)
            assert status in (0, 200, 201, 503) or "KEY_IN_USE" in text, text
            return status in (200, 201) and text

        response = eventually(attempt, START_PATIENCE_S)
        assert response, f"{path} got no response"
        return json.loads(response)

    def sell(self):
        sale = {"items": [{"product_id": self.product_id, "quantity": 1}], "payments": [{"method": "CASH"}]}
        self.sold.append(self.call("/sales", sale)["order_id"])

    def require_all_sales(self):
        """Sell once more, and find every sale and the exact stock."""
        self.sell()
        assert {order["order_id"] for order in self.call("/orders")["orders"]} == set(self.sold)
        assert self.call(f"/stocks/{self.product_id}")["quantity"] == UNITS - len(self.sold)

    def list_alarms(self):
        return [alarm["code"] for alarm in self.call("/health")["alarms"]]


@pytest.fixture(scope="class")
def till():
    with host.reserved():
        try:
            yield Till()
        finally:
            host.switch_off()


@pytest.fixture(autouse=True)
def _journal_of_a_failure(till):  # noqa: ARG001 - the host runs until the till closes
    yield
    print(as_root("journalctl --no-hostname --lines=40 --unit='store-manager*' | cut -c-250"))  # noqa: T201


def status(expected):
    """Return what `status` says, on one line."""
    return " ".join(as_owner(".venv/bin/store-manager status", expected).split())


def show(unit, name):
    return as_root(f"systemctl show --value --property={name} {unit}").strip()


def find_process(part):
    """Return the host's id of the only process of the store's unit that has this in its command line."""
    shown = as_root(f"systemctl status --full --lines=0 {SERVICE}")
    (pid,) = (pid for pid, line in re.findall(r"─ *(\d+) (.*)", shown) if part in line and "parent_watch" not in line)
    return pid


def list_warnings():
    """Return the texts that the owner reads with `make log ARGS=--warnings`."""
    return re.findall(r"(?m)^\w+ \d+ [\d:]+ \S+: (.*)", as_owner("make log ARGS=--warnings"))


def list_own_units():
    """Return the store's units, their links, and what systemd still knows of them."""
    files = as_root("find /etc/systemd/system -name 'store-manager*'")
    return (files + as_root("systemctl list-units --all --no-legend 'store-manager*'")).splitlines()


def list_data():
    return as_owner("find .env .lab/store-1 .lab/certificates -type f -exec cksum {} + | sort")


def is_disk_mounted():
    return MOUNT_POINT in as_root("cat /proc/mounts")


def reboot():
    host.switch_off()
    host.boot()


def open_shop_of(release, till):
    host.renew(release)
    as_owner(f"mkdir ~/backups && make setup ARGS='--yes --name \"{SHOP_NAME}\" --backup-to ~/backups'")
    till.open()
    till.require_all_sales()


def require_rollback(till):
    """Follow the manual's rollback. The release then sells and backs up under the present unit."""
    manual = (ROOT / "docs/how-to/upgrade.md").read_text().partition("## Roll back\n")[2]
    unit = as_root(f"systemctl cat {SERVICE}")
    as_owner(f"sudo systemctl stop {SERVICE}")
    as_owner(manual.partition("```sh\n")[2].partition("```")[0])
    del till.sold[1:]  # as the manual says, the data are those from before the upgrade

    reboot()

    till.require_all_sales()
    assert till.call("/health")["build"] == as_owner("git rev-parse --short=12 origin/main~").strip()
    assert (as_root(f"systemctl cat {SERVICE}"), show(SERVICE, "NRestarts")) == (unit, "0")
    assert "encrypted, verified" in as_owner(".venv/bin/store-manager backup")


class TestANewShop:
    def test_the_setup_mounts_a_fresh_disk_and_the_tablet_sells(self, till):
        host.renew()

        setup = host.set_up_shop()

        assert f"1. {host.DISK_LABEL}" in setup
        assert f"A backup was made, encrypted and read back: {BACKUPS}/" in setup
        assert "no time service" in setup
        till.open()
        till.require_all_sales()
        assert show(INHIBITOR, "ActiveState") == "active"
        assert re.match(rf"The shop sells\. Address {URL}/ .* Last backup .* in {BACKUPS} ", status(ALL_IS_WELL))

    def test_the_name_alone_leads_to_the_shop(self):
        code, page = curl(SHOP_ADDRESS)
        assert (code, URL in page) == (200, True)

    def test_the_log_of_a_good_day_has_sentences_and_no_warning(self):
        log = as_owner("make log ARGS='--lines 1000'")
        assert "The store is ready" in log
        assert not re.search(r'\{"|SELECT|/sales|Ctrl-C|keyspace:|: \w+\n', log)
        assert list_warnings() == []

    def test_make_run_says_that_the_shop_already_runs(self):
        refusal = as_owner("make run", MAKE_FAILED)
        assert ("The shop already runs" in refusal, "HTTP_PORT" in refusal) == (True, False)

    def test_a_killed_node_comes_back_and_is_one_warning(self, till):
        before = list_warnings()

        as_root(f"kill -KILL {find_process('/java -')}")

        till.require_all_sales()
        until(lambda: "answers again" in as_owner("make log"), "the log tells the end of the outage")
        (warning,) = list_warnings()[len(before) :]
        assert warning.startswith("Cassandra on 127.0.0.1 has ended, and is started again.")

    def test_a_frozen_worker_is_replaced(self, till):
        before, main_pid = list_warnings(), show(SERVICE, "MainPID")
        worker = find_process("multiprocessing-fork")

        as_root(f"kill -STOP {worker}")

        till.require_all_sales()
        assert (find_process("multiprocessing-fork") != worker, show(SERVICE, "MainPID")) == (True, main_pid)
        (warning,) = list_warnings()[len(before) :]
        assert warning == f"A worker process did not respond, so another one replaces it. (pid: {worker})"

    def test_restart_returns_when_the_shop_sells(self, till):
        before, main_pid = list_warnings(), show(SERVICE, "MainPID")

        as_owner("make restart")

        assert (curl(f"{URL}/readyz")[0], show(SERVICE, "MainPID") != main_pid) == (200, True)
        till.require_all_sales()
        assert list_warnings() == before

    def test_a_reboot_brings_back_the_shop_and_its_disk(self, till):
        reboot()

        till.require_all_sales()
        assert (is_disk_mounted(), show(INHIBITOR, "ActiveState"), till.list_alarms()) == (True, "active", [])

    def test_it_boots_and_sells_without_its_disk_and_says_so(self, till):
        host.switch_off()
        host.unplug_disk()
        host.boot()

        till.require_all_sales()
        until(lambda: till.list_alarms() == ["BACKUP_DISK_MISSING"], "the shop misses its disk")
        assert re.match(r"The shop sells\..*BACKUP_DISK_MISSING", status(NEEDS_ATTENTION))
        assert as_root("systemctl is-system-running").strip() == "running"
        assert as_root(f"find {MOUNT_POINT} -mindepth 1") == ""

    def test_a_replugged_disk_mounts_again_and_gets_backups(self, till):
        host.plug_disk()
        until(is_disk_mounted, "the disk is mounted")
        host.unplug_disk()
        until(lambda: not is_disk_mounted(), "the disk is released")
        host.plug_disk()
        until(is_disk_mounted, "the disk is mounted again")

        assert BACKUPS in as_owner(".venv/bin/store-manager backup")
        until(lambda: not till.list_alarms(), "the alarm has ended")

    def test_reset_without_a_terminal_leaves_a_stopped_shop_alone(self):
        as_owner(f"sudo systemctl stop {SERVICE}")
        data = list_data()

        assert "nothing was removed" in as_owner("make reset", MAKE_FAILED)

        assert list_data() == data
        assert re.match(r"The shop does not sell: the store is stopped\..*`make restart`", status(DOES_NOT_SELL))

    def test_uninstall_removes_the_units_and_the_setup_brings_every_sale_back(self, till):
        data = list_data()
        assert list_own_units()

        as_owner("make uninstall", answers=["y"])

        assert (list_own_units(), is_disk_mounted(), list_data()) == ([], False, data)
        printers, disk, mount_it, change_backups = "none", "1", "y", "n"
        as_owner("make setup", answers=[printers, disk, mount_it, change_backups])
        till.require_all_sales()
        assert BACKUPS in as_owner(".venv/bin/store-manager backup")

    def test_the_unit_of_a_folder_that_is_gone_rests_and_can_be_removed(self):
        as_owner(f"mv {SHOP} ~/moved")
        as_root(f"kill -KILL {show(SERVICE, 'MainPID')}")

        until(lambda: show(INHIBITOR, "ActiveState") == "inactive", "the machine may sleep again")
        assert show(SERVICE, "ActiveState") in ("failed", "inactive")
        as_owner(f"git clone --quiet {ORIGIN} new && make -C new uninstall ARGS='--gone --yes'")
        assert list_own_units() == []


class TestAShopOfTheLastRelease:
    def test_it_upgrades_under_its_unit_and_needs_no_further_step(self, till):
        open_shop_of(LAST_RELEASE, till)
        commit = host.publish()
        main_pid = show(SERVICE, "MainPID")

        upgrade = as_owner("make upgrade")

        assert "make setup" not in upgrade
        assert (till.call("/health")["build"], show(SERVICE, "MainPID")) == (commit, main_pid)
        till.require_all_sales()
        assert URL in status(ALL_IS_WELL)

    def test_the_release_sells_after_the_manuals_rollback(self, till):
        require_rollback(till)


class TestAShopWithAnOutdatedUnit:
    def test_it_upgrades_under_its_old_unit_and_is_told_to_run_the_setup_again(self, till):
        open_shop_of(VERSION_1_4, till)
        commit = host.publish()
        main_pid = show(SERVICE, "MainPID")

        upgrade = as_owner("make upgrade")

        assert "Run `make setup` again" in upgrade
        assert (till.call("/health")["build"], show(SERVICE, "MainPID")) == (commit, main_pid)
        till.require_all_sales()
        assert re.match(r"The shop sells\..*Run `make setup` again", status(NEEDS_ATTENTION))
        assert "The store is ready" in as_owner("make log ARGS='--lines 500'")
        assert curl(f"http://{SHOP_ADDRESS}/")[0] == 0

    def test_the_setup_renews_its_unit_and_keeps_its_address(self, till):
        as_owner("make setup ARGS=--yes")

        till.require_all_sales()
        assert show(SERVICE, "NoNewPrivileges") == "yes"
        assert URL in status(ALL_IS_WELL)
        assert curl(f"http://{SHOP_ADDRESS}/")[0] == 200

    def test_the_release_sells_under_the_new_unit_after_the_manuals_rollback(self, till):
        require_rollback(till)
