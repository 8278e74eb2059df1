"""The lists of products with few available units, by which the report finds them among any number of others.

A product is in the list `OWN` while fewer units are available than its own minimum, and in one for each of `STEPS`
while fewer are than that. Only a change that leads below such a bound, or back, costs a statement.

Invariant: every product on sale is in each list in which it belongs. It may be in others, too: the report passes it
over, and removes it there. Two rules keep this true without a lock:

- A product is listed before it has to be: when it is created, before the write by which its units fall below a bound,
  and before its minimum is raised.
- A removal has no effect on rows of the last two minutes. Requests are shorter, so it never hides a row that was
  written for a change of which the remover could not know.
"""

from __future__ import annotations

from datetime import timedelta
from functools import partial
from typing import TYPE_CHECKING, NamedTuple

from store_manager import clocks
from store_manager.dao import indexes, products, stocks
from store_manager.dao import low_stock as rows
from store_manager.dao.indexes import SETTLED_S, IndexRow
from store_manager.database import context
from store_manager.models.claims import ACTIVE, DRAFT
from store_manager.models.products import Product
from store_manager.models.stocks import stock_id_of
from store_manager.services.common import outcomes, parallel
from store_manager.services.indexes.indexed_resources import IndexedResource

if TYPE_CHECKING:
    from collections.abc import Iterable
    from datetime import datetime
    from uuid import UUID

    from store_manager.database.queries import BatchPart
    from store_manager.models.stocks import Stock

DEFAULT_LOW = 10
"""The minimum of a product without its own, in the quantity that its price is for: 10 pieces, or 10 kilograms."""

OWN = "own"
STEPS = {str(step): step for step in (1, 10, 100, 1_000)}
"""The other lists, each with its bound. Nearly all products have fewer units than a higher one."""


def minimum_of(product: Product) -> int:
    """Return with how many available units the stock of a product is not low, by its own minimum or none."""
    return int(DEFAULT_LOW * product.price_per if product.low_stock_at is None else product.low_stock_at)


def find_list(below: int | None) -> str | None:
    """Return the smallest list that has all products with fewer available units, None if only that of all has them.

    None stands for each product's own minimum.
    """
    return OWN if below is None else next((scope for scope, step in STEPS.items() if below <= step), None)


def belongs(product: Product, scope: str, available: int) -> bool:
    """Tell whether a product with this many available units belongs in a list."""
    return available < (STEPS.get(scope) or minimum_of(product)) and _has_stock(product)


def _has_stock(product: Product) -> bool:
    return product.state in (DRAFT, ACTIVE) and bool(product.tracked)


def _rows_of(product: Product, available: int) -> list[IndexRow]:
    return rows.rows_of(product, [scope for scope in (OWN, *STEPS) if belongs(product, scope, available)])


def _rows_between(product: Product, fewer: int, more: int) -> list[IndexRow]:
    """Return the rows that a product needs with `fewer` available units, but not with `more`."""
    needed = [scope for scope in (OWN, *STEPS) if belongs(product, scope, fewer) and not belongs(product, scope, more)]
    return rows.rows_of(product, needed)


class _Stocked(NamedTuple):
    """A product and its available units. The product's `updated_at` is the last change of either."""

    product: Product
    available: int


def _join(product: Product, stock: Stock | None) -> _Stocked:
    changed_at = max(filter(None, [product.updated_at, stock and stock.updated_at]), default=None)
    return _Stocked(product.replace(updated_at=changed_at), stock.available if stock else 0)


def _find(key: UUID, *, serial: bool = False) -> _Stocked | None:
    product = products.find(key, serial=serial)
    return None if product is None else _join(product, stocks.find(stock_id_of(key), serial=serial))


def _find_many(keys: Iterable[UUID]) -> dict[UUID, _Stocked]:
    found = products.find_many(keys)
    counted = stocks.find_many(map(stock_id_of, found))
    return {key: _join(product, counted.get(stock_id_of(key))) for key, product in found.items()}


INDEXED = IndexedResource[_Stocked](
    "stocks",
    Product,
    _find,
    _find_many,
    is_settled=lambda one: one.product.state == ACTIVE,
    head_of=lambda one: one.product,
)
INDEXED.index(rows.TABLE, lambda one: _rows_of(*one), is_exact=False)


def additions_of_new(product: Product, units: int = 0) -> Iterable[BatchPart]:
    """Return the statements that list a new product with these units, for a batch.

    They are dated back, so that its first count can remove it at once.
    """
    listed_at = product.created_at - timedelta(seconds=2 * SETTLED_S)
    return [row.addition(listed_at) for row in _rows_of(product, units)]


def removals_of_retired(product: Product, at: datetime) -> Iterable[BatchPart]:
    """Return the statements that remove a product from all lists for good, for a batch."""
    return [row.removal(at + timedelta(seconds=SETTLED_S)) for row in rows.rows_of(product, (OWN, *STEPS))]


def add_before_fall(product_id: UUID, product: Product | None, before: int, after: int) -> None:
    """List a product whose available units are about to fall; it is read unless the caller has just read it.

    Raises `DatabaseUnavailable`: then they must not fall.
    """
    if product is None:
        product = products.find(product_id)
    if product is not None and (needed := _rows_between(product, after, before)):
        with outcomes.unknown_as_unavailable():
            rows.add(needed)


def add_before_raise(product: Product, low_stock_at: int | None) -> None:
    """List a product if its minimum is about to be raised, however many units it has. Raises `DatabaseUnavailable`."""
    if minimum_of(product.replace(low_stock_at=low_stock_at)) > minimum_of(product):
        with outcomes.unknown_as_unavailable():
            rows.add(rows.rows_of(product, [OWN]))


def add_before_return(before: Product, after: Product) -> None:
    """Put a product into all lists if it is about to be restored or tracked again. Raises `DatabaseUnavailable`."""
    if _has_stock(after) and not _has_stock(before):
        # The removal of a retired product is dated ahead, and must not hide these rows.
        at = max(clocks.now(), before.updated_at + timedelta(seconds=SETTLED_S) + clocks.TICK)
        with outcomes.unknown_as_unavailable():
            indexes.add([], others=[row.addition(at) for row in _rows_of(after, 0)])


def remove_after_rise(product: Product, before: int, after: int, at: datetime) -> None:
    """Remove a product, in the background, from the lists in which it belonged until its available units rose."""
    if outdated := _rows_between(product, before, after):
        parallel.run_in_background(partial(rows.remove, outdated, known_at=at))


def remove_outdated(found: list[Product], scope: str, at: datetime) -> None:
    """Remove products, in the background, from a list in which they did not belong when they were read after `at`.

    Nothing is done if the read may have missed a change.
    """
    stats = context.current().stats
    outdated = [row for product in found for row in rows.rows_of(product, [scope])]
    if outdated and stats is not None and not stats.may_miss:
        parallel.run_in_background(partial(rows.remove, outdated, known_at=at))
