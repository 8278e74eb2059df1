"""Bugs planted in transfers, purchases, imports and stock value, each with the rule that it breaks."""

from dataclasses import replace
from decimal import Decimal
from random import Random
from unittest.mock import patch
from uuid import uuid4

from benchmarks.histories.cashiers import CASH
from benchmarks.histories.goods_checks import GoodsRule
from benchmarks.histories.histories import OperationKind
from benchmarks.histories.stockrooms import BRANCH, MAIN, SCARCE_UNITS
from store_manager.models.stocks import Action
from store_manager.services.batches import stock_lines
from store_manager.services.documents import protocol
from store_manager.services.orders import effects, sold_units
from store_manager.services.purchasing import purchases, transfers
from store_manager.services.stock import consignment_moves, reservations, unit_rules
from store_manager.services.valuation import rules as valuation_rules

CENT = Decimal("0.01")


def stocks_seem_sufficient():
    """Let sales find a short line only when they take it, as if another sale had come first."""
    note_stocks = sold_units.note_stocks
    return patch.object(sold_units, "note_stocks", lambda *given: (note_stocks(*given)[0], set()))


def act_by_script(checkout, new_client):
    """Buy, transfer, sell, take back and import. The average costs are no whole cents."""
    client, stockroom, (main_till, branch_till) = new_client(), checkout.stockroom, checkout.tills

    def items(quantity, **more):
        return [{"product_id": key, "quantity": quantity, **more} for key in (checkout.product_id, stockroom.scarce_id)]

    def make_step(action, **body):
        client.make_step(*stockroom.documents[-1][:2], action, body)

    order = {"supplier_id": stockroom.supplier_id, "location": MAIN, "items": items(9, unit_cost="0.7777")}
    stockroom.dispatch(client, OperationKind.PURCHASE, order)
    make_step("arrivals", items=items(4), freight="1.01")
    make_step("returns", items=items(1))
    stockroom.dispatch(client, OperationKind.TRANSFER, {"from": MAIN, "to": BRANCH, "items": items(7)})
    make_step("arrivals", items=items(2))
    make_step("arrivals", items=items(1), location=MAIN)
    make_step("arrivals", items=items(5))  # more than is in transit
    make_step("closing")
    order_id = checkout.sell(client, branch_till, 3, CASH, more=(stockroom.scarce_id, 2)).request["order_id"]
    client.refund(order_id, checkout.product_id, main_till)
    with stocks_seem_sufficient():
        checkout.sell(client, main_till, 2, CASH, more=(stockroom.scarce_id, SCARCE_UNITS))
    stockroom.dispatch(client, OperationKind.PURCHASE, order | {"items": items(1, unit_cost="900")})
    make_step("arrivals", items=items(1))
    checkout.sell(client, main_till, 1, CASH, more=(stockroom.scarce_id, 1))
    make_step("returns", items=items(1))  # for more than the whole scarce stock is now worth
    stockroom.import_products(client, Random(1))
    checkout.sell(client, main_till, 1, CASH, more=(last_units := stockroom.imported.pop()))
    checkout.sell(client, main_till, 1, CASH, more=last_units, allow_short=True)


def halve_the_average(planted):
    divide = valuation_rules.divide
    planted.setattr(valuation_rules, "divide", lambda fine, units: divide(fine, 2 * units))


def store_a_unit_without_its_movement(planted):
    accept = unit_rules.accept

    def add_to_arrivals(balance, operation, **changes):
        decision = accept(balance, operation, **changes)
        on_hand = decision.after.on_hand + (operation.action is Action.RECEIVE)
        return replace(decision, after=replace(decision.after, on_hand=on_hand))

    planted.setattr(unit_rules, "accept", add_to_arrivals)


def import_a_unit_less(planted):
    build = stock_lines.build_first_count
    planted.setattr(stock_lines, "build_first_count", lambda *first: build(*first[:-1], first[-1] - 1))


def never_put_back(planted):
    planted.setattr(sold_units, "put_back", lambda *_: None)


def never_restock(planted):
    planted.setattr(reservations, "return_items", lambda *_: None)


def restock_where_it_was_sold(planted):
    planted.setattr(effects.Move, "location", property(lambda move: move.order.location))


def repeat_a_step(planted):
    planted.setattr(protocol, "is_repeated", lambda *_: False)


def receive_twice(planted):
    receive = consignment_moves.receive
    planted.setattr(consignment_moves, "arrival_id_of", lambda *_: uuid4())
    planted.setattr(
        consignment_moves, "receive", lambda *given, **more: receive(*given, **more) and receive(*given, **more)
    )


def lose_a_cent_in_transit(planted):
    share_value = transfers.share_value
    planted.setattr(transfers, "share_value", lambda *given: (value := share_value(*given)) and value - CENT)


def forget_the_freight(planted):
    value_arrival = purchases.value_arrival
    planted.setattr(purchases, "value_arrival", lambda lines, _, currency: value_arrival(lines, 0 * CENT, currency))


BUGS = [
    (store_a_unit_without_its_movement, GoodsRule.LEDGER),
    (halve_the_average, GoodsRule.AVERAGE),
    (import_a_unit_less, GoodsRule.IMPORTED),
    (never_put_back, GoodsRule.SOLD),
    (never_put_back, GoodsRule.CHAIN),
    (never_restock, GoodsRule.TAKEN_BACK),
    (restock_where_it_was_sold, GoodsRule.TAKEN_BACK),
    (repeat_a_step, GoodsRule.STEPS),
    (receive_twice, GoodsRule.MOVED),
    (lose_a_cent_in_transit, GoodsRule.TRANSIT),
    (forget_the_freight, GoodsRule.BOUGHT),
]
