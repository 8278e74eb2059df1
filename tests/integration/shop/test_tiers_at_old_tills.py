"""A till of version 1.4.0 meets tiers and a kit. Its released scripts price the baskets."""

import json
import subprocess
import tarfile
from io import BytesIO
from pathlib import Path
from uuid import uuid4

import pytest

from tests.support.shop.sale_items import new_item, pick

ROOT = Path(__file__).parents[3]
VERSION_1_4 = "6ec018a6"
PRESENT_SCRIPTS = ROOT / "store_manager/web/static"

pytestmark = pytest.mark.skipif(not (ROOT / ".git").exists(), reason="needs a clone, not an archive")


@pytest.fixture
def released_scripts(tmp_path):
    command = ["git", "archive", f"{VERSION_1_4}:store_manager/web/static", "till", "shared", "ui"]
    with tarfile.open(fileobj=BytesIO(subprocess.check_output(command, cwd=ROOT))) as archive:
        for script in (one for one in archive if one.name.endswith(".js")):
            (tmp_path / script.name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / script.name).write_bytes(archive.extractfile(script).read())
    (tmp_path / "package.json").write_text('{"type": "module"}')
    return tmp_path


def ring_up(scripts, api, items, customer=None):
    """Return the online and the offline request of a till that has these scripts, and reads this store."""
    goods = [item | {"product": api.call("GET", f"/products/{item['product_id']}")} for item in items]
    known = {"shop": api.call("GET", "/shop"), "promotions": api.call("GET", "/promotions")["promotions"]}
    command = ["node", ROOT / "tests/support/till_requests.js", (scripts / "till").as_uri()]
    given = json.dumps(known | {"goods": goods, "customer": customer})
    return pick(json.loads(subprocess.check_output(command, input=given, text=True)), "online offline")


def saved_by(sale):
    return [pick(promotion, "name amount") for promotion in sale["promotions"]]


@pytest.mark.usefixtures("till")
def test_an_old_till_gives_no_tier_and_is_refused_online_and_flagged_offline(api, released_scripts):
    tea, mug, wine, bread = new_item("10.00"), new_item("10.00"), new_item("9.99", 6), new_item("4.00")
    parts = [{"count": 1, "products": [item["product_id"]]} for item in (tea, mug)]
    api.call("POST", "/promotions", name="Set", kind="group", parts=parts, price="15.00", barcode=uuid4().hex[:12])
    case = {"products": [wine["product_id"]], "steps": [{"from": 6, "price": "8.50"}]}
    api.call("POST", "/promotions", name="Case", kind="tiers", **case)
    trade = {"customer_groups": ["Trade"], "steps": [{"from": 1, "percent": 10}]}
    api.call("POST", "/promotions", name="Trade", kind="tiers", **trade)
    trader = api.call("POST", "/users", name="Zoé", customer_group="Trade")
    items = [tea, mug, wine, bread]

    online, _ = ring_up(released_scripts, api, [tea, mug, bread])
    assert saved_by(api.call("POST", "/sales", **online)) == [("Set", "5.00")]

    jam = new_item("5.00", 2)  # an old till lets an earlier offer take the parts of a kit
    api.call("POST", "/promotions", name="Jam", kind="each", percent=10, products=[jam["product_id"]])
    pair = [{"count": 2, "products": [jam["product_id"]]}]
    api.call("POST", "/promotions", name="Pair", kind="group", parts=pair, price="8.00", barcode=uuid4().hex[:12])
    online, _ = ring_up(released_scripts, api, [jam])
    assert api.call("POST", "/sales", status=409, **online)["code"] == "TOTAL_CHANGED"

    online, offline = ring_up(released_scripts, api, items, trader)
    assert api.call("POST", "/sales", status=409, **online)["code"] == "TOTAL_CHANGED"
    sale = api.call("POST", "/sales", **offline)
    assert (sale["total"], saved_by(sale)) == (offline["expected_total"], [("Set", "5.00")])
    assert [pick(flag, "kind line expected actual") for flag in sale["flags"]] == [
        ("PROMOTION", 2, "8.94", "0.00"),
        ("PROMOTION", 3, "0.40", "0.00"),
    ]

    for request in ring_up(PRESENT_SCRIPTS, api, items, trader):  # the till has reloaded
        sale = api.call("POST", "/sales", **request)
        assert (saved_by(sale), sale["flags"]) == ([("Set", "5.00"), ("Case", "8.94"), ("Trade", "0.40")], [])

    for returned in ([wine | {"quantity": 1}, mug], [wine | {"quantity": 5}], [tea, bread]):
        sale = api.call("POST", f"/orders/{sale['order_id']}/returns", items=returned)
    assert sale["paid_back"] == request["expected_total"]
