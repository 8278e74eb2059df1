"""Reorder suggestions."""

from tests.support.effects import Call, Refused, case
from tests.support.effects.suppliers import supplier
from tests.support.shop.locations import chain_of_shops


def prepare(shop):
    """Return a supplier with two products to reorder, one of them, and a supplier without products."""
    shop.enter_context(chain_of_shops())
    values = {"supplier": f"{shop.word} acme", "cost": 1}
    shop.order(shop.product(3, **values))
    with_levels = shop.product(1, reorder_points={"main": 5}, reorder_targets={"main": 9}, **values)
    return supplier(shop), with_levels, supplier(shop, "zenith")


@case("list_reorder_suggestions")
def list_suggestions(shop):
    supplier_id, _, other = prepare(shop)
    filters = {"?supplier_id": other, "?location": "north", "?days": 2}
    return shop.pages(f"/reorder-suggestions?supplier_id={supplier_id}", filters)


@case("draft_reorder")
def draft_reorder(shop):
    supplier_id, product_id, other = prepare(shop)
    nothing = {"supplier_id": Refused(other, "CONFLICT"), "location": Refused("north", "CONFLICT")}
    vary = {"days": 2, "product_ids": [product_id], **nothing}
    return Call("/reorder-suggestions/draft", {"supplier_id": supplier_id}, vary, only=("total",))
