"""Batches and spreadsheets in a chain."""

from tests.support.effects import Call, case
from tests.support.locations import chain_of_shops


def at_north(shop, kind, line, vary):
    shop.enter_context(chain_of_shops())
    url = f"/stocks/{shop.product()}?location=north"
    return Call(f"/batches/{kind}", {"lines": [{"sku": f"{shop.word}-1", **line}]}, vary, read=url)


NORTH = {"lines.location": "north"}
case("batch_counts")(lambda shop: at_north(shop, "counts", {"quantity": 1}, NORTH))
case("batch_adjustments")(lambda shop: at_north(shop, "adjustments", {"delta": 1, "reason": "FOUND"}, NORTH))
case("batch_products")(
    lambda shop: at_north(shop, "products", {"initial_quantity": 1}, NORTH | {"lines.other_stocks": {"north": 2}})
)
