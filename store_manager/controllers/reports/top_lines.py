"""The parameter `top` of the reports that have a line for each stock, and the totals that come with it."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from flask import request
from flask_restx import fields as restx

from store_manager.controllers.orders.order_responses import OPTIONAL
from store_manager.controllers.reports.sales_reports import Report
from store_manager.errors import field_error
from store_manager.http.contexts import store
from store_manager.http.fields import COST_IS_SHOWN, CostField, WholeField
from store_manager.http.operations import answer
from store_manager.http.representations import Representation
from store_manager.services.reports.top_lines import MAX_LINES, Top

if TYPE_CHECKING:
    from flask import Response

    from store_manager.http.representations import Fields
    from store_manager.services.reports.sales import DayRange
    from store_manager.services.reports.top_lines import Ranking, Totals

TOP = {
    "top": WholeField(
        description="Instead of pages: so many stocks with the highest value, and the `totals` of all. "
        "A role that may not see costs gets them by name",
        limits={"minimum": 1, "maximum": MAX_LINES},
        example=50,
    )
}


@dataclass(frozen=True)
class _RankedReport(Report):
    totals: Totals | None = None


def totals_field(name: str, *amounts: str) -> Fields:
    """Return the field with the totals, which has the sums of these amounts of the lines."""
    sums = {
        amount: CostField(
            attribute=lambda totals, amount=amount: totals.amounts[amount],
            description=f"The sum of each known `{amount}`",
            **OPTIONAL,
        )
        for amount in amounts
    }
    counts = {"stocks": ("lines", "How many stocks the report has"), "products": ("products", "How many products")}
    if amounts:
        counts["without_cost"] = ("without_cost", "How many of these products have no cost yet")
    numbers = {
        count: WholeField(attribute=source, description=description, example=12, required=True)
        for count, (source, description) in counts.items()
    }
    totals = restx.Nested(Representation(name, numbers | sums).model, description="Only with `top`: of all stocks")
    totals.only_with = lambda report: getattr(report, "totals", None)
    totals.is_in_tables = False
    return {"totals": totals}


def read_top(query: dict[str, Any]) -> Top | None:
    """Return the `top` of a query, if it has one. Raises `RequestInvalid` if it also asks for a page."""
    if query["top"] is None:
        return None
    if "cursor" in request.args or "limit" in request.args:
        raise field_error("top", "can't be given together with `limit` or `cursor`")
    return Top(query["top"], sees_costs=COST_IS_SHOWN.get())


def respond_with_top(
    representation: Representation, days: DayRange, ranking: Ranking[Any], *, is_provisional: bool = True
) -> Response:
    """Return the response with the first lines of a report on some days, and the totals of all."""
    report = _RankedReport(days.start, days.end, store().currency, ranking.items, None, is_provisional, ranking.totals)
    return answer(representation, report)
