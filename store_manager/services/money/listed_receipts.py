"""The receipts of a shift as callers see them: that of a debt's payment has the ids by which it is printed."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, Any
from uuid import UUID

from store_manager.models.gift_cards import CustomerAccount
from store_manager.services.money import bookings, gift_cards, open_items

if TYPE_CHECKING:
    from store_manager.models.tills import Posting


@dataclass(frozen=True)
class ListedReceipt:
    """A receipt of a till. Its other attributes are those of `posting`."""

    posting: Posting
    user_id: UUID | None = None
    payment_id: UUID | None = None

    def __getattr__(self, name: str) -> Any:
        return getattr(self.posting, name)


def show(posting: Posting) -> ListedReceipt:
    """Return a receipt. Only that of a debt's payment costs a read."""
    if posting.kind != bookings.ACCOUNT_PAYMENT:
        return ListedReceipt(posting)
    position = bookings.Position.parse(posting.position)
    account = CustomerAccount.from_card(gift_cards.get(UUID(position.source_id)))
    return ListedReceipt(posting, account.account_of, UUID(position.part.removeprefix(open_items.key_of_payment(""))))
