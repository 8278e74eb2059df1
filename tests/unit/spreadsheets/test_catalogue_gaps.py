"""Catalogues of other programs with missing prices, repeated rows and damaged text. `¶` is a line end."""

import io
from decimal import Decimal

import pytest

from store_manager.models.products import Product
from store_manager.services.spreadsheets import corrections
from store_manager.services.spreadsheets.options import Target
from tests.support.spreadsheets import read, refusal_of, store_of, values_of, wrong_of

OTHER = "Codigo,Nombre,Precio,Stock¶"
OWN = "SKU,Name,Price,Stock¶"


def store_with(**values):
    return store_of(Product(sku="A", **{"name": "Sal", "price": Decimal(2)} | values))


def notes_of(content):
    with read(content) as sheet:
        return " ".join(sheet.notes())


def skus_of(content, **hints):
    return {one["name"]: one["sku"] for one in values_of(content, **hints)}


@pytest.mark.parametrize(
    "content",
    [
        f"{OTHER}A,Sal,,",
        f"{OTHER}A,Sal,N/A,",
        f"{OTHER}A,Sal,A consultar,",
        "Name,Category,tax_id¶Sal,Spices,2",
        "Name,Price,Price type,Hidden,Clover ID¶Sal,,Variable,No,Z5X",
    ],
)
def test_the_till_asks_for_a_missing_price(content):
    [line] = values_of(content)
    assert (line["name"], line["open_price"]) == ("Sal", True)
    assert "The till asks" in notes_of(content)


def test_a_missing_price_changes_no_price_of_the_store():
    content = f"{OTHER}A,Sal,,"
    assert values_of(content, target=store_with(price=Decimal(5))) == [{"sku": "A", "name": "Sal"}]
    assert values_of(content, target=store_with(price=Decimal(0), open_price=True)) == values_of(content)


@pytest.mark.parametrize(
    "content", [f"{OWN}A,Sal,,", "Référence;Désignation;Prix¶A;Sal;", "Codigo,Nombre,Importe¶A,Sal,2.50"]
)
def test_no_price_is_opened_in_the_store_s_own_columns_or_beside_unknown_amounts(content):
    assert values_of(content) == [{"sku": "A", "name": "Sal"}]


def test_unknown_amounts_beside_names_are_asked_about():
    assert refusal_of("Nombre,Categoria,Importe¶Sal,Especias,2.50") == "column_missing"


def test_the_discounts_of_wix_are_named_as_not_imported():
    assert "E “discountValue”" in notes_of("handleId,fieldType,name,price,discountValue¶a,Product,Cap,10,50")


def test_a_price_of_zero_is_noted():
    assert "charges nothing" in notes_of(f"{OTHER}A,Sal,0,")


@pytest.mark.parametrize("again", ["A,Sal,2,5", "a,sal,2.00,", "A,,,5"])
def test_a_row_that_adds_nothing_to_an_earlier_one_is_skipped(again):
    with read(f"{OTHER}A,Sal,2,5¶{again}") as sheet:
        assert [line.values["initial_quantity"] for line in sheet.lines] == [5]
        assert [(one.row, one.message) for one in sheet.skipped] == [(3, "the same product as row 2")]


@pytest.mark.parametrize(
    "content",
    [
        f"{OTHER}A,Sal,2,5¶A,Sal,3,5",
        f"{OTHER}A,Sal,2,5¶A,Sal,2,6",
        "Codigo,Nombre,Precio,Stock,Estante¶A,Sal,2,5,front¶A,Sal,2,5,back",
        "Codigo,Nombre,Precio,EAN¶A,Sal,2,4006381333931¶A,Sal,2,96385074",
        "Codigo,Nombre,Precio,Unit¶A,Sal,2,¶A,Sal,2,kg",
        f"{OWN}A,Sal,2,5¶A,Mel,3,5",
        f"{OWN}A,a,2,5¶A,a,2,5",
    ],
)
def test_a_contradiction_and_a_repeat_in_the_store_s_own_columns_are_refused(content):
    assert wrong_of(content) == [("A3", "repeated")]


@pytest.mark.parametrize("header", ["Foto", "id"])
def test_a_row_that_only_adds_a_picture_or_an_id_is_skipped(header):
    assert skus_of(f"Codigo,Nombre,Precio,{header}¶A,Sal,2,a1¶A,Sal,2,b2") == {"Sal": "A"}


@pytest.mark.parametrize("header", ["Vendor", "Purchase price", "Prix d'achat", "Track stock"])
def test_the_other_names_of_the_guide_are_the_store_s_own_too(header):
    assert wrong_of(f"SKU,Name,Price,{header}¶A,Sal,2,¶A,Mel,3,") == [("A3", "repeated")]


@pytest.mark.parametrize(("other", "is_noted"), [("5", True), ("3.00", False), ("", False)])
def test_another_price_of_a_second_location_is_noted(other, is_noted):
    content = f"Token,Item Name,Variation Name,Price Downtown,Price Airport¶T1,Tea,Regular,3,{other}"
    assert values_of(content)[0]["price"] == "3"
    assert ("D “Price Downtown” is taken" in notes_of(content)) == is_noted


def test_a_location_without_a_price_of_its_own_has_the_general_one():
    content = "Token,Item Name,Variation Name,Price,Price Town,Price Mall¶T1,Tea,Regular,3,4,¶T2,Mug,Regular,8,,9"
    named = {"Price Mall": "price"}
    assert [one["price"] for one in values_of(content, named=named)] == ["3", "9"]
    with read(content, named=named) as sheet:
        assert not any("is taken" in note for note in sheet.notes())
    is_open = content.replace(",3,", ",variable,").replace(",8,", ",variable,")
    assert [one.get("open_price") for one in values_of(is_open, named=named)] == [True, None]


def test_a_picture_does_not_make_a_delivery_note_a_catalogue():
    assert refusal_of("SKU,Name,Unit price,Quantity,Photo¶A,Mug,4,12,a.jpg") == "unclear_kind"


def test_a_translation_is_no_other_product():
    assert skus_of("sku,locale,name,price¶A,en,Salt,2¶A,fr,Sel,2") == {"Salt": "A"}


def test_products_that_share_a_code_keep_their_skus_in_any_order():
    first = skus_of(f"{OTHER}A,Sal,2,¶A,Mel,3,")
    assert first["Sal"] == "A" != first["Mel"]
    assert skus_of(f"{OTHER}A,Mel,4,¶A,Sal,2,", target=store_with(name="Sal")) == first
    assert "Another product" in notes_of(f"{OTHER}A,Sal,2,¶A,Mel,3,")


def test_variants_that_share_an_id_are_different_products():
    skus = skus_of("Item ID,Item Name,Variation Name,Price¶A,Tea,Small,3¶A,Tea,Large,3")
    assert skus["Tea Small"] == "A" != skus["Tea Large"]


def test_ids_tell_apart_products_of_one_sku_and_name_in_any_order():
    first, second = values_of("id,sku,name,price¶1,A,Oil,5¶2,A,Oil,9")
    store = [Product(sku=one["sku"], name="Oil", price=Decimal(5)) for one in (first, second)]
    again = values_of("id,sku,name,price¶2,A,Oil,9¶1,A,Oil,5", target=store_of(*store))
    assert (len({one.sku for one in store}), again) == (2, [second, first])


def test_namesakes_without_a_code_are_numbered_and_copies_are_not():
    lines = values_of("Name,Brand,Price¶Oak,X,1¶Oak,X,1¶Oak,Y,1¶Oak,X,2")
    [alone] = values_of("Name,Price¶Oak,9")
    assert [one["sku"] for one in lines] == [alone["sku"] + end for end in ("", "-2", "-3")]


@pytest.mark.parametrize("content", ["Name,Price¶Oak,1¶Oak,2¶Oak,ask", f"{OTHER}A,Sal,2,¶A,Mel,ask,"])
def test_a_corrected_row_keeps_its_sku(content):
    file = io.StringIO()
    with read(content) as sheet:
        corrections.write(sheet, {}, file)
    assert values_of(file.getvalue().replace(",ask,", ",7,")) == values_of(content.replace("ask", "7"))


@pytest.mark.parametrize("name", ["CafÃ© dâ€™or", "Caf\ufffd", "\u0e40\u0e19\x81"])
def test_a_name_that_another_program_has_damaged_is_taken_as_it_stands_with_a_note(name):
    content = f"{OTHER}A,{name},2,"
    assert skus_of(content) == {name: "A"}
    assert "taken as it stands" in notes_of(content)


@pytest.mark.parametrize(
    ("currency", "text", "price"),
    [("CLP", "$12.990", "12990"), ("JPY", "1,200", "1200"), ("BRL", "R$ 5,90", "5.90"), ("PKR", "Rs. 120", "120")],
)
def test_amounts_follow_the_store_s_currency(currency, text, price):
    assert values_of(f"sku;price¶A;{text}", target=Target(currency)) == [{"sku": "A", "price": price}]


def test_a_price_that_names_its_tax_must_agree_with_the_shop():
    content = "Naam;Prijs¶Kam;€9,99 Incl. btw"
    assert values_of(content, target=Target("EUR", prices_include_tax=True))[0]["price"] == "9.99"
    assert wrong_of(content, target=Target("EUR", prices_include_tax=False)) == [("B2", "not_a_number")]


def test_three_decimals_of_a_program_are_rounded_only_if_the_decimal_sign_is_known():
    alone = "Handle,Title,Variant Price¶cap,Cap,19.995"
    assert wrong_of(alone) == [("C2", "unclear_number")]
    assert values_of(alone, decimal_sign=".")[0]["price"] == "20.00"
    assert values_of(f"{alone}¶mug,Mug,4.50")[0]["price"] == "20.00"
    assert "rounded" in notes_of(f"{alone}¶mug,Mug,4.50")
