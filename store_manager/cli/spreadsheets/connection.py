"""The connection to the store that `import`, `undo` and `export` share."""

from __future__ import annotations

from contextlib import ExitStack, closing, contextmanager
from typing import TYPE_CHECKING

from store_manager import logs
from store_manager.cli.spreadsheets.import_reports import out
from store_manager.database import connections
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown
from store_manager.http.fields import DECIMAL_PLACES
from store_manager.money import decimal_places
from store_manager.services.shop import regions
from store_manager.services.system import sites, upgrades
from store_manager.services.upkeep import currency_changes
from store_manager.services.upkeep.sales_summing import SalesSums
from store_manager.utils.progress import showing_task

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.settings import Settings


@contextmanager
def connected(settings: Settings, *, will_write: bool = False) -> Iterator[None]:
    """Connect to the database, and load the currency. Raises SchemaBehind for a store of another format.

    With `will_write`, it prepares all statements, so that a missing column is found before the first change.
    """
    logs.configure("WARNING", "console")
    with ExitStack() as stack:
        with showing_task("Connecting to the store"):
            database = stack.enter_context(closing(connections.connect(settings)))
            upgrades.require_servable()
            sites.require_active(settings)
            if will_write:
                database.prepare()
            else:
                database.require_version()
            currency_changes.prepare(settings)
        DECIMAL_PLACES.set(decimal_places(regions.currency_of(settings)))
        yield


@contextmanager
def renewing_sums(settings: Settings) -> Iterator[None]:
    """End by making the sums that imported or removed sales have outdated, so that the first report need not."""
    sums = SalesSums(settings)
    yield
    if sums.lacks_import:
        try:
            with showing_task("Summing the sales for the reports"):
                sums.wait_and_catch_up()
        except KeyboardInterrupt, DatabaseUnavailable, OutcomeUnknown:
            out.print("The sales are not all summed yet. The store does that within a quarter of an hour.")
