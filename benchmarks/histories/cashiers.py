"""The money of a history: cashiers who sell, refund and close shifts, and the books that they leave.

All cashiers share two tills, two gift cards and an account, so they compete for receipts and balances. The tills stand
at two locations, and each takes back what the other has sold. The cashiers sell the goods of `stockrooms`, and only
they name payment methods. So the other shoppers do not change their books.
"""

from __future__ import annotations

from collections import defaultdict, deque
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from http import HTTPStatus
from itertools import cycle
from typing import TYPE_CHECKING, Any
from uuid import uuid4

from benchmarks.histories.clients import get_until_answered, list_all, parse_sale, send_until_answered
from benchmarks.histories.final_states import MAX_CONCURRENT_READS
from benchmarks.histories.histories import Books, Outcome
from benchmarks.histories.stockrooms import LOCATIONS, Stockroom, create_stockroom

if TYPE_CHECKING:
    from collections.abc import Iterable, Sequence
    from random import Random

    from benchmarks.histories.clients import Client, Server
    from benchmarks.histories.histories import Attempt

CARD_LOAD, CARD_PAYMENT = "5.00", "3.00"
LIMITS = ("12.00", "6.00")
"""The account is opened with the first, and then has either."""
CASH, BANK_CARD = {"method": "CASH", "tendered": "20.00"}, {"method": "CARD"}

ACTIONS = {"sell": 3, "sell by gift card": 6, "sell on account": 4, "load": 2, "refund": 6, "close": 2}
"""The weight of each action. The gift cards and the account have less than customers try to spend."""

WITHOUT_RETRY = 0.2
"""The share of sales and refunds that are left to recovery if their outcome is unknown."""


@dataclass
class Checkout:
    """What the cashiers share. `codes` has each gift card's code by its id, `tills` the locations of the tills."""

    stockroom: Stockroom
    tills: dict[str, str]
    codes: dict[str, str]
    shifts: dict[str, int]
    journal_path: str
    accounts_before: dict[str, Decimal]
    account: dict[str, Any]
    """The account of a trade customer, as it was opened."""
    recent_sales: deque[str] = field(default_factory=lambda: deque(maxlen=3))

    @property
    def product_id(self) -> str:
        """The product in the first line of every sale."""
        return self.stockroom.plentiful_id

    def act(self, client: Client, random: Random) -> Attempt:
        """Do one random action."""
        till, card_id = random.choice(list(self.shifts)), random.choice(list(self.codes))
        [action], retry = random.choices(list(ACTIONS), list(ACTIONS.values())), random.random() > WITHOUT_RETRY
        if action == "close":
            return self.close(client, till, f"{random.randint(0, 200)}.00")
        if action == "load":
            return self.load(client, till, card_id, retry=retry)
        if action == "refund" and self.recent_sales:
            return client.refund(random.choice(self.recent_sales), self.product_id, till, retry=retry)
        quantity, rest = random.randint(1, 3), random.choice([CASH, BANK_CARD])
        card_id = self.account["card_id"] if action == "sell on account" else card_id
        return self.sell(client, till, quantity, rest, card_id=None if action == "sell" else card_id, retry=retry)

    def change_limit(self, client: Client, random: Random) -> Attempt:
        """Raise the limit of the account, or lower it, also below the debt."""
        return client.set_limit(self.account["user_id"], random.choice(LIMITS))

    def sell_scarce_goods(self, client: Client, random: Random) -> None:
        """Sell the scarce product, or all units of an imported product to two customers at once. One may insist.

        A sale that finds its second line short only after it has taken the first one must put that back.
        """
        retry, [main_till, _] = random.random() > WITHOUT_RETRY, self.tills
        try:
            last_units = self.stockroom.imported.pop()
        except IndexError:
            till, more = random.choice(list(self.tills)), (self.stockroom.scarce_id, random.randint(1, 3))
            self.sell(client, till, 2, BANK_CARD, more=more, retry=retry)
            return

        def sell(units: int, insists: bool) -> None:  # noqa: FBT001
            self.sell(client, main_till, units, CASH, more=last_units, retry=retry, allow_short=insists)

        with ThreadPoolExecutor(2) as pool:
            list(pool.map(sell, (1, 2), (False, random.choice((False, True)))))

    def sell(
        self,
        client: Client,
        till: str,
        quantity: int,
        rest: dict[str, str],
        *,
        card_id: str | None = None,
        more: tuple[str, int] | None = None,
        retry: bool = True,
        allow_short: bool = False,
    ) -> Attempt:
        """Sell units, and `more` of another product. The gift card or account, if any, pays a part, `rest` the rest."""
        customer = {"user_id": self.account["user_id"]} if card_id == self.account["card_id"] else {}
        source = {"method": "STORE_ACCOUNT"} if customer else {"gift_card": self.codes.get(card_id or "", "")}
        payments = [source | {"amount": CARD_PAYMENT}, rest] if card_id else [rest]
        items = [{"product_id": self.product_id, "quantity": quantity}]
        items += [{"product_id": more[0], "quantity": more[1]}] if more else []
        body = {"items": items, "payments": payments, "till": till, **customer}
        sale = client.sell(body | ({"allow_short": True} if allow_short else {}), card_id, retry=retry)
        if sale.outcome is Outcome.OK:
            self.recent_sales.append(sale.response["order_id"])
        return sale

    def load(self, client: Client, till: str, card_id: str, *, retry: bool = True) -> Attempt:
        """Load a gift card for cash."""
        loads = [{"code": self.codes[card_id], "amount": CARD_LOAD}]
        return client.sell({"gift_cards": loads, "payments": [CASH], "till": till}, card_id, retry=retry)

    def close(self, client: Client, till: str, counted: str) -> Attempt:
        """Close the open shift of a till. Another cashier may be closing it too."""
        shift = self.shifts[till]
        closing = client.close_shift(till, shift, counted)
        if closing.outcome is Outcome.OK or closing.code == "SHIFT_CLOSED":
            self.shifts[till] = max(self.shifts[till], shift + 1)
        return closing


def create_checkout(server: Server) -> Checkout:
    """Give the shop Quebec's taxes, new tills, empty gift cards, an account and goods. Raises NoAnswerError."""
    tag = uuid4().hex[:16]
    stockroom, tills = create_stockroom(server, tag), {f"{location}-{tag}": location for location in LOCATIONS}
    kept = send_until_answered(server, "GET", "/shop").body["tills"]  # a till that holds cash can't be removed
    listed = [*kept, *({"till": till, "location": location} for till, location in tills.items())]
    send_until_answered(server, "PATCH", "/shop", {"preset": "quebec", "tills": listed})
    cards = [send_until_answered(server, "POST", "/gift-cards").body for _ in range(2)]
    path = f"/orders/reports/journal?location=all&per=day&from={datetime.now(UTC).date() - timedelta(days=1)}"
    codes = {card["card_id"]: card["code"] for card in cards}
    user_id = send_until_answered(server, "POST", "/users", {"name": f"Garage {tag}"}).body["user_id"]
    account = send_until_answered(server, "PUT", f"/users/{user_id}/account", {"limit": LIMITS[0]}).body
    return Checkout(stockroom, tills, codes, dict.fromkeys(tills, 1), path, _read_accounts(server, path), account)


def read_books(servers: Sequence[Server], checkout: Checkout, sale_ids: Iterable[str]) -> Books:
    """Read the sales, shifts, receipts, gift cards and accounts at the end of a history."""
    server = servers[0]

    def read_receipts(shift: dict[str, Any]) -> list[dict[str, Any]]:
        return list(list_all(server, f"/tills/{shift['till']}/shifts/{shift['shift']}/receipts", "receipts"))

    # The tills are read before the journal, because a read finishes a closing whose server died.
    shifts = [shift for till in checkout.shifts for shift in list_all(server, f"/tills/{till}/shifts", "shifts")]
    with ThreadPoolExecutor(MAX_CONCURRENT_READS) as pool:
        receipts = [receipt for found in pool.map(read_receipts, shifts) for receipt in found]
        replies = pool.map(get_until_answered, cycle(servers), [f"/orders/{order_id}" for order_id in sale_ids])
        sales = {reply.body["order_id"]: parse_sale(reply) for reply in replies if reply.status == HTTPStatus.OK}
    before, after = checkout.accounts_before, _read_accounts(server, checkout.journal_path)
    account = get_until_answered(server, f"/users/{checkout.account['user_id']}/account").body
    return Books(
        sales=sales,
        shifts=shifts,
        receipts=receipts,
        cards={key: get_until_answered(server, f"/gift-cards/{key}").body["balance"] for key in checkout.codes},
        customer_account=account | {"first_limit": checkout.account["limit"]},
        accounts={name: str(after.get(name, 0) - before.get(name, 0)) for name in before | after},
    )


def _read_accounts(server: Server, journal_path: str) -> dict[str, Decimal]:
    debits = defaultdict[str, Decimal](Decimal)
    for line in get_until_answered(server, journal_path).body["lines"]:
        debits[line["account"]] += Decimal(line["debit"]) - Decimal(line["credit"])
    return debits
