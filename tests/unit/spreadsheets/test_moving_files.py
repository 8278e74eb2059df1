"""Files of a shop that moves in: nothing in them changes sides, merges or gets lost without a word."""

from decimal import Decimal
from uuid import UUID

import pytest

from store_manager.controllers.batches.line_checks import check_line
from store_manager.errors import SpreadsheetUnreadable
from store_manager.models.products import Product
from tests.support.spreadsheets import read, store_of, values_of, workbook, wrong_of

CAN = Product(product_id=UUID(int=101), sku="A2", name="Cola can", price=Decimal(2))
LOYVERSE = "Handle,SKU,Name,Track stock,Price,Cost,SKU of included item,Quantity of included item¶"


def choices_of(content, **hints):
    with pytest.raises(SpreadsheetUnreadable) as caught:
        read(content, **hints)
    return [(one["kind"], one["columns"]) for one in caught.value.details["choices"]]


def notes_of(content, target=None, **hints):
    with read(content, target, **hints) as sheet:
        return " ".join(sheet.notes())


@pytest.mark.parametrize("header", ["Balance", " SOLDE ", "Current balance"])
def test_a_bare_balance_is_a_question(header):
    content = f"Customer,Invoiced,Paid,{header}¶Atelier Nord,500.00,380.00,120.00"
    assert choices_of(content) == [("customers", {"@D": field}) for field in ("debt", "opening_balance", "")]
    assert values_of(content, named={"@D": "debt"}) == [{"name": "Atelier Nord", "debt": "120.00"}]
    assert values_of(content, named={"@D": "opening_balance"}) == [{"name": "Atelier Nord", "store_credit": "120.00"}]


@pytest.mark.parametrize(
    "content", ["Name,,Price¶Leeks,kg,3.20¶Eggs,each,0.50", workbook(["Name", None, "Price"], ["Leeks", "kg", 3.2])]
)
def test_a_filled_column_without_a_header_is_shown_and_noted(content):
    with read(content) as sheet:
        assert [(one["letter"], one["samples"][0]) for one in sheet.layout.describe()][1] == ("B", "kg")
    assert "B “” is not read, but may be the unit" in notes_of(content)
    assert "B “” has no header" in notes_of("Name,,Price¶Leeks,green,3.20")
    assert "B “”" not in notes_of(content, named={"@B": "unit"})


INVOICES = (
    "Customer,Invoice,Due date,Debt¶Atelier Nord,F1,2026-08-01,120.00¶Café Sud,F3,,30.00¶atelier nord,F2,2026-09-01,"
)


def test_the_open_invoices_of_a_customer_become_one_line():
    nord, sud = values_of(INVOICES + "50.00")
    assert nord == {
        "name": "Atelier Nord",
        "debt": "170.00",
        "open_invoices": [
            {"amount": "120.00", "due_on": "2026-08-01", "number": "F1"},
            {"amount": "50.00", "due_on": "2026-09-01", "number": "F2"},
        ],
    }
    assert sud["open_invoices"] == [{"amount": "30.00", "number": "F3"}]


def test_a_credit_note_lowers_the_debt_and_a_wrong_row_keeps_all_of_it_out():
    assert values_of(INVOICES + "-50.00")[0]["open_invoices"] == [
        {"amount": "70.00", "due_on": "2026-08-01", "number": "F1"}
    ]
    with read(INVOICES + "fifty") as sheet:
        assert [(line.row, line.refused) for line in sheet.lines] == [(2, True), (3, False)]


def test_a_customer_comes_with_terms_and_an_address_but_without_a_wrong_detail():
    content = (
        "Name,Credit limit,Days to pay,Street,City,Country,VAT number¶Nord,500,45,1 rue Haute,Lille,{},FR32123456789"
    )
    nord = {"name": "Nord", "street": "1 rue Haute", "city": "Lille", "tax_number": "FR32123456789"}
    terms, store = {"credit_limit": "500", "due_days": 45}, store_of(check=check_line)
    assert values_of(content.format("fr"), target=store) == [nord | terms | {"country": "FR"}]
    assert values_of(content.format("France"), target=store) == [nord | terms]
    assert "F “Country” is left out" in notes_of(content.format("France"), store)
    clerk = store_of(may=lambda name: name != "set_account")
    assert values_of(content.format(""), target=clerk) == [nord]
    assert "Only a manager" in notes_of(content.format(""), clerk)


def test_unclear_points_ask_for_the_decimal_sign():
    content = 'Name,Email,Points¶Atelier Nord,n@example.com,"1,250"'
    assert wrong_of(content) == [("C2", "unclear_number")]
    assert values_of(content, decimal_sign=".")[0]["points"] == 1250


def test_a_list_with_ids_and_texts_may_be_one_of_suppliers():
    assert ("suppliers", {}) in choices_of("Supplier ID,Name,Description¶1,Atelier Nord,Pottery")


def test_a_composite_item_of_one_product_is_a_pack_and_another_one_is_named():
    rows = "tray,T,Tray,N,15.50,6.00,A2,12.000¶menu,M,Menu,N,9,4,A2,2¶,,,,,,B1,1¶shot,S,Shot,N,3,1,GIN,4"
    menu, shot, tray = sorted(values_of(LOYVERSE + rows, target=store_of(CAN)), key=lambda one: one["sku"])
    assert (tray["pack_of"], tray["pack_units"], "cost" in tray) == (str(CAN.product_id), 12, False)
    assert [(one.keys() & {"pack_of", "pack_of_sku", "pack_units"}, one["cost"]) for one in (menu, shot)] == [
        (set(), "4"),
        (set(), "1"),
    ]
    assert "G “SKU of included item”" in notes_of(LOYVERSE + rows, store_of(CAN))


def test_a_pack_follows_its_base_in_the_same_file_whatever_the_case_of_its_headers():
    content = "SKU,Name,Price,Pack of,PACK UNITS,Supplier SKU¶A2-12,Cola tray,15.50,a2,12,¶A2,Cola can,2,,,1001"
    can, tray = values_of(content)
    assert (can["supplier_sku"], tray["pack_of_sku"], tray["pack_units"]) == ("1001", "a2", 12)
    assert wrong_of(content.replace("Cola can,2", "Cola can,x")) == [("C3", "not_a_number"), ("D2", "no_such_product")]


@pytest.mark.parametrize("shops", [("North", "South"), ("South", "North")])
def test_two_shops_with_one_receipt_number_have_two_sales(shops):
    rows = "".join(f"¶2026-03-02,{shop},500,{shop},1,9.00¶,,,{shop}-2,1,1.00" for shop in shops)
    sales = values_of(f"Date,Store,Receipt no,SKU,Qty,Unit price{rows}", kind="history")
    assert {one["number"]: [item["sku"] for item in one["items"]] for one in sales} == {
        "500": ["North", "North-2"],
        "500 (South)": ["South", "South-2"],
    }
