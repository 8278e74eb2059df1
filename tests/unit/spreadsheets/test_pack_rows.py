"""A row that names a pack becomes units of its base product."""

from decimal import Decimal
from uuid import UUID

from store_manager.models.products import Product
from tests.support.spreadsheets import read, store_of, values_of, wrong_of

CAN = Product(product_id=UUID(int=101), sku="CAN", name="Can", price=Decimal(2))
SIX = Product(product_id=UUID(int=102), sku="SIX", name="Six", tracked=False, pack_of=CAN.product_id, pack_units=6)
STORE = store_of(CAN, SIX)


def test_counted_packs_and_loose_units_add_up():
    lines = values_of("sku,stock¶SIX,3¶MUG,1¶CAN,5", target=STORE)
    assert lines == [{"sku": "MUG", "quantity": 1}, {"sku": "CAN", "quantity": 23}]


def test_a_count_of_packs_and_of_their_base_says_that_it_adds_them():
    def notes_of(content):
        with read(content, STORE) as sheet:
            list(sheet.lines)
            return str(sheet.notes())

    assert "loose units" in notes_of("sku,stock¶SIX,3¶CAN,23")
    assert "loose units" not in notes_of("sku,stock¶SIX,3")


def test_a_wrong_count_of_packs_also_refuses_the_loose_units():
    assert len(wrong_of("sku,stock¶SIX,-3¶CAN,5", target=STORE)) == 2


def test_delivered_packs_add_units_at_their_share_of_the_cost():
    [line] = values_of("sku,received,cost¶SIX,2,3.00", target=STORE)
    assert (line["sku"], line["delta"], line["unit_cost"]) == ("CAN", 12, "0.50")


def test_a_delivery_without_costs_also_knows_packs():
    assert values_of("sku,received¶SIX,2", target=STORE) == [{"sku": "CAN", "delta": 12, "reason": "RECEIVED"}]


def test_ordered_packs_are_units():
    content = "po number,supplier,sku,quantity ordered,unit cost¶7,Acme,SIX,2,3.00"
    [line] = values_of(content, target=STORE, kind="purchases")
    assert line["items"] == [{"sku": "CAN", "unit_cost": "0.50", "quantity": 12}]


def test_a_new_pack_names_its_base_by_sku():
    header = "sku,name,price,pack_of,pack_units¶"
    [line] = values_of(header + "CASE,Case,30,CAN,24", target=STORE)
    assert (line["pack_of"], line["pack_units"]) == (str(CAN.product_id), 24)
    assert wrong_of(header + "CASE,Case,30,JAR,24", target=STORE) == [("D2", "no_such_product")]
