"""The journal in the layouts of accounting programs."""

import csv
import io
from dataclasses import replace
from datetime import UTC, date, timedelta
from decimal import Decimal
from itertools import cycle

import pytest

from store_manager.errors import RequestInvalid
from store_manager.services.money.summaries import TaxSum
from store_manager.services.reports.accounting import DOCUMENTS, FIXED_ACCOUNTS, JournalLine
from store_manager.services.reports.journal_files import Choices, write
from store_manager.services.reports.journal_layouts import LAYOUTS
from store_manager.services.reports.sales import DayRange
from store_manager.services.shop.values import Account, Shop, Tax, TaxClass

DAY = date(2026, 3, 2)
MARCH = DayRange(date(2026, 3, 1), date(2026, 3, 31), UTC)
SHOP = Shop(
    business_number="SIRET 123 456 789 00012", accounts=(Account("payments:CASH", "0530"), Account("sales", "707"))
)


def sale(day=DAY, document="order/7KQ4-M2XD/1", account="payments:CASH"):
    amount, zero = Decimal("1234.5"), Decimal(0)
    return [
        JournalLine(day, document, account, None, amount, zero),
        JournalLine(day, document, "sales", None, zero, amount),
    ]


def export(layout, lines=None, settings=SHOP, currency="EUR", closed_until=MARCH.end, **options):
    lines = sale() if lines is None else lines
    return write(lines, MARCH, Choices(layout, **options), settings, currency, closed_until=closed_until)


def refusal(*arguments, **options):
    with pytest.raises(RequestInvalid) as refused:
        export(*arguments, **options)
    return refused.value.message


@pytest.mark.parametrize(
    ("layout", "expected"),
    {
        "quickbooks": [
            "JournalNo,JournalDate,AccountName,Debits,Credits,Description,Name",
            'order/7KQ4-M2XD/1,02/03/2026,0530,1234.50,,"Order 7KQ4-M2XD/1, Payments: Cash",',
            'order/7KQ4-M2XD/1,02/03/2026,707,,1234.50,"Order 7KQ4-M2XD/1, Sales",',
        ],
        "xero": [
            "*Narration,*Date,Description,*AccountCode,*TaxRate,*Amount",
            "Order 7KQ4-M2XD/1,2 Mar 2026,Payments: Cash,0530,Tax Exempt,1234.50",
            "Order 7KQ4-M2XD/1,2 Mar 2026,Sales,707,Tax Exempt,-1234.50",
        ],
        "sage": [
            (
                "Reference,Date,Description,Ledger Account Number,Details,Analysis Type 1,Analysis Type 2,"
                "Analysis Type 3,Include on Tax Return,Debit,Credit,Exchange rate"
            ),
            "order/7KQ4-M2XD/1,02/03/2026,Order 7KQ4-M2XD/1,0530,Payments: Cash,,,,,1234.50,,",
            "order/7KQ4-M2XD/1,02/03/2026,Order 7KQ4-M2XD/1,707,Sales,,,,,,1234.50,",
        ],
    }.items(),
)
def test_a_table_has_the_columns_of_its_program(layout, expected):
    assert export(layout).text.splitlines() == expected


def test_the_fec_is_french_numbers_its_entries_and_is_named_after_the_siren():
    file = export("fec", sale() + sale(document="closing/front/3"))
    header, *rows = (line.split("\t") for line in file.text.splitlines())
    assert file.name == "123456789FEC20260331.txt"
    assert " ".join(header) == (
        "JournalCode JournalLib EcritureNum EcritureDate CompteNum CompteLib CompAuxNum CompAuxLib PieceRef PieceDate "
        "EcritureLib Debit Credit EcritureLet DateLet ValidDate Montantdevise Idevise"
    )
    assert "|".join(rows[0]) == (
        "VE|Ventes|1|20260302|0530|Paiements : Espèces|||order/7KQ4-M2XD/1|20260302|Commande 7KQ4-M2XD/1|"
        "1234,50|0,00|||20260302||"
    )
    assert [row[2] for row in rows] == ["1", "1", "2", "2"]
    for typed in ("123456789", "RCS Paris 123.456.789", "TVA FR32123456789, SIRET 12345678900012"):
        assert export("fec", settings=replace(SHOP, business_number=typed)).name == file.name
    assert "needs a SIREN" in refusal("fec", settings=replace(SHOP, business_number="NEQ 1234567890"))


def test_options_follow_the_currency_unless_they_are_given():
    assert ",03/02/2026," in export("sage", currency="CAD").text
    assert ",02/03/2026," in export("sage", currency="CAD", date_order="DMY").text
    assert ",No VAT," in export("xero", currency="GBP").text
    assert ",Sans taxe," in export("xero", tax_rate="Sans taxe").text
    assert refusal("xero", date_order="DMY") == "`date_order` does not apply to Xero."


def test_quickbooks_gets_a_customer_for_the_receivables_alone():
    settings = replace(SHOP, accounts=(*SHOP.accounts, Account("receivables", "Accounts Receivable")))
    rows = csv.DictReader(io.StringIO(export("quickbooks", sale(account="receivables"), settings).text))
    assert [(row["AccountName"], row["Name"]) for row in rows] == [
        ("Accounts Receivable", "Store Manager"),
        ("707", ""),
    ]


TAXED_SHOP = Shop(
    taxes=(Tax("VAT", ()),),
    accounts=tuple(Account(name, name[:7]) for name in ("payments:CASH", "sales", "returns", "tax:VAT")),
)


def export_to_xero(debits, taxes, currency="GBP", settings=TAXED_SHOP):
    """Return the account, rate and amount of each line. A tax is its percent, its base and the exempt sales."""
    sums = [TaxSum("VAT", *map(Decimal, tax), Decimal(0), Decimal(0)) for tax in taxes]
    lines = [
        JournalLine(DAY, f"day/{DAY}", account, None, max(Decimal(debit), 0), max(-Decimal(debit), 0), taxes=sums)
        for account, debit in debits.items()
    ]
    rows = csv.DictReader(io.StringIO(export("xero", lines, settings, currency).text))
    return [(row["*AccountCode"], row["*TaxRate"], row["*Amount"]) for row in rows]


def test_xero_gets_the_net_sales_by_rate_and_only_the_tax_that_it_does_not_add_itself():
    debits = {"payments:CASH": "23.23", "returns": "5.00", "sales": "-26.02", "tax:VAT": "-2.21"}
    assert export_to_xero(debits, [("20", "10.02", "4.00"), ("5", "4.00", "0"), ("0", "1.00", "0")]) == [
        ("payment", "No VAT", "23.23"),
        ("returns", "No VAT", "5.00"),
        ("sales", "No VAT", "-5.00"),
        ("tax:VAT", "No VAT", "-0.01"),  # Xero adds 2.00 and 0.20
        ("sales", "Zero Rated Income", "-7.00"),  # 4.00 exempt, 1.00 at 0% and 2.00 without a tax
        ("sales", "20% (VAT on Income)", "-10.02"),
        ("sales", "5% (VAT on Income)", "-4.00"),
    ]


@pytest.mark.parametrize(
    ("currency", "percent", "rate"), [("AUD", 10, "GST on Income"), ("NZD", 15, "15% GST on Income")]
)
def test_a_refund_lowers_the_sales_of_its_rate_in_xero(currency, percent, rate):
    debits = {"payments:CASH": -100 - percent, "returns": 100, "tax:VAT": percent}
    *others, last = export_to_xero(debits, [(percent, -100, 0)], currency)
    assert last == ("sales", rate, "100.00")
    assert [account for account, *_ in others] == ["payment", "returns", "sales"]


def test_xero_gets_no_rate_that_it_may_not_know_and_none_from_a_shop_without_taxes():
    debits = {"payments:CASH": 12, "sales": -10, "tax:VAT": -2}
    assert export_to_xero(debits, [(20, 10, 0)], "EUR")[1:] == [
        ("sales", "Tax Exempt", "-10.00"),
        ("tax:VAT", "Tax Exempt", "-2.00"),
    ]
    assert export("xero", currency="GBP").text.count(",No VAT,") == 2
    doubled = replace(TAXED_SHOP, tax_classes=(TaxClass("wine", ("VAT", "WET")),))
    with pytest.raises(RequestInvalid, match="tax classes have more: wine"):
        export_to_xero(debits, [], settings=doubled)


def test_missing_and_unfit_account_numbers_are_named():
    lines = sale(account="tax:GST") + sale(account="gift_cards")
    assert refusal("xero", lines) == "`layout` needs numbers in the shop's `accounts` for gift_cards, tax:GST."
    for layout, number in (("sage", "40-A"), ("fec", "70"), ("xero", "12345678901"), ("quickbooks", "=1+1")):
        settings = replace(SHOP, accounts=(*SHOP.accounts[:1], Account("sales", number)))
        assert f"account numbers {number} (sales)" in refusal(layout, settings=settings)


@pytest.mark.parametrize("layout", ["quickbooks", "xero", "sage", "fec"])
def test_every_account_and_document_has_a_name_and_a_method_stays_text(layout):
    accounts = [*FIXED_ACCOUNTS, 'payments:=A1,"X"', "tax:GONE"]
    settings = replace(SHOP, accounts=tuple(Account(account, "0530") for account in accounts))
    lines = [line for kind, account in zip(cycle(DOCUMENTS), accounts) for line in sale(DAY, f"{kind}/1", account)]
    text = export(layout, lines, settings).text
    rows = [line.split("\t") for line in text.splitlines()] if layout == "fec" else list(csv.reader(io.StringIO(text)))
    cells = {cell for row in rows for cell in row}
    assert {len(row) for row in rows} == {len(rows[0])}
    assert any(cell.endswith(': =A1,"X"') for cell in cells)
    assert not any(cell.startswith("=") for cell in cells)
    assert export("hledger", lines).text.count("\naccount ") == len(accounts)


def test_a_fec_has_the_stock_in_a_journal_of_its_own():
    lines = sale() + sale(document=f"stock/{DAY}/north")
    assert [line[:9] for line in export("fec", lines).text.splitlines()[1::2]] == ["VE\tVentes", "ST\tStocks"]


@pytest.mark.parametrize("kind", ["day", "money_correction"])
def test_the_days_of_two_locations_have_different_names(kind):
    north = replace(MARCH, location="north")
    file = write(sale(document=f"{kind}/{DAY}"), north, Choices("sage"), SHOP, "EUR", closed_until=MARCH.end)
    assert file.text.splitlines()[1].startswith(f"{kind}/2026-03-02/north,")


@pytest.mark.parametrize("layout", LAYOUTS)
def test_the_entries_of_open_days_say_that_they_are_provisional(layout):
    closed, partly_open, still_open = (export(layout, closed_until=day) for day in (MARCH.end, DAY, MARCH.start))
    assert "provis" not in closed.name + closed.text + partly_open.text
    assert "provis" in still_open.text
    assert ("-provisional." in partly_open.name) == (layout != "fec"), "the law prescribes the name of an FEC"


def test_long_journal_numbers_are_shortened_and_stay_apart():
    lines = [line for shift in (1, 2) for line in sale(document=f"closing/{'x' * 32}/{shift}")]
    numbers = {line.partition(",")[0] for line in export("quickbooks", lines).text.splitlines()[1:]}
    assert [len(number) for number in numbers] == [21, 21]


@pytest.mark.slow
@pytest.mark.parametrize(("layout", "a_day", "last"), [("xero", 30, 5), ("quickbooks", 100, 5), ("sage", 1500, 3)])
def test_a_file_that_is_too_large_is_refused_with_the_last_day_that_fits(layout, a_day, last):
    lines = [line for day in range(6) for one in range(a_day) for line in sale(DAY + timedelta(day), f"order/{one:09}")]
    assert f"`to` must be 2026-03-0{last} or earlier" in refusal(layout, lines)
    assert export(layout, [line for line in lines if line.day.day <= last])
    assert "`per` must be day" in refusal(layout, [line._replace(day=DAY) for line in lines])
