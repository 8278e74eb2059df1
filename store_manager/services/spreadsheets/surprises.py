"""Finds what an owner would not expect of a file, such as a price that falls by half, or a retired product's return."""

from __future__ import annotations

from decimal import Decimal
from typing import TYPE_CHECKING, Any, NamedTuple

from store_manager.models.claims import ResourceState
from store_manager.services.spreadsheets import imports
from store_manager.services.spreadsheets.faults import Fault, show_amount
from store_manager.services.spreadsheets.layout import kinds
from store_manager.services.spreadsheets.readers import known_costs
from store_manager.services.text.normalization import normalize_code

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.models.products import Product
    from store_manager.services.spreadsheets.options import Target
    from store_manager.services.spreadsheets.sheets import Sheet

REASONS = (
    "below_cost",
    "price_halved",
    "price_doubled",
    known_costs.UNUSUAL_COST,
    "restored",
    "promotion_lost",
    "renamed",
)
"""The most harmful first."""


class Surprise(NamedTuple):
    """A change that a row would make."""

    row: int
    reason: str
    message: str


def find(sheet: Sheet, target: Target) -> list[Surprise]:
    """Return the surprises of a file, in the order of `REASONS`."""
    found: list[Surprise] = []
    for _, lines in imports.split(sheet) if sheet.kind.name in (kinds.PRODUCTS, kinds.PRICES, kinds.COSTS) else ():
        codes = [{key: line.values[key]} for line in lines for key in ["sku" if "sku" in line.values else "barcode"]]
        known = list(zip(lines, target.find_products(codes), strict=True))
        unknown = [line.values for line, product in known if product is None]
        restored = target.find_restored(unknown) if sheet.kind.name == kinds.PRODUCTS else {}
        for line, on_sale in known:
            product = restored.get(line.values.get("sku", ""), on_sale)
            faults = _compare(line.values, product, target, sheet.language)
            found += [Surprise(line.row, one.reason, one.say(sheet.language)) for one in faults]
    return sorted(found, key=lambda one: REASONS.index(one.reason))


def _compare(values: dict[str, Any], product: Product | None, target: Target, language: str) -> Iterator[Fault]:
    def show(amount: Decimal) -> str:
        return show_amount(amount, target.currency, language)

    name = product.name if product else values.get("name")
    old_price, old_cost = (product.price, product.cost) if product else (None, None)
    price = Decimal(values["price"]) if "price" in values else old_price
    cost = Decimal(values["cost"]) if "cost" in values else old_cost
    if price is not None and name and (price, cost) != (old_price, old_cost):
        is_open = not price and values.get("open_price", product and product.open_price)
        if target.shows_costs and cost and price <= cost and not is_open:
            yield Fault("below_cost", name=name, price=show(price), cost=show(cost))
        if old_price and not old_price / 2 < price < old_price * 2:
            reason = "price_halved" if price < old_price else "price_doubled"
            yield Fault(reason, name=name, before=show(old_price), price=show(price))
    is_new_cost = target.shows_costs and old_cost and cost != old_cost
    if product and cost and is_new_cost and (fault := known_costs.find_question(cost, product, target, language)):
        yield fault
    if product and normalize_code(values.get("name", product.name)) != normalize_code(product.name):
        yield Fault("renamed", name=name, after=values["name"])
    if product and product.state == ResourceState.RETIRED:
        yield Fault("restored", name=name, sku=product.sku)
    if product and "category" in values:
        for promotion in target.name_lost_promotions(product.category, values["category"]):
            yield Fault("promotion_lost", name=name, category=product.category, promotion=promotion)
