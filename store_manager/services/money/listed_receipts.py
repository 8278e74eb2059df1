"""The receipts of a shift as callers see them: with the purpose of a swap, and the ids of a debt's payment."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, Any
from uuid import UUID

from store_manager.dao import orders as order_rows
from store_manager.models.gift_cards import CustomerAccount
from store_manager.services.money import bookings, gift_cards, open_items

if TYPE_CHECKING:
    from collections.abc import Sequence

    from store_manager.models.orders import Order
    from store_manager.models.tills import Posting


@dataclass(frozen=True)
class ListedReceipt:
    """A receipt of a till. Its other attributes are those of `posting`."""

    posting: Posting
    user_id: UUID | None = None
    payment_id: UUID | None = None
    purpose: str | None = None

    def __getattr__(self, name: str) -> Any:
        return getattr(self.posting, name)


def show(postings: Sequence[Posting]) -> list[ListedReceipt]:
    """Return these receipts. It reads their orders, and the account of each payment of a debt."""
    orders = order_rows.find_many({posting.order_id for posting in postings if posting.order_id})
    return [_show_one(posting, orders.get(posting.order_id)) for posting in postings]


def _find_purpose(order: Order, first_entry: int) -> str | None:
    """Return the purpose of the linked entries on a receipt. It has the entries that one write has added."""
    entries = order.entries[first_entry - 1 :]  # after a restore, the order may lack them
    return next((entry.purpose for entry in entries if entry.purpose and entry.version == entries[0].version), None)


def _show_one(posting: Posting, order: Order | None) -> ListedReceipt:
    if posting.kind != bookings.ACCOUNT_PAYMENT:
        return ListedReceipt(posting, purpose=_find_purpose(order, posting.entry) if order and posting.entry else None)
    position = bookings.Position.parse(posting.position)
    account = CustomerAccount.from_card(gift_cards.get(UUID(position.source_id)))
    return ListedReceipt(posting, account.account_of, UUID(position.part.removeprefix(open_items.key_of_payment(""))))
