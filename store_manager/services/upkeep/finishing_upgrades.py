"""The last step of an upgrade, after the last server of an older version has stopped."""

from __future__ import annotations

from functools import partial

from store_manager.dao import conditional
from store_manager.dao import product_details as product_detail_rows
from store_manager.dao import scans as scanned_rows
from store_manager.models.gift_cards import CustomerAccount
from store_manager.services.catalogue import low_stock
from store_manager.services.catalogue.products import complete_indexes
from store_manager.services.indexes import indexed_resources, legacy_search, order_listings, order_search
from store_manager.services.money import account_listing
from store_manager.services.system import upgrades

REMINDER = (
    "The upgrade is not finished, so some new features wait. Once all servers run this version, run "
    "`store-manager audit --finish-upgrade`."
)


def finish() -> None:
    """Take over what those servers have written, then open all gates. After a crash, the next call does the rest."""
    legacy_search.finish()
    for page in scanned_rows.scan_products():
        for product in page.items:  # if one has changed since the scan, that change has copied it
            conditional.retry_until_response(partial(product_detail_rows.copy_details, product))
        conditional.retry_until_response(partial(complete_indexes, page.items))
        conditional.retry_until_response(partial(low_stock.fill_newer_lists, [one.product_id for one in page.items]))
    if not upgrades.TO_1_5.is_finished_by_now():
        _index_notes()
        _list_accounts()
    upgrades.finish()


def _index_notes() -> None:
    """Let the orders of older servers be found by their notes."""
    for page in scanned_rows.scan_orders():
        for order in page.items:
            if order.head.note and order_listings.INDEXED.is_listed(order):
                conditional.retry_until_response(partial(indexed_resources.restore, order_search.list_note_rows(order)))


def _list_accounts() -> None:
    """List the accounts that older servers have opened."""
    for page in scanned_rows.scan_keys(CustomerAccount):
        conditional.retry_until_response(partial(account_listing.add_among, [card.card_id for card in page.items]))
