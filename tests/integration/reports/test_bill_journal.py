"""The suppliers' bills in the journal: only by the owner's choice, without counting goods twice, and in open months."""

from collections import Counter
from datetime import timedelta
from decimal import Decimal

from store_manager import clocks
from tests.support.shop.bills import Supplier
from tests.support.shop.purchasing import item


def read_debits(api, first, last, more="include=stock"):
    debits = Counter()
    for line in api.call("GET", f"/orders/reports/journal?from={first}&to={last}&{more}")["lines"]:
        debits[line["account"]] += Decimal(line["debit"]) - Decimal(line["credit"])
    return {account: str(amount) for account, amount in debits.items() if amount}


def test_bills_clear_the_received_goods_and_leave_a_closed_month_as_it_is(api, travel, today):
    acme = Supplier(api, name="Acme & Sons")
    mug = acme.goods(cost=None)
    acme.order(item(mug, 10, unit_cost="10")).post("arrivals", item(mug, 10))
    bill = acme.bill("F-1", "115.00", *acme.deliveries(), tax="15.00")
    acme.credit("C-1", "23.00", acme.send_back(item(mug, 2)), tax="3.00")
    api.call("POST", f"{acme.url_of(bill)}/payment")
    without_bills = {"inventory": "80.00", "goods_received": "-80.00"}
    assert read_debits(api, today, today) == without_bills
    api.call("PATCH", "/shop", bills_exported_from=str(today + timedelta(1)))
    assert read_debits(api, today, today) == without_bills

    api.call("PATCH", "/shop", bills_exported_from=str(today))
    with_bills = {"inventory": "80.00", "purchase_tax": "12.00", "payables": "23.00", "supplier_payments": "-115.00"}
    assert read_debits(api, today, today) == with_bills
    exported = api.send("GET", f"/journal/export?layout=hledger&from={today}&to={today}").text
    assert "Bill F-1, Acme & Sons" in exported
    assert "liabilities:payables  -115.00 CAD" in exported

    mistaken = acme.bill("F-2", "11.50", tax="1.50")
    travel.by(days=2)
    since_export = f"late_after={clocks.now().isoformat()}Z"
    travel.by(minutes=1)
    api.call("DELETE", acme.url_of(mistaken))
    reversal = {"goods_received": "-10.00", "purchase_tax": "-1.50", "payables": "11.50"}
    assert read_debits(api, today, today, since_export) == reversal

    travel.by(days=38)
    first_open_day = (today.replace(day=1) + timedelta(31)).replace(day=1)
    api.call("POST", "/journal/closings", month=f"{today:%Y-%m}")
    api.call("DELETE", f"{acme.url_of(bill)}/payment")
    api.call("DELETE", acme.url_of(bill))
    late = acme.bill("F-1", "110.00", dated_on=str(today), tax="10.00")
    assert (late["dated_on"], late["entries"][0]["booked_on"]) == (str(today), str(first_open_day))
    assert read_debits(api, today, first_open_day - timedelta(1)) == with_bills
    corrections = {"purchase_tax": "-5.00", "payables": "-110.00", "supplier_payments": "115.00"}
    assert read_debits(api, first_open_day, clocks.now().date()) == corrections
