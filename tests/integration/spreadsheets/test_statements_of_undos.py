"""A hundred lines share their reads and plain writes: in deliveries, undos, documents, exports and previews."""

from datetime import datetime
from decimal import Decimal
from uuid import uuid4

import pytest

from store_manager.dao import products as product_rows
from store_manager.database.stats import StatementStats
from store_manager.http import middleware
from store_manager.services.batches import runs
from store_manager.services.indexes import busy_days
from tests.support.database.statements import counted
from tests.support.shop import purchasing

ROWS = 100
FEW_ROWS = 20
OF_THE_BATCH = 60
"""The statements that do not depend on the number of lines."""

pytestmark = pytest.mark.usefixtures("database")


def create():
    values = {"name": "Tea", "price": Decimal(6), "cost": Decimal(2), "initial_quantity": 50}
    return runs.run("products", [{"sku": uuid4().hex, **values} for _ in range(ROWS)], currency="CAD")


@pytest.fixture(scope="module")
def lines(database):  # noqa: ARG001
    return create().lines


@pytest.fixture(autouse=True)
def _quiet_day(monkeypatch):
    """A busy day lists its changes in more partitions, so a count would depend on the tests before it."""
    monkeypatch.setattr(busy_days, "count_change", lambda *_: False)


def count_undo(batch):
    with counted() as stats:
        assert {line.taken_back for line in runs.undo(batch.head.batch_id).lines} == {"changed"}
    return stats.statements


@pytest.mark.parametrize(
    ("kind", "values", "per_line", "per_undone_line"),
    [
        ("prices", {"price": Decimal(7)}, 2, 2),
        ("counts", {"quantity": 60}, 2, 3),
        ("adjustments", {"delta": 6, "reason": "RECEIVED", "unit_cost": Decimal(3)}, 2, 3),
        ("products", {"price": Decimal(8), "quantity": 70}, 4, 6),
    ],
)
def test_a_batch_and_its_undo(lines, kind, values, per_line, per_undone_line):
    with counted() as stats:
        batch = runs.run(kind, [{"sku": line.after["sku"], **values} for line in lines], currency="CAD")
    assert stats.statements <= per_line * ROWS
    assert count_undo(batch) <= per_undone_line * ROWS


def test_a_purchase_order_with_freight_and_a_transfer(api, lines, monkeypatch):
    items = [purchasing.item(str(line.product_id), 3) for line in lines]
    order = purchasing.purchase(api, *(item | {"unit_cost": "2.50"} for item in items)).sent()
    transfer = purchasing.transfer(api, *items).sent()
    monkeypatch.setattr(middleware, "StatementStats", lambda: stats)
    for document, step, body in [
        (order, "arrivals", {"items": items}),
        (order, "freight", {"freight": "100.00"}),
        (order, "corrections", {"items": items}),
        (transfer, "arrivals", {"items": items}),
    ]:
        stats = StatementStats()
        document.post(step, *body.pop("items", ()), **body)
        assert ROWS < stats.statements <= 1.5 * ROWS


@pytest.fixture
def products_read(monkeypatch):
    """The id of each product that is read, as often as it is read."""
    read, find_many = [], product_rows.find_many

    def note(product_ids):
        found = find_many(product_ids)
        read.extend(found)
        return found

    monkeypatch.setattr(product_rows, "find_many", note)
    return read


@pytest.mark.parametrize("what", ["products", "stock"])
def test_an_export_reads_each_product_once(command, lines, products_read, what):
    assert len(command("export", what).splitlines()) > ROWS
    assert products_read.count(lines[0].product_id) == 1


def test_a_preview_looks_for_surprises_only_in_the_rows_that_change(command, lines, products_read):
    same, renamed, cheaper = (line.after["sku"] for line in lines[:3])
    content = f"sku,name,price,cost¶{same},Tea,6.00,2.0¶{renamed},Coffee,6.00,2.00¶{cheaper},Tea,2.50,2.00"
    assert "Check 2 rows" in command("import", "--preview", content=content)
    assert [products_read.count(line.product_id) for line in lines[:3]] == [2, 3, 3]


@pytest.mark.parametrize(
    ("kind", "per_line", "per_undone_line"), [("customers", 5, 34), ("balances", 10, 11), ("history", 5, 6)]
)
def test_customers_gift_cards_and_past_sales(lines, kind, per_line, per_undone_line):
    item = {"sku": lines[0].after["sku"], "quantity": Decimal(1), "price": Decimal(6)}
    make_line = {
        "customers": lambda word: {"name": word, "email": f"{word}@example.com"},
        "balances": lambda word: {"code": word, "balance": Decimal(5)},
        "history": lambda word: {"number": word, "sold_at": datetime.fromisoformat("2019-03-04"), "items": [item]},
    }[kind]
    with counted() as stats:
        batch = runs.run(kind, [make_line(uuid4().hex) for _ in range(FEW_ROWS)], currency="CAD")
    assert stats.statements <= per_line * FEW_ROWS + OF_THE_BATCH
    assert count_undo(batch) <= per_undone_line * FEW_ROWS + OF_THE_BATCH


def test_a_purchase_order_that_was_sent_comes_in_by_one_write(api, lines):
    supplier = api.call("POST", "/suppliers", name=uuid4().hex)["name"]
    order = {"supplier": supplier, "status": "SENT", "items": [{"sku": lines[0].after["sku"], "quantity": 1}]}
    with counted() as stats:
        batch = runs.run("purchases", [order | {"number": uuid4().hex} for _ in range(FEW_ROWS)], currency="CAD")
    assert stats.statements <= 9 * FEW_ROWS + OF_THE_BATCH
    assert api.call("GET", f"/purchase-orders/{batch.lines[0].planned_id}")["status"] == "SENT"
