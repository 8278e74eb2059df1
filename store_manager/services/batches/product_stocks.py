"""The stock that a line of a batch of products gives, at the line's own location and at further ones.

The line's `before` and `after` have the units at its own location as `quantity`, and the others under `other_stocks`.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from store_manager.errors import Conflict, FieldError, RequestInvalid
from store_manager.models.locations import MAIN
from store_manager.services.batches import stock_lines
from store_manager.services.batches.stock_lines import Count, StockRequest
from store_manager.services.stock import balances
from store_manager.services.stock.balances import UnitsChange
from store_manager.utils.records import replace

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping, Sequence
    from datetime import datetime

    from store_manager.services.batches.kinds import Batch
    from store_manager.services.batches.lines import Line

OTHER_STOCKS = "other_stocks"
"""The field of a product's line that has its units at further locations."""

STOCK_FIELDS = ("quantity", "initial_quantity", "counted_at", "allow_short", "location", OTHER_STOCKS)
"""The fields of a product's line that are about its stock."""


@dataclass(frozen=True)
class GivenStock:
    """What a product's line says of its stock. A field that the line leaves out is None, or empty."""

    quantity: int | None
    """Replaces the units on hand."""
    initial_quantity: int | None
    """Counts only a stock that was never counted."""
    location: str | None
    other_stocks: Mapping[str, int]
    """The units at further locations. They are initial ones if those at the line's own location are."""
    counted_at: datetime | None
    allow_short: bool | None
    is_mentioned: bool
    """Whether the line has any of these fields, even an empty one."""

    @classmethod
    def of(cls, values: Mapping[str, Any]) -> GivenStock:
        """Read the checked values of a line."""
        return cls(
            quantity=values.get("quantity"),
            initial_quantity=values.get("initial_quantity"),
            location=values.get("location"),
            other_stocks=values.get(OTHER_STOCKS) or {},
            counted_at=values.get("counted_at"),
            allow_short=values.get("allow_short"),
            is_mentioned=any(name in values for name in STOCK_FIELDS),
        )

    @property
    def units(self) -> int | None:
        """The units at the line's own location; None if the line counts nothing."""
        return self.initial_quantity if self.quantity is None else self.quantity


def require_clear(stocks: Sequence[GivenStock]) -> None:
    """Raise `RequestInvalid` if the stock fields of any of a batch's lines do not fit together."""
    errors = [
        FieldError(f"lines[{number}].{error.param}", error.message)
        for number, stock in enumerate(stocks)
        for error in _find_errors(stock)
    ]
    if errors:
        raise RequestInvalid("The stock of a line is not clear.", errors)


def _find_errors(stock: GivenStock) -> Iterator[FieldError]:
    if stock.units is None:
        if stock.location:
            yield FieldError("location", "needs initial_quantity or quantity")
        if stock.other_stocks:
            yield FieldError(OTHER_STOCKS, "needs initial_quantity or quantity")
    if (stock.location or MAIN) in stock.other_stocks:
        yield FieldError(OTHER_STOCKS, "can't name the line's own location")
    if stock.quantity is None:
        if stock.counted_at is not None:
            yield FieldError("counted_at", "needs a quantity")
        if stock.allow_short is not None:
            yield FieldError("allow_short", "needs a quantity")
    elif stock.initial_quantity is not None:
        yield FieldError("initial_quantity", "can't be combined with quantity")


def list_given_counts(line: Line) -> list[StockRequest[Count]]:
    """Return a count for each location at which a line gives the units, with a copy of the line for that location."""
    stock = GivenStock.of(line.given)
    if stock.units is None:
        return []
    count = Count(
        stock.units, is_initial=stock.quantity is None, counted_at=stock.counted_at, allow_short=bool(stock.allow_short)
    )
    units_by_location = {line.location: stock.units, **stock.other_stocks}
    return [
        StockRequest(replace(line, location=location), replace(count, quantity=units))
        for location, units in units_by_location.items()
    ]


def plan_counts(lines: list[Line]) -> None:
    """Add to the plans of these lines each count that will change a stock. Their products are already planned.

    the line gives      the product's stock at that location    the count is planned
    initial_quantity    was never counted                       yes, from 0 units
    initial_quantity    was counted                             no
    quantity            is that of a new product                yes
    quantity            has other units, or some sold ahead     yes
    quantity            has these units, and none sold ahead    no
    quantity            refuses the count                       no, and the line gets that problem

    For example, a product has 5 units at `main` and was never counted at `north`. A line with `initial_quantity` 8 and
    `other_stocks` {"north": 2} plans only 0 -> 2 at `north`. With `quantity` 8, it also plans 5 -> 8 at `main`.
    """
    lines_by_number = {line.number: line for line in lines}
    counts = [count for line in lines if line.problem is None for count in list_given_counts(line)]
    initial_counts = [count for count in counts if _starts_at_zero(count)]
    recounts = [count for count in counts if not _starts_at_zero(count)]
    for count, change in [*_preview_initial_counts(initial_counts), *_preview_recounts(recounts)]:
        note_units(lines_by_number[count.line.number], count.line.location, change)
    for count in counts:
        line = lines_by_number[count.line.number]
        if line.problem is None:
            line.problem = count.line.problem


def _starts_at_zero(count: StockRequest[Count]) -> bool:
    """Tell whether a count is only for a stock that was never counted. That of a new product is, unless it is dated."""
    is_new_product = count.line.before is None
    return count.change.is_initial or (is_new_product and count.change.counted_at is None)


def _preview_initial_counts(counts: list[StockRequest[Count]]) -> Iterator[tuple[StockRequest[Count], UnitsChange]]:
    """Yield the initial counts whose stocks were never counted, each with its change."""
    for location in dict.fromkeys(count.line.location for count in counts):
        counts_here = [count for count in counts if count.line.location == location]
        existing_ids = [count.line.planned_id for count in counts_here if count.line.before is not None]
        counted = balances.find_many(existing_ids, location)
        for count in counts_here:
            if count.line.planned_id not in counted:
                yield count, UnitsChange(before=0, after=count.change.quantity)


def _preview_recounts(counts: list[StockRequest[Count]]) -> Iterator[tuple[StockRequest[Count], UnitsChange]]:
    """Yield the counts that change a stock or begin that of a new product. A refused one gets its problem."""
    for count, change in stock_lines.preview_units(counts):
        is_new_product = count.line.before is None
        if is_new_product or not change.is_empty:
            yield count, change


def list_planned_locations(line: Line) -> list[str]:
    """Return where a planned or recorded line counts the stock, its own location first."""
    after = line.after or {}
    own_location = [line.location] if "quantity" in after else []
    return [*own_location, *after.get(OTHER_STOCKS, ())]


def list_planned_counts(line: Line) -> list[StockRequest[Count]]:
    """Return those of a line's counts that its plan has."""
    planned = list_planned_locations(line)
    return [count for count in list_given_counts(line) if count.line.location in planned]


def count_further(batch: Batch, line: Line, counts: list[StockRequest[Count]]) -> None:
    """Count the stocks of a line that can no longer be refused. It gets the problem of a count that fails."""
    for count in counts:
        location = count.line.location
        try:
            note_units(line, location, stock_lines.change_units(batch, count))
        except Conflict as error:
            on_hand = balances.get(line.planned_id, location).on_hand
            note_units(line, location, UnitsChange(on_hand, on_hand))
            line.note_error(Conflict(f"The stock at {location} was not counted. {error.message}"))


def note_units(line: Line, location: str, change: UnitsChange) -> None:
    """Add the units at a location to a line's `after`, and to its `before` unless the product is new."""

    def add(values: dict[str, Any], units: int) -> dict[str, Any]:
        if location == line.location:
            return values | {"quantity": units}
        return values | {OTHER_STOCKS: values.get(OTHER_STOCKS, {}) | {location: units}}

    line.after = add(line.after or {}, change.after)
    if line.before is not None:
        line.before = add(line.before, change.before)


def without_stock(line: Line) -> Line:
    """Return a copy of a line whose `before` and `after` have only the values of the product."""

    def of_product(values: dict[str, Any] | None) -> dict[str, Any] | None:
        if values is None:
            return None
        return {name: value for name, value in values.items() if name not in STOCK_FIELDS}

    return replace(line, before=of_product(line.before), after=of_product(line.after))
