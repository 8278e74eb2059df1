"""An owner tries the restore sheet on a spare computer, while the shop sells."""

import re
from contextlib import suppress

import urllib3


def try_sheet(shop, machines, spare, backups):
    """Restore, copy the shop's `.env`, and start the trial. Call it inside `shop.selling()`."""
    first = machines[0]
    sheet = first.folder / "restore-sheet.txt"
    first.type("backup")
    before = sorted(backups.iterdir())
    arguments = "--restore", backups, "--key", sheet, "--trial", "--keep-keys", "--yes", "--no-autostart"
    printed = spare.type("setup", *arguments)
    assert "Audit: 0 wrong" in printed
    url, port = re.search(r"(http://\S+:(\d+))/sign-in#", printed).groups()
    (spare.folder / ".env").write_text((first.folder / ".env").read_text())
    spare.environment["HTTP_PORT"] = port

    def list_products():
        assert spare.process.poll() is None, spare.log.read_text()[-3000:]
        with suppress(urllib3.exceptions.HTTPError):
            headers = {"Authorization": f"Bearer {shop.key}"}
            return urllib3.request("GET", f"{url}/products", headers=headers, retries=False).json().get("products")

    spare.start()
    try:
        products = shop.wait(list_products, "the trial serves")
        assert [one["sku"] for one in products] == [one["sku"] for one in shop.call("GET", "/products")["products"]]
        assert "It makes no backup" in spare.type("backup", backups, status=1)
        shop.await_sales()
        shop.await_protection(*machines)
        assert not {"NAME_TAKEN", "RESTORED_ELSEWHERE"} & set(shop.list_alarms(first))
    finally:
        spare.kill()
    assert sorted(backups.iterdir()) == before
    assert not list(spare.folder.glob(".lab/certificates/*"))
