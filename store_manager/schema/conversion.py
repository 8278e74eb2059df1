"""The one converter: it gives a store of any older release the format that the services know.

That is the format of a store whose upgrade to 1.5.0 is finished. A migration calls `convert`, so each sync and each
restore does. No server may run meanwhile.

Each step is idempotent, and the times of the past upgrades are recorded last. Until then the store counts as older: no
server starts, and the next sync converts it again. What was issued or booked is never rewritten.
"""

from __future__ import annotations

from functools import partial
from itertools import groupby
from typing import TYPE_CHECKING, Any

from store_manager.dao import indexes as index_rows
from store_manager.dao import metadata as metadata_rows
from store_manager.dao import scans as scanned_rows
from store_manager.dao.conditional import retry_until_response
from store_manager.models.consignments import ConsignmentRow
from store_manager.models.facts import CURRENCY
from store_manager.models.gift_cards import CustomerAccount
from store_manager.schema import fences, former_products, own_tables
from store_manager.schema.errors import TRANSIENT_ERRORS, ServersMustStop
from store_manager.services.catalogue import low_stock, products
from store_manager.services.customers import users
from store_manager.services.indexes import consignment_listings, indexed_resources, order_listings, order_search
from store_manager.services.money import account_listing
from store_manager.services.shop import currencies, shop
from store_manager.services.shop.currencies import CurrencyState, State
from store_manager.services.system import past_upgrades, upgrades

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable

    from store_manager.database.connections import Database
    from store_manager.schema.runner import StepRunner, SyncOptions
    from store_manager.services.indexes.indexed_resources import IndexedResource

_TWO_WAYS = (
    "This store is older than version 1.5.0, or its upgrade to 1.5.0 is not finished. Its data can't be converted "
    "while a server runs. To keep selling, upgrade to 1.5.0 and finish that upgrade first. Or make a backup, stop "
    "every server, and run `store-manager schema sync --servers-stopped`. See docs/how-to/upgrade-an-older-version.md"
)
_INTERRUPTED = (
    "The conversion of this store has begun, and no server can start until it has ended. If it was interrupted, run "
    "`store-manager schema sync --servers-stopped` again"
)

_END_OF_FORMER_SEARCH = "words_finished"
"""Without this metadata entry, version 1.5.0 would write the search index of 0.1.0 after it has restored a backup."""


def is_needed(database: Database) -> bool:
    """Tell whether the keyspace has a store in an older format. It may have the tables of any release."""
    tables = own_tables.list_tables(database)
    if "orders" not in tables:
        return False
    newest = own_tables.find_migrations(database).get(past_upgrades.TO_1_5.migration)
    if newest is None:
        return True
    return newest.outcome != own_tables.NOT_NEEDED and not _retry(metadata_rows.find, past_upgrades.TO_1_5.fact)


def refuse_beside_servers(database: Database, options: SyncOptions) -> None:
    """Raise ServersMustStop if a sync with these options would convert a store that older servers may use."""
    if not (options.servers_stopped or options.restored_until) and is_needed(database):
        raise ServersMustStop(f"Nothing was run. {advise(database)}")


def advise(database: Database) -> str:
    """Return what an operator has to do with a store that needs the conversion."""
    return _INTERRUPTED if upgrades.MIGRATION in own_tables.find_migrations(database) else _TWO_WAYS


def convert(runner: StepRunner) -> None:
    """Fence the older servers off, complete what they have written, and record that their time is over."""
    unrecorded = _retry(past_upgrades.list_unrecorded)
    if not unrecorded:
        return
    fences.fence_off(runner)
    _retry(shop.read)
    if past_upgrades.TO_1_1 in unrecorded:
        _retry(_take_over_currency)
    for name, convert_all in _STEPS.items():
        runner.on_progress(f"convert the {name}")
        convert_all()
    finished_at = fences.choose_finish_time(runner.options).isoformat()
    names = [_END_OF_FORMER_SEARCH, *(upgrade.fact for upgrade in unrecorded)]
    runner.lease.require()
    _retry(metadata_rows.record_together, dict.fromkeys(names, finished_at))


def _take_over_currency() -> None:
    """Version 1.0.0 changes only the metadata entry of the currency, and not its state."""
    state, used = currencies.read(serial=True), metadata_rows.find(CURRENCY)
    if state and state.stage == CurrencyState.OPEN and used and used != state.currency:
        currencies.advance(state, State(used, CurrencyState.OPEN))


def _convert_products() -> None:
    for page in scanned_rows.scan_products():
        keys = [product.product_id for product in page.items]
        for key in keys:
            _retry(former_products.copy_details, key)
        _retry(_complete_indexes, products.INDEXED, keys)
        _retry(_complete_indexes, low_stock.INDEXED, keys)
        _retry(low_stock.fill_newer_lists, keys)  # also for retired products that are short


def _convert_customers() -> None:
    for page in scanned_rows.scan_users():
        _retry(_complete_indexes, users.INDEXED, [user.user_id for user in page.items])
    for accounts in scanned_rows.scan_keys(CustomerAccount):
        _retry(account_listing.add_among, [card.card_id for card in accounts.items])


def _convert_consignments() -> None:
    indexed = consignment_listings.INDEXED
    for page in scanned_rows.scan_keys(ConsignmentRow):
        _retry(_complete_indexes, indexed, [getattr(row, indexed.id_column) for row in page.items])


def _convert_orders() -> None:
    """Let the orders be found by their notes."""
    for page in scanned_rows.scan_orders():
        for order in page.items:
            if order.head.note and order_listings.INDEXED.is_listed(order):
                _retry(indexed_resources.restore, order_search.rows_of(order))


_STEPS = {
    "products": _convert_products,
    "customers": _convert_customers,
    "transfers and purchase orders": _convert_consignments,
    "orders": _convert_orders,
}


def _complete_indexes(indexed: IndexedResource[Any], keys: Iterable[Any]) -> None:
    """Write the index rows that these resources lack, because an older server has written them."""
    found = filter(indexed.can_check, indexed.find_many(keys).values())
    missing = index_rows.find_missing(row for one in found for row in indexed.rows_of(one))
    for _, own in groupby(missing, key=lambda row: row.key):
        indexed_resources.restore(list(own))


def _retry(call: Callable[..., Any], *arguments: Any) -> Any:
    return retry_until_response(partial(call, *arguments), TRANSIENT_ERRORS)
