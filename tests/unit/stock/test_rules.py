"""The business rules, without a database or a clock."""

from __future__ import annotations

from decimal import Decimal
from uuid import UUID, uuid4

import pytest
from hypothesis import given
from hypothesis import strategies as st

from store_manager.models.base import MAX_QUANTITY
from store_manager.models.orders import STATUSES, TRANSITIONS, Order, OrderRow
from store_manager.models.stocks import Action, OperationState
from store_manager.money import line_total
from store_manager.services.stock.operations import Balance, Operation, Refusal, Reservation
from store_manager.services.stock.rules import decide, decide_all

IDS = [UUID(int=number) for number in range(1, 6)]


def reserve(quantity: int, operation_id: UUID | None = None) -> Operation:
    return Operation(Action.RESERVE, operation_id or uuid4(), quantity)


def test_what_does_not_fit_is_refused_alone_and_the_others_go_on() -> None:
    decisions = decide_all(Balance(on_hand=5), [reserve(3), reserve(3), reserve(2)], {})
    assert [decision.refusal for decision in decisions] == [None, Refusal.SHORT, None]
    assert decisions[-1].after == Balance(on_hand=5, reserved=5, version=2)


def test_a_refused_reservation_is_told_what_is_available() -> None:
    assert decide(Balance(on_hand=5, reserved=4), reserve(2), None).after.available == 1


@pytest.mark.parametrize("state", [OperationState.HELD, OperationState.FULFILLED])
def test_a_reservation_that_stands_is_done_again_without_a_change(state: str) -> None:
    decision = decide(Balance(on_hand=5, reserved=2, version=7), reserve(2), Reservation(2, state))
    assert (decision.refusal, decision.changes, decision.after.version) == (None, False, 7)


@pytest.mark.parametrize("state", [OperationState.RELEASED, OperationState.VOID])
def test_a_reservation_that_has_ended_cannot_be_made_again(state: str) -> None:
    assert decide(Balance(on_hand=5, version=1), reserve(2), Reservation(2, state)).refusal is Refusal.VOIDED


def test_a_release_gives_back_what_was_held_exactly_once() -> None:
    operation = Operation(Action.RELEASE, IDS[0])
    decisions = decide_all(
        Balance(on_hand=5, reserved=2, version=3), [operation, operation], {IDS[0]: Reservation(2, OperationState.HELD)}
    )
    assert [decision.reserved_delta for decision in decisions] == [-2, 0]
    assert decisions[-1].after == Balance(on_hand=5, reserved=0, version=4)


@pytest.mark.parametrize("balance", [Balance(on_hand=5, version=1), Balance()])
def test_a_release_of_what_was_never_reserved_stands_in_its_way(balance: Balance) -> None:
    decision = decide(balance, Operation(Action.RELEASE, IDS[0]), None)
    assert (decision.state, decision.changes, decision.reserved_delta) == (OperationState.VOID, True, 0)


def test_a_release_after_fulfilment_is_refused() -> None:
    decision = decide(
        Balance(on_hand=5, version=1), Operation(Action.RELEASE, IDS[0]), Reservation(1, OperationState.FULFILLED)
    )
    assert decision.refusal is Refusal.NOT_HELD


def test_fulfilment_takes_from_hand_and_from_what_is_reserved() -> None:
    decision = decide(
        Balance(on_hand=5, reserved=3), Operation(Action.FULFIL, IDS[0]), Reservation(2, OperationState.HELD)
    )
    assert decision.after == Balance(on_hand=3, reserved=1, version=1)
    repeated = decide(decision.after, decision.operation, Reservation(2, OperationState.FULFILLED))
    assert (repeated.refusal, repeated.after) == (None, decision.after)


@pytest.mark.parametrize("action", [Action.FULFIL, Action.HAND_OVER])
@pytest.mark.parametrize(
    "reservation", [None, Reservation(0, OperationState.VOID), Reservation(2, OperationState.RELEASED)]
)
def test_nothing_is_fulfilled_that_is_not_held(action: Action, reservation: Reservation | None) -> None:
    decision = decide(Balance(on_hand=5, version=1), Operation(action, IDS[0]), reservation)
    assert decision.refusal is Refusal.NOT_HELD


@pytest.mark.parametrize(
    ("action", "after"),
    [(Action.CHANGE, Balance(on_hand=9, reserved=3, version=1)), (Action.HAND_OVER, Balance(7, 3, version=1))],
)
def test_units_that_a_reservation_no_longer_holds_are_free_or_gone(action: Action, after: Balance) -> None:
    before = Balance(on_hand=9, reserved=5)
    operation = Operation(action, IDS[0], 1, order_version=4)
    assert decide(before, operation, Reservation(3, OperationState.HELD, 3)).after == after
    assert not decide(before, operation, Reservation(3, OperationState.HELD, 4)).changes, (
        "this version has said so before"
    )
    assert not decide(before, operation, Reservation(3, OperationState.HELD, 5)).changes, (
        "a later version has said something else"
    )
    for ended in (OperationState.RELEASED, OperationState.VOID, OperationState.FULFILLED):
        assert decide(before, operation, Reservation(3, ended)).refusal


def test_a_reservation_grows_if_there_is_enough_and_comes_to_be_if_there_was_none() -> None:
    operation = Operation(Action.CHANGE, IDS[0], 4, order_version=4)
    assert decide(Balance(on_hand=4, reserved=2), operation, Reservation(2, OperationState.HELD)).after.reserved == 4
    assert (
        decide(Balance(on_hand=4, reserved=3), operation, Reservation(2, OperationState.HELD)).refusal is Refusal.SHORT
    )
    assert decide(Balance(on_hand=4), operation, None).after.reserved == 4


@pytest.mark.parametrize("quantity", [0, -1])
def test_nothing_or_less_can_not_be_reserved(quantity: int) -> None:
    with pytest.raises(ValueError, match="reservation"):
        reserve(quantity)


def test_a_count_below_what_is_reserved_is_refused() -> None:
    counts = [Operation(Action.COUNT, uuid4(), units) for units in (2, 3)]
    decisions = decide_all(Balance(on_hand=5, reserved=3), counts, {})
    assert [(one.refusal, one.after.on_hand) for one in decisions] == [(Refusal.BELOW_RESERVED, 5), (None, 3)]


def test_a_count_records_the_difference() -> None:
    assert decide(Balance(on_hand=5), Operation(Action.COUNT, IDS[0], 3), None).delta == -2


def test_an_adjustment_below_zero_is_refused_not_clamped() -> None:
    decisions = decide_all(Balance(on_hand=5), [Operation(Action.ADJUST, uuid4(), delta) for delta in (-6, -5)], {})
    assert [(one.refusal, one.after.on_hand) for one in decisions] == [(Refusal.BELOW_ZERO, 5), (None, 0)]


def test_a_stock_has_a_most() -> None:
    decisions = decide_all(Balance(on_hand=MAX_QUANTITY - 1), [Operation(Action.ADJUST, key, 1) for key in IDS[:2]], {})
    assert [one.refusal for one in decisions] == [None, Refusal.TOO_MUCH]


def test_an_operation_on_another_version_is_refused() -> None:
    operation = Operation(Action.COUNT, IDS[0], 5, expected_version=3)
    refusals = [decide(Balance(version=version), operation, None).refusal for version in (2, 3, 4)]
    assert refusals == [Refusal.STALE, None, Refusal.STALE]


NEED_UNITS = [Action.RESERVE, Action.TAKE]
OTHER_ACTIONS = [action for action in Action if action not in (*NEED_UNITS, Action.RECOST)]  # only old rows have that

operations = st.one_of(
    [
        st.builds(
            Operation,
            action=st.sampled_from(verbs),
            operation_id=st.sampled_from(IDS),
            quantity=st.integers(min_value=least, max_value=20),
            order_version=st.integers(min_value=1, max_value=9),
        )
        for verbs, least in ((NEED_UNITS, 1), (OTHER_ACTIONS, 0))
    ]
)


@given(st.lists(operations, max_size=60))
def test_whatever_is_asked_the_balance_holds_and_the_movements_add_up(asked: list[Operation]) -> None:
    decisions = [step for one in decide_all(Balance(), asked, {}) for step in (one.reserving, one) if step]
    end = decisions[-1].after if decisions else Balance()
    for decision in decisions:
        assert 0 <= decision.after.reserved <= decision.after.on_hand
    assert sum(decision.delta for decision in decisions) == end.on_hand
    assert sum(decision.reserved_delta for decision in decisions) == end.reserved
    assert sum(decision.changes for decision in decisions) == end.version


@given(st.lists(operations, max_size=40), st.integers(min_value=0, max_value=40))
def test_operations_in_two_batches_come_to_the_same_as_in_one(asked: list[Operation], cut: int) -> None:
    whole = decide_all(Balance(), asked, {})
    first = decide_all(Balance(), asked[:cut], {})
    known: dict[UUID, Reservation] = {}
    for decision in first:
        if decision.state is not None:
            operation = decision.operation
            known[operation.operation_id] = Reservation(
                decision.held, decision.state, operation.order_version, done_version=decision.after.version
            )
    rest = decide_all(first[-1].after if first else Balance(), asked[cut:], known)
    assert [*first, *rest] == whole


def test_lines_of_one_product_are_summed() -> None:
    lines = [(IDS[0], 2), (IDS[1], 1), (IDS[0], 3)]
    order = Order(tuple(OrderRow(product_id=product_id, quantity=quantity) for product_id, quantity in lines))
    assert order.demand == {IDS[0]: 5, IDS[1]: 1}


def test_a_line_costs_its_units_to_the_cent() -> None:
    assert line_total(Decimal("29.9"), 3) == Decimal("89.70")


def test_every_status_says_what_may_follow() -> None:
    assert set(TRANSITIONS) == set(STATUSES)
