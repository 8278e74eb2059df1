"""The model of the stock's books: an accountant who hears what the staff tell the store, and knows no code of it.

It predicts the accountant's page of one product, by these rules:

1. Goods come in at their cost, and leave at the average.
2. Without a cost, they come at the average, else at the product's cost.
3. A cost that becomes known later corrects the sales that it concerns.
4. Goods sold ahead are a liability. A delivery clears it. A count turns it into a count difference.
5. Counts, corrections and revaluations until the last day of set-up are initial stock, if they are booked at most 7
   days after it. So are a stock's first value, and a count that is its first movement.
6. Later differences are losses, surpluses or revaluations. Damage and declared losses are always losses.
7. An undo or a late cost counts as the movement that it corrects. It is dated when it is booked.

While one cost is known, every figure is exact. These bounds stand for an exact figure:

- With several costs, a unit counts between the lowest and the highest in whole cents, give or take a cent for each
  movement. Revenue, purchases, an empty shelf and revaluations that nobody made stay exact.
- Units that moved before their location knew a cost count between zero and the cost. Sales and initial stock are exact
  again with the next delivery, or with the product's first cost. Losses, surpluses and transfers keep the bound, and so
  does their share of the first value.
- If only an open purchase order names a cost, units count between zero and that cost.
- After the last day of set-up has moved, a revaluation may include the units that were sent away before it.
- Margins keep the day that was set at a revaluation. If a later day reads it otherwise, only the audit judges them.
- Without a last day of set-up, what follows a location's first movement and precedes its first delivery is either
  initial stock or a difference. Their sum is exact. This includes a first count after a corrected arrival.
- Once a count or a correction has found a difference, only surpluses less losses are exact, not each of them.
- Units that an older till has announced may be in both the closing stock and the liability, until a count. The
  difference of the two is exact.
"""

from collections import defaultdict
from dataclasses import dataclass, field
from datetime import date, datetime, timedelta
from decimal import Decimal
from enum import Enum, auto

CENT = Decimal("0.01")
NEVER = datetime.max  # noqa: DTZ901 - naive UTC, as all times here
GAINS = "surpluses less losses"


@dataclass(frozen=True)
class Between:
    """An amount that lies between two bounds. It is exact if they are equal."""

    low: Decimal = Decimal(0)
    high: Decimal = Decimal(0)

    @classmethod
    def of(cls, *amounts: Decimal | int) -> "Between":
        return cls(Decimal(min(amounts)), Decimal(max(amounts)))

    def __add__(self, other: "Between") -> "Between":
        return Between(self.low + other.low, self.high + other.high)

    def __sub__(self, other: "Between") -> "Between":
        return self + other * -1

    def __mul__(self, factor: int) -> "Between":
        return Between.of(self.low * factor, self.high * factor)

    def __contains__(self, amount: Decimal) -> bool:
        return self.low <= amount <= self.high

    def __str__(self) -> str:
        return f"{self.low:.2f}" if self.low == self.high else f"{self.low:.2f} to {self.high:.2f}"

    def or_nothing(self) -> "Between":
        return Between.of(self.low, self.high, 0)


class Kind(Enum):
    """What the staff can tell. Units that leave are negative."""

    DELIVERY = auto()
    SALE = auto()  # also a handover, and a return that is restocked
    PAYMENT = auto()  # revenue, or a refund
    COUNT = auto()  # its units are those on the shelf
    CORRECTION = auto()
    WRITE_OFF = auto()
    REVALUATION = auto()  # its units are those that it has valued
    DISPATCH = auto()
    ARRIVAL = auto()
    ANNOUNCEMENT = auto()  # an older till books units that it is about to sell ahead


@dataclass(eq=False)
class Event:
    """One thing that the store was told. `at` is when it happened, which may be before `told_at`."""

    kind: Kind
    location: str
    at: datetime
    told_at: datetime
    units: int = 0
    revenue: Decimal = Decimal(0)
    costs: dict[datetime, Decimal] = field(default_factory=dict)
    """Each unit cost that was named for it, by the time from which it holds."""
    dispatch: "Event | None" = None
    undone_at: datetime = NEVER
    is_ordered: bool = False
    """Whether it is the arrival of a purchase order, which is open again once that is undone."""

    def cost_at(self, moment: datetime) -> Decimal | None:
        named = [cost for since, cost in self.costs.items() if since <= moment]
        return named[-1] if named else None

    def costs_since(self, moment: datetime) -> list[Decimal]:
        """Return the costs that have held at this moment or later."""
        later = [cost for since, cost in self.costs.items() if since > moment]
        held = [self.cost_at(moment), *later] if self.undone_at > moment else []
        return [cost for cost in held if cost is not None]


class Accountant:
    """Keeps what the store was told about one product, in the order of the telling."""

    def __init__(self) -> None:
        self.events: list[Event] = []
        self.product_costs: dict[datetime, Decimal] = {}
        self.set_up_until: dict[str, date | None] = {}
        self.has_moved_a_day = False
        self.has_reread_a_revaluation = False

    def hear(self, event: Event) -> Event:
        self.events.append(event)
        return event

    def hear_last_day_of_set_up(self, location: str, day: date | None) -> None:
        former_day = self.set_up_until.get(location)
        for event in self.events:
            if event.kind is Kind.REVALUATION and event.location == location:
                was_within, is_within = (event.at.date() <= (last or date.min) for last in (former_day, day))
                self.has_reread_a_revaluation |= was_within != is_within
        self.has_moved_a_day |= location in self.set_up_until
        self.set_up_until[location] = day

    def expect(self, locations: tuple[str, ...], until: datetime) -> dict[str, Between]:
        """Return the page of these locations together, from the beginning until a moment."""
        page: dict[str, Between] = defaultdict(Between)
        for location in locations:
            for line, amount in Books(self, location, until).close().items():
                page[line] += amount
        return page


class Books:
    """The books of one location until a moment."""

    def __init__(self, accountant: Accountant, location: str, until: datetime) -> None:
        self.accountant = accountant
        self.location = location
        self.until = until
        self.standing = [event for event in accountant.events if event.at <= until < event.undone_at]
        self.told = [event for event in self.standing if event.location == location]
        named = [cost for event in accountant.events for cost in event.costs_since(until)]
        ordered = [cost for event in accountant.events if event.is_ordered for cost in event.costs.values()]
        costs = [*named, *accountant.product_costs.values()] or ordered or [Decimal(0)]
        self.cost = Between(min(costs).quantize(CENT, "ROUND_FLOOR"), max(costs).quantize(CENT, "ROUND_CEILING"))
        self.lines: dict[str, Between] = defaultdict(Between)
        self.on_hand = self.sold_ahead = 0
        self.was_supplied = self.has_differences = False

    def close(self) -> dict[str, Between]:
        """Book each event, and return the lines of the page."""
        for event in sorted(self.told, key=lambda event: event.at):
            self.BOOKINGS[event.kind](self, event)
        lines = self.lines
        lines["closing_stock"] += self.worth(self.on_hand, is_sure=self.is_settled)
        lines["sold_ahead"] += self.worth(self.sold_ahead, is_sure=self.is_settled)
        lines["result"] = lines["revenue"] - lines["cost_of_sales"] + lines[GAINS] + lines["revaluations"]
        lines["surpluses"] = Between(Decimal("-Infinity"), Decimal("Infinity")) if self.has_differences else Between()
        exact_if_absent = ("opening_stock", "initial_stock", "purchases", "supplier_returns", "transfers")
        return dict.fromkeys(exact_if_absent, Between()) | lines

    # What units are worth

    def brings_a_cost(self, event: Event) -> bool:
        if event.dispatch:
            return self.had_a_cost(event.dispatch)
        return event.kind in (Kind.DELIVERY, Kind.REVALUATION)

    def had_a_cost(self, event: Event) -> bool:
        """Tell whether the event's location knew a cost when it happened."""
        if any(since <= event.at for since in self.accountant.product_costs):
            return True
        earlier = [other for other in self.standing if other.location == event.location and other.at < event.at]
        return any(self.brings_a_cost(other) for other in earlier)

    @property
    def is_settled(self) -> bool:
        """Whether all units have a cost, because goods or the product have brought one."""
        has_product_cost = any(since <= self.until for since in self.accountant.product_costs)
        return has_product_cost or any(self.brings_a_cost(event) for event in self.told)

    def worth(self, units: int, *, is_sure: bool) -> Between:
        """Return the value of some units. Unless their cost `is_sure`, they may have none."""
        value = self.cost * units
        if units and self.cost.low != self.cost.high:
            value += Between(-CENT, CENT) * len(self.told)
        return value if is_sure else value.or_nothing()

    def book_outside_sales(self, line: str, units: int, *, had_a_cost: bool) -> None:
        """Book units that no later cost has to correct. What they lack is in the stock's first value."""
        value = self.worth(units, is_sure=had_a_cost)
        self.lines[line] += value
        if not had_a_cost:
            self.lines["initial_stock"] += value

    # Bookings

    def move(self, units: int) -> None:
        """Units that come clear the liability first, and units that are lacking add to it."""
        cleared = min(units, self.sold_ahead) if units > 0 else min(self.on_hand + units, 0)
        self.sold_ahead -= cleared
        self.on_hand += units - cleared

    def book_delivery(self, event: Event) -> None:
        cost = event.cost_at(self.until)
        paid = self.cost * event.units if cost is None else Between.of(_round(cost * event.units))
        self.lines["purchases"] += paid
        self.move(event.units)
        self.was_supplied = True

    def book_sale(self, event: Event) -> None:
        self.lines["cost_of_sales"] -= self.worth(event.units, is_sure=self.is_settled)
        self.move(event.units)

    def book_payment(self, event: Event) -> None:
        self.lines["revenue"] += Between.of(event.revenue)

    def book_count(self, event: Event) -> None:
        self.book_difference(event, event.units - self.on_hand + self.sold_ahead)
        self.on_hand = event.units
        self.sold_ahead = 0

    def book_correction(self, event: Event) -> None:
        self.book_difference(event, event.units)
        self.move(event.units)

    def book_difference(self, event: Event, units: int) -> None:
        is_owned = self.is_owned(event)
        if is_owned:
            self.lines["initial_stock"] += self.worth(units, is_sure=self.is_settled)
        elif is_owned is None:
            self.lines["initial_stock"] += self.worth(units, is_sure=False)
            self.lines[GAINS] += self.worth(units, is_sure=False)
        else:
            self.book_outside_sales(GAINS, units, had_a_cost=self.had_a_cost(event))
        self.has_differences |= bool(units) and not is_owned

    def is_owned(self, event: Event) -> bool | None:
        """Tell whether an event states what the shop already owned. None means that nobody has said so."""
        earlier = self.told[: self.told.index(event)]
        is_first = not any(other.units for other in earlier)
        last_day = self.accountant.set_up_until.get(self.location)
        if is_first and event.kind is Kind.COUNT:
            return True if last_day or not self.follows_an_arrival(event) else None
        if last_day:
            return event.at.date() <= last_day and event.told_at.date() <= last_day + timedelta(days=7)
        return False if self.was_supplied else None

    def follows_an_arrival(self, event: Event) -> bool:
        """Tell whether a purchase order had arrived here when an event was told, even if that was corrected."""
        earlier = self.accountant.events[: self.accountant.events.index(event)]
        return any(other.is_ordered and other.location == self.location for other in earlier)

    def book_write_off(self, event: Event) -> None:
        self.book_outside_sales(GAINS, event.units, had_a_cost=self.had_a_cost(event))
        self.move(event.units)

    def book_revaluation(self, event: Event) -> None:
        units = max(event.units, self.on_hand)
        if self.accountant.has_moved_a_day:
            units -= sum(other.units for other in self.told if other.kind is Kind.DISPATCH and other.at < event.at)
        change = (self.worth(units, is_sure=True) - self.worth(units, is_sure=True)).or_nothing()
        is_owned = self.is_owned(event)
        if is_owned is not False:
            self.lines["initial_stock"] += change
        if is_owned is not True:
            self.lines["revaluations"] += change

    def book_dispatch(self, event: Event) -> None:
        """Goods in transit belong to their source until they arrive."""
        has_arrived = any(other.dispatch is event for other in self.standing)
        had_a_cost = self.had_a_cost(event)
        if has_arrived:
            self.book_outside_sales("transfers", event.units, had_a_cost=had_a_cost)
        else:
            self.lines["closing_stock"] -= self.worth(event.units, is_sure=had_a_cost)
            self.lines["initial_stock"] += Between() if had_a_cost else self.worth(event.units, is_sure=False)
        self.move(event.units)

    def book_arrival(self, event: Event) -> None:
        self.book_outside_sales("transfers", event.units, had_a_cost=self.brings_a_cost(event))
        self.move(event.units)
        self.was_supplied = True

    def book_announcement(self, event: Event) -> None:
        """Announced units may be both on hand and owed, until the store hears of a count."""
        if not any(later.kind is Kind.COUNT for later in self.told[self.told.index(event) :]):
            for line in ("closing_stock", "sold_ahead"):
                self.lines[line] += self.worth(event.units, is_sure=False)

    BOOKINGS = {  # noqa: RUF012
        Kind.DELIVERY: book_delivery,
        Kind.SALE: book_sale,
        Kind.PAYMENT: book_payment,
        Kind.COUNT: book_count,
        Kind.CORRECTION: book_correction,
        Kind.WRITE_OFF: book_write_off,
        Kind.REVALUATION: book_revaluation,
        Kind.DISPATCH: book_dispatch,
        Kind.ARRIVAL: book_arrival,
        Kind.ANNOUNCEMENT: book_announcement,
    }


def _round(amount: Decimal) -> Decimal:
    return amount.quantize(CENT, "ROUND_HALF_UP")
