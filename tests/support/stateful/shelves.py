"""The guard of the shelf: what the store offers is what is really there, less what is promised.

The model has no rule of the store. It knows the units on two real shelves, what customers were promised, and what the
store has not been told yet. Goods leave a shelf only if they lie on it, whatever the store believes.
An `Accountant` hears all that the staff tell the store, and predicts the accountant's page.
"""

from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from fractions import Fraction
from unittest.mock import patch
from uuid import uuid4

from store_manager import clocks
from store_manager.dao import orders as order_rows
from store_manager.services.orders import crash_recovery
from tests.support.crashes import CrashError
from tests.support.shop.owners import made
from tests.support.stateful import books
from tests.support.stateful.accountant import Accountant, Event, Kind
from tests.support.stateful.amounts import cents
from tests.support.stateful.goods import LOCATIONS

PACK_UNITS, TYPO = 2, 30
PRICE, PACK_PRICE = "10.37", "19.00"
CARD = {"method": "CARD"}
REFUSALS = ("STOCK_SHORT", "COUNT_BELOW_RESERVED")


@dataclass(frozen=True)
class Costs:
    """Where the product's cost comes from: its own fields, and what its deliveries cost."""

    of_product: dict
    of_deliveries: tuple
    is_set_later: bool = False


SEVERAL_COSTS = Costs({"cost": "1.00"}, books.UNIT_COSTS)
MISTYPED_COST = "41.30"


@dataclass(eq=False)
class Unbooked:
    """Units that the shelf has more than the store was told, or fewer, and the booking that will tell it."""

    units: int
    book: Callable[[], object]
    kind: str = "other"


@dataclass(eq=False)
class Promise:
    """An open order, with what its customer still gets of the product or of its pack."""

    path: str
    item: dict
    times: list
    """For each of its units, the number of the request that has promised it."""
    placed_at: datetime
    is_paid: bool = False


@dataclass
class Shelf:
    location: str
    units: int = 0
    promises: list = field(default_factory=list)  # oldest first
    unbooked: list = field(default_factory=list)
    needs_count: bool = False  # an older till has sold promised units, which the stock still shows as on hand

    @property
    def is_known(self):
        return not (self.unbooked or self.needs_count)

    @property
    def booked(self):
        return self.units - sum(one.units for one in self.unbooked)


class Staff:
    """Works with one new product and its pack, makes everyday mistakes, and books many things late."""

    def __init__(self, client, random, costs=SEVERAL_COSTS):
        self.client, self.random, self.sku = client, random, uuid4().hex
        self.costs = costs
        self.accountant = Accountant()
        self.requests_sent = 0
        self.closed_pages = {}
        """The accountant's page of each location, as it was when its month was closed."""
        self.has_handed_over_late = False
        """Whether goods have left after the day of their order, whose cost the margins take."""
        self.key = self.post("/products", sku=self.sku, name=self.sku, price=PRICE)["product_id"]
        pack = {"sku": f"{self.sku}-2", "name": "Two", "pack_of": self.key, "pack_units": PACK_UNITS}
        self.pack_key = self.post("/products", **pack, price=PACK_PRICE)["product_id"]
        self.supplier_id = self.post("/suppliers", name=self.sku)["supplier_id"]
        self.shelves, self.sales = [Shelf(location) for location in LOCATIONS], []
        self.late_costs = []
        """The corrections of mistyped costs that are still to be booked."""
        self.shelf = self.shelves[0]
        self.insisted = Counter()
        """How often each kind of request needed `allow_short`."""
        if not costs.is_set_later:
            self.name_the_cost()

    def finish(self):
        """Book everything, and end the orders so that the margins can be judged."""
        self.book_everything()
        while self.late_costs:
            self.book_a_late_cost()
        while self.shelf.promises:
            self.cancel()

    # What the accountant hears

    def tell(self, kind, units=0, *, at=None, cost=None, **more):
        """Tell the accountant what the store has just accepted. `at` is the time that the request has named."""
        moment = datetime.fromisoformat(at.removesuffix("Z")) if at else clocks.now()
        in_cents = cost and Fraction(cost) * 100
        return self.accountant.hear(Event(kind, self.shelf.location, moment, units, cost=in_cents, **more))

    def tell_sale(self, item, *, at=None):
        self.tell_payment(item, at=at)
        return self.tell(Kind.SALE, -self.units_of(item), at=at)

    def tell_return(self, item, sale):
        self.tell_payment(item, -1)
        self.tell(Kind.SALE, self.units_of(item), cause=sale)

    def tell_payment(self, item, sign=1, *, at=None):
        price = PACK_PRICE if item["product_id"] == self.pack_key else PRICE
        self.tell(Kind.PAYMENT, at=at, revenue=sign * item["quantity"] * cents(price))

    def told_when_undone(self, event, undo):
        """Return a function that tries an undo, tells the accountant of its success, and returns whether it could."""

        def undo_and_tell():
            if is_undone := undo():
                event.is_undone = True
            return is_undone

        return undo_and_tell

    def name_the_cost(self):
        if fields := self.costs.of_product:
            made(self.send("PATCH", f"/products/{self.key}", **fields))
            self.accountant.product_costs[clocks.now()] = Fraction(fields.get("cost") or fields["purchase_cost"]) * 100

    def name_the_last_day_of_set_up(self, day):
        made(self.send("PATCH", f"/locations/{self.shelf.location}", set_up_until=day and f"{day}"))
        self.accountant.set_up_until[self.shelf.location] = day

    # Judgements

    @property
    def promised(self):
        return sum(self.units_of(one.item) for one in self.shelf.promises)

    @property
    def free(self):
        """The units that the store may offer, by what it was told. They are negative if some are lacking."""
        return self.shelf.booked - self.promised

    def lacking_for(self, promise):
        """Return the units that a customer can't get if each unit goes to the earliest promise."""
        queue = sorted((time, one.path) for one in self.shelf.promises for time in one.times)
        return sum(path == promise.path for _, path in queue[max(self.shelf.units, 0) :])

    def read_stock(self):
        response = self.client.get(self.stock_path())
        return Counter() if response.status_code == 404 else made(response)

    def judge(self):
        shelf, stock = self.shelf, self.read_stock()
        assert stock["available"] <= max(self.free, 0), "the store offers units that are not there"
        assert stock["available"] == max(self.free, 0), "units on the shelf can't be sold"
        assert stock["short"] == max(-self.free, 0), "the shortage is not what is lacking"
        if shelf.is_known:
            found = stock["quantity"], stock["reserved"], stock["sold_ahead"]
            assert found == (shelf.units, min(self.promised, shelf.units), 0), "the stock is not the shelf"
            if promise := self.some_promise():
                waiting = sum(one["quantity"] for one in self.get(f"{promise.path}/waiting")["items"])
                assert waiting == self.lacking_for(promise), "the oldest promises are not served first"

    # Requests

    def get(self, path):
        return made(self.client.get(path))

    def send(self, method, path, /, **body):
        response = self.client.open(path, method=method, json=body or None)
        self.requests_sent += 1
        print(method, path, body, response.status_code)  # noqa: T201 - pytest shows it after a failure
        return response

    def post(self, path, /, **body):
        return made(self.send("POST", path, **body))

    def insist(self, kind, method, path, /, *, fits, **body):
        """Send a request, and after a refusal again with the flag. `fits` is whether the units suffice, if known."""
        response = self.send(method, path, **body)
        is_refused = response.json.get("code") in REFUSALS
        assert fits is not False or is_refused, "a request without the flag got units that are not there"
        assert not (fits and is_refused), "a request was refused although its units are there"
        if is_refused:
            self.insisted[kind] += 1
            response = self.send(method, path, **body, allow_short=True)
        return made(response)

    def stock_path(self, suffix=""):
        return f"/stocks/{self.key}{suffix}?location={self.shelf.location}"

    def basket(self, item):
        return {"items": [item], "payments": [CARD], "location": self.shelf.location}

    def run_batch(self, kind, **line):
        """Return a function that undoes the line and tells whether it could, or None if the line is refused."""
        line |= {"product_id": self.key, "location": self.shelf.location}
        batch = self.send("POST", f"/batches/{kind}", lines=[line]).json

        def undo():
            return not self.send("DELETE", f"/batches/{batch['batch_id']}").json["lines"][0]["problem"]

        if batch["lines"][0]["problem"]:
            return None
        if kind == "counts":
            event = self.tell(Kind.COUNT, line["quantity"], at=line.get("counted_at"))
        else:
            event = self.tell(Kind.DELIVERY, line["delta"], cost=line.get("unit_cost"))
        return self.told_when_undone(event, undo)

    def receive_by_hand(self, units):
        named = self.some_cost_or_none()
        self.post(self.stock_path("/adjustments"), delta=units, reason="RECEIVED", **named)
        self.tell(Kind.DELIVERY, units, cost=named.get("unit_cost"))

    def receive_in_a_batch(self, units, cost=None):
        named = {"unit_cost": cost} if cost else self.some_cost_or_none()
        return self.run_batch("adjustments", delta=units, reason="RECEIVED", **named)

    def receive_a_purchase(self, units, cost=None):
        path, event = self.buy(units, cost or self.some_cost())
        items = [self.item(units)]
        return self.told_when_undone(
            event, lambda: self.send("POST", f"{path}/corrections", items=items).json.get("code") != "STOCK_SHORT"
        )

    def receive_at_a_mistyped_cost(self, units):
        path, event = self.buy(units, MISTYPED_COST)

        def correct():
            cost = self.some_cost()
            self.post(f"{path}/costs", items=[{"product_id": self.key, "unit_cost": cost}])
            event.cost = Fraction(cost) * 100

        self.late_costs.append(correct)

    def buy(self, units, cost):
        """Return the path of a purchase order that has arrived, and what the accountant has heard of it."""
        items = [self.item(units)]
        order = {"supplier_id": self.supplier_id, "items": [items[0] | {"unit_cost": cost}]}
        draft = self.post("/purchase-orders", **order, location=self.shelf.location)
        path = f"/purchase-orders/{draft['purchase_order_id']}"
        self.post(f"{path}/dispatch")
        self.post(f"{path}/arrivals", items=items)
        return path, self.tell(Kind.DELIVERY, units, cost=cost)

    def ring_up(self, item):
        """Return the path of a sale, and what the accountant has heard of it."""
        sale = self.insist("sale", "POST", "/sales", fits=self.units_of(item) <= self.free, **self.basket(item))
        return f"/orders/{sale['order_id']}", self.tell_sale(item)

    # Random parts

    def pick(self, *choices):
        return self.random.choice(choices)

    def item(self, units):
        return {"product_id": self.key, "quantity": units}

    def units_of(self, item):
        return item["quantity"] * (PACK_UNITS if item["product_id"] == self.pack_key else 1)

    def some_item(self, max_units):
        """Return some units or packs, or None if `max_units` is 0."""
        units = min(self.pick(1, 2, 3, 4, 6), max_units)
        packs = {"product_id": self.pack_key, "quantity": units // PACK_UNITS}
        return (packs if packs["quantity"] and self.pick(0, 0, 1) else self.item(units)) if units else None

    def some_cost(self):
        return self.pick(*self.costs.of_deliveries)

    def some_cost_or_none(self):
        """A delivery may leave its cost out if the product has the only one."""
        is_plain = self.accountant.product_costs and len(self.costs.of_deliveries) == 1 and not self.late_costs
        return {} if is_plain and self.pick(0, 0, 1) else {"unit_cost": self.some_cost()}

    def some_promise(self):
        return self.pick(*self.shelf.promises or [None])

    # Deliveries, counts and late bookings

    def shelve_a_delivery(self):
        units = self.pick(1, 2, 3, 6)
        ways = self.receive_by_hand, self.receive_in_a_batch, self.receive_a_purchase, self.receive_at_a_mistyped_cost
        receive = self.pick(*ways)
        self.shelf.units += units
        self.shelf.unbooked.append(Unbooked(units, lambda: receive(units)))

    def receive_a_delivery(self):
        self.shelve_a_delivery()
        self.shelf.unbooked.pop().book()

    def own_goods(self):
        """Goods lie on the shelf before the store has heard of them."""
        units = self.pick(2, 5, 12)
        self.shelf.units += units
        self.shelf.unbooked.append(Unbooked(units, self.count))

    def book_a_late_cost(self):
        if self.late_costs:
            self.late_costs.pop(0)()

    def revalue(self):
        if self.read_stock()["quantity"] > 0:
            cost = self.some_cost()
            self.post(self.stock_path("/revaluations"), unit_cost=cost)
            self.tell(Kind.REVALUATION, cost=cost)

    def misplace(self):
        """Units vanish or turn up. Somebody corrects the stock later, or counts it."""
        shelf, units = self.shelf, max(self.pick(-2, -1, 1, 2), -self.shelf.units)

        def correct():
            if shelf.needs_count or shelf.booked < 0 or self.pick(0, 1):
                self.count()
            else:
                path = self.stock_path("/adjustments")
                self.insist("correction", "POST", path, fits=None, delta=units, reason="CORRECTION")
                self.tell(Kind.CORRECTION, units)

        if units:
            shelf.units += units
            shelf.unbooked.append(Unbooked(units, correct))

    def book(self, *kinds):
        """Make one of the late bookings, of any kind by default. Return whether there was one."""
        if waiting := [one for one in self.shelf.unbooked if not kinds or one.kind in kinds]:
            self.shelf.unbooked.remove(late := self.pick(*waiting))
            late.book()
        return bool(waiting)

    def book_everything(self, *kinds):
        while self.book(*kinds):
            self.judge()

    def count(self):
        """A count makes the late bookings needless, but a till still sends its offline sales."""
        shelf = self.shelf
        fits = shelf.units >= self.promised or None
        self.insist("count", "PUT", self.stock_path(), fits=fits, quantity=shelf.units)
        self.tell(Kind.COUNT, shelf.units)
        shelf.needs_count = False
        shelf.unbooked = [Unbooked(0, one.book, one.kind) for one in shelf.unbooked if one.kind == "offline"]

    def count_on_paper(self):
        self.book_everything("offline")
        shelf = self.shelf
        line = {"quantity": shelf.units, "counted_at": books.note_moment(), "allow_short": True}
        difference = shelf.units - shelf.booked
        shelf.unbooked = [Unbooked(difference, lambda: self.run_batch("counts", **line) or self.count(), "paper")]

    def notice(self, units, undo, kind="other"):
        """Undo a booking of `units` too many, now or later. A late undo may be refused, and then somebody counts."""
        earlier = list(self.shelf.unbooked)

        def undo_late():
            was_miscounted = any(one.kind == "miscount" and one not in earlier for one in self.shelf.unbooked)
            if (kind == "delivery" and was_miscounted) or not undo():  # the store believes the later count
                self.count()

        self.shelf.unbooked.append(Unbooked(-units, undo_late, kind))
        if self.pick(0, 1):
            self.judge()
            self.shelf.unbooked.pop()
            if not undo():
                assert self.promised, "a mistake can't be undone although nothing has happened since"
                self.count()

    def book_a_delivery_that_never_came(self):
        units, receive = self.pick(1, 4, TYPO), self.pick(self.receive_in_a_batch, self.receive_a_purchase)
        self.notice(units, receive(units, self.pick(self.some_cost(), self.some_cost(), MISTYPED_COST)), "delivery")

    def mistype_a_count(self):
        self.book_everything("offline", "paper")
        if (typed := self.pick(0, 2, TYPO)) != self.shelf.booked:
            self.notice(
                typed - self.shelf.booked, self.run_batch("counts", quantity=typed, allow_short=True), "miscount"
            )

    def break_a_unit(self):
        if self.shelf.units:
            if self.shelf.booked < 1:
                self.book_everything()
            path = self.stock_path("/adjustments")
            reason, kind = self.pick(("DAMAGED", Kind.DAMAGE), ("LOST", Kind.LOSS))
            self.insist("damage", "POST", path, fits=self.free >= 1, delta=-1, reason=reason)
            self.tell(kind, -1)
            self.shelf.units -= 1

    def transfer(self):
        source, [other] = self.shelf, [one for one in self.shelves if one is not self.shelf]
        if (units := min(source.units, self.free, 3)) > 0:
            items = [self.item(units)]
            draft = self.post("/transfers", items=items, to=other.location, **{"from": source.location})
            path = f"/transfers/{draft['transfer_id']}"
            self.post(f"{path}/dispatch")
            dispatch = self.tell(Kind.DISPATCH, -units)

            def receive():
                self.post(f"{path}/arrivals", items=[item | {"already_counted": 0} for item in items])
                self.tell(Kind.ARRIVAL, units, cause=dispatch)

            source.units, other.units = source.units - units, other.units + units
            other.unbooked.append(Unbooked(units, receive))

    # At the till

    def sell(self):
        if item := self.some_item(self.shelf.units):
            self.sales.append((*self.ring_up(item), item))
            self.shelf.units -= self.units_of(item)

    def sell_offline(self):
        if item := self.some_item(self.shelf.units):
            sale = self.basket(item) | {"sold_at": books.note_moment()}

            def upload():
                self.post("/sales", **sale)
                self.tell_sale(item, at=sale["sold_at"])

            self.shelf.units -= self.units_of(item)
            self.shelf.unbooked.append(Unbooked(-self.units_of(item), upload, "offline"))

    def mistype_a_sale(self):
        """Ring up units that never leave. A return corrects that."""
        path, sale = self.ring_up(item := self.item(TYPO))

        def take_back():
            self.post(f"{path}/returns", items=[item])
            self.tell_return(item, sale)
            return True

        self.notice(-TYPO, take_back)

    def abandon_a_basket(self):
        """Sell anyway what was mistyped. The payment is refused, or the server dies, and the customer leaves."""
        sale = self.basket(self.item(TYPO)) | {"allow_short": True}
        if self.pick(0, 1):
            payments = [{"gift_card": self.post("/gift-cards")["code"], "amount": "1.00"}, CARD]
            assert self.send("POST", "/sales", **sale | {"payments": payments}).json["code"] == "INSUFFICIENT_BALANCE"
        else:
            self.interrupt(sale)

    def interrupt(self, sale):
        with patch.object(order_rows, "complete_sale", side_effect=CrashError) as planted:
            assert self.send("POST", "/sales", **sale).status_code >= 500
        order_id = planted.call_args.args[0].head.order_id
        crash_recovery.finish_placing(order_id, pending_before=clocks.now() + timedelta(hours=1))

    def sell_anyway_at_an_older_till(self):
        """It books units `for_sale` first. They are on offer until they are sold, corrected or counted."""
        shelf, path = self.shelf, self.stock_path("/adjustments")
        if self.promised > max(shelf.booked, 0):
            return
        offered = max(self.free, 0)
        is_typo = shelf.units <= offered or self.pick(0, 1)
        lacking = TYPO if is_typo else shelf.units - offered
        self.post(path, delta=lacking, reason="FOUND", for_sale=True)
        self.judge_units_for_sale(offered + lacking)
        if is_typo:
            self.pick(self.count, lambda: self.post(path, delta=-lacking, reason="CORRECTION"))()
        else:
            self.post("/sales", **self.basket(self.item(shelf.units)))
            self.tell_sale(self.item(shelf.units))
            shelf.units, shelf.needs_count = 0, shelf.needs_count or bool(self.promised)

    def judge_units_for_sale(self, offered):
        stock = self.read_stock()
        assert (stock["available"], stock["short"]) == (offered, offered - self.free), "invented units are not shown"

    def take_back(self):
        if self.sales:
            (path, sale, item), restock = self.sales.pop(), self.pick(1, 2, 3) > 1
            path, more, sale = self.pick((f"{path}/returns", {}, sale), ("/returns", CARD, None))
            self.post(path, items=[item | {"restock": restock}], location=self.shelf.location, **more)
            self.tell_return(item, sale)
            if not restock:
                self.tell(Kind.DAMAGE, -self.units_of(item))
            self.shelf.units += self.units_of(item) * restock

    def exchange(self):
        if self.sales and self.shelf.units:
            path, sale, item = self.sales.pop()
            basket = self.basket(self.item(self.units_of(item) + 1))
            self.insist("exchange", "POST", f"{path}/exchanges", fits=self.free >= 1, returned=[item], **basket)
            self.tell_return(item, sale)
            self.tell_sale(*basket["items"])
            self.shelf.units -= 1

    # Orders

    def place(self):
        item = self.some_item(4)
        body = {"items": [item], "location": self.shelf.location}
        order = self.insist("order", "POST", "/orders", fits=self.units_of(item) <= self.free, **body)
        self.shelf.promises.append(
            Promise(f"/orders/{order['order_id']}", item, [self.requests_sent] * self.units_of(item), clocks.now())
        )

    def edit(self):
        if (promise := self.some_promise()) and not promise.is_paid:
            item = self.some_item(6)
            fits = self.units_of(item) - self.units_of(promise.item) <= max(self.free, 0)
            self.insist("edit", "PUT", f"{promise.path}/items", fits=fits, items=[item])
            promise.item = item
            promise.times = (promise.times + [self.requests_sent] * self.units_of(item))[: self.units_of(item)]

    def cancel(self):
        if promise := self.some_promise():
            if promise.is_paid:
                self.post(f"{promise.path}/cancellations", items=[promise.item])
                self.tell_payment(promise.item, -1)
            else:
                made(self.send("DELETE", promise.path))
            self.shelf.promises.remove(promise)

    def hand_over(self):
        shelf, promise = self.shelf, self.some_promise()
        item = promise and promise.item | self.pick({}, {"quantity": 1})
        if not item or self.units_of(item) > shelf.units:
            return
        if not promise.is_paid:
            promise.is_paid = bool(self.post(f"{promise.path}/payment", **CARD))
            self.tell_payment(promise.item)
        is_ready = self.units_of(item) <= self.units_of(promise.item) - self.lacking_for(promise)
        body = {} if item == promise.item and self.pick(0, 1) else {"items": [item]}
        self.insist("handover", "POST", f"{promise.path}/fulfilment", fits=is_ready if shelf.is_known else None, **body)
        self.tell(Kind.SALE, -self.units_of(item))
        self.has_handed_over_late |= promise.placed_at.date() < clocks.now().date()
        shelf.units -= self.units_of(item)
        promise.item = item | {"quantity": promise.item["quantity"] - item["quantity"]}
        del promise.times[: self.units_of(item)]
        if not promise.item["quantity"]:
            shelf.promises.remove(promise)

    ACTIONS = {  # noqa: RUF012 - each with its weight
        **dict.fromkeys((shelve_a_delivery, place), 5),
        **dict.fromkeys((sell, hand_over, book), 4),
        **dict.fromkeys((sell_offline, book_everything, book_a_delivery_that_never_came), 2),
        **dict.fromkeys((edit, cancel, exchange, break_a_unit, count, transfer), 2),
        **dict.fromkeys((count_on_paper, mistype_a_count, take_back), 1),
        **dict.fromkeys((mistype_a_sale, abandon_a_basket, sell_anyway_at_an_older_till), 1),
        **dict.fromkeys((misplace, revalue, book_a_late_cost), 1),
    }
    FIRST_ACTIONS = (count, count, receive_a_delivery, sell, sell_offline, place, mistype_a_count, count_on_paper)
