"""The history checker accepts the answers of a correct store, and finds every planted error."""

from __future__ import annotations

import random
from dataclasses import replace
from typing import TYPE_CHECKING, Any
from uuid import UUID

import pytest
from hypothesis import given
from hypothesis import strategies as st

from benchmarks.histories import histories
from benchmarks.histories.checks import Rule, check
from benchmarks.histories.histories import (
    Attempt,
    FinalState,
    History,
    Journal,
    Movement,
    Operation,
    OperationKind,
    OrderState,
    Outcome,
    StockState,
)
from benchmarks.histories.indexes import movement_id_of
from store_manager.models.orders import TRANSITIONS

if TYPE_CHECKING:
    from collections.abc import Callable
    from pathlib import Path

MOUSE, KEYS = (str(UUID(int=number)) for number in (1, 2))
OK, FAIL, UNKNOWN = Outcome.OK, Outcome.FAIL, Outcome.UNKNOWN


class Store:
    """A correct store and its only client, which sends one request a second."""

    def __init__(self) -> None:
        self.now_s = 0.0
        self.attempts: list[Attempt] = []
        self.final = FinalState()
        for product_id in (MOUSE, KEYS):
            self.final.stocks[product_id] = StockState(quantity=0, reserved=0, version=0)
            self.final.ledgers[product_id] = []
            self.count(product_id, 10, None)

    @property
    def history(self) -> History:
        return History.of(self.attempts, self.final)

    def answer(
        self,
        kind: OperationKind,
        request: dict[str, Any],
        outcome: Outcome = OK,
        code: str = "",
        response: dict[str, Any] | None = None,
    ) -> Attempt:
        attempt = Attempt(
            kind=kind,
            operation=f"operation-{len(self.attempts)}",
            started_s=self.now_s,
            ended_s=self.now_s + 0.5,
            outcome=outcome,
            code=code,
            request=request,
            response=response or {},
        )
        self.now_s += 1
        self.attempts.append(attempt)
        return attempt

    def move(self, product_id: str, reason: str, movement_id: str, delta: int, reserved_delta: int) -> Movement:
        head = self.final.stocks[product_id]
        row = Movement(
            version=head.version + 1,
            movement_id=movement_id,
            delta=delta,
            reserved_delta=reserved_delta,
            reason=reason,
            note=movement_id,
        )
        self.final.ledgers[product_id].append(row)
        self.final.stocks[product_id] = StockState(
            quantity=head.quantity + delta, reserved=head.reserved + reserved_delta, version=head.version + 1
        )
        return row

    def available(self, product_id: str) -> int:
        return self.final.stocks[product_id].quantity - self.final.stocks[product_id].reserved

    def stock_response(self, product_id: str) -> dict[str, int]:
        head = self.final.stocks[product_id]
        response = {"quantity": head.quantity, "reserved": head.reserved, "version": head.version}
        return response | {"available": head.quantity - head.reserved}

    def count(self, product_id: str, quantity: int, if_match: int | None) -> Attempt:
        request = {"product_id": product_id, "quantity": quantity, "if_match": if_match}
        head = self.final.stocks[product_id]
        if if_match not in (None, head.version):
            return self.answer(OperationKind.COUNT, request, FAIL, "VERSION_STALE", {"current": head.version})
        if quantity < head.reserved:
            return self.answer(OperationKind.COUNT, request, FAIL, "COUNT_BELOW_RESERVED", {"reserved": head.reserved})
        self.move(product_id, "COUNTED", f"count-{self.now_s}", quantity - head.quantity, 0)
        return self.answer(OperationKind.COUNT, request, response=self.stock_response(product_id))

    def adjust(self, product_id: str, delta: int) -> Attempt:
        note = f"adjustment-{self.now_s}"
        request = {"product_id": product_id, "delta": delta, "note": note}
        if self.available(product_id) + delta < 0:
            return self.answer(
                OperationKind.ADJUST, request, FAIL, "STOCK_SHORT", {"available": self.available(product_id)}
            )
        row = self.move(product_id, "RECEIVED", note, delta, 0)
        response = {"version": row.version, "movement_id": note, "delta": delta, "reserved_delta": 0}
        return self.answer(OperationKind.ADJUST, request, response=response)

    def place(self, *items: tuple[str, int]) -> str:
        order_id = str(UUID(int=1000 + len(self.attempts)))
        request = {"order_id": order_id, "user_id": "user", "items": items}
        demand = {product_id: sum(n for key, n in items if key == product_id) for product_id, _ in items}
        short = [key for key, quantity in demand.items() if quantity > self.available(key)]
        if short:
            lines: list[dict[str, Any]] = [{"product_id": key, "available": self.available(key)} for key in short]
            self.final.orders[order_id] = OrderState(status="REJECTED", lines=items, reached=("REJECTED",), version=2)
            self.answer(OperationKind.PLACE, request, FAIL, "STOCK_SHORT", {"lines": lines})
            return order_id
        for product_id, quantity in demand.items():
            self.move(product_id, "RESERVED", movement_id_of(order_id, product_id, "RESERVED"), 0, quantity)
        self.final.orders[order_id] = OrderState(status="CONFIRMED", lines=items, reached=("CONFIRMED",), version=2)
        self.final.listed.add(order_id)
        self.answer(OperationKind.PLACE, request, response=self.order_response(order_id))
        return order_id

    def order_response(self, order_id: str) -> dict[str, Any]:
        order = self.final.orders[order_id]
        return {"status": order.status, "lines": order.lines, "reached": order.reached, "version": order.version}

    def step(
        self, kind: OperationKind, order_id: str, status: str, reason: str | None = None, on_hand: int = 0
    ) -> None:
        order = self.final.orders[order_id]
        if status not in TRANSITIONS[order.status]:
            self.answer(kind, {"order_id": order_id}, FAIL, "ORDER_STATE_CONFLICT", {"order_status": order.status})
            return
        for product_id in dict.fromkeys(key for key, _ in order.lines if reason):
            quantity = sum(n for key, n in order.lines if key == product_id)
            movement_id = movement_id_of(order_id, product_id, str(reason))
            self.move(product_id, str(reason), movement_id, on_hand * quantity, -quantity)
        reached = (*order.reached, status)
        self.final.orders[order_id] = replace(order, status=status, reached=reached, version=order.version + 1)
        self.answer(kind, {"order_id": order_id}, response=self.order_response(order_id))

    def cancel(self, order_id: str) -> None:
        if self.final.orders[order_id].status == "CANCELLED":
            self.answer(OperationKind.CANCEL, {"order_id": order_id}, response=self.order_response(order_id))
        else:
            self.step(OperationKind.CANCEL, order_id, "CANCELLED", "RELEASED")

    def pay(self, order_id: str) -> None:
        self.step(OperationKind.PAY, order_id, "PAID")

    def fulfil(self, order_id: str) -> None:
        self.step(OperationKind.FULFIL, order_id, "FULFILLED", "FULFILLED", on_hand=-1)

    def read_stock(self, product_id: str) -> Attempt:
        return self.answer(
            OperationKind.READ_STOCK, {"product_id": product_id}, response=self.stock_response(product_id)
        )

    def read_order(self, order_id: str) -> Attempt:
        return self.answer(OperationKind.READ_ORDER, {"order_id": order_id}, response=self.order_response(order_id))

    def change_attempt(self, position: int, **changes: Any) -> None:
        """Change what a client has sent or received."""
        self.attempts[position] = replace(self.attempts[position], **changes)

    def change_response(self, position: int, **changes: Any) -> None:
        self.change_attempt(position, response=self.attempts[position].response | changes)

    def blur(self, dice: random.Random) -> None:
        """Let requests overlap and answers get lost: what happened can still be explained."""
        for position, attempt in enumerate(tuple(self.attempts)):
            started_s, ended_s = attempt.started_s - 3 * dice.random(), attempt.ended_s + 3 * dice.random()
            lost = replace(attempt, started_s=started_s, ended_s=started_s, outcome=UNKNOWN, code="LOST", response={})
            self.change_attempt(position, started_s=started_s, ended_s=ended_s)
            if dice.random() < 0.1:
                self.attempts.append(
                    replace(lost, started_s=started_s - 1)
                )  # a first attempt, before the one that is answered
            elif (
                dice.random() < 0.1 and attempt.request.get("if_match", 0) is not None
            ):  # otherwise nothing shows whose count it was
                self.attempts[position] = lost  # and the change happens later


def busy() -> Store:
    """A store in which everything has happened once; its attempts stand at known places."""
    store = Store()  # 0, 1
    kept = store.place((MOUSE, 2), (KEYS, 1), (MOUSE, 1))  # 2
    gone = store.place((MOUSE, 3))  # 3
    sold = store.place((KEYS, 2))  # 4
    store.cancel(gone)  # 5
    store.pay(sold)  # 6
    store.fulfil(sold)  # 7
    store.adjust(MOUSE, 5)  # 8
    store.adjust(MOUSE, -100)  # 9
    store.place((MOUSE, 100))  # 10
    store.read_stock(MOUSE)  # 11
    store.read_order(kept)  # 12
    store.count(KEYS, 8, store.final.stocks[KEYS].version)  # 13
    store.count(MOUSE, 2, store.final.stocks[MOUSE].version)  # 14
    store.count(KEYS, 8, 2)  # 15
    store.cancel(sold)  # 16
    return store


def order_at(store: Store, position: int) -> str:
    return str(store.attempts[position].request["order_id"])


def rules(store: Store) -> set[Rule]:
    return {breach.rule for breach in check(store.history)}


def test_a_correct_store_breaks_no_rule() -> None:
    assert check(busy().history) == []


@given(st.integers())
def test_no_breach_is_found_in_any_correct_history(seed: int) -> None:
    dice, store, orders = random.Random(seed), Store(), list[str]()
    for _ in range(dice.randint(1, 40)):
        product_id = dice.choice([MOUSE, KEYS])
        match dice.randint(0, 5):
            case 0:
                store.adjust(product_id, dice.randint(-8, 8))
            case 1:
                head = store.final.stocks[product_id]
                if_match = dice.choice([head.version, head.version - 1, None])
                store.count(product_id, max(0, head.quantity + dice.randint(-5, 3)), if_match)
            case 2 | 3 if orders:
                dice.choice([store.cancel, store.pay, store.fulfil, store.read_order])(dice.choice(orders))
            case 4:
                store.read_stock(product_id)
            case _:
                orders.append(store.place(*[(dice.choice([MOUSE, KEYS]), dice.randint(1, 4)) for _ in range(3)]))
    store.blur(dice)
    assert check(store.history) == []


@pytest.mark.parametrize("position", [3, 5, 7, 8, 13])
def test_the_outcome_of_a_change_that_happened_may_be_unknown(position: int) -> None:
    store = busy()
    store.change_attempt(position, outcome=UNKNOWN, code="OUTCOME_UNKNOWN", response={})
    assert check(store.history) == []


def test_the_outcome_of_a_change_that_did_not_happen_may_be_unknown() -> None:
    store = busy()
    store.answer(
        OperationKind.PLACE, {"order_id": str(UUID(int=7)), "user_id": "user", "items": ((MOUSE, 1),)}, UNKNOWN, "LOST"
    )
    store.answer(OperationKind.ADJUST, {"product_id": MOUSE, "delta": 9, "note": "never"}, UNKNOWN, "LOST")
    store.answer(OperationKind.CANCEL, {"order_id": order_at(store, 2)}, UNKNOWN, "LOST")
    store.answer(OperationKind.COUNT, {"product_id": MOUSE, "quantity": 9, "if_match": 99}, UNKNOWN, "LOST")
    assert check(store.history) == []


def test_a_rejected_order_may_have_released_units_and_left_a_void() -> None:
    store = busy()
    order_id = order_at(store, 10)
    for reason, reserved_delta in (("RESERVED", 100), ("RELEASED", -100)):
        store.move(MOUSE, "RECEIVED", "more", 100, 0) if reason == "RESERVED" else None
        store.move(MOUSE, reason, movement_id_of(order_id, MOUSE, reason), 0, reserved_delta)
    store.move(MOUSE, "VOID", movement_id_of(order_id, MOUSE, "VOID"), 0, 0)
    assert rules(store) == {Rule.ASKED, Rule.BOUNDS}  # of the units that no client received, and nothing else


def last_movement(store: Store, product_id: str, **changes: Any) -> None:
    ledger = store.final.ledgers[product_id]
    ledger[-1] = replace(ledger[-1], **changes)


def adjust_twice(store: Store) -> None:
    store.move(MOUSE, "RECEIVED", "again", 5, 0)
    last_movement(store, MOUSE, note=store.attempts[8].request["note"])


def reserve_twice(store: Store) -> None:
    store.move(MOUSE, "RESERVED", movement_id_of(order_at(store, 2), MOUSE, "RESERVED"), 0, 3)


def release_twice(store: Store) -> None:
    store.move(MOUSE, "RELEASED", movement_id_of(order_at(store, 3), MOUSE, "RELEASED"), 0, -3)


def release_what_is_kept(store: Store) -> None:
    store.move(MOUSE, "RELEASED", movement_id_of(order_at(store, 2), MOUSE, "RELEASED"), 0, -3)


def release_nothing(store: Store) -> None:
    order_id = store.place((KEYS, 1))
    order = store.final.orders[order_id]
    store.final.orders[order_id] = replace(order, status="CANCELLED", reached=("CONFIRMED", "CANCELLED"), version=3)
    store.answer(OperationKind.CANCEL, {"order_id": order_id}, response=store.order_response(order_id))


def reserve_too_little(store: Store) -> None:
    store.place((KEYS, 2))
    last_movement(store, KEYS, reserved_delta=1)
    store.final.stocks[KEYS] = replace(store.final.stocks[KEYS], reserved=2)


def reserve_all_but_a_line(store: Store) -> None:
    order_id = store.place((KEYS, 1))
    lines = ((KEYS, 1), (MOUSE, 1))
    store.final.orders[order_id] = replace(store.final.orders[order_id], lines=lines)
    store.change_attempt(-1, request=store.attempts[-1].request | {"items": lines})
    store.change_response(-1, lines=lines)


def change_order(position: int, **changes: Any) -> Callable[[Store], None]:
    def change(store: Store) -> None:
        order_id = order_at(store, position)
        store.final.orders[order_id] = replace(store.final.orders[order_id], **changes)

    return change


def read_an_older_version(store: Store) -> None:
    store.read_stock(MOUSE)
    store.adjust(MOUSE, 1)
    store.change_attempt(-2, started_s=store.now_s, ended_s=store.now_s + 1)


def read_an_order_before_it_was_paid(store: Store) -> None:
    order_id = order_at(store, 4)
    store.read_order(order_id)
    store.change_response(-1, status="CONFIRMED", reached=("CONFIRMED",), version=2)


def ask_later_and_be_first(store: Store) -> None:
    store.adjust(KEYS, 1)
    store.adjust(KEYS, 2)
    later = store.attempts[-2]
    store.change_attempt(-2, started_s=later.started_s + 10, ended_s=later.ended_s + 10)


def refuse_a_count_on_an_old_version(store: Store) -> None:
    """Refuse it by the version that it was meant for, although others have moved the stock on since."""
    version = store.final.stocks[MOUSE].version
    store.adjust(MOUSE, 1)
    store.count(MOUSE, 2, None)
    store.change_attempt(-1, request=store.attempts[-1].request | {"if_match": version})


def refuse_step(
    kind: OperationKind, position: int, status: str, started_s: float = 99.0, ended_s: float = 99.0
) -> Callable[[Store], None]:
    def refuse(store: Store) -> None:
        store.answer(
            kind, {"order_id": order_at(store, position)}, FAIL, "ORDER_STATE_CONFLICT", {"order_status": status}
        )
        store.change_attempt(-1, started_s=started_s, ended_s=ended_s)

    return refuse


@pytest.mark.parametrize(("kind", "status"), [(OperationKind.FULFIL, "CONFIRMED"), (OperationKind.CANCEL, "FULFILLED")])
def test_a_step_may_be_refused_for_any_status_that_the_order_had_during_the_request(
    kind: OperationKind, status: str
) -> None:
    store = busy()
    refuse_step(kind, 4, status, 5.9, 7.9)(store)  # while it was paid and handed over
    assert check(store.history) == []


def count_what_was_not_on_hand(store: Store) -> None:
    store.count(KEYS, 5, store.final.stocks[KEYS].version)
    last_movement(store, KEYS, delta=0)
    store.final.stocks[KEYS] = replace(store.final.stocks[KEYS], quantity=8)


@pytest.mark.parametrize(
    ("plant", "rule"),
    [
        pytest.param(
            lambda store: store.change_attempt(11, outcome=UNKNOWN, code="INTERNAL_ERROR"), Rule.ANSWERS, id="500"
        ),
        pytest.param(
            lambda store: store.change_attempt(12, outcome=FAIL, code="ORDER_NOT_FOUND", response={}),
            Rule.ANSWERS,
            id="404",
        ),
        pytest.param(lambda store: last_movement(store, MOUSE, version=2), Rule.VERSIONS, id="a version twice"),
        pytest.param(lambda store: store.final.ledgers[MOUSE].pop(2), Rule.VERSIONS, id="a version is missing"),
        pytest.param(lambda store: store.final.ledgers[MOUSE].pop(), Rule.HEAD, id="the last movement is missing"),
        pytest.param(lambda store: store.move(MOUSE, "DAMAGED", "x", -99, 0), Rule.BALANCE, id="less than nothing"),
        pytest.param(lambda store: store.move(MOUSE, "FOUND", "x", 1, 0), Rule.ASKED, id="no client requested it"),
        pytest.param(
            lambda store: store.final.stocks.update({MOUSE: StockState(quantity=15, reserved=0, version=5)}),
            Rule.HEAD,
            id="another balance",
        ),
        pytest.param(lambda store: last_movement(store, MOUSE, note="x"), Rule.ONCE, id="an adjustment is missing"),
        pytest.param(adjust_twice, Rule.ONCE, id="an adjustment twice"),
        pytest.param(lambda store: store.change_response(8, version=4), Rule.ONCE, id="an adjustment in another place"),
        pytest.param(lambda store: last_movement(store, MOUSE, delta=4), Rule.ONCE, id="another delta"),
        pytest.param(
            lambda store: store.change_attempt(13, request=store.attempts[13].request | {"if_match": 1}),
            Rule.ONCE,
            id="a count on another version",
        ),
        pytest.param(count_what_was_not_on_hand, Rule.ONCE, id="a count that counts something else"),
        pytest.param(
            lambda store: store.change_attempt(8, outcome=FAIL, code="STOCK_SHORT", response={"available": 1}),
            Rule.REFUSED,
            id="a refused adjustment in the ledger",
        ),
        pytest.param(
            lambda store: store.change_attempt(13, outcome=FAIL, code="COUNT_BELOW_RESERVED", response={"reserved": 9}),
            Rule.ASKED,
            id="a refused count in the ledger",
        ),
        pytest.param(change_order(10, status="CONFIRMED"), Rule.REFUSED, id="a refused order that is there"),
        pytest.param(reserve_twice, Rule.FOLLOWS, id="reserved twice"),
        pytest.param(release_twice, Rule.FOLLOWS, id="released twice"),
        pytest.param(release_what_is_kept, Rule.FOLLOWS, id="released, but not cancelled"),
        pytest.param(release_nothing, Rule.FOLLOWS, id="cancelled, but not released"),
        pytest.param(reserve_too_little, Rule.FOLLOWS, id="too little reserved"),
        pytest.param(reserve_all_but_a_line, Rule.FOLLOWS, id="a line is not reserved"),
        pytest.param(change_order(7, status="PAID"), Rule.FOLLOWS, id="taken, but not fulfilled"),
        pytest.param(
            lambda store: store.change_response(11, reserved=2, available=13), Rule.READS, id="a read between versions"
        ),
        pytest.param(
            lambda store: store.change_response(11, available=99), Rule.READS, id="a read that does not add up"
        ),
        pytest.param(lambda store: store.change_response(11, version=99), Rule.READS, id="a read of the future"),
        pytest.param(
            lambda store: store.change_response(12, status="PAID"), Rule.READS, id="an order that is two things"
        ),
        pytest.param(read_an_older_version, Rule.FRESH, id="a stale read"),
        pytest.param(read_an_order_before_it_was_paid, Rule.FRESH, id="a stale read of an order"),
        pytest.param(change_order(4, version=1), Rule.FRESH, id="an order that went back"),
        pytest.param(ask_later_and_be_first, Rule.FRESH, id="before what came before"),
        pytest.param(
            lambda store: store.change_response(9, available=3), Rule.REASON, id="a refusal for a stock that never was"
        ),
        pytest.param(
            lambda store: store.change_attempt(9, request=store.attempts[9].request | {"delta": -1}),
            Rule.REASON,
            id="a refusal although there is enough",
        ),
        pytest.param(
            lambda store: store.change_response(10, lines=[{"product_id": MOUSE, "available": 7}]),
            Rule.REASON,
            id="a refusal for a stock that was there before",
        ),
        pytest.param(
            lambda store: store.change_response(14, reserved=4),
            Rule.REASON,
            id="a count refused for what was not reserved",
        ),
        pytest.param(
            lambda store: store.change_attempt(14, request=store.attempts[14].request | {"quantity": 3}),
            Rule.REASON,
            id="a count refused although it is enough",
        ),
        pytest.param(refuse_a_count_on_an_old_version, Rule.REASON, id="a count refused for what was reserved before"),
        pytest.param(
            lambda store: store.change_attempt(15, request=store.attempts[15].request | {"if_match": 5}),
            Rule.REASON,
            id="a count refused on the version that it was meant for",
        ),
        pytest.param(
            lambda store: store.change_response(15, current=3), Rule.REASON, id="a count refused for an old version"
        ),
        pytest.param(
            lambda store: store.change_attempt(15, started_s=12.9, ended_s=12.9),
            Rule.REASON,
            id="a count refused for a later version",
        ),
        pytest.param(
            lambda store: store.change_response(15, current=99), Rule.REASON, id="a count refused for no version"
        ),
        pytest.param(
            refuse_step(OperationKind.CANCEL, 2, "CONFIRMED"), Rule.REASON, id="a groundless refusal to cancel"
        ),
        pytest.param(
            refuse_step(OperationKind.PAY, 2, "CONFIRMED"), Rule.REASON, id="a groundless refusal of a payment"
        ),
        pytest.param(
            refuse_step(OperationKind.PAY, 2, "CANCELLED"), Rule.REASON, id="a step refused for what never was"
        ),
        pytest.param(
            refuse_step(OperationKind.FULFIL, 4, "CONFIRMED"), Rule.REASON, id="a step refused for what was before"
        ),
        pytest.param(
            refuse_step(OperationKind.PAY, 3, "CANCELLED", 2.9, 2.9),
            Rule.REASON,
            id="a step refused for what came later",
        ),
        pytest.param(
            refuse_step(OperationKind.CANCEL, 4, "FULFILLED", 6.9, 6.9),
            Rule.REASON,
            id="a step refused for what no client requested yet",
        ),
        pytest.param(lambda store: store.move(MOUSE, "FOUND", "x", 1, 0), Rule.BOUNDS, id="more than was brought"),
        pytest.param(lambda store: store.move(MOUSE, "LOST", "x", -1, 0), Rule.BOUNDS, id="less than was sold"),
        pytest.param(
            lambda store: store.final.orders.pop(order_at(store, 2)), Rule.READABLE, id="an order that is lost"
        ),
        pytest.param(
            lambda store: store.final.listed.remove(order_at(store, 2)), Rule.READABLE, id="an order that is unlisted"
        ),
        pytest.param(change_order(2, lines=((MOUSE, 2), (KEYS, 1))), Rule.LINES, id="a lost line"),
        pytest.param(
            lambda store: store.change_response(12, lines=((MOUSE, 3),)), Rule.LINES, id="a line that is read wrong"
        ),
        pytest.param(change_order(2, status="REJECTED"), Rule.STATUS, id="201 and rejected"),
        pytest.param(change_order(5, reached=("CONFIRMED",)), Rule.STATUS, id="an acknowledged cancellation is undone"),
        pytest.param(
            change_order(2, status="CANCELLED", reached=("CONFIRMED", "CANCELLED")),
            Rule.STATUS,
            id="nobody cancelled it",
        ),
        pytest.param(
            change_order(7, reached=("CONFIRMED", "PAID", "CANCELLED", "FULFILLED")),
            Rule.STATUS,
            id="cancelled and fulfilled",
        ),
        pytest.param(change_order(2, status="PENDING"), Rule.DECIDED, id="pending for ever"),
    ],
)
def test_every_planted_error_is_found(plant: Callable[[Store], object], rule: Rule) -> None:
    store = busy()
    plant(store)
    assert rule in rules(store)


def test_every_rule_has_a_planted_error() -> None:
    [marked] = [mark for mark in test_every_planted_error_is_found.pytestmark if mark.name == "parametrize"]  # type: ignore[attr-defined]
    assert {plant.values[1] for plant in marked.args[1]} == set(Rule)


def attempted(*answers: tuple[Outcome, str], kind: OperationKind = OperationKind.PLACE) -> Operation:
    store = Store()
    return Operation(tuple(store.answer(kind, {}, outcome, code) for outcome, code in answers))


@pytest.mark.parametrize(
    ("answers", "outcome"),
    [
        ([(OK, "")], OK),
        ([(UNKNOWN, "LOST"), (OK, "")], OK),
        ([(FAIL, "NOT_SENT"), (FAIL, "DATABASE_UNAVAILABLE")], FAIL),
        ([(UNKNOWN, "LOST"), (FAIL, "DATABASE_UNAVAILABLE")], UNKNOWN),
        ([(UNKNOWN, "LOST"), (FAIL, "NOT_SENT")], UNKNOWN),
        ([(UNKNOWN, "LOST"), (FAIL, "STOCK_SHORT")], FAIL),
        ([(FAIL, "NOT_SENT"), (UNKNOWN, "LOST")], UNKNOWN),
    ],
)
def test_the_outcome_of_an_operation_follows_from_its_attempts(
    answers: list[tuple[Outcome, str]], outcome: Outcome
) -> None:
    assert attempted(*answers).outcome is outcome


def test_the_refusal_of_an_adjustment_says_nothing_of_an_earlier_attempt_that_may_still_arrive() -> None:
    answers = (UNKNOWN, "LOST"), (FAIL, "STOCK_SHORT")
    assert attempted(*answers, kind=OperationKind.ADJUST).outcome is UNKNOWN
    assert attempted(answers[1], kind=OperationKind.ADJUST).outcome is FAIL


def test_a_history_is_read_back_as_it_was_written(tmp_path: Path) -> None:
    store, path = busy(), tmp_path / "history.jsonl"
    journal = Journal(path)
    for attempt in store.attempts:
        journal.write(attempt)
    journal.close(store.final)
    read = histories.read_history(path)
    assert read.final == store.final
    assert len(read.operations) == len(store.attempts)
    assert check(read) == []
    assert [journal.orders[order_at(store, position)] for position in (2, 10)] == ["", "STOCK_SHORT"]
