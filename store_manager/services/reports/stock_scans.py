"""Pages of a report that has a line for each stock, also of retired products, and reads its movements."""

from __future__ import annotations

from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING, TypeVar

from store_manager.dao import products, stock_heads, stocks
from store_manager.database import context
from store_manager.errors import DatabaseUnavailable
from store_manager.models.claims import ACTIVE
from store_manager.models.locations import ALL
from store_manager.models.products import RETIRED
from store_manager.models.stocks import stock_id_of
from store_manager.services.common import parallel
from store_manager.services.shop import shop

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from uuid import UUID

    from store_manager.models.products import Product
    from store_manager.models.stocks import LedgerMovement, Stock, StockId, StockMovement

T = TypeVar("T")

HEADS_PER_READ = 500
STOCKS_AT_ONCE = 16
FIRST_MOVEMENTS, MAX_MOVEMENTS = 50, 2_000
"""How many movements of a stock the first read asks for, and a later one."""

STOCK_ID = r"[0-9a-f]{32}"
"""The pattern of a stock's id in a cursor."""


@dataclass(frozen=True)
class Scope:
    """Which stocks a report covers: those of a location or of `ALL`, and of one product or of every product."""

    location: str
    product_id: UUID | None = None

    @property
    def locations(self) -> list[str]:
        """The codes of the locations."""
        return [one.location for one in shop.current().all_locations] if self.location == ALL else [self.location]


def read_lines(
    scope: Scope, describe: Callable[[Stock, Product], T | None], *, after: StockId | None, limit: int
) -> tuple[list[T], StockId | None]:
    """Return up to `limit` lines, and the stock after which more may follow. `describe` returns None for no line.

    There are fewer lines if the request's time is nearly over.
    """
    allowed_s, lines, locations = context.require_time(), list[T](), set(scope.locations)
    while True:
        heads = _list_heads(scope, after)
        wanted = [head for head in heads if head.version and head.place.location in locations]
        found = products.find_many({head.place.product_id for head in wanted})
        known = {key: product for key, product in found.items() if product.state in (ACTIVE, RETIRED)}
        wanted = [head for head in wanted if head.place.product_id in known]
        for some in (wanted[start : start + STOCKS_AT_ONCE] for start in range(0, len(wanted), STOCKS_AT_ONCE)):
            work = [partial(describe, head, known[head.place.product_id]) for head in some]
            for head, line in zip(some, parallel.run(*work, pool="stock-reports"), strict=True):
                lines += [] if line is None else [line]
                if len(lines) == limit:
                    return lines, None if head is wanted[-1] and len(heads) < HEADS_PER_READ else head.stock_id
            if context.require_time() < allowed_s / 4:
                return lines, some[-1].stock_id
        after = heads[-1].stock_id if len(heads) == HEADS_PER_READ else None
        if after is None or context.require_time() < allowed_s / 4:
            return lines, after


def _list_heads(scope: Scope, after: StockId | None) -> list[Stock]:
    if scope.product_id is None:
        return stock_heads.list_after(after, HEADS_PER_READ)
    stock_ids = [stock_id_of(scope.product_id, location) for location in scope.locations]
    rest = stock_ids[stock_ids.index(after) + 1 :] if after in stock_ids else stock_ids
    found = stocks.find_many(rest)
    return [found[key] for key in rest if key in found]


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
