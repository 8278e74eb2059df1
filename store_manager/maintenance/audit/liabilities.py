"""Audit of what the shop owes: the journal's gift cards, store credit, points and receivables against the cards.

Totals of a store that is selling never agree for a moment, so each settled order is compared by itself. The other
checks show that the journal and the cards have exactly what orders, payouts, voids and imports imply. So the totals
agree if the orders do.
"""

from __future__ import annotations

from collections import defaultdict
from decimal import Decimal
from typing import TYPE_CHECKING

from store_manager.dao import gift_cards as card_rows
from store_manager.maintenance.audit.findings import Code, Finding, Severity
from store_manager.models.journal import Figures
from store_manager.models.order_money import EntryKind
from store_manager.services.money import gift_cards, methods
from store_manager.services.money.balance_kinds import KINDS
from store_manager.services.orders import effects
from store_manager.services.reports import card_balances

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping
    from uuid import UUID

    from store_manager.models.orders import Order
    from store_manager.services.money.bookings import Booking

MAX_NAMED = 10


def find_shortfall(order: Order, booked: list[Booking]) -> tuple[Decimal, ...]:
    """Return how much less the bookings of an order owe than its cards got: for each kind of card."""
    added = [
        ((card_rows.find(one.card_id) or gift_cards.empty_card(one.card_id)).kind, one)
        for one in effects.credits_of(order)
    ]
    return subtract_owed(added, booked)


def subtract_owed(added: Iterable[tuple[str | None, effects.Credit]], booked: list[Booking]) -> tuple[Decimal, ...]:
    """Return for each kind of card what these credits, each with its kind, add beyond what the bookings owe."""
    figures = Figures()
    for booking in booked:
        figures.add_all(booking.figures)
    on_cards = defaultdict[str | None, Decimal](Decimal)
    for kind, credit in added:
        on_cards[kind] += credit.amount + credit.held
    return tuple(on_cards[kind] - owed for kind, owed in zip(KINDS, card_balances.owed_by(figures), strict=True))


def is_from_before_the_upgrade(order: Order) -> bool:
    """Tell whether an older server may have booked a payment of this order that only names a card."""
    return any(
        KINDS[kind].debited_since.was_unfinished_at(order.terms.received_at or one.at)
        for one in order.entries
        if one.kind == EntryKind.PAYMENT and not one.card_id and (kind := methods.card_method(one.method))
    )


def describe(shortfalls: Mapping[UUID, tuple[Decimal, ...]], severity: Severity = Severity.WRONG) -> Finding:
    """Return one finding for these orders."""
    of_gift_cards, of_credit, of_points, of_accounts = map(sum, zip(*shortfalls.values(), strict=True))
    what = f"The cards hold more than the journal owes: {of_gift_cards} on gift cards, and {of_credit} as store credit"
    if of_points:
        what += f", and {of_points} as points"
    if of_accounts:
        what += f", and {of_accounts} on accounts"
    if severity is Severity.NOTE:
        what += ". Before the upgrade, a payment could name a card and debit none. Correct the method of such a payment"
    more = f" and {len(shortfalls) - MAX_NAMED} more" if len(shortfalls) > MAX_NAMED else ""
    named = ", ".join(map(str, sorted(shortfalls)[:MAX_NAMED]))
    return Finding(Code.CARDS_DIFFER, what, f"orders {named}{more}", severity)
