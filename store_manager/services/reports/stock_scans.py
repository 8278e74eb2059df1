"""Pages of a report that has a line for each stock, also of retired products, and reads its movements."""

from __future__ import annotations

import re
import time
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial
from itertools import islice
from typing import TYPE_CHECKING, NamedTuple, TypeVar
from uuid import UUID

from cassandra.metadata import Murmur3Token

from store_manager.dao import products as product_rows
from store_manager.dao import stock_heads as stock_head_rows
from store_manager.dao import stocks as stock_rows
from store_manager.database import context
from store_manager.errors import DatabaseUnavailable, field_error
from store_manager.models.claims import ResourceState
from store_manager.models.locations import ALL
from store_manager.models.stocks import StockId, stock_id_of
from store_manager.services.reports.estimates import Estimator
from store_manager.services.requests import paging, throttling
from store_manager.services.shop import shop
from store_manager.services.stock.known_costs import FormerCosts
from store_manager.utils import parallel

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from store_manager.models.stocks import LedgerMovement, Stock, StockMovement

T = TypeVar("T")

HEADS_PER_READ = 500
PRODUCTS_PER_READ = 100
"""Few, because version 1.0.0 leaves tombstones in each product, and Cassandra warns of 1,000 in a page."""
STOCKS_AT_ONCE = 16
FIRST_MOVEMENTS, MAX_MOVEMENTS = 50, 2_000
"""How many movements of a stock the first read asks for, and a later one."""
PAUSE_FACTOR = 3
"""While tills are selling, a report pauses up to so many times as long as it has just worked."""

_BY_PRODUCT = "p"
POSITION = rf"{_BY_PRODUCT}?[0-9a-f]{{32}}"
"""The pattern of a position in a cursor: a stock's id, or a product's if the stocks are found by their products."""
CURSOR = re.compile(POSITION)
PERCENT = "[0-9]{2}%"
"""What stands in place of a position while a report goes on between its requests."""


@dataclass(frozen=True)
class Scope:
    """Which stocks a report covers: those of a location or of `ALL`, and of one product or of every product."""

    location: str
    product_id: UUID | None = None

    @property
    def locations(self) -> list[str]:
        """The codes of the locations."""
        return [one.location for one in shop.current().all_locations] if self.location == ALL else [self.location]


class _Portion(NamedTuple):
    """Balances by their position, and the position after which more may follow."""

    heads: dict[str, list[Stock]]
    next: str | None


def read_lines(
    scope: Scope,
    describe: Callable[[Stock, Estimator], T | None],
    *,
    after: str | None,
    limit: int | None,
    keep: Callable[[Stock], bool] = lambda _: True,
) -> tuple[list[T], str | None]:
    """Return up to `limit` lines, and the position after which more may follow. `describe` returns None for no line.

    There are fewer lines if the request's time is nearly over. Without a limit, it returns those of one portion, to be
    added up. These have all stocks of their products. `keep` passes over stocks before their products are read.
    """
    allowed_s, lines, locations = context.require_time(), list[T](), set(scope.locations)
    done = None
    with stopping_at_deadline(lambda: done is not None):
        while True:
            started_s = time.monotonic()
            heads, after = _read_portion(scope, after, is_for_sums=limit is None)
            wanted = _prepare(
                heads, lambda head: bool(head.version) and head.place.location in locations and keep(head)
            )
            at_once = max(STOCKS_AT_ONCE // max((len(one) for _, one in wanted), default=1), 1)
            for some in (wanted[start : start + at_once] for start in range(0, len(wanted), at_once)):
                throttling.give_way(min(PAUSE_FACTOR * (time.monotonic() - started_s), allowed_s / 10))
                started_s = time.monotonic()
                work = [partial(describe, *one) for _, at_position in some for one in at_position]
                described = iter(parallel.run(*work, pool="stock-reports"))
                for position, at_position in some:
                    lines += (line for line in islice(described, len(at_position)) if line is not None)
                    done = after if position == wanted[-1][0] else position
                    if len(lines) == limit or done is None:
                        return lines, done
                if context.require_time() < allowed_s / 4:
                    return lines, done
            done = after
            if after is None or limit is None or context.require_time() < allowed_s / 4:
                break
    return lines, done


def _prepare(
    heads: dict[str, list[Stock]], keep: Callable[[Stock], bool]
) -> list[tuple[str, list[tuple[Stock, Estimator]]]]:
    """Return the positions that have wanted stocks, and give each of these stocks the estimator of its product."""
    kept = {position: list(filter(keep, some)) for position, some in heads.items()}
    found = product_rows.find_many({head.place.product_id for some in kept.values() for head in some})
    former = FormerCosts(found)
    known = {
        key: Estimator(one, former)
        for key, one in found.items()
        if one.state in (ResourceState.ACTIVE, ResourceState.RETIRED)
    }
    return [
        (position, [(head, estimator) for head in some])
        for position, some in kept.items()
        if some and (estimator := known.get(some[0].place.product_id))
    ]


@contextmanager
def stopping_at_deadline(has_advanced: Callable[[], bool]) -> Iterator[None]:
    """End a block without an error if the request's time runs out after it has advanced. The next page goes on."""
    try:
        yield
    except DatabaseUnavailable:
        if not (context.is_time_over() and has_advanced()):
            raise


def estimate_progress(cursor: str | None) -> int:
    """Return about how many percent of all stocks come before a cursor."""
    if cursor is None:
        return 100
    position = paging.decode_cursor(cursor, re.compile(".+")) or ""
    if re.fullmatch(f".+/{PERCENT}", position):
        return int(position[-3:-1])
    return min(int(100 * estimate_share(position.split("/")[-1])), 99)


def estimate_share(position: str) -> float:
    """Return about which share of all stocks comes before a position. They are in the order of evenly spread tokens."""
    return float(Murmur3Token.hash_fn(UUID(position.removeprefix(_BY_PRODUCT)).bytes) + 2**63) / 2**64


def _read_portion(scope: Scope, after: str | None, *, is_for_sums: bool) -> _Portion:
    key = UUID(after.removeprefix(_BY_PRODUCT)) if after else None
    if scope.product_id is not None:
        stock_ids = [stock_id_of(scope.product_id, location) for location in scope.locations]
        rest = stock_ids[stock_ids.index(StockId(key)) + 1 :] if key in stock_ids else stock_ids
        found = stock_rows.find_many(rest)
        return _Portion({one.hex: [found[one]] for one in rest if one in found}, None)
    fits_products = is_for_sums or scope.location != ALL  # a page of lines must be able to end after any stock
    if after.startswith(_BY_PRODUCT) if after else fits_products and _may_read_by_product():
        if not fits_products:
            raise field_error("cursor", "is that of another report")
        return _read_by_product(scope.locations, key)
    heads = stock_head_rows.list_after(StockId(key) if key else None, HEADS_PER_READ)
    last = heads[-1].stock_id.hex if len(heads) == HEADS_PER_READ else None
    return _Portion({head.stock_id.hex: [head] for head in heads}, last)


def _may_read_by_product() -> bool:
    """Only a chain gains by it."""
    return len(shop.current().all_locations) > 1


def _read_by_product(locations: list[str], after: UUID | None) -> _Portion:
    """Read the stocks of the next products at these locations, and none of the others."""
    limit = max(min(PRODUCTS_PER_READ, HEADS_PER_READ // len(locations)), 1)
    product_ids = stock_head_rows.list_product_ids_after(after, limit)
    stock_ids = {_BY_PRODUCT + key.hex: [stock_id_of(key, one) for one in locations] for key in product_ids}
    found = stock_rows.find_many([key for some in stock_ids.values() for key in some])
    heads = {position: [found[key] for key in some if key in found] for position, some in stock_ids.items()}
    return _Portion(heads, _BY_PRODUCT + product_ids[-1].hex if len(product_ids) == limit else None)


def walk_back(stock: Stock) -> Iterator[StockMovement | LedgerMovement]:
    """Yield the movements of a stock, newest first. Raises `DatabaseUnavailable` if one is missing."""
    version, limit = stock.version, FIRST_MOVEMENTS
    while version:
        first = version
        for movement in stock_rows.list_movements(stock, before=version + 1, limit=limit):
            if movement.sequence != version:
                break
            yield movement
            version -= 1
        if version == first:
            raise DatabaseUnavailable(
                f"Version {version} of the stock {stock.stock_id} can't be read. If this stays so, run "
                "`store-manager audit`."
            )
        limit = MAX_MOVEMENTS
