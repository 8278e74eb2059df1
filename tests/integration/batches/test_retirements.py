"""Retiring products by a batch."""

import pytest

from store_manager.services.batches import records, runs
from store_manager.services.catalogue import products
from store_manager.services.unique_values import lookups
from tests.support.shop import shops

pytestmark = pytest.mark.usefixtures("database")


def retirement(product, **more):
    return {"sku": product.sku, "retired": True, **more}


def run(*lines, **options):
    return runs.run("products", list(lines), currency="CAD", **options)


def are_on_sale(*some):
    return [lookups.find(products.PRODUCTS, one.product_id) is not None for one in some]


def test_a_batch_retires_what_its_preview_saw_and_its_undo_restores_only_that():
    some = mug, edited, gone, twice, mixed = [shops.new_product(1) for _ in range(5)]
    preview = run(*map(retirement, some[:3]), preview=True)
    assert ([line.outcome for line in preview.lines], all(are_on_sale(*some))) == (["changed"] * 3, True)
    products.change(edited.product_id, {"name": "New"}, None)
    products.retire(gone.product_id, None)

    seen = [retirement(one, expected=line.before) for one, line in zip(some, preview.lines, strict=False)]
    batch = run(*seen, {"sku": twice.sku, "name": "New"}, retirement(twice), retirement(mixed, name="New"))
    codes = [line.problem and line.problem.code for line in batch.lines]
    assert codes == [None, "VERSION_STALE", "REFERENCE_INVALID", None, "REQUEST_INVALID", "REQUEST_INVALID"]
    assert are_on_sale(*some) == [False, True, False, True, True]
    runs.undo(batch.head.batch_id)
    assert are_on_sale(mug, gone) == [True, False]


def test_a_retirement_whose_outcome_was_not_recorded_is_found_and_undone(monkeypatch):
    mug, key = shops.new_product(1), shops.new_key()
    with monkeypatch.context() as patch:
        patch.setattr(records, "finish", lambda batch, _, finish=records.finish: finish(batch, []))
        run(retirement(mug), key=runs.key_of("products", key))
    batch = run(retirement(mug), key=runs.key_of("products", key))
    assert (batch.lines[0].was_tried, batch.lines[0].outcome) == (True, "changed")
    runs.undo(batch.head.batch_id)
    assert are_on_sale(mug) == [True]
