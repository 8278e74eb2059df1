"""Compares a row's unit cost with what the store knows of its product. A wrong unit adds up as well as a right one.

Invariant: for a role that may not see costs, no stored cost decides whether a row is asked about, or what is offered.
Otherwise a few files would reveal that cost. For such a role, a supplier's costs are compared with the selling price.
"""

from collections.abc import Iterator
from decimal import Decimal
from itertools import islice

from store_manager.models.batches import MAX_LINES
from store_manager.models.products import Product
from store_manager.services.spreadsheets.faults import Fault, show_amount
from store_manager.services.spreadsheets.options import Target
from store_manager.services.spreadsheets.readers.rows import Row, Source
from store_manager.services.spreadsheets.sheets import OPEN, Item, Named

FACTOR = 2
"""A cost is unusual from this multiple of the known one, and from this fraction of it."""

UNUSUAL_COST = "unusual_cost"


def find_question(cost: Decimal, product: Product, target: Target, language: str) -> Fault | None:
    """Return the question about a cost of the product's `price_per` units; None if that cost is plausible."""
    known = [one for one in (product.cost, product.purchase_cost) if one and target.shows_costs]
    if not known:
        is_above_price = product.price and not product.open_price and cost > product.price
        return Fault(UNUSUAL_COST, sentence="cost_above_price", name=product.name) if is_above_price else None
    if any(one / FACTOR < cost < one * FACTOR for one in known):
        return None
    after, before = (show_amount(one, target.currency, language) for one in (cost, known[0]))
    return Fault(UNUSUAL_COST, name=product.name, cost=after, before=before)


def check_catalogue(rows: Iterator[Row], source: Source) -> Iterator[Row]:
    """Yield the rows of a catalogue. A row that replaces a stored cost by an unusual one waits until it is accepted."""
    while piece := list(islice(rows, MAX_LINES)):
        costed = [row for row in piece if "cost" in row.values and "sku" in row.values and not row.line.refused]
        products = source.target.find_products([{"sku": row.values["sku"]} for row in costed])
        for row, product in zip(costed, products, strict=True):
            if product and product.cost and Decimal(row.values["cost"]) and source.target.shows_costs:
                _check_new_cost(row, product, source)
        yield from piece


def _check_new_cost(row: Row, product: Product, source: Source) -> None:
    sheet, hints = source.sheet, source.hints
    has_other_unit = any(
        row.values[name] != getattr(product, name) for name in row.values.keys() & {"unit", "price_per"}
    )
    question = find_question(Decimal(row.values["cost"]), product, source.target, sheet.language)
    if question and not (has_other_unit or hints.accept_all_costs or row.number in hints.accepted_costs):
        question = Fault(UNUSUAL_COST, sentence="unusual_new_cost", **question.values)  # a catalogue takes no case size
        # The line keeps its cost, so the file has the same reference with and without the answer.
        row.report("cost", question, row.filled["cost"][0])
        row.line.refused = True
        item = Item(row.number, product.sku, product.name, product=Named.of(product))
        item.status, item.reason, item.message = OPEN, UNUSUAL_COST, question.say(sheet.language)
        sheet.items.add(item)
