"""The largest lines of a report on every stock, with the totals of all its lines."""

from __future__ import annotations

from collections import defaultdict
from dataclasses import dataclass, replace
from decimal import Decimal
from typing import TYPE_CHECKING, Any, ClassVar, NamedTuple, Protocol

from store_manager.money import ZERO
from store_manager.services.reports import stock_scans

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Mapping
    from uuid import UUID

    from store_manager.models.products import Product

MAX_LINES = 400


class Top(NamedTuple):
    """How many lines a caller wants. One who may not see costs gets them by name, since their order would tell."""

    lines: int
    sees_costs: bool


class Line(Protocol):
    """A dataclass about a stock."""

    __dataclass_fields__: ClassVar[dict[str, Any]]

    @property
    def product(self) -> Product:
        """Its product, with at least its id and its name."""

    @property
    def location(self) -> str:
        """Its location."""


@dataclass(frozen=True)
class Totals:
    """What all lines add up to. `amounts` leave out the products `without_cost`."""

    lines: int
    products: int
    without_cost: int
    amounts: Mapping[str, Decimal]


class Ranking[T](NamedTuple):
    """The first lines, and the totals of all."""

    items: list[T]
    totals: Totals


def rank[T: Line](lines: Iterable[T], top: Top, amounts_of: Callable[[T], Mapping[str, Decimal | None]]) -> Ranking[T]:
    """Return the lines with the highest `value` among their amounts, each with its whole product."""
    amounts = defaultdict[str, Decimal](lambda: ZERO)
    product_ids: set[UUID] = set()
    without_cost: set[UUID] = set()
    first: list[tuple[Decimal, str, str, UUID, T]] = []
    count = 0
    for line in lines:
        own, product = amounts_of(line), line.product
        count += 1
        product_ids.add(product.product_id)
        if None in own.values():
            without_cost.add(product.product_id)
        for name, amount in own.items():
            amounts[name] += amount or ZERO
        value = (own["value"] or ZERO) if top.sees_costs else ZERO
        first.append((-value, product.name.casefold(), line.location, product.product_id, line))
        if len(first) > 10 * MAX_LINES:  # a chain's lines would fill the memory
            first = sorted(first)[: top.lines]
    kept = [line for *_, line in sorted(first)[: top.lines]]
    products = stock_scans.find_products(line.product.product_id for line in kept)
    items = [replace(line, product=products[line.product.product_id]) for line in kept]
    return Ranking(items, Totals(count, len(product_ids), len(without_cost), amounts))
