"""Finds what an owner would not expect of a file, such as a price that falls by half, or a retired product's return."""

from __future__ import annotations

from decimal import Decimal
from typing import TYPE_CHECKING, Any, NamedTuple

from store_manager.models.claims import ResourceState
from store_manager.services.shop import facets
from store_manager.services.spreadsheets import customer_twins, imports
from store_manager.services.spreadsheets.faults import Fault, show_amount
from store_manager.services.spreadsheets.layout import kinds
from store_manager.services.spreadsheets.readers import known_costs
from store_manager.services.text.normalization import normalize_code

if TYPE_CHECKING:
    from collections.abc import Iterator
    from uuid import UUID

    from store_manager.models.products import Product
    from store_manager.services.spreadsheets.options import Target
    from store_manager.services.spreadsheets.sheets import Line, Sheet

REASONS = (
    "below_cost",
    "price_halved",
    "price_doubled",
    known_costs.UNUSUAL_COST,
    "restored",
    "promotion_lost",
    "renamed",
    *customer_twins.REASONS,
)
"""The most harmful first."""


class Surprise(NamedTuple):
    """A change that a row would make."""

    row: int
    reason: str
    message: str
    user_id: UUID | None = None
    """The customer whom the row may mean."""


class _Amounts(NamedTuple):
    """The price and the cost of a product, before or after a row. None is unknown."""

    price: Decimal | None = None
    cost: Decimal | None = None


def find(sheet: Sheet, target: Target) -> list[Surprise]:
    """Return the surprises of a file, in the order of `REASONS`."""
    surprises: list[Surprise] = []
    if sheet.kind.name == kinds.CUSTOMERS:
        surprises = [
            Surprise(row, fault.reason, fault.say(sheet.language), user_id)
            for row, fault, user_id in customer_twins.find(sheet, target)
        ]
    elif sheet.kind.name in (kinds.PRODUCTS, kinds.PRICES, kinds.COSTS):
        surprises = [
            Surprise(line.row, fault.reason, fault.say(sheet.language))
            for line, product in _pair_with_products(sheet, target)
            for fault in _compare(line.values, product, target, sheet.language)
        ]
    return sorted(surprises, key=lambda surprise: REASONS.index(surprise.reason))


def _pair_with_products(sheet: Sheet, target: Target) -> Iterator[tuple[Line, Product | None]]:
    """Yield each line that may surprise with the product that it changes or restores; None for a new product."""
    for _, piece in imports.split(sheet):
        lines = [line for line in piece if not _keeps_stored_values(line)]
        products = target.find_products([_code_of(line) for line in lines])
        pairs = list(zip(lines, products, strict=True))
        unknown = [line.values for line, product in pairs if product is None]
        restored_by_sku = target.find_restored(unknown) if sheet.kind.name == kinds.PRODUCTS else {}
        for line, product in pairs:
            yield line, restored_by_sku.get(line.values.get("sku", ""), product)


def _keeps_stored_values(line: Line) -> bool:
    """Tell whether a line is known to change nothing that `_compare` looks at. Its product is then not read again."""
    if line.stored is None:
        return False
    given = {name: line.values[name] for name in line.stored if name in line.values}
    amounts = {name: Decimal(given[name]) for name in _Amounts._fields if name in given}
    return line.stored == line.stored | given | amounts


def _code_of(line: Line) -> dict[str, str]:
    field = "sku" if "sku" in line.values else "barcode"
    return {field: line.values[field]}


def _compare(values: dict[str, Any], product: Product | None, target: Target, language: str) -> Iterator[Fault]:
    """Yield what is surprising about giving these values to a product, or to a new one if it is None.

    | Reason         | The line                                           | From a price of 10.00 and a cost of 4.00 |
    |----------------|----------------------------------------------------|------------------------------------------|
    | below_cost     | changes price or cost, and leaves no margin        | a cost of 10.00 or more                  |
    | price_halved   | sets at most half of the old price                 | a price of 5.00 or less                  |
    | price_doubled  | sets at least double the old price                 | a price of 20.00 or more                 |
    | unusual_cost   | replaces a cost by one that `known_costs` doubts   | a cost of 2.00 or 8.00                   |
    | renamed        | has another name                                   |                                          |
    | restored       | brings a retired product back                      |                                          |
    | promotion_lost | takes the product out of a promotion's goods       |                                          |

    Only a user who may see costs is told of `below_cost` and `unusual_cost`.
    """
    before = _Amounts(product.price, product.cost) if product else _Amounts()
    after = _Amounts(
        price=Decimal(values["price"]) if "price" in values else before.price,
        cost=Decimal(values["cost"]) if "cost" in values else before.cost,
    )
    name = product.name if product else values.get("name")
    if name and after != before:
        is_open_price = values.get("open_price", product.open_price if product else False)
        yield from _check_margin(name, after, target, language, is_open_price=is_open_price)
        yield from _check_price_change(name, before.price, after.price, target.currency, language)
    if product:
        yield from _check_cost_change(product, after.cost, target, language)
        yield from _check_other_changes(values, product, target)


def _check_margin(
    name: str, amounts: _Amounts, target: Target, language: str, *, is_open_price: bool
) -> Iterator[Fault]:
    """Yield `below_cost` if the price is at most the cost. An open price of 0 passes: the till asks for it."""
    if amounts.price is None or not amounts.cost:
        return
    if is_open_price and amounts.price == 0:
        return
    if target.shows_costs and amounts.price <= amounts.cost:
        yield Fault(
            "below_cost",
            name=name,
            price=show_amount(amounts.price, target.currency, language),
            cost=show_amount(amounts.cost, target.currency, language),
        )


def _check_price_change(
    name: str, old_price: Decimal | None, new_price: Decimal | None, currency: str, language: str
) -> Iterator[Fault]:
    """Yield `price_halved` or `price_doubled`. Any price may follow a price of 0."""
    if not old_price or new_price is None:
        return
    if old_price / 2 < new_price < old_price * 2:
        return
    yield Fault(
        "price_halved" if new_price < old_price else "price_doubled",
        name=name,
        before=show_amount(old_price, currency, language),
        price=show_amount(new_price, currency, language),
    )


def _check_cost_change(product: Product, new_cost: Decimal | None, target: Target, language: str) -> Iterator[Fault]:
    """Yield `unusual_cost` if such a cost replaces a stored one. A cost of 0, old or new, is not compared."""
    if not product.cost or not new_cost:
        return
    if new_cost != product.cost and target.shows_costs:
        question = known_costs.find_question(new_cost, product, target, language)
        if question:
            yield question


def _check_other_changes(values: dict[str, Any], product: Product, target: Target) -> Iterator[Fault]:
    """Yield `renamed`, `restored`, and `promotion_lost` for each promotion that the product leaves."""
    new_name = values.get("name", product.name)
    if normalize_code(new_name) != normalize_code(product.name):
        yield Fault("renamed", name=product.name, after=new_name)
    if product.state == ResourceState.RETIRED:
        yield Fault("restored", name=product.name, sku=product.sku)
    if names := {facet.column: values[facet.column] for facet in facets.OF_GOODS if facet.column in values}:
        for promotion in target.name_lost_promotions(product, product.replace(**names)):
            yield Fault("promotion_lost", name=product.name, promotion=promotion)
