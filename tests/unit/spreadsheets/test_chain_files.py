"""Files of stock by location, suppliers, purchase orders and delivery notes."""

import io
from decimal import Decimal

import pytest

from store_manager.controllers.batches.line_checks import check_line
from store_manager.errors import SpreadsheetUnreadable
from store_manager.models.products import Product
from store_manager.services.shop.values import Location
from store_manager.services.spreadsheets import reading
from tests.support.spreadsheets import read, store_of, values_of, wrong_of

MUG = Product(sku="A1", name="Mug", price=Decimal(9), price_per=1, tracked=True, supplier="Bolt")
CUP = Product(sku="7", name="Cup", price=Decimal(4), price_per=1, tracked=True)
SHOP = store_of(MUG, CUP, check=check_line)
PLACES = (Location("main", "Front"), Location("depot", "Dépôt Nord"), Location("old", "Old", closed=True))
CHAIN = store_of(MUG, CUP, check=check_line, locations=PLACES)

IN_ROWS = (
    "Handle,Title,Option1 Value,SKU,Location,Bin name,Committed,Available,On hand (current),On hand (new)"
    "¶mug,Mug,Default Title,A1,Front,,1,1,2,¶mug,Mug,Default Title,A1,DEPOT  NORD,B2,0,9,9,30"
)
IN_COLUMNS = "Handle,Title,Option1 Value,SKU,HS Code,COO,Front,Dépôt Nord¶mug,Mug,Default Title,A1,,,2,30"
SQUARE = (
    "Token,Item Name,Variation Name,SKU,Price,Current Quantity Front,New Quantity Front,Stock Alert Count Front,"
    "Price Front,Current Quantity Depot,New Quantity Depot,Stock Alert Count Depot,Price Depot"
    "¶T1,Mug,Regular,A1,9.00,2,,1,,9,30,5,8.50"
)
LOYVERSE = (
    "Handle,SKU,Name,Track stock,Available for sale [Depot],Price [Depot],In stock [Depot],Low stock [Depot],"
    "Available for sale [Front],Price [Front],In stock [Front],Low stock [Front]¶mug,A1,Mug,Y,Y,8.50,30,5,Y,9.00,2,1"
)


@pytest.mark.parametrize("content", [IN_ROWS, IN_COLUMNS, "SKU,Store,Stock¶A1,main,2¶A1,depot,30"])
def test_a_chain_counts_each_location_and_a_single_shop_their_sum(content):
    at_depot = {"sku": "A1", "quantity": 30, "location": "depot"}
    assert values_of(content, target=CHAIN) == [{"sku": "A1", "quantity": 2}, at_depot]
    assert values_of(content, target=SHOP) == [{"sku": "A1", "quantity": 32}]


@pytest.mark.parametrize("content", [SQUARE, LOYVERSE])
def test_a_catalogue_gives_each_location_its_stock_price_and_level(content):
    [values] = values_of(content, target=CHAIN)
    levels = {"main": 1, "depot": 5}
    assert (values["initial_quantity"], values["other_stocks"]) == (2, {"depot": 30})
    assert (values["price"], values["prices"]) == ("9.00", {"depot": "8.50"})
    assert (values["low_stock_at"], values["reorder_points"], values["reorder_targets"]) == (1, levels, levels)


def test_a_missing_or_closed_location_is_named_and_only_the_missing_one_is_offered():
    content = "SKU,Store,Stock¶A1,Front,2¶A1,Rue d'Été,3¶A1,Old,4¶A1,All,5"
    assert wrong_of(content, target=CHAIN) == [
        *(("B3", "no_such_location"), ("B4", "location_closed"), ("B5", "no_such_location"))
    ]
    with read(content, CHAIN) as sheet:
        assert sheet.new_locations == {"rue-d-ete": "Rue d'Été", "all-2": "All"}


@pytest.mark.parametrize("content", ["SKU,Stock¶A1,2", "SKU,Store,Stock¶A1,My shop,2"])
def test_a_file_of_one_location_goes_where_the_user_says(content):
    assert values_of(content, target=CHAIN, location="depot") == [{"sku": "A1", "quantity": 2, "location": "depot"}]


def test_an_option_that_would_do_nothing_is_refused():
    with pytest.raises(SpreadsheetUnreadable, match="A location applies only"):
        read("SKU,Price¶A1,2", CHAIN, location="depot")


def test_a_product_keeps_its_supplier_or_else_takes_the_cheapest():
    content = (
        "Vendor,Product Template,Vendor Product Code,Price,Quantity,Delivery Lead Time"
        "¶Acme,[A1] Mug,M-1,2.9,24,5¶BOLT,Mug,M-2,3.1234,1,2¶Bolt,Cup,C-2,1.50,1,4¶Acme,Cup,C-1,1.25,1,5¶Zed,Hat,,1,,9"
        "¶Total,Mug,,9,,"
    )
    assert values_of(content, target=SHOP, kind="suppliers") == [
        *({"supplier": name, "lead_days": days} for name, days in (("Acme", 5), ("BOLT", 4), ("Zed", 9))),
        {"supplier": "BOLT", "sku": "A1", "supplier_sku": "M-2", "purchase_cost": "3.1234"},
        {"supplier": "Acme", "sku": "7", "supplier_sku": "C-1", "purchase_cost": "1.25"},
    ]


@pytest.mark.parametrize(
    "content",
    [
        "REF;Nombre del articulo;Nombre de la variante;Cantidad;Purchase cost¶7;Cup;;12;1,8225",
        "SKU,Barcode,Supplier SKU,Quantity,Cost,Tax¶7,,C-1,12,1.8225,5",
        (
            "Supply Order Reference;Product ID;Product Attribute ID;Unit Price (tax excl.);Quantity Expected;"
            "Discount Rate;Tax Rate¶PO-1;7;0;2.0250;12;10;20"
        ),
    ],
)
def test_the_purchase_orders_of_other_programs_are_recognised(content):
    item = {"sku": "7", "quantity": 12, "unit_cost": "1.8225"}
    lines = values_of(content, target=SHOP, supplier="Acme", reference="PO-1")
    assert lines == [{"number": "PO-1", "supplier": "Acme", "items": [item]}]


def test_orders_in_two_files_receive_only_what_was_kept_of_the_complete_ones():
    orders = "Order,Supplier,Status,Freight\n1,Acme,Complete,5.026\n2,Acme,Approved,1.00\n3,Acme,Rejected,\n4,Acme,?!x,"
    lines = (
        "Order,SKU,Ordered,Unit cost,Received,Rejected\n1,A1,4,2.5,3,1\n2,7,1,1,1,\n1,7,1,1,0,\n3,7,1,1,1,\n4,7,1,1,,"
    )
    with reading.read(io.BytesIO(lines.encode()), SHOP, orders=io.BytesIO(orders.encode())) as sheet:
        first, second, last = sheet.lines
        assert [one.row for one in sheet.skipped] == [5]
    cup = {"sku": "7", "quantity": 1, "unit_cost": "1"}
    mug = {"sku": "A1", "quantity": 4, "unit_cost": "2.5", "received": 2}
    assert first.values == {
        "number": "1",
        "supplier": "Acme",
        "status": "CLOSED",
        "freight": "5.03",
        "items": [mug, cup],
    }
    assert second.values == {"number": "2", "supplier": "Acme", "status": "SENT", "items": [cup]}
    assert [cell.reason for cell in last.wrong] == ["unknown_order_status"]


def test_one_wrong_row_refuses_its_whole_order():
    content = "PO,Supplier,SKU,Qty,Cost¶1,Acme,A1,2,3¶1,,Z9,2,3¶2,Acme,A1,2,3¶2,Bolt,7,1,1¶3,Acme,7,1,1"
    with read(content, SHOP, kind="purchases") as sheet:
        assert [(line.refused, [cell.place for cell in line.wrong]) for line in sheet.lines] == [
            *((True, ["C3"]), (True, ["B5"]), (False, []))
        ]


def test_a_delivery_has_its_costs_unless_the_role_may_not_see_them():
    content, line = "SKU,Received,Unit cost¶A1,2,3.1234", {"sku": "A1", "delta": 2, "reason": "RECEIVED"}
    assert values_of(content, target=SHOP) == [line | {"unit_cost": "3.1234"}]
    assert values_of(content, target=store_of(MUG, may=lambda name: name != "report_margins")) == [line]
