"""What a shop and its customers have agreed, and what then has to be true. It knows no status and no rule of the store.

A customer owes the agreed price of each unit that they have, or are still to get. A shelf has what was delivered to it,
less what customers have.
"""

from collections import Counter
from dataclasses import dataclass, field
from decimal import Decimal

TEA, POT, BLUE_POT, LAMP, FEE = "tea", "pot", "blue pot", "lamp", "fee"
GOODS = (TEA, POT, BLUE_POT, LAMP)
PRICES = {TEA: Decimal(13), POT: Decimal(29), BLUE_POT: Decimal(31), LAMP: Decimal(47), FEE: Decimal(7)}
"""With taxes, which leave a remainder. Two cuts of a tenth leave whole cents."""

CUT = Decimal("0.9")


@dataclass
class Deal:
    """What was agreed about one order. `details` are the fields that the order must show."""

    order_id: str
    details: dict
    promised: Counter
    taken: Counter = field(default_factory=Counter)
    rate: Decimal = Decimal(1)

    @property
    def location(self):
        return self.details["location"]

    @property
    def units(self):
        return self.promised + self.taken

    @property
    def owed(self):
        return self.price_of(self.units)

    def price_of(self, units):
        return sum(count * PRICES[name] * (1 if name == FEE else self.rate) for name, count in units.items())

    def hand_over(self, units):
        self.promised -= units
        self.taken += units


def expect_stock(delivered, deals, name, location):
    """Return the units of a product in the shop, and how many of them are not promised. Both may be negative."""
    here = [deal for deal in deals if deal.location == location]
    in_the_shop = delivered[name, location] - sum(deal.taken[name] for deal in here)
    return in_the_shop, in_the_shop - sum(deal.promised[name] for deal in here)
