"""Pages of a report that has a line for each stock, also of retired products, and reads its movements."""

from __future__ import annotations

import re
import time
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING, NamedTuple, TypeVar
from uuid import UUID

from cassandra.metadata import Murmur3Token

from store_manager.dao import products, stock_heads, stocks
from store_manager.database import context
from store_manager.errors import DatabaseUnavailable, field_error
from store_manager.models.claims import ACTIVE
from store_manager.models.locations import ALL
from store_manager.models.products import RETIRED
from store_manager.models.stocks import StockId, stock_id_of
from store_manager.services.common import pacing, pages, parallel, upgrades
from store_manager.services.shop import shop

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from store_manager.models.products import Product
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
    """Balances, each with its position, and the position after which more may follow."""

    heads: list[tuple[str, Stock]]
    next: str | None


def read_lines(
    scope: Scope, describe: Callable[[Stock, Product], T | None], *, after: str | None, limit: int
) -> tuple[list[T], str | None]:
    """Return up to `limit` lines, and the position after which more may follow. `describe` returns None for no line.

    There are fewer lines if the request's time is nearly over.
    """
    allowed_s, lines, locations = context.require_time(), list[T](), set(scope.locations)
    done = None
    with stopping_at_deadline(lambda: done is not None):
        while True:
            started_s = time.monotonic()
            heads, after = _read_portion(scope, after)
            wanted = [(place, head) for place, head in heads if head.version and head.place.location in locations]
            found = products.find_many({head.place.product_id for _, head in wanted})
            known = {key: product for key, product in found.items() if product.state in (ACTIVE, RETIRED)}
            wanted = [(position, head) for position, head in wanted if head.place.product_id in known]
            for some in (wanted[start : start + STOCKS_AT_ONCE] for start in range(0, len(wanted), STOCKS_AT_ONCE)):
                pacing.give_way(min(PAUSE_FACTOR * (time.monotonic() - started_s), allowed_s / 10))
                started_s = time.monotonic()
                work = [partial(describe, head, known[head.place.product_id]) for _, head in some]
                for (position, _), line in zip(some, parallel.run(*work, pool="stock-reports"), strict=True):
                    lines += [] if line is None else [line]
                    done = after if position == wanted[-1][0] else position
                    if len(lines) == limit or done is None:
                        return lines, done
                if context.require_time() < allowed_s / 4:
                    return lines, done
            done = after
            if after is None or context.require_time() < allowed_s / 4:
                break
    return lines, done


@contextmanager
def stopping_at_deadline(has_advanced: Callable[[], bool]) -> Iterator[None]:
    """End a block without an error if the request's time runs out after it has advanced. The next page goes on."""
    try:
        yield
    except DatabaseUnavailable:
        if not (context.is_time_over() and has_advanced()):
            raise


def estimate_progress(cursor: str | None) -> int | None:
    """Return about how many percent of all stocks come before a cursor, or None for one of version 1.1.0.

    Stocks and products are read in the order of their tokens, which are spread evenly.
    """
    if cursor is None:
        return 100
    key = re.search("[0-9a-f]{32}$", pages.decode_cursor(cursor, re.compile(".+")) or "")
    return None if key is None else int(Murmur3Token.hash_fn(UUID(key[0]).bytes) + 2**63) * 100 // 2**64


def _read_portion(scope: Scope, after: str | None) -> _Portion:
    key = UUID(after.removeprefix(_BY_PRODUCT)) if after else None
    if scope.product_id is not None:
        stock_ids = [stock_id_of(scope.product_id, location) for location in scope.locations]
        rest = stock_ids[stock_ids.index(StockId(key)) + 1 :] if key in stock_ids else stock_ids
        found = stocks.find_many(rest)
        return _Portion([(one.hex, found[one]) for one in rest if one in found], None)
    if after.startswith(_BY_PRODUCT) if after else _is_one_of_several(scope):
        return _read_by_product(scope, key)
    last = StockId(key) if key else None
    heads = [(head.stock_id.hex, head) for head in stock_heads.list_after(last, HEADS_PER_READ)]
    return _Portion(heads, heads[-1][0] if len(heads) == HEADS_PER_READ else None)


def _is_one_of_several(scope: Scope) -> bool:
    """Tell whether to find the stocks by their products. A server of 1.1.0 would refuse the next cursor."""
    return scope.location != ALL and len(shop.current().all_locations) > 1 and upgrades.TO_1_2.is_finished()


def _read_by_product(scope: Scope, after: UUID | None) -> _Portion:
    """Read the stocks of the next products at one location, and none of the others."""
    if scope.location == ALL:
        raise field_error("cursor", "is that of a report on one location")
    product_ids = stock_heads.list_product_ids_after(after, PRODUCTS_PER_READ)
    positions = {stock_id_of(key, scope.location): _BY_PRODUCT + key.hex for key in product_ids}
    found = stocks.find_many(positions)
    heads = [(position, found[key]) for key, position in positions.items() if key in found]
    return _Portion(heads, _BY_PRODUCT + product_ids[-1].hex if len(product_ids) == PRODUCTS_PER_READ else None)


def walk_back(stock: Stock) -> Iterator[StockMovement | LedgerMovement]:
    """Yield the movements of a stock, newest first. Raises `DatabaseUnavailable` if one is missing."""
    version, limit = stock.version, FIRST_MOVEMENTS
    while version:
        first = version
        for movement in stocks.list_movements(stock, before=version + 1, limit=limit):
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
