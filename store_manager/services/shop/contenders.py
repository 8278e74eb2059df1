"""What each offer could take off each line of a basket. The till has the same in `contenders.js`.

Amounts are whole minor units. An *exact* amount is not rounded yet: it is in minor units times `HUNDRED_PERCENT`.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from fractions import Fraction
from typing import TYPE_CHECKING, NamedTuple

from store_manager.models.shop import EACH, GROUP, SPEND, TIERS

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping, Sequence
    from decimal import Decimal

    from store_manager.services.shop.offer_forms import Keys, Line, Offer

HUNDRED_PERCENT = 10**12

MAX_STEPS = 20_000
"""The steps of the search for one basket. A step is about the work of trying one piece in one group."""


@dataclass
class Budget:
    """The steps that a search has left. The till counts them alike, so both give up on the same baskets.

    `check_time` may raise to end the pricing.
    """

    check_time: Callable[[], object] = lambda: None
    left: int = MAX_STEPS
    is_exact: bool = True

    def count(self, steps: int) -> None:
        """Count work that is done in any case."""
        self.check_time()
        self.left -= steps

    def allows(self, steps: int) -> bool:
        """Tell whether these steps are left, and count them if so. After a refusal the result is not exact."""
        if steps > self.left:
            self.is_exact = False
            return False
        self.count(steps)
        return True


def divide(top: int, bottom: int) -> int:
    """Divide, and round half up."""
    return (2 * top + bottom) // (2 * bottom)


@dataclass(eq=False, slots=True)
class Row:
    """A line of goods. A weighed line is one unit at the price of the line."""

    number: int
    line: Line
    product: tuple[str, object]
    is_piece: bool
    units: int
    price: int
    regular_price: int
    index: int = 0


class Slot(NamedTuple):
    """A part of a group: so many `pieces` of these rows, of which the cheapest are `reduced`."""

    pieces: int
    reduced: int
    rows: list[Row]


@dataclass(eq=False, slots=True)
class Contender:
    """An offer that could save something on its `rows`. A set of contenders is the sum of their `bit`.

    `values` has the exact saving on a unit of each row of the basket. For a group, that is only an upper bound.
    A group with a set `price` reduces all its pieces by a `rate` of 100%, and then charges that price.
    """

    offer: Offer
    rows: list[Row]
    values: list[int]
    rate: int = 0
    amount: int | None = None
    price: int | None = None
    minimum: int = 0
    slots: list[Slot] = field(default_factory=list)
    bit: int = 0

    def save_on_spent(self, spent: int) -> int:
        """Return what a `spend` takes off goods that cost so much."""
        if spent < self.minimum:
            return 0
        return divide(spent * self.rate, HUNDRED_PERCENT) if self.amount is None else min(self.amount, spent)


def _rate_of(share: Fraction) -> int:
    return share.numerator * HUNDRED_PERCENT // share.denominator


class Goods:
    """The rows of a basket: the dearest first, and then by their product's id. So the order of lines never counts."""

    def __init__(self, lines: Mapping[int, Line], places: int) -> None:
        self._places = places
        self.rows = [self._row_of(number, line) for number, line in lines.items()]
        self.rows.sort(key=lambda row: (-row.price, row.product, row.line.quantity, row.number))
        self._by_key: dict[tuple[str, object], list[int]] = {}
        for index, row in enumerate(self.rows):
            row.index = index
            for key in row.line.keys:
                self._by_key.setdefault(key, []).append(index)

    def list_contenders(self, offers: Sequence[Offer], budget: Budget) -> list[Contender]:
        """Return the offers that could save something, by their id."""
        weigh = {EACH: self._weigh_each, TIERS: self._weigh_tiers, GROUP: self._weigh_group, SPEND: self._weigh_spend}
        contenders: list[Contender] = []
        for offer in offers:
            covered = [self._match(part.keys) for part in offer.parts]
            if all(covered) and (contender := weigh[offer.kind](offer, covered)):
                budget.count(sum(map(len, covered)) // 3)
                contenders.append(contender)
        contenders.sort(key=lambda contender: contender.offer.promotion.promotion_id)
        for place, contender in enumerate(contenders):
            contender.bit = 1 << place
        return contenders

    def _minor(self, amount: Decimal) -> int:
        return int(amount.scaleb(self._places))

    def _row_of(self, number: int, line: Line) -> Row:
        product = next(key for key in line.keys if key[0] == "product")
        price = self._minor(line.unit_price)
        regular = max(price, self._minor(line.regular_price)) if line.regular_price else price
        if line.is_weighed or line.price_per != 1:
            total, regular_total = (divide(one * line.quantity, line.price_per) for one in (price, regular))
            return Row(number, line, product, is_piece=False, units=1, price=total, regular_price=regular_total)
        return Row(number, line, product, is_piece=True, units=line.quantity, price=price, regular_price=regular)

    def _match(self, keys: Keys) -> list[Row]:
        if not keys:
            return self.rows
        indexes = {index for key in self._by_key.keys() & keys for index in self._by_key[key]}
        return [self.rows[index] for index in sorted(indexes)]

    def _weigh_each(self, offer: Offer, covered: list[list[Row]]) -> Contender | None:
        """Take a percent off all goods, or an amount off pieces and off the weighed goods that the offer names."""
        rate = _rate_of(offer.rate)
        amount = None if offer.amount is None else self._minor(offer.amount)
        values = [0] * len(self.rows)
        for row in covered[0]:
            if amount is None:
                values[row.index] = row.price * rate
            elif row.is_piece or row.product in offer.parts[0].keys:
                values[row.index] = min(_for_unit(amount, row), row.price) * HUNDRED_PERCENT
        return Contender(offer, covered[0], values) if any(values) else None

    def _weigh_tiers(self, offer: Offer, covered: list[list[Row]]) -> Contender | None:
        """Give each row its best step. A customer group's percent starts from the regular price.

        Only goods that the offer names get a price if they are packs, and more than a percent from 1 if weighed.
        """
        named = offer.parts[0].keys
        counted = _count_for_steps(covered[0], named)
        reached = [step for step in offer.steps if step.pieces <= max(counted, 1)]
        first_rate = max((_rate_of(step.rate) for step in reached if step.pieces == 1), default=0)
        best_rate = max((_rate_of(step.rate) for step in reached), default=0)
        price = min((self._minor(step.price) for step in reached if step.price is not None), default=None)
        values = [0] * len(self.rows)
        for row in covered[0] if reached else ():
            rate = best_rate if row.is_piece or row.product in named else first_rate
            start = row.regular_price if offer.customer_groups else row.price
            cost = start * (HUNDRED_PERCENT - rate)
            if price is not None and _takes_price(row, named):
                cost = min(cost, _for_unit(price, row) * HUNDRED_PERCENT)
            values[row.index] = max(row.price * HUNDRED_PERCENT - cost, 0)
        return Contender(offer, covered[0], values) if any(values) else None

    def _weigh_group(self, offer: Offer, covered: list[list[Row]]) -> Contender | None:
        slots = _list_slots(offer, covered)
        if any(sum([row.units for row in slot.rows]) < slot.pieces for slot in slots):
            return None
        price = None if offer.price is None else self._minor(offer.price)
        rate = _rate_of(offer.rate) if price is None else HUNDRED_PERCENT
        charged = (price or 0) * HUNDRED_PERCENT // sum(slot.pieces for slot in slots)
        values = [0] * len(self.rows)
        for slot in slots:
            mean_rate = (rate * slot.reduced + slot.pieces - 1) // slot.pieces
            for row in slot.rows:
                if (value := row.price * mean_rate - charged) > values[row.index]:
                    values[row.index] = value
        rows = slots[0].rows if len(slots) == 1 else list(dict.fromkeys([row for slot in slots for row in slot.rows]))
        return Contender(offer, rows, values, rate, price=price, slots=slots) if any(values) else None

    def _weigh_spend(self, offer: Offer, covered: list[list[Row]]) -> Contender | None:
        amount = None if offer.amount is None else self._minor(offer.amount)
        contender = Contender(offer, covered[0], [], _rate_of(offer.rate), amount, minimum=self._minor(offer.minimum))
        return contender if contender.save_on_spent(sum_prices(covered[0])) else None


def sum_prices(rows: Sequence[Row]) -> int:
    """Return what these rows cost without any offer."""
    return sum([row.price * row.units for row in rows])


def _for_unit(amount: int, row: Row) -> int:
    """Return what an amount per piece, or per unit of the price, makes for one unit of a row."""
    return amount if row.is_piece else divide(amount * row.line.quantity, row.line.price_per)


def _takes_price(row: Row, named: Keys) -> bool:
    return (row.is_piece and not row.line.is_pack) or row.product in named


def _count_for_steps(rows: list[Row], named: Keys) -> int:
    """Count all pieces, and the weighed goods that are named, in the unit of their price."""
    pieces = sum([row.units for row in rows if row.is_piece])
    weighed = [row.line for row in rows if not row.is_piece and row.product in named]
    return pieces + int(sum(Fraction(line.quantity, line.price_per) for line in weighed))


def _list_slots(offer: Offer, covered: list[list[Row]]) -> list[Slot]:
    """Return the parts of a group. Neighbours that take the same rows become one."""
    slots: list[Slot] = []
    paid = sum(part.pieces for part in offer.parts) - offer.discounted if offer.price is None else 0
    for part, matching in zip(offer.parts, covered, strict=True):
        rows = [row for row in matching if row.is_piece]
        if offer.price is not None:
            rows = [row for row in rows if not row.line.is_pack or row.product in part.keys]
        slot = Slot(part.pieces, max(part.pieces - paid, 0), rows)
        paid = max(paid - part.pieces, 0)
        if slots and slots[-1].rows == rows:
            former = slots.pop()
            slot = Slot(former.pieces + slot.pieces, former.reduced + slot.reduced, rows)
        slots.append(slot)
    return slots
