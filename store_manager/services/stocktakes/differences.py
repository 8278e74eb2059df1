"""The products whose counts differ from their stock: what a booking would change, or what it has changed."""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import TYPE_CHECKING, NamedTuple

from store_manager.dao import products as product_rows
from store_manager.dao import stocktakes as stocktake_rows
from store_manager.errors import CountBelowReserved
from store_manager.models.batches import COUNTS, MAX_LINES, LineOutcome
from store_manager.models.stocktakes import StocktakeStatus
from store_manager.services.batches import count_differences, runs
from store_manager.services.requests import paging
from store_manager.services.stocktakes import booking, counted
from store_manager.services.stocktakes.sum_rules import Doubt

if TYPE_CHECKING:
    from uuid import UUID

    from store_manager.models.products import Product
    from store_manager.models.stocktakes import Shelf, ShelfCount, Stocktake
    from store_manager.services.batches.lines import Line
    from store_manager.services.stocktakes.counted import ProductCount

MAX_PORTIONS = 5
"""How many portions of the counts, or batches, one page examines. So a page may be empty, and still have a `next`."""

_BOOKED_CURSOR = re.compile(r"\d{1,9}")


class CountOnShelf(NamedTuple):
    """A count, and its shelf without the items."""

    units: ShelfCount
    shelf: Shelf


@dataclass(frozen=True)
class Difference:
    """A product, its line in a batch of counts or in the preview of one, and its counts."""

    product: Product
    line: Line
    doubts: tuple[Doubt, ...]
    counts: list[CountOnShelf]

    @property
    def valued(self) -> count_differences.Difference | None:
        """What it would change in the books; None once it is booked, and if it could not be valued."""
        return self.line.difference if isinstance(self.line, count_differences.DifferingLine) else None

    @property
    def is_undone(self) -> bool:
        """Whether an undo has taken it back."""
        return self.line.taken_back == LineOutcome.CHANGED

    @property
    def after(self) -> int | None:
        """The units on hand afterwards; None if the line is refused."""
        return None if self.line.after is None else int(self.line.after["quantity"])

    @property
    def before(self) -> int | None:
        """The units before. In a preview, those that were sold ahead are a stock below zero."""
        if self.valued and self.after is not None:
            return self.after - self.valued.units
        return None if self.line.before is None else int(self.line.before["quantity"])


def find_page(stocktake: Stocktake, *, limit: int, cursor: str | None) -> paging.Page[Difference]:
    """Return a page of the products that differ, are doubtful or are refused. A discarded stocktake has none."""
    if stocktake.status == StocktakeStatus.OPEN:
        return _find_expected(stocktake, limit, cursor)
    return _find_booked(stocktake, limit, cursor)


def _find_expected(stocktake: Stocktake, limit: int, cursor: str | None) -> paging.Page[Difference]:
    differing: list[ProductCount] = []
    for _ in range(MAX_PORTIONS):
        page = counted.find_page(stocktake, limit=paging.MAX_PORTION, cursor=cursor)
        differing += [count for count in page.items if count.surplus or count.doubts]
        cursor = page.next
        if cursor is None or len(differing) >= limit:
            break
    if len(differing) > limit:
        del differing[limit:]
        cursor = counted.cursor_after(differing[-1].units.product_id)
    lines = _preview(stocktake, differing, allow_short=False)
    doubts = {count.units.product_id: count.doubts for count in differing}
    short = [count for count in differing if _is_below_reserved(lines[count.units.product_id])]
    for product_id, line in _preview(stocktake, short, allow_short=True).items():
        lines[product_id] = line
        doubts[product_id] += (Doubt.BELOW_RESERVED,)
    counts = [count for product in differing for count in product.counts]
    return paging.Page(_describe(stocktake, lines, doubts, counts), cursor)


def _preview(stocktake: Stocktake, counts: list[ProductCount], *, allow_short: bool) -> dict[UUID, Line]:
    if not counts:
        return {}
    lines = booking.describe_lines(stocktake, (count.units for count in counts), allow_short=allow_short)
    preview = count_differences.add_to(runs.run(COUNTS, lines, preview=True))
    return {count.units.product_id: line for count, line in zip(counts, preview.lines, strict=True)}


def _is_below_reserved(line: Line) -> bool:
    return line.problem is not None and line.problem.code == CountBelowReserved.code


def _find_booked(stocktake: Stocktake, limit: int, cursor: str | None) -> paging.Page[Difference]:
    """Read the batches of the booking. A position counts `MAX_LINES` for each batch."""
    first = int(paging.decode_cursor(cursor, _BOOKED_CURSOR) or 0)
    first_batch = first // MAX_LINES
    numbers = range(first_batch, min(first_batch + MAX_PORTIONS, stocktake.batches))
    differing: dict[int, Line] = {}
    for number in numbers:
        for line in runs.get(booking.key_of_batch(stocktake, number).resource_id).lines:
            position = number * MAX_LINES + line.number
            if position >= first and line.outcome != LineOutcome.UNCHANGED and line.product_id:
                differing[position] = line
    positions = list(differing)
    following = positions[limit:] or ([numbers.stop * MAX_LINES] if numbers.stop < stocktake.batches else [])
    lines = {differing[position].planned_id: differing[position] for position in positions[:limit]}
    found = _describe(stocktake, lines, {}, stocktake_rows.find_counts(stocktake.stocktake_id, lines))
    return paging.Page(found, paging.encode_cursor(str(following[0])) if following else None)


def _describe(
    stocktake: Stocktake, lines: dict[UUID, Line], doubts: dict[UUID, tuple[Doubt, ...]], counts: list[ShelfCount]
) -> list[Difference]:
    products = product_rows.find_many(lines)
    shelves = stocktake_rows.find_shelves(stocktake.stocktake_id, {count.shelf_id for count in counts})
    by_product: dict[UUID, list[CountOnShelf]] = {product_id: [] for product_id in lines}
    for count in sorted(counts, key=lambda count: count.counted_at):
        by_product[count.product_id].append(CountOnShelf(count, shelves[count.shelf_id]))
    return [
        Difference(products[key], line, doubts.get(key, ()), by_product[key])
        for key, line in lines.items()
        if key in products
    ]
