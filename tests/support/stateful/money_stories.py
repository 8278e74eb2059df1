"""Random days of two shops whose servers die. Each report, shift and balance must equal what `money_model` has seen.

The staff hand over what the till shows. The witness checks that against the labels of the goods.
"""

from collections import Counter
from datetime import timedelta
from decimal import Decimal
from itertools import combinations_with_replacement, product
from random import Random

from store_manager import clocks
from store_manager.services.shop import shop as shop_settings
from tests.support.audits import find_wrong
from tests.support.shop import shops
from tests.support.stateful.money_model import (
    CARD,
    CASH,
    COIN,
    CREDIT,
    GIFT_CARD,
    GOODS,
    LABELS,
    MONEY,
    POINTS,
    PROMISE,
    Place,
    Purchase,
    Witness,
    price_of,
    total_of,
)
from tests.support.stateful.order_shop import LOCATIONS, PLENTY, open_shop
from tests.support.stateful.order_stories import UnluckyShop, recover

DAYS = 3
ACTIONS = {}
"""By name, each action with the function that lists what it can be about."""


def action(about=lambda shop: shop.customers):
    def declare(method):
        ACTIONS[method.__name__] = method, about
        return method

    return declare


def purchases(state):
    return lambda shop: [one for one in shop.witness.purchases if one.details["state"] == state and +one.goods]


def holders(thing, sign=-1):
    return lambda shop: [person for person in shop.customers if sign * shop.sum_handed(person, thing) >= 1]


def everywhere(_place):
    return True


class WatchedShop(UnluckyShop):
    """Each of its actions tells the witness what changes hands."""

    def __init__(self, *arguments, dice):
        super().__init__(*arguments, dice=dice)
        shop_settings.change({"cash_step": COIN})
        self.witness, self.shifts, self.location = Witness(), dict.fromkeys(LOCATIONS, 1), "main"
        self.cards = {person: self.post("/gift-cards") for person in self.customers}
        for name in GOODS:
            tax_class = "standard" if Decimal(LABELS[name][1]) else "zero"
            self.ids[name] = str(
                shops.new_product(name=name, price=total_of({name: 1}), tax_class=tax_class).product_id
            )
            for location in LOCATIONS:
                self.receive(name, PLENTY, location)

    def act_once(self):
        """Take a random action at a random till. Those that have come up least go first."""
        possible = {name: subjects for name, (_, about) in ACTIONS.items() if (subjects := about(self))}
        rarest = min(self.seen[name] for name in possible)
        name = self.dice.choice([name for name in possible if self.seen[name] <= rarest + 1])
        subject, self.location = self.dice.choice(possible[name]), self.dice.choice(LOCATIONS)
        print(name, self.here, subject)  # noqa: T201 - a failure shows the story
        ACTIONS[name][0](self, subject)
        self.seen[name] += 1
        for one in self.witness.purchases:
            is_fair = abs(one.paid_in - total_of(one.goods)) <= COIN * one.details["cash"] / 2
            assert is_fair or not one.are_paid, one

    # At the counter

    @property
    def here(self):
        return Place(clocks.now().date(), self.location, self.shifts[self.location])

    @property
    def at_till(self):
        return {"till": self.tills[self.location]}

    def sum_handed(self, person, thing):
        return self.witness.sum(everywhere, thing, person=person)

    def choose_goods(self):
        return Counter(self.dice.choices(GOODS, k=self.dice.randint(2, 4)))

    def choose_one_of(self, purchase):
        return Counter([self.dice.choice(sorted(+purchase.goods))])

    def choose_money(self):
        return self.dice.choice(({"method": CARD}, {"tendered": "2000.00"}))

    def choose_way_back(self, purchase):
        """Points and promises always go back as they came, so a sale with those leaves no choice."""
        is_free = not purchase.details["things"] & {POINTS, PROMISE}
        return self.at_till | (self.dice.choice(({}, {"method": CREDIT}, {"method": CASH})) if is_free else {})

    def on_order(self, purchase, path, verb="POST", **body):
        return self.write(verb, f"/orders/{purchase.order_id}/{path}".rstrip("/"), **body)

    def begin(self, order, person, goods, state):
        details = {"state": state, "entries": 0, "cash": 0, "things": set(), "paid_at": None}
        self.witness.purchases.append(Purchase(order["order_id"], person, self.here, goods, details=details))
        return self.witness.purchases[-1]

    def settle(self, purchase, order):
        """Hand over what the till shows as new. What old goods pay for new ones is handed to nobody."""
        details = purchase.details
        for entry in order["entries"][details["entries"] :]:
            sign = 1 if entry["kind"] == "PAYMENT" else -1
            amount = sign * (Decimal(entry["amount"]) + Decimal(entry["rounding"]))
            if entry["tendered"]:
                amount = Decimal(entry["tendered"]) - Decimal(entry["change"])
            purchase.paid_in += amount
            details["cash"] += entry["method"] == CASH
            details["things"].add(entry["method"])
            if not entry["purpose"]:
                self.witness.see(self.here, purchase.person, entry["method"], amount)
        details["entries"] = len(order["entries"])

    def complete(self, purchase, order, state):
        self.settle(purchase, order)
        purchase.are_paid = True
        purchase.details["state"] = state
        self.witness.see_goods(self.here, purchase.person, purchase.goods, -1)

    def give_back(self, purchase, goods, order):
        self.settle(purchase, order)
        if purchase.are_paid:
            self.witness.see_goods(self.here, purchase.person, goods, 1)
        purchase.goods = purchase.goods - goods
        assert +purchase.goods or abs(purchase.paid_in) <= COIN * purchase.details["cash"] / 2, purchase

    def sell_for(self, person, *payments, **more):
        goods = self.choose_goods()
        body = {"items": self.list_items(goods), "user_id": person, "payments": payments} | self.at_till | more
        sale = self.write("POST", "/sales", **body)
        self.complete(self.begin(sale, person, goods, "taken"), sale, "taken")
        return self.witness.purchases[-1]

    def place_order(self, person, goods):
        order = self.write("POST", "/orders", items=self.list_items(goods), user_id=person, location=self.location)
        return self.begin(order, person, goods, "open")

    def pay_at_own_till(self, purchase, **payment):
        """All payments of an order are made at one till, which may not be that of the order's location."""
        self.location = purchase.details["paid_at"] = purchase.details["paid_at"] or self.location
        return self.on_order(purchase, "payment", **payment | self.at_till)

    # Sales

    @action()
    def sell_for_money(self, person):
        self.sell_for(person, {"method": CARD, "amount": "1.03"}, self.choose_money())

    @action()
    def sell_offline(self, person):
        self.sell_for(person, {"method": CARD}, sold_at=f"{clocks.now().isoformat()}Z")

    @action()
    def sell_on_account(self, person):
        self.sell_for(person, {"method": PROMISE})

    @action(holders(GIFT_CARD))
    def spend_a_gift_card(self, person):
        amount = min(-self.sum_handed(person, GIFT_CARD), 7)
        self.sell_for(person, {"gift_card": self.cards[person]["code"], "amount": str(amount)}, self.choose_money())

    @action(holders(CREDIT))
    def spend_credit(self, person):
        amount = min(-self.sum_handed(person, CREDIT), 7)
        self.sell_for(person, {"store_credit": person, "amount": str(amount)}, self.choose_money())

    @action(lambda shop: [person for person in shop.customers if shop.get(f"/users/{person}/points")["points"] > 0])
    def spend_points(self, person):
        self.sell_for(person, {"method": POINTS}, self.choose_money())

    @action()
    def press_the_wrong_key(self, person):
        """The person pays by card, and the clerk books a cheque. A manager corrects that."""
        purchase = self.sell_for(person, {"method": "CHEQUE"})
        self.witness.notes = [one._replace(thing=CARD) if one.thing == "CHEQUE" else one for one in self.witness.notes]
        purchase.details["entries"] = len(self.on_order(purchase, "payment", "PATCH", method=CARD)["entries"])

    @action(purchases("taken"))
    def take_goods_back(self, purchase):
        goods = self.choose_one_of(purchase)
        order = self.on_order(purchase, "returns", items=self.list_items(goods), **self.choose_way_back(purchase))
        self.give_back(purchase, goods, order)

    @action(lambda shop: [one for one in purchases("taken")(shop) if one.details["things"] <= {*MONEY, CREDIT}])
    def exchange(self, purchase):
        old, new = self.choose_one_of(purchase), Counter([self.dice.choice(GOODS)])
        more = {"payments": [self.choose_money()]} if total_of(new) > total_of(old) else {}
        body = {"returned": self.list_items(old), "items": self.list_items(new)} | self.at_till | more
        done = self.on_order(purchase, "exchanges", **body)
        self.give_back(purchase, old, done["returned"])
        self.complete(self.begin(done["sale"], purchase.person, new, "taken"), done["sale"], "taken")

    # Orders

    @action()
    def order_and_leave(self, person):
        self.place_order(person, self.choose_goods())

    @action()
    def order_with_a_deposit(self, person):
        purchase = self.place_order(person, self.choose_goods())
        self.settle(purchase, self.pay_at_own_till(purchase, method=self.dice.choice(MONEY), amount="3.00"))

    @action()
    def order_and_pay(self, person):
        self.pay_the_rest(self.place_order(person, self.choose_goods()))

    @action(purchases("open"))
    def pay_the_rest(self, purchase):
        self.complete(purchase, self.pay_at_own_till(purchase, **self.choose_money()), "waiting")

    @action(purchases("open"))
    def change_the_goods(self, purchase):
        goods = self.choose_goods() + purchase.goods
        self.on_order(purchase, "items", "PUT", items=self.list_items(goods))
        purchase.goods = goods

    @action(purchases("waiting"))
    def fetch_the_goods(self, purchase):
        self.on_order(purchase, "fulfilment")
        purchase.details["state"] = "taken"

    @action(purchases("waiting"))
    def give_up_a_unit(self, purchase):
        goods = self.choose_one_of(purchase)
        order = self.on_order(purchase, "cancellations", items=self.list_items(goods), **self.choose_way_back(purchase))
        self.give_back(purchase, goods, order)

    @action(lambda shop: purchases("open")(shop) + purchases("waiting")(shop))
    def cancel_at_a_till(self, purchase):
        self.give_back(purchase, purchase.goods, self.on_order(purchase, "cancellations", **self.at_till))

    @action(lambda shop: [one for one in purchases("open")(shop) + purchases("waiting")(shop) if one.paid_in])
    def cancel_from_the_office(self, purchase):
        """The person fetches the money where it was paid."""
        self.location = purchase.details["paid_at"]
        self.give_back(purchase, purchase.goods, self.on_order(purchase, "", "DELETE"))

    @action(lambda shop: [one for one in purchases("open")(shop) if one.paid_in])
    def keep_a_fee(self, purchase):
        purchase.goods = Counter(fee=1)
        order = self.on_order(purchase, "cancellations", fee=str(total_of(purchase.goods)), **self.at_till)
        self.complete(purchase, order, "ended")

    @action(purchases("waiting"))
    def swap(self, purchase):
        old, goods = self.choose_one_of(purchase), Counter([self.dice.choice(GOODS)])
        items = {"cancelled": self.list_items(old), "items": self.list_items(goods)}
        done = self.on_order(purchase, "swaps", **items, **self.at_till)
        self.give_back(purchase, old, done["old_order"])
        new = self.begin(done["new_order"], purchase.person, goods, "open")
        new.place = new.place._replace(location=purchase.place.location)
        new.details["paid_at"] = self.location
        if Decimal(done["new_order"]["due"]):
            self.settle(new, done["new_order"])
        else:
            self.complete(new, done["new_order"], "waiting")

    @action(purchases("waiting"))
    def swap_in_three_calls(self, purchase):
        old = self.choose_one_of(purchase)
        new = self.place_order(purchase.person, old + self.choose_goods())
        known = purchase.details["entries"]
        order = self.on_order(
            purchase, "cancellations", items=self.list_items(old), swap_to=new.order_id, **self.at_till
        )
        self.give_back(purchase, old, order)
        for refund in order["entries"][known:]:
            if refund["purpose"]:
                source = {"store_credit": new.person} if refund["method"] == CREDIT else {"method": refund["method"]}
                reference = f"Swap from {order['number']}"
                self.settle(new, self.pay_at_own_till(new, amount=refund["amount"], reference=reference, **source))
        self.pay_the_rest(new)

    # Balances and drawers

    def trade(self, person, thing, method, amount):
        """The person hands over money, and gets as much of a thing. A negative amount is the reverse."""
        self.witness.see(self.here, person, method, amount)
        self.witness.see(self.here, person, thing, -amount, is_other_side=True)

    @action()
    def buy_a_gift_card(self, person):
        method, loads = self.dice.choice(MONEY), [{"code": self.cards[person]["code"], "amount": "20.00"}]
        self.write("POST", "/sales", gift_cards=loads, payments=[{"method": method}], **self.at_till)
        self.trade(person, GIFT_CARD, method, 20)

    @action(holders(GIFT_CARD))
    def cash_a_gift_card(self, person):
        self.write(
            "POST", f"/gift-cards/{self.cards[person]['card_id']}/payouts", method=CASH, amount=1, **self.at_till
        )
        self.trade(person, GIFT_CARD, CASH, -1)

    @action(holders(PROMISE, sign=1))
    def pay_a_debt(self, person):
        method, amount = self.dice.choice(MONEY), min(int(self.sum_handed(person, PROMISE)), 15)
        self.write("POST", f"/users/{person}/account/payments", method=method, amount=amount, **self.at_till)
        self.trade(person, PROMISE, method, amount)

    @action()
    def add_a_float(self, _person):
        self.write("POST", f"{self.path_of_shift(self.here)}/cash-movements", kind="FLOAT", amount=50)

    @action()
    def close_the_shift(self, _person):
        recover()
        self.write("POST", f"{self.path_of_shift(self.here)}/closing", counted=100, left_in_drawer=20)
        self.shifts[self.location] += 1

    def path_of_shift(self, place):
        return f"/tills/{self.tills[place.location]}/shifts/{place.shift}"

    # The judge

    def judge_money(self, report, counts):
        """Compare the takings of a report or a shift."""
        witness, methods = self.witness, {one["method"]: one for one in report["methods"]}
        assert Decimal(report["takings"]) == witness.sum(counts, *MONEY), report
        assert Decimal(report["refunds"]) == witness.sum_given_back(counts, *MONEY), report
        for thing in (*MONEY, GIFT_CARD, CREDIT, POINTS, PROMISE):
            shown = methods.get(thing, {"total": 0, "refunded": 0, "is_money": thing in MONEY})
            assert shown["is_money"] == (thing in MONEY)
            if thing == GIFT_CARD:  # its sale is no payment by gift card
                assert Decimal(shown["total"]) == witness.sum(counts, thing) + self.sum_cards_sold(counts), report
            else:
                assert Decimal(shown["total"]) == witness.sum(counts, thing), (thing, report)
        assert Decimal(methods.get(CREDIT, {}).get("refunded", 0)) == witness.sum_given_back(counts, CREDIT), report

    def sum_cards_sold(self, counts):
        notes = (note for note in self.witness.notes if counts(note.place) and note.is_other_side)
        return -sum(note.amount for note in notes if note.thing == GIFT_CARD and note.amount < 0)

    def judge_goods(self, report, counts):
        """Compare the revenue and the taxes of a report or a shift, which count goods when they are paid."""
        assert Decimal(report["revenue"]) == -self.witness.sum(counts, "price"), report
        assert add_up(report["taxes"], "total") == -self.witness.sum(counts, "tax"), report

    def judge_sales(self, query, counts):
        """Compare the sales reports, which count what is kept at the place of the order."""
        kept = self.witness.list_kept(counts)
        revenue = sum(price_of(one.goods) for one in kept)
        for report, rows, name in (
            ("sales-by-day", "days", "revenue"),
            ("sales-by-hour", "hours", "revenue"),
            ("sales-by-clerk", "clerks", "revenue"),
            ("best-sellers", "best_sellers", "revenue"),
            ("margins", "margins", "revenue"),
            ("highest-spenders", "highest_spenders", "total"),
        ):
            shown = self.get(f"/orders/reports/{report}?{query}")[rows]
            assert add_up(shown, name) == revenue, (report, query, shown)
            assert rows in ("best_sellers", "margins") or add_up(shown, "orders") == len(kept), (report, query)
        unpaid = self.witness.list_kept(counts, are_paid=False)
        shown = self.get(f"/orders/reports/sales-by-day?{query}&paid=false")["days"]
        assert add_up(shown, "revenue") == sum(price_of(one.goods) for one in unpaid), query

    def judge_period(self, first, last, location):
        def counts(place):
            return first <= place.day <= last and location in ("all", place.location)

        query = f"from={first}&to={last}&location={location}"
        self.judge_money(self.get(f"/orders/reports/takings?{query}"), counts)
        self.judge_goods(self.get(f"/orders/reports/taxes?{query}"), counts)
        self.judge_sales(query, counts)
        debits = Counter()
        for line in self.get(f"/orders/reports/journal?{query}&per=day")["lines"]:
            debits[line["account"]] += Decimal(line["debit"]) - Decimal(line["credit"])
        cash = debits["payments:CASH"] + debits["cash_transfers"] + debits["cash_differences"]
        assert cash + debits["payments:CARD"] == self.witness.sum(counts, *MONEY), query
        assert debits["sales"] + debits["returns"] == self.witness.sum(counts, "price"), query
        for account, thing in (("gift_cards", GIFT_CARD), ("store_credit", CREDIT), ("receivables", PROMISE)):
            assert debits[account] == self.witness.sum(counts, thing), (query, account)
        compared = self.get(f"/orders/reports/locations?from={first}&to={last}")["locations"]
        [own] = [one for one in compared if one["location"] == location]
        assert Decimal(own["takings"]) == self.witness.sum(counts, *MONEY), query
        assert Decimal(own["revenue"]) == sum(price_of(one.goods) for one in self.witness.list_kept(counts)), query

    def judge_days(self, days):
        """Compare every period of these days at every location, and then every shift and person."""
        for (first, last), location in product(combinations_with_replacement(days, 2), (*LOCATIONS, "all")):
            self.judge_period(first, last, location)
        for day in days:
            books = self.get(f"/journal/period?from={day}&to={day}&location=all")
            assert books["revenues_agree"], books
            self.judge_goods(books, lambda place, day=day: place.day == day)
        for location, shift in {note.place[1:] for note in self.witness.notes}:
            report = self.get(self.path_of_shift(Place(None, location, shift)))
            for judge in (self.judge_money, self.judge_goods):
                judge(report, lambda place, own=(location, shift): place[1:] == own)
        for person in self.customers:
            kept = [one for one in self.witness.list_kept(everywhere) if one.person == person]
            [spent] = self.get(f"/users/reports/spending?ids={person}")["customers"]
            assert Decimal(spent["total"]) == sum(price_of(one.goods) for one in kept)
            assert Decimal(self.get(f"/users/{person}/account")["debt"]) == self.sum_handed(person, PROMISE)
            assert self.read_credit(person) == -self.sum_handed(person, CREDIT)


def add_up(rows, name):
    return sum(Decimal(row[name]) for row in rows)


def play(app, database, settings, travel, *, seed, steps):
    """Take so many actions on each of the last `DAYS` days, then judge them all. Return what came up."""
    travel.by(days=1 - DAYS)
    with open_shop(WatchedShop, app, database, settings, dice=Random(seed)) as shop:
        days = [clocks.now().date() + timedelta(days=number) for number in range(DAYS)]
        for day in days:
            travel.by(days=(day - clocks.now().date()).days)
            for _ in range(steps):
                shop.act_once()
            recover()
            shop.judge_period(days[0], day, "all")  # this stores sums, which the next days have to correct
        shop.judge_days(days)
        assert find_wrong() == []
    return shop.seen
