"""Batches whose lines depend on each other, or on what others did later."""

from datetime import datetime
from decimal import Decimal
from uuid import uuid4

import pytest

from store_manager import clocks
from store_manager.app import create_app
from store_manager.dao import stocks as stock_rows
from store_manager.errors import RequestInvalid
from store_manager.services.batches import history_lines, records, runs
from store_manager.services.catalogue import products
from store_manager.services.orders import imported_sales
from store_manager.services.stock import balances
from store_manager.services.unique_values import lookups
from tests.support.database.statements import counted
from tests.support.shop import shops

pytestmark = pytest.mark.usefixtures("database")


def run(kind, *lines):
    """Run a batch, and check that its preview said the same."""
    preview, batch = (runs.run(kind, list(lines), preview=flag, currency="CAD") for flag in (True, False))
    assert [(one.outcome, one.before, one.after) for one in preview.lines] == [
        (one.outcome, one.before, one.after) for one in batch.lines
    ]
    return batch


def adjust(product, *deltas):
    return run("adjustments", *({"sku": product.sku, "delta": delta, "reason": "CORRECTION"} for delta in deltas))


def create(**values):
    batch = run("products", {"sku": shops.new_key(), "name": "Mug", "price": Decimal(10), **values})
    return batch, products.get(batch.lines[0].product_id)


def undo(batch):
    return [line.taken_back for line in runs.undo(batch.head.batch_id).lines]


def units(product):
    return balances.get(product.product_id).on_hand


def test_a_later_count_stands_until_it_is_undone_itself():
    mug = shops.new_product(10)
    delivery, recount = adjust(mug, 5), run("counts", {"sku": mug.sku, "quantity": 11})
    assert (undo(delivery), units(mug)) == (["refused"], 11)
    assert "counted" in runs.get(delivery.head.batch_id).lines[0].problem.message
    assert (undo(recount), undo(delivery), units(mug)) == (["changed"], ["changed"], 10)


@pytest.mark.parametrize("change", [{"price": Decimal(11)}, {"category": "cups"}])
def test_a_new_product_that_was_changed_is_not_retired(change):
    batch, mug = create()
    later = run("products", {"sku": mug.sku, **change})
    assert [undo(batch), undo(later), undo(batch)] == [["refused"], ["changed"], ["changed"]]


def test_a_new_product_that_was_stocked_is_not_retired():
    batch, mug = create()
    count = run("counts", {"sku": mug.sku, "quantity": 30})
    assert [undo(batch), undo(count), undo(batch)] == [["refused"], ["changed"], ["changed"]]


def test_a_new_product_that_was_ordered_keeps_its_stock(settings, database):
    batch, mug = create(initial_quantity=5)
    order = {"user_id": shops.new_user().user_id, "items": [{"product_id": mug.product_id, "quantity": 2}]}
    assert create_app(settings, database).test_client().post("/orders", json=order).status_code == 201
    assert (undo(batch), units(mug)) == (["refused"], 5)


def test_a_new_product_is_not_left_on_sale_without_its_units_if_a_colleague_edits_it_during_the_undo(before):
    batch, mug = create(initial_quantity=5)
    before(stock_rows, "commit", lambda: products.change(mug.product_id, {"name": "Cup"}, None))
    assert (undo(batch), lookups.find(products.PRODUCTS, mug.product_id)) == (["changed"], None)


def run_twice_at_once(before, kind, line):
    """Return a batch that was planned before a colleague ran the same one."""

    def send():
        return runs.run(kind, [dict(line)], currency="CAD")

    before(records, "begin", send)
    return send()


def test_the_undo_of_a_second_import_keeps_the_price_that_the_first_has_just_set(before):
    mug = shops.new_product(price=Decimal(10))
    second = run_twice_at_once(before, "prices", {"sku": mug.sku, "price": Decimal(12)})
    undo(second)
    assert (second.lines[0].outcome, products.get(mug.product_id).price) == ("unchanged", 12)


def test_the_undo_of_a_second_import_keeps_the_past_sale_that_the_first_has_just_stored(before):
    items = [{"sku": shops.new_key(), "quantity": Decimal(1), "price": Decimal(3)}]
    sale = {"number": shops.new_key(), "sold_at": datetime.fromisoformat("2007-03-09"), "items": items}
    second = run_twice_at_once(before, "history", sale)
    undo(second)
    _, stored = imported_sales.find(history_lines.read_sale(sale))
    assert (second.lines[0].outcome, stored is not None) == ("unchanged", True)


def test_the_lines_of_one_product_run_in_order_and_are_undone_in_reverse():
    mug = shops.new_product()
    batch = adjust(mug, *[5, -5] * 5, 5, -2)
    assert units(mug) == 3
    assert (set(undo(batch)), units(mug)) == ({"changed"}, 0)


def test_an_undo_adds_no_units_that_it_could_not_remove_again():
    mug = shops.new_product()
    batch = adjust(mug, 5, -2)
    adjust(mug, -1)
    assert (undo(batch), units(mug)) == (["refused", "refused"], 2)


def test_a_barcode_that_an_earlier_line_releases_is_refused_as_in_the_preview():
    code = str(uuid4().int)[:13]
    mug, cup = shops.new_product(barcode=code), shops.new_product()
    batch = run("products", {"sku": mug.sku, "barcode": None}, {"sku": cup.sku, "barcode": code})
    assert [line.outcome for line in batch.lines] == ["changed", "refused"]


@pytest.mark.parametrize("facet", ["category", "brand", "tag"])
def test_a_percentage_changes_only_the_name_that_was_given(facet):
    key = shops.new_key()

    def create(name):
        values = {"tags": ["Other", f"{name} {key}"]} if facet == "tag" else {facet: f"{name} {key}"}
        return shops.new_product(price=Decimal(10), **values)

    def reprice(name, **options):
        return runs.reprice({facet: f"{name} {key}"}, Decimal(-20), **options).lines

    pasta = create("Pâtes")
    assert (len(reprice("PATES", preview=True)), reprice("Pâtés", preview=True)) == (1, [])
    pie = create("Pâtés")
    reprice("pâtes")
    assert [products.get(one.product_id).price for one in (pasta, pie)] == [8, 10]
    with pytest.raises(RequestInvalid, match=r"Pâtes .* Pâtés"):
        reprice("PATES")


def test_a_percentage_changes_the_products_that_have_all_given_names(api):
    key = shops.new_key()
    owned = ({"brand": key, "supplier": key}, {"brand": key}, {"supplier": key})
    goods = [shops.new_product(price=Decimal(10), **names) for names in owned]
    api.call("POST", "/batches/prices", status=207, brand=key, supplier=key, percent=5)
    assert [products.get(one.product_id).price for one in goods] == [Decimal("10.50"), 10, 10]


def test_a_percentage_keeps_the_limit_of_prices():
    yacht = shops.new_product(category=shops.new_key(), price=Decimal(999_999_999))
    for preview in (True, False):
        batch = runs.reprice({"category": yacht.category}, Decimal("12.5"), preview=preview)
        assert batch.lines[0].outcome == "refused"
    assert products.get(yacht.product_id).price == 999_999_999


def test_an_initial_quantity_never_replaces_a_count_but_a_quantity_does():
    batch, mug = create(initial_quantity=12)
    assert run("products", {"sku": mug.sku, "initial_quantity": 7}).lines[0].outcome == "unchanged"
    recount = run("products", {"sku": mug.sku, "name": "Cup", "quantity": 7})
    assert (units(mug), undo(recount), units(mug), undo(batch), units(mug)) == (7, ["changed"], 12, ["changed"], 0)


@pytest.mark.parametrize("kind", ["counts", "products"])
def test_a_count_with_its_time_keeps_later_movements(kind):
    mug = shops.new_product(10)
    line = {"sku": mug.sku, "quantity": 8, "counted_at": clocks.now()}
    adjust(mug, -3)
    assert [run(kind, line).lines[0].outcome for _ in range(2)] == ["changed", "unchanged"]
    assert units(mug) == 5
    balances.count(mug.product_id, 20, None)
    assert (run(kind, line).lines[0].outcome, units(mug)) == ("refused", 20)


def test_a_new_product_with_stock_takes_at_most_five_statements():
    values = {"name": "Blue mug", "price": Decimal(9), "category": "CUPS", "initial_quantity": 50}
    for size in (100, 100):  # the first products of a process also write the directories of the listings
        with counted() as stats:
            batch = runs.run(
                "products", [{"sku": shops.new_key()[:12].upper(), **values} for _ in range(size)], currency="CAD"
            )
    assert {units(line) for line in batch.lines} == {50}
    assert stats.statements <= 5 * size
