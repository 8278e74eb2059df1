"""Gift cards that an offline sale loads without having taken the money.

Invariant: what can be spent was paid, or a manager has reviewed the sale. The write that decides the sale stores the
unpaid part of each load as a flag. The card holds that part back until a review releases it or a manager voids it.
"""

from __future__ import annotations

from decimal import Decimal
from typing import TYPE_CHECKING

from store_manager.models.order_money import Flag, FlagKind
from store_manager.money import ZERO
from store_manager.services.money import gift_cards, methods
from store_manager.services.shop import shop

if TYPE_CHECKING:
    from collections.abc import Sequence

    from store_manager.models.order_money import Entry
    from store_manager.models.orders import Order


def list_flags(order: Order, payments: Sequence[Entry]) -> list[Flag]:
    """Return a flag for each load that these payments leave unpaid. They pay for the goods first."""
    loads = [line for line in order.present_lines if line.pricing.card_id]
    taken = sum((one.collected for one in payments if _counts(order, one)), ZERO)
    unpaid = order.head.order_total - taken
    if not loads or unpaid <= _most_rounding(payments):
        return []
    flags = []
    for line in loads:
        if held := min(unpaid, line.payable):
            flags.append(Flag(FlagKind.UNPAID_LOAD, line.row.line, str(line.payable), str(line.payable - held)))
            unpaid -= held
    return flags


def _counts(order: Order, payment: Entry) -> bool:
    if not methods.key(payment.method):
        return all(flag.kind != FlagKind.NO_METHOD for flag in order.terms.flags)
    return payment.card_id is not None or not methods.claims_card(payment.method)


def _most_rounding(payments: Sequence[Entry]) -> Decimal:
    is_cash = any(methods.is_cash(one.method) and one.collected for one in payments)
    return (shop.current().cash_step or ZERO) / 2 if is_cash else ZERO


def held_of(order: Order, line: int) -> Decimal:
    """Return the part of a line's load that was not paid."""
    flags = (one for one in order.terms.flags if (one.kind, one.line) == (FlagKind.UNPAID_LOAD, line))
    return sum((Decimal(one.expected or 0) - Decimal(one.actual or 0) for one in flags), ZERO)


def read_still_held(order: Order) -> Decimal:
    """Return what a review would release: the unpaid parts of the loads, less what was voided."""
    loads = [line for line in order.present_lines if held_of(order, line.row.line)]
    unpaid = sum((held_of(order, line.row.line) for line in loads), ZERO)
    card_ids = {line.pricing.card_id for line in loads if line.pricing.card_id}
    operations = (one for card_id in card_ids for one in gift_cards.history(card_id))
    changes = (one.held or ZERO for one in operations if one.order_id == order.head.order_id)
    return unpaid + sum((change for change in changes if change < 0), ZERO)
