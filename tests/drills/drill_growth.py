"""The shop of `compose/shop.yml` grows to three machines, by the steps of docs/how-to/three-machines.md. Needs root."""

import shutil
import ssl

from store_manager.maintenance.backups.schedules import CHECK_EVERY_S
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


def test_clients_keep_their_address_certificate_key_and_orders(tmp_path):
    with empty_machines() as shop:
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
