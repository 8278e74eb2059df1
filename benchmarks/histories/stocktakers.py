"""Two managers send price lists and stocktakes for the same few products, while a cashier sells those.

Each request has a number of its own. It is the price, the counted quantity and the reference, so the lists of changes
and of movements show which request made what. The rules use none of the store's code.
"""

from __future__ import annotations

import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from datetime import UTC, datetime, timedelta
from enum import StrEnum
from http import HTTPStatus
from itertools import count
from random import Random
from typing import TYPE_CHECKING, Any, NamedTuple
from uuid import uuid4

from benchmarks.histories.clients import NoAnswerError, get_until_answered, list_all, send_until_answered
from store_manager.http.requests import KEY_HEADER

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator, Sequence

    from benchmarks.histories.clients import Server

PRODUCTS, FIRST_NUMBER, MAX_PAUSE_S = 4, 1_000, 1.5
COUNT_AGE = timedelta(seconds=0.5)
PAYMENT = {"method": "OTHER"}
"""Not one of the methods whose accounts the cashiers check."""

Json = dict[str, Any]


class BatchRule(StrEnum):
    """A rule that the price lists and stocktakes of every history have to keep."""

    ONCE = "a line of a batch is stored at most once: as it was acknowledged, and never if it was refused"
    LISTED = "the list of changes has every count, and leads from a product's first price to its present one"
    SOLD = "no count loses a sale"


class Shelf(NamedTuple):
    """What the store holds of one product, oldest first, and what its clients were told."""

    price: str
    quantity: int
    movements: list[Json]
    changes: list[str]
    lines: list[Json]
    sales: list[str]


class Stocktakers:
    """`lines` has the decided lines of batches, each with its request's values. `sales` has the orders by product."""

    def __init__(self, servers: Sequence[Server]) -> None:
        self._servers, self._numbers = servers, count(FIRST_NUMBER + 1)
        self.lines: list[Json] = []
        self.sales: dict[str, list[str]] = {}
        for _ in range(PRODUCTS):
            values = {"sku": (sku := uuid4().hex), "name": "Lamp", "price": FIRST_NUMBER}
            key = send_until_answered(servers[0], "POST", "/products", values, key=sku).body["product_id"]
            send_until_answered(servers[0], "POST", "/stocks", {"product_id": key, "quantity": FIRST_NUMBER}, key=key)
            self.sales[key] = []

    @contextmanager
    def working(self) -> Iterator[None]:
        """Let the managers and the cashier work during the block."""
        stopped, acts = threading.Event(), (self.send_batch, self.send_batch, self.sell)

        def work(act: Callable[[Random], None], random: Random) -> None:
            while not stopped.wait(random.uniform(0, MAX_PAUSE_S)):
                act(random)

        with ThreadPoolExecutor(len(acts)) as pool:
            ended = pool.map(work, acts, map(Random, count()))
            try:
                yield
            finally:
                stopped.set()
            list(ended)

    def send_batch(self, random: Random) -> None:
        """Send a price list or a stocktake. Half of them are sent again, whatever became of the first call."""
        number, key, kind = next(self._numbers), uuid4().hex, random.choice(["prices", "counts"])
        counted_at = (datetime.now(UTC) - COUNT_AGE).isoformat(timespec="milliseconds")
        values: Json = {"price": number} if kind == "prices" else {"quantity": number, "counted_at": counted_at}
        body = {"reference": str(number), "lines": [values | {"product_id": one} for one in self.sales]}
        calls = random.randint(1, 2)
        decided = ("changed", "unchanged", *(["refused"] if calls == 1 else []))  # a repeat decides a refusal anew
        for _ in range(calls):
            told = self._post(random, f"/batches/{kind}", body, key).get("lines", ())
            self.lines.extend([line | values for line in told if line["outcome"] in decided])

    def sell(self, random: Random) -> None:
        """Sell one unit each of two products."""
        keys = random.sample(list(self.sales), 2)
        body = {"items": [{"product_id": key, "quantity": 1} for key in keys], "payments": [PAYMENT]}
        if sale := self._post(random, "/sales", body, uuid4().hex):
            for key in keys:
                self.sales[key].append(sale["order_id"])

    def _post(self, random: Random, path: str, body: Json, key: str) -> Json:
        with suppress(NoAnswerError):
            reply = random.choice(self._servers).send("POST", path, body, {KEY_HEADER: key})
            if reply.status < HTTPStatus.BAD_REQUEST:
                return dict(reply.body)
        return {}

    def read(self, key: str) -> Shelf:
        """Read a product, once recovery has finished."""
        server = self._servers[0]
        return Shelf(
            get_until_answered(server, f"/products/{key}").body["price"],
            get_until_answered(server, f"/stocks/{key}").body["quantity"],
            list(list_all(server, f"/stocks/{key}/movements", "movements"))[::-1],
            [one["details"] or "" for one in list_all(server, "/changes", "changes", f"&id={key}")][::-1],
            [line for line in self.lines if line["product_id"] == key],
            self.sales[key],
        )

    def check(self) -> list[tuple[BatchRule, str, str]]:
        """Return each broken rule with its product and a detail."""
        return [(rule, key, detail) for key in self.sales for rule, detail in check_shelf(self.read(key))]


class _Change(NamedTuple):
    """A price or a quantity before and after a line of a batch."""

    before: float
    after: float


def check_shelf(shelf: Shelf) -> Iterator[tuple[BatchRule, str]]:
    """Yield each broken rule with a detail."""
    listed_prices = [
        change.removeprefix("price: ").split(" -> ") for change in shelf.changes if change.startswith("price: ")
    ]
    prices = [_Change(float(before), float(after)) for before, after in listed_prices]
    if not _lead_to(prices, float(shelf.price)):
        yield BatchRule.LISTED, f"{listed_prices} do not lead to {shelf.price}"
    counts = _list_counts(shelf.movements)
    yield from _check_listed_counts(shelf, counts)
    # A request's number is the price that it sets, or the note of its count.
    stored_by_number = {price.after: price for price in prices} | dict(counts)
    if len(stored_by_number) < len(prices) + len(counts):
        yield BatchRule.ONCE, "a line is stored twice"
    for line in shelf.lines:
        yield from _check_line(line, stored_by_number, shelf.movements)
    yield from _check_sales(shelf)


def _lead_to(prices: list[_Change], present_price: float) -> bool:
    """Tell whether each change begins where the one before has ended, from the first price to the present one."""
    price: float = FIRST_NUMBER
    for change in prices:
        if change.before != price:
            return False
        price = change.after
    return price == present_price


def _list_counts(movements: list[Json]) -> list[tuple[int, _Change]]:
    """Return each count's number with what it did to the quantity. The first count has no note."""
    counts = []
    quantity = 0
    for movement in movements:
        change = _Change(quantity, quantity + movement["delta"])
        quantity += movement["delta"]
        if movement["reason"] == "COUNTED":
            counts.append((int(movement["note"] or FIRST_NUMBER), change))
    return counts


def _check_listed_counts(shelf: Shelf, counts: list[tuple[int, _Change]]) -> Iterator[tuple[BatchRule, str]]:
    """Check that the list of changes has the same counts as the movements."""
    expected = sorted(f"quantity: {change.before} -> {change.after}" for _, change in counts)
    listed = sorted(change for change in shelf.changes if change.startswith("quantity: "))
    if listed != expected:
        yield BatchRule.LISTED, f"it has {listed}, and the movements have {expected}"


def _check_line(
    line: Json, stored_by_number: dict[float, _Change], movements: list[Json]
) -> Iterator[tuple[BatchRule, str]]:
    """Check that a line is stored as its client was told, and that a count has kept the sales since it was made."""
    name = "price" if "price" in line else "quantity"
    stored = stored_by_number.get(line[name])
    told = None
    if line["outcome"] != "refused":
        told = _Change(float(line["from"][name]), float(line["to"][name]))
    if stored != told:
        yield BatchRule.ONCE, f"told {line}, stored {tuple(stored) if stored else None}"
    elif told and name == "quantity":
        expected = line["quantity"] + _sum_sales_since(line, movements)
        if told.after != expected:
            yield BatchRule.SOLD, f"{line} is not the count less the sales since"


def _check_sales(shelf: Shelf) -> Iterator[tuple[BatchRule, str]]:
    """Check that each sale took exactly one unit, and that the movements add up to the quantity."""
    moved_by_sales = [
        sum(movement["delta"] for movement in shelf.movements if movement["order_id"] == order_id)
        for order_id in shelf.sales
    ]
    total = sum(movement["delta"] for movement in shelf.movements)
    if any(moved != -1 for moved in moved_by_sales) or total != shelf.quantity:
        yield (
            BatchRule.SOLD,
            f"the sales moved {moved_by_sales}, and the movements add up to {total} of {shelf.quantity}",
        )


def _sum_sales_since(line: Json, movements: list[Json]) -> int:
    """Add up the sales that took their unit between a count and its booking. A rejected one may have put it back."""
    earlier = movements[: [one["note"] for one in movements].index(str(line["quantity"]))]
    since = datetime.fromisoformat(line["counted_at"])
    later = {
        one["order_id"]
        for one in earlier
        if one["reason"] == "FULFILLED" and datetime.fromisoformat(one["created_at"]) > since
    }
    return sum(one["delta"] for one in earlier if one["order_id"] in later)
