"""The customer's account. The machine's own sales, refunds and exchanges use it once it has a limit."""

from tests.support.stateful.amounts import cents, require, rounded
from tests.support.stateful.machine import action
from tests.support.stateful.model import ACCOUNT, CASH, INVALID


def send(machine, method, suffix, body, predict):
    machine.send(method, f"/users/{machine.user_id}/account{suffix}", body, predict)


def has_debt(machine):
    return machine.model.accounts[ACCOUNT] > 0


@action(2)
def set_limit(machine):
    def predict(shop, body):
        shop.limit, shop.limit_set, shop.written_off_since = cents(body["limit"]), cents(body["limit"]), 0

    send(machine, "PUT", "", {"limit": machine.pick("90.00", "30.00", "4.00")}, predict)


@action(3, lambda machine: machine.model.limit)
def sell_on_account(machine):
    payments = [{"method": "STORE_ACCOUNT"}, *machine.pick([], [], [{"method": "CARD"}])]
    body = machine.some_basket() | machine.some_till() | {"payments": payments}
    if shown := machine.send("POST", "/sales", body, lambda shop, body: shop.sell(body)):
        machine.add_order(shown)


@action(2, has_debt)
def pay_debt(machine):
    def predict(shop, body):
        amount, account = cents(body["amount"]), f"payments:{body['method']}"
        collected = rounded(amount, shop.cash_step) if account == CASH else amount
        debt, unpaid = shop.accounts[ACCOUNT], shop.accounts[ACCOUNT] + shop.accounts["bad_debts"]
        require(amount in (debt, unpaid) or collected == amount, INVALID)
        shop.book(account, ACCOUNT, amount)
        shop.cover_debts(amount)
        shop.book(account, "cash_rounding", collected - amount)
        shop.print_receipt(body, [(account, collected)])

    amount = machine.pick(f"{machine.model.accounts[ACCOUNT] / 100:.2f}", "1.00", "0.07")
    send(
        machine,
        "POST",
        "/payments",
        {"amount": amount, "method": machine.pick("CASH", "CARD")} | machine.some_till(),
        predict,
    )


@action(1, has_debt)
def write_off_debt(machine):
    def predict(shop, body):
        amount = cents(body["amount"])
        require(amount <= shop.accounts[ACCOUNT], INVALID)
        shop.cover_debts(amount, is_written_off=True)

    send(machine, "POST", "/write-offs", {"amount": machine.pick("0.01", "3.00")}, predict)
