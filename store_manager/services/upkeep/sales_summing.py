"""Makes the sums of sales before a report needs them: each quarter-hour, and at once after an import of past sales."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.services.indexes import sales_sums
from store_manager.services.indexes.sales_totals import EPOCH
from store_manager.services.orders import imported_sales
from store_manager.services.shop import locations, regions

if TYPE_CHECKING:
    from datetime import datetime

    from store_manager.settings import Settings


class SalesSums:
    """Remembers until when this process has seen the sums complete, and which of its imports they include."""

    def __init__(self, settings: Settings) -> None:
        self._settings = settings
        self._done = EPOCH
        self._included_import = imported_sales.find_last_change()

    @property
    def lacks_import(self) -> bool:
        """Whether this process has imported or removed past sales since."""
        return imported_sales.find_last_change() != self._included_import

    def catch_up(self) -> None:
        """Make the sums of what has closed since the last call, and those that an ended import has outdated."""
        imported_at = imported_sales.find_last_change()
        if imported_at != self._included_import and not _find_wait_s(imported_at):
            self._done = max(self._done - clocks.TICK, EPOCH)  # otherwise nothing is due before the next quarter-hour
            self._included_import = imported_at
        timezones = locations.list_timezones(regions.timezone_of(self._settings))
        self._done = sales_sums.make_missing(timezones, since=self._done)

    def wait_and_catch_up(self) -> None:
        """Do as `catch_up`, as soon as sums can include the last import."""
        time.sleep(_find_wait_s(imported_sales.find_last_change()))
        self.catch_up()


def _find_wait_s(imported_at: datetime | None) -> float:
    """Return how long a new sum would not be kept, because the clocks of the servers may differ."""
    if imported_at is None:
        return 0
    return max((imported_at + sales_sums.MAX_CLOCK_SKEW + clocks.TICK - clocks.now()).total_seconds(), 0)
