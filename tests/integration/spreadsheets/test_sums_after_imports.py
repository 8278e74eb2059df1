"""An import of past sales leaves no sum for the first report to make."""

from datetime import datetime, timedelta
from decimal import Decimal
from uuid import uuid4

import pytest

from store_manager import clocks
from store_manager.dao import sales_sums as sum_rows
from store_manager.services.batches import runs
from store_manager.services.money import journal
from store_manager.services.upkeep.sales_summing import SalesSums
from tests.support.database.statements import counted

pytestmark = [pytest.mark.usefixtures("database"), pytest.mark.one_location]


@pytest.fixture
def read_from_sums(api, monkeypatch):
    """Return the revenues of a day. The report must not read an order."""

    def read(day):
        with monkeypatch.context() as patch:
            patch.setattr(sum_rows, "find_orders", lambda *_: pytest.fail("a sum was missing"))
            days = api.call("GET", f"/orders/reports/sales-by-day?from={day}&to={day}")["days"]
        return [one["revenue"] for one in days]

    return read


def test_the_command_ends_with_the_sums_of_an_import_and_of_its_undo(command, read_from_sums, undo):
    for number, price in enumerate(("9.00", "4.00")):
        content = f"Date,Receipt no,SKU,Qty,Unit price¶2006-05-17,{number},A,1,{price}"
        command("import", "--yes", "--as", "history", content=content)
    assert read_from_sums("2006-05-17") == ["13.00"]
    assert journal.list_days(journal.FIRST_TIME, datetime.fromisoformat("2006-06-01")) == [], (
        "so no sum of the journal is outdated"
    )
    undo()
    assert read_from_sums("2006-05-17") == ["9.00"]


def test_a_server_makes_the_sums_when_an_import_has_ended(settings, travel, read_from_sums):
    with travel.to(datetime.fromisoformat("2007-09-01 12:02")):
        job = SalesSums(settings)
        job.catch_up()
        item = {"sku": "A", "quantity": Decimal(1), "price": Decimal(9)}
        sale = {"number": uuid4().hex, "sold_at": clocks.now() - timedelta(days=107), "items": [item]}
        runs.run("history", [sale], currency="CAD")
        travel.by(seconds=10)
        job.catch_up()
        assert read_from_sums("2007-05-17") == ["9.00"]
        with counted() as stats:
            job.catch_up()
        assert stats.statements == 0
