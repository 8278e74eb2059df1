"""The rules for the goods of a chain, in units and in cents. This module uses none of the store's code.

The stored sales, documents and products must be those that clients requested and were told. Each of them explains some
movements, and no other movement may exist.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from dataclasses import dataclass
from enum import StrEnum
from fractions import Fraction
from math import floor
from operator import itemgetter
from typing import TYPE_CHECKING, Any, NamedTuple

from benchmarks.histories.histories import CLERK_KINDS, OperationKind, Outcome

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from benchmarks.histories.histories import Goods, History, Operation


class GoodsRule(StrEnum):
    """A rule that the goods of every history have to keep."""

    LEDGER = "the movements of a stock add up to its units, which are never negative"
    AVERAGE = "a product has one cost at all locations, which is an average of what was counted and bought"
    IMPORTED = "an acknowledged line of an import is one product, with its stock"
    SOLD = "a sale takes its units once at its till's location, and a rejected sale puts back what it took"
    TAKEN_BACK = "a return brings its unit to the location of its till"
    STEPS = "a step of a document is stored once as it was acknowledged, and never if it was refused"
    MOVED = "each step of a document moves its units exactly once"
    TRANSIT = "sent = arrived + lost + in transit, in units and in value"
    BOUGHT = "a purchase brings its units at their cost and freight"
    CHAIN = "the chain holds what was counted and bought, less what was sold, sent back and lost"


Json = dict[str, Any]
Found = tuple[GoodsRule, str, str]
"""A broken rule, its subject, and a detail."""

ALLOWED_TIMES = {Outcome.OK: (1,), Outcome.FAIL: (0,), Outcome.UNKNOWN: (0, 1)}
SOLD_AHEAD = ("FOUND", "SETTLED")
"""The reasons of the movements that add to a shortage and settle it."""
HALF_A_CENT = Fraction(501, 1000)
"""It is a little more, because the store rounds a cost before it multiplies that with a million units."""
OUTFLOWS = ("DISPATCH", "RETURN")
REFUSALS_OF_STEPS = ("STOCK_SHORT", "TOO_MANY_UNITS", "CONSIGNMENT_STATE_CONFLICT", "IDEMPOTENCY_KEY_SPENT")


@dataclass(frozen=True)
class Lot:
    """Some units, and their value in cents."""

    units: int = 0
    cents: int = 0

    def __add__(self, other: Lot) -> Lot:
        return Lot(self.units + other.units, self.cents + other.cents)

    def __neg__(self) -> Lot:
        return Lot(-self.units, -self.cents)

    def __sub__(self, other: Lot) -> Lot:
        return self + -other

    def part(self, units: int) -> Lot:
        """Return some of the units with their share of the value."""
        return Lot(units, _round(Fraction(self.cents * units, self.units)) if self.units else 0)


class Move(NamedTuple):
    """A movement that changed the units on hand."""

    product_id: str
    location: str
    reason: str
    units: int
    note: str | None = None


def check_goods(history: History) -> Iterator[Found]:
    """Yield each breach of a rule for goods."""
    goods, sales = history.final.goods, history.final.books.sales
    operations = {one.attempts[0].operation: one for one in history.operations}
    moves = list_moves(goods)
    for stock in goods.stocks:
        yield from _check_ledger(stock)
    yield from _check_imports(goods, history.operations)
    for selling in history.operations:
        if selling.kind is OperationKind.SELL:
            order_id = selling.request["order_id"]
            tills = {one["note"]: operations[one["note"]].request["till"] for one in _returns_of(sales.get(order_id))}
            places = {note: goods.tills[till] for note, till in tills.items()}
            yield from _check_sale(selling, sales.get(order_id), moves[order_id], goods, places)
    yield from _check_steps(goods, operations)
    for document_id, document in goods.documents.items():
        yield from _check_moves(document_id, document, moves[document_id])
        if "transfer_id" in document:
            yield from _check_transfer(document)
        else:
            yield from _check_purchase(document, operations, goods)
    counted = _list_first_counts(history)
    yield from _check_chain(history, moves, counted)
    for product_id, lots in counted.items():
        yield from _check_cost(product_id, lots, goods)


def list_moves(goods: Goods) -> defaultdict[str | None, list[Move]]:
    """Return the moves by the id of their order or document; those of one stock are in their order."""
    moves = defaultdict[str | None, list[Move]](list)
    for stock in goods.stocks:
        for row in sorted(stock["movements"], key=itemgetter("version")):
            if row["delta"]:
                move = Move(stock["product_id"], stock["location"], row["reason"], row["delta"], row["note"])
                moves[row["order_id"] or row["consignment_id"]].append(move)
    return moves


def _round(cents: Fraction) -> int:
    return floor(cents + Fraction(1, 2))


def _cents(amount: str | None, times: int = 1) -> int:
    return _round(Fraction(amount or 0) * 100 * times)


def _lot(row: Json, units: str = "quantity", value: str = "value") -> Lot:
    return Lot(row[units], _cents(row[value]))


def _sum(lots: Iterable[Lot]) -> Lot:
    return sum(lots, Lot())


def _compare(rule: GoodsRule, subject: str, found: object, expected: object) -> Iterator[Found]:
    if found != expected:
        yield rule, subject, f"found {found}, expected {expected}"


def _returns_of(sale: Json | None) -> list[Json]:
    return list(sale["returns"]) if sale else []


def _check_ledger(stock: Json) -> Iterator[Found]:
    subject, held = f"{stock['product_id']} at {stock['location']}", 0
    rows = sorted(stock["movements"], key=itemgetter("version"))
    for row in rows:
        held += row["delta"]
        if held < 0:
            yield GoodsRule.LEDGER, subject, f"has {held} units at version {row['version']}"
    if [row["version"] for row in rows] != list(range(1, stock["version"] + 1)):
        yield GoodsRule.LEDGER, subject, f"its {len(rows)} movements are not the versions up to {stock['version']}"
    yield from _compare(GoodsRule.LEDGER, subject, (stock["quantity"], stock["reserved"]), (held, 0))
    lacking = -sum(row["delta"] for row in rows if row["reason"] not in SOLD_AHEAD)
    shown = stock["available"], stock.get("short", 0)
    yield from _compare(GoodsRule.LEDGER, subject, shown, (max(-lacking, 0), max(lacking, 0)))


def _check_cost(product_id: str, counted: list[Lot], goods: Goods) -> Iterator[Found]:
    """Within one day, the cost is the average of all lots that came. After midnight, it lies between their costs."""
    stocks = [stock for stock in goods.stocks if stock["product_id"] == product_id]
    orders = {key: one for key, one in goods.documents.items() if "purchase_order_id" in one}
    rows = [row for stock in stocks for row in stock["movements"]]
    lots = counted + [lot for order in orders.values() for lot in _items_of(order, product_id, "ARRIVAL")]
    if len({row["created_at"][: len("2000-01-01")] for row in rows}) == 1:
        lots = [_sum(lots)]
    costs = [Fraction(lot.cents, lot.units) for lot in lots]
    held = [_lot(stock) for stock in stocks if stock["value"] is not None]
    if not _has_one_cost(held, costs):
        yield GoodsRule.AVERAGE, product_id, f"the stocks have {held}, and {lots} came"
    for row in rows:
        is_at_cost = row["reason"] not in (*SOLD_AHEAD, "COUNTED") and row["consignment_id"] not in orders
        moved = _lot(row, "delta", "value_delta")
        if is_at_cost and row["value_delta"] is not None and not _has_one_cost([moved], costs):
            yield GoodsRule.AVERAGE, product_id, f"version {row['version']} has moved {moved}, and {lots} came"


def _has_one_cost(lots: list[Lot], costs: list[Fraction]) -> bool:
    """Tell whether one cost in the range of these `costs` gives every lot its value, apart from rounding."""
    lowest, highest = min(costs), max(costs)
    for lot in lots:
        if lot.units:
            bounds = [(lot.cents + half) / lot.units for half in (-HALF_A_CENT, HALF_A_CENT)]
            lowest = max(lowest, min(bounds))
            highest = min(highest, max(bounds))
        elif lot.cents:
            return False
    return lowest <= highest


def _list_imported_lines(operations: Iterable[Operation]) -> Iterator[tuple[Json, list[Json]]]:
    """Yield each line of an import with what the responses have told of it."""
    for batch in operations:
        if batch.kind is OperationKind.IMPORT:
            responses = [one.response["lines"] for one in batch.attempts if one.response.get("lines")]
            for number, line in enumerate(batch.request["lines"]):
                yield line, [lines[number] for lines in responses if lines[number]["outcome"] != "unknown"]


def _check_imports(goods: Goods, operations: Iterable[Operation]) -> Iterator[Found]:
    by_sku, stocks = defaultdict[str, list[str]](list), {stock["product_id"]: stock for stock in goods.stocks}
    for product in goods.imported:
        by_sku[product["sku"].lower()].append(product["product_id"])
    for line, told in _list_imported_lines(operations):
        sku, product_ids = line["sku"], by_sku[line["sku"]]
        if len(product_ids) > 1:
            yield GoodsRule.IMPORTED, sku, f"exists {len(product_ids)} times"
        for one in told:
            yield from _compare(
                GoodsRule.IMPORTED, sku, (one["outcome"], product_ids), ("created", [one["product_id"]])
            )
        for product_id in product_ids:
            rows = stocks[product_id]["movements"] if product_id in stocks else []
            counts = [row["delta"] for row in rows if not row["order_id"] and row["reason"] != "SETTLED"]
            yield from _compare(GoodsRule.IMPORTED, sku, counts, [line["initial_quantity"]])


def _first_count(units: int, cost: str) -> Lot:
    return Lot(units, _cents(cost, units))


def _check_sale(
    selling: Operation, sale: Json | None, moves: list[Move], goods: Goods, returned_at: dict[str, str]
) -> Iterator[Found]:
    """`returned_at` has the location of each return by its note, oldest first. A return is one unit of line 0."""
    order_id, location = selling.request["order_id"], goods.tills[selling.request["till"]]
    is_sold = sale is not None and sale["status"] != "REJECTED"
    for number, item in enumerate(selling.request.get("items", ())):
        product_id = item["product_id"]
        own = [move for move in moves if move.product_id == product_id and move.reason != "RETURNED"]
        if selling.allows_short and own and own[0].reason == "FOUND":
            del own[0]
        taken = item["quantity"]
        expected = [Move(product_id, location, "FULFILLED", -taken)]
        if not is_sold:
            expected = [*expected, Move(product_id, location, "RELEASED", taken)] if own else []
        yield from _compare(GoodsRule.SOLD, order_id, own, expected)
        if number == 0:
            returns = Counter(Move(product_id, place, "RETURNED", 1, note) for note, place in returned_at.items())
            found = Counter(move for move in moves if move.reason == "RETURNED")
            yield from _compare(GoodsRule.TAKEN_BACK, order_id, found, returns)


def _describe_steps(steps: Iterable[Json]) -> list[tuple[Any, ...]]:
    return [
        (step["action"], step["location"], step["note"], {item["product_id"]: _lot(item) for item in step["items"]})
        for step in steps
    ]


def _units_of(items: Iterable[Json]) -> dict[str, int]:
    return {item["product_id"]: item.get("requested") or item["quantity"] for item in items}


def _check_steps(goods: Goods, operations: dict[str, Operation]) -> Iterator[Found]:
    stored = defaultdict[str, list[Json]](list)  # by note; a dispatch has none, and stands under its document's id
    for document_id, document in goods.documents.items():
        stored[document["note"]].append(document)
        for step in document["steps"]:
            stored[step["note"] or document_id].append(step)
    for key, operation in operations.items():
        if operation.kind in CLERK_KINDS:
            request = operation.request
            own = stored[request["document_id"] if request["action"] == "dispatch" else key]
            yield from _check_step(f"{operation.kind} {request['action']} {key}", operation, own, goods)


def _check_step(subject: str, operation: Operation, stored: list[Json], goods: Goods) -> Iterator[Found]:
    request, allowed = operation.request, ALLOWED_TIMES[operation.outcome]
    if operation.outcome is Outcome.OK:
        told = operation.result.response
        document = goods.documents.get(told["document_id"], {"steps": [], "status": None})
        steps = _describe_steps(document["steps"][: len(told["steps"])])
        yield from _compare(GoodsRule.STEPS, subject, steps, _describe_steps(told["steps"]))
        if request["action"] == "closing" and document["status"] == "CLOSED":
            allowed = (0, 1)  # a colleague or the last arrival may have closed it before
        if refused := [one.code for one in operation.attempts if one.code in REFUSALS_OF_STEPS]:
            yield GoodsRule.STEPS, subject, f"was acknowledged, and refused with {refused}"
    if len(stored) not in allowed:
        yield GoodsRule.STEPS, subject, f"its outcome was {operation.outcome}, and it is stored {len(stored)} times"
    if stored and "items" in request:
        yield from _compare(GoodsRule.STEPS, subject, _units_of(stored[0]["items"]), _units_of(request["items"]))
    if stored and "location" in request:
        yield from _compare(GoodsRule.STEPS, subject, stored[0]["location"], request["location"])


def _check_moves(document_id: str, document: Json, moves: list[Move]) -> Iterator[Found]:
    expected = Counter[Move]()
    for step in document["steps"]:
        is_at_source = step["action"] in ("DISPATCH", "RECALL")
        location = document.get("location") or document["from" if is_at_source else "to"]
        for item in step["items"] if step["action"] != "CLOSING" else ():
            reason, sign = ("SENT", -1) if step["action"] in OUTFLOWS else ("ARRIVED", 1)
            expected[Move(item["product_id"], location, reason, sign * item["quantity"])] += bool(item["quantity"])
    yield from _compare(GoodsRule.MOVED, document_id, (Counter(moves), document["settled"]), (+expected, True))


def _items_of(document: Json, product_id: str, *actions: str) -> list[Lot]:
    steps = (step for step in document["steps"] if step["action"] in actions)
    return [_lot(item) for step in steps for item in step["items"] if item["product_id"] == product_id]


def _check_transfer(transfer: Json) -> Iterator[Found]:
    """Compare the figures of each line with its steps."""
    for line in transfer["items"]:
        product_id = line["product_id"]
        subject = f"{transfer['transfer_id']}, {product_id}"
        sent = _sum(_items_of(transfer, product_id, "DISPATCH"))
        arrived = _sum(_items_of(transfer, product_id, "ARRIVAL", "RECALL"))
        left = sent
        for lot in _items_of(transfer, product_id, "ARRIVAL", "RECALL"):
            yield from _compare(GoodsRule.TRANSIT, subject, lot, left.part(min(lot.units, left.units)))
            left -= lot
        lost, in_transit = (sent - arrived, Lot()) if transfer["status"] == "CLOSED" else (Lot(), sent - arrived)
        shown = [_lot(line, name, f"{name}_value") for name in ("sent", "arrived", "lost", "in_transit")]
        yield from _compare(GoodsRule.TRANSIT, subject, shown, [sent, arrived, lost, in_transit])


def _check_purchase(order: Json, operations: dict[str, Operation], goods: Goods) -> Iterator[Found]:
    order_id = order["purchase_order_id"]
    ordered = {item["product_id"]: item for item in operations[order["note"]].request["items"]}
    for step in order["steps"]:
        if step["action"] == "ARRIVAL":
            request = operations[step["note"]].request
            costs = (_cents(ordered[one["product_id"]]["unit_cost"], one["quantity"]) for one in request["items"])
            found = _sum(map(_lot, step["items"])).cents
            yield from _compare(GoodsRule.BOUGHT, order_id, found, sum(costs) + _cents(request.get("freight")))
    for line in order["items"]:
        arrived, returned = (_sum(_items_of(order, line["product_id"], action)) for action in ("ARRIVAL", "RETURN"))
        shown = [_lot(line, name, f"{name}_value") for name in ("arrived", "returned")]
        yield from _compare(GoodsRule.BOUGHT, order_id, shown, [arrived, returned])
        rows = (row for one in goods.stocks if one["product_id"] == line["product_id"] for row in one["movements"])
        came = [row for row in rows if row["consignment_id"] == order_id and row["reason"] == "ARRIVED"]
        if all(row["value_delta"] is not None for row in came):
            yield from _compare(
                GoodsRule.BOUGHT, order_id, sum(_cents(row["value_delta"]) for row in came), arrived.cents
            )
        if not returned.units <= arrived.units <= ordered[line["product_id"]]["quantity"]:
            yield GoodsRule.BOUGHT, order_id, f"{arrived} arrived and {returned} went back of {line['quantity']} units"


def _list_first_counts(history: History) -> dict[str, list[Lot]]:
    """Return by product what each of its stocks began with."""
    goods, counted = history.final.goods, defaultdict[str, list[Lot]](list)
    lines = {line["sku"]: line for line, _ in _list_imported_lines(history.operations)}
    for product in goods.imported:
        line = lines[product["sku"].lower()]
        counted[product["product_id"]] = [_first_count(line["initial_quantity"], line["cost"])]
    for stock in goods.stocks:
        if first_count := goods.first_counts.get(stock["product_id"]):
            counted[stock["product_id"]].append(_first_count(*first_count))
    return counted


def _check_chain(
    history: History, moves: dict[str | None, list[Move]], counted: dict[str, list[Lot]]
) -> Iterator[Found]:
    """Add up the units of each product over all locations."""
    goods, found = history.final.goods, Counter[str]()
    expected = Counter({product_id: _sum(lots).units for product_id, lots in counted.items()})
    for stock in goods.stocks:
        sold_ahead = sum(row["delta"] for row in stock["movements"] if row["reason"] in SOLD_AHEAD)
        found[stock["product_id"]] += stock["quantity"] - sold_ahead
    for document in goods.documents.values():
        for line in document["items"]:
            if "transfer_id" in document:
                found[line["product_id"]] += line["in_transit"] + line["lost"]
            else:
                expected[line["product_id"]] += line["arrived"] - line["returned"]
    for order_id, sale in history.final.books.sales.items():
        for move in moves[order_id] if sale["status"] != "REJECTED" else ():
            expected[move.product_id] += 0 if move.reason in SOLD_AHEAD else move.units
    for product_id in found.keys() | expected.keys():
        yield from _compare(GoodsRule.CHAIN, product_id, found[product_id], expected[product_id])
