"""Stories of a customer's account, told in two ways that have to leave the same debts and the same journal."""

from datetime import timedelta
from decimal import Decimal
from random import Random

import pytest

from store_manager import clocks
from tests.support.shop.tills import pick
from tests.support.stories import compare

pytestmark = pytest.mark.usefixtures("chain")

STANDING = "debt written_off limit not_due late_1_to_30 late_31_to_60"


class Account:
    """Seeded steps on the account of a story's customer. The same seed takes the same steps from the same books."""

    def __init__(self, shop, seed):
        self.shop, self.random, self.sales = shop, Random(seed), []
        self.path = f"/users/{shop.customer}/account"
        shop.buy(100, 4)

    def sell(self, quantity, method="STORE_ACCOUNT", **more):
        body = {"items": [self.shop.units(quantity)], "user_id": self.shop.customer, "payments": [{"method": method}]}
        return self.shop.post("/sales", body | more)

    def take_back(self, sale, quantity):
        self.shop.post(f"/orders/{sale['order_id']}/returns", {"items": [self.shop.units(quantity)]})

    def pay(self, amount, method="CARD"):
        paid = self.shop.post(f"{self.path}/payments", {"amount": str(amount), "method": method})
        return f"{self.path}/payments/{paid['payment_id']}"

    def write_off(self, amount):
        self.shop.post(f"{self.path}/write-offs", {"amount": str(amount)})
        return f"{self.path}/write-offs/{self.read()['lines'][-1].get('write_off_id')}"

    def read(self):
        return self.shop.get(f"{self.path}/statement")

    def live(self, steps=3):
        """Sell, take back, and pay or write off a part of a new sale, so that no step depends on an earlier debt."""
        for _ in range(steps):
            self.sales.append(self.sell(self.random.randint(2, 5)))
            self.random.choice([self.pay, self.write_off])(Decimal(self.random.randint(1, 900)) / 100)
            if self.random.random() < 0.5:
                self.take_back(self.sales.pop(self.random.randrange(len(self.sales))), 1)


def written_off_and_returned(account, is_told):
    sale = account.sell(12)
    if is_told:
        account.write_off(sale["total"])
    account.sell(2)
    account.take_back(sale, 12)


def written_off_and_paid(account, is_told):
    total = Decimal(account.sell(12)["total"])
    if is_told:
        account.write_off(total)
    for part in (70, total - 70) if is_told else (total,):
        account.pay(part)
    account.live(2)


def mistaken_write_off(account, is_told):
    account.sell(6)
    mistake = is_told and account.write_off(45)
    account.live()
    if mistake:
        account.shop.request("DELETE", mistake)


def mistaken_payment(account, is_told):
    account.sell(6)
    account.write_off(40)
    mistake = is_told and account.pay(55)
    account.live()
    if mistake:
        account.shop.request("DELETE", mistake)


def mistaken_methods(account, is_told):
    sale = account.sell(6, "CARD" if is_told else "STORE_ACCOUNT")
    account.live(2)
    account.sell(1)
    payment = account.pay(5, "CHEQUE" if is_told else "CARD")
    account.shop.call("PATCH", f"/orders/{sale['order_id']}/payment", method="STORE_ACCOUNT")
    account.shop.call("PATCH", payment, method="CARD")
    account.take_back(sale, 6)


MISTAKES = [written_off_and_returned, written_off_and_paid, mistaken_write_off, mistaken_payment, mistaken_methods]


@pytest.mark.parametrize(("seed", "story"), list(enumerate(MISTAKES)))
def test_a_mistake_with_its_correction_equals_no_mistake(app, seed, story):
    assert_same(app, seed, story)


def test_an_offline_sale_on_account_equals_the_same_sale_on_time(app, travel):
    sold_at = clocks.now() - timedelta(days=20)

    def story(account, is_late):
        with travel.to(sold_at - timedelta(days=1)):
            account.shop.call("PUT", account.path, limit=1000, due_days=7)
        if not is_late:
            with travel.to(sold_at):
                sale = account.sell(6)
        account.shop.call("PUT", account.path, limit=1000, due_days=30)
        account.live()
        if is_late:
            sale = account.sell(6, sold_at=f"{sold_at.isoformat()}Z")
        account.take_back(sale, 1)

    assert_same(app, 5, story, periods=[f"from={sold_at.date() - timedelta(days=1)}&to={clocks.now().date()}"])


def assert_same(app, seed, story, **options):
    standings = []

    def tell(shop, flag):
        story(account := Account(shop, seed), flag)
        standings.append([Decimal(one) for one in pick({"written_off": 0} | account.read(), STANDING)])

    assert compare(app, tell, seed, **options) == {}
    assert standings[0] == standings[1]
