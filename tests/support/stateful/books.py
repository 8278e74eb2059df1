"""The guard of the stock's books, and a stock keeper who does at random whatever has once made value leak.

It predicts no value. It asks the store's reports, and requires that they agree with each other and with simple laws.
"""

from collections import Counter
from datetime import timedelta
from fractions import Fraction
from math import inf
from uuid import uuid4

from store_manager import clocks
from tests.support.shop.owners import made
from tests.support.stateful.amounts import cents
from tests.support.stateful.goods import LOCATIONS, MAIN
from tests.support.waiting import until

CHANGES = ("purchases", "supplier_returns", "transfers", "cost_of_sales", "losses", "surpluses", "revaluations")
MAX_ODD_CENTS = 5
"""A location's cost of sales takes what the rounding of its other lines leaves."""
UNIT_COSTS = ("0.3333", "2.035", "17.00", "400.00")


def judge_cost(holdings, lowest=0, highest=inf):
    """Require that one cost, in cents between these bounds, gives each pair of units and an amount its value."""
    for units, value in holdings:
        assert units or not cents(value or 0), "no units have a value"
        if units and value is not None:
            lowest = max(lowest, (cents(value) - Fraction(1, 2)) / units)
            highest = min(highest, (cents(value) + Fraction(1, 2)) / units)
    assert lowest <= highest, f"no cost that was paid or named explains the values {holdings}"


def judge(get, product_id, *, sku=None):
    """Judge a product's books at each location.

    With its `sku`, the margins are judged too. Then the goods of every order must have left on the order's day.
    """
    since = f"from={clocks.now() - timedelta(days=7):%F}&location=all"
    only = f"product_id={product_id}"
    stocks = get(f"/stocks/reports/inventory?location=all&{only}")["stocks"]
    on_hand = [(one["quantity"], one["value"]) for one in stocks]
    judge_cost(on_hand + [(one["in_transit"], one["in_transit_value"]) for one in stocks])
    held = {one["location"]: cents(one["value"] or 0) + cents(one["in_transit_value"] or 0) for one in stocks}
    lost = {
        one["location"]: cents(one["value"] or 0)
        for one in get(f"/stocks/reports/write-offs?{since}&{only}")["write_offs"]
    }
    lines = {one["location"]: one for one in get(f"/stocks/reports/roll-forward/stocks?{since}&{only}")["stocks"]}
    total = Counter()
    for location in LOCATIONS:
        line = {
            name: cents(lines.get(location, {}).get(name, 0))
            for name in ("opening", "initial_stock", *CHANGES, "closing")
        }
        assert sum(line.values()) == 2 * line["closing"], "the roll-forward does not add up"
        assert (line["opening"], line["closing"]) == (0, held.get(location, 0)), "its ends are not the stock's value"
        assert -line["losses"] == lost.get(location, 0), "its losses are not the write-offs"
        total.update(line)
    assert total["transfers"] == 0, "a transfer has changed the chain's value"
    if sku and not any(one["cost_of_sales_unknown_units"] for one in lines.values()):
        margins = [one for one in get(f"/orders/reports/margins?{since}")["margins"] if one["sku"] == sku]
        price_differences = sum(cents(one["price_differences"]) for one in lines.values())
        unexplained = total["cost_of_sales"] - price_differences + sum(cents(one["cost"]) for one in margins)
        assert abs(unexplained) <= MAX_ODD_CENTS * len(lines), "the margins do not explain the cost of sales"
    return total


class Keeper:
    """Works with one new product, whose own `cost` is not what it is bought for."""

    def __init__(self, client, random):
        self.client, self.pick, self.sku = client, lambda *choices: random.choice(choices), uuid4().hex
        self.random, self.sales, self.batches = random, [], []
        product = {"sku": self.sku, "name": self.sku, "price": "10.00", "cost": "1.00"}
        self.key = made(client.post("/products", json=product))["product_id"]
        self.supplier_id = made(client.post("/suppliers", json={"name": self.sku}))["supplier_id"]
        for self.location in LOCATIONS:
            self.adjust(20, "RECEIVED", unit_cost="4.00")

    def work(self, rounds, ending):
        """Do each action in each round, in a random order. After the `ending`, clear what is left of the product."""
        for actions in (*[self.ACTIONS] * rounds, [ending], self.LAST_ACTIONS):
            for action in self.random.sample(actions, len(actions)):
                self.location = self.pick(MAIN, *LOCATIONS)
                self.act(action)

    def act(self, action):
        action(self)
        self.judge()

    def judge(self):
        return judge(lambda path: made(self.client.get(path)), self.key, sku=self.sku)

    def send(self, method, path, /, **body):
        """Return the response's body, or None for a refusal."""
        response = self.client.open(path, method=method, json=body or None)
        print(method, path, body, response.status_code)  # noqa: T201 - pytest shows it after a failure
        assert response.status_code < 500, response.text
        return (response.json or True) if response.status_code < 300 else None

    def items(self, quantity=None, **more):
        return [{"product_id": self.key, "quantity": quantity or self.pick(1, 2, 3, 7)} | more]

    def adjust(self, delta, reason, **more):
        path = f"/stocks/{self.key}/adjustments?location={self.location}"
        return self.send("POST", path, delta=delta, reason=reason, **more)

    def on_hand(self):
        return made(self.client.get(f"/stocks/{self.key}?location={self.location}"))["quantity"]

    def count(self, quantity=None):
        quantity = self.pick(0, 5, 30, 40) if quantity is None else quantity
        return self.send("PUT", f"/stocks/{self.key}?location={self.location}", quantity=quantity)

    def count_by_mistake(self):
        before, units = self.judge(), self.on_hand()
        done = self.count(0) and self.count(units)
        after = self.judge()
        assert not done or after["surpluses"] <= before["surpluses"], "missing units came back as a surplus"
        assert not done or after["closing"] == before["closing"], "a corrected count has changed the stock's value"
        return done

    def write_off(self):
        return self.adjust(-2, self.pick("DAMAGED", "LOST"))

    def correct(self):
        return self.adjust(-1, "RECEIVED") or self.adjust(-1, "CORRECTION")

    def find(self):
        return self.adjust(3, self.pick("FOUND", "CORRECTION", "RETURNED"))

    def revalue(self):
        path = f"/stocks/{self.key}/revaluations?location={self.location}"
        return self.send("POST", path, unit_cost=self.pick(*UNIT_COSTS))

    def sell(self, quantity=None, **more):
        body = {"items": self.items(quantity), "payments": [{"method": "CARD"}], "location": self.location}
        sale = self.send("POST", "/sales", **body, **more)
        self.sales += [sale["order_id"]] if sale else []
        return sale

    def sell_offline(self):
        return self.sell(self.pick(2, 25), sold_at=note_moment())

    def sell_anyway(self):
        return self.sell(self.on_hand() + 2, allow_short=True)

    def sell_before_a_count(self):
        self.adjust(3, "RECEIVED", unit_cost="4.00")
        before, sold_at, units = self.judge(), note_moment(), self.on_hand()
        done = units >= 3 and self.count(units - 3) and self.sell(3, sold_at=sold_at)
        assert self.judge()["surpluses"] == before["surpluses"], "a late sale is both a loss and a cost of sales"
        return done

    def take_back(self):
        body = {"items": self.items(1, restock=self.pick(1, 2, 3) > 1), "location": self.location}
        return self.sales and self.send("POST", f"/orders/{self.pick(*self.sales[-3:])}/returns", **body)

    def take_back_without_receipt(self):
        items = self.items() + (self.items(restock=False) if self.pick(0, 1) else [])
        return self.send("POST", "/returns", items=items, method="CARD", location=self.location)

    def transfer(self):
        [other] = set(LOCATIONS) - {self.location}
        made_one = self.send("POST", "/transfers", items=self.items(3), to=other, **{"from": self.location})
        path = made_one and f"/transfers/{made_one['transfer_id']}"
        sent = (
            path
            and self.send("POST", f"{path}/dispatch")
            and self.send("POST", f"{path}/arrivals", items=self.items(2))
        )
        if sent and self.pick(0, 1, 1) and self.send("POST", f"{path}/closing") and self.pick(0, 1):
            self.judge()
            self.send("POST", f"{path}/arrivals", items=self.items(1))

    def buy(self):
        items = self.items(9, unit_cost=self.pick(*UNIT_COSTS))
        order = self.send("POST", "/purchase-orders", supplier_id=self.supplier_id, location=self.location, items=items)
        path = f"/purchase-orders/{order['purchase_order_id']}"
        assert self.send("POST", f"{path}/dispatch")
        assert self.send("POST", f"{path}/arrivals", items=self.items(7), freight="1.01")
        self.pick(self.sell, self.write_off, self.count, self.transfer)()
        steps = {
            "returns": {"items": self.items(2)},
            "corrections": {"items": self.items(1)},
            "freight": {"freight": 3},
            "costs": {
                "items": [{"product_id": self.key, "unit_cost": self.pick(*UNIT_COSTS)}],
                "freight": 2,
                "step": 2,
            },
        }
        for name in self.random.sample(list(steps), 3):
            self.judge()
            self.send("POST", f"{path}/{name}", **steps[name])

    def run_batch(self, path, line):
        batch = self.send("POST", f"/batches/{path}", lines=[line])
        assert not batch["lines"][0]["problem"]
        self.batches.append(batch["batch_id"])

    def deliver_in_a_batch(self):
        line = {"product_id": self.key, "delta": 10, "reason": "RECEIVED", "unit_cost": self.pick(*UNIT_COSTS)}
        self.run_batch("adjustments", line | {"location": self.location})

    def import_a_purchase(self):
        line = {"number": uuid4().hex, "supplier": self.sku, "location": self.location}
        self.run_batch("purchases", line | {"items": self.items(10, received=10, unit_cost=self.pick(*UNIT_COSTS))})

    def undo(self):
        batch = self.batches and self.send("DELETE", f"/batches/{self.batches.pop()}")
        return batch and not batch["lines"][0]["problem"]

    def undo_after_a_sale(self):
        self.pick(self.deliver_in_a_batch, self.import_a_purchase)()
        self.sell(2)
        self.pick(self.take_back, self.take_back_without_receipt, self.write_off, self.transfer)()
        return self.undo()

    def retire(self):
        return self.send("DELETE", f"/products/{self.key}")

    def stop_tracking(self):
        return self.send("PATCH", f"/products/{self.key}", tracked=False)

    LAST_ACTIONS = (count, write_off, correct, revalue, take_back, transfer, undo)
    ACTIONS = (
        *LAST_ACTIONS,
        *(count_by_mistake, find, sell, sell_anyway, sell_offline, sell_before_a_count, take_back_without_receipt),
        *(buy, deliver_in_a_batch, import_a_purchase, undo_after_a_sale),
    )


def note_moment():
    """Return a moment after every change so far, and before the next one."""
    begun = clocks.now()
    until(lambda: clocks.now() > begun)
    moment = clocks.now()
    until(lambda: clocks.now() > moment)
    return f"{moment.isoformat(timespec='milliseconds')}Z"
