"""A row is compared with what the store knows of its product. `¶` is a line end."""

import random
from decimal import Decimal
from uuid import UUID

import pytest

from store_manager.errors import SpreadsheetUnreadable
from store_manager.models.products import Product
from store_manager.models.suppliers import SupplierMatch
from store_manager.services.spreadsheets import surprises
from tests.support.spreadsheets import read, store_of, values_of, wrong_of

COLA = Product(
    product_id=UUID(int=101), sku="A2", name="Cola", price=Decimal("1.50"), cost=Decimal("0.50"), pack_size=24
)
LEEKS = Product(product_id=UUID(int=102), sku="A3", name="Leeks", cost=Decimal("1.60"), unit="g", price_per=1000)
STORE = store_of(COLA, LEEKS)
HEADER = "SKU,Name,Delivered,Unit cost¶"


def item_at(cost, target=STORE, **hints):
    with read(f"{HEADER}A2,Cola,2,{cost}", target, **hints) as sheet:
        [item] = sheet.items
    return item


@pytest.mark.parametrize(
    ("changes", "passing", "asked"),
    [
        ({}, "0 0.26 0.99", "0.25 1.00"),
        ({"purchase_cost": Decimal(3)}, "0.50 3.00", "1.20 6.00"),
        ({"cost": None}, "0.01 1.50", "1.51"),
        ({"cost": Decimal(0), "price": Decimal(0)}, "99", ""),
    ],
)
def test_a_cost_is_a_question_from_twice_or_half_the_known_one_or_else_above_the_price(changes, passing, asked):
    shop = store_of(COLA.replace(**changes))
    assert [cost for cost in f"{passing} {asked}".split() if item_at(cost, shop).reason] == asked.split()


@pytest.mark.parametrize(
    ("header", "hints", "field"),
    [
        ("Delivered", {}, "unit_cost"),
        ("Delivered", {"purchase_order": "7"}, "unit_cost"),
        ("Quantity", {"kind": "purchases", "reference": "7"}, "unit_cost"),
        ("Delivered", {"kind": "costs"}, "cost"),
        ("Lead time", {"kind": "suppliers"}, "purchase_cost"),
    ],
)
def test_each_file_of_a_supplier_asks_and_takes_both_answers(header, hints, field):
    content, hints = f"SKU,Name,{header},Unit cost¶A2,Cola,2,12.00", hints | {"target": STORE, "supplier": "Acme"}
    assert wrong_of(content, **hints) == [("D2", "unusual_cost")]
    lines = [values_of(content, **hints, **one)[-1] for one in ({"case_sizes": {2: 24}}, {"accepted_costs": {2}})]
    assert [line.get("items", [line])[0][field] for line in lines] == ["0.50", "12.00"]


def test_a_case_size_is_offered_only_if_it_explains_the_cost():
    assert [item_at(cost).likely_case_sizes for cost in ("12.00", "3.00")] == [(24,), ()]
    assert item_at("0.50", case_sizes={2: 24}).likely_case_sizes == (1,)


def test_an_accepted_cost_keeps_the_remembered_case_size():
    match = SupplierMatch(code="A2", product_id=COLA.product_id, case_size=24)
    shop = store_of(COLA, recall_matches=lambda _: {"A2": match})
    with read(f"{HEADER}A2,Cola,2,48.00", shop, supplier="Acme", accepted_costs={2}) as sheet:
        assert [(one.values["case_size"], one.values["accepted_cost"]) for one in sheet.new_matches] == [(24, 2)]


@pytest.mark.parametrize("kind", ["delivery", "costs"])
def test_what_a_clerk_is_asked_does_not_depend_on_any_stored_cost(kind):
    def shop(cost):
        matches = {"A2": SupplierMatch(code="A2", product_id=COLA.product_id, accepted_cost=cost)}
        return store_of(
            COLA.replace(cost=cost, purchase_cost=cost), may=lambda _: False, recall_matches=lambda _: matches
        )

    dice = random.Random(1)
    for billed in (Decimal(dice.randint(1, 400)) / 100 for _ in range(20)):
        first, *others = (item_at(billed, shop(one), kind=kind, supplier="Acme") for one in (None, billed, billed * 9))
        assert (others, first.reason) == ([first, first], "unusual_cost" if billed > COLA.price else None)


@pytest.mark.parametrize("total", ["", "19.20"])
@pytest.mark.parametrize(("count", "size"), [(12, 1000), (12_000, 1)])
def test_weighed_goods_without_a_unit_are_kilograms_or_grams_as_people_say(count, size, total):
    content = f"SKU,Delivered,Unit cost,Line total¶A3,{count},1.60,{total}"
    assert wrong_of(content, target=STORE) == [("2", "no_unit")]
    [line] = values_of(content, target=STORE, case_sizes={2: size})
    assert (line["delta"], line["unit_cost"]) == (12_000, "1.60")


def test_the_answer_for_a_missing_unit_says_nothing_of_pieces_or_of_a_cost_per_kilogram():
    content = "SKU,Name,Delivered,Unit,Unit cost¶A3,Leeks,2,,1.60/kg¶A3,Leeks,3,,¶A3,Leeks,3,each,"
    with read(content, STORE, case_sizes={2: 600}) as sheet:
        first, second, pieces = sheet.lines
    assert (first.values["unit_cost"], second.values["delta"], pieces.refused) == ("1.60", 1800, True)


@pytest.mark.parametrize(
    ("row", "kind", "is_manager"),
    [
        ("A3,Leeks,12000,1.60", "purchases", True),
        ("A2,Cola,48,", "purchases", True),
        ("A2,Cola,6,0.00", "delivery", True),
        ("A2,Cola,48,0.50", "delivery", False),
        ("A2,Cola,1,0.10", "costs", True),
    ],
)
def test_a_remembered_size_that_no_cost_confirms_is_a_question(row, kind, is_manager):
    sizes = ((COLA, 24), (LEEKS, 1000))
    matches = {one.sku: SupplierMatch(code=one.sku, product_id=one.product_id, case_size=size) for one, size in sizes}
    shop = store_of(COLA, LEEKS, may=lambda _: is_manager, recall_matches=lambda _: dict(matches))
    content, hints = f"SKU,Name,Quantity,Unit cost¶{row}", {"kind": kind, "supplier": "Acme", "reference": "7"}
    assert wrong_of(content, target=shop, **hints) == [("2", "no_unit")]
    with read(content, shop, case_sizes={2: 1}, accept_all_costs=True, **hints) as sheet:
        assert (sheet.accepted, bool(sheet.new_matches)) == (1, kind == "costs" or not is_manager)


def shop_remembering(product, size, **more):
    match = SupplierMatch(code=product.sku, product_id=product.product_id, case_size=size)
    return store_of(product, recall_matches=lambda _: {product.sku: match}, **more)


@pytest.mark.parametrize(
    ("product", "size", "cells", "hints", "delta"),
    [
        (COLA, 24, "48,", {}, None),
        (COLA, 24, "2,12.00", {}, 48),
        (COLA, 1, "48,", {}, 48),
        (COLA, 24, "48,", {"case_sizes": {2: 1}}, 48),
        (COLA, 24, "48,0.50", {"accept_all_costs": True}, None),
        (COLA, 24, "2,12.00", {"accept_all_costs": True}, 48),
        (COLA.replace(cost=None), 24, "48,0.50", {}, None),
        (COLA.replace(cost=None), 24, "2,12.00", {}, 48),
        (LEEKS, 1000, "12000,", {}, None),
    ],
)
def test_a_remembered_size_multiplies_a_delivery_only_if_its_cost_is_that_of_a_case(product, size, cells, hints, delta):
    content = f"{HEADER}{product.sku},{product.name},{cells}"
    with read(content, shop_remembering(product, size), supplier="Acme", **hints) as sheet:
        [line], [item] = sheet.lines, sheet.items
    assert (item.reason, None if line.refused else line.values["delta"]) == (None if delta else "no_unit", delta)


def test_the_answer_for_a_row_without_a_cost_holds_for_the_later_rows_of_its_file():
    content = f"{HEADER}A2,Cola,2,¶A2,Cola,1,"
    with read(content, shop_remembering(COLA, 24), supplier="Acme", case_sizes={2: 24}) as sheet:
        assert [(line.refused, line.values["delta"]) for line in sheet.lines] == [(False, 48), (False, 24)]


@pytest.mark.parametrize("kind", ["stock", "products"])
def test_kilograms_are_never_rounded_down_to_grams(kind):
    assert wrong_of("SKU,Stock¶A3,9.4", target=STORE, kind=kind, round_down=True) == [("B2", "not_whole")]


@pytest.mark.parametrize(
    ("cells", "shop", "is_asked"),
    [
        ("A2,Cola,1.00,", STORE, True),
        ("A3,Leeks,0.80,kg", STORE, True),
        ("A2,Cola,0.99,", STORE, False),
        ("A2,Cola,0,", STORE, False),
        ("A2,Cola,12,kg", STORE, False),
        ("A3,Leeks,16,kg", store_of(LEEKS.replace(price_per=100)), False),
        ("A9,Tea,12,", STORE, False),
        ("A2,Cola,12,", store_of(COLA.replace(cost=None)), False),
        ("A2,Cola,12,", store_of(COLA, may=lambda _: False), False),
    ],
)
def test_a_catalogue_asks_only_about_a_visible_stored_cost_of_the_same_unit(cells, shop, is_asked):
    with read(f"SKU,Name,Cost,Unit¶{cells}", shop, kind="products") as sheet:
        assert (sheet.refused, [one.reason for one in sheet.items]) == (is_asked, ["unusual_cost"] * is_asked)


@pytest.mark.parametrize("hints", [{"accepted_costs": {3}}, {"accepted_costs": {2}, "case_sizes": {2: 24}}])
def test_a_catalogue_refuses_an_answer_that_it_would_ignore(hints):
    with pytest.raises(SpreadsheetUnreadable, match="is not in the file"):
        read("SKU,Name,Cost¶A2,Cola,12", STORE, **hints)


def test_an_accepted_cost_in_a_catalogue_is_a_surprise_for_those_who_see_costs():
    with read("SKU,Name,Cost¶A2,Cola,0.02", STORE, accept_all_costs=True) as sheet:
        assert [one.reason for one in surprises.find(sheet, STORE)] == ["unusual_cost"]
        assert surprises.find(sheet, store_of(COLA, may=lambda _: False)) == []


def test_a_catalogue_does_not_ask_about_cases():
    with read("SKU,Name,Cost¶A2,Cola,12", STORE) as sheet:
        [item] = sheet.items
    assert item.message.endswith("12.00 instead of 0.50. Correct the file, or accept this cost")


@pytest.mark.parametrize(("row", "is_noted"), [("A3,7,", True), ("A3,7,kg", False), ("A2,7,", False)])
def test_a_count_of_weighed_goods_without_a_unit_is_said_to_be_in_grams(row, is_noted):
    with read(f"SKU,Counted,Unit¶{row}", STORE) as sheet:
        assert any("is read in g." in note for note in sheet.notes()) == is_noted


def test_a_weight_that_version_1_3_has_remembered_still_holds():
    match = SupplierMatch(code="A3", product_id=LEEKS.product_id, case_size=600)
    shop = store_of(LEEKS, recall_matches=lambda _: {"A3": match})
    assert values_of("SKU,Delivered,Unit cost¶A3,2,0.96", target=shop, supplier="Acme")[0]["delta"] == 1200


@pytest.mark.parametrize(
    ("content", "undecided"),
    [
        ("Name,Price,Unidad¶Leeks,3.20, KG¶Eggs,0.50,pieza", [2]),
        ("Name,Price,Medida¶Milk,3.20,l¶Eggs,0.50,each", [2]),
        ("SKU,Delivered,Envase¶A2,2,caja", [2]),
        ("Name,Price,Talla¶Shirt,9.00,M¶Coat,30.00,L", []),
        ("Name,Price,Weight unit¶Rice,9.00,kg", []),
    ],
)
def test_an_unread_column_of_units_needs_a_decision(content, undecided):
    with read(content, STORE) as sheet:
        assert sheet.layout.list_undecided() == undecided


@pytest.mark.parametrize(("price", "reasons"), [("2.99", []), ("3.00", ["price_doubled"])])
def test_a_price_surprises_from_twice_the_old_one(price, reasons):
    with read(f"SKU,Price¶A2,{price}", STORE) as sheet:
        assert [one.reason for one in surprises.find(sheet, STORE)] == reasons


def test_a_count_is_rounded_down_in_the_units_of_its_product():
    lines = values_of("SKU,Stock,Unit¶A2,9.9,¶A3,9.4,kg", target=STORE, round_down=True)
    assert [one["quantity"] for one in lines] == [9, 9400]


@pytest.mark.parametrize("hints", [{"round_down": True}, {"accepted_costs": {2}}, {"accept_all_costs": True}])
def test_an_answer_that_a_file_has_no_use_for_is_refused(hints):
    with pytest.raises(SpreadsheetUnreadable, match=r"applies only|need a column"):
        read("SKU,Price¶A2,1.60", STORE, **hints)
