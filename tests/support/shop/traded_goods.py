"""A product that a chain trades at random through the API. An accountant is told each fact when the store is."""

from collections import Counter
from contextlib import suppress
from decimal import Decimal
from fractions import Fraction
from functools import partial
from random import Random
from uuid import uuid4

from store_manager import clocks
from tests.support import crashes
from tests.support.shop.purchasing import purchase, transfer
from tests.support.shop.stock_api import Stockroom
from tests.support.stock_model import LOST, RECOUNT, Accountant, Fact, to_cents

LOCATIONS = ("main", "north", "south")
FIRST_COST = Decimal("4.37")


class CrashingStockroom(Stockroom):
    """Now and then, a process dies during a request, which is then sent again with its key."""

    def __init__(self, app, database, travel, seed):
        super().__init__(app)
        self.crashes = 0
        self._database = database
        self._travel = travel
        self._random = Random(seed)

    def call(self, method, path, /, status=None, **body):
        if not path.endswith(("/sales", "/returns", "/arrivals", "/freight", "/costs")) or self._random.random() > 0.1:
            return super().call(method, path, status=status, **body)
        key = uuid4().hex
        with crashes.running(self._database, self._random.randint(1, 9)) as process, suppress(crashes.CrashError):
            self.send(method, path, key=key, **body)
        self.crashes += process.is_dead
        self._travel.by(minutes=5)  # until then, the key counts as in use
        return super().call(method, path, status=status, key=key, **body)


class TradedGoods:
    """Goods with the same seed have the same trade. With `is_late`, it is entered late or wrongly, and then put right.

    `costs` has what one smallest unit has ever been said to cost.
    """

    def __init__(self, api, seed, *, is_late, is_weighed=False):
        self.api = api
        self.is_late = is_late
        self.per = 1000 if is_weighed else 1
        self._unit = {"unit": "g"} if is_weighed else {}
        measure = self._unit | {"price_per": self.per}
        product = api.call("POST", "/products", sku=uuid4().hex, name="Tea", price=12, cost=FIRST_COST, **measure)
        self.product_id = product["product_id"]
        self.costs = [Fraction(FIRST_COST) / self.per]
        self.accountant = Accountant(self.costs[0])
        self._random = Random(seed)
        self._shelves = Counter()
        """The units that the books have once all is entered."""
        self._sales = []
        self._on_their_way = []
        self._offline = []
        self._mistakes = []
        self._late_costs = []

    def count_initial_stock(self):
        for location in LOCATIONS:
            units = self._choose_units(9)
            self.api.call("PUT", f"/stocks/{self.product_id}?location={location}", quantity=units)
            self._move(location, "initial_stock", units)

    def trade(self):
        """Do one thing at one location."""
        weights = {
            self._sell: 6,
            self._sell_offline: 3,
            self._buy: 3,
            self._receive: 1,
            self._take_back: 2,
            self._send: 2,
            self._let_arrive: 2,
            self._write_off: 1,
            self._count: 2,
            self._revalue: 1,
            self._make_mistake: 1,
            lambda _: self.catch_up(): 1,
        }
        [step] = self._random.choices(list(weights), list(weights.values()))
        step(self._random.choice(LOCATIONS))

    def catch_up(self):
        """Enter all that is late."""
        for steps in (self._mistakes, self._late_costs):
            self._run(steps)
        self.upload_sales()

    def upload_sales(self):
        while self._offline:
            self._enter_sale(*self._offline.pop(0))

    def clear_out(self):
        """Leave no unit anywhere."""
        self.catch_up()
        self._run(self._on_their_way)
        for location in LOCATIONS:
            self._count(location, 0)

    # The steps

    def _sell(self, location):
        self._enter_sale(self._hand_over(location), {"allow_short": True}, [])

    def _sell_offline(self, location):
        sale = self._hand_over(location)
        self._offline.append((sale, {"sold_at": f"{sale['at'].isoformat(timespec='milliseconds')}Z"}, []))
        if not self.is_late:
            self.upload_sales()

    def _hand_over(self, location):
        units = self._choose_units(4)
        self._shelves[location] -= units
        if self._shelves[location] < 0:  # an undo is refused once its units are sold
            self._run(self._mistakes)
        self._sales.append({"units": units, "at": clocks.now(), "location": location})
        return self._sales[-1]

    def _enter_sale(self, sale, options, later_count_days):
        location, units = sale["location"], sale["units"]
        sale["order"] = self.api.sell(self._item(units, **self._unit), location=location, **options)
        self._tell(Fact(sale["at"].date(), location, "cost_of_sales", -units))
        for day in later_count_days[:1]:  # that count has missed these units
            self._tell(Fact(day, location, RECOUNT, units))

    def _take_back(self, location):
        if not self._sales:
            return
        self.upload_sales()
        sale = self._sales.pop(self._random.randrange(len(self._sales)))
        units, is_intact = self._random.randint(1, sale["units"]), self._random.random() < 0.6
        self.api.on(
            sale["order"], "returns", items=[self._item(units, restock=is_intact, **self._unit)], location=location
        )
        self._move(location, "cost_of_sales", units, sold_on=sale["at"].date())
        if not is_intact:
            self._move(location, "losses", -units)

    def _buy(self, location):
        units, cost, wrong_cost = self._choose_units(12), self._choose_cost(), self._choose_cost()
        freight, ending = (
            Decimal(self._random.randint(1, 300)) / 100,
            self._random.choice(("freight", "cost", "return")),
        )
        entered_cost = wrong_cost if self.is_late and ending == "cost" else cost
        order = purchase(self.api, self._item(units, unit_cost=entered_cost), location=location).sent()
        order.post("arrivals", self._item(units))
        paid, day = self._price(units, entered_cost), clocks.now().date()
        self._move(location, "purchases", units, paid=paid)
        self.costs.append(paid / units)

        def correct(step, added, **body):
            order.post(step, **body)
            self._tell(Fact(day, location, "purchases", 0, added))
            self.costs.append((paid + added) / units)

        if ending == "freight":
            self._late_costs.append(partial(correct, "freight", Fraction(freight), freight=freight))
        elif entered_cost != cost:
            items = [{"product_id": self.product_id, "unit_cost": cost}]
            self._late_costs.append(partial(correct, "costs", self._price(units, cost) - paid, items=items))
        elif ending == "return" and self._shelves[location] >= self.per <= units:
            order.post("returns", self._item(self.per))
            self._move(location, "supplier_returns", -self.per, paid=-to_cents(paid * self.per / units))
        if not self.is_late:
            self._run(self._late_costs)

    def _receive(self, location):
        units, cost = self._choose_units(9), self._random.choice((None, self._choose_cost()))
        self.api.adjust({"product_id": self.product_id}, units, location, **({"unit_cost": cost} if cost else {}))
        self._move(location, "purchases", units, paid=cost and self._price(units, cost))
        if cost:
            self.costs.append(self._price(units, cost) / units)

    def _send(self, source):
        to = self._random.choice([location for location in LOCATIONS if location != source])
        units = min(self._choose_units(5), self._shelves[source])
        if units < 2:
            return
        lost = self._random.choice((0, 1))
        sent = transfer(self.api, self._item(units), source=source, to=to).sent()
        self._move(source, "transfers", -units)
        self._tell(Fact(clocks.now().date(), source, "transfers", units, is_in_transit=True))

        def arrive():
            sent.post("arrivals", self._item(units - lost, already_counted=0))
            sent.post("closing")
            self._move(to, "transfers", units - lost)
            self._tell(Fact(clocks.now().date(), source, "transfers", lost - units, is_in_transit=True))
            self._tell(Fact(clocks.now().date(), source, "losses", -lost, is_in_transit=True))

        self._on_their_way.append(arrive)

    def _let_arrive(self, _):
        self._run(self._on_their_way)

    def _write_off(self, location):
        units = min(self._choose_units(2), self._shelves[location])
        reason, kind = self._random.choice((("DAMAGED", "losses"), ("LOST", LOST)))
        if units > 0:
            self.api.adjust({"product_id": self.product_id}, -units, location, reason)
            self._move(location, kind, -units)

    def _count(self, location, counted=None):
        if counted is None:
            counted = max(self._shelves[location] + self._choose_units(4) - 3 * self.per, 0)
        self._run(self._mistakes)
        self.api.call("PUT", f"/stocks/{self.product_id}?location={location}", quantity=counted)
        self._tell(Fact(clocks.now().date(), location, RECOUNT, counted - self._count_booked(location)))
        self._shelves[location] = counted
        for sale, _, later_count_days in self._offline:
            if sale["location"] == location:
                later_count_days.append(clocks.now().date())

    def _revalue(self, location):
        cost = self._choose_cost()
        if self._shelves[location] > 0:
            self.api.call("POST", f"/stocks/{self.product_id}/revaluations?location={location}", unit_cost=cost)
            self.costs.append(Fraction(cost) / self.per)
            self.accountant.revaluations[clocks.now().date()] = self.costs[-1]

    def _make_mistake(self, location):
        """Import a delivery that never came, or a count that is too high, and undo it later."""
        units, cost, is_count = self._choose_units(5), self._choose_cost(), self._random.random() < 0.5
        if not self.is_late:
            return
        if is_count:
            self.catch_up()
            counted = max(self._shelves[location], 0) + units
            kind, line = "counts", {"quantity": counted}
            fact = Fact(clocks.now().date(), location, RECOUNT, counted - self._shelves[location])
        else:
            kind, line = "adjustments", {"delta": units, "reason": "RECEIVED", "unit_cost": cost}
            fact = Fact(clocks.now().date(), location, "purchases", units, self._price(units, cost))
            self.costs.append(fact.paid / units)
        lines = [{"product_id": self.product_id, "location": location, **line}]
        batch = self.api.call("POST", f"/batches/{kind}", status=207, lines=lines)
        self._tell(fact)

        def undo():
            undone = self.api.call("DELETE", f"/batches/{batch['batch_id']}", status=207)
            assert not undone["lines"][0]["problem"], undone
            self._tell(fact._replace(units=-fact.units, paid=fact.paid and -fact.paid))

        self._mistakes.append(undo)

    # What the steps share

    def _move(self, location, kind, units, **more):
        self._shelves[location] += units
        self._tell(Fact(clocks.now().date(), location, kind, units, **more))

    def _tell(self, fact):
        self.accountant.facts.append(fact)

    def _count_booked(self, location):
        return sum(fact.units for fact in self.accountant.facts if fact.location == location and not fact.is_in_transit)

    def _run(self, steps):
        while steps:
            steps.pop()()

    def _item(self, units, **more):
        return {"product_id": self.product_id, "quantity": units, **more}

    def _choose_units(self, most):
        return self._random.randint(1, most * self.per)

    def _choose_cost(self):
        return Decimal(self._random.randint(300, 700)) / 100

    def _price(self, units, cost):
        return to_cents(Fraction(cost) * units / self.per)
