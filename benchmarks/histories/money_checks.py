"""The rules for money. This module uses none of the store's code.

The stored sales and refunds must be those that the cashiers requested and were told. All else follows from them: the
receipts, the sums of the shifts, the balances of the gift cards, the debt, and the journal.
"""

from __future__ import annotations

import math
from collections import Counter, defaultdict
from dataclasses import dataclass
from decimal import Decimal
from enum import StrEnum
from itertools import accumulate
from operator import itemgetter
from typing import TYPE_CHECKING, Any

from benchmarks.histories.histories import OperationKind, Outcome

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from benchmarks.histories.histories import Books, History, Operation

CASH, BANK_CARD, GIFT_CARD, ACCOUNT = METHODS = ("CASH", "CARD", "GIFT_CARD", "STORE_ACCOUNT")


class MoneyRule(StrEnum):
    """A rule that the money of every history has to keep."""

    ONCE = "a sale or refund is stored once if it was acknowledged, and never if it was refused"
    AMOUNTS = "payments add up to the total, and refunds end at what was paid"
    RECEIPTS = "each sale and refund has exactly one receipt, with its till and amount"
    NUMBERS = "the receipt numbers of a till have no gap and no duplicate"
    SHIFTS = "the sums of a shift are those of its receipts"
    CLOSINGS = "a closing report never changes"
    CARDS = "the balance of a gift card is its loads and refunds less its payments"
    OVERSPENT = "a gift card never pays more than it has received"
    DEBT = "the debt of an account is its sales less its refunds"
    LIMIT = "no online sale takes a debt past its limit"
    JOURNAL = "the journal balances, and has the money of all sales, refunds and closings"


Json = dict[str, Any]
Found = tuple[MoneyRule, str, str]
"""A broken rule, its subject, and a detail."""


@dataclass(frozen=True)
class Document:
    """A stored sale or refund: the operation that requested it, its entries, and the card or account of its sale."""

    operation: Operation
    entries: list[Json]
    card_id: str | None

    @property
    def key(self) -> tuple[str, int]:
        """The order and the entry that its receipt names."""
        return self.operation.request["order_id"], self.entries[0]["number"]

    @property
    def card_change(self) -> Decimal:
        """What it adds to the balance of the gift card, or to the credit that the account has left."""
        return _sum(self.operation.request.get("gift_cards", ())) - self.collected(GIFT_CARD, ACCOUNT)

    def collected(self, *methods: str) -> Decimal:
        """Return the money that came in by these methods. It is negative for a refund."""
        entries = [entry for entry in self.entries if entry["method"] in methods]
        amount = _sum(entries) + _sum(entries, "rounding")
        return -amount if self.operation.kind is OperationKind.REFUND else amount


def check_money(history: History) -> Iterator[Found]:
    """Yield each breach of a rule for money."""
    books, operations = history.final.books, {one.attempts[0].operation: one for one in history.operations}
    documents = {one.key: one for one in _list_documents(books, operations) if one.entries}
    for key, operation in operations.items():
        if operation.kind in (OperationKind.SELL, OperationKind.REFUND):
            yield from _check_stored_once(key, operation, books.sales.get(operation.request["order_id"]))
    for sale in books.sales.values():
        yield from _check_amounts(sale)
    yield from _check_receipts(books, documents)
    yield from _check_numbers(books)
    yield from _check_shifts(books, documents)
    yield from _check_closings(books, operations)
    for card_id, balance in books.cards.items():
        yield from _check_card(card_id, Decimal(balance), [one for one in documents.values() if one.card_id == card_id])
    if books.customer_account:
        yield from _check_account(books.customer_account, list(documents.values()), history.operations)
    yield from _check_journal(books, list(documents.values()))


def _sum(rows: Iterable[Json], name: str = "amount") -> Decimal:
    return sum((Decimal(row[name] or 0) for row in rows), Decimal(0))


def _compare(rule: MoneyRule, subject: str, found: object, expected: object) -> Iterator[Found]:
    if found != expected:
        yield rule, subject, f"found {found}, expected {expected}"


def _entries(sale: Json, kind: str) -> list[Json]:
    return [entry for entry in sale["entries"] if entry["kind"] == kind]


def _list_documents(books: Books, operations: dict[str, Operation]) -> Iterator[Document]:
    for selling in operations.values():
        if selling.kind is OperationKind.SELL and (sale := books.sales.get(selling.request["order_id"])):
            card_id, refunds = selling.request["card_id"], _entries(sale, "REFUND")
            yield Document(selling, _entries(sale, "PAYMENT"), card_id)
            for returned in sale["returns"]:
                entries: list[Json] = []
                while refunds and _sum(entries) < Decimal(returned["refund"]):
                    entries.append(refunds.pop(0))
                yield Document(operations[returned["note"]], entries, card_id)


def _check_stored_once(key: str, operation: Operation, sale: Json | None) -> Iterator[Found]:
    subject, times = f"{operation.kind} {key} of order {operation.request['order_id']}", 0
    if sale and operation.kind is OperationKind.SELL:
        times = int(sale["status"] != "REJECTED")
    elif sale:
        times = sum(returned["note"] == key for returned in sale["returns"])
    if times not in {Outcome.OK: (1,), Outcome.FAIL: (0,), Outcome.UNKNOWN: (0, 1)}[operation.outcome]:
        yield MoneyRule.ONCE, subject, f"its outcome was {operation.outcome}, and it is stored {times} times"
    if sale and operation.outcome is Outcome.OK:
        told = operation.result.response["entries"]
        yield from _compare(MoneyRule.ONCE, subject, sale["entries"][: len(told)], told)


def _check_amounts(sale: Json) -> Iterator[Found]:
    rule, order_id = MoneyRule.AMOUNTS, sale["order_id"]
    if sale["status"] == "REJECTED":
        yield from _compare(rule, f"entries of {order_id}", sale["entries"], [])
        return
    payments, refunds = _entries(sale, "PAYMENT"), _entries(sale, "REFUND")
    yield from _compare(rule, order_id, (sale["status"], _sum(payments)), ("FULFILLED", Decimal(sale["total"])))
    yield from _compare(rule, f"refunds of {order_id}", _sum(refunds), _sum(sale["returns"], "refund"))
    if len(sale["returns"]) >= sale["units"] or _sum(refunds) > _sum(payments):  # each return has one unit
        refunded = _sum(refunds), _sum(refunds, "rounding"), _sum(tax for one in refunds for tax in one["taxes"])
        paid = _sum(payments), _sum(payments, "rounding"), _sum(sale["taxes"])
        yield from _compare(rule, f"refunded amount, rounding and tax of {order_id}", refunded, paid)


def _check_receipts(books: Books, documents: dict[tuple[str, int], Document]) -> Iterator[Found]:
    found = Counter(((one["order_id"], one["entry"]), one["till"], Decimal(one["amount"])) for one in books.receipts)
    expected = Counter((key, one.operation.request["till"], one.collected(*METHODS)) for key, one in documents.items())
    for receipt in found | expected:
        yield from _compare(MoneyRule.RECEIPTS, f"receipts {receipt}", found[receipt], expected[receipt])
    numbers = {(one["order_id"], one["entry"]): one["number"] for one in books.receipts}
    for key, document in documents.items():
        if document.operation.kind is OperationKind.SELL and document.operation.outcome is Outcome.OK:
            told = document.operation.result.response["receipt_number"]
            yield from _compare(MoneyRule.RECEIPTS, f"number of {key}", numbers.get(key), told)


def _check_numbers(books: Books) -> Iterator[Found]:
    last = Counter[str]()
    for receipt in sorted(books.receipts, key=itemgetter("shift", "number")):
        till = receipt["till"]
        yield from _compare(MoneyRule.NUMBERS, till, receipt["number"], last[till] + 1)
        last[till] = receipt["number"]


def _check_shifts(books: Books, documents: dict[tuple[str, int], Document]) -> Iterator[Found]:
    posted, left = defaultdict[tuple[str, int], list[Document]](list), defaultdict[str, Decimal](Decimal)
    for receipt in books.receipts:
        if document := documents.get((receipt["order_id"], receipt["entry"])):
            posted[receipt["till"], receipt["shift"]].append(document)
    for shift in sorted(books.shifts, key=itemgetter("shift")):
        till, own = shift["till"], posted[shift["till"], shift["shift"]]
        taken = {method: sum(one.collected(method) for one in own) for method in METHODS}
        reported = dict.fromkeys(METHODS, 0) | {one["method"]: Decimal(one["total"]) for one in shift["methods"]}
        yield from _compare(
            MoneyRule.SHIFTS,
            f"receipts, drawer and methods of {till}/{shift['shift']}",
            (shift["receipts"], Decimal(shift["expected"]), reported),
            (len(own), left[till] + taken[CASH], taken),
        )
        left[till] = Decimal(shift["counted"] or 0)


def _check_closings(books: Books, operations: dict[str, Operation]) -> Iterator[Found]:
    by_note = {shift["note"]: shift for shift in books.shifts}
    for key, closing in operations.items():
        if closing.kind is OperationKind.CLOSE and closing.outcome is not Outcome.UNKNOWN:
            told = closing.result.response if closing.outcome is Outcome.OK else {}
            later = {"late_cash_in_next_shift": None}  # this figure belongs to the next shift
            yield from _compare(MoneyRule.CLOSINGS, f"closing {key}", by_note.get(key, {}) | later, told | later)


def _most_favourable_time(document: Document) -> float:
    """Place a credit as early as it can have happened, and a debit as late."""
    return document.operation.started_s if document.card_change > 0 else _latest_time(document.operation)


def _latest_time(operation: Operation) -> float:
    return operation.result.ended_s if operation.outcome is Outcome.OK else math.inf


def _check_account(account: Json, documents: list[Document], operations: list[Operation]) -> Iterator[Found]:
    """Of the sales that had ended with a sale, the last one was decided during it, and left at least their debt."""
    settings = [one for one in operations if one.kind is OperationKind.SET_LIMIT and one.outcome is not Outcome.FAIL]
    debt = Decimal(0)
    for document in sorted((one for one in documents if one.card_id == account["card_id"]), key=_most_favourable_time):
        debt -= document.card_change
        if document.card_change < 0 and debt > (limit := _find_highest_limit(account, settings, document.operation)):
            yield MoneyRule.LIMIT, document.key[0], f"the debt rose to {debt} or more, with a limit of {limit} or less"
    yield from _compare(MoneyRule.DEBT, account["user_id"], Decimal(account["debt"]), debt)


def _find_highest_limit(account: Json, settings: list[Operation], sale: Operation) -> Decimal:
    """Return the highest limit that was set before the end of a sale, and not surely replaced before its start."""
    replaced_s = max((one.started_s for one in settings if _latest_time(one) < sale.started_s), default=-math.inf)
    limits = [(-math.inf, -math.inf, account["first_limit"])]
    limits += [(one.started_s, _latest_time(one), one.request["limit"]) for one in settings]
    return max(Decimal(limit) for start, end, limit in limits if start <= _latest_time(sale) and end >= replaced_s)


def _check_card(card_id: str, balance: Decimal, documents: list[Document]) -> Iterator[Found]:
    changes = [one.card_change for one in sorted(documents, key=_most_favourable_time)]
    yield from _compare(MoneyRule.CARDS, card_id, balance, sum(changes))
    if (lowest := min([balance, *accumulate(changes)])) < 0:
        yield MoneyRule.OVERSPENT, card_id, f"its balance fell to {lowest} or less"


def _check_journal(books: Books, documents: list[Document]) -> Iterator[Found]:
    closed = [shift for shift in books.shifts if shift["closed_at"]]
    surplus = _sum(closed, "counted") - _sum(closed, "expected")
    expected = {
        f"payments:{CASH}": sum(one.collected(CASH) for one in documents) + surplus,
        f"payments:{BANK_CARD}": sum(one.collected(BANK_CARD) for one in documents),
        "gift_cards": -sum(one.card_change + one.collected(ACCOUNT) for one in documents),
        "receivables": sum(one.collected(ACCOUNT) for one in documents),
        "cash_differences": -surplus,
    }
    for account, debit in expected.items():
        yield from _compare(MoneyRule.JOURNAL, account, Decimal(books.accounts.get(account, 0)), debit)
    yield from _compare(MoneyRule.JOURNAL, "debits less credits", sum(map(Decimal, books.accounts.values())), 0)
