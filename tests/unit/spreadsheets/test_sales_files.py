"""Files of past sales, in the layouts that other programs export. All rows are made up."""

from datetime import date, time
from decimal import Decimal
from random import Random
from zoneinfo import ZoneInfo

import pytest

from store_manager.models.products import Product
from store_manager.services.spreadsheets.options import Target
from tests.support.spreadsheets import read, refusal_of, values_of, workbook, wrong_of

SHOPIFY = (
    "Name,Email,Financial Status,Paid at,Fulfillment Status,Currency,Subtotal,Shipping,Taxes,Total,Discount Code,"
    "Discount Amount,Created at,Lineitem quantity,Lineitem name,Lineitem price,Lineitem compare at price,Lineitem sku,"
    "Billing Name,Cancelled at,Refunded Amount,Vendor,Outstanding Balance,Location,Id,Lineitem discount,Phone,"
    "Receipt Number"
)
SQUARE = (
    "Date,Time,Time Zone,Category,Item,Qty,Price Point Name,SKU,Modifiers Applied,Gross Sales,Discounts,Net Sales,Tax,"
    "Transaction ID,Payment ID,Device Name,Event Type,Location,Customer Name,Unit,Count,Token¶"
)
LOYVERSE = (
    "Date,Receipt number,Receipt type,Category,SKU,Item,Variant,Modifiers applied,Quantity,Gross sales,Discounts,"
    "Net sales,Cost of goods,Gross profit,Taxes,POS,Store,Cashier name,Customer name,Status¶"
)
WITH_TAX = Target("CAD", prices_include_tax=True)


def amount_of(item):
    quantity = Decimal(str(item["quantity"]))
    return Decimal(item["total"]).copy_sign(quantity) if "total" in item else quantity * Decimal(item["unit_price"])


def sales_of(content, **options):
    """Return each sale's number, with the quantity and the amount of each item."""
    return {
        sale["number"]: [(item["quantity"], f"{amount_of(item):.2f}") for item in sale["items"]]
        for sale in values_of(content, **options)
    }


def remarks_of(content, **options):
    with read(content, **options) as sheet:
        return " ".join(sheet.notes()), [(one.row, one.reason) for one in sheet.skipped]


def shopify(*items, **cells):
    """Return an order whose own cells stand only in its first row. An item is a quantity, a price and a discount."""
    order = {"Financial Status": "paid", "Currency": "CAD", "Created at": "2026-03-02 23:30:00 -0500", "Id": "55"}
    order |= {name.replace("_", " "): value for name, value in cells.items()}
    rows = [SHOPIFY]
    for number, (quantity, price, discount) in enumerate(items):
        row = {"Name": "#1", "Email": "ann@example.com", "Vendor": "Atelier", "Lineitem name": f"Mug {number}"}
        row |= {"Lineitem quantity": quantity, "Lineitem price": price, "Lineitem discount": discount}
        rows.append(",".join(str((row | ({} if number else order)).get(name, "")) for name in SHOPIFY.split(",")))
    return "¶".join(rows)


def test_a_shopify_order_is_a_past_sale_and_no_product():
    content = "Name,Created at,Lineitem quantity,Lineitem name,Lineitem price¶#1,2026-03-02,2,Mug,9.00"
    assert sales_of(content) == {"#1": [(2, "18.00")]}


def test_the_rows_of_a_shopify_order_share_its_time_and_keep_their_own_products():
    [sale] = values_of(shopify((2, "9.00", 0), (1, "4.00", 0)))
    assert sale["sold_at"] == "2026-03-03T04:30:00+00:00"
    assert [item["name"] for item in sale["items"]] == ["Mug 0", "Mug 1"]
    assert len({item["sku"] for item in sale["items"]}) == 2


@pytest.mark.parametrize(
    ("own", "cells", "amounts"),
    [
        (0, {"Subtotal": "36.00", "Discount_Amount": "4.00"}, ["27.00", "9.00"]),
        (0, {"Discount_Amount": "4.00"}, ["27.00", "9.00"]),
        (0, {"Subtotal": "40.00", "Discount_Amount": "5.00", "Shipping": "5.00"}, ["30.00", "10.00"]),
        (10, {"Subtotal": "30.00", "Discount_Amount": "10.00"}, ["20.00", "10.00"]),
        (10, {"Subtotal": "27.00", "Discount_Amount": "13.00"}, ["18.00", "9.00"]),
        (0, {"Subtotal": "0.00", "Discount_Amount": "40.00"}, ["0.00", "0.00"]),
        (0, {"Subtotal": "40.00", "Taxes": "4.00", "Total": "44.00"}, ["30.00", "10.00"]),
        (0, {"Subtotal": "40.00", "Shipping": "10.00", "Taxes": "5.00", "Total": "50.00"}, ["27.00", "9.00"]),
    ],
)
def test_the_items_of_a_shopify_order_count_after_discounts_and_without_tax(own, cells, amounts):
    content = shopify((3, "10.00", own), (1, "10.00", 0), **cells)
    assert sales_of(content, target=WITH_TAX) == {"#1": [(3, amounts[0]), (1, amounts[1])]}


def test_the_items_of_any_discounted_order_add_up_to_its_subtotal():
    random = Random(7)
    for _ in range(40):
        items = [(random.randint(1, 7), Decimal(random.randint(1, 9999)) / 100, 0) for _ in range(random.randint(1, 5))]
        gross = sum(quantity * price for quantity, price, _ in items)
        discount = Decimal(random.randint(0, int(gross * 100))) / 100
        [sale] = values_of(shopify(*items, Subtotal=gross - discount, Discount_Amount=discount))
        assert sum(map(amount_of, sale["items"])) == gross - discount


def test_a_shopify_item_without_a_sku_is_the_product_with_its_name():
    shop = Target("CAD", find_by_name=lambda name: [Product().replace(sku="CAP-7")] if name == "Cap Red L" else [])
    [sale] = values_of(shopify((1, "5.00", 0), (1, "2.00", 0)).replace("Mug 0", "Cap - Red / L"), target=shop)
    assert [item["sku"][:5] for item in sale["items"]] == ["CAP-7", "MUG-1"]


def test_a_tip_is_no_item_and_takes_no_part_of_the_discount():
    content = shopify((1, "5.00", 0), (1, "20.00", 0), Subtotal="18.00", Discount_Amount="2.00").replace("Mug 0", "Tip")
    assert sales_of(content) == {"#1": [(1, "18.00")]}
    assert "tip is left out" in remarks_of(content)[0]


def test_an_order_whose_rows_do_not_add_up_to_its_subtotal_is_named():
    assert "do not add up" in remarks_of(shopify((1, "9.00", 0), Subtotal="30.00"))[0]


@pytest.mark.parametrize("cells", [{"Cancelled_at": "2026-03-03 10:00:00 -0500"}, {"Financial_Status": "voided"}])
def test_every_row_of_a_cancelled_order_is_skipped(cells):
    assert remarks_of(shopify((2, "9.00", 0), (1, "4.00", 0), **cells))[1] == [(2, "cancelled"), (3, "cancelled")]


@pytest.mark.parametrize(
    ("status", "refunded", "returned"),
    [("refunded", "22.00", [(-2, "-16.00"), (-1, "-4.00")]), ("partially_refunded", "5.50", [(-1, "-5.00")])],
)
def test_a_shopify_refund_is_a_return_without_its_tax(status, refunded, returned):
    cells = {"Subtotal": "20.00", "Taxes": "2.00", "Total": "22.00", "Refunded_Amount": refunded}
    content = shopify((2, "8.00", 0), (1, "4.00", 0), Financial_Status=status, **cells)
    assert sales_of(content) == {"#1": [(2, "16.00"), (1, "4.00")], "#1 refund": returned}
    assert "time of its sale" in remarks_of(content)[0]


def test_an_order_in_another_currency_or_with_a_wrong_amount_is_refused_whole():
    for cells, wrong in (({"Currency": "EUR"}, "other_currency"), ({"Discount_Amount": "ten"}, "not_a_number")):
        with read(shopify((2, "9.00", 0), (1, "4.00", 0), **cells)) as sheet:
            assert (sheet.accepted, [one.reason for line in sheet.lines for one in line.wrong]) == (0, [wrong])


@pytest.mark.parametrize("sizes", [("42", "7"), ("Regular", "Regular")])
def test_the_price_of_a_square_item_is_its_total_divided_by_its_quantity(sizes):
    content = (
        "Date,Item,Qty,Price Point Name,Net Sales,Transaction ID¶"
        f"2026-03-02,Boot,1,{sizes[0]},90.00,T1¶2026-03-03,Cap,2,{sizes[1]},30.00,T2"
    )
    items = [sale["items"][0] for sale in values_of(content)]
    assert [item["unit_price"] for item in items] == ["90.00", "15.00"]
    assert items[0]["name"] == ("Boot 42" if "42" in sizes else "Boot")


def test_a_square_export_keeps_discounts_time_zones_and_later_refunds():
    zone = "Pacific Time (US & Canada)"
    content = SQUARE + (
        f"2026-07-09,09:00:00,{zone},Cups,Mug,-1.0,Regular,A1,,-$4.00,$0.67,-$3.33,-$0.33,T1,P2,Pad,Refund,Shop,,ea,-1,K¶"
        f"2026-07-02,18:05:09,{zone},Cups,Mug,3.0,Regular,A1,,$12.00,-$2.00,$10.00,$1.00,T1,P1,Pad,Payment,Shop,,ea,3,K¶"
        f"2026-07-02,18:05:09,{zone},None,Custom Amount,1.0,,,,$2.00,$0.00,$2.00,$0.00,T1,P1,Pad,Payment,Shop,,ea,1,"
    )
    assert sales_of(content) == {"T1": [(3, "10.00"), (1, "2.00")], "T1 refund 2026-07-09 16:00:00": [(-1, "-3.33")]}
    assert values_of(content)[0]["sold_at"] == "2026-07-03T01:05:09+00:00"


def test_a_square_item_without_a_sku_is_the_product_that_the_catalogue_made():
    [product] = values_of("Token,Item Name,Variation Name,SKU,Price¶K7,Mug,Regular,,4.00")
    [sale] = values_of(SQUARE + "2026-07-02,18:05,London,,Mug,1,Regular,,,4.00,0,4.00,0,T1,,,Payment,,,,,K7")
    assert (sale["items"][0]["sku"], sale["sold_at"]) == (product["sku"], "2026-07-02T17:05:00+00:00")


def test_a_weight_of_a_product_that_is_sold_in_pieces_keeps_its_amount():
    content = SQUARE + "2026-07-02,18:05,London,,Brie,0.375,Regular,B,,6.00,0,6.00,0,T1,,,Payment,,,lb,1,"
    assert sales_of(content) == {"T1": [(1, "6.00")]}
    assert sales_of(content, target=Target("CAD", find_products=lambda _: [Product().replace(unit="g")])) == {
        "T1": [(0.375, "6.00")]
    }


def test_loyverse_receipts_are_a_history():
    content = "Date,Receipt number,Item,Quantity,Net sales¶2026-03-02,1-1,Mug,2,18.00¶2026-03-02,1-2,Cup,1,4.00"
    assert sales_of(content) == {"1-1": [(2, "18.00")], "1-2": [(1, "4.00")]}


@pytest.mark.parametrize(("target", "amounts"), [(None, ["11.00", "-5.50"]), (WITH_TAX, ["10.00", "-5.00"])])
@pytest.mark.parametrize("returned", ["1", "-1"])
def test_a_loyverse_export_has_refunds_cancellations_and_included_tax(target, amounts, returned):
    content = LOYVERSE + (
        "3/17/26 1:16 PM,1-1,Sale,Cups,A1,Mug,,,2,12.00,1.00,11.00,4,7,1.00,POS 1,Shop,Ann,,Closed¶"
        "3/17/26 1:20 PM,1-2,Sale,Cups,A1,Mug,,,1,6.00,0.00,6.00,2,4,0.55,POS 1,Shop,Ann,,Cancelled¶"
        f"3/18/26 9:00 AM,1-3,Refund,Cups,A1,Mug,,,{returned},-6.00,-0.50,-5.50,-2,-3,-0.50,POS 1,Shop,Ann,,Closed"
    )
    assert sales_of(content, target=target) == {"1-1": [(2, amounts[0])], "1-3": [(-1, amounts[1])]}


def test_a_loyverse_export_in_spanish_is_read():
    content = (
        "Fecha,Número de recibo,Tipo de recibo,REF,Artículo,Cantidad,Ventas brutas,Descuentos,Ventas netas,Estado¶"
        "19/9/2026 12:00,1-1,Venta,7,Agua,2,10,2,8,Cerrado¶19/9/2026 12:05,1-2,Reembolso,7,Agua,1,5,1,4,Cerrado¶"
        "19/9/2026 12:09,1-3,Venta,7,Agua,1,5,0,5,Cancelado"
    )
    assert sales_of(content) == {"1-1": [(2, "8.00")], "1-2": [(-1, "-4.00")]}


def test_receipts_without_their_items_come_in_as_amounts_with_a_note():
    content = (
        "Date,Receipt number,Receipt type,Gross sales,Net sales,Description,Cashier name¶"
        "2026-03-02 10:00,1-1,Sale,20.00,18.00,2 x Mug,Ann"
    )
    assert (sales_of(content), values_of(content)[0]["items"][0]["name"]) == ({"1-1": [(1, "18.00")]}, "Sale")
    assert "names no products" in remarks_of(content)[0]


STATUSES = "Order number,Date,Status,SKU,Quantity,Unit price¶1,2026-03-02,{},A1,5,9.00¶2,2026-03-03,{},A1,1,9.00"


def test_a_cancelled_sale_is_skipped_and_a_refund_is_a_return():
    content = STATUSES.format("Cancelled", "Refund")
    assert (sales_of(content), remarks_of(content)[1]) == ({"2": [(-1, "-9.00")]}, [(2, "cancelled")])


def test_a_refunded_sale_adds_up_to_nothing_and_an_unknown_status_is_named():
    content = STATUSES.format("On ice", "wc-refunded")
    assert sales_of(content) == {"1": [(5, "45.00")], "2": [(1, "9.00")], "2 refund": [(-1, "-9.00")]}
    assert "“On ice”" in remarks_of(content)[0]


def test_statuses_are_read_where_the_user_has_assigned_the_columns():
    content = STATUSES.format("Annulée", "Payée").replace("Order number", "Pièce")
    assert sales_of(content, named={"Pièce": "order"}) == {"2": [(1, "9.00")]}


@pytest.mark.parametrize(
    ("day", "clock"),
    [
        ("2026-03-02", "14:05"),
        ("2026-03-02", "2:05 PM"),
        ("2026-03-02 00:00:00", "14h05"),
        (date(2026, 3, 2), time(14, 5)),
    ],
)
def test_the_time_of_day_is_kept_from_its_own_column(day, clock):
    content = workbook(["Ticket", "Date", "Time", "SKU", "Qty", "Price"], ["1", day, clock, "A1", 1, 9])
    [sale] = values_of(content, kind="history", target=Target("CAD", ZoneInfo("America/Montreal")))
    assert sale["sold_at"] == "2026-03-02T19:05:00+00:00"


def test_a_wrong_time_is_reported_and_an_unknown_zone_is_named():
    content = "Ticket,Date,Time,Time zone,SKU,Qty,Price¶1,2026-03-02,25:61,,A1,1,9¶2,2026-03-02,10:00,Moon,A1,1,9"
    assert wrong_of(content) == [("C2", "not_a_clock")]
    assert "“Moon”" in remarks_of(content)[0]


@pytest.mark.parametrize(
    ("headers", "cells", "amount"),
    [
        ("Line total", "20.00", "20.00"),
        ("Gross sales,Discounts", "20.00,-2.00", "18.00"),
        ("Unit price,Discount amount", "10.00,3", "17.00"),
        ("Unit price,Discount %", "10.00,5", "19.00"),
        ("Unit price,Discount", "10.00,5%", "19.00"),
        ("Unit price,Discount,Total", "10.00,0.1,18.00", "18.00"),
        ("Unit price,Discount,Tax,Total", "10.00,10,0.90,18.90", "18.00"),
        ("Unit price,Tax,Total", "10.00,1.00,21.00", "20.00"),
        ("Unit price,Total", "10.00,35.00", "20.00"),
        ("Unit price,Total", "10.00,15.00", "15.00"),
    ],
)
def test_a_row_counts_with_what_was_charged_for_it(headers, cells, amount):
    content = f"Order ID,Date,Item,Qty,{headers}¶1,2026-03-02,Mug,2,{cells}¶2,2026-03-02,Cup,2,{cells}"
    assert sales_of(content)["1"] == [(2, amount)]


def test_a_discount_that_may_be_a_percentage_is_not_guessed():
    content = "Order ID,Date,Item,Qty,Price,Discount¶1,2026-03-02,Mug,2,10.00,5¶2,2026-03-02,Cup,1,4.00,0"
    assert sales_of(content)["1"] == [(2, "20.00")]
    assert "an amount or a percentage" in remarks_of(content)[0]
    assert sales_of(content, named={"Discount": "row_discount"})["1"] == [(2, "15.00")]


def test_a_row_without_number_and_date_belongs_to_the_sale_above():
    content = (
        "Order Ref,Date,Product,Quantity,Unit Price¶S1,2026-03-02,Mug,2,9.00¶,,Cup,1,4.00¶S2,2026-03-03,Cup,1,4.00"
    )
    assert sales_of(content) == {"S1": [(2, "18.00"), (1, "4.00")], "S2": [(1, "4.00")]}


def test_rows_without_numbers_get_the_same_ones_in_any_file():
    header, rows = (
        "Date,Item,Qty,Net sales¶",
        ["2026-03-02,Mug,1,9.00", "2026-03-02,Mug,1,9.00", "2026-03-03,Cup,1,4.00"],
    )
    whole, part = sales_of(header + "¶".join(rows)), sales_of(header + rows[2])
    assert len(whole) == 3
    assert part.items() <= whole.items()


@pytest.mark.parametrize(
    ("content", "reason"),
    [
        ("Order ID,Date,Product,Price¶1,2026-03-02,Mug,9.00¶2,2026-03-03,Cup,4.00", "unclear_kind"),
        ("Order no,Date,SKU,Qty,Unit cost,Total¶1,2026-03-02,A,2,3.00,6.00¶2,2026-03-03,B,1,2.00,2.00", "unclear_kind"),
        ("Item name,SKU,Category,Items sold,Gross sales,Net sales¶Mug,A1,Cups,2,18.00,18.00", "column_missing"),
    ],
)
def test_what_may_be_sales_never_becomes_products_without_a_question(content, reason):
    assert refusal_of(content) == reason
