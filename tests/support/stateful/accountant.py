"""The model of the stock's books: an accountant who hears what the staff tell the store, and knows no code of it.

It predicts the accountant's page of one product, as if everything had been booked in time and without mistakes:

1. A day has one cost for the chain: the average of the units on hand, the deliveries, and the returns of earlier sales.
2. Everything else moves at that cost. A revaluation sets the cost at the day's end.
3. Goods sold ahead are owed at the present cost. When that changes, so does the cost of sales.
4. Counts and corrections until the last day of set-up are initial stock, and so is a count before anything has come.
   All have the day of the first one, and come before that day's deliveries.
5. Later ones offset the losses of their day, and the rest is a surplus. Damage is always a loss.
6. The first cost is the latest that was named in time, or else the earliest that is known. A revaluation during the
   set-up only names it, unless the stock began with a purchase.

It rounds only what was paid. The page's transfers are what these lines leave unexplained.
"""

from collections import Counter, defaultdict
from dataclasses import dataclass, replace
from datetime import date, datetime
from enum import Enum, auto
from fractions import Fraction
from operator import attrgetter

from tests.support.stateful.amounts import rounded

LINES = (
    *("opening_stock", "initial_stock", "purchases", "supplier_returns", "revaluations", "losses", "surpluses"),
    *("revenue", "cost_of_sales", "closing_stock", "sold_ahead"),
)


class Kind(Enum):
    """What the staff can tell. Units that leave are negative."""

    DELIVERY = auto()
    SALE = auto()  # also a handover, and a return
    PAYMENT = auto()  # revenue, or a refund
    COUNT = auto()  # its units are those on the shelf
    CORRECTION = auto()
    LOSS = auto()
    DAMAGE = auto()
    REVALUATION = auto()
    DISPATCH = auto()
    ARRIVAL = auto()
    INITIAL_STOCK = auto()  # only the accountant says so


@dataclass(eq=False)
class Event:
    """One thing that the store was told, with the time at which it happened. Amounts are in cents."""

    kind: Kind
    location: str
    at: datetime
    units: int = 0
    revenue: int = 0
    cost: Fraction | None = None
    """Of one unit, as it was last corrected."""
    cause: Event | None = None
    """The sale of a return, or the dispatch of an arrival."""
    is_undone: bool = False

    @property
    def day(self) -> date:
        return self.at.date()

    @property
    def paid(self) -> int | None:
        return rounded(self.cost * self.units) if self.kind is Kind.DELIVERY and self.cost is not None else None


class Accountant:
    """Keeps what the store was told about one product. A location without a last day is still in set-up."""

    def __init__(self) -> None:
        self.events: list[Event] = []
        self.product_costs: dict[datetime, Fraction] = {}
        self.set_up_until: dict[str, date | None] = {}

    def hear(self, event: Event) -> Event:
        self.events.append(event)
        return event

    def expect(self, locations: tuple[str, ...], last_day: date) -> dict[str, Fraction]:
        """Return the page of these locations together, in cents, from the beginning until a day."""
        events = self._list_differences()
        first_cost, set_up_until = self._find_first_cost(events)
        bought_on = min((event.day for event in events if event.paid is not None), default=date.max)
        initial_days = [event.day for event in events if event.kind is Kind.INITIAL_STOCK and event.units]
        revalued_from = date.max if min(initial_days, default=date.max) <= bought_on else bought_on
        books = Books(first_cost)
        for day in sorted({event.day for event in events if event.day <= last_day}):
            of_day = [event for event in events if event.day == day]
            books.book_day(day, [event for event in of_day if event.kind is not Kind.REVALUATION])
            revaluations = [event for event in of_day if event.kind is Kind.REVALUATION]
            if revaluations and (day > set_up_until or day >= revalued_from):
                books.revalue(revaluations[-1].cost)
        books.close()
        return {line: sum(books.pages[location][line] for location in locations) for line in LINES}

    def _last_day_of_set_up(self, location: str) -> date:
        return self.set_up_until.get(location) or date.max

    def _list_differences(self) -> list[Event]:
        """Return the events that stand, oldest first. A count becomes initial stock, or a correction."""
        events, held, initial, supplied = [], Counter(), {}, set()
        for told in sorted((event for event in self.events if not event.is_undone), key=attrgetter("at")):
            event, location, is_count = replace(told), told.location, told.kind is Kind.COUNT
            if is_count:
                event.kind = Kind.CORRECTION
                event.units -= held[location]
            held[location] += event.units
            is_owned = event.day <= self._last_day_of_set_up(location) or (is_count and location not in supplied)
            if event.units > 0:
                supplied.add(location)
            if event.kind is not Kind.CORRECTION or not is_owned:
                events.append(event)
                continue
            if event.units < 0:
                beyond = min((initial[location].units if location in initial else 0) + event.units, 0)
            else:
                of_day = (
                    one for one in events if (one.kind, one.day, one.location) == (event.kind, event.day, location)
                )
                beyond = min(max(-sum(one.units for one in of_day), 0), event.units)
            if beyond:
                events.append(replace(event, units=beyond))
                event.units -= beyond
            if location in initial and initial[location].units:
                initial[location].units += event.units
            else:
                event.kind = Kind.INITIAL_STOCK
                initial[location] = event
                events.append(event)
        return events

    def _find_first_cost(self, events: list[Event]) -> tuple[Fraction, date]:
        """Return the first cost, and the last day on which a revaluation names it."""
        first_day = min((event.day for event in events if event.units), default=date.max)
        first = [event for event in events if event.units and event.day == first_day]
        last_day = max((self._last_day_of_set_up(event.location) for event in first), default=date.max)
        revalued = {event.at: event.cost for event in events if event.kind is Kind.REVALUATION}
        in_time = [(at, cost) for at, cost in revalued.items() if at.date() <= last_day]
        in_time += [(at, cost) for at, cost in self.product_costs.items() if at.date() <= max(first_day, last_day)]
        if in_time:
            return max(in_time)[1], last_day
        for day in sorted({at.date() for at in (*self.product_costs, *(event.at for event in events))}):
            if bought := [event for event in events if event.day == day and event.paid is not None]:
                return Fraction(sum(event.paid for event in bought), sum(event.units for event in bought)), last_day
            if named := [cost for at, cost in (self.product_costs | revalued).items() if at.date() == day]:
                return named[-1], last_day
        return Fraction(0), last_day


class Books:
    """The books of the chain, day by day. Goods in transit belong to their source."""

    def __init__(self, first_cost: Fraction) -> None:
        self.cost = first_cost
        self.costs: dict[date, Fraction] = {}
        self.held = Counter[str]()
        self.in_transit = Counter[str]()
        self.pages = defaultdict[str, Counter](Counter)

    def book_day(self, day: date, events: list[Event]) -> None:
        brought = {event: value for event in events if (value := self._find_own_value(event)) is not None}
        if brought:
            on_hand = (+self.held).total() + self.in_transit.total()
            cost = (on_hand * self.cost + sum(brought.values())) / (on_hand + sum(event.units for event in brought))
            self._change_cost(cost)
        self.costs[day] = self.cost
        found = Counter[str]()
        for event in events:
            self._book(event, brought.get(event, event.units * self.cost))
            if event.kind in (Kind.CORRECTION, Kind.LOSS):
                found[event.location] += event.units
        for location, units in found.items():
            self.pages[location]["surpluses" if units > 0 else "losses"] += abs(units) * self.cost

    def _find_own_value(self, event: Event) -> Fraction | int | None:
        if event.kind is Kind.INITIAL_STOCK and event.units > 0:
            return event.units * self.cost
        if event.kind is Kind.SALE and event.cause and event.cause.day < event.day:
            return event.units * self.costs[event.cause.day]
        return event.paid

    def _book(self, event: Event, value: Fraction | int) -> None:
        page = self.pages[event.location]
        self.held[event.location] += event.units
        page["revenue"] += event.revenue
        match event.kind:
            case Kind.INITIAL_STOCK:
                page["initial_stock"] += value
            case Kind.DELIVERY:
                page["purchases"] += value
            case Kind.SALE:
                page["cost_of_sales"] -= value
            case Kind.DAMAGE:
                page["losses"] -= value
            case Kind.DISPATCH | Kind.ARRIVAL:
                self.in_transit[(event.cause or event).location] -= event.units

    def revalue(self, cost: Fraction) -> None:
        for location, units in (+self.held + self.in_transit).items():
            self.pages[location]["revaluations"] += units * (cost - self.cost)
        self._change_cost(cost)

    def _change_cost(self, cost: Fraction) -> None:
        for location, units in (-self.held).items():
            self.pages[location]["cost_of_sales"] += units * (cost - self.cost)
        self.cost = cost

    def close(self) -> None:
        for location, units in (+self.held + self.in_transit).items():
            self.pages[location]["closing_stock"] = units * self.cost
        for location, units in (-self.held).items():
            self.pages[location]["sold_ahead"] = units * self.cost
