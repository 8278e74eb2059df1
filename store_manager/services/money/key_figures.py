"""What takings, refunds and revenue are. Every report, shift and closing takes them from here.

| Figure | Is | Is not |
|---|---|---|
| takings | the money that came in, less `refunds` | what a gift card, store credit, points or an account paid |
| refunds | the money that went back to customers | what went onto such a balance, or the payment of a debt |
| revenue | what paid orders sold, less returns | taxes, gift cards sold, deposits and unpaid orders |

Takings and refunds include taxes. A gift card of 50.00 is takings when it is sold, and revenue when it is spent.
A sale on account is revenue at once, and takings when the customer pays the debt.
"""

from __future__ import annotations

from dataclasses import dataclass
from itertools import groupby
from typing import TYPE_CHECKING

from store_manager.models.journal import Figure
from store_manager.models.orders import OrderStatus
from store_manager.money import ZERO
from store_manager.services.money import methods

if TYPE_CHECKING:
    from decimal import Decimal

    from store_manager.models.journal import Figures
    from store_manager.models.orders import Order


@dataclass(frozen=True)
class MethodSum:
    """What was paid by one method, which is None where the payments named none."""

    method: str | None
    payments: int
    paid: Decimal
    refunded: Decimal

    @property
    def total(self) -> Decimal:
        """What is left. It is negative if more was paid back than paid."""
        return self.paid - self.refunded

    @property
    def is_money(self) -> bool:
        """Whether money changed hands, and not only a customer's balance."""
        return not methods.claims_card(self.method)


def by_method(figures: Figures) -> list[MethodSum]:
    """Return the sums of each method. A method that was spelled in several ways is shown in capitals."""
    kinds = (Figure.PAYMENTS, Figure.PAID, Figure.REFUNDED)
    found = []
    for key, group in groupby(sorted(figures.names(*kinds), key=methods.key), key=methods.key):
        spellings = list(group)
        payments, paid, refunded = (sum((figures.of(kind, one) for one in spellings), ZERO) for kind in kinds)
        found.append(MethodSum((spellings[0] if len(spellings) == 1 else key) or None, int(payments), paid, refunded))
    return found


def takings_of(figures: Figures) -> Decimal:
    """Return the money that came in, less the refunds."""
    return sum((one.total for one in by_method(figures) if one.is_money), ZERO)


def refunds_of(figures: Figures) -> Decimal:
    """Return the money that went back to customers."""
    return sum((one.refunded for one in by_method(figures) if one.is_money), ZERO)


def revenue_of(figures: Figures) -> Decimal:
    """Return the sales less the returns, without taxes."""
    return figures.of(Figure.SALES) - figures.of(Figure.RETURNS)


def is_revenue(order: Order) -> bool:
    """Tell whether an order counts in the sales reports: nothing is due, and it is not cancelled."""
    return order.head.status in (OrderStatus.PAID, OrderStatus.FULFILLED)


def is_unpaid(order: Order) -> bool:
    """Tell whether an order will be revenue once it is paid. A deposit does not change that."""
    return bool(order.head.status == OrderStatus.CONFIRMED)
