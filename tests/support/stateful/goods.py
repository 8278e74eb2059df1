"""Stocks with their value, transfers and purchase orders in memory, for `model`. It imports nothing from the store."""

from collections import Counter
from dataclasses import dataclass, field, replace
from fractions import Fraction

from tests.support.stateful.amounts import cents, require, rounded, spread

MAIN, NORTH = LOCATIONS = ("main", "north")
STATE_CONFLICT, TOO_MANY = "CONSIGNMENT_STATE_CONFLICT", "TOO_MANY_UNITS"


@dataclass
class Lot:
    """Some units and their value."""

    units: int = 0
    value: int = 0

    def add(self, units, value):
        self.units, self.value = self.units + units, self.value + value

    def take(self, units, exactly=None):
        """Remove units and return their value: their share, or `exactly` that much if the rest stays possible."""
        value = rounded(Fraction(self.value * units, self.units or 1))
        if exactly is not None and units < self.units:
            value = min(exactly, self.value)
        self.add(-units, -value)
        return value


@dataclass
class Stock(Lot):
    """The model replays no past. Once a value depends on one, it is not predicted, and only `books` judges it."""

    changes: list = field(default_factory=list)  # those that were not undone
    missing: Lot = field(default_factory=Lot)  # written off, and may turn up
    found: Lot = field(default_factory=Lot)  # a surplus that no count has confirmed
    recounts: list = field(
        default_factory=list
    )  # the latest changes of `missing` and `found`: the lot, sign and change
    sold_ahead: int = 0
    counts: int = 0
    moves: int = 0
    is_value_predicted: bool = True

    def add(self, units, value):
        if units > 0 and not self.units:
            self.confirm_surplus()
        super().add(units, value)
        self.moves += 1

    def confirm_surplus(self):
        """A stock that was revalued or empty no longer has the value that its surplus brought."""
        self.found.take(self.found.units)

    @property
    def standing_counts(self):
        """Those after its first count that were not undone."""
        return [one for one in self.changes if one.kind == "counts"]

    def was_counted_after(self, moves):
        return any(one.moves > moves for one in self.standing_counts)

    def change(self, delta, value=None):
        """Add or remove units, and return the value that moved. Without a `value` they move at the average."""
        if delta < 0:
            return self.take(-delta, value)
        if value is None:
            value = rounded(Fraction(delta * self.value, self.units or 1))
            self.is_value_predicted &= bool(self.units or not delta)
        self.add(delta, value)
        return value

    def take_recounts_back(self, delta):
        """Reverse the latest recounts by up to `delta` units. Return the other units, and the value that moved."""
        moved = 0
        for lot, sign, change in self.recounts[::-1]:
            if sign * delta >= 0:
                continue
            value = change.take(units := min(abs(delta), change.units))
            self.is_value_predicted &= self.change(-sign * units, value) == value
            added = sign if lot is self.missing else -sign
            lot.add(added * units, added * value)
            delta, moved = delta + sign * units, moved + value
            self.recounts.append((lot, -sign, Lot(units, value)))
        return delta, moved

    def confirm_recounts(self):
        self.recounts = [one for one in self.recounts if one[1] < 0]

    def note_recount(self, sign, *changes):
        self.recounts += [(lot, sign, Lot(*change)) for lot, *change in changes]
        self.recounts = [one for one in self.recounts if one[2].units][-10:]

    def correct(self, delta, *, is_recount=False):
        """Write units off, or find some: missing ones first, at the value that left. Return the value that moved.

        A recount first takes back the latest recounts, and then a surplus, at the value that came.
        """
        is_surplus, agrees = bool(self.recounts) or (is_recount and (self.units or self.counts)), not delta
        delta, moved = self.take_recounts_back(delta) if is_recount or delta > 0 else (delta, 0)
        if delta < 0:
            back = min(-delta, self.found.units) if is_recount else 0
            came = replace(self.found).take(back)
            left = self.take(back, came if came <= self.value else None) if back else 0
            self.found.add(-back, -left)
            self.is_value_predicted &= left == came
            self.missing.add(-delta - back, value := self.take(-delta - back))
            if is_recount:
                self.note_recount(-1, (self.found, back, left), (self.missing, -delta - back, value))
            else:
                self.recounts.clear()
            return moved + left + value
        back = min(delta, self.missing.units)
        value, surplus = self.change(back, self.missing.take(back)), self.change(delta - back)
        self.found.add(*((delta - back, surplus) if is_surplus else (0, 0)))
        self.note_recount(1, (self.missing, back, value), (self.found, delta - back, surplus))
        if agrees:
            self.confirm_recounts()
        elif delta and not is_surplus:
            self.recounts.clear()
        return moved + value + surplus

    def find_for(self, units):
        """Let units leave although some are not on hand. These are sold ahead."""
        if (lacking := units - self.units) > 0:
            self.change(lacking)
            self.sold_ahead += lacking
            self.confirm_recounts()

    def settle(self):
        """Take the units that were sold ahead off those on hand."""
        if sold := min(self.sold_ahead, self.units):
            self.sold_ahead -= sold
            self.take(sold)
            self.is_value_predicted = False

    def deliver(self, units, value):
        """Add a delivery, less its units that were sold ahead."""
        self.add(units, value)
        self.recounts.clear()
        self.settle()
        return value


@dataclass
class Document:
    """A transfer or a purchase order. `sums` has a lot for each name, such as `arrived`, and each product."""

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
    SHOWN = ("sent", "arrived", "recalled", "lost", "in_transit")

    def dispatch(self, shop, body):
        super().dispatch(shop, body)
        for product_id, units in self.ordered.items():
            value = shop.send_away(product_id, self.source, units)
            for name in ("sent", "in_transit"):
                self.lot(name, product_id).add(units, value)

    def receive(self, shop, body):
        left = "lost" if any(self.lot("lost", product_id).units for product_id in self.ordered) else "in_transit"
        require(self.status == "SENT" or left == "lost", STATE_CONFLICT)
        location = body.get("location", self.location)
        for product_id, units in units_of(body["items"]).items():
            require(units <= self.lot(left, product_id).units, TOO_MANY)
            value = self.lot(left, product_id).take(units)
            shop.stock(product_id, location).deliver(units, value)
            for name in ("arrived", "recalled") if location == self.source else ("arrived",):
                self.lot(name, product_id).add(units, value)
        if not any(self.lot("in_transit", product_id).units for product_id in self.ordered):
            self.status = "CLOSED"

    def close(self, _shop, _body):
        self.status = "CLOSED"
        for product_id in self.ordered:
            left = self.lot("in_transit", product_id)
            self.lot("lost", product_id).add(left.units, left.take(left.units))


@dataclass(kw_only=True)
class Purchase(Document):
    unit_cost: str
    was_closed: bool = False  # by a person, not by its last unit
    was_given_up: bool = False  # as a draft
    came: dict = field(default_factory=dict)  # by product, for each arrival: what came, what stays, and the freight
    last_moves: dict = field(default_factory=dict)  # by product, those of its stock at its latest arrival
    moves: dict = field(default_factory=dict)  # by product, those of its stock at its first arrival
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
            self.came.setdefault(product_id, []).append((Lot(units, value), Lot(units, value), freight))
            stock = shop.stock(product_id, self.location)
            self.settled[product_id, stock.moves] += min(units, shop.short(product_id, self.location))
            stock.deliver(units, value + freight)
            self.moves.setdefault(product_id, stock.moves)
            self.last_moves[product_id] = stock.moves
        if not any(map(self.outstanding, self.ordered)):
            self.status = "CLOSED"

    def outstanding(self, key):
        return max(self.ordered[key] + self.lot("replaced", key).units - self.lot("arrived", key).units, 0)

    def kept(self, key):
        arrived, returned = self.lot("arrived", key), self.lot("returned", key)
        return Lot(arrived.units - returned.units, arrived.value - returned.value)

    def cost_of(self, key, units):
        return (self.kept(key) if self.kept(key).value >= 0 else replace(self.lot("arrived", key))).take(units)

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
            stock, value = shop.stock(key, self.location), self.cost_of(key, units)
            stock.take(units, value if value <= stock.value else None)
            self.lot("returned", key).add(units, value)
            self.lot("replaced", key).add(units if body.get("replace") else 0, 0)
        self.reopen()

    def correct(self, shop, body):
        def written_off(key):
            stock = shop.stock(key, self.location)
            return stock.missing.units if stock.was_counted_after(self.last_moves[key]) else 0

        def returnable(key):
            stock = shop.stock(key, self.location)
            standing = (at for at in self.settled if at[0] == key and not stock.was_counted_after(at[1]))
            return written_off(key) or max(sum(self.settled[at] for at in standing), 0)

        for key, units in self.leaving(shop, body, returnable):
            left, value, kept = units, 0, self.kept(key)
            for came, lot, freight in reversed(self.came[key]):
                if taken := min(left, lot.units):
                    part = lot.value - replace(came).take(lot.units - taken)
                    lot.add(-taken, -part)
                    left, value = left - taken, value + part + (0 if lot.units else freight)
            self.lot("arrived", key).add(-units, -(kept.value if units == kept.units else min(value, kept.value)))
            stock, short = shop.stock(key, self.location), shop.short(key, self.location)
            if written_off(key):
                stock.standing_counts[-1].is_relied_on = True
            stock.correct(min(units, written_off(key)))
            stock.find_for(units)
            stock.take(units)
            stock.is_value_predicted = False
            self.settled[key, stock.moves] -= shop.short(key, self.location) - short
        self.reopen()

    def add_freight(self, shop, body):
        kept = {key: self.kept(key).units for key in self.ordered if self.kept(key).units}
        require(kept, STATE_CONFLICT)
        costs = [self.cost_of(key, units) for key, units in kept.items()]
        weights = costs if any(costs) else [Fraction(kept[key], shop.products[key].price_per) for key in kept]
        for key, share in zip(kept, spread(cents(body["freight"]), weights), strict=True):
            if share:
                stock = shop.stock(key, self.location)
                self.lot("arrived", key).add(0, share)
                stock.is_value_predicted &= stock.moves == self.moves[key]
                stock.add(0, share)

    def correct_costs(self, shop, body):
        for key in (item["product_id"] for item in body["items"]):
            require(any(lot.units for _, lot, _ in self.came.get(key, ())), STATE_CONFLICT)
        for key in self.ordered:  # they share the freight again
            shop.stock(key, self.location).is_value_predicted = False

    def close(self, _shop, _body):
        self.was_given_up |= self.status == "DRAFT"
        self.status, self.was_closed = "CLOSED", True


def units_of(items):
    return sum((Counter({item["product_id"]: item["quantity"]}) for item in items), Counter())
