"""A shop on three machines, by the commands of docs/how-to/three-machines.md. Needs root.

`make drill DRILLS=machines ARGS=-s` prints how long orders took. Each test leaves the shop whole, but the last one
erases the machines, and lets the shop of `compose/shop.yml` grow onto them.
"""

import shutil
import ssl

import pytest

from store_manager.maintenance.backups.schedules import CHECK_EVERY_S
from tests.support.hosting.hosts import Host
from tests.support.hosting.three_machines import (
    DRILL_SETTINGS,
    MACHINES,
    MARKS,
    SHOP,
    START_S,
    UP,
    empty_machines,
    install,
)
from tests.support.waiting import eventually, until

ONE_MACHINE = "--project-name shop --file ../shop.yml"

pytestmark = MARKS


@pytest.fixture(scope="module")
def machines():
    with empty_machines() as machines:
        yield machines


@pytest.fixture(scope="module")
def shop(machines):
    """A fresh installation."""
    shop = machines
    shop.generate()
    shop.on_each(install)
    shop.on_each(shop.copy_folder)
    shop.on_each(lambda host: host.compose(UP))
    first = shop.hosts[0]
    shop.client.tls = ssl.create_default_context(cafile=first.folder / "private/proxy/root.crt")
    shop.client.access_key = first.compose("run --rm -T --no-deps schema keys create Marie --role owner").strip()
    shop.wait_until_whole()
    return shop


def test_the_first_repair_runs_by_itself_and_only_the_key_is_missing(shop):
    assert eventually(lambda: "full repair is complete" in shop.hosts[0].compose("logs repairs"), START_S)
    eventually(lambda: shop.client.call("GET", "/health")[1]["alarms"], START_S)  # until the first backup
    [reason] = shop.client.call("GET", "/health")[1]["reasons"]
    assert "store-manager backup-key" in reason, "only the backups' key is missing"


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
        install(dead)
        shop.copy_folder(dead)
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


def open_on_one_machine(host, client, root):
    file = host.folder.with_name("shop.yml")
    file.write_text(file.read_text().replace("\nname: shop\n", "\n"))  # Compose 1, which Debian has, knows no `name`
    file.with_name(".env").write_text(f"SHOP_ADDRESS={SHOP}\n{DRILL_SETTINGS}")
    host.change_address(SHOP)
    host.compose(f"{ONE_MACHINE} {UP}")
    client.access_key = host.compose(f"{ONE_MACHINE} run --rm -T store keys create Marie --role owner").strip()
    proxy = host.compose(f"{ONE_MACHINE} ps --quiet proxy").strip()
    host.run("docker", "cp", f"{proxy}:/data/caddy/pki/authorities/local", root)
    client.tls = ssl.create_default_context(cafile=root / "root.crt")
    until(client.is_ready)


def test_clients_keep_their_address_certificate_key_and_orders_when_one_machine_grows_to_three(machines, tmp_path):
    shop = machines
    shop.erase()
    old, root = shop.hosts[0], tmp_path / "shop-root"
    shop.on_each(install)
    open_on_one_machine(old, shop.client, root)
    with shop.selling("one machine") as before:
        pass

    for words in ("stop store backup", "run --rm -T backup backup /backups/move.backup", "down"):
        old.compose(f"{ONE_MACHINE} {words}")
    old.change_address(MACHINES[0])
    shop.generate("--root", str(root))
    shop.on_each(shop.copy_folder)
    shop.on_each(lambda host: host.compose(f"{UP} cassandra"))
    (old.folder / "backups").mkdir()
    shutil.copy(old.folder.parent / "backups" / "move.backup", old.folder / "backups")
    old.compose("run --rm -T backup restore /backups/move.backup --keep-keys --yes")
    shop.on_each(lambda host: host.compose(UP))
    shop.wait_until_whole()

    wait_s = START_S + 2 * CHECK_EVERY_S  # the machines take turns, so the last one may be refused twice
    assert eventually(lambda: all(any(host.folder.glob("backups/store*.backup")) for host in shop.hosts), wait_s)
    old.power_off()
    with shop.selling("without the old machine"):
        before.check(shop.client)
    shop.hosts[1].compose("exec -T store store-manager audit")
