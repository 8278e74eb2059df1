"""The load of a history: buyers, cancellers, restockers, readers, cashiers, clerks and an importer, each a thread.

They provoke what is hard to get right: some products are scarce, so that orders are refused; some orders are cancelled
twice at once, or cancelled while they are fulfilled. Some callers send `allow_short`, beside those who do not.
"""

from __future__ import annotations

import queue
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from functools import partial
from http import HTTPStatus
from random import Random
from typing import TYPE_CHECKING, Any
from uuid import uuid4

from benchmarks.histories.clients import Client, NoAnswerError, send_until_answered
from benchmarks.histories.histories import Outcome

if TYPE_CHECKING:
    from collections.abc import Callable, Sequence

    from benchmarks.histories.cashiers import Checkout
    from benchmarks.histories.clients import Server
    from benchmarks.histories.histories import Attempt

SCARCE_UNITS, PLENTIFUL_UNITS = 6, 40
MAX_DAMAGED_UNITS = 10
MAX_UNITS_PER_LINE = 3

MAX_FIRST_COUNTS = 10
"""How often the first count is sent, because a store that has just started may time out on a slow machine."""

CANCELLED_TWICE = 0.4
"""The part of the cancelled orders that two shoppers cancel at the same time."""

CANCELLED_WHILE_FULFILLED = 0.2
"""The part of the cancelled orders that are fulfilled at the same time."""

WITHOUT_RETRY = 0.1
"""The part of the orders whose buyer does not retry when the outcome is unknown."""

WITH_ALLOW_SHORT = 0.05
"""The part of the orders and damages that may leave a stock short. More would leave the other buyers nothing."""

HANDED_OVER_ANYWAY = 0.5
"""The part of the waiting orders that are handed over with `allow_short`. The others are cancelled."""

WITH_SCARCE_GOODS = 0.2
"""The part of the cashiers' actions that are sales which may be short."""

WITH_NEW_LIMIT = 0.03
"""The part of the cashiers' actions before which they set the limit of the account."""

READER_PAUSE_S, RESTOCKER_PAUSE_S, CASHIER_PAUSE_S = 0.02, 0.1, 0.1
CLERK_PAUSE_S, IMPORTER_PAUSE_S = 0.7, 3.0
IDLE_PAUSE_S = 0.5
"""The pause when there is nothing to do, or no server answers."""


@dataclass(frozen=True)
class Shop:
    """The products and users of a history; the first product is bought most. Staff need a `checkout`."""

    product_ids: tuple[str, ...]
    user_ids: tuple[str, ...]
    checkout: Checkout | None = None


def create_stocked_shop(server: Server, client: Client, random: Random, *, products: int, users: int) -> Shop:
    """Create users, and products with a first count; raises NoAnswerError if the store fails to."""
    shop = create_shop(server, f"{random.getrandbits(64):x}", products=products, users=users)
    for number, product_id in enumerate(shop.product_ids):
        for _ in range(MAX_FIRST_COUNTS):
            counted = client.count(product_id, SCARCE_UNITS if number % 2 else PLENTIFUL_UNITS, None)
            if counted.outcome is Outcome.OK:
                break
        else:
            raise NoAnswerError(counted.code, was_sent=True)
    return shop


def create_shop(server: Server, tag: str, *, products: int, users: int) -> Shop:
    """Create users, and products without a stock; SKUs and e-mails contain the tag, which must be new."""
    goods = ({"name": f"Product {number}", "sku": f"{tag}-{number}", "price": "2.50"} for number in range(products))
    people = ({"name": f"User {number}", "email": f"{tag}-{number}@example.ca"} for number in range(users))
    return Shop(
        tuple(create(server, "/products", one)["product_id"] for one in goods),
        tuple(create(server, "/users", one)["user_id"] for one in people),
    )


def create(server: Server, path: str, body: Any) -> Any:
    """POST until it is answered, and return what was created; raises NoAnswerError if the status is not 201."""
    reply = send_until_answered(server, "POST", path, body, key=uuid4().hex)
    if reply.status != HTTPStatus.CREATED:
        raise NoAnswerError(reply.body["code"], was_sent=True)
    return reply.body


@dataclass(frozen=True)
class Workload:
    """How many threads do what, which parts of all orders are cancelled and fulfilled, and the largest quantities."""

    buyers: int = 8
    cancellers: int = 3
    restockers: int = 2
    readers: int = 3
    cancelled: float = 0.5
    fulfilled: float = 0.6
    max_received_units: int = 20
    max_lines: int = 4
    cashiers: int = 4
    clerks: int = 2
    importers: int = 1

    @property
    def threads(self) -> int:
        """The number of all threads."""
        staff = self.cashiers + self.clerks + self.importers
        return self.buyers + self.cancellers + self.restockers + self.readers + staff


@dataclass
class Traffic:
    """Runs shoppers until `orders` have been placed or `stop` is called; `placed` counts the orders answered by 201."""

    workload: Workload
    shop: Shop
    servers: Sequence[Server]
    record: Callable[[Attempt], None]
    seed: str
    retry_timeout_s: float
    orders: int
    placed: int = 0
    stopped: threading.Event = field(default_factory=threading.Event)
    _to_cancel: queue.SimpleQueue[str] = field(default_factory=queue.SimpleQueue)
    _order_ids: list[str] = field(default_factory=list)
    _lock: threading.Lock = field(default_factory=threading.Lock)

    def run(self) -> None:
        """Run all shoppers, and return when they have ended."""
        actions: list[Callable[[Client, Random], None]] = [
            *[self._buy] * self.workload.buyers,
            *[self._cancel] * self.workload.cancellers,
            *[self._restock] * self.workload.restockers,
            *[self._read] * self.workload.readers,
        ]
        if self.shop.checkout:
            actions += [partial(self._serve, self.shop.checkout)] * self.workload.cashiers
            stockroom = self.shop.checkout.stockroom
            actions += [partial(self._act_and_pause, stockroom.move_goods, CLERK_PAUSE_S)] * self.workload.clerks
            importing = partial(self._act_and_pause, stockroom.import_products, IMPORTER_PAUSE_S)
            actions += [importing] * self.workload.importers
        with ThreadPoolExecutor(len(actions), thread_name_prefix="shopper") as pool:
            shoppers = [pool.submit(self._repeat, number, action) for number, action in enumerate(actions)]
        for shopper in shoppers:
            shopper.result()

    def stop(self) -> None:
        """Let every shopper finish its current action and end."""
        self.stopped.set()

    def _repeat(self, number: int, action: Callable[[Client, Random], None]) -> None:
        random = Random(f"{self.seed}/{number}")  # noqa: S311 - decides what is bought, keeps no secret
        client = Client(self.servers, self.record, random, retry_timeout_s=self.retry_timeout_s)
        try:
            while not self.stopped.is_set():
                action(client, random)
        except BaseException:
            self.stop()  # an error of the shopper itself, so the history is worth nothing
            raise

    def _buy(self, client: Client, random: Random) -> None:
        user_id, items = random.choice(self.shop.user_ids), self._choose_items(random)
        placed = client.place(
            user_id, items, retry=random.random() > WITHOUT_RETRY, allow_short=random.random() < WITH_ALLOW_SHORT
        )
        if placed.outcome is not Outcome.OK:
            return
        with self._lock:
            self.placed += 1
            if self.placed >= self.orders:
                self.stop()
        order_id = placed.request["order_id"]
        self._order_ids.append(order_id)
        # One draw decides on both, so that the orders to fulfil overlap with the last part of those to cancel.
        draw, cancelled = random.random(), self.workload.cancelled
        first_fulfilled = cancelled * (1 - CANCELLED_WHILE_FULFILLED)
        if draw < cancelled:
            self._to_cancel.put(order_id)
        if draw < cancelled * CANCELLED_TWICE:
            self._to_cancel.put(order_id)
        if first_fulfilled <= draw < first_fulfilled + self.workload.fulfilled:
            client.pay(order_id)
            if client.fulfil(order_id).code != "STOCK_SHORT":
                return
            if random.random() < HANDED_OVER_ANYWAY:
                client.fulfil(order_id, allow_short=True)
            else:
                self._to_cancel.put(order_id)

    def _choose_items(self, random: Random) -> list[tuple[str, int]]:
        """Return the lines of an order; every other one has the hot product, and one product may have several lines."""
        products = self.shop.product_ids
        chosen = [random.choice(products) for _ in range(random.randint(1, self.workload.max_lines))]
        if random.random() < 0.5:  # noqa: PLR2004
            chosen[0] = products[0]
        return [(product_id, random.randint(1, MAX_UNITS_PER_LINE)) for product_id in chosen]

    def _cancel(self, client: Client, _: Random) -> None:
        try:
            order_id = self._to_cancel.get(timeout=IDLE_PAUSE_S)
        except queue.Empty:
            return
        client.cancel(order_id)

    def _restock(self, client: Client, random: Random) -> None:
        time.sleep(RESTOCKER_PAUSE_S)
        product_id = random.choice(self.shop.product_ids)
        read = client.read_stock(product_id)
        stock = read.response
        if read.outcome is not Outcome.OK:
            time.sleep(IDLE_PAUSE_S)
        elif random.random() < 0.2:  # noqa: PLR2004 - a count that confirms the quantity
            client.count(product_id, stock["quantity"], stock["version"])
        elif stock["reserved"] and random.random() < 0.2:  # noqa: PLR2004 - a count below what is reserved
            client.count(product_id, stock["reserved"] - 1, stock["version"])
        elif stock["available"] < PLENTIFUL_UNITS and random.random() < 0.8:  # noqa: PLR2004
            client.adjust(product_id, random.randint(1, self.workload.max_received_units + stock["short"]), "RECEIVED")
        else:
            client.adjust(
                product_id,
                -random.randint(1, MAX_DAMAGED_UNITS),
                "DAMAGED",
                allow_short=random.random() < WITH_ALLOW_SHORT,
            )

    def _serve(self, checkout: Checkout, client: Client, random: Random) -> None:
        time.sleep(CASHIER_PAUSE_S)
        if random.random() < WITH_NEW_LIMIT:
            checkout.change_limit(client, random)
        if random.random() < WITH_SCARCE_GOODS:
            checkout.sell_scarce_goods(client, random)
        else:
            checkout.act(client, random)

    def _act_and_pause(
        self, act: Callable[[Client, Random], None], pause_s: float, client: Client, random: Random
    ) -> None:
        act(client, random)
        self.stopped.wait(pause_s)

    def _read(self, client: Client, random: Random) -> None:
        time.sleep(READER_PAUSE_S)
        if self._order_ids and random.random() < 0.5:  # noqa: PLR2004
            read = client.read_order(random.choice(self._order_ids))
        else:
            read = client.read_stock(random.choice(self.shop.product_ids))
        if read.outcome is not Outcome.OK:
            time.sleep(IDLE_PAUSE_S)
