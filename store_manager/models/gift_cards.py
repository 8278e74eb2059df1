"""Gift cards and store credit. A card's balance and its operations share a partition, so that one LWT changes both."""

from __future__ import annotations

from cassandra.cqlengine import columns

from store_manager.models.base import StoreModel
from store_manager.models.exposure import hidden, shown, staff_name

HEAD = ""
"""The `operation` of the row that has the balance."""


class GiftCard(StoreModel):
    """The balance of a card. Serves: read by id. Owned by LWT on `version`.

    Partition size: 1 row for the balance, and one for each use of the card.
    """

    __table_name__ = "gift_cards"
    __written_by__ = "store_manager.services.money.gift_cards"

    card_id = shown(columns.UUID(partition_key=True), "The card's id")
    operation = hidden(columns.Text(primary_key=True))
    balance = shown(columns.Decimal(), "What is left to spend", example="25.00")
    last4 = shown(columns.Text(), "The end of the card's code; null for store credit", example="M2XD")
    version = hidden(columns.BigInt())


class CardOperation(StoreModel):
    """A credit or debit of a card. Serves: do each operation once, list a card's history. Never deleted."""

    __table_name__ = "gift_cards"
    __written_by__ = "store_manager.services.money.gift_cards"

    card_id = hidden(columns.UUID(partition_key=True))
    operation = hidden(columns.Text(primary_key=True))
    at = shown(columns.DateTime(), "When it happened, UTC")
    amount = shown(columns.Decimal(), "What was added to the balance; negative for a debit", example="-5.00")
    order_id = shown(columns.UUID(), "The order; null for a payout")
    made_by = staff_name(columns.Text(), "Who did it; null if the request needed no key")
    undone = hidden(columns.Boolean())
    """True for a debit that does not count. It was reversed, or this row keeps it from being applied late."""
    payout = hidden(columns.Text())
    """For a payout, the refund to book, as JSON (`store_manager.models.order_money.Entry`)."""
