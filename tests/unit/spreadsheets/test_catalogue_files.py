"""What the columns and rows of other programs' files mean. `¶` is a line end."""

import io
from contextlib import suppress
from zoneinfo import ZoneInfo

import pytest
from hypothesis import given, settings
from hypothesis import strategies as some

from store_manager.controllers.batches.line_checks import check_line
from store_manager.errors import SpreadsheetUnreadable
from store_manager.services.spreadsheets import corrections
from store_manager.services.spreadsheets.layout import programs
from store_manager.services.spreadsheets.options import Target
from tests.support.spreadsheets import read, refusal_of, values_of, wrong_of

SHOPIFY = "Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Price,Image Src¶"
CAPS = f"{SHOPIFY}cap,Cap,Size,S,C-S,15,¶cap,,,L,C-L,17,¶cap,,,,,,b.jpg"
SQUARE = "Token,Item Name,Variation Name,SKU,Price¶"
WIX = "handleId,fieldType,name,price,surcharge,visible,inventory,productOptionDescription1¶"


def picked(content, fields, **hints):
    return "; ".join(
        ", ".join(str(one.get(name, "-")) for name in fields.split()) for one in values_of(content, **hints)
    )


@pytest.mark.parametrize(
    ("content", "fields", "expected"),
    [
        ("SKU,Name,Price (cost),Retail price¶A1,Mug,4,10", "price cost", "10, 4"),
        ("Référence;Désignation;Prix (HT);Prix TTC¶A1;Bol;10,00;12,00", "price", "12.00"),
        ("Référence;Désignation;Prix (HT);Prix (TTC)¶A1;Bol;10,00;12,00", "price", "12.00"),
        ("SKU,Name,Price (cents)¶A1,Mug,950", "price", "9.50"),
        ("SKU,Name,Price (EUR),Price (CAD)¶A1,Mug,7,10", "price", "10"),
        ("Reference #,Name *,Price tax included,Unit price¶A1,Tea 100 g,4.50,45.00", "price", "4.50"),
        ("SKU,Name,Our price,MSRP¶A1,Mug,8,12", "price", "8"),
        ("Produits;Prix (kg);Prix¶Thés;;¶Sencha;45;4,50", "name price", "Sencha, 4.50"),
        (
            "Type,SKU,Name,In stock?,Stock,Sale price,Regular price,Categories¶simple,A1,Mug,1,,8,10,Kitchen > Cups",
            "price sale_price category initial_quantity",
            "10, 8, Cups, -",
        ),
        ("sku,type,categories,name,price¶A1,simple,Kitchen,Mug,10", "category", "Kitchen"),
        ("sku,type,name,price¶A1,simple,Mug,10", "category", "-"),
        ("SKU,Name,In stock?¶A1,Mug,1", "quantity initial_quantity", "-, -"),
        ("SKU,Name,Price,Email¶A1,Mug,10,orders@example.com", "price email", "10, -"),
        (f"{SQUARE}T1,Tea,Small,T-S,3¶T2,Tea,Large,T-L,4", "name family", "Tea Small, Tea; Tea Large, Tea"),
        ("SKU,Name,Price,Description¶A1,Mug,10,<p>Tea &amp; coffee</p>", "description", "Tea & coffee"),
        ("SKU,Name,Price,Description¶A1,Mug,10,<5 dl> R&D", "description", "<5 dl> R&D"),
        ("SKU,Name,Price,In stock¶A1,Mug,9.50,12", "initial_quantity", "12"),
        ("SKU,Name,Price,UPC,EAN¶A1,Mug,10,036000291452,", "barcode", "036000291452"),
        ("sku,name,price,special_price¶A1,Mug,10,8¶A2,Cup,10,0", "price sale_price", "10, 8; 10, -"),
        ("SKU,Name,Price,Archived¶A1,Mug,10,Y¶A2,Cup,10,N", "sku", "A2"),
        ("SKU,Name,Sold by weight,Price,Vendor¶A1,Cheese,Y,32,Oka", "unit price_per supplier", "g, 1000, Oka"),
        ("productID,productName,unitPrice¶1,Mug,10", "sku name price", "1, Mug, 10"),
        ("Code Produit;Libellé produit;Prix¶0019;Bol;4,50", "sku name", "0019, Bol"),
        ("SKU,Description,Price¶A1,Mug,10", "name", "Mug"),
        ('Handle,Body,Variant Price¶cap,"Warm¶""Wool"" cap",15', "description", 'Warm\n"Wool" cap'),
        ('sku ,name ,price¶A1 ,"Mug, blue" ,10', "name", "Mug, blue"),
        ('sku, name, price¶A1, "Mug, blue", 10', "name", "Mug, blue"),
        ("SKU,Location,On hand¶A1,Front,2¶A2,Front,1¶A1,Back,30", "sku quantity", "A1, 32; A2, 1"),
        (f"{SQUARE}T1,Repair,Regular,R,variable", "name open_price", "Repair, True"),
        ("First Name,Last Name,Email,Phone¶Customer,One,,514-555-0100", "name phone", "Customer One, 514-555-0100"),
        ("Wine name,Scan,Each¶Rioja,4006381333931,$9", "name barcode price", "Rioja, 4006381333931, 9"),
        ("Name,Price¶Cap,5¶cap ,5", "name", "Cap"),
        ("Name,Weight,Unit,Price¶Rice,5,kg,9", "unit", "-"),
        ("Tipo,REF,Nome,Preço¶variable,A,Boné,¶variation,B,Boné P,5", "sku", "B"),
        ("Type,SKU,Stock,Regular price¶simple,A,,1¶simple,B,0,1", "tracked initial_quantity", "False, -; -, 0"),
        ("Name,Size,Price¶Cap,S,5¶Cap,L,6", "name", "Cap S; Cap L"),
        ("nombre_comercial,precio_costo,precio_aprox,precio_publico¶Sal,16,23,25", "price cost", "25, 16"),
        ("Nome,Prezzo di acquisto,Prezzo al pubblico¶Sale,16,25", "price cost", "25, 16"),
        ("Nome,Preço de custo,Preço¶Sal,16,25", "price cost", "25, 16"),
        ("SKU,Name,Price¶'6391817,Tee,9¶''12,Cap,5", "sku", "6391817; '12"),
        ("sku,name,price,opening_quantity¶A1,Dal,8,3", "initial_quantity", "3"),
        (
            "cod,nombre_producto,precio unitario,existencia¶A,Sal,25,3",
            "sku name price initial_quantity",
            "A, Sal, 25, 3",
        ),
        ("Nome do produto,Valor,Qtd,Ativo¶Sal,25,3,sim¶Mel,9,1,não", "name price initial_quantity", "Sal, 25, 3"),
        ("Artikeltext1;vkNetto;vkBrutto¶Salz 0,5 kg, 2,0 %;1,00;1,07", "name price", "Salz 0,5 kg, 2,0 %, 1.07"),
        ("Prodotto,Prezzo senza IVA,Prezzo con IVA,Giacenza¶Sale,10,12,3", "price initial_quantity", "12, 3"),
        ("Artikelcode,Productnaam,Stukprijs¶A,Zout,2", "sku name price", "A, Zout, 2"),
        ("kode_barang,nama_barang,harga_beli,harga_jual¶A,Garam,2,3", "sku name cost price", "A, Garam, 2, 3"),
        ("type,sku,name,price,regular_price¶variable,A,Cap,9,", "name price", "Cap, 9"),
        ("type,sku,name,regular_price¶variable,A,Cap,9¶variation,B,Cap S,9", "sku", "B"),
        ("Handle,Nombre,Vendido por peso,Precio por defecto,Precio [A]¶a,Té,N,80,85¶b,Pan,N,5,", "price", "85; 5"),
        ("Nombre,Precio,Precio oferta,En oferta¶Sal,9,8,NO¶Mel,9,7,SI", "sale_price", "-; 7"),
        ("Marca,Modelo,Precio¶Acme,A16,128", "name", "A16"),
        ("Name,MRP,Sale Price,Sale Price Tax Included¶Dal,,120,FALSE", "price", "120"),
        ("SKU,Name,Price,Qty,Image,Description¶A1,Mug,9,12,a.jpg,Blue", "initial_quantity", "12"),
        ("Type,SKU,Name,Regular price,Attribute 1 value(s)¶simple,A,Gin,9,Serbia", "name family", "Gin, -"),
        ("Token,Item Name,Variation Name,Price,Price Main St¶T1,Tea,Regular,,3", "price", "3"),
    ],
)
def test_columns_are_read_as_they_are_meant(content, fields, expected):
    assert picked(content, fields) == expected


EXPORTS = {
    "Shopify": (CAPS, "name price options", "Cap S, 15, {'Size': 'S'}; Cap L, 17, {'Size': 'L'}"),
    "Square": (
        (
            "Token,Item Name,Variation Name,Price,Categories,Default Unit Cost,Current Quantity A,Current Quantity B¶"
            'T1,Tea,Regular,3,"Hot, New",1,2,30'
        ),
        "name category cost initial_quantity",
        "Tea, Hot, 1, 32",
    ),
    "WooCommerce": (
        (
            "ID,Type,SKU,Name,Regular price,Categories,Parent,Attribute 1 name,Attribute 1 value(s)¶"
            '2,variation,C-R,Cap - Red,5,,id:1,Colour,Red¶1,variable,C,Cap,,A > Hats,,Colour,"Red, Blue"'
        ),
        "name family category",
        "Cap - Red, Cap, Hats",
    ),
    "Lightspeed R-Series": (
        "System ID,Custom SKU,Manufact. SKU,Item,Qty.,Price,MSRP,Default Cost¶21,,M1,Bell,3,$5.00,7,2",
        "sku name price cost initial_quantity",
        "M1, Bell, 5.00, 2, 3",
    ),
    "Lightspeed X-Series": (
        "handle,sku,name,variant_option_one_value,supply_price,retail_price,inventory_Main¶cap,1,Cap,S,2,5,3",
        "name price cost initial_quantity",
        "Cap S, 5, 2, 3",
    ),
    "Loyverse": (
        "Handle,SKU,Nombre,Sold by weight,Track stock,Price [A],In stock [A]¶a,1,Brie,Y,Y,32,1.250¶b,2,Cut,N,N,5,",
        "name initial_quantity tracked",
        "Brie, 1250, True; Cut, -, False",
    ),
    "PrestaShop": (
        (
            "Active (0/1);Name *;Categories (x,y,z...);Price tax excluded;Wholesale price;Reference #;Quantity¶"
            "1;Mug;Cups,Home;9;4;A1;-2¶0;Old;Cups;9;4;A2;1"
        ),
        "category price cost initial_quantity",
        "Cups, 9, 4, 0",
    ),
    "Odoo": (
        "External ID,Name,Product Type,Internal Reference,Sales Price,Cost¶p1,Repair,Service,R1,50,20",
        "sku category tracked",
        "R1, -, False",
    ),
    "Magento": (
        'sku,name,category,price,qty,attribute_set¶A1,Bag,"Gear¶Bags",34,9,Bag',
        "category initial_quantity",
        "Gear, 9",
    ),
    "Bagisto": (
        'sku,attribute_family_code,type,categories,name,price,inventories¶A1,x,simple,Men/Hats,Cap,14,"a=2,b=30"',
        "category initial_quantity",
        "Hats, 32",
    ),
    "Vendure": (
        'name,optionGroups,optionValues,sku,price,stockOnHand¶PC,"size|RAM" ,"13|8" ,A,9,1¶  ,  ,"15|8" ,B,9,2',
        "name initial_quantity",
        "PC 13 / 8, 1; PC 15 / 8, 2",
    ),
    "Wix": (
        (
            f"{WIX}a,Product,Cap,10,,true,0,#f00:red;#00f:blue¶a,Variant,,,-0.5,true,2,#f00:red¶"
            "a,Variant,,,,true,OutOfStock,#00f:blue¶b,Product,Mug,5,,true,InStock,S;L¶"
            "c,Product,Hidden,5,,false,0,S¶c,Variant,,,,true,1,S"
        ),
        "name price initial_quantity tracked",
        "Cap red, 9.5, 2, -; Cap blue, 10, 0, -; Mug, 5, -, False",
    ),
    "Etsy": ("TITLE,PRICE,CURRENCY_CODE,QUANTITY,IMAGE10,SKU¶Vase,30,CAD,2,,", "name initial_quantity", "Vase, 2"),
}


@pytest.mark.parametrize("program", [one.name for one in programs.PROGRAMS])
def test_the_export_of_each_program_is_recognised(program):
    content, fields, expected = EXPORTS[program]
    with read(content) as sheet:
        assert sheet.layout.program.name == program
    assert picked(content, fields) == expected


@pytest.mark.parametrize(
    ("content", "wrong"),
    [
        ("SKU,Name,Price¶A1,Sofa,1,299.00", [("D2", "too_many_cells")]),
        ("SKU,Name,Price¶A1,Mug,9,50¶A2,Boot, 42,89.00", [("D2", "too_many_cells"), ("D3", "too_many_cells")]),
        ("SKU,Name,Price,Category¶A1,Sofa,1,299.00,", [("E2", "too_many_cells")]),
        ("SKU,Name,Price (EUR)¶A1,Mug,10", [("C2", "other_currency")]),
        ("SKU,Name,Prix TTC (€)¶A1,Mug,10", [("C2", "other_currency")]),
        ("Name,Price,Currency code¶Mug,10,EUR", [("B2", "other_currency")]),
        (f"{WIX}a,Product,Cap,x,,true,0,S¶a,Variant,,,1,true,2,S", [("D3", "parent_price_wrong")]),
        (f"{WIX}a,Product,Cap,9,,true,0,S¶a,Variant,,,x,true,2,S", [("E3", "not_a_number")]),
        ("SKU,Stock¶A1,-2¶A2,1.5", [("B2", "invalid"), ("B3", "not_whole")]),
        ("SKU,Location,On hand¶A1,Front,2¶A1,Front,30", [("A3", "repeated")]),
        ("SKU,Price,Sale price,Sale end¶A1,9,5,01/02/2026", [("D2", "unclear_day")]),
    ],
)
def test_a_doubtful_value_is_reported(content, wrong):
    assert wrong_of(content) == wrong


@pytest.mark.parametrize(
    ("content", "question", "answer", "fields", "expected"),
    [
        ("SKU,Price,Retail price¶A1,4,10", "Several columns", {"named": {"@C": "price"}}, "price", "10"),
        ("soap,4.99¶tea,2", "unknown", {"named": {"@A": "name", "@B": "price"}}, "name", "soap; tea"),
        ("SKU,Web price,MSRP¶A1,8,12", "Several columns", {"named": {"web price": "price"}}, "price", "8"),
        ("SKU,Name,Unit price,Qty¶A1,Mug,9.50,12", "what the file is", {"kind": "products"}, "initial_quantity", "12"),
        ('Foo,Bar¶"a¶""b"" c",15', "A “Foo”, B “Bar”", {"named": {"Foo": "name", "Bar": "price"}}, "price", "15"),
        (
            "SKU,Name,Price,In stock [Front],In stock [Back]¶A1,Mug,10,2,30",
            "Several columns",
            {"named": {"@D": "on_hand", "@E": "on_hand"}},
            "initial_quantity",
            "32",
        ),
    ],
)
def test_the_user_settles_what_is_in_doubt(content, question, answer, fields, expected):
    with pytest.raises(SpreadsheetUnreadable, match=question):
        read(content)
    assert picked(content, fields, **answer) == expected


def test_prices_and_tax_classes_follow_the_shop():
    shop = Target("CAD", prices_include_tax=False, tax_classes=["Reduced rate"], untaxed_class="zero")
    content = "SKU,Name,Prix HT,Prix TTC,Tax class,Taxable,Weight¶A,a,10,12,reduced-rate,,1¶B,b,1,1,,no,¶C,c,1,1,wine,,"
    assert picked(content, "price tax_class", target=shop) == "10, Reduced rate; 1, zero; 1, -"
    with read(content, shop) as sheet:
        assert all(text in " ".join(sheet.notes()) for text in ("without tax", "“wine”", "G “Weight”"))
    with pytest.raises(SpreadsheetUnreadable, match="include tax"):
        read("SKU,Prix TTC¶A,12", shop)


@pytest.mark.parametrize(
    "content", [f"{SQUARE}T1,Tea,Small,,", "Barcode,Name,Price¶4006381333931,Pen,", "Name,Price¶Mug,"]
)
def test_a_generated_sku_survives_a_new_price(content):
    assert picked(f"{content}2", "sku") == picked(f"{content}3", "sku") != "-"


def test_variants_that_share_a_sku_get_their_own_in_any_order():
    first, second = (values_of(f"{SHOPIFY}cap,Cap,Size,{one},C,1,¶cap,,,{other},C,1,") for one, other in ("SL", "LS"))
    assert first == second[::-1]


def test_products_of_one_name_in_two_categories_get_their_own_skus_in_any_order():
    rows = ["Oak,Tables,139", "Oak,Chairs,25", "Elm,Chairs,20"]
    first, second = (values_of("¶".join(["Name,Category,Price", *one])) for one in (rows, rows[::-1]))
    assert first == second[::-1]
    assert first[2]["sku"] == picked("Name,Price¶Elm,20", "sku")


def test_a_contradiction_without_a_sku_is_reported_by_what_the_file_repeats():
    with read("Name,Price,EAN¶Ham,1,96385074¶Ham,2,96385074") as sheet:
        _, line = sheet.lines
    assert line.refused
    assert [(cell.place, "“96385074” is in row 2" in cell.message) for cell in line.wrong] == [("C3", True)]


def test_three_decimals_are_no_thousands_in_a_currency_that_has_them():
    assert picked("SKU,Price¶A1,8.250", "price", target=Target("OMR")) == "8.250"
    assert wrong_of("SKU,Price¶A1,8.250") == [("B2", "unclear_number")]
    assert wrong_of("SKU,Stock¶A1,8.000", target=Target("OMR")) == [("B2", "unclear_number")]


def test_shopify_inventory_finds_the_generated_skus():
    inventory = "Handle,Title,Option1 Value,SKU,Location,Available,On hand¶cap,Cap,S,,Shop,1,3"
    assert picked(inventory, "sku quantity") == picked(f"{SHOPIFY}cap,Cap,Size,S,,15,", "sku") + ", 3"


def test_a_wrong_optional_cell_does_not_cost_the_product():
    with read(
        f"SKU,Name,Price,EAN,Description¶A1,Mug,1,4.00638E+12,{'x' * 4001}", Target("CAD", check=check_line)
    ) as sheet:
        [line] = sheet.lines
    assert (line.refused, [cell.place for cell in line.wrong]) == (False, ["D2", "E2"])
    assert line.values == {"sku": "A1", "name": "Mug", "price": "1"}


def test_counts_have_a_local_time_and_may_be_raised_to_zero():
    options = {"target": Target("CAD", ZoneInfo("America/Toronto")), "negative_as_zero": True}
    content = "SKU,Stock,Counted at¶A1,-2,1/31/2026 6:05 PM"
    assert picked(content, "quantity counted_at", **options) == "0, 2026-01-31T23:05:00+00:00"


def test_a_variant_to_correct_brings_the_row_with_its_name():
    file = io.StringIO()
    with read(CAPS.replace("17", "ask")) as sheet:
        assert corrections.write(sheet, {}, file) == 1
    assert values_of(file.getvalue().replace(",ask,", ",17,")) == values_of(CAPS)


def test_csv_faults_name_their_cause():
    assert refusal_of(f"sku,name¶A1,{'x' * 140_000}") == "cell_too_long"


HEADERS = "SKU,Name,Price,Stock,Location,Handle,Option1 Value,Parent,Type,EAN,Sale price,Sale end,ID,Status,Unit,Phone"
CELLS = ["", "", "a", "1", "-2", "1.234", "variable", "kg", "31/02/2026", "Total", "#N/A", "9" * 40, "<p>", "no"]


@settings(derandomize=True, max_examples=150, deadline=None)
@given(some.randoms(use_true_random=True))
def test_every_row_is_a_line_or_skipped(random):
    headers = random.sample(HEADERS.split(","), random.randint(3, 12))
    rows = [random.choices(CELLS, k=len(headers) + random.randint(-2, 1)) for _ in range(6)]
    with suppress(SpreadsheetUnreadable), read("¶".join(map(",".join, [headers, *rows]))) as sheet:
        assert sorted(one.row for one in [*sheet.lines, *sheet.skipped]) == [
            n for n, row in enumerate(rows, 2) if any(row)
        ]
        assert all(
            line.wrong if line.refused else line.values.keys() & {"sku", "barcode", "name"} for line in sheet.lines
        )


SALES = "InvoiceNo,StockCode,Description,Quantity,InvoiceDate,UnitPrice¶7,A,Mug,2,2011-06-26,1.5¶C8,A,,-1,2011-06-26,1¶"


def test_the_rows_of_a_sale_become_one_line_wherever_they_stand():
    sale, credit = values_of(f"{SALES}7,B,Tea,0.25,2011-06-26,3", target=Target("CAD", check=check_line))
    assert sale["items"][1]["quantity"] == 0.25
    assert (sale["number"], [item["sku"] for item in sale["items"]]) == ("7", ["A", "B"])
    assert credit["items"] == [{"sku": "A", "quantity": -1, "unit_price": "1"}]


@pytest.mark.parametrize("row", ["7,B,Cup,1,2011-06-26,ask", "7,B,Cup,1,2011-06-26,3,50", "7,B,Cup,1,2012-06-26,3"])
def test_a_sale_with_a_wrong_row_is_refused_and_returned_whole(row):
    file = io.StringIO()
    with read(SALES + row) as sheet:
        assert [line.refused for line in sheet.lines] == [True, False]
        corrections.write(sheet, {}, file)
    assert [line[:3] for line in file.getvalue().splitlines()[1:]] == ["7,A", "7,B"]


@pytest.mark.parametrize("prices_include_tax", [True, False])
def test_past_sales_take_the_price_without_tax_in_every_shop_with_taxes(prices_include_tax):
    shop = Target("EUR", prices_include_tax=prices_include_tax)

    def sale(headers, prices):
        return read(f"Ticket;Date;SKU;Quantité;{headers}¶T1;2026-01-15;A;1;{prices}", shop, kind="history")

    for headers, prices in (("Prix HT;Prix TTC", "10;12"), ("Prix HT", "10")):
        with sale(headers, prices) as sheet:
            assert [line.values["items"][0]["unit_price"] for line in sheet.lines] == ["10"]
    with pytest.raises(SpreadsheetUnreadable, match="Past sales count without tax"):
        sale("Prix TTC", "12")
    with sale("Prix", "12") as sheet:
        assert any("revenue will be too high" in note for note in sheet.notes()) == prices_include_tax
