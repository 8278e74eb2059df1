"""Files that have the columns of another kind of file. All rows are made up."""

from decimal import Decimal

import pytest

from store_manager.errors import SpreadsheetUnreadable
from store_manager.models.products import Product
from tests.support.spreadsheets import read, store_of, values_of

SHOP = store_of(Product(sku="A1", name="Mug", price=Decimal("9.00")))
CODE = "6001234567890123"


def answers_to(content):
    with pytest.raises(SpreadsheetUnreadable) as caught:
        read(content, SHOP)
    return caught.value.details["choices"]


@pytest.mark.parametrize(
    ("content", "kind"),
    [
        ("Supplier SKU,Name,Cost price,Stock,Image URL¶A1,Mug,3.00,450,mug.jpg", "costs"),
        ("SKU,Cost,Stock,Lead time¶" + "B,1.00,5,3¶" * 150 + "A1,3.00,450,3", "costs"),
        ("Invoice no,Date,Supplier ID,SKU,Qty,Price¶1,2026-01-05,S,A1,9,3.00¶2,2026-01-06,S,A1,9,3.00", "delivery"),
        ("Order ID,PO number,Date,SKU,Qty,Price¶1,P1,2026-01-05,A1,9,3.00¶2,P2,2026-01-06,A1,9,3.00", "delivery"),
        ("Date,Product,Amount¶2026-01-05,Mug,$18.00", "history"),
        ("SKU,Name,Price,Qty,Category,Sales,Created at¶A1,Mug,9,3,Home,7,2026-01-05", "products"),
        ("Supplier name,Contact name,Email¶Atelier,Ann,ann@example.com", "customers"),
        ("Vendor,Email,Balance¶Atelier,ann@example.com,200.00", "customers"),
        (f"Name,Email,Code,Balance,Expiry¶Ann,ann@example.com,{CODE},5.00,2099-01-01", "customers"),
        (f"Gift card number,Name,Email,Funds¶{CODE},Ann,ann@example.com,20.00", "gift_cards"),
    ],
    ids=lambda text: text[:40],
)
def test_a_file_that_may_be_of_two_kinds_asks(content, kind):
    assert kind in [one["kind"] for one in answers_to(content)]


@pytest.mark.parametrize(
    "content",
    [
        f"Card number,Name,Amount¶{CODE},Ann,$20.00",
        f"Code,Name,Value,Expires¶{CODE},Ann,$20.00,2099-01-01",
        f"Voucher,Recipient name,Value¶{CODE},Ann,$20.00",
        f"Gift card number,Name,Price¶{CODE},Ann,20.00",
        f"CardNo,PIN,Value¶{CODE},1234,20.00",
    ],
)
def test_cards_do_not_become_products_and_come_in_with_the_first_answer(content):
    answer = answers_to(content)[0]
    assert values_of(content, kind=answer["kind"], named=answer["columns"]) == [{"code": CODE, "balance": "20.00"}]


@pytest.mark.parametrize(
    ("content", "kind"),
    [
        ("SKU,Name,Price,Qty,Category,Order¶B1,Pot,9,3,Home,1¶B2,Pan,9,5,Home,2", "products"),
        ("SKU,Name,Price,Qty,Category,Sales¶B1,Pot,9,3,Home,70¶B2,Pan,9,5,Home,20", "products"),
        ("SKU,Name,Price,Stock,Quantity sold,Sale¶B1,Pot,9,3,1,yes¶B2,Pan,9,5,2,no", "products"),
        ("SKU,Name,Price,Category,Order,Created at¶B1,Pot,9,Home,1,2026-01-05", "products"),
        ("Name,Email,Total sales,Date,Order¶Ann,ann@example.com,20,2026-01-05,3", "customers"),
        ("Name,Email,Gift card,Amount¶Ann,ann@example.com,no,5", "customers"),
        ("SKU,Contract unit cost,Lead time¶A1,3.00,5", "costs"),
    ],
)
def test_one_column_of_another_kind_does_not_change_what_a_file_is(content, kind):
    with read(content, SHOP) as sheet:
        assert (sheet.kind.name, sheet.refused) == (kind, 0)


@pytest.mark.parametrize(
    ("header", "ended", "usable"),
    [("Disabled", "true", "false"), ("Disabled at", "2026-01-05", ""), ("Status", "Lost", "Active")],
)
def test_a_card_that_was_taken_out_of_use_brings_no_money(header, ended, usable):
    content = f"Gift card number,Balance,{header}¶{CODE}1,20.00,{ended}¶{CODE},5.00,{usable}"
    assert values_of(content) == [{"code": CODE, "balance": "5.00"}]


def test_points_are_no_money():
    assert values_of("Name,Email,Balance (points)¶Ann,a@example.com,2000") == [
        {"name": "Ann", "email": "a@example.com", "points": 2000}
    ]


def test_a_column_of_types_tells_returns_from_sales():
    content = "Order ID,Date,SKU,Qty,Price,Type¶1,2026-01-05,A1,2,9,Sale¶2,2026-01-06,A1,1,9,Refund"
    assert [sale["items"][0]["quantity"] for sale in values_of(content)] == [2, -1]


@pytest.mark.parametrize(
    ("kind", "start", "header", "cell"),
    [
        ("history", "Order ID,Date,SKU,Qty,Price¶1,2026-01-05,A1,2,9", "Returned", "Yes"),
        ("history", "Order ID,Date,SKU,Qty,Price¶1,2026-01-05,A1,2,9", "IsCancelled", "1"),
        ("history", "Order ID,Date,SKU,Qty,Price¶1,2026-01-05,A1,2,9", "Discount applied", "2.00"),
        ("costs", "SKU,Price¶A1,5.00", "Discount %", "20"),
        ("costs", "SKU,Price¶A1,500.00", "Per", "C"),
        ("delivery", "SKU,Received¶A1,10", "Qty rejected", "3"),
        ("delivery", "SKU,Qty¶A1,10", "Backordered", "3"),
        ("customers", "Name,Email¶Ann,ann@example.com", "Credit", "20.00"),
        ("customers", "Name,Email¶Ann,ann@example.com", "Outstanding balance", "20.00"),
    ],
)
def test_an_unread_column_that_may_change_the_result_is_named_unless_it_says_nothing(kind, start, header, cell):
    for value, is_named in ((cell, True), ("0.00", False)):
        with read(f"{start.replace('¶', f',{header}¶')},{value}", SHOP, kind=kind) as sheet:
            assert any(f"“{header}”" in note for note in sheet.notes()) == is_named
