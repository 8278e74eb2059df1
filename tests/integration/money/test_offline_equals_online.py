"""Random sales give the same books online and offline, and no refunds exceed what a till really took."""

from decimal import Decimal
from random import Random
from uuid import UUID, uuid4

import pytest

from store_manager import clocks
from store_manager.maintenance.audit.order_money import find_wrong_money
from store_manager.services.money import gift_cards
from store_manager.services.orders import lifecycle
from tests.support.shop import shops
from tests.support.shop.previews import list_announced, list_paid_out
from tests.support.shop.sale_items import CARD, balance_of, new_item, pick, stock_of
from tests.support.shop.tills import configured_shop

pytestmark = pytest.mark.usefixtures("database")

SEEDS = range(6)
"""One for each way in which a story begins to pay."""
CENT, CASH_STEP = Decimal("0.01"), Decimal("0.05")
WAYS = [{}, {}, {"method": "CASH"}, {"method": "CHEQUE"}, {"method": "STORE_CREDIT"}]
OF_SHIFT = "expected cash_taken difference differences_reversed late_cash receipts sales returns rounding methods taxes"


class Story:
    """A sale and its later steps, which follow from a seed. It has its own till, customer, card and products."""

    def __init__(self, api, seed, till):
        self.api, self.till, self.dice, self.shift = api, till, Random(seed), 1
        dice = self.dice
        self.items = [
            new_item(CENT * dice.randint(300, 3000), dice.randint(1, 3), tax_class=dice.choice(["standard", "zero"]))
            for _ in range(dice.randint(1, 2))
        ]
        self.user_id, self.code = shops.new_user().user_id, api.new_card(str(CENT * dice.randint(1, 120)))
        self.basket = {"items": self.items, "user_id": str(self.user_id)}
        self.basket |= dice.choice([{}, {"discounts": [{"percent": 15, "reason": "Dent"}]}])
        card, part = {"gift_card": self.code}, CARD | {"amount": "0.52"}
        first = [[card], [part], [card, part], [], [{"tendered": "1.00"}, card], [card | {"amount": "0.01"}]][seed % 6]
        self.payments = [
            *first,
            dice.choice([{"tendered": "500.00"}, {"tendered": "500.00"}, CARD, {"method": "CASH"}]),
        ]
        self.total = Decimal(api.call("POST", "/orders/quote", **self.basket)["total"])

    def sell(self, **body):
        body = self.basket | {"payments": self.payments, "till": self.till} | body
        self.order = self.api.call("POST", "/sales", **body)

    def sell_offline(self, charged, **body):
        self.sell(sold_at=f"{clocks.now().isoformat()}Z", expected_total=str(charged), **body)

    def send(self, action, verb="POST", **body):
        """Send a step of the order, and return its error code, if it has one."""
        response = self.api.send(verb, f"/orders/{self.order['order_id']}/{action}", **body)
        assert response.status_code < 500, response.json
        if response.status_code < 300:
            self.order = response.json.get("returned", response.json)
        return response.json.get("code")

    def units_left(self):
        left = [(line["product_id"], line["quantity"] - line["returned"]) for line in self.order["lines"]]
        return [{"product_id": product_id, "quantity": quantity} for product_id, quantity in left if quantity]

    def take_step(self):
        dice, left = self.dice, self.units_left()
        step = dice.choice(
            ["refund", "correct", "correct", "close", *(["return", "return", "exchange"] if left else [])]
        )
        way = dice.choice(WAYS) | {"till": self.till}
        if step == "close":
            self.shift += 1
            return self.api.call("POST", f"/tills/{self.till}/shifts/{self.shift - 1}/closing", counted=50)[
                "difference"
            ]
        if step == "correct":
            number = dice.choice([one["number"] for one in self.order["entries"] if one["kind"] != "CORRECTION"])
            return self.send("payment", "PATCH", entry=number, method=dice.choice(["CASH", "DEBIT"]))
        if step == "refund":
            return self.send("returns", refund=str(CENT * dice.randint(1, 150)), **way)
        unit = dice.choice(left) | {"quantity": 1}
        if step == "return":
            return self.send("returns", items=[unit], **way)
        new = dice.choice([{"items": [new_item("0.30")]}, {"items": [new_item("90.00")], "payments": [CARD]}])
        return self.send("exchanges", returned=[unit], **new, **way)

    def return_the_rest(self):
        if left := self.units_left():
            assert self.send("returns", items=left, till=self.till, **self.dice.choice(WAYS)) is None

    def entries(self):
        stored = lifecycle.get(UUID(self.order["order_id"]))
        assert list(find_wrong_money(stored)) == []
        return stored.entries

    def read_books(self):
        """Return all that the story has booked, without ids and times."""
        return {
            "entries": [pick(one, "kind method amount rounding change taxes payment") for one in self.order["entries"]],
            "lines": [pick(line, "payable taxes returned refunded") for line in self.order["lines"]],
            "flags": self.order["flags"],
            "stocks": [stock_of(item) for item in self.items],
            "balances": (balance_of(self.code), gift_cards.get_credit(self.user_id).balance),
            "shifts": [pick(one, OF_SHIFT) for one in self.api.call("GET", f"/tills/{self.till}/shifts")["shifts"]],
        }


def shop_for(seed, tills):
    return configured_shop(tills=[{"till": till} for till in tills], prices_include_tax=seed % 3 == 0)


@pytest.mark.parametrize("seed", SEEDS)
def test_a_sale_gives_the_same_books_online_and_offline(api, seed):
    tills = uuid4().hex, uuid4().hex
    with shop_for(seed, tills):
        online, offline = (Story(api, seed, till) for till in tills)
        online.sell()
        offline.sell_offline(offline.total)
        for _ in range(4):
            assert offline.take_step() == online.take_step()
        for story in (online, offline):
            story.return_the_rest()
        assert offline.read_books() == online.read_books()
        assert abs(sum(entry.collected for entry in offline.entries())) < CASH_STEP


@pytest.mark.parametrize("seed", SEEDS)
def test_the_refunds_of_an_offline_sale_end_at_what_the_till_took(api, seed):
    till = uuid4().hex
    with shop_for(seed, [till]):
        story = Story(api, seed, till)
        charged = (story.total * Decimal(story.dice.choice(["0.6", "0.97", "1.3"]))).quantize(CENT)
        unknown = [{"gift_card": "none", "amount": "0.30"}] if seed % 2 else []
        story.sell_offline(charged, payments=unknown + story.payments)
        for step in (*[story.take_step] * 4, story.return_the_rest):
            step()
            taken = [one for one in story.entries() if one.card_id or "GIFT_CARD" not in one.method]
            assert sum(entry.collected for entry in taken) > -CASH_STEP
        assert abs(sum(entry.collected for entry in story.entries())) < CASH_STEP


def test_a_preview_announces_what_a_return_pays_back(api):
    with configured_shop() as till:
        for seed in range(4):
            story = Story(api, seed, till)
            unknown = [{"gift_card": "none", "amount": "0.30"}] if seed == 2 else []
            story.sell_offline(story.total + [0, -1, 0, 1][seed], payments=unknown + story.payments)
            returns = [{"refund": "1.01"}]
            returns += [{"items": [item | {"quantity": 1}]} for item in story.items for _ in range(item["quantity"])]
            for returned in returns:
                before, body = story.order, returned | story.dice.choice(WAYS)
                preview = api.on(before, "returns/preview", **body)
                assert story.send("returns", **body) is None
                assert list_paid_out(before, story.order) == list_announced(preview)
