"""The files for accountants. The real hledger reads its journal."""

import csv
from datetime import datetime

from store_manager.services.reports import accounting, xero_rates
from tests.support.hledger import hledger
from tests.support.plugins.times import at
from tests.support.shop.sale_items import new_item
from tests.support.shop.tills import TillClient, configured_shop

MONTH = "from=2019-05-01&to=2019-05-31"
"""No other test takes money in it."""


def on(day):
    return at(datetime.fromisoformat(f"2019-05-{day:02}T12:00"))


def test_xero_gets_the_sales_of_a_day_and_of_a_document_by_rate(app, monkeypatch):
    monkeypatch.setitem(xero_rates._EDITIONS, "CAD", xero_rates._EDITIONS["GBP"])
    accounts = [{"account": name, "number": name[:7]} for name in ("payments:CARD", "sales", "tax:VAT")]
    with configured_shop("vat", percent=20, accounts=accounts), at(datetime.fromisoformat("2019-04-01T12:00")):
        api = TillClient(app)
        api.sell(new_item("12.00"), new_item("3.00", tax_class="zero"))
        for per in ("day", "document"):
            file = api.request("GET", f"/journal/export?layout=xero&per={per}&from=2019-04-01&to=2019-04-01").text
            assert [row[3:] for row in csv.reader(file.splitlines()[1:])] == [
                ["payment", "No VAT", "15.00"],
                ["sales", "Zero Rated Income", "-3.00"],
                ["sales", "20% (VAT on Income)", "-10.00"],
            ]


def test_the_table_of_taxes_has_the_sales_once(app):
    with configured_shop(), at(datetime.fromisoformat("2019-04-02T12:00")):
        api = TillClient(app)
        api.sell(new_item("10.00"))
        table = api.request("GET", "/orders/reports/taxes?from=2019-04-02&to=2019-04-02", Accept="text/csv").text
    rows = [(row["code"], row["taxable"], row["sales"], row["currency"]) for row in csv.DictReader(table.splitlines())]
    assert rows == [("GST", "10.00", "10.00", "CAD"), ("QST", "10.00", "", "CAD")]


def test_hledger_balances_a_month_with_returns_gift_cards_and_closings(app, monkeypatch):
    with configured_shop(accounts=[{"account": "payments:CASH", "number": "0530"}]) as till:
        counter = TillClient(app, till, price="10.00")
        with on(1):
            counter.post(f"{counter.shift()}/cash-movements", {"kind": "FLOAT", "amount": 50})
            card = counter.sell_card(20)
            order = counter.sell_units(10, {"gift_card": card["code"], "amount": 15}, {"tendered": 100})
            counter.post(f"{counter.shift()}/closing", {"counted": 171, "left_in_drawer": 60})
        with on(15):
            counter.take_back(order, method="STORE_CREDIT")
            counter.sell_card(5)
            counter.sell_units(1, {"method": "Chèque;  (perso)"})
        with on(31):
            counter.post(f"/gift-cards/{card['card_id']}/payouts", {"method": "CASH", "amount": 2, "till": till})
            counter.post(f"/gift-cards/{card['card_id']}/voids")
            counter.post(f"{counter.shift(2)}/closing", {"counted": 63, "left_in_drawer": 63})

        for per in ("day", "document"):
            response = counter.request("GET", f"/journal/export?layout=hledger&per={per}&{MONTH}")
            assert hledger(response.data, "balance") == {
                "account": "balance",
                "assets:cash_transfers": "61.00 CAD",
                "assets:payments:CASH": "63.00 CAD",
                "assets:payments:CHÈQUE; (PERSO)": "11.50 CAD",
                "expenses:cash_differences": "-1.00 CAD",
                "expenses:cash_rounding": "-0.02 CAD",
                "liabilities:gift_cards": "-5.00 CAD",
                "liabilities:store_credit": "-11.50 CAD",
                "liabilities:tax:GST": "-5.00 CAD",
                "liabilities:tax:QST": "-9.98 CAD",
                "revenues:returns": "10.00 CAD",
                "revenues:sales": "-110.00 CAD",
                "revenues:voided_balances": "-3.00 CAD",
                "total": "0",
            }
        assert (
            response.headers["Content-Disposition"]
            == 'attachment; filename="2019-05-01-2019-05-31-provisional.journal"'
        )
        assert "account assets:payments:CASH  ; number: 0530\n" in response.text

        refused = counter.get(f"/journal/export?layout=xero&{MONTH}", status=400)
        assert "gift_cards, payments:CHÈQUE; (PERSO), returns, sales" in refused["detail"]
        monkeypatch.setattr(accounting, "MAX_DOCUMENTS", 2)
        refused = counter.get(f"/journal/export?layout=hledger&per=document&{MONTH}", status=400)
        assert refused["errors"][0]["param"] == "per"
