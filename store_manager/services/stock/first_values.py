"""A stock's first value is a late cost of the units that came without any cost, and so of their sales.

For example, 5 units are counted without a cost, and 2 are sold. Then 10 come at 4.00. A replay gives the count 20.00,
and the sale 8.00. If the product gets its first cost of 4.00 instead, a revaluation brings the first value.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import structlog

from store_manager.dao import stocks as stock_rows
from store_manager.money import ZERO
from store_manager.services.stock import flows
from store_manager.services.stock.flows import Flow
from store_manager.services.stock.known_costs import FormerCosts
from store_manager.services.system import past_upgrades

if TYPE_CHECKING:
    from collections.abc import Sequence

    from store_manager.models.products import Product
    from store_manager.models.stocks import LedgerMovement, Stock, StockMovement

MAX_MOVEMENTS = 2_000
"""How far back a first value reaches. The writer of the stock reads them, while its sales wait."""

log = structlog.get_logger(__name__)


def is_due(head: Stock, product: Product) -> bool:
    """Tell whether the product's cost must become a stock's first value, because units have left without any cost."""
    if head.value is not None or product.estimated_cost is None:
        return False
    latest = _read_latest(head)
    former = FormerCosts([product.product_id])

    def has_estimate(outflow: StockMovement | LedgerMovement) -> bool:
        return outflow.value_delta is None and former.find_cost(product, outflow.created_at) is not None

    return not all(map(has_estimate, _list_uncosted_outflows(latest))) and _find_beginning(latest) is not None


def name_uncosted_units(head: Stock, new_movements: Sequence[StockMovement]) -> StockMovement | None:
    """Let the new movement that gives a stock its first value name where its replay begins, if any units have left.

    Return that movement. Its late cost is zero, because only the replay knows the amounts.
    """
    first = next((movement for movement in new_movements if movement.value_delta is not None), None)
    if first is None or (first.delta <= 0 and first.opening_value is None):
        return None
    latest = [movement for movement in new_movements if movement.value_delta is None] + _read_latest(head)
    version = _find_beginning(latest)
    if version is None or not _list_uncosted_outflows(latest):
        return None
    first.late_costs = [*first.late_costs, (version, Flow.REVALUATIONS.value, 0, ZERO)]
    return first


def _read_latest(head: Stock) -> list[StockMovement | LedgerMovement]:
    if head.version > MAX_MOVEMENTS:
        log.warning("late_cost_out_of_reach", product_id=str(head.place.product_id), location=head.place.location)
    return stock_rows.list_movements(head, before=head.version + 1, limit=MAX_MOVEMENTS)


def _list_uncosted_outflows(latest: Sequence[StockMovement | LedgerMovement]) -> list[StockMovement | LedgerMovement]:
    """Return what has left a stock of unknown value. An undo may have taken back the value with which it was booked."""
    return [one for one in latest if one.delta < 0 and (one.value_delta is None or not flows.is_undo(one))]


def _find_beginning(latest: Sequence[StockMovement | LedgerMovement]) -> int | None:
    """Return the version with which units first came without a cost. Those of version 1.4.0 stay as they are."""
    uncosted = [movement for movement in latest if movement.value_delta is None]
    upgraded_at = past_upgrades.TO_1_5.find_finish_time()
    return min((one.sequence for one in uncosted if one.delta > 0 and one.created_at > upgraded_at), default=None)
