"""The moving average cost, as the rules compute it."""

import random
from decimal import Decimal
from uuid import uuid4

import pytest

from store_manager.models import Product, StockMovement
from store_manager.models.stocks import Action
from store_manager.services.stock import flows, moving_average
from store_manager.services.stock.group_commit import build_change
from store_manager.services.stock.operations import Balance, Finds, Operation, Reservation
from store_manager.services.stock.rules import decide, decide_all


def product_of(cost=None, currency="USD", price_per=1):
    return Product(cost=cost and Decimal(cost), currency=currency, price_per=price_per)


def apply(balance, action, quantity=0, product=None, **more):
    more = {name: None if amount is None else Decimal(amount) for name, amount in more.items()}
    return decide(balance, Operation(action, uuid4(), quantity, product=product or product_of(), **more), None)


def sell(balance, quantity):
    key = uuid4()
    return decide_all(balance, [Operation(Action.RESERVE, key, quantity), Operation(Action.FULFIL, key)], {})[-1]


# A move is its kind, location, units, and its unit cost or the number of the move that it follows. Then come the
# expected change and the value of that location's stock. For a loss, they are the loss and what stays in transit.
EXAMPLES = {
    "each location has its average": """
        receive main 1 100.00 100.00 100.00; receive main 1 80.00 80.00 180.00; receive north 1 80.00 80.00 80.00;
        send main 1 - -90.00 90.00; arrive north 1 4 90.00 170.00""",
    "a return brings back every cent": """
        receive main 1 13.13 13.13 13.13; receive main 1 12.20 12.20 25.33; sell main 2 - -25.33 0.00;
        return main 2 3 25.33 25.33""",
    "a revaluation affects the units on hand": """
        receive main 2 10.00 20.00 20.00; sell main 1 - -10.00 10.00; revalue main 0 12.00 2.00 12.00;
        revalue main 0 16.00 4.00 16.00""",
    "a transfer arrives in parts": """
        receive main 3 1.00 3.00 3.00; receive main 8 1.37 10.96 13.96; sell main 3 - -3.81 10.15;
        send main 7 - -8.88 1.27; arrive north 4 4 5.07 5.07; receive north 2 2.035 4.07 9.14;
        arrive north 2 4 2.54 11.68; lose - 1 4 1.27 0.00; return north 1 3 1.27 12.95; find north 1 - 1.44 14.39;
        sell main 1 - -1.27 0.00; sell north 10 - -14.39 0.00""",
}
ACTIONS = {"send": Action.SEND, "arrive": Action.RECEIVE, "return": Action.RETURN, "revalue": Action.REVALUE}


@pytest.mark.parametrize("name", EXAMPLES)
def test_the_worked_examples(name):
    stocks, out = {}, {}
    for number, move in enumerate(EXAMPLES[name].split(";"), 1):
        kind, location, text, given, *expected = move.split()
        units, before, more = int(text), stocks.get(location, Balance()), {}
        if kind in ("arrive", "return", "lose"):
            left, value = out[int(given)]
            more["value"] = moving_average.share_of(value, units, left)
            out[int(given)] = left - units, value - more["value"]
        elif given != "-":
            more["unit_cost"] = given
        if kind == "lose":
            assert [str(more["value"]), str(out[int(given)][1])] == expected
            continue
        done = sell(before, units) if kind == "sell" else apply(before, ACTIONS.get(kind, Action.ADJUST), units, **more)
        stocks[location], out[number] = done.after, (units, done.value)
        assert [str(done.value_delta), str(done.after.value)] == expected, move


@pytest.mark.parametrize(("cost", "opening", "value"), [("3.00", "30.00", "40.00"), (None, "50.00", "60.00")])
def test_the_first_delivery_with_a_cost_values_the_units_on_hand(cost, opening, value):
    done = apply(Balance(10, 0, 7), Action.ADJUST, 2, product_of(cost), unit_cost="5")
    assert (str(done.opening_value), str(done.value), str(done.value_delta)) == (opening, "10.00", value)


def test_an_unknown_cost_never_counts_as_zero():
    assert apply(Balance(10, 0, 7), Action.COUNT, 12, product_of()).after.value is None
    assert sell(Balance(10, 0, 7), 10).value is None
    assert apply(Balance(0, 0, 7, Decimal("0.00")), Action.ADJUST, 2).after.value is None


def test_any_units_that_come_give_a_stock_its_first_value():
    product = product_of().replace(purchase_cost=Decimal("3.00"))
    assert apply(Balance(10, 0, 7), Action.COUNT, 12, product).after.value == Decimal("36.00")


@pytest.mark.parametrize(
    ("product", "first", "sold"),
    [(product_of(currency="JPY"), "10", "3"), (product_of(price_per=1000), "0.01", "0.00")],
)
def test_values_follow_the_currency_and_the_quantity_of_the_price(product, first, sold):
    stock = apply(Balance(), Action.ADJUST, 3, product, unit_cost="3.3333").after
    assert (str(stock.value), str(sell(stock, 1).value)) == (first, sold)


def test_a_repeated_fulfilment_names_the_value_that_it_took():
    taken = Reservation(2, "FULFILLED", value=Decimal("7.00"))
    again = decide(Balance(1, 0, 9, Decimal("1.00")), Operation(Action.FULFIL, uuid4()), taken)
    assert (again.changes, again.value) == (False, taken.value)


@pytest.mark.parametrize("seed", range(20))
def test_the_value_is_the_sum_of_its_movements_never_negative_and_gone_with_the_last_unit(seed):
    dice, stock, total = random.Random(seed), Balance(seed % 3, 0, 1), 0
    for _ in range(100):
        action = dice.choice([Action.ADJUST, Action.COUNT, Action.SEND, Action.RECEIVE, Action.RETURN, Action.REVALUE])
        units, amount = dice.randint(-4 if action is Action.ADJUST else 0, 4), Decimal(dice.randrange(900)) / 100
        given = {"unit_cost": amount} if action is Action.REVALUE else {"value": dice.choice([None, amount])}
        done = apply(stock, action, units, product_of(dice.choice([None, "0.07"])), **given)
        stock, total = done.after, total + (done.value_delta or 0)
        assert (stock.value or 0) == total >= 0
        assert stock.on_hand or not stock.value


@pytest.mark.parametrize(
    ("stored", "expected"),
    [
        ("RECEIVED 2 60.00 50.00", {"purchases": (2, "10.00"), "revaluations": (0, "50.00")}),
        ("RECEIVED -5 -20.00 -", {"corrected": (-5, "-20.00")}),
        ("LOST 5 20.00 -", {"surpluses": (5, "20.00")}),
        ("RETURNED 1 4.00 -", {"surpluses": (1, "4.00")}),
        ("FULFILLED -1 - -", {"cost_of_sales": (-1, "None")}),
        ("REVALUED 0 9.00 9.00", {"revaluations": (0, "9.00")}),
        ("RESERVED 0 - -", {}),
    ],
)
def test_a_movement_of_an_older_version_has_its_parts(stored, expected):
    reason, *numbers = stored.split()
    delta, value, opening = (None if one == "-" else Decimal(one) for one in numbers)
    parts = flows.split(StockMovement(reason=reason, delta=int(delta), value_delta=value, opening_value=opening))
    assert {flow: (part.units, str(part.value)) for flow, part in parts.items()} == expected


def test_units_that_leave_at_more_than_the_stock_is_worth_show_the_difference():
    done = apply(Balance(12, 0, 7, Decimal("60.00")), Action.SEND, 10, value="90.00")
    assert (str(done.value), str(done.after.value), str(done.correction_value)) == ("90.00", "10.00", "40.00")


@pytest.mark.parametrize("seed", range(20))
def test_the_parts_of_the_movements_add_up_to_the_stock(seed):
    dice, stock, units, total = random.Random(seed), Balance(), 0, 0
    for _ in range(200):
        action, key = dice.choice([Action.ADJUST, Action.COUNT, Action.SEND, Action.RECEIVE, Action.RESERVE]), uuid4()
        quantity = dice.randint(-4 if action is Action.ADJUST else int(action is not Action.COUNT), 4)
        operation = Operation(
            action,
            key,
            quantity,
            reason=dice.choice(["LOST", "FOUND", "RECEIVED", "CORRECTION"]) if action is Action.ADJUST else None,
            value=dice.choice([None, Decimal(dice.randrange(900)).scaleb(-2)]) if action is Action.RECEIVE else None,
            finds=dice.choice(list(Finds)) if action is Action.RESERVE else None,
            product=product_of(dice.choice([None, "0.07"])),
        )
        decisions = decide_all(stock, [operation, Operation(Action.FULFIL, key)], {})
        stock, changes = decisions[-1].last, [build_change(key, one, None, {}) for one in decisions if one.changes]
        for movement in (row for one in changes for row in (one.movement, one.already_sold) if row):
            parts = flows.split(movement).values()
            units, total = units + sum(one.units for one in parts), total + sum(one.value or 0 for one in parts)
        assert (units, total) == (stock.on_hand, stock.value or 0)
        assert total >= 0
        assert stock.on_hand or not total


@pytest.mark.parametrize("seed", range(10))
def test_a_count_that_is_taken_back_at_once_leaves_the_value_after_any_history(seed):
    dice, stock = random.Random(seed), apply(Balance(), Action.ADJUST, 20, unit_cost="4.00").after
    for _ in range(200):
        units, kind = dice.randint(1, 30), dice.choice(["count", "count", "sell", "sell", "return", "buy"])
        if kind == "count":
            stock = apply(stock, Action.COUNT, units).after
        elif kind == "sell" and units < stock.on_hand:
            stock = sell(stock, units).after
        elif kind != "sell":
            action = Action.RETURN if kind == "return" else Action.RECEIVE
            stock = apply(stock, action, units, value=dice.choice(["1.00", "77.77", "4000.00"])).after
        mistyped = apply(stock, Action.COUNT, dice.choice([0, 3, 25, 400])).after
        assert apply(mistyped, Action.COUNT, stock.on_hand).after.value == stock.value


def test_a_sale_ahead_keeps_the_loss_of_a_recount_reversible_and_a_delivery_does_not():
    stocked = apply(Balance(), Action.ADJUST, 3, unit_cost="10.37").after
    counted = apply(stocked, Action.COUNT, 0).after
    assert [change for _, change in counted.recounted] == [(-3, Decimal("-31.11"))]
    for_sale = Operation(Action.ADJUST, uuid4(), 1, reason="FOUND", finds=Finds.SOLD_AHEAD, product=product_of("9"))
    assert decide(counted, for_sale, None).after.recounted == counted.recounted
    assert apply(counted, Action.RECEIVE, 1, value="11.00").after.recounted == ()
