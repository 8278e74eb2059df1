"""Sends random requests of two callers to the store and to the model, and compares the two after each one."""

import itertools
from collections import Counter
from contextlib import ExitStack
from copy import deepcopy
from datetime import timedelta
from fractions import Fraction
from importlib import import_module
from operator import itemgetter
from pathlib import Path
from random import Random
from unittest.mock import patch
from uuid import uuid4

import hypothesis
from hypothesis import strategies as st
from hypothesis.internal.conjecture.providers import HypothesisProvider
from hypothesis.stateful import RuleBasedStateMachine, initialize, invariant, rule, run_state_machine_as_test

from store_manager import clocks
from store_manager.app import create_app
from store_manager.dao import consignments as consignment_rows
from store_manager.dao import orders as order_rows
from store_manager.services.orders import crash_recovery
from store_manager.services.purchasing import settling
from tests.support.crashes import CrashError
from tests.support.shop.owners import made, sign_in
from tests.support.shop.tills import configured_shop
from tests.support.stateful import books
from tests.support.stateful.amounts import RefusedError, cents
from tests.support.stateful.goods import LOCATIONS, MAIN, NORTH, Purchase, Stock, Transfer
from tests.support.stateful.model import ACCOUNT, CREDIT, GIFT_CARD, POINTS, POINTS_PER_100_CENTS, Product, Shop

PRICES = ("3.37", "19.99", "0.10", "7.45", "0.01", "0.00")
COSTS, UNIT_COSTS = ("1.13", "0.07", "12.50", "0.00"), ("0.3333", "2.035", "17.00", "0.00")
DISCOUNTS = (
    *({"percent": percent} for percent in (15, 33, 100, 0)),
    *({"amount": amount} for amount in ("0.07", "2.00", "0.00")),
)
RATES = {
    "quebec": {"standard": {"GST": 5, "QST": Fraction("9.975")}, "reduced": {"GST": 5}, "zero": {}},
    "france": {"standard": {"VAT20": 20}, "reduced": {"VAT5.5": Fraction("5.5")}, "zero": {}},
}
CODE = "SPRING"
ACTIONS = []


def run(settings, database, *, shops=6, steps=50, seed=1, is_quick=False, preferred=()):
    """Run the machine on new shops. Return how often each action had each error code, or None for a success.

    The books are judged after every action, or if the run `is_quick`, at the end of each shop.
    The actions with a `preferred` name come more often.
    The code SEEN counts the orders with a promotion, and those with each kind of points.

    A failure is not shrunk, which would take minutes. Hypothesis prints the requests that led to it.
    """
    for path in sorted(Path(__file__).parent.glob("*_actions.py")):
        import_module(f"{__package__}.{path.stem}")
    callers = sign_in(create_app(settings, database), "Ada", "Ben")
    results = Counter()
    options = hypothesis.settings(
        max_examples=shops,
        stateful_step_count=steps,
        phases=[hypothesis.Phase.generate],
        report_multiple_bugs=False,
        suppress_health_check=list(hypothesis.HealthCheck),
    )
    # Hypothesis also draws constants from all imported modules. The requests would then depend on the other tests.
    with patch.object(HypothesisProvider, "_maybe_draw_constant", lambda *_, **__: None):
        run_state_machine_as_test(
            hypothesis.seed(seed)(lambda: StoreMachine(callers, results, is_quick, preferred)), settings=options
        )
    return results


def action(weight=1, when=lambda _: True):
    """Declare an action, which is possible `when` the machine has something to apply it to.

    It is a method of the machine, or a function that takes the machine in a file `*_actions.py` of this folder.
    Actions are not Hypothesis rules, because it switches rules off at random. A short run would then miss many.
    """

    def declare(method):
        ACTIONS.extend([(method, when)] * weight)
        return method

    return declare


def order_action(weight, fits):
    """Declare an action on an order. It usually gets an order that `fits`, and sometimes any order."""

    def declare(method):
        def act(self):
            numbers = [number for number, order in enumerate(self.model.orders) if fits(order)]
            method(self, self.pick(*(range(len(self.order_ids)) if self.one_in(8) else numbers[-2:])))

        act.__name__ = method.__name__
        return action(weight, lambda self: any(map(fits, self.model.orders)))(act)

    return declare


def document_action(weight, fits):
    """Declare an action on a transfer or a purchase order, as `order_action` does."""

    def declare(method):
        def act(self):
            numbers = [number for number, document in enumerate(self.model.documents) if fits(document)]
            kind = type(self.model.documents[numbers[-1]])
            others = [number for number, document in enumerate(self.model.documents) if isinstance(document, kind)]
            method(self, self.pick(*(others if self.one_in(6) else numbers[-2:])))

        act.__name__ = method.__name__
        return action(weight, lambda self: any(map(fits, self.model.documents)))(act)

    return declare


def is_on_the_way(kind):
    return lambda document: isinstance(document, kind) and document.status == "SENT"


def has_arrived_from_supplier(document):
    return isinstance(document, Purchase) and any(document.lot("arrived", key).units for key in document.ordered)


def is_returnable(order):
    return any(line.product_id and line.handed_over > line.returned for line in order.lines)


def prices_of(shown):
    """Return the total and the priced lines of a quote or an order."""
    return cents(shown["total"]), [
        (one["quantity"], cents(one["payable"]), Counter({tax["code"]: cents(tax["amount"]) for tax in one["taxes"]}))
        for one in shown["lines"]
    ]


class StoreMachine(RuleBasedStateMachine):
    def __init__(self, callers, results, is_quick, preferred):
        super().__init__()
        self.preferred = preferred
        self.callers, self.results, self.is_quick = callers, results, is_quick
        self.order_ids, self.batch_ids, self.document_paths, self.keyed_requests = [], [], [], []
        self.offsets, self.skus, self.judged = Random(0), {}, {}
        self.shown_documents = {}
        self.cleanup, self.is_between_steps = ExitStack(), False

    @initialize(data=st.data())
    def open_shop(self, data):
        self.data, post = data, self.callers[0].post
        preset, is_exempt, products = self.pick(*RATES), self.one_in(5), {}
        self.till = self.cleanup.enter_context(configured_shop(preset))
        made(post("/locations", json={"location": NORTH, "name": "North"}))
        self.supplier_id = made(post("/suppliers", json={"name": uuid4().hex}))["supplier_id"]
        for tax_class, rates in RATES[preset].items():
            values = {"sku": uuid4().hex, "name": "Pen", "price": self.pick(*PRICES), "tax_class": tax_class}
            values |= {"unit": "g", "price_per": 4} if tax_class == "reduced" else {}
            prices, cost = {NORTH: "4.44"} if tax_class == "standard" else {}, self.pick(*COSTS)
            product_id = made(post("/products", json=values | {"cost": cost, "prices": prices}))["product_id"]
            product = products[product_id] = Product(cents(values["price"]), rates, values.get("price_per", 1))
            self.skus[product_id] = values["sku"]
            product.prices = {location: cents(price) for location, price in prices.items()}
            for location, units in ((MAIN, 20), (NORTH, 12)):
                made(post(f"/stocks?location={location}", json={"product_id": product_id, "quantity": units}))
                product.stocks[location] = Stock(units)
            product.name_cost(cost)
        base_id = next(iter(products))
        pack = {"sku": uuid4().hex, "name": "Two pens", "price": "5.55", "pack_of": base_id, "pack_units": 2}
        pack_id = made(post("/products", json=pack))["product_id"]
        products[pack_id] = Product(cents(pack["price"]), products[base_id].rates, pack_of=base_id, pack_units=2)
        customer = {"name": "Zoé", "email": f"{uuid4().hex}@example.ca", "tax_exemption": "Yes" if is_exempt else None}
        self.user_id, self.card = made(post("/users", json=customer))["user_id"], made(post("/gift-cards"))
        self.first_day = clocks.system_time().date() - timedelta(days=1)
        self.accounts_before = self.read_accounts()
        made(self.callers[0].patch("/shop", json={"loyalty": {"points": POINTS_PER_100_CENTS, "per": "1.00"}}))
        promotions = self.add_promotions(*products)
        self.model = Shop(products, preset == "france", 5 if preset == "quebec" else 1, is_exempt, promotions)
        hypothesis.note(str(self.model))

    def add_promotions(self, standard, weighed, untaxed, pack):
        """No two of them want the same unit, and none keeps a basket from a minimum, so the model needs no search."""
        three_for_two = {"parts": [{"count": 3, "products": [untaxed, pack]}], "percent": 100, "discounted": 1}
        bodies = [
            {"kind": "spend", "minimum": "0.01", "amount": "1.01", "code": CODE},
            {"kind": "group"} | three_for_two,
            {"kind": "each", "products": [standard, weighed], "percent": 15} | self.pick({}, {"locations": [NORTH]}),
        ]
        created = [
            made(self.callers[0].post("/promotions", json={"name": "Deal", "starts_at": None} | body))
            for body in bodies
        ]
        return [body | {"promotion_id": one["promotion_id"]} for body, one in zip(bodies, created, strict=True)]

    @rule()
    def act(self):
        self.is_between_steps = False
        possible = [method for method, when in ACTIONS if when(self)]
        preferred = [method for method in possible if method.__name__ in self.preferred]
        self.action = self.pick(*(preferred if preferred and self.one_in(2) else possible))
        known = len(self.keyed_requests)
        self.action(self)
        if len(self.keyed_requests) > known and self.one_in(4):
            self.repeat(*self.keyed_requests[-1])

    # Comparisons

    def get(self, path):
        return made(self.callers[0].get(path))

    def send(self, method, path, body, predict, *, interrupt=None):
        """Send a request, and apply it to the model. Return the response's body, or None if both refuse it.

        `interrupt` first makes an attempt at the request that dies.
        """
        after, code = deepcopy(self.model), None
        try:
            predict(after, body)
            self.model = after
        except RefusedError as refusal:
            code = str(refusal)
        caller, request = self.pick(*self.callers), {"method": method, "path": path, "json": body}
        if method == "POST" and not path.endswith("/closing"):
            request["headers"] = {"Idempotency-Key": self.pick(str(uuid4()), f"own-{uuid4().hex[:12]}")}
        hypothesis.note(f"{method} {path} {body}: {code or 'success'}")
        if interrupt and not code:
            interrupt(caller, request)
        response = caller.open(**request)
        assert response.json.get("code") == code, response.text
        self.results[self.action.__name__, code] += 1
        if "headers" in request and not code:
            self.keyed_requests.append((caller, request))
        return None if code else response.json

    def repeat(self, first_caller, request):
        """Send a request again. That must change nothing, except for the refused lines of a batch."""
        caller = self.pick(*self.callers)
        is_foreign = caller is not first_caller and request["headers"]["Idempotency-Key"].startswith("own-")
        hypothesis.note(f"again: {request}")
        response = caller.open(**request)
        found = response.json.get("code"), response.headers.get("Idempotency-Replayed")
        expected = ("IDEMPOTENCY_KEY_REUSED", None) if is_foreign else (None, "true")
        batch_id = None if is_foreign else response.json.get("batch_id")
        if batch_id and self.model.repeat_batch(self.batch_ids.index(batch_id), request["json"]):
            expected = None, None
        assert found == expected, response.text
        self.results["repeat_an_old_request", found[0]] += 1

    def crash(self, caller, request, module, name):
        """Let a request die where it calls a function. Return the first argument of that call."""
        hypothesis.note(f"dies in {name}")
        with patch.object(module, name, side_effect=CrashError) as planted:
            assert caller.open(**request).status_code >= 500
        self.results[f"crash in {name}", "CRASH"] += 1
        return planted.call_args.args[0]

    def interrupt_sale(self, caller, request):
        """Let the same sale die before its decision. Recovery must give back its units and its debits."""
        order = self.crash(caller, request | {"headers": {}}, order_rows, "complete_sale")
        crash_recovery.finish_placing(order.head.order_id, pending_before=clocks.now() + timedelta(hours=1))

    def interrupt_step(self, caller, request):
        """Let a step die before or after it moves the stock. Recovery or the repeated request finishes it."""
        if self.one_in(2):
            document_id = self.crash(caller, request, settling, "move_stock").row.consignment_id
        else:
            document_id = self.crash(caller, request, consignment_rows, "mark_settled").head.consignment_id
        if self.one_in(2):
            settling.finish(document_id)

    def make_step(self, number, suffix, body, name):
        """Send a step of a document, which the model's document makes by the method of this name."""
        path, interrupt = (
            self.document_paths[number],
            self.interrupt_step if name != "close" and self.one_in(3) else None,
        )

        def predict(shop, body):
            getattr(shop.documents[number], name)(shop, body)

        shown = self.send("POST", f"{path}/{suffix}", body, predict, interrupt=interrupt)
        self.compare_document(number, shown or self.get(path))

    def compare_document(self, number, shown):
        document = self.model.documents[number]
        self.shown_documents[self.document_paths[number]] = shown
        assert shown["status"] == document.status
        assert {line["product_id"] for line in shown["items"]} == document.ordered.keys()
        for line, name in itertools.product(shown["items"], document.SHOWN):
            lot = document.lot(name, line["product_id"])
            assert line[name] == lot.units, name
            assert not document.is_value_predicted or cents(line[f"{name}_value"]) == lot.value, name

    def send_for_order(self, number, method, suffix, body, predict):
        path = f"/orders/{self.order_ids[number]}"
        shown = self.send(method, path + suffix, body, lambda shop, _: predict(shop, shop.orders[number], body))
        self.compare_order(number, shown.get("returned", shown) if shown else self.get(path))
        return shown

    def compare_order(self, number, shown):
        order = self.model.orders[number]
        lines = [line for line in order.lines if line.quantity]
        found = (
            (shown["status"], cents(shown["paid"]), cents(shown["paid_back"])),
            prices_of(shown),
            [(line["handed_over"], line["returned"], line["given_up"]) for line in shown["lines"]],
            {one["promotion_id"]: cents(one["amount"]) for one in shown["promotions"] if cents(one["amount"])},
            itemgetter("earned", "taken_back", "spent")(shown["points"]),
        )
        expected = (
            (order.status, order.paid, order.paid_back),
            (order.total, [(line.quantity, line.payable, line.taxes) for line in lines]),
            [(line.handed_over, line.returned, line.given_up) for line in lines],
            {key: sum(parts) for key, parts in order.savings.items()},
            (order.earning.earned, order.earning.earned - order.earning.kept, order.paid_in_points),
        )
        assert found == expected

    def add_order(self, shown):
        self.order_ids.append(shown["order_id"])
        self.compare_order(-1, shown)

    @invariant()
    def stocks_cards_and_till_agree(self):
        model = self.model
        for product_id in model.stocked:
            product = model.products[product_id]
            stocks = self.get(f"/stocks/{product_id}/locations")["stocks"]
            assert {one["location"]: (one["available"], one["short"], one["quantity"]) for one in stocks} == {
                location: (model.available(product_id, location), model.short(product_id, location), stock.units)
                for location, stock in product.stocks.items()
            }
            books.judge_cost([(one["quantity"], one["value"]) for one in stocks], *product.cost_range)
            if not self.is_quick:
                self.judge_books(product_id, stocks)
        for account, name in ((GIFT_CARD, {"code": self.card["code"]}), (CREDIT, {"user_id": self.user_id})):
            card = made(self.callers[0].post("/gift-cards/lookup", json=name))
            assert cents(card["balance"]) == -model.accounts[account] >= 0, account
        points, owed = self.get(f"/users/{self.user_id}/points"), -model.accounts[POINTS]
        assert (points["points"], points["missing"]) == (max(owed, 0), max(-owed, 0))
        account = self.get(f"/users/{self.user_id}/account")
        assert (cents(account["debt"]), cents(account["limit"])) == (model.accounts[ACCOUNT], model.limit or 0)
        assert cents(account["available"]) == model.available_credit
        shift = self.get(f"/tills/{self.till}")["open_shift"]
        assert (shift["shift"], cents(shift["expected"])) == (model.shift, model.drawer)
        self.is_between_steps = True

    def judge_books(self, product_id, stocks):
        """Judge a product's books if its stocks or its documents have changed. The margins count open orders too."""
        state = stocks, [one.status for one in self.model.documents if product_id in one.ordered]
        if self.judged.get(product_id) == state:
            return
        self.judged[product_id] = state
        has_open_orders = any(one["reserved"] or one["short"] > one["sold_ahead"] for one in stocks)
        is_past_midnight = clocks.system_time().date() > self.first_day + timedelta(days=1)
        sku = None if has_open_orders or is_past_midnight else self.skus[product_id]
        total = books.judge(self.get, product_id, sku=sku)
        orders = [shown for shown in self.shown_documents.values() if "purchase_order_id" in shown]
        bought = [line for order in orders for line in order["items"] if line["product_id"] == product_id]
        changes = [one for stock in self.model.products[product_id].stocks.values() for one in stock.changes]
        paid = sum(cents(line["arrived_value"]) for line in bought) + sum(change.paid for change in changes)
        assert total["purchases"] == paid, "the purchases are not what was paid"
        credit = sum(cents(line["returned_value"]) for line in bought)
        assert total["supplier_returns"] == -credit, "the returns are not what the suppliers have credited"

    def read_accounts(self):
        accounts = Counter()
        for line in self.get(f"/orders/reports/journal?location=all&per=day&from={self.first_day}")["lines"]:
            accounts[line["account"]] += cents(line["debit"]) - cents(line["credit"])
        return accounts

    def teardown(self):
        with self.cleanup:
            if self.is_between_steps:
                self.compare_books()

    def compare_books(self):
        for product_id in self.model.stocked:
            self.judge_books(product_id, self.get(f"/stocks/{product_id}/locations")["stocks"])
        for number, order_id in enumerate(self.order_ids):
            shown = self.get(f"/orders/{order_id}")
            self.compare_order(number, shown)
            seen = {"a promotion": cents(shown["discount"]) and shown["promotions"], **shown["points"]}
            self.results.update((name, "SEEN") for name, value in seen.items() if value)
        receipts = [
            (receipt["number"], (shift, cents(receipt["amount"])))
            for shift in range(1, self.model.shift + 1)
            for receipt in self.get(f"/tills/{self.till}/shifts/{shift}/receipts?limit=100")["receipts"]
        ]
        assert sorted(receipts) == list(enumerate(self.model.receipts, start=1))
        accounts = self.read_accounts()
        accounts.subtract(self.accounts_before)
        assert accounts == self.model.accounts  # the model books each amount twice, so this journal balances

    # Random parts of requests

    def pick(self, *choices):
        """Return one of the choices. Without the offset, Hypothesis would spend a whole shop on first choices."""
        drawn = self.data.draw(st.integers(0, len(choices) - 1))
        return choices[drawn - self.offsets.randrange(len(choices))]

    def one_in(self, times):
        return self.pick(*range(times)) == 1

    def some_products(self):
        return [self.pick(*self.model.stocked) for _ in range(self.pick(2, 1, 3))]

    def some_for_sale(self):
        """Return some products, which may be packs."""
        return [self.pick(*self.model.products) for _ in range(self.pick(2, 1, 3))]

    def item_of(self, product_id, quantity):
        unit = {"unit": "g"} if self.model.products[product_id].price_per > 1 else {}
        return {"product_id": product_id, "quantity": quantity} | unit

    def items_of(self, product_ids):
        return [self.item_of(product_id, self.pick(3, 1, 2, 7)) for product_id in product_ids]

    def some_basket(self):
        items = self.items_of(self.some_for_sale())
        discounts = [
            self.pick(*DISCOUNTS) | self.pick({}, {"line": len(items) - 1}) | {"reason": "Damaged"}
            for _ in range(self.pick(0, 0, 1, 2))
        ]
        basket = {"user_id": self.user_id, "items": items} | self.some_promotions()
        return basket | ({"discounts": discounts} if discounts else {})

    def some_promotions(self):
        asks = {"apply_promotions": True}
        return self.pick({}, asks, asks | {"promotion_codes": [CODE]})

    def some_insistence(self):
        return {"allow_short": True} if self.one_in(3) else {}

    def some_till(self):
        return {} if self.one_in(4) else {"till": self.till}

    def some_place(self):
        """Return a till, which stands at `main`, or a location, or neither."""
        return {"location": self.pick(NORTH, NORTH, MAIN)} if self.one_in(3) else self.some_till()

    def some_way_back(self):
        return self.some_place() | ({"method": "STORE_CREDIT"} if self.one_in(3) else {})

    def some_goods(self, product_ids, *quantities):
        return [{"product_id": product_id, "quantity": self.pick(*quantities)} for product_id in product_ids]

    def some_of_document(self, number):
        ordered = list(self.model.documents[number].ordered)
        return {"items": self.some_goods(self.pick(ordered, ordered[-1:]), 1, 2, 3)}

    def some_arriving(self, number):
        return {"items": [item | {"already_counted": 0} for item in self.some_of_document(number)["items"]]}

    def some_payout(self):
        return self.some_till() | ({"method": "STORE_CREDIT"} if self.one_in(3) else {})

    def partial_payment(self):
        card, credit, part = {"gift_card": self.card["code"]}, {"store_credit": self.user_id}, {"amount": "1.03"}
        if self.one_in(10):
            return {"method": "CARD", "amount": "0.00"}
        points = {"method": "STORE_POINTS"}
        if self.model.limit and self.one_in(3):
            return {"method": "STORE_ACCOUNT"} | self.pick({}, part)
        if self.model.accounts[POINTS] < 0 and self.one_in(2):
            return self.pick(points, points, points | part)
        return self.pick(card | part, card, credit, points, {"tendered": "2.00"}, {"method": "CARD"} | part)

    def last_payment(self):
        return self.pick({"tendered": "500.00"}, {"method": "CARD"}, {"method": "CASH"})

    def some_units(self, number, *, by_line=False):
        lines = enumerate(self.model.orders[number].lines)
        index, line = self.pick(*((index, line) for index, line in lines if line.product_id and line.quantity))
        units = self.item_of(line.product_id, self.pick(1, 2, line.quantity - line.returned or 1))
        return units | ({"line": index} if by_line else {})

    def some_returned(self, number, *, by_line=False):
        """The model opens no packs. So a return that would open one names a line of single units, which has too few."""
        item, lines = self.some_units(number, by_line=True), self.model.orders[number].lines
        free = sum(one.handed_over - one.returned for one in lines if one.product_id == item["product_id"])
        packed = {self.model.products[one.product_id].pack_of for one in lines if one.product_id}
        if not by_line and (item["quantity"] <= free or item["product_id"] not in packed):
            del item["line"]
        return item | {"restock": not self.one_in(3)}

    def some_change(self, kind):
        if kind == "adjustments":
            delta = self.pick(12, 5, -2, -15)
            cost = {"unit_cost": self.pick(*UNIT_COSTS)} if delta > 0 and self.one_in(2) else {}
            return {"delta": delta, "reason": "RECEIVED" if cost else "CORRECTION"} | cost
        return {"quantity": self.pick(30, 20, 2, 0)} if kind == "counts" else {"price": self.pick(*PRICES)}

    # Actions

    def quote_and_send(self, path, basket, rest, predict, **options):
        quote = self.callers[0].post("/orders/quote", json=basket | {"location": rest.get("location", MAIN)}).json
        if shown := self.send("POST", path, basket | rest, predict, **options):
            self.add_order(shown)
            assert (prices_of(quote), quote["taxes"]) == (prices_of(shown), shown["taxes"])
        return shown

    @action(3)
    def sell(self):
        loads = self.pick({}, {"gift_cards": [{"code": self.card["code"], "amount": "5.00"}]})
        rest = {"payments": [*self.pick([], [self.partial_payment()]), self.last_payment()]} | self.some_place()
        rest |= self.some_insistence()
        interrupt = self.interrupt_sale if self.one_in(3) else None
        if sale := self.quote_and_send("/sales", self.some_basket() | loads, rest, Shop.sell, interrupt=interrupt):
            assert sale["receipt_number"] == (len(self.model.receipts) if "till" in rest else None)

    @action()
    def sell_offline(self):
        basket = {"user_id": self.user_id, "items": self.items_of(self.some_for_sale())} | self.some_promotions()
        rest = {"payments": [self.last_payment()], "sold_at": (clocks.system_time() - timedelta(hours=1)).isoformat()}
        rest |= self.some_place()
        savings = [
            {"promotion_id": key, "line": line, "amount": f"{part / 100:.2f}"}
            for key, parts in self.model.quote(basket | rest).savings.items()
            for line, part in enumerate(parts)
            if part
        ]
        sale = self.quote_and_send("/sales", basket, rest | ({"savings": savings} if savings else {}), Shop.sell)
        assert "PROMOTION" not in {flag["kind"] for flag in sale["flags"]}

    @action(3)
    def place(self):
        rest = self.pick({}, {}, {"location": NORTH}) | self.some_insistence()
        self.quote_and_send("/orders", self.some_basket(), rest, Shop.place)

    @order_action(3, lambda order: order.status == "CONFIRMED" and not order.paid)
    def change_items(self, number):
        body = {"items": self.items_of(dict.fromkeys(self.some_for_sale()))}
        self.send_for_order(number, "PUT", "/items", body | self.some_insistence(), Shop.change_items)

    @order_action(7, lambda order: order.status == "CONFIRMED")
    def pay(self, number):
        body = self.pick(self.last_payment, self.partial_payment)() | self.some_till()
        self.send_for_order(number, "POST", "/payment", body, Shop.pay)

    @order_action(4, lambda order: order.status == "PAID")
    def hand_over(self, number):
        body = {} if self.one_in(4) else {"items": [self.some_units(number)]}
        self.send_for_order(number, "POST", "/fulfilment", body | self.some_insistence(), Shop.hand_over)

    @order_action(3, lambda order: order.status == "PAID")
    def give_up(self, number):
        body = {"items": [self.some_units(number, by_line=self.one_in(2))], "undeliverable": self.one_in(4)}
        body |= self.some_payout()
        self.send_for_order(number, "POST", "/cancellations", body, Shop.give_up)

    @order_action(2, lambda order: order.status in ("CONFIRMED", "PAID"))
    def cancel(self, number):
        self.send_for_order(number, "DELETE", "", None, Shop.cancel)

    @order_action(4, is_returnable)
    def take_back(self, number):
        less = {"refund": self.pick("1.01", "0.00")} if self.one_in(5) else {}
        item = self.some_returned(number, by_line=bool(less))
        self.send_for_order(number, "POST", "/returns", {"items": [item]} | less | self.some_way_back(), Shop.take_back)

    @order_action(2, is_returnable)
    def refund_without_units(self, number):
        body = {"refund": self.pick("0.07", "1.01")} | self.some_payout()
        self.send_for_order(number, "POST", "/returns", body, Shop.refund_without_units)

    @order_action(2, is_returnable)
    def exchange(self, number):
        returned = self.some_returned(number)
        body = {"returned": [returned], "items": self.items_of(self.some_for_sale()[:1])} | self.some_way_back()
        body |= self.some_promotions() | ({} if self.one_in(3) else {"payments": [self.last_payment()]})
        if shown := self.send_for_order(number, "POST", "/exchanges", body, Shop.exchange):
            self.add_order(shown["sale"])

    @action()
    def return_without_order(self):
        items = [item | {"restock": not self.one_in(3)} for item in self.items_of(self.some_for_sale())]
        body = {"user_id": self.user_id, "items": items, "method": "CARD"} | self.some_way_back()
        self.send("POST", "/returns", body, Shop.return_without_order)

    @action()
    def set_sale_price(self):
        product_id, body = self.pick(*self.model.products), {"sale_price": self.pick("2.49", "0.09", "0.00", None)}
        self.send("PATCH", f"/products/{product_id}", body, lambda shop, _: shop.set_sale_price(product_id, body))

    @action(2)
    def change_stock(self):
        kind, product_id = self.pick("counts", "adjustments"), self.pick(*self.model.stocked)
        values = self.some_change(kind)
        line = {"product_id": product_id} | values
        path, body = ("/stocks", line) if kind == "counts" else (f"/stocks/{product_id}/adjustments", values)
        location = self.pick(*LOCATIONS)
        self.send("POST", f"{path}?location={location}", body, lambda shop, _: shop.change_stock(kind, line, location))

    @action()
    def revalue(self):
        key, location = self.pick(*self.model.stocked), self.pick(*LOCATIONS)
        path, body = f"/stocks/{key}/revaluations?location={location}", {"unit_cost": self.pick(*UNIT_COSTS)}
        self.send("POST", path, body, lambda shop, _: shop.revalue(key, body))

    def draft_and_dispatch(self, path, id_name, body, predict):
        self.document_paths.append(f"{path}/{self.send('POST', path, body, predict)[id_name]}")
        if not self.one_in(8):
            self.make_step(-1, "dispatch", None, "dispatch")

    @action(2)
    def transfer(self):
        source, destination = self.pick(LOCATIONS, LOCATIONS[::-1])
        body = {"from": source, "to": destination, "items": self.some_goods(self.some_products(), 3, 4, 7)}
        self.draft_and_dispatch("/transfers", "transfer_id", body, Shop.draft_transfer)

    @action(2)
    def buy(self):
        cost = {"unit_cost": self.pick(*UNIT_COSTS)}
        items = [item | cost for item in self.some_goods(self.some_products(), 3, 4, 7)]
        body = {"supplier_id": self.supplier_id, "location": self.pick(*LOCATIONS), "items": items}
        self.draft_and_dispatch("/purchase-orders", "purchase_order_id", body, Shop.draft_purchase)

    @document_action(3, is_on_the_way(Transfer))
    def receive_a_transfer(self, number):
        recall = {"location": self.model.documents[number].source} if self.one_in(4) else {}
        self.make_step(number, "arrivals", self.some_arriving(number) | recall, "receive")

    @document_action(3, is_on_the_way(Purchase))
    def receive_a_purchase(self, number):
        more = self.pick({}, {"freight": "1.01"}, {"freight": "0.00"}, {"freight": "0.07", "allow_more": True})
        self.make_step(number, "arrivals", self.some_arriving(number) | more, "receive")

    @document_action(2, has_arrived_from_supplier)
    def return_to_the_supplier(self, number):
        self.make_step(number, "returns", self.some_of_document(number), "send_back")

    @document_action(2, lambda document: document.status != "CLOSED")
    def close_a_document(self, number):
        self.make_step(number, "closing", None, "close")

    @action(3)
    def run_batch(self):
        kind = self.pick("adjustments", "counts", "prices")
        body = {"lines": [{"product_id": key} | self.some_change(kind) for key in dict.fromkeys(self.some_products())]}
        preview = self.callers[0].post(f"/batches/{kind}?preview=true", json=body).json
        batch = self.send("POST", f"/batches/{kind}", body, lambda shop, _: shop.run_batch(kind, body))
        self.batch_ids.append(batch["batch_id"])
        assert [line["outcome"] for line in batch["lines"]] == [one.outcome for one in self.model.batches[-1]]
        effect = itemgetter("outcome", "from", "to")
        assert list(map(effect, preview["lines"])) == list(map(effect, batch["lines"]))

    @action(2, lambda self: self.batch_ids)
    def undo_batch(self):
        number, batch_id = self.pick(*enumerate(self.batch_ids))
        lines = self.send("DELETE", f"/batches/{batch_id}", None, lambda shop, _: shop.undo_batch(number))["lines"]
        assert [line["taken_back"] for line in lines] == [one.taken_back for one in self.model.batches[number]]

    @action(1, lambda self: self.model.accounts[GIFT_CARD])
    def pay_out(self):
        body = {"method": "CASH", "amount": self.pick("1.02", "4.98")} | self.some_till()
        self.send("POST", f"/gift-cards/{self.card['card_id']}/payouts", body, Shop.pay_out)

    @action()
    def move_cash(self):
        shift = 1 if self.one_in(4) else self.model.shift
        path, kind = f"/tills/{self.till}/shifts/{shift}/cash-movements", self.pick("FLOAT", "IN", "OUT")
        self.send("POST", path, {"kind": kind, "amount": "15.00"}, lambda shop, body: shop.move_cash(shift, body))

    @action()
    def close_shift(self):
        counted, left = self.pick(("42.35", "10.00"), ("42.35", "0.00"), ("0.00", "0.00"))
        body, expected = {"counted": counted, "left_in_drawer": left}, self.model.drawer
        report = self.send("POST", f"/tills/{self.till}/shifts/{self.model.shift}/closing", body, Shop.close)
        assert cents(report["difference"]) == cents(body["counted"]) - expected

    @action(2, lambda self: self.keyed_requests)
    def repeat_an_old_request(self):
        self.repeat(*self.pick(*self.keyed_requests))
