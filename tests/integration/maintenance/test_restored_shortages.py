"""Shortages and waiting orders come back from a backup that was made meanwhile, and from the tills' records."""

from decimal import Decimal

import pytest

from store_manager.services.shop import presets, shop
from tests.support import backups
from tests.support.audits import find_wrong
from tests.support.database.keyspaces import clear, reset
from tests.support.increments import SECRET, Chain
from tests.support.shop.purchasing import item, new_goods
from tests.support.shop.tills import TillClient, pick
from tests.support.waiting import until

CARD, ANYWAY = {"method": "CARD"}, {"allow_short": True}


class Till(TillClient):
    """Insists on units that are not there, and keeps the records of its responses."""

    def __init__(self, app):
        super().__init__(app, "front")
        self.records, self.product_ids, self.order_paths = [], [], []

    def request(self, method, path, body=None, **options):
        response = super().request(method, path, body, Till_Records="true", **options)
        self.records += response.json.get("till_records", [])
        return response

    def add_product(self, quantity):
        self.product_ids.append(new_goods(quantity, price=Decimal("10.00")))
        return self.product_ids[-1]

    def sell_anyway(self, product_id, quantity):
        return self.sell_units(items=[item(product_id, quantity)], **ANYWAY)

    def order(self, product_id, quantity):
        order = self.post("/orders", {"items": [item(product_id, quantity)]} | ANYWAY)
        self.order_paths.append(f"/orders/{order['order_id']}")
        return self.order_paths[-1]

    def edit(self, path, *items):
        self.request("PUT", f"{path}/items", {"items": items} | ANYWAY)

    def hand_over(self, path, **body):
        self.post(f"{path}/payment", CARD | {"till": self.till})
        self.post(f"{path}/fulfilment", body | ANYWAY)

    def read_stocks(self):
        return [pick(self.get(f"/stocks/{key}"), "quantity available short sold_ahead") for key in self.product_ids]

    def read_lists(self):
        short = {one["product_id"] for one in self.get("/stocks/reports/low-stock?short=true")["stocks"]}
        return short, [self.get(f"{path}/waiting")["items"] for path in self.order_paths]


@pytest.fixture
def till(app, database):
    reset(database)
    shop.change(presets.expand({"preset": "quebec", "tills": [{"till": "front"}]}, "CAD"))
    return Till(app)


def lose_and_restore(chain, settings):
    (key := chain.folder / "key").write_text(SECRET)
    clear(chain.database)
    assert "Audit: 0 wrong" in backups.run(settings, "restore", chain.folder, "--key", key, "--yes")


@pytest.mark.parametrize("is_increment", [False, True], ids=["full", "increment"])
def test_a_backup_that_was_made_while_selling_short_is_restored(till, database, settings, tmp_path, is_increment):
    sold, ordered, delivered = till.add_product(1), till.add_product(1), till.add_product(None)
    chain, steps = Chain(database, settings, tmp_path), {"stocks", "orders", "recent changes, round 1"}
    till.sell_anyway(delivered, 7)
    if is_increment:
        chain.save()

    def work():
        till.sell_anyway(sold, 2)
        till.hand_over(till.order(ordered, 3), items=[item(ordered, 1)])
        till.post(f"/stocks/{delivered}/adjustments", {"delta": 1, "reason": "RECEIVED", "unit_cost": "3.00"})

    def keep_working(step, _rows):
        if step in steps:
            steps.remove(step)
            work()

    work()
    assert chain.save(keep_working) == is_increment
    lists = till.read_lists()
    lose_and_restore(chain, settings)
    # Two deliveries came after their stock was read, and no order makes the backup read it again.
    assert till.read_stocks() == [[0, 0, 4 * 2 - 1, 4 * 2 - 1], [0, 0, 4 * 3 - 1, 4 - 1], [0, 0, 7 - 2, 7 - 2]]
    assert till.read_lists() == lists


def test_short_sales_and_waiting_orders_come_back_from_the_tills(till, database, settings, tmp_path):
    sold, waiting, edited, in_part, whole, cancelled, promised = (till.add_product(2) for _ in range(7))
    uncounted, early = till.add_product(None), {key: till.order(key, 3) for key in (edited, whole, cancelled)}
    (chain := Chain(database, settings, tmp_path)).save()
    till.take_back(till.sell_anyway(sold, 5), items=[item(sold, 1)])
    till.order(waiting, 1)
    till.edit(till.order(waiting, 2), item(waiting, 4))
    till.edit(early[edited], item(edited, 6), item(uncounted, 1))
    till.hand_over(till.order(in_part, 5), items=[item(in_part, 3)])
    till.hand_over(early[whole])
    till.sell_anyway(cancelled, 1)
    till.request("DELETE", early[cancelled])
    till.order(promised, 2)
    till.sell_anyway(promised, 1)
    before = till.read_stocks(), till.read_lists()
    assert [short for _, _, short, _ in before[0]] == [2, 3, 4, 3, 1, 0, 1, 1]

    lose_and_restore(chain, settings)
    assert till.get(f"/stocks/{sold}")["available"] == 2
    for _ in range(2):  # the second time changes nothing
        till.post("/restore/uploads", {"records": till.records, "till": till.till})
        until(lambda: not till.post("/restore/applications")["waiting"], "all records are applied")
        assert (till.read_stocks(), till.read_lists()) == before
    assert find_wrong() == []
