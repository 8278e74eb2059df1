"""The listing of accounts, which finds the debts without a scan of all cards.

An account is listed before it is opened, and stays listed.
"""

from __future__ import annotations

from datetime import datetime
from typing import TYPE_CHECKING, NamedTuple

from cassandra.metadata import Murmur3Token

from store_manager.dao import chunks
from store_manager.dao import gift_cards as card_rows
from store_manager.dao.versioned import MAX_KEYS
from store_manager.models.gift_cards import CustomerAccount
from store_manager.services.indexes.indexed_resources import IndexedResource
from store_manager.services.requests import outcomes

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator
    from uuid import UUID

    from store_manager.models.gift_cards import Card


class _Head(NamedTuple):
    """What an index asks of a resource. A card has no times, and its row in the listing needs none."""

    card_id: UUID
    created_at: datetime = datetime.min  # noqa: DTZ901 - naive UTC
    updated_at: datetime = datetime.min  # noqa: DTZ901 - naive UTC


def _find(card_id: UUID, *, serial: bool = False) -> CustomerAccount | None:
    card = card_rows.find(card_id, serial=serial)
    return card if isinstance(card, CustomerAccount) else None


INDEXED = IndexedResource[CustomerAccount](
    "accounts", CustomerAccount, _find, card_rows.find_accounts, head_of=lambda account: _Head(account.card_id)
)
INDEXED.index(card_rows.ACCOUNT_LISTING, lambda account: [card_rows.listing_row_of(account.card_id)])


def add(card: Card) -> None:
    """List a card that is about to be written, if it is an account. Idempotent. Raises `DatabaseUnavailable`."""
    if isinstance(card, CustomerAccount):
        with outcomes.preparing():
            INDEXED.add(card)


def add_among(card_ids: Iterable[UUID]) -> None:
    """List those of these cards that are accounts. Idempotent."""
    INDEXED.add_all(card_rows.find_accounts(card_ids).values())


def walk(after: UUID | None = None) -> Iterator[CustomerAccount]:
    """Yield the accounts that follow this card in the order of their tokens."""
    following = [one for one in card_rows.list_account_ids() if after is None or _token_of(one) > _token_of(after)]
    for ids in chunks.split(sorted(following, key=_token_of), MAX_KEYS):
        found = card_rows.find_accounts(ids)
        yield from (found[card_id] for card_id in ids if card_id in found)


def _token_of(card_id: UUID) -> int:
    return int(Murmur3Token.hash_fn(card_id.bytes))
