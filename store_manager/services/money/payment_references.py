"""Finds customers by the references of their payments on account, such as the number of a cheque."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.dao import gift_cards as card_rows
from store_manager.models.gift_cards import CustomerAccount
from store_manager.services.indexes.order_search import term_of
from store_manager.services.requests import outcomes

if TYPE_CHECKING:
    from uuid import UUID


def add(user_id: UUID, reference: str | None) -> None:
    """Let a reference find a customer. It must precede the payment, so that no crash hides that. Idempotent."""
    if term := term_of(reference or ""):
        with outcomes.preparing():
            card_rows.add_reference(term, user_id)


def find_payers(reference: str) -> list[UUID]:
    """Return the customers with a payment that has or had this reference, compared as those of sales are."""
    term = term_of(reference)
    return [user_id for user_id in card_rows.list_payers(term) if _has_paid_with(user_id, term)] if term else []


def _has_paid_with(user_id: UUID, term: str) -> bool:
    operations = card_rows.list_operations(CustomerAccount.id_for(user_id))
    return any(term_of(one.payment_reference or "") == term for one in operations)
