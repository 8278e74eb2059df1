"""A shop in memory, with two locations, one till at `main`, one gift card and one customer, who earns points.

It imports nothing from the store. Amounts are whole cents. The methods take the bodies of the API's requests. A method
that raises `RefusedError` may leave the model half changed, so the caller works on a copy.
"""

from collections import Counter
from copy import deepcopy
from dataclasses import dataclass, field
from fractions import Fraction
from itertools import takewhile

from tests.support.stateful.amounts import cents, require, rounded, spread
from tests.support.stateful.goods import MAIN, Purchase, Transfer, units_of
from tests.support.stateful.parts import divide_refund, find_costs, find_values, list_pieces
from tests.support.stateful.promotions import find_savings

INVALID, CONFLICT, NO_BALANCE = "REQUEST_INVALID", "ORDER_STATE_CONFLICT", "INSUFFICIENT_BALANCE"
CASH, GIFT_CARD, CREDIT, POINTS = "payments:CASH", "gift_cards", "store_credit", "loyalty_points"
ACCOUNT = "receivables"
POINTS_PER_100_CENTS = 7


@dataclass(eq=False)
class Change:
    """A line of a batch, or a single count or adjustment."""

    kind: str
    product_id: str
    before: int
    after: int
    outcome: str
    taken_back: str | None = None
    paid: int = 0
    delta: int = 0
    missed: int = 0  # what it has added to the missing units
    moves: int = 0  # of its stock, once it was made
    is_relied_on: bool = False  # a count that stands in for a late sale or a corrected arrival
    settled: int = 0  # of a shortage
    replaced: int = 0  # the units that were sold ahead before a count


@dataclass
class Product:
    price: int
    rates: dict
    price_per: int = 1  # more for a product that is sold by the gram
    sale_price: int | None = None
    prices: dict = field(default_factory=dict)  # by location
    stocks: dict = field(default_factory=dict)
    pack_of: str | None = None  # a pack has no stocks
    pack_units: int = 1
    costs: list = field(default_factory=list)  # each one that was named for a unit
    freight: int = 0  # of all deliveries that it was a part of

    def charged(self, location):
        price = self.prices.get(location, self.price)
        return price if self.sale_price is None else min(self.sale_price, price)

    def value_at(self, unit_cost, units):
        return rounded(Fraction(unit_cost) * 100 * units / self.price_per)

    def name_cost(self, unit_cost):
        self.costs.append(Fraction(unit_cost) * 100 / self.price_per)

    @property
    def cost_range(self):
        """The bounds of a unit's cost. What was paid is whole cents, and one unit may bear all the freight."""
        return min(self.costs) - 1, max(self.costs) + 1 + self.freight


@dataclass
class Line:
    product_id: str | None  # None loads the gift card
    quantity: int
    price: int
    payable: int = 0
    taxes: Counter = field(default_factory=Counter)
    handed_over: int = 0
    returned: int = 0
    given_up: int = 0
    refunded: int = 0
    taxes_refunded: Counter = field(default_factory=Counter)
    early: Counter = field(default_factory=Counter)  # refunded without units, for those still out: None and each tax
    rest_cost: int | None = None  # of the `rest_units`, once a cancellation has made them dearer
    rest_units: int = 0

    @property
    def kept(self):
        return self.quantity - self.returned - self.given_up

    @property
    def waiting(self):
        return self.quantity - self.handed_over - self.given_up


@dataclass
class Payment:
    account: str
    amount: int
    refunded: int = 0
    credited: int = 0  # refunded as store credit or points instead
    is_rounded: bool = False
    origins: tuple = ()  # for the credit of an exchange: the payments and amounts that first paid it
    traced_cash: int = 0  # what it has refunded to those of them that were rounded

    def trace(self, amount):
        """Return the first payments that get the next refund, each with its part."""
        parts, skipped = [], self.refunded + self.credited
        for first, whole in self.origins or ((self, self.amount),):
            if (part := min(whole - skipped, amount)) > 0:
                parts.append((first, part))
                amount -= part
            skipped = max(skipped - whole, 0)
        return parts


@dataclass(frozen=True)
class Earning:
    """The points of an order, and the money that has earned them."""

    earned: int = 0
    kept: int = 0
    unrefunded: int = 0
    kept_net: int = 0

    def after(self, refunds, taxes):
        """Return what is left after these refunds, which are triples of a payment, an account and an amount."""
        shares = [spread(tax, [amount for *_, amount in refunds]) for tax in taxes.values() if refunds]
        own = [(index, amount) for index, (payment, _, amount) in enumerate(refunds) if payment.account != POINTS]
        unrefunded = self.unrefunded - sum(amount for _, amount in own)
        net = self.kept_net - sum(amount - sum(parts[index] for parts in shares) for index, amount in own)
        kept = min(max(net // 100 * POINTS_PER_100_CENTS, 0), self.kept) if unrefunded > 0 else 0
        return Earning(self.earned, kept, unrefunded, net)


@dataclass
class Order:
    lines: list
    discounts: list
    location: str
    promotions: list = field(default_factory=list)
    savings: dict = field(default_factory=dict)  # by promotion, for each line
    taken: dict = field(default_factory=dict)  # the units, by promotion and line
    pieces: dict = field(default_factory=dict)
    uncollected: int = 0  # of the savings that cancellations have ended
    earning: Earning = Earning()
    taxes_paid_back: Counter = field(default_factory=Counter)
    status: str = "CONFIRMED"
    is_paid_at_till: bool = False
    payments: list = field(default_factory=list)
    cash_paid_out: int = 0

    @property
    def total(self):
        return sum(line.payable for line in self.lines)

    @property
    def goods(self):
        return sum(line.payable for line in self.lines if line.product_id)

    @property
    def paid_in_points(self):
        return sum(payment.amount for payment in self.payments if payment.account == POINTS)

    @property
    def paid(self):
        return sum(payment.amount for payment in self.payments)

    @property
    def paid_back(self):
        return sum(payment.refunded + payment.credited for payment in self.payments)


@dataclass
class Debt:
    """What is left of a payment on account."""

    order: Order
    open: int
    written_off: int = 0


@dataclass
class Shop:
    products: dict
    prices_include_tax: bool
    cash_step: int
    is_exempt: bool
    promotions: list
    orders: list = field(default_factory=list)
    batches: list = field(default_factory=list)
    documents: list = field(default_factory=list)
    undone_batches: set = field(default_factory=set)
    accounts: Counter = field(default_factory=Counter)  # debits less credits
    receipts: list = field(default_factory=list)  # the shift and the amount of each
    limit: int | None = None  # of the customer's account
    limit_set: int = 0
    written_off_since: int = 0
    debts: list = field(default_factory=list)
    shift: int = 1
    drawer: int = 0
    cash_moved: int = 0

    # Stock and batches

    def stock(self, product_id, location=MAIN):
        return self.products[product_id].stocks[location]

    def reserved(self, product_id, location=MAIN):
        return self.waiting_in(*(order for order in self.orders if order.location == location))[product_id]

    @property
    def stocked(self):
        return [key for key, product in self.products.items() if not product.pack_of]

    def unpack(self, product_id, quantity):
        """Return the product whose stock a quantity takes, and the units."""
        product = self.products.get(product_id)
        return (
            (product.pack_of, quantity * product.pack_units) if product and product.pack_of else (product_id, quantity)
        )

    def stock_units_of(self, items):
        return sum((Counter(dict([self.unpack(item["product_id"], item["quantity"])])) for item in items), Counter())

    def available(self, product_id, location=MAIN):
        return max(self.stock(product_id, location).units - self.reserved(product_id, location), 0)

    def short(self, product_id, location=MAIN):
        stock = self.stock(product_id, location)
        return stock.sold_ahead + max(self.reserved(product_id, location) - stock.units, 0)

    def waiting_in(self, *orders):
        lines = (line for order in orders if order.status != "CANCELLED" for line in order.lines if line.product_id)
        return self.stock_units_of({"product_id": line.product_id, "quantity": line.waiting} for line in lines)

    def require_stock(self, order, body, held=()):
        """Refuse an order that has reserved more than it `held` of a stock that is now short, unless it insists."""
        is_short = any(self.short(key, order.location) for key in self.waiting_in(order) - Counter(held))
        require(not is_short or "allow_short" in body or "sold_at" in body, "STOCK_SHORT")

    def change(self, kind, line, location=MAIN):
        product_id = line["product_id"]
        product, stock = self.products[product_id], self.stock(product_id, location)
        if kind == "prices":
            before, product.price = product.price, cents(line["price"])
            return Change(
                kind, product_id, before, product.price, "unchanged" if before == product.price else "changed"
            )
        before, after = stock.units, line["quantity"] if kind == "counts" else stock.units + line["delta"]
        if before - after > self.available(product_id, location):
            return Change(kind, product_id, before, before, "refused")
        delta, missing = after - before, stock.missing
        short, replaced = self.short(product_id, location), stock.sold_ahead * (kind == "counts")
        change = Change(kind, product_id, before, after, "changed" if delta or replaced else "unchanged", delta=delta)
        if "unit_cost" in line:
            product.name_cost(line["unit_cost"])
            change.paid = product.value_at(line["unit_cost"], delta)
            stock.move(delta)
        else:
            stock.correct(delta)
        stock.missing = max(stock.missing - replaced, 0)  # what was sold ahead had been missing
        stock.sold_ahead -= replaced
        stock.settle()
        change.after = stock.units
        change.missed = stock.missing - missing
        change.moves = stock.moves
        change.settled = short - self.short(product_id, location)
        change.replaced = replaced
        stock.changes.append(change)
        return change

    def change_stock(self, kind, line, location):
        code = "COUNT_BELOW_RESERVED" if kind == "counts" else "STOCK_SHORT"
        require(self.change(kind, line, location).outcome != "refused", code)

    def revalue(self, product_id, body):
        self.products[product_id].name_cost(body["unit_cost"])

    def set_sale_price(self, product_id, body):
        self.products[product_id].sale_price = body["sale_price"] and cents(body["sale_price"])

    def run_batch(self, kind, body):
        self.batches.append([self.change(kind, line) for line in body["lines"]])

    def repeat_batch(self, number, body):
        """Try the refused lines again, unless the batch was undone. Return whether any was tried."""
        batch = [] if number in self.undone_batches else self.batches[number]
        refused = [index for index, change in enumerate(batch) if change.outcome == "refused"]
        for index in refused:
            batch[index] = self.change(batch[index].kind, body["lines"][index])
        return bool(refused)

    def undo_batch(self, number):
        self.undone_batches.add(number)
        for change in self.batches[number]:
            if change.outcome == "changed" and change.taken_back in (None, "refused"):
                change.taken_back = self._undo(change, self.products[change.product_id])

    def _undo(self, change, product):
        if change.kind == "prices":
            if product.price != change.after:
                return "unchanged" if product.price == change.before else "refused"
            product.price = change.before
        elif change.is_relied_on:
            return "refused"
        else:
            stock = product.stocks[MAIN]
            later, added = stock.changes[stock.changes.index(change) + 1 :], change.delta
            if any(one.kind == "counts" for one in later) or added > self.available(change.product_id) + change.settled:
                return "refused"
            stock.missing = max(stock.missing - change.missed, 0)
            stock.move(-added)
            stock.sold_ahead += change.replaced
            stock.settle()
            stock.changes.remove(change)
        return "changed"

    # Transfers and purchases

    def draft_transfer(self, body):
        self.documents.append(Transfer(body["to"], units_of(body["items"]), source=body["from"]))

    def draft_purchase(self, body):
        items = body["items"]
        self.documents.append(Purchase(body["location"], units_of(items), unit_cost=items[0]["unit_cost"]))

    def send_away(self, product_id, location, units):
        """Take available units out of a stock."""
        require(units <= self.available(product_id, location), "STOCK_SHORT")
        self.stock(product_id, location).move(-units)

    # Orders

    def quote(self, body):
        location = _location_of(body, MAIN)
        lines = [
            Line(item["product_id"], item["quantity"], self.products[item["product_id"]].charged(location))
            for item in body["items"]
        ]
        lines += [Line(None, 1, cents(load["amount"])) for load in body.get("gift_cards", ())]
        promotions = [
            one
            for one in (self.promotions if body.get("apply_promotions") else ())
            if location in one.get("locations", [location])
            if one.get("code") in (None, *body.get("promotion_codes", ()))
        ]
        return self._price(Order(lines, body.get("discounts", []), location, promotions), is_new=True)

    def _price(self, order, *, is_new):
        amounts = [
            rounded(Fraction(line.quantity * line.price, self.products[line.product_id].price_per))
            if line.product_id
            else line.price
            for line in order.lines
        ]
        weighed = {key for key, product in self.products.items() if product.price_per > 1}
        order.savings, order.taken = find_savings(order.promotions, order.lines, amounts, weighed)
        order.pieces = list_pieces(order, weighed)
        amounts = [amount - sum(parts) for amount, *parts in zip(amounts, *order.savings.values(), strict=True)]
        rates = [self.products[line.product_id].rates if line.product_id else {} for line in order.lines]
        for number, discount in enumerate(order.discounts):
            bases = [
                amounts[index] if line.product_id and discount.get("line", index) == index else 0
                for index, line in enumerate(order.lines)
            ]
            off = cents(discount.get("amount", 0)) + rounded(Fraction(sum(bases) * discount.get("percent", 0), 100))
            require(off <= sum(bases) or not is_new, INVALID)
            later = [one.get("line") for one in order.discounts[number + 1 :]]
            claims = sorted(
                (-amount, sorted(rates[index]), later.index(index) if index in later else -1, index)
                for index, amount in enumerate(amounts)
            )
            ranked = [index for *_, index in claims]
            parts = spread(min(off, sum(bases)), [bases[index] for index in ranked])
            amounts = [left - parts[ranked.index(index)] for index, left in enumerate(amounts)]
        for line, amount in zip(order.lines, amounts, strict=True):
            line.payable, line.taxes = amount, Counter()
        for code in set().union(*rates):
            exact = [
                Fraction(amount * own.get(code, 0), 100 + self.prices_include_tax * sum(own.values()))
                for amount, own in zip(amounts, rates, strict=True)
            ]
            for line, tax in zip(order.lines, spread(rounded(sum(exact)), exact), strict=True):
                line.taxes[code] = 0 if self.is_exempt else tax
                line.payable += line.taxes[code] - self.prices_include_tax * tax
        return order

    def place(self, body):
        self.orders.append(self.quote(body))
        self.require_stock(self.orders[-1], body)

    def change_items(self, order, body):
        require(order.status == "CONFIRMED", CONFLICT)
        held = self.waiting_in(order)
        missing = Counter({item["product_id"]: item["quantity"] for item in body["items"]})
        for line in order.lines:
            line.quantity = min(line.quantity, missing[line.product_id])
            missing[line.product_id] -= line.quantity
        for product_id, quantity in (+missing).items():
            price = self.products[product_id].charged(order.location)
            own = [one for one in order.lines if one.product_id == product_id]
            usable = [one for one in own if one.quantity and one.price == price]
            usable += [one for one in own if not one.quantity]
            if usable:
                usable[0].quantity, usable[0].price = usable[0].quantity + quantity, price
            else:
                order.lines.append(Line(product_id, quantity, price))
        order.discounts = [one for one in order.discounts if "line" not in one or order.lines[one["line"]].quantity]
        self._price(order, is_new=False)
        require(not order.paid or order.total > order.paid, CONFLICT)
        self.require_stock(order, body, held)

    def hand_over(self, order, body):
        require(order.status == "PAID", CONFLICT)
        left = Counter()
        for line, units in _choose_units(order, body.get("items"), lambda line: line.waiting):
            line.handed_over += units
            left.update(dict([self.unpack(line.product_id, units)]))
        earlier = takewhile(lambda one: one is not order, self.orders)
        served_first = self.waiting_in(*(one for one in earlier if one.location == order.location))
        for product_id in left.keys() - {None}:
            units, stock = left[product_id], self.stock(product_id, order.location)
            require("allow_short" in body or units <= stock.units - served_first[product_id], "STOCK_SHORT")
            stock.move(-units)
        if not any(line.waiting for line in order.lines):
            order.status = "FULFILLED"

    # Payments

    def book(self, debited, credited, amount):
        self.accounts[debited] += amount
        self.accounts[credited] -= amount

    @property
    def available_credit(self):
        return max((self.limit or 0) - self.accounts[ACCOUNT], 0)

    def cover_debts(self, amount, order=None, *, is_written_off=False):
        """Cover the debts of an order, then the oldest. Money that finds none open recovers what was written off."""
        written_off = 0
        for debts in ([one for one in self.debts if one.order is order], self.debts):
            for debt in debts:
                part = min(amount, debt.open)
                debt.open, amount = debt.open - part, amount - part
                debt.written_off += part * is_written_off
                written_off += part * is_written_off
            for debt in debts:
                part = min(amount, debt.written_off)
                debt.written_off, amount, written_off = debt.written_off - part, amount - part, written_off - part
        self.book("bad_debts", ACCOUNT, written_off)
        self.written_off_since = max(self.written_off_since + written_off, 0)
        self.limit = max(self.limit_set - self.written_off_since, 0)

    def print_receipt(self, body, money):
        """Post pairs of an account and an amount to the till, if the request names it."""
        if "till" in body and money:
            self.receipts.append((self.shift, sum(amount for _, amount in money)))
            self.drawer += sum(amount for account, amount in money if account == CASH)

    def _take(self, order, tender):
        due = order.total - order.paid
        amount = collected = cents(tender["amount"]) if "amount" in tender else due
        require(0 < amount <= due or amount == due, INVALID)
        if "tendered" in tender:
            account, collected = CASH, rounded(amount, self.cash_step)
            if cents(tender["tendered"]) < collected:
                amount = collected = cents(tender["tendered"])
        elif tender.get("method") == "STORE_POINTS":
            account, most = POINTS, order.goods - _paid_by(order, POINTS, ACCOUNT)
            least = amount if "amount" in tender else 1
            require(least <= most, INVALID)
            require(least <= -self.accounts[POINTS], NO_BALANCE)
            amount = collected = min(amount, most, -self.accounts[POINTS])
        elif tender.get("method") == "STORE_ACCOUNT":
            account, most = ACCOUNT, order.goods - _paid_by(order, POINTS, ACCOUNT, CREDIT)
            least = amount if "amount" in tender else 1
            require(self.limit is not None and least <= most, INVALID)
            require(least <= self.available_credit, NO_BALANCE)
            amount = collected = min(amount, most, self.available_credit)
            self.debts.append(Debt(order, max(amount + min(self.accounts[ACCOUNT], 0), 0)))
        elif "method" in tender:
            account = f"payments:{tender['method']}"
        else:
            account = GIFT_CARD if "gift_card" in tender else CREDIT
            require(-self.accounts[account] >= (amount if "amount" in tender else 1), NO_BALANCE)
            amount = collected = min(amount, -self.accounts[account])
        order.payments.append(
            Payment(account, amount, is_rounded="tendered" in tender, origins=tender.get("origins", ()))
        )
        self.book(account, "customer_deposits", amount)
        self.book(account, "cash_rounding", collected - amount)
        if amount == due:
            order.status = "PAID"
            for line in order.lines:
                self.book("customer_deposits", "sales" if line.product_id else GIFT_CARD, line.payable)
                for code, tax in line.taxes.items():
                    self.book("sales", f"tax:{code}", tax)
            self._earn(order)
        return account, collected

    def _earn(self, order):
        paid, net = order.goods - order.paid_in_points, order.goods - sum(line.taxes.total() for line in order.lines)
        earned = net * paid // (order.goods or 1) // 100 * POINTS_PER_100_CENTS
        rounded_net = (2 * net * paid + order.goods) // (2 * order.goods or 1)
        order.earning = Earning(earned, earned, paid, rounded_net)
        self.book("loyalty_costs", POINTS, earned)

    def pay(self, order, body):
        require(order.status == "CONFIRMED", CONFLICT)
        self.print_receipt(body, [self._take(order, body)])
        order.is_paid_at_till |= "till" in body

    def sell(self, body):
        order, money = self.quote(body), []
        for tender in body["payments"] or ([] if order.total else [{"method": "CARD"}]):  # free goods need none
            require(order.status == "CONFIRMED", INVALID)
            money.append(self._take(order, tender))
        require(order.status == "PAID", INVALID)
        self.orders.append(order)
        if "sold_at" in body:  # an offline sale finds the units that a later count has taken off
            for product_id, sold in self.stock_units_of(body["items"]).items():
                stock = self.stock(product_id, order.location)
                if stock.standing_counts:
                    stock.standing_counts[0].is_relied_on = True
                    stock.correct(sold)
        self.require_stock(order, body)
        self.hand_over(order, {"allow_short": True})
        self.print_receipt(body, money)

    # Refunds

    def _refund(self, order, chosen, count, smaller=None):
        """Add the chosen units to this `count` of their lines, book their refund, and return it."""
        if order.pieces or any(line.rest_cost is not None for line in order.lines):
            before = find_values(order, self.prices_include_tax)
            _count_back(chosen, count)
            return self._refund_difference(order, chosen, before, smaller)
        for line, units in chosen:
            setattr(line, count, getattr(line, count) + units)
        return sum(self._refund_units(line, units, smaller) for line, units in chosen)

    def _refund_difference(self, order, chosen, before, smaller=None):
        """Book by how much the values of the kept units have fallen, or a `smaller` amount."""
        indexes = [index for line, _ in chosen for index, other in enumerate(order.lines) if other is line]
        amounts = divide_refund(order, indexes, before, find_values(order, self.prices_include_tax))
        total, so_far = sum(amounts.values()), 0
        paid_out = total if smaller is None else smaller
        require(paid_out <= total, INVALID)
        for index, amount in amounts.items():
            if amount:
                line, part = order.lines[index], paid_out * (so_far + amount) // total - paid_out * so_far // total
                left = (line.taxes - line.taxes_refunded).items()
                taxes = {code: rounded(Fraction(tax * amount, line.payable - line.refunded)) for code, tax in left}
                self._book_return(
                    line, part, {code: rounded(Fraction(tax * part, amount)) for code, tax in taxes.items()}
                )
                so_far += amount
        return paid_out

    def _price_alone(self, order):
        """Return the order of only the kept units, and by how much they would be dearer in it."""
        rest = deepcopy(order)
        for line in rest.lines:
            line.quantity = line.kept
        self._price(rest, is_new=False)
        return rest, rest.goods - sum(find_costs(order, self.prices_include_tax).values())

    def _refund_wish(self, order, chosen):
        """Book the refund of units that the customer cancels, less what the rest loses by that."""
        shop, trial, same_units = deepcopy((self, order, chosen))
        in_full = shop._refund(trial, same_units, "given_up")
        rest, loss = self._price_alone(trial)
        codes = {code for line in order.lines for code in line.taxes}
        tolerance = (len(chosen) + 1) * (len(codes) + 1)
        granted = self._price_alone(order)[1] - order.uncollected
        loss -= granted if granted > tolerance else 0
        if not order.savings or loss <= tolerance:
            return self._refund(order, chosen, "given_up")
        before, costs = find_values(order, self.prices_include_tax), find_costs(trial, self.prices_include_tax)
        _count_back(chosen, "given_up")
        order.uncollected = max(loss - in_full, 0)
        rises = [max(rest.lines[index].payable - cost, 0) for index, cost in costs.items()]
        reductions = spread(rest.goods - sum(costs.values()) - min(loss, in_full), rises)
        for index, reduction in zip(costs, reductions, strict=True):
            line, cost = order.lines[index], rest.lines[index].payable - reduction
            has_lots = index in order.pieces or index in rest.pieces or line.rest_cost is not None
            if line.kept and (has_lots or cost != costs[index]):
                line.rest_cost, line.rest_units = cost, line.kept
        order.pieces = rest.pieces
        return self._refund_difference(order, chosen, before)

    def _refund_units(self, line, units, chosen=None):
        """Book the refund of units that the line already counts as back. `chosen` is a smaller amount."""

        def part(whole):
            back, each = line.returned + line.given_up, Fraction(whole, line.quantity)
            return rounded(each * back) - rounded(each * (back - units))

        taxes = Counter({code: part(tax) for code, tax in line.taxes.items()})
        net = part(line.payable - line.taxes.total())
        amount = part(line.payable) if self.prices_include_tax else net + taxes.total()
        out = line.quantity - line.returned - line.given_up + units
        early = Counter({code: rounded(Fraction(whole * units, out)) for code, whole in line.early.items()})
        amount, taxes, line.early = max(amount - early[None], 0), taxes - early, line.early - early
        if amount >= line.payable - line.refunded:
            amount, taxes = line.payable - line.refunded, line.taxes
        taxes = taxes & (line.taxes - line.taxes_refunded) if amount else {}
        if chosen is not None:
            require(chosen <= amount, INVALID)
            amount, taxes = chosen, {code: rounded(Fraction(tax * chosen, amount)) for code, tax in taxes.items()}
        self._book_return(line, amount, taxes)
        return amount

    def _book_return(self, line, amount, taxes):
        line.refunded += amount
        line.taxes_refunded.update(taxes)
        self.book("returns", "customer_deposits", amount)
        for code, tax in taxes.items():
            self.book(f"tax:{code}", "returns", tax)

    def _plan_refunds(self, order, amount, body, as_points=0, on_account=0, as_credit=0):
        """Return the refunds, what they leave of the order's earning, and the customer's points afterwards.

        The first `as_points`, `on_account` and `as_credit` pay for an exchange. Spent points are kept from the rest.
        """
        taxes = sum((line.taxes_refunded for line in order.lines), Counter()) - order.taxes_paid_back
        in_points, to_account = _part_in_points(order, amount), _part_on_account(order, amount) - on_account
        rest = CREDIT if body.get("method") == "STORE_CREDIT" else None

        def plan(kept_back):
            kept = min(kept_back, to_account)
            ways = [(POINTS, as_points), (POINTS, in_points - as_points + kept)]
            ways += [(ACCOUNT, on_account), (ACCOUNT, to_account - kept), (CREDIT, as_credit)]
            refunds = _divide(order, amount, [*ways, (POINTS, kept_back - kept), (rest, amount)])
            earning = order.earning.after(refunds, taxes)
            given = sum(part for _, account, part in refunds if account == POINTS)
            return refunds, earning, given - self.accounts[POINTS] - (order.earning.kept - earning.kept)

        _, earning, points = plan(0)
        return plan(min(max(-points, 0), earning.earned - earning.kept))

    def _pay_back(self, order, amount, body, *for_exchange):
        """Book a refund. Return the first payments of what has become store credit, each with its amount."""
        _, on_account, as_credit = for_exchange or (0, 0, 0)
        charged = _part_on_account(order, amount)
        is_method_unused = charged > on_account and amount <= charged + _part_in_points(order, amount) + as_credit
        require(not (is_method_unused and "method" in body), INVALID)
        refunds, earning, _ = self._plan_refunds(order, amount, body, *for_exchange)
        self.book(POINTS, "loyalty_costs", order.earning.kept - earning.kept)
        order.earning, money, credited = earning, [], []
        order.taxes_paid_back = sum((line.taxes_refunded for line in order.lines), Counter())
        for payment, chosen, whole in refunds:
            parts = payment.trace(whole)
            credited += parts if chosen == CREDIT else []
            payment.refunded += whole * (not chosen)
            payment.credited += whole * bool(chosen)
            for first, part in parts:
                account, paid_out = chosen or first.account, part
                if first.is_rounded and not chosen:
                    payment.traced_cash += part * (first is not payment)
                    paid_out = max(self._round_cash_refunds(order) - order.cash_paid_out, 0)
                    order.cash_paid_out += paid_out
                self.book("customer_deposits", account, part)
                if account == ACCOUNT:
                    self.cover_debts(part, order)
                self.book("cash_rounding", account, paid_out - part)
                money.append((account, -paid_out))
        self.print_receipt(body, money)
        return credited

    def _round_cash_refunds(self, order):
        """Whole payments go back as they were collected. All other cash is rounded once."""
        cash = [payment for payment in order.payments if payment.is_rounded]
        whole = sum(rounded(one.amount, self.cash_step) for one in cash if one.refunded == one.amount)
        traced = sum(payment.traced_cash for payment in order.payments)
        return whole + rounded(traced + sum(one.refunded for one in cash if one.refunded < one.amount), self.cash_step)

    def refund_without_units(self, order, body):
        require(order.status in ("PAID", "FULFILLED"), CONFLICT)
        lines, amount = [line for line in order.lines if line.product_id and line.quantity], cents(body["refund"])
        left = [line.payable - line.refunded for line in lines]
        require(amount <= sum(left), INVALID)
        for index, line in enumerate(lines):
            if part := amount * sum(left[: index + 1]) // sum(left) - amount * sum(left[:index]) // sum(left):
                unrefunded = line.taxes - line.taxes_refunded
                taxes = {code: rounded(Fraction(tax * part, left[index])) for code, tax in unrefunded.items()}
                line.early.update(taxes | {None: part})
                self._book_return(line, part, taxes)
        self._pay_back(order, amount, body)

    def _return_units(self, order, item, location, chosen=None):
        product_id, quantity = self.unpack(item["product_id"], item["quantity"])
        units = _choose_units(order, [item], lambda line: line.handed_over - line.returned)
        amount = self._refund(order, units, "returned", chosen)
        if item["restock"]:
            self.stock(product_id, location).receive(quantity)
        return amount

    def take_back(self, order, body):
        chosen = cents(body["refund"]) if "refund" in body else None
        location = _location_of(body, order.location)
        self._pay_back(order, self._return_units(order, *body["items"], location, chosen), body)

    def return_without_order(self, body):
        order = self.quote({"apply_promotions": True} | body)
        for product_id, units in self.stock_units_of(item for item in body["items"] if item["restock"]).items():
            self.stock(product_id, order.location).receive(units)
        for line in order.lines:
            self._book_return(line, line.payable, line.taxes)
        order.payments.append(Payment("payments:CARD", order.total))  # stands for the sale that the store never saw
        self._pay_back(order, order.total, body)

    def exchange(self, order, body):
        body = body | {"location": _location_of(body, order.location)}
        amount = self._return_units(order, *body["returned"], body["location"])
        total, in_points = self.quote(body).total, _part_in_points(order, amount)
        refunds, _, points_after = self._plan_refunds(order, amount, {})
        points = min(in_points, max(points_after, 0), total)
        charged = allowed = _part_on_account(order, amount)
        if self._find_credit_after(order, charged) < charged:
            allowed = self._find_credit_after(order, sum(part for _, account, part in refunds if account == ACCOUNT))
        on_account = min(allowed, total - points)
        credit = min(amount - in_points - charged, total - points - on_account)
        require("payments" not in body or points + on_account + credit < total, INVALID)
        credited = self._pay_back(order, amount, body, points, on_account, credit)
        returned = [{"method": "STORE_POINTS", "amount": Fraction(points, 100)}]
        returned += [
            {"method": "STORE_ACCOUNT", "amount": Fraction(on_account, 100)},
            {"amount": Fraction(credit, 100), "origins": tuple(credited)},
        ]
        self.sell(body | {"payments": [one for one in returned if one["amount"]] + body.get("payments", [])})

    def _find_credit_after(self, order, refund):
        shop, order = deepcopy((self, order))
        if refund:
            shop.book("returns", ACCOUNT, refund)
            shop.cover_debts(refund, order)
        return shop.available_credit

    def give_up(self, order, body):
        require(order.status == "PAID", CONFLICT)
        chosen = _choose_units(order, body["items"], lambda line: line.waiting)
        if sum(units for _, units in chosen) == sum(line.waiting for line in order.lines):
            if not any(line.handed_over for line in order.lines):
                self.cancel(order, body)
                return
            order.status = "FULFILLED"
        amount = self._refund(order, chosen, "given_up") if body["undeliverable"] else self._refund_wish(order, chosen)
        self._pay_back(order, amount, body)

    def cancel(self, order, body):
        require(not any(line.handed_over for line in order.lines), CONFLICT)
        for line in order.lines if order.status == "PAID" else ():
            self._book_return(line, line.payable - line.refunded, line.taxes - line.taxes_refunded)
        at_own_till = {"till": True} if order.is_paid_at_till else {}
        self._pay_back(order, order.paid - order.paid_back, at_own_till if body is None else body)
        order.status = "CANCELLED"

    # The till

    def pay_out(self, body):
        amount = cents(body["amount"])
        require(amount <= -self.accounts[GIFT_CARD], NO_BALANCE)
        paid_out = rounded(amount, self.cash_step)
        self.book(GIFT_CARD, CASH, amount)
        self.book("cash_rounding", CASH, paid_out - amount)
        self.print_receipt(body, [(CASH, -paid_out)])

    def move_cash(self, shift, body):
        require(shift == self.shift, "SHIFT_CLOSED")
        amount = cents(body["amount"]) * (-1 if body["kind"] == "OUT" else 1)
        require(amount > 0 or self.drawer + amount >= 0, NO_BALANCE)
        self.drawer, self.cash_moved = self.drawer + amount, self.cash_moved + amount

    def close(self, body):
        counted, left = cents(body["counted"]), cents(body["left_in_drawer"])
        self.book(CASH, "cash_differences", counted - self.drawer)
        self.book(CASH, "cash_transfers", self.cash_moved - (counted - left))
        self.shift, self.drawer, self.cash_moved = self.shift + 1, left, 0


def _count_back(chosen, count):
    """Add units to this `count` of their lines. They use up their share of the refunds without units."""
    for line, units in chosen:
        line.early -= Counter({code: rounded(Fraction(whole * units, line.kept)) for code, whole in line.early.items()})
        setattr(line, count, getattr(line, count) + units)


def _part_in_points(order, amount):
    return min(amount, sum(one.amount - one.refunded - one.credited for one in order.payments if one.account == POINTS))


def _part_on_account(order, amount):
    left = sum(one.amount - one.refunded - one.credited for one in order.payments if one.account == ACCOUNT)
    return min(amount - _part_in_points(order, amount), left)


def _rank(payment):
    return payment.account == POINTS, payment.account == ACCOUNT


def _paid_by(order, *accounts):
    return sum(one.amount for one in order.payments if one.account in accounts)


def _divide(order, amount, ways):
    """Return a refund as triples of a payment, an account and an amount: points, then the account, then the newest.

    Each way is an account and the most that it gets. None stands for the account of the payment.
    """
    parts, refunds = [], []
    for payment in reversed(sorted(order.payments, key=_rank)):  # noqa: C413 - reverses ties
        parts.append([payment, min(amount, payment.amount - payment.refunded - payment.credited)])
        amount -= parts[-1][1]
    for account, most in ways:
        wanted = most
        for part in parts:
            if taken := min(wanted, part[1]):
                refunds.append((part[0], account, taken))
                part[1], wanted = part[1] - taken, wanted - taken
    return refunds


def _location_of(body, default):
    return MAIN if "till" in body else body.get("location", default)


def _choose_units(order, items, free):
    """Return the lines and units for one item, first lines first. Without `items`, return all that are free."""
    if not items:
        return [(line, free(line)) for line in order.lines]
    [item], chosen = items, []
    missing = item["quantity"]
    for index, line in enumerate(order.lines):
        fits = line.product_id == item["product_id"] and item.get("line", index) == index
        if fits and (units := min(missing, free(line))):
            chosen.append((line, units))
            missing -= units
    require(not missing, CONFLICT)
    return chosen
