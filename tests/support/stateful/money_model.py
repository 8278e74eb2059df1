"""A witness at the counter, who notes what each person hands over and gets back. It knows no code of the store.

Every figure is a sum of these notes. An amount is positive if the person hands it to the shop.
"""

from collections import Counter
from dataclasses import dataclass, field
from datetime import date
from decimal import Decimal
from typing import NamedTuple

MONEY = CASH, CARD = "CASH", "CARD"
GIFT_CARD, CREDIT, POINTS, PROMISE = "GIFT_CARD", "STORE_CREDIT", "STORE_POINTS", "STORE_ACCOUNT"
"""What people hand over in place of money. A promise to pay is given back when it is kept."""

LABELS = {"book": ("10.00", "2.00"), "vase": ("25.00", "5.00"), "bread": ("4.37", "0.00"), "fee": ("2.00", "0.40")}
"""The price without tax, and the tax, as they stand on the shelf."""

GOODS = ("book", "vase", "bread")

COIN = Decimal("0.05")


class Place(NamedTuple):
    """When and where something happens."""

    day: date
    location: str
    shift: int


class Note(NamedTuple):
    """A person hands over an amount of a thing: money, a balance, or the `price` or `tax` of goods."""

    place: Place
    person: str
    thing: str
    amount: Decimal
    is_other_side: bool = False
    """The balance that is bought, paid off or paid out, and so pays for no goods."""


@dataclass
class Purchase:
    """Goods that a person has asked for at a place. They are the person's once they `are_paid`."""

    order_id: str
    person: str
    place: Place
    goods: Counter
    are_paid: bool = False
    paid_in: Decimal = Decimal(0)
    """What the person has handed over for it, less what came back."""
    details: dict = field(default_factory=dict)
    """What the staff remember of it."""


def price_of(goods):
    return sum(count * Decimal(LABELS[name][0]) for name, count in goods.items())


def total_of(goods):
    return sum(count * sum(map(Decimal, LABELS[name])) for name, count in goods.items())


class Witness:
    """Keeps the notes and the purchases. Its sums take a function that tells whether a place counts."""

    def __init__(self):
        self.notes, self.purchases = [], []

    def see(self, place, person, thing, amount, **more):
        self.notes.append(Note(place, person, thing, Decimal(amount), **more))

    def see_goods(self, place, person, goods, sign):
        """Note goods that a person gets, with `sign` -1, or gives back."""
        self.see(place, person, "price", sign * price_of(goods))
        self.see(place, person, "tax", sign * (total_of(goods) - price_of(goods)))

    def sum(self, counts, *things, person=None):
        notes = (note for note in self.notes if counts(note.place) and person in (None, note.person))
        return sum(note.amount for note in notes if note.thing in things)

    def sum_given_back(self, counts, *things):
        notes = (note for note in self.notes if counts(note.place) and not note.is_other_side)
        return -sum(note.amount for note in notes if note.thing in things and note.amount < 0)

    def list_kept(self, counts, *, are_paid=True):
        """Return the purchases that were asked for at these places, and of which something is left."""
        return [one for one in self.purchases if counts(one.place) and one.are_paid == are_paid and +one.goods]
