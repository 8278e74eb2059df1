"""The units of each stock and their value at any moment: its balance less the movements since. Nothing is written."""

from __future__ import annotations

import re
from collections import defaultdict
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import partial
from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.errors import field_error
from store_manager.models.stocks import StockPlace
from store_manager.money import ZERO
from store_manager.services.purchasing import transit
from store_manager.services.reports import stock_scans
from store_manager.services.reports.estimates import Estimator, Valued, sum_valued
from store_manager.services.requests import paging
from store_manager.services.requests.page_cache import PageShare

if TYPE_CHECKING:
    from collections.abc import Iterable
    from decimal import Decimal

    from store_manager.models.consignments import Consignment
    from store_manager.models.products import Product
    from store_manager.models.stocks import LedgerMovement, Stock, StockMovement
    from store_manager.services.reports.stock_scans import Scope

PROVISIONAL = timedelta(minutes=1)
"""A request that is still running may book a movement this far back."""

_MOMENT = r"\d{4}-\d\d-\d\dT([01]\d|2[0-3])(:[0-5]\d){2}\.\d{3}"


@dataclass(frozen=True)
class Holding:
    """What a stock had at its `version`, and what had left it in transfers that were still on their way."""

    product: Product
    location: str
    version: int
    on_hand: Valued
    in_transit: Valued

    @property
    def is_estimated(self) -> bool:
        """Whether a value was not recorded."""
        return self.on_hand.is_estimated or self.in_transit.is_estimated


@dataclass(frozen=True)
class HoldingPage:
    """Holdings at a moment (naive UTC), and the cursor of the next page."""

    at: datetime
    items: list[Holding]
    next: str | None

    @property
    def is_provisional(self) -> bool:
        """Whether the figures may still change."""
        return self.at > clocks.now() - PROVISIONAL


class Inventory:
    """The stocks of a location or of `ALL` at one moment (naive UTC), by default now.

    `transfers` are as for `in_transit_at`, if the caller has read them.
    """

    def __init__(self, location: str, at: datetime | None = None, transfers: list[Consignment] | None = None) -> None:
        self.at = at or clocks.now()
        transfers = transit.list_transfers(self.at, location) if transfers is None else transfers
        self._in_transit: dict[StockPlace, list[tuple[int, Decimal | None]]] = defaultdict(list)
        for one in transit.in_transit_at(self.at, transfers):
            self._in_transit[StockPlace(one.product_id, one.transfer.head.source)].append((one.quantity, one.value))

    def _describe(self, stock: Stock, estimator: Estimator) -> Holding | None:
        """Return the holding of a stock with this balance, or None if it has no units."""
        on_hand = estimator.value((stock.on_hand, stock.value), self.at)
        in_transit = sum_valued(estimator.value(one, self.at) for one in self._in_transit.get(stock.place, ()))
        holding = Holding(estimator.product, stock.place.location, stock.version, on_hand, in_transit)
        return holding if on_hand.units or in_transit.units else None

    def look_back(
        self, stock: Stock, estimator: Estimator, movements: Iterable[StockMovement | LedgerMovement] | None = None
    ) -> Holding | None:
        """Return what a stock held at the moment, or None if it had no units. `movements` are those of `walk_back`."""
        if stock.updated_at is None or stock.updated_at <= self.at:
            return self._describe(stock, estimator)
        on_hand, value = stock.on_hand, stock.value or ZERO
        for movement in movements or stock_scans.walk_back(stock):
            if movement.created_at <= self.at:
                known = value if movement.leaves_known_value else None
                return self._describe(stock.replace(on_hand=on_hand, value=known, version=movement.sequence), estimator)
            on_hand -= movement.delta
            value -= movement.value_delta or ZERO
        return None


_shared = PageShare[Inventory]()


def find_page(scope: Scope, at: datetime | None, *, limit: int | None, cursor: str | None) -> HoldingPage:
    """Return a page of the stocks that had units on hand or in transit. `limit` is that of `stock_scans.read_lines`.

    A cursor brings its own moment, so that all pages show the same one. Raises `RequestInvalid` for the future.
    """
    if at is not None and at > clocks.now() + clocks.USUAL_SKEW:
        raise field_error("at", "is in the future")
    moment, after = read_cursor(cursor)
    if moment:
        inventory = _shared.get((scope.location, moment), partial(Inventory, scope.location, moment))
    else:
        inventory = Inventory(scope.location, at)
        _shared.begin((scope.location, inventory.at))
    lines, last = stock_scans.read_lines(scope, inventory.look_back, after=after, limit=limit)
    return HoldingPage(inventory.at, lines, write_cursor(inventory.at, last))


def write_cursor(at: datetime, after: str | None) -> str | None:
    """Return the cursor of the next page of a report on a moment; None if no position is left."""
    return paging.encode_cursor(f"{at.isoformat(timespec='milliseconds')}/{after}") if after else None


def read_cursor(cursor: str | None, pattern: str = stock_scans.POSITION) -> tuple[datetime | None, str | None]:
    """Return the moment and the position of a cursor. Raises `RequestInvalid` unless the position fits the pattern."""
    position = paging.decode_cursor(cursor, re.compile(f"{_MOMENT}/{pattern}"))
    if position is None:
        return None, None
    moment, _, after = position.partition("/")
    return datetime.fromisoformat(moment), after
