"""Promotions and lines of goods in the form for computing. `savings` makes them, and callers import them from there."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING, NamedTuple

from store_manager.services.text import normalization

if TYPE_CHECKING:
    from decimal import Decimal
    from fractions import Fraction

    from store_manager.models.shop import Promotion

Keys = frozenset[tuple[str, object]]


class Line(NamedTuple):
    """A line of goods. `unit_price` buys `price_per` units, which are pieces unless the line `is_weighed`."""

    keys: Keys
    quantity: int
    unit_price: Decimal
    price_per: int = 1
    is_weighed: bool = False
    is_pack: bool = False
    regular_price: Decimal | None = None
    """The price that a sale price has replaced. A customer group's percent starts from it."""


class Part(NamedTuple):
    """A number of pieces of the goods with one of these keys. Without keys, all goods match."""

    pieces: int
    keys: Keys


class Step(NamedTuple):
    """From this number of pieces on, tiers take the `rate` off, or else give each piece the `price`."""

    pieces: int
    rate: Fraction
    price: Decimal | None


@dataclass(frozen=True)
class Offer:
    """A promotion in the form for computing. Only a group has several `parts`. Offers that save alike are equal."""

    promotion: Promotion = field(compare=False)
    kind: str
    parts: tuple[Part, ...]
    rate: Fraction
    amount: Decimal | None
    price: Decimal | None
    minimum: Decimal
    discounted: int
    exclusion_group: str | None
    kit_pieces: int
    """0 unless it is a kit."""
    steps: tuple[Step, ...]
    customer_groups: frozenset[str] = field(compare=False)

    def is_for(self, customer_group: str | None) -> bool:
        """Tell whether a customer of this group gets it. Without groups, everybody does."""
        if not self.customer_groups:
            return True
        return customer_group is not None and normalization.normalize_category(customer_group) in self.customer_groups
