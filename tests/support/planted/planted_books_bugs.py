"""Bugs by which stock value once leaked, each with an action that meets it, the guard's words and the audit's code."""

from store_manager.maintenance.audit.findings import Code
from store_manager.models import order_values
from store_manager.services.orders import return_costs
from store_manager.services.reports import write_offs
from store_manager.services.stock import balances, value_rules
from store_manager.services.stock.flows import Flow


def reverse_the_products_own_cost(planted):
    planted.setattr(return_costs, "at_average", lambda order: order)
    planted.setattr(order_values, "_value_at_line_costs", lambda *_: {})


def never_reverse_a_write_off(planted):
    planted.setattr(value_rules, "_finds_units", lambda _: False)


def let_goods_leave_unseen(planted):
    class WithoutCorrections:
        LOSSES, MAY_TURN_UP = write_offs.flows.LOSSES, write_offs.flows.MAY_TURN_UP

        @staticmethod
        def split_since(*given):
            for movement, parts in split_since(*given):
                yield movement, {flow: part for flow, part in parts.items() if flow is not Flow.CORRECTED}

    split_since = write_offs.flows.split_since
    planted.setattr(balances, "ADDING_REASONS", ())
    planted.setattr(write_offs, "flows", WithoutCorrections)


BUGS = [
    (reverse_the_products_own_cost, "take_back_without_receipt", "the margins do not", Code.COST_OF_SALES_WRONG),
    (never_reverse_a_write_off, "count_by_mistake", "as a surplus", Code.STOCK_BOOKS_WRONG),
    (never_reverse_a_write_off, "sell_before_a_count", "both a loss and a cost", None),
    (let_goods_leave_unseen, "correct", "not the write-offs", Code.STOCK_BOOKS_WRONG),
]
