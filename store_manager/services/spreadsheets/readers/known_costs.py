"""Finds unit costs that are probably wrong, by comparing them with what the store knows of the product.

A row that gives the cost of a case as that of a piece still adds up, so no total shows the mistake.

Invariant: for a role that may not see costs, no stored cost decides whether a row is asked about, or what is offered.
Otherwise a few files would reveal that cost. For such a role, a supplier's costs are compared with the selling price.
"""

from decimal import Decimal
from itertools import islice
from typing import TYPE_CHECKING

from store_manager.models.batches import MAX_LINES
from store_manager.models.suppliers import MAX_CASE_SIZE
from store_manager.services.spreadsheets.faults import Fault, show_amount
from store_manager.services.spreadsheets.sheets import COMPARED, Item, ItemState, Named, Sheet

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.models.products import Product
    from store_manager.services.spreadsheets.options import Target
    from store_manager.services.spreadsheets.readers.rows import Row, Source

FACTOR = 2
"""A cost is unusual from this multiple of the known one, and from this fraction of it."""

UNUSUAL_COST = "unusual_cost"


def find_question(cost: Decimal, product: Product, target: Target, language: str) -> Fault | None:
    """Return the question to ask about an unusual cost; None if the cost is plausible.

    The cost is for the product's `price_per` units. The known costs are the product's `cost` and `purchase_cost`.

    | Known costs that the user may see | A cost is unusual if it is                   |
    |-----------------------------------|----------------------------------------------|
    | one or two                        | at most half, or at least double, of each    |
    | none                              | above the selling price, unless that is open |

    With a known cost of 4.00, the costs 2.01 to 7.99 are plausible, and 2.00 and 8.00 are unusual.
    Without a known cost and with a price of 10.00, the cost 10.00 is plausible, and 10.01 is unusual.
    """
    known_costs = _list_visible_costs(product, target)
    if not known_costs:
        if _is_above_price(cost, product):
            return Fault(UNUSUAL_COST, sentence="cost_above_price", name=product.name)
        return None
    if any(_is_near(cost, known_cost) for known_cost in known_costs):
        return None
    return Fault(
        UNUSUAL_COST,
        name=product.name,
        cost=show_amount(cost, target.currency, language),
        before=show_amount(known_costs[0], target.currency, language),
    )


def has_visible_cost(product: Product, target: Target) -> bool:
    """Tell whether a cost can be compared with one that the store knows, and not only with the selling price."""
    return bool(_list_visible_costs(product, target))


def _list_visible_costs(product: Product, target: Target) -> list[Decimal]:
    """Return the product's costs, if the user may see them. A cost of 0 counts as unknown."""
    stored_costs = [cost for cost in (product.cost, product.purchase_cost) if cost]
    return stored_costs if stored_costs and target.shows_costs else []


def list_exact_multiples(billed_cost: Decimal, product: Product, target: Target) -> list[int]:
    """Return how many units give exactly this amount, at each known cost: 24 for 12.00, if a can costs 0.50."""
    multiples = [billed_cost / known_cost for known_cost in _list_visible_costs(product, target)]
    return [int(multiple) for multiple in multiples if multiple <= MAX_CASE_SIZE and multiple % 1 == 0]


def _is_near(cost: Decimal, known_cost: Decimal) -> bool:
    """Tell whether a cost is more than half of a known one, and less than its double."""
    return known_cost / FACTOR < cost < known_cost * FACTOR


def is_covered(cost: Decimal, accepted_cost: Decimal, product: Product, target: Target) -> bool:
    """Tell whether a cost is near the accepted one, and nearer to it than to the known cost of a whole pack.

    If a punnet costs 1.20, comes in packs of 4, and 2.60 was accepted, 2.70 is covered. 4.60 is probably a pack.
    """
    if cost == accepted_cost:
        return True
    has_packs = (product.pack_size or 1) > 1 and not product.unit
    pack_costs = [known * product.pack_size for known in _list_visible_costs(product, target)] if has_packs else []
    may_be_pack = any(_ratio_of(cost, pack_cost) <= _ratio_of(cost, accepted_cost) for pack_cost in pack_costs)
    return _is_near(cost, accepted_cost) and not may_be_pack


def _ratio_of(one: Decimal, other: Decimal) -> Decimal:
    return max(one, other) / min(one, other)


def _is_above_price(cost: Decimal, product: Product) -> bool:
    has_fixed_price = bool(product.price) and not product.open_price
    return has_fixed_price and cost > product.price


def check_catalogue(rows: Iterator[Row], source: Source) -> Iterator[Row]:
    """Yield all rows of a catalogue. A row that replaces a stored cost by an unusual one waits until it is accepted."""
    while next_rows := list(islice(rows, MAX_LINES)):  # their products are read together
        rows_with_cost = [row for row in next_rows if _sets_cost(row)]
        products = source.target.find_products([{"sku": row.values["sku"]} for row in rows_with_cost])
        for row, product in zip(rows_with_cost, products, strict=True):
            if product is None:
                continue
            row.line.stored = {name: getattr(product, name) for name in COMPARED}
            if _replaces_visible_cost(row, product, source.target):
                _check_new_cost(row, product, source)
        yield from next_rows


def _sets_cost(row: Row) -> bool:
    return "cost" in row.values and "sku" in row.values and not row.line.refused


def _replaces_visible_cost(row: Row, product: Product, target: Target) -> bool:
    """Tell whether the row and its product both have a cost other than 0, and the user may compare the two."""
    both_have_costs = bool(product.cost and Decimal(row.values["cost"]))
    return both_have_costs and target.shows_costs


def _check_new_cost(row: Row, product: Product, source: Source) -> None:
    """Refuse a row whose cost is unusual, unless the user has accepted it or the row changes the product's unit."""
    is_accepted = source.hints.accept_all_costs or row.number in source.hints.accepted_costs
    if is_accepted or _changes_unit(row, product):
        return
    question = find_question(Decimal(row.values["cost"]), product, source.target, source.sheet.language)
    if question:
        # The usual sentence asks whether the row counts cases, but a catalogue takes no case size.
        catalogue_question = Fault(UNUSUAL_COST, sentence="unusual_new_cost", **question.values)
        _leave_open(row, product, catalogue_question, source.sheet)


def _changes_unit(row: Row, product: Product) -> bool:
    """Tell whether the row's cost is for another quantity than the stored cost, so that they can't be compared."""
    has_other_unit = "unit" in row.values and row.values["unit"] != product.unit
    has_other_price_per = "price_per" in row.values and row.values["price_per"] != product.price_per
    return has_other_unit or has_other_price_per


def _leave_open(row: Row, product: Product, question: Fault, sheet: Sheet) -> None:
    """Refuse a row, and list it among the items that wait for an answer."""
    # If a report names its column, the line keeps the value. So the file has one reference before and after the answer.
    row.report("cost", question, column=row.filled["cost"][0])
    row.line.refused = True
    open_item = Item(
        row.number,
        code=product.sku,
        name=product.name,
        product=Named.of(product),
        status=ItemState.OPEN,
        reason=UNUSUAL_COST,
        message=question.say(sheet.language),
    )
    sheet.items.add(open_item)
