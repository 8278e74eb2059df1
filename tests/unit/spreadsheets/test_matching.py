"""Which product a row finds, what people answer, and whether a document adds up. `¶` is a line end."""

from dataclasses import replace
from decimal import Decimal
from unittest.mock import Mock
from uuid import uuid4

import pytest

from store_manager.errors import SpreadsheetUnreadable
from store_manager.models.products import Product
from store_manager.models.suppliers import SupplierMatch
from store_manager.services.text.normalization import normalize_code
from tests.support.spreadsheets import read, store_of, values_of, wrong_of

EAN = "4006381333931"


def product(sku, name, **values):
    return Product().replace(product_id=uuid4(), sku=sku, name=name, price=Decimal(50), **values)


GOODS = (
    product("A1", "Mug", barcode=EAN, supplier="Acme", supplier_sku="AC-77", pack_size=6),
    product("A2", "Cola can", supplier="Acme", supplier_sku="1001", pack_size=24),
    product("1001", "Teapot"),
    product("2002", "Tomato can", barcode="96385074"),
    product("B", "Brie", unit="g", price_per=1000),
)
STORE = store_of(*GOODS)


def booked(content, target=STORE, **hints):
    lines = values_of(content, target=target, **hints)
    return "; ".join(f"{one['delta']} {one.get('sku') or one['barcode']} at {one.get('unit_cost')}" for one in lines)


def after(content, **hints):
    """Return the store that has remembered the answers for a document of Acme."""
    with read(content, STORE, supplier="Acme", **hints) as sheet:
        matches = {normalize_code(one.values["code"]): SupplierMatch(**one.values) for one in sheet.new_matches}
    return store_of(*GOODS, recall_matches=lambda supplier: dict(matches) if supplier == "Acme" else {})


@pytest.mark.parametrize(
    ("content", "expected"),
    [
        ("Supplier SKU,Name,Delivered,Unit cost¶1001,Cola can,24,0.50", "24 A2 at 0.50"),
        ("Supplier SKU,Delivered,Unit cost¶ ac-77 ,6,3.10", "6 A1 at 3.10"),
        (f"Item no,EAN,Delivered,Unit cost¶AC-77,{EAN},6,3.10", "6 A1 at 3.10"),
        (f"Item no,EAN,Name,Delivered¶X9,{EAN},Becher,6", "6 A1 at None"),
        ("Item no,Description,Delivered¶2002, TOMATO-CAN,6", "6 2002 at None"),
        ("Name,Delivered¶teapot,1", "1 1001 at None"),
        ("SKU,Delivered,Unit cost,Per,Line total¶A2,200,45.00,100,90.00", "200 A2 at 0.45"),
        ("SKU,Delivered,Unit cost,Per¶A2,200,45.00,100", "200 A2 at 0.45"),
        ("SKU,Delivered,Price per 100¶A2,200,45.00", "200 A2 at 0.45"),
        ("SKU,Delivered,Extended price¶A2,200,90.00", "200 A2 at 0.45"),
        ("SKU,Delivered,Einheit,Unit cost¶B,2,kg,20.00", "2000 B at 20.00"),
        ("SKU,Delivered,Unit,Unit cost¶A2,2,case,12.00", "48 A2 at 0.50"),
        ("SKU,Cases received,Unit cost¶A2,2,0.50", "48 A2 at 0.50"),
        (
            "SKU,Delivered,Unit,Line total¶A2,3,,10.00¶A1,2,,0.00¶B,1.5,kg,30.00",
            "3 A2 at 3.3333; 2 A1 at 0.00; 1500 B at 20.00",
        ),
        ("SKU,Delivered,Unit cost,Total¶A2,300,0.33,100.00", "299 A2 at 0.3333; 1 A2 at 0.34"),
        ("SKU,Delivered,Retail price,Line total¶A2,10,2.00,20.00", "10 A2 at None"),
        ("SKU,Delivered,Unit cost,Total incl. VAT¶A2,10,1.00,12.00", "10 A2 at 1.00"),
    ],
)
def test_a_delivery_books_the_product_and_the_amount_that_it_means(content, expected):
    assert booked(content) == expected


@pytest.mark.parametrize(
    ("content", "kind", "candidates"),
    [
        (f"Item no,EAN,Name,Delivered¶1001,{EAN},Mug,6", None, {"A1", "A2", "1001"}),
        ("Item no,Delivered¶1001,6", None, {"A2", "1001"}),
        ("Item no,Name,Delivered¶2002,Lemonade can,6", None, {"2002"}),
        ("Item no,EAN,Delivered¶2002,5901234123457,6", None, {"2002"}),
        ("Supplier SKU,Delivered¶2002,6", None, {"2002"}),
        ("Item no,Name,Delivered¶2002,,6", None, {"2002"}),
        ("Item no,Name,Delivered¶2002,Tomato can opener,6", None, {"2002"}),
        ("Item no,Name,Delivered¶2002,Tomato can 5 kg,6", None, {"2002"}),
        ("Supplier SKU,Name,Delivered¶2002,Tom,6", None, {"2002"}),
        ("Product ID,Name,Delivered¶2002,Lemonade,6", None, {"2002"}),
        ("Item no,Description,Price¶2002,Lemonade,0.40", "costs", {"2002"}),
        ("PO,Supplier,Item no,Ordered¶7,Acme,1001,6", "purchases", {"A2", "1001"}),
        (f"SKU,Barcode,Stock¶1001,{EAN},6", None, {"A1", "1001"}),
        (f"SKU,Barcode,Price¶1001,{EAN},6", None, {"A1", "1001"}),
        ("Name,Delivered¶Saucer,6", None, set()),
    ],
)
def test_a_row_in_doubt_is_a_question_in_each_kind_of_file_until_it_is_answered(content, kind, candidates):
    with read(content, STORE, kind=kind) as sheet:
        [item] = sheet.items
        assert (sheet.accepted, item.status, {one.sku for one in item.candidates}) == (0, "open", candidates)
    [line] = values_of(content, target=STORE, kind=kind, matches={2: "A1"})
    assert line.get("items", [line])[0]["sku"] == "A1"


@pytest.mark.parametrize("header", ["Name", "Description of goods"])
@pytest.mark.parametrize("name", ["Gilded brass bracelet 45 cm", "Gilded brass necklace 60cm"])
def test_a_similar_name_does_not_confirm_a_code(header, name):
    shop = store_of(product("15", "Gilded brass necklace 45 cm"))
    assert wrong_of(f"Item no,{header},Delivered¶15,{name},6", target=shop) == [("A2", "doubtful_product")]


@pytest.mark.parametrize(
    ("content", "hints"),
    [
        ("Item no,Delivered¶2002,6", {}),
        ("Product ID,Delivered¶2002,6", {}),
        ("Item no,Cost¶2002,6", {"kind": "costs"}),
        ("SKU,Delivered¶2002,6", {"supplier": "Acme"}),
    ],
)
def test_a_file_with_nothing_but_codes_is_asked_whose_they_are(content, hints):
    with pytest.raises(SpreadsheetUnreadable, match=r"2002 \(Tomato can\)") as caught:
        read(content, STORE, **hints)
    ours, theirs = (one["columns"] for one in caught.value.details["choices"])
    assert [one["sku"] for one in values_of(content, target=STORE, named=ours, **hints)] == ["2002"]
    assert wrong_of(content, target=STORE, named=theirs, **hints) == [("A2", "doubtful_product")]


def test_a_row_that_is_called_total_is_goods_unless_it_adds_up_the_rows_above():
    shop, rows = store_of(*GOODS, product("Y", "Total")), "Name,Delivered,Line total¶Mug,2,6.00¶Total,6,9.00"
    assert booked(f"{rows}¶Total,8,15.00", shop) == "2 A1 at 3.00; 6 Y at 1.50"
    assert wrong_of(f"{rows}¶Total,8,15.00", target=STORE) == [("A3", "no_such_product")]
    with read(f"{rows}¶Total,8,15.00", STORE, matches={3: ""}) as sheet:
        assert (sheet.refused, sheet.total, sheet.left_out) == (0, 6, 9)
    assert booked("Supplier SKU,Name,Delivered¶AC-77,Mug,2¶X,Total,2", matches={3: "A2"}).endswith("2 A2 at None")


def test_a_catalogue_says_that_it_has_skipped_a_total_with_a_price():
    with read("Name,Price¶Mug,9.00¶Total,3.50") as sheet:
        assert any("give it a SKU" in note for note in sheet.notes())


@pytest.mark.parametrize("unit", ["each", "wheel", "500 g"])
def test_pieces_of_weighed_goods_need_their_weight(unit):
    content = f"SKU,Delivered,Unit,Unit cost¶B,3,{unit},10.00"
    assert ("C2", "no_case_size") in wrong_of(content, target=STORE)
    assert wrong_of(content, target=STORE, kind="costs") == [("D2", "no_case_size")]
    assert booked(content, case_sizes={2: 500}) == "1500 B at 20.00"


def test_a_code_counts_only_for_its_supplier_and_an_assigned_sku_is_the_shop_s():
    assert wrong_of("Supplier SKU,Delivered¶AC-77,6", target=STORE, supplier="Bolt") == [("A2", "no_such_product")]
    assert booked("Item no,Delivered¶1001,6", named={"Item no": "sku"}) == "6 1001 at None"


def test_answers_hold_for_the_next_document_of_that_supplier():
    header = "Item no,EAN,Name,Delivered,Line total¶"
    rows = [
        f"1001,{EAN},Cola,2,120.00",
        ",,Wheel of Brie,1,50.00",
        "M,,Sundry pot,1,4.00",
        "M,,Mug,1,3.00",
        ",,Pallet,1,9",
    ]
    answers = {2: "A2", 3: "B", 4: "1001", 5: "A1", 6: ""}
    shop = after(header + "¶".join(rows), matches=answers, case_sizes={2: 24, 3: 2500})
    second = header + "¶".join(rows[::-1])
    assert booked(second, shop, supplier="Acme") == "1 A1 at 3.00; 1 1001 at 4.00; 2500 B at 20.00; 48 A2 at 2.50"
    with read(second, shop, supplier="Acme") as sheet:
        assert (sheet.total, sheet.left_out, sheet.new_matches) == (177, 9, [])
    assert len(wrong_of(second, target=shop, supplier="Bolt")) == 5
    assert wrong_of(f"{header}1001,96385074,Cola,2,24.00", target=shop, supplier="Acme") == [("A2", "several_products")]


def test_sizes_that_share_a_code_are_told_apart():
    header = "Supplier SKU,EAN,Name,Delivered¶"
    shop = after(f"{header}T,,Blue cotton shirt S,1", matches={2: "A1"})
    assert wrong_of(f"{header}T,,Blue cotton shirt M,1", target=shop, supplier="Acme") == [("A2", "no_such_product")]
    shop = store_of(*(one.replace(supplier_sku="T") for one in GOODS))
    assert booked(f"{header}T,{EAN},,1", shop) == f"1 {EAN} at None"
    assert wrong_of(f"{header}T,,,1", target=shop) == [("A2", "several_products")]


def test_a_case_size_holds_only_for_its_unit_and_a_size_in_the_file_comes_first():
    header = "SKU,Delivered,Unit¶"
    assert wrong_of(f"{header}A1,1,box", target=STORE) == [("C2", "no_case_size")]
    shop = after(f"{header}A1,1,box", case_sizes={2: 10})
    lines = values_of(f"{header}A1,1,box¶A1,1,each¶A1,1,box of 4", target=shop, supplier="Acme")
    assert [one["delta"] for one in lines] == [10, 1, 4]
    assert wrong_of(f"{header}A1,1,box of 4", target=STORE, case_sizes={2: 10}) == [("C2", "other_case_size")]
    assert (
        booked(f"{header}A1,1,", after(f"{header}A1,1,", case_sizes={2: 5}), supplier="Acme", matches={2: "A1"})
        == "1 A1 at None"
    )


def test_a_product_that_is_left_out_of_one_document_comes_in_with_the_next():
    content = "SKU,Delivered¶A1,1¶A2,2"
    assert booked(content, matches={2: ""}) == "2 A2 at None"
    assert booked(content, after(content, matches={2: ""}), supplier="Acme") == "1 A1 at None; 2 A2 at None"


def test_a_row_of_any_file_can_be_left_out_and_an_answer_for_no_row_is_refused():
    content = "Name,Debt¶Atelier Nord,120.00¶Café Sud,30.00¶Total outstanding,150.00"
    assert [one["name"] for one in values_of(content, matches={4: ""})] == ["Atelier Nord", "Café Sud"]
    for answers in ({5: ""}, {2: "A1"}):
        with pytest.raises(SpreadsheetUnreadable, match="names no product that can be chosen"):
            read(content, STORE, matches=answers)


@pytest.mark.parametrize("amounts", ["Unit cost,Line total", "Unit price,Extended price"])
def test_a_total_that_contradicts_its_row_is_a_question(amounts):
    content = f"SKU,Delivered,{amounts}¶A2,200,45.00,90.00"
    with pytest.raises(SpreadsheetUnreadable, match=r"give 9000\.00, but the total is 90\.00") as caught:
        read(content, STORE)
    answers = [booked(content, named=one["columns"]) for one in caught.value.details["choices"]]
    assert answers == ["200 A2 at 0.45", "200 A2 at 45.00"]


def test_the_rows_must_give_the_total_of_their_document():
    content = "SKU,Name,Delivered,Line amount¶,Carriage,,4.00¶A1,Mug,2,6.00¶,Total HT,,{}¶,VAT,,2.00¶,Total TTC,,12.00"
    with read(content.format("10.00"), STORE) as sheet:
        assert (sheet.refused, sheet.total, sheet.left_out) == (0, 6, 4)
    assert wrong_of(content.format("15.00"), target=STORE) == [("D4", "other_sum")]
    assert booked(content.format("15.00"), matches={4: ""}) == "2 A1 at 3.00"


@pytest.mark.parametrize(
    ("cells", "reason"),
    [
        ("ask,", "not_a_number"),
        ("3.10 USD,", "other_currency"),
        ("3.10,USD", "other_currency"),
        ("-3,", "negative_cost"),
    ],
)
def test_a_cost_that_cannot_be_taken_stops_the_delivery(cells, reason):
    assert wrong_of(f"SKU,Delivered,Unit cost,Currency¶A1,6,{cells}", target=STORE) == [("C2", reason)]


def test_the_totals_of_a_delivery_can_become_the_costs():
    assert values_of("SKU,Qty,Unit,Line total¶A2,2,case,24.00", target=STORE, kind="costs") == [
        {"sku": "A2", "cost": "0.50"}
    ]


def test_the_products_of_a_hundred_rows_are_read_together_and_the_catalogue_once():
    shop = after("Supplier SKU,Delivered¶X,1", matches={2: "A1"})
    spies = {
        name: Mock(wraps=getattr(shop, name)) for name in ("find_products", "find_by_supplier_skus", "recall_matches")
    }
    content = "Supplier SKU,Delivered" + "¶X,1¶AC-77,2" * 500
    assert len(values_of(content, target=replace(shop, **spies), supplier="Acme")) == 1000
    assert [spy.call_count for spy in spies.values()] == [10 + 1, 1, 1]  # one more, to look for an earlier invoice
