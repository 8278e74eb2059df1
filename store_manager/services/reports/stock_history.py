"""The movements of one stock for a report: from the newest one back, or by their version."""

from __future__ import annotations

from itertools import islice
from typing import TYPE_CHECKING, TypeAlias

from store_manager.models.stocks import LedgerMovement, StockMovement
from store_manager.services.reports import stock_scans

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Sequence

    from store_manager.models.stocks import Stock

Movement: TypeAlias = StockMovement | LedgerMovement

PAGE_SIZE = stock_scans.FIRST_MOVEMENTS


class StockHistory:
    """Reads movements on demand, unless all are `known` (newest first)."""

    def __init__(self, stock: Stock, known: Sequence[Movement] = ()) -> None:
        self.stock = stock
        self._known = known
        self._by_version: dict[int, Movement] = {}

    def walk_back(self) -> Iterable[Movement]:
        """Return the movements, newest first. A short history is read once for all uses."""
        if self._known or self.stock.version > PAGE_SIZE:
            return self._known or stock_scans.walk_back(self.stock)
        return self.walk_back_from(self.stock.version)

    def walk_back_from(self, version: int) -> Iterator[Movement]:
        """Return the movement of this version, and then the older ones."""
        return map(self.get, range(version, 0, -1))

    def get(self, version: int) -> Movement:
        """Return the movement of a version. Its page is read only once."""
        if self._known:
            return self._known[-version]
        if version not in self._by_version:
            last = min(version + -version % PAGE_SIZE, self.stock.version)
            page = islice(stock_scans.walk_back(self.stock.replace(version=last)), PAGE_SIZE)
            self._by_version |= {one.sequence: one for one in page}
        return self._by_version[version]
