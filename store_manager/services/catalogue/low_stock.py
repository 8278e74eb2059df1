"""The lists of products with few available units, by which the report finds them among any number of others.

A product is in the list `OWN` while fewer units are available than its minimum, and in one for each of `STEPS`
while fewer are than that. Only a change that leads below such a bound, or back, costs a statement.
It is in the list `SHORT` while its stock is short, also once it is retired.

Each branch has lists of its own, but only of the products that were counted there: a new product costs no row for each
branch.

Invariant: every product on sale is in each list in which it belongs. It may be in others, too: the report passes it
over, and removes it there. Two rules keep this true without a lock:

- A product is listed before it has to be: when it is created or first counted at a branch, before the write by which
  its units fall below a bound, and before a change of the product raises its minimum.
- A removal has no effect on rows of the last two minutes. Requests are shorter, so it never hides a row that was
  written for a change of which the remover could not know.

The exception is `OWN` after the minimum of a category or the shop has changed, until `low_stock_filling` has run.
"""

from __future__ import annotations

from datetime import timedelta
from functools import partial
from typing import TYPE_CHECKING, NamedTuple

from store_manager import clocks
from store_manager.dao import low_stock as low_stock_rows
from store_manager.dao import metadata as metadata_rows
from store_manager.dao import products as product_rows
from store_manager.dao import shared_writes
from store_manager.dao import stocks as stock_rows
from store_manager.dao.indexes import SETTLED_S, IndexRow
from store_manager.database import context
from store_manager.errors import DatabaseUnavailable
from store_manager.models.claims import ResourceState
from store_manager.models.locations import MAIN
from store_manager.models.products import Product
from store_manager.models.stocks import StockPlace, stock_id_of
from store_manager.services.indexes.indexed_resources import IndexedResource, send_by_partition
from store_manager.services.requests import outcomes
from store_manager.services.shop import minimums, shop
from store_manager.services.system import restores
from store_manager.utils import parallel

if TYPE_CHECKING:
    from collections.abc import Collection, Iterable
    from datetime import datetime
    from uuid import UUID

    from store_manager.database.queries import BatchPart
    from store_manager.models.stocks import Stock
    from store_manager.services.shop.values import Shop

FILLED_FOR = "low_stock_filled_for"
"""The metadata entry that says for which minimums the list `OWN` was last filled."""

OWN, SHORT = "own", "short"
STEPS = {str(step): step for step in (1, 10, 100, 1_000)}
"""The other lists, each with its bound. Nearly all products have fewer units than a higher one."""
BRANCH_STEPS = ("1", "10")
"""Those that a branch has. So many of its products have fewer than 100 units that a list would save nothing."""


def describe_filling(settings: Shop) -> str:
    """Return the value of `FILLED_FOR` for these settings. It changes with a restore, which may lack filled rows."""
    return f"{settings.minimums_changed_at:%Y-%m-%dT%H:%M:%S} {restores.find_time()}"


def has_all_own(settings: Shop) -> bool:
    """Tell whether the list `OWN` has every product that is low by these settings."""
    return settings.minimums_changed_at is None or metadata_rows.find(FILLED_FOR) == describe_filling(settings)


def find_list(below: int | None, location: str = MAIN) -> str | None:
    """Return the smallest list that has all products with fewer available units, None if only that of all has them.

    None stands for each product's minimum.
    """
    if below is None:
        return OWN if has_all_own(shop.current()) else None
    return next((name for name in _lists_at(location) if below <= STEPS.get(name, 0)), None)


def scope_of(name: str, location: str) -> str:
    """Return the scope in which the list of a location is stored."""
    return name if location == MAIN else f"{name}@{location}"


def belongs(product: Product, name: str, available: int | None) -> bool:
    """Tell whether a product with this many available units belongs in a list; None is a branch without its stock."""
    if available is None or not _has_stock(product):
        return False
    return available < (STEPS.get(name) or minimums.of_product(product))


def _has_stock(product: Product) -> bool:
    return product.state in (ResourceState.DRAFT, ResourceState.ACTIVE) and bool(product.tracked)


def _lists_at(location: str) -> tuple[str, ...]:
    return (OWN, *(STEPS if location == MAIN else BRANCH_STEPS))


def _branches_of(settings: Shop) -> list[str]:
    return [one.location for one in settings.all_locations if one.location != MAIN]


def _rows_of(product: Product, location: str, available: int | None, *, unless: int | None = None) -> list[IndexRow]:
    """Return the rows that a product needs with these available units, and would not need with those of `unless`."""
    names = (name for name in _lists_at(location) if belongs(product, name, available))
    return low_stock_rows.rows_of(
        product, [scope_of(name, location) for name in names if not belongs(product, name, unless)]
    )


def _short_rows_of(product: Product, locations: Iterable[str]) -> list[IndexRow]:
    is_listed = _has_stock(product) or (product.state == ResourceState.RETIRED and product.tracked)
    return low_stock_rows.rows_of(product, [scope_of(SHORT, location) for location in locations if is_listed])


class _Stocked(NamedTuple):
    """A product and its available units by location. The product's `updated_at` is the last change of any of them."""

    product: Product
    available: dict[str, int]
    short_at: list[str]
    has_all_own: bool

    def list_rows(self) -> list[IndexRow]:
        """Return the rows that it must have. While `OWN` is being filled, only a product's own minimum needs one."""
        is_filled = self.has_all_own or self.product.low_stock_at is not None
        product = self.product if is_filled else self.product.replace(low_stock_at=0)
        low = [row for location, units in self.available.items() for row in _rows_of(product, location, units)]
        return low + _short_rows_of(self.product, self.short_at)


def _join(product: Product, found: Collection[Stock], *, is_filled: bool) -> _Stocked:
    changed_at = max(filter(None, [product.updated_at, *(stock.updated_at for stock in found)]), default=None)
    available = {stock.place.location: stock.available for stock in found}
    return _Stocked(
        product.replace(updated_at=changed_at),
        {MAIN: 0} | available,
        [stock.place.location for stock in found if stock.short],
        is_filled,
    )


def _list_locations() -> list[str]:
    return [MAIN, *_branches_of(shop.current())]


def _find(key: UUID, *, serial: bool = False) -> _Stocked | None:
    product = product_rows.find(key, serial=serial)
    found = (stock_rows.find(stock_id_of(key, location), serial=serial) for location in _list_locations())
    return None if product is None else _join(product, list(filter(None, found)), is_filled=has_all_own(shop.current()))


def _find_many(keys: Iterable[UUID]) -> dict[UUID, _Stocked]:
    found = product_rows.find_many(keys)
    locations = _list_locations()
    counted: dict[UUID, list[Stock]] = {key: [] for key in found}
    for stock in stock_rows.find_many(stock_id_of(key, location) for key in found for location in locations).values():
        counted[stock.place.product_id].append(stock)
    is_filled = has_all_own(shop.current())
    return {key: _join(product, counted[key], is_filled=is_filled) for key, product in found.items()}


INDEXED = IndexedResource[_Stocked](
    "stocks",
    Product,
    _find,
    _find_many,
    is_settled=lambda one: one.product.state == ResourceState.ACTIVE,
    head_of=lambda one: one.product,
)
INDEXED.index(low_stock_rows.TABLE, _Stocked.list_rows, is_exact=False)


def fill_newer_lists(product_ids: Iterable[UUID]) -> None:
    """Put products into the lists that older releases lacked: those of branches, and `SHORT`. Idempotent."""
    branches, needed = _branches_of(shop.current()), list[IndexRow]()
    for product, available, short_at, _ in _find_many(product_ids).values():
        needed += [row for location in branches for row in _rows_of(product, location, available.get(location))]
        needed += _short_rows_of(product, short_at)
    _send([row.addition() for row in needed])


def fill_own(product_ids: Iterable[UUID]) -> None:
    """Put those of these products that are low into the lists `OWN`. Idempotent."""
    needed: list[IndexRow] = []
    for product, available, *_ in _find_many(product_ids).values():
        low_at = (location for location, units in available.items() if belongs(product, OWN, units))
        needed += low_stock_rows.rows_of(product, [scope_of(OWN, location) for location in low_at])
    _send([row.addition() for row in needed])


def _send(parts: list[BatchPart]) -> None:
    with outcomes.preparing():
        send_by_partition(parts)


def additions_of_new(product: Product, units: int = 0) -> Iterable[BatchPart]:
    """Return the statements that list a new product with these units, for a batch.

    They are dated back, so that its first count can remove it at once.
    """
    listed_at = product.created_at - timedelta(seconds=2 * SETTLED_S)
    return [row.addition(listed_at) for row in _rows_of(product, MAIN, units)]


def removals_of_retired(product: Product, at: datetime) -> Iterable[BatchPart]:
    """Return the statements that remove a product from the main location's lists for good, for a batch."""
    return [row.removal(at + timedelta(seconds=SETTLED_S)) for row in low_stock_rows.rows_of(product, (OWN, *STEPS))]


def add_before_fall(place: StockPlace, product: Product | None, before: int | None, after: int) -> None:
    """List a product whose available units are about to fall; it is read unless the caller has just read it.

    `before` is None for the first version of a branch's stock. Raises `DatabaseUnavailable`: then they must not fall.
    """
    if product is None:
        product = product_rows.find(place.product_id)
    if product is not None and (needed := _rows_of(product, place.location, after, unless=before)):
        with outcomes.preparing():
            low_stock_rows.add(needed)


def add_before_shortage(place: StockPlace, product: Product | None) -> None:
    """List a product whose stock is about to be short. Reads and raises as `add_before_fall`."""
    product = product or product_rows.find(place.product_id)
    if product is not None and (needed := _short_rows_of(product, [place.location])):
        with outcomes.preparing():
            low_stock_rows.add(needed)


def add_before_raise(product: Product, after: Product) -> None:
    """List a product if its minimum is about to be raised, however many units it has. Raises `DatabaseUnavailable`."""
    if minimums.of_product(after) > minimums.of_product(product):
        with outcomes.preparing():
            low_stock_rows.add(low_stock_rows.rows_of(product, [OWN]))
        scopes = [scope_of(OWN, location) for location in _branches_of(shop.read())]
        _send([row.addition() for row in low_stock_rows.rows_of(product, scopes)])


def add_before_return(before: Product, after: Product) -> None:
    """Put a product into all lists if it is about to be restored or tracked again. Raises `DatabaseUnavailable`."""
    if _has_stock(after) and not _has_stock(before):
        # The removal of a retired product is dated ahead, and must not hide these rows.
        at = max(clocks.now(), before.updated_at + timedelta(seconds=SETTLED_S) + clocks.TICK)
        locations = [MAIN, *_branches_of(shop.read())]
        low = [row for location in locations for row in _rows_of(after, location, 0)]
        _send([row.addition(at) for row in (*low, *_short_rows_of(after, locations))])


def remove_after_rise(product: Product, location: str, before: int, after: int, at: datetime) -> None:
    """Remove a product, in the background, from the lists in which it belonged until its available units rose."""
    try:
        outdated = _rows_of(product, location, before, unless=after)
    except DatabaseUnavailable:  # it may read the shop's minimums, and the stock has already changed
        return
    if shared_writes.is_collecting():
        low_stock_rows.remove(outdated, known_at=at)
    elif outdated:
        parallel.run_in_background(partial(low_stock_rows.remove, outdated, known_at=at))


def remove_outdated(found: list[Product], scope: str, at: datetime) -> None:
    """Remove products, in the background, from a list in which they did not belong when they were read after `at`.

    Nothing is done if the read may have missed a change.
    """
    stats = context.current().stats
    outdated = [row for product in found for row in low_stock_rows.rows_of(product, [scope])]
    if outdated and stats is not None and not stats.may_miss:
        parallel.run_in_background(partial(low_stock_rows.remove, outdated, known_at=at))
