"""Opening stock and goods sold ahead are never exported as income."""

import pytest

from tests.support.database.keyspaces import reset
from tests.support.hledger import hledger
from tests.support.shop.new_shop import NewShop
from tests.support.shop.stock_api import Stockroom

pytestmark = pytest.mark.one_location


def test_the_export_asks_for_their_numbers_and_hledger_has_them_in_the_balance_sheet(app, database, travel):
    def number_accounts(*names):
        accounts = [{"account": name, "number": f"410{number}"} for number, name in enumerate(names)]
        shop.api.call("PATCH", "/shop", accounts=accounts)

    def export(layout, status=200):
        return shop.api.request("GET", f"/journal/export?layout={layout}&{shop.days()}&include=stock", status=status)

    reset(database)
    shop = NewShop(Stockroom(app), travel)
    shop.play("The cost is 4. Count 2. Sell 5")
    usual = ("payments:CARD", "sales", "inventory", "cost_of_goods_sold", "stock_surpluses")
    number_accounts(*usual)
    assert export("xero", status=400).json["detail"].endswith("for initial_stock, sold_ahead.")
    assert shop.api.get(f"/journal/period?{shop.days()}")["sold_ahead_lacks_number"]

    journal = export("hledger").data
    balances = hledger(journal, "balancesheetequity")
    assert (balances["equity:initial_stock"], balances["liabilities:sold_ahead"]) == ("8.00 CAD", "12.00 CAD")
    assert hledger(journal, "incomestatement")["Net:"] == "30.00 CAD", "5 sold for 50.00, and cost 20.00"

    number_accounts(*usual, "initial_stock", "sold_ahead")
    assert [number in export("xero").text for number in (",4104,", ",4105,", ",4106,")] == [False, True, True]
    assert not shop.api.get(f"/journal/period?{shop.days()}")["sold_ahead_lacks_number"]
