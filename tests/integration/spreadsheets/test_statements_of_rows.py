"""A changed price or a counted row costs at most two statements, by the API and by `store-manager import`."""

from datetime import timedelta
from decimal import Decimal
from math import ceil

import pytest

from store_manager import clocks
from store_manager.app import create_app
from store_manager.dao.indexes import MAX_SHARED_PARTITIONS
from store_manager.database.stats import StatementStats
from store_manager.http import middleware
from store_manager.services.batches import runs
from store_manager.services.catalogue.products import PRODUCTS
from store_manager.services.indexes import busy_days
from store_manager.services.stock import balances
from store_manager.services.unique_values import lookups
from tests.support.database.statements import counted
from tests.support.shop.owners import made, sign_in
from tests.support.shop.shops import new_key
from tests.support.waiting import until

ROWS = 100
SKUS = [f"TEA-{number}" for number in range(ROWS)]


@pytest.fixture(scope="module")
def ids(database):  # noqa: ARG001
    """Products that were changed before, because each change also lists the former one again."""
    values = {"name": "Tea", "price": Decimal(6), "cost": Decimal(2), "initial_quantity": 5}
    batch = runs.run("products", [{"sku": sku, **values} for sku in SKUS], currency="CAD")
    runs.run("prices", [{"sku": sku, "price": Decimal(5)} for sku in SKUS])
    runs.run("counts", [{"sku": sku, "quantity": 6} for sku in SKUS])
    return [line.product_id for line in batch.lines]


@pytest.fixture(autouse=True)
def _clocks_agree(monkeypatch):
    """Otherwise a stock that the last test has changed would count as moved during the stocktake."""
    monkeypatch.setattr(clocks, "USUAL_SKEW", timedelta(0))


@pytest.fixture(autouse=True)
def _quiet_day(monkeypatch):
    """A busy day lists its changes in more partitions, so a count would depend on the tests before it."""
    monkeypatch.setattr(busy_days, "count_change", lambda *_: False)


def test_a_price_list(ids):
    with counted() as stats:
        batch = runs.run("prices", [{"product_id": key, "price": Decimal(7)} for key in ids])
    assert {line.outcome for line in batch.lines} == {"changed"}
    assert ROWS < stats.statements <= 2 * ROWS


def test_a_stocktake_of_the_back_office_while_the_shop_sells(api, ids):
    counted_at = clocks.now()
    until(lambda: clocks.now() > counted_at)
    api.sell(*({"product_id": str(key), "quantity": 1} for key in ids[:5]))
    lines = [{"product_id": key, "quantity": 20, "location": "main", "counted_at": counted_at} for key in ids]
    with counted() as stats:
        batch = runs.run("counts", lines)
    assert [line.after["quantity"] for line in batch.lines] == [19] * 5 + [20] * 95
    assert ROWS < stats.statements <= 2 * ROWS


@pytest.mark.parametrize(
    ("headers", "cells", "name", "value"),
    [
        ("price", "8.00", "price", 8),
        ("name,price,cost", "Tea,9.00,2.50", "price", 9),
        ("counted", "8", "on_hand", 8),
        ("counted,counted at", "9,{now}Z", "on_hand", 9),
    ],
)
def test_an_import_with_its_preview(command, ids, headers, cells, name, value):
    cells = cells.format(now=clocks.now().isoformat())
    with counted() as stats:
        command("import", "--yes", content=f"sku,{headers}¶" + "¶".join(f"{sku},{cells}" for sku in SKUS))
    stored = lookups.find_many(PRODUCTS, ids) if name == "price" else balances.find_many(ids)
    assert {getattr(one, name) for one in stored.values()} == {value}
    notes = ceil(ROWS / MAX_SHARED_PARTITIONS) if "cost" in headers else 0  # that each product's value is outdated
    assert ROWS < stats.statements <= 2 * ROWS + notes


@pytest.mark.usefixtures("ids")
@pytest.mark.parametrize("headers", ["price", "counted"])
def test_a_file_with_its_preview_by_an_access_key(settings, database, monkeypatch, headers):
    [client] = sign_in(create_app(settings, database), "Ann")
    monkeypatch.setattr(middleware, "StatementStats", lambda: stats)
    for value in (11, 12):  # the second change lists the first one again, with its caller
        stats = StatementStats()
        content = f"sku,{headers}\n" + "\n".join(f"{sku},{value}" for sku in SKUS)
        sheet = made(client.post("/spreadsheets", data=content))
        path, body = f"/batches/{sheet['batch']}", {"lines": [line["values"] for line in sheet["lines"]]}
        made(client.post(path, json=body, query_string={"preview": "true"}))
        batch = client.post(path, json=body, headers={"Idempotency-Key": new_key()}).json
        assert (batch["created_by"], {line["outcome"] for line in batch["lines"]}) == ("Ann", {"changed"})
        assert ROWS < stats.statements <= 2 * ROWS
