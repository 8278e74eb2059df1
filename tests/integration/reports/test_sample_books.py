"""The books of the sample shop, which brings in its stock by counts. It needs an empty store."""

from datetime import UTC, timedelta
from decimal import Decimal

import pytest

from store_manager.services.samples import first_start, full_shop
from tests.support.audits import find_wrong
from tests.support.database.keyspaces import reset
from tests.support.hledger import hledger
from tests.support.shop.stock_api import Stockroom

pytestmark = pytest.mark.one_location


@pytest.mark.parametrize("had_first_start", [True, False])
def test_the_samples_result_is_below_its_revenue_and_hledger_agrees(app, database, today, monkeypatch, had_first_start):
    reset(database)
    monkeypatch.setattr(full_shop, "DAYS", 1)
    if had_first_start:
        list(first_start.load("CAD"))
    list(full_shop.load("CAD", UTC))
    api, days = Stockroom(app), f"from={today - timedelta(days=90)}&to={today + timedelta(days=1)}"
    assert len(api.get("/users?customer_group=trade")["users"]) >= 2
    assert "Trade price" in [one["name"] for one in api.get("/promotions")["promotions"]]
    page = api.get(f"/journal/period?{days}")
    assert 0 < Decimal(page["result"]) < Decimal(page["revenue"]) < Decimal(page["initial_stock"])
    assert (page["surpluses"], page["revaluations"]) == ("0.00", "0.00")
    moved = api.get(f"/stocks/reports/roll-forward?from={today}&to={today}&dates=event")
    assert Decimal(moved["opening"]) > 0
    assert (Decimal(moved["initial_stock"]) > 0) == had_first_start, "only a first start counts today"
    assert (moved["surpluses"], moved["sold_ahead"], moved["revaluations"]) == ("0.00", "0.00", "0.00")
    assert not {name: units for name, units in moved.items() if name.endswith("unknown_units") and units}

    journal = api.request("GET", f"/journal/export?layout=hledger&{days}&include=stock").data
    balances = hledger(journal, "balancesheetequity")
    assert hledger(journal, "incomestatement")["Net:"] == f"{page['result']} CAD"
    assert balances["equity:initial_stock"] == f"{page['initial_stock']} CAD"
    assert balances["assets:inventory"] == f"{page['closing_stock']} CAD"
    assert api.get("/locations?needs_set_up_until=true")["locations"] == []
    assert page["losses"] == "0.00"
    assert find_wrong() == []
