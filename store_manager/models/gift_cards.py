"""Gift cards, store credit, points and accounts. One LWT changes a card's balance and operations, in one partition."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cassandra.cqlengine import columns

from store_manager.models.base import StoreModel
from store_manager.models.exposure import hidden, shown, staff_name
from store_manager.money import ZERO

if TYPE_CHECKING:
    from decimal import Decimal

HEAD = ""
"""The `operation` of the row that has the balance."""

GIFT_CARD, STORE_CREDIT, POINTS, ACCOUNT = KINDS = "GIFT_CARD", "STORE_CREDIT", "STORE_POINTS", "STORE_ACCOUNT"
"""The kinds of cards."""

UNVERIFIED = "UNVERIFIED_"
"""Begins the method of an entry that names a kind of card, although no card of the store was debited."""

OPENING, VOID, NEW_CODE = "OPENING", "VOID", "NEW_CODE"
"""The kinds of operations that neither an order nor a payout makes."""

LIMIT, DEBT_PAYMENT, WRITE_OFF = "LIMIT", "PAYMENT", "WRITE_OFF"
"""The kinds of operations that only an account has."""


class GiftCard(StoreModel):
    """The balance of a card. Serves: read by id. Owned by LWT on `version`.

    Partition size: 1 row for the balance, and one for each use of the card.
    """

    __table_name__ = "gift_cards"
    __written_by__ = "store_manager.services.money.gift_cards"

    card_id = shown(columns.UUID(partition_key=True), "The card's id")
    operation = hidden(columns.Text(primary_key=True))
    balance = shown(columns.Decimal(), "What is left to spend", example="25.00")
    last4 = shown(columns.Text(), "The end of the card's code; null for store credit and a short code", example="M2XD")
    version = hidden(columns.BigInt())
    held = hidden(columns.Decimal())
    """What offline sales have loaded without payment. It is not in `balance`, and waits for a manager.

    On a card of points it is negative: the value of the points that were taken back after they were spent.
    On an account it is minus the limit.
    """
    holds_points = hidden(columns.Boolean())
    """True if the balance is the value of a customer's loyalty points. The first credit writes it."""
    account_of = hidden(columns.UUID())
    """The customer, if the card is an account. Its balance is the credit that is left."""
    due_days = hidden(columns.Integer())
    code_id = hidden(columns.UUID())
    """The digest of the card's code, once that was replaced. Until then, the digest is `card_id`."""
    leads_to = hidden(columns.UUID())
    """Set if this row is no card, but only leads from a new code to the card that got it."""
    imported_code_id = hidden(columns.UUID())
    """The digest of the code with which the card was imported, in which O and 0 still differ."""

    @property
    def is_gift_card(self) -> bool:
        """Whether the card has a code. Store credit has none."""
        return bool(self.last4 or self.imported_code_id)

    @property
    def kind(self) -> str:
        """GIFT_CARD, STORE_CREDIT, POINTS or ACCOUNT."""
        if self.account_of:
            return ACCOUNT
        if self.holds_points:
            return POINTS
        return GIFT_CARD if self.is_gift_card else STORE_CREDIT

    @property
    def needs_new_code(self) -> bool:
        """Whether the card was imported with a code that can be guessed, and still has that code."""
        return self.is_gift_card and not self.last4

    @property
    def owed(self) -> Decimal:
        """What the journal owes for this card."""
        owed: Decimal = self.balance + (self.held or ZERO)
        return owed

    @property
    def limit(self) -> Decimal:
        """The most that the customer of an account may owe."""
        return ZERO - (self.held or ZERO)

    @property
    def debt(self) -> Decimal:
        """What the customer of an account owes. It is negative if a sale was paid and then refunded."""
        return ZERO - self.owed


class CardOperation(StoreModel):
    """A credit or debit of a card. Serves: do each operation once, list a card's history. Never deleted."""

    __table_name__ = "gift_cards"
    __written_by__ = "store_manager.services.money.gift_cards"

    card_id = hidden(columns.UUID(partition_key=True))
    operation = hidden(columns.Text(primary_key=True))
    at = shown(columns.DateTime(), "When it happened, UTC")
    amount = shown(columns.Decimal(), "What was added to the balance; negative for a debit", example="-5.00")
    order_id = shown(columns.UUID(), "The order, if one has caused it")
    made_by = staff_name(columns.Text(), "Who did it; null if the request needed no key")
    balance_after = hidden(columns.Decimal())
    """The balance that the operation left, for its receipt."""
    undone = hidden(columns.Boolean())
    """True for a debit that does not count. It was reversed, or this row keeps it from being applied late."""
    payout = hidden(columns.Text())
    """For a payout or the payment of a debt, the entry to book, as JSON (`store_manager.models.order_money.Entry`)."""
    kind = hidden(columns.Text())
    held = hidden(columns.Decimal())
    """What was added to the card's `held`; negative when a review or a void ended the hold."""
    note = shown(columns.Text(), "Why the money was voided", example="Sold by mistake")
    import_id = hidden(columns.UUID())
    """The import that brought in an opening balance, or whose undo took it off."""
    location = hidden(columns.Text())
    """For the void of an unpaid load, the location of its sale; null for the main one."""
    due_days = hidden(columns.Integer())
    """On an account, the days to pay that held for this operation."""

    @property
    def owed(self) -> Decimal:
        """What the operation added to the money that the journal owes."""
        owed: Decimal = self.amount + (self.held or ZERO)
        return owed
