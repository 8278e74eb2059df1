"""Lists everything that holds a customer's data: how an erasure removes it, or why it stays.

A test searches all tables for the words of a customer, and fails for a table that this list lacks.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.dao import users as user_rows
from store_manager.models.claims import ResourceState
from store_manager.services.customers import erased_addresses
from store_manager.services.customers.users import INDEXED, USERS
from store_manager.services.mail import outbox
from store_manager.services.unique_values import claims, locks

if TYPE_CHECKING:
    from collections.abc import Callable

    from store_manager.models.users import User


def _remove_from_indexes(user: User) -> None:
    INDEXED.remove(user.replace(state=ResourceState.ACTIVE))


def _release_addresses(user: User) -> None:
    for claim in locks.find_held(USERS, user, [*USERS.claims_of(user), USERS.pending_claim_of(user)]):
        claims.release(claim)


def _empty_row(user: User) -> None:
    while any(getattr(user, name) for name in USERS.erased) and not user_rows.change(user, dict.fromkeys(USERS.erased)):
        user = USERS.read(user.user_id)


ERASED: dict[tuple[str, ...], Callable[[User], None]] = {
    ("search_terms", "words", "user_listing", "group_members"): _remove_from_indexes,
    ("claims",): _release_addresses,
    ("mails",): outbox.delete_all_of,
    ("order_addresses",): erased_addresses.delete_all_of,
    ("users",): _empty_row,
}
"""The tables that an erasure clears, with the idempotent step that does it. Each step gets the DELETED row.

The row itself comes last, because the other steps find their rows by its details.
"""

KEPT = {
    "invoices": "An issued invoice is a tax record. It keeps its buyer's name, addresses and numbers.",
    "orders": "An order is a tax record. It keeps its customers' ids and group, why they are exempt, and its notes.",
    "order_search_terms": "It finds the kept orders by their notes. It has only digests of the words.",
    "user_order_listing": "It finds the kept orders by the customer's id.",
    "quotes": "A quote has the customer's id and its notes. It can no longer be used, and expires by itself.",
    "quote_listing": "It finds these quotes by the customer's id, and expires with them.",
    "gift_cards": "Credit, points and the account are part of the books. They have only the customer's id.",
    "payment_references": "It finds an account by the number of a cheque. It has only the customer's id.",
    "changes": "It shows who changed or erased the customer. It has the id and the names of fields, but no values.",
    "batches": "An undo needs the customer's id. The record has the names of fields, but no values.",
    "mail_listing": "It limits the mail to one address. It has only a digest of the address, and expires in a week.",
    "till_records": "A sealed customer waits here after a restore. Applying the record empties it.",
}
"""The tables that an erasure leaves as they are, with the reason."""
