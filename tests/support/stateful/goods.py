"""Stocks, transfers and purchase orders in memory, for `model`. It imports nothing from the store."""

from collections import Counter
from dataclasses import dataclass, field
from fractions import Fraction

from tests.support.stateful.amounts import cents, require, rounded, spread

MAIN, NORTH = LOCATIONS = ("main", "north")
STATE_CONFLICT, TOO_MANY = "CONSIGNMENT_STATE_CONFLICT", "TOO_MANY_UNITS"


@dataclass
class Lot:
    """Some units and their value."""

    units: int = 0
    value: int = 0

    def add(self, units, value=0):
        self.units, self.value = self.units + units, self.value + value

    def share(self, units):
        return rounded(Fraction(self.value * units, self.units or 1))


@dataclass
class Stock:
    """The units of a product at a location. Only the laws of `books` judge their value."""

    units: int = 0
    changes: list = field(default_factory=list)  # those that were not undone
    missing: int = 0  # written off, and may turn up
    sold_ahead: int = 0
    moves: int = 0

    @property
    def standing_counts(self):
        """Those after its first count that were not undone."""
        return [one for one in self.changes if one.kind == "counts"]

    def was_counted_after(self, moves):
        return any(one.moves > moves for one in self.standing_counts)

    def move(self, delta):
        """Add or remove units. Those that leave although they are not on hand are sold ahead."""
        self.sold_ahead += max(-delta - self.units, 0)
        self.units = max(self.units + delta, 0)
        self.moves += 1

    def correct(self, delta):
        """Write units off, or find some: the missing ones first."""
        self.missing = max(self.missing - delta, 0)
        self.move(delta)

    def settle(self):
        """Take the units that were sold ahead off those on hand."""
        sold = min(self.sold_ahead, self.units)
        self.sold_ahead -= sold
        self.units -= sold

    def receive(self, units):
        """Add a delivery or a return, less its units that were sold ahead."""
        self.move(units)
        self.settle()


@dataclass
class Document:
    """A transfer or a purchase order. `sums` has a lot for each name, such as `arrived`, and each product.

    A lot's value is what a supplier has charged or credited.
    """

    location: str
    ordered: Counter
    status: str = "DRAFT"
    sums: dict = field(default_factory=dict)

    def lot(self, name, product_id):
        return self.sums.setdefault((name, product_id), Lot())

    def dispatch(self, _shop, _body):
        require(self.status == "DRAFT", STATE_CONFLICT)
        self.status = "SENT"


@dataclass(kw_only=True)
class Transfer(Document):
    source: str
    is_value_predicted = False
    SHOWN = ("sent", "arrived", "recalled", "lost", "in_transit")

    def dispatch(self, shop, body):
        super().dispatch(shop, body)
        for product_id, units in self.ordered.items():
            shop.send_away(product_id, self.source, units)
            for name in ("sent", "in_transit"):
                self.lot(name, product_id).add(units)

    def receive(self, shop, body):
        left = "lost" if any(self.lot("lost", product_id).units for product_id in self.ordered) else "in_transit"
        require(self.status == "SENT" or left == "lost", STATE_CONFLICT)
        location = body.get("location", self.location)
        for product_id, units in units_of(body["items"]).items():
            require(units <= self.lot(left, product_id).units, TOO_MANY)
            self.lot(left, product_id).add(-units)
            shop.stock(product_id, location).receive(units)
            for name in ("arrived", "recalled") if location == self.source else ("arrived",):
                self.lot(name, product_id).add(units)
        if not any(self.lot("in_transit", product_id).units for product_id in self.ordered):
            self.status = "CLOSED"

    def close(self, _shop, _body):
        self.status = "CLOSED"
        for product_id in self.ordered:
            left = self.lot("in_transit", product_id)
            self.lot("lost", product_id).add(left.units)
            left.add(-left.units)


@dataclass(kw_only=True)
class Purchase(Document):
    unit_cost: str
    was_closed: bool = False  # by a person, not by its last unit
    was_given_up: bool = False  # as a draft
    is_value_predicted: bool = True  # until a correction shares the freight again
    last_moves: dict = field(default_factory=dict)  # by product, those of its stock at its latest arrival
    settled: Counter = field(default_factory=Counter)  # of a shortage, by product and the moves of its stock
    SHOWN = ("arrived", "returned")

    def receive(self, shop, body):
        require(self.status != "DRAFT" and not self.was_given_up, STATE_CONFLICT)
        come = units_of(body["items"])
        values = [shop.products[key].value_at(self.unit_cost, units) for key, units in come.items()]
        weights = values if any(values) else [Fraction(come[key], shop.products[key].price_per) for key in come]
        freights = spread(cents(body.get("freight", 0)), weights)
        for (product_id, units), value, freight in zip(come.items(), values, freights, strict=True):
            arrived = self.lot("arrived", product_id)
            require(body.get("allow_more") or units <= self.outstanding(product_id), TOO_MANY)
            arrived.add(units, value + freight)
            shop.products[product_id].name_cost(self.unit_cost)
            shop.products[product_id].freight += cents(body.get("freight", 0))
            stock = shop.stock(product_id, self.location)
            self.settled[product_id, stock.moves] += min(units, shop.short(product_id, self.location))
            stock.receive(units)
            self.last_moves[product_id] = stock.moves
        if not any(map(self.outstanding, self.ordered)):
            self.status = "CLOSED"

    def outstanding(self, key):
        return max(self.ordered[key] + self.lot("replaced", key).units - self.lot("arrived", key).units, 0)

    def kept(self, key):
        arrived, returned = self.lot("arrived", key), self.lot("returned", key)
        return Lot(arrived.units - returned.units, arrived.value - returned.value)

    def cost_of(self, key, units):
        return (self.kept(key) if self.kept(key).value >= 0 else self.lot("arrived", key)).share(units)

    def leaving(self, shop, body, found=lambda _: 0):
        require(self.status != "DRAFT", STATE_CONFLICT)
        back = units_of(body["items"]).items()
        require(all(units <= self.kept(key).units for key, units in back), TOO_MANY)
        require(all(units <= shop.available(key, self.location) + found(key) for key, units in back), "STOCK_SHORT")
        return back

    def reopen(self):
        if not self.was_closed and any(map(self.outstanding, self.ordered)):
            self.status = "SENT"

    def send_back(self, shop, body):
        back = self.leaving(shop, body)
        require(not (body.get("replace") and self.was_closed), STATE_CONFLICT)
        for key, units in back:
            shop.stock(key, self.location).move(-units)
            self.lot("returned", key).add(units, self.cost_of(key, units))
            self.lot("replaced", key).add(units if body.get("replace") else 0)
        self.reopen()

    def correct(self, shop, body):
        def written_off(key):
            stock = shop.stock(key, self.location)
            return stock.missing if stock.was_counted_after(self.last_moves[key]) else 0

        def returnable(key):
            stock = shop.stock(key, self.location)
            standing = (at for at in self.settled if at[0] == key and not stock.was_counted_after(at[1]))
            return written_off(key) or max(sum(self.settled[at] for at in standing), 0)

        for key, units in self.leaving(shop, body, returnable):
            self.lot("arrived", key).add(-units)
            stock, short = shop.stock(key, self.location), shop.short(key, self.location)
            if written_off(key):
                stock.standing_counts[-1].is_relied_on = True
            stock.correct(min(units, written_off(key)))
            stock.move(-units)
            self.settled[key, stock.moves] -= shop.short(key, self.location) - short
        self.is_value_predicted = False
        self.reopen()

    def add_freight(self, shop, body):
        kept = {key: self.kept(key).units for key in self.ordered if self.kept(key).units}
        require(kept, STATE_CONFLICT)
        costs = [self.cost_of(key, units) for key, units in kept.items()]
        weights = costs if any(costs) else [Fraction(kept[key], shop.products[key].price_per) for key in kept]
        for key, share in zip(kept, spread(cents(body["freight"]), weights), strict=True):
            self.lot("arrived", key).add(0, share)
            shop.products[key].freight += cents(body["freight"])

    def correct_costs(self, shop, body):
        for item in body["items"]:
            require(self.lot("arrived", item["product_id"]).units, STATE_CONFLICT)
            shop.products[item["product_id"]].name_cost(item["unit_cost"])
        self.is_value_predicted = False

    def close(self, _shop, _body):
        self.was_given_up |= self.status == "DRAFT"
        self.status, self.was_closed = "CLOSED", True


def units_of(items):
    return sum((Counter({item["product_id"]: item["quantity"]}) for item in items), Counter())
