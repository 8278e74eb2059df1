"""The situations and wishes of `order_table`, played through the API.

The clerk does not know the table. They ask for the wish, and if it is refused, they take a way that the message names.
Each step tells the deal what was agreed or has crossed the counter, so that the shop's judge can check the store.
"""

import re
from collections import Counter
from decimal import Decimal
from itertools import count

from tests.support.shop.invoices import BUYER
from tests.support.stateful.order_model import BLUE_POT, CUT, FEE, LAMP, POT, PRICES, TEA
from tests.support.stateful.order_shop import LOCATIONS, RefusedError, kept_of
from tests.support.stateful.order_table import Way

BASKET = Counter({TEA: 2, POT: 1})
DEPOSIT = "30.00"
"""It is more than the tea costs, and less than the basket."""

_numbers = count(1)


def arrange(shop, situation, location="main", customer=0):
    """Return the deal of a new order in this situation."""
    details = {"location": location, "user_id": shop.customers[customer]}
    if situation == "quoted":
        return _order_from_quote(shop, details)
    lamps = max(shop.count_free_lamps(location), 0) + 1
    deal = shop.order(Counter({TEA: 2, LAMP: lamps}) if situation == "waiting" else BASKET, **details)
    if situation in ("part_paid", "cancelled"):
        shop.pay(deal, "CASH", amount=DEPOSIT)
    elif situation != "unpaid":
        paid = shop.pay(deal, "STORE_ACCOUNT" if situation == "on_account" else "CARD")
        assert paid["waiting"] == (situation == "waiting")
    if situation == "invoiced":
        shop.issue_invoice(deal, buyer=BUYER)
    elif situation == "part_handed_over":
        shop.hand_over(deal, {TEA: 1})
    elif situation == "handed_over":
        shop.hand_over(deal)
    elif situation == "cancelled":
        shop.act_at_till(deal, "cancellations")
        deal.promised.clear()
    return deal


def _order_from_quote(shop, details):
    """Order what a quote has offered for a tenth less."""
    offered = shop.list_items(BASKET, {name: PRICES[name] * CUT for name in BASKET})
    quote = shop.write("POST", "/quotes", items=offered, **details)
    order = shop.write("POST", "/orders", quote_id=quote["quote_id"], items=shop.list_items(BASKET), **details)
    deal = shop.agree(order, BASKET, **details)
    deal.rate = CUT
    return deal


def _is_named(way, message):
    return re.search(rf"{re.escape(way.words)}(?!/)", message, re.IGNORECASE) is not None


class Wish:
    """A wish about one order. `ask` is its plain request, and each of its `ways` has a method of that name."""

    ways = ()

    def __init__(self, shop, deal):
        self.shop, self.deal, self.refusals = shop, deal, []
        self.touched = [deal]

    def makes_sense(self):
        """Tell whether anybody would wish this for the deal."""
        return True

    def pursue(self):
        """Make the wish come true, and return the ways that it took."""
        taken, attempt = [], self.ask
        while True:
            try:
                attempt()
            except RefusedError as refusal:
                self.refusals.append(refusal)
                named = [way for way in self.list_ways() if way not in taken and _is_named(way, refusal.message)]
                if not named:
                    raise
                taken.append(named[0])
                attempt = getattr(self, named[0].name.lower())
            else:
                return taken

    def list_ways(self):
        """Return the ways that serve this wish. The customer orders again only if nothing else is named."""
        return (*self.ways, Way.ORDER_AGAIN)

    def order_again(self):
        former = self.shop.read(self.deal)
        names = {product_id: name for name, product_id in self.shop.ids.items()}
        units = sum((Counter({names[line["product_id"]]: line["quantity"]}) for line in former["lines"]), Counter())
        if units[LAMP]:
            self.shop.receive_lamps(self.deal.location, spare=units[LAMP])
        repeated = self.shop.act(self.deal, "repeat")
        self.turn_to(self.shop.agree(repeated, units, **self.copy_details("location", "user_id")))
        self.ask()

    def pay_first(self):
        self.shop.pay(self.deal)
        self.ask()

    def nothing_is_left(self):
        assert not self.is_left()

    def turn_to(self, deal):
        self.deal = deal
        self.touched.append(deal)

    def copy_details(self, *names):
        return {name: self.deal.details[name] for name in names}

    def patch(self, **details):
        self.shop.act(self.deal, "", "PATCH", **details)
        self.deal.details |= details

    def cancel_the_rest(self):
        self.shop.act_at_till(self.deal, "cancellations")
        self.deal.promised.clear()

    def take_everything_back(self):
        if self.deal.taken:
            self.shop.act_at_till(self.deal, "returns", items=self.shop.list_items(self.deal.taken))
            self.deal.taken.clear()


class OtherGoods(Wish):
    """The customer wants the `incoming` units in place of the `outgoing` ones."""

    new_products = ()

    @property
    def incoming(self):
        return Counter(self.new_products)

    @property
    def outgoing(self):
        """One unit of the dearest product that is still in the shop, or else of those that the customer has."""
        return Counter(sorted(self.deal.promised or self.deal.taken, key=PRICES.get)[-1:])

    @property
    def wanted(self):
        return self.deal.promised - self.outgoing + self.incoming

    def makes_sense(self):
        return bool(self.deal.units) or self.shop.read(self.deal)["status"] == "CANCELLED"

    def list_wanted(self):
        """Units that the order has keep their price by themselves. Those that come get the same cut."""
        prices = {name: self.deal.price_of({name: 1}) for name in self.incoming if name == FEE or self.deal.rate != 1}
        return self.shop.list_items(self.wanted or BASKET, prices)

    def ask(self):
        self.shop.act(self.deal, "items", "PUT", items=self.list_wanted(), allow_short=True)
        self.deal.promised = self.wanted

    def refund_the_excess(self):
        excess = max(kept_of(self.shop.read(self.deal)) - self.deal.price_of(self.wanted), 0)
        self.shop.act_at_till(self.deal, "changes", items=self.list_wanted(), refund=f"{excess:.2f}", allow_short=True)
        self.deal.promised = self.wanted

    def order_separately(self):
        self.turn_to(self.shop.order(self.incoming, **self.copy_details("location", "user_id")))

    def cancel_units(self, **body):
        outgoing = self.outgoing
        order = self.shop.act_at_till(self.deal, "cancellations", items=self.shop.list_items(outgoing), **body)
        self.deal.promised -= outgoing
        return order

    def swap(self):
        """The calls of the manual: place the new order, cancel towards it, and pay it with those refunds."""
        shop = self.shop
        new = shop.order(self.incoming, **self.deal.details)
        reference = f"Swap to {shop.read(new)['number']}"
        refunds = [
            entry for entry in self.cancel_units(swap_to=new.order_id)["entries"] if entry["reference"] == reference
        ]
        self.turn_to(new)
        for refund in refunds:
            owner = {"store_credit": new.details["user_id"]} if refund["method"] == "STORE_CREDIT" else {}
            shop.pay(new, refund["method"], amount=refund["amount"], **owner)
        if Decimal(shop.read(new)["due"]):
            shop.pay(new)

    def take_back(self):
        outgoing = self.outgoing
        self.shop.act_at_till(self.deal, "returns", items=self.shop.list_items(outgoing))
        self.deal.taken -= outgoing

    def exchange(self):
        shop, outgoing = self.shop, self.outgoing
        costs_more = sum(PRICES[name] for name in self.incoming) > self.deal.price_of(outgoing)
        goods = {"returned": shop.list_items(outgoing), "items": shop.list_new_items(self.incoming)}
        done = shop.act_at_till(self.deal, "exchanges", **goods, payments=[{"method": "CARD"}] if costs_more else [])
        self.deal.taken -= outgoing
        self.turn_to(shop.agree(done["sale"], self.incoming, **self.copy_details("location", "user_id")))
        self.deal.hand_over(self.incoming)


class Add(OtherGoods):
    new_products = (BLUE_POT,)
    ways = (Way.ORDER_SEPARATELY,)

    @property
    def outgoing(self):
        return Counter()


class Swap(OtherGoods):
    new_products = (BLUE_POT,)

    def list_ways(self):
        return (Way.REFUND_THE_EXCESS, Way.SWAP if self.deal.promised else Way.EXCHANGE, Way.ORDER_AGAIN)


class Remove(OtherGoods):
    def makes_sense(self):
        """To remove the only unit is to cancel."""
        return self.deal.units.total() > 1

    def list_ways(self):
        return (Way.REFUND_THE_EXCESS, Way.CANCEL_UNITS if self.deal.promised else Way.TAKE_BACK, Way.ORDER_AGAIN)


class KeepAFee(Swap):
    """The customer wants none of the goods any more, and the shop charges for its trouble."""

    new_products = (FEE,)

    @property
    def outgoing(self):
        return Counter(self.deal.promised or self.deal.taken)

    def ask(self):
        self.refund_the_excess()


class Price(Wish):
    """The customer gets a tenth off."""

    ways = (Way.REFUND_THE_EXCESS, Way.REFUND_AN_AMOUNT)

    def makes_sense(self):
        return self.deal.rate >= CUT and bool(self.deal.units)

    def list_cheaper(self):
        units = self.deal.units or BASKET
        return self.shop.list_items(units, {name: self.deal.price_of({name: CUT}) for name in units})

    def lower_the_prices(self):
        self.shop.act(self.deal, "items", "PUT", items=self.list_cheaper())
        self.deal.rate *= CUT

    def refund_the_excess(self):
        excess = kept_of(self.shop.read(self.deal)) - self.deal.owed * CUT
        self.shop.act_at_till(self.deal, "changes", items=self.list_cheaper(), refund=f"{excess:.2f}")
        self.deal.rate *= CUT

    def refund_an_amount(self):
        self.shop.act_at_till(self.deal, "returns", refund=f"{self.deal.owed * (1 - CUT) or 1:.2f}")
        self.deal.rate *= CUT

    ask = lower_the_prices


class Refund(Price):
    """The customer gets a tenth back, and the goods stay theirs."""

    ways = (Way.LOWER_THE_PRICES, Way.REFUND_THE_EXCESS, Way.NOTHING_IS_LEFT)
    ask = Price.refund_an_amount

    def is_left(self):
        return self.deal.owed


class LineNote(Wish):
    def ask(self):
        line, note = self.shop.read(self.deal)["lines"][-1]["line"], f"Serial nº {next(_numbers)}"
        self.shop.act(self.deal, "", "PATCH", line_notes=[{"line": line, "note": note}])
        assert self.shop.read(self.deal)["lines"][-1]["note"] == note


class Note(Wish):
    def ask(self):
        self.patch(note=f"Ring {next(_numbers)} times", reference=f"WEB-{next(_numbers)}")


class Pickup(Wish):
    def ask(self):
        self.patch(pickup_at=f"2040-03-{1 + next(_numbers) % 28:02}T09:30:00.000Z")


class Address(Wish):
    def ask(self):
        address = BUYER | {"street": f"{next(_numbers)}, rue de l'Été"}
        self.shop.act(self.deal, "address", "PUT", **address)
        assert self.shop.get(f"/orders/{self.deal.order_id}/address").items() >= address.items()


class Elsewhere(Wish):
    """The order has a wrong detail that may be fixed for good. Then the shop undoes the order, and places it anew."""

    def makes_sense(self):
        return bool(self.deal.units)

    def start_over(self):
        units, details = self.deal.units or BASKET, self.deal.details | self.right
        if self.deal.promised:
            self.cancel_the_rest()
        self.take_everything_back()
        self.turn_to(self.shop.order(units, **details))


class Location(Elsewhere):
    ways = (Way.START_OVER,)

    @property
    def right(self):
        return {"location": next(code for code in LOCATIONS if code != self.deal.location)}

    def ask(self):
        self.patch(**self.right)


class Customer(Elsewhere):
    ways = (Way.CANCEL_THE_INVOICE, Way.START_OVER)

    @property
    def right(self):
        return {"user_id": next(other for other in self.shop.customers if other != self.deal.details["user_id"])}

    def ask(self):
        former_id = self.deal.details["user_id"]
        self.shop.act(self.deal, "customer", "PUT", replaces=former_id, keep_address=True, **self.right)
        self.deal.details |= self.right

    def cancel_the_invoice(self):
        invoice = self.shop.act(self.deal, "invoices")
        self.shop.write("POST", f"/invoices/{invoice['number']}/cancellation")
        self.ask()


class Pay(Wish):
    ways = (Way.ORDER_AGAIN, Way.NOTHING_IS_LEFT)

    def ask(self):
        self.shop.pay(self.deal)
        assert not self.is_left()

    def is_left(self):
        return self.deal.owed - kept_of(self.shop.read(self.deal))


class HandOver(Wish):
    def list_ways(self):
        has_goods = bool(self.deal.taken)
        return (Way.PAY_FIRST, Way.RECEIVE_FIRST, Way.NOTHING_IS_LEFT if has_goods else Way.ORDER_AGAIN)

    def ask(self):
        self.shop.hand_over(self.deal)

    def receive_first(self):
        self.shop.receive_lamps(self.deal.location)
        self.ask()

    def is_left(self):
        return self.deal.promised


class Cancel(Wish):
    ways = (Way.TAKE_BACK, Way.NOTHING_IS_LEFT)
    ask = Wish.cancel_the_rest
    take_back = Wish.take_everything_back

    def is_left(self):
        return self.deal.units


class Invoice(Wish):
    ways = (Way.PAY_FIRST,)

    def ask(self):
        invoice = self.shop.issue_invoice(self.deal, buyer=BUYER)
        assert invoice["kind"] == "INVOICE"
        assert Decimal(invoice["total"]) == Decimal(self.shop.read(self.deal)["total"])


WISHES = {
    "add": Add,
    "swap": Swap,
    "remove": Remove,
    "price": Price,
    "line_note": LineNote,
    "note": Note,
    "customer": Customer,
    "pickup": Pickup,
    "address": Address,
    "location": Location,
    "pay": Pay,
    "refund": Refund,
    "hand_over": HandOver,
    "cancel": Cancel,
    "invoice": Invoice,
    "keep_a_fee": KeepAFee,
}
