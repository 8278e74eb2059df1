"""Audit of gift cards and store credit: each balance, and the order or payout behind each operation."""

from __future__ import annotations

from dataclasses import replace
from operator import attrgetter
from typing import TYPE_CHECKING
from uuid import UUID

from store_manager.dao import gift_cards as card_rows
from store_manager.dao import orders as order_rows
from store_manager.dao import scans as scanned_rows
from store_manager.maintenance.audit import books
from store_manager.maintenance.audit.findings import Check, Code, Finding, inspect_unchanged
from store_manager.models.gift_cards import ACCOUNT, Card, GiftCard
from store_manager.services.money import card_bookings, gift_cards
from store_manager.services.orders import effects

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.dao.scans import ScanPage
    from store_manager.models.orders import Order

CARDS_PER_PAGE = 100


class CardCheck(Check[GiftCard, UUID]):
    """Checks every card."""

    name = "gift_cards"

    def pages(self) -> Iterator[ScanPage[GiftCard]]:
        """Yield the ids of the cards."""
        return scanned_rows.scan_keys(GiftCard, size=CARDS_PER_PAGE)

    def select_suspects(self, items: list[GiftCard]) -> list[UUID]:
        """Return every card."""
        return [row.card_id for row in items]

    def inspect(self, key: UUID) -> list[Finding]:
        """Return what is wrong with a card. One that has lost its balance counts as empty."""
        return inspect_unchanged(
            lambda: card_rows.find(key, serial=True) or gift_cards.empty_card(key),
            attrgetter("version"),
            lambda card: list(self._judge(card)),
        )

    def _judge(self, card: Card) -> Iterator[Finding]:
        operations, where = gift_cards.history(card.card_id), f"gift_cards {card.card_id}"
        total = sum(one.amount for one in operations)
        if card.balance != total or (total < 0 and card.kind != ACCOUNT):
            yield Finding(Code.CARD_BALANCE_WRONG, f"It holds {card.balance}; its operations add up to {total}", where)
        if (held := sum(one.held or 0 for one in operations)) != (card.held or 0):
            yield Finding(Code.CARD_BALANCE_WRONG, f"{card.held} is held; its operations add up to {held}", where)
        found = order_rows.find_many({one.order_id for one in operations if one.order_id})
        for one in operations:
            order, key = found.get(one.order_id), (card.card_id, one.operation)
            if one.order_id and one.amount < 0 and not one.owed_since and (one.balance_after or 0) < 0:
                what = f"A sale took {-one.balance_after} more than the balance or the credit limit had left"
                yield Finding(Code.CARD_OPERATION_WRONG, what, f"{where}, {key[1]}")
            if booking := card_bookings.booking_of(card, one):
                severity = self.grace.with_recovery().judge_severity(one.at)
                for finding in books.judge_booking([booking]):
                    yield replace(finding, severity=severity)
            elif not one.kind and (order is None or (order.head.settled and key not in _keys_of(order))):
                yield Finding(Code.CARD_OPERATION_WRONG, f"No order accounts for {one.amount}", f"{where}, {key[1]}")


def _keys_of(order: Order) -> set[tuple[UUID, str]]:
    return {(one.card_id, one.key) for one in effects.credits_of(order)}
