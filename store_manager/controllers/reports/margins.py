"""The report on margins. The use cases are in `store_manager.services.reports.margins`."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from flask_restx import Namespace

from store_manager.controllers.money.money_fields import amount, text
from store_manager.controllers.orders.order_responses import OPTIONAL
from store_manager.controllers.reports.reports import DAYS_QUERY, answer_report, days_of, report_of
from store_manager.errors import ReportNotReady
from store_manager.http.contexts import store
from store_manager.http.fields import SEES_COST, PercentField, TextField
from store_manager.http.operations import READS_REPORT, Answer, Contract, StoreResource, operation
from store_manager.http.representations import Query, Representation
from store_manager.services.access.roles import MANAGER
from store_manager.services.reports import margins

if TYPE_CHECKING:
    from flask import Response

ns = Namespace("costs", path="/", description="Margins")

MARGIN = Representation(
    "Margin",
    {
        "name": text("The product, category, day or month; null for no category", "Gamer mouse", **OPTIONAL),
        "sku": text("The SKU of a product", "MOUSE-7", **OPTIONAL),
        "revenue": amount("After discounts and returns, without taxes"),
        "costed_revenue": amount("The part of `revenue` whose cost is known"),
        "cost": amount("The value that left the stock for that part, or else its cost when it was ordered"),
        "margin": amount("`costed_revenue` less `cost`"),
        "percent": PercentField(description="`margin` as a share of `costed_revenue`", example=58.3, **OPTIONAL),
        "written_off": amount("The known cost of returned units that were not restocked; `margin` leaves it out"),
    },
)
MARGINS = report_of("Margins", "margins", MARGIN, "Periods in their order, others with the highest margin first")
_BY = TextField(description="How the entries are grouped", limits={"enum": list(margins.GROUPS)}, default="product")
MARGIN_QUERY = Query("MarginQuery", {**DAYS_QUERY.model, "by": _BY})


@ns.route("/orders/reports/margins")
class MarginReport(StoreResource):
    """The margins of a period."""

    @operation(
        ns,
        Contract(
            SEES_COST,
            {200: Answer("The margins", MARGINS)},
            query=MARGIN_QUERY,
            needs=MANAGER,
            refuses=(ReportNotReady,),
            reads=READS_REPORT,
        ),
    )
    def get(self, query: dict[str, Any]) -> Response:
        """Show revenue, cost and margin by product, category, day or month.

        Sales without a cost count as revenue only. A product counts in the category that it has now.
        """
        days = days_of(query)
        return answer_report(MARGINS, days, margins.sum_margins(days, query["by"], store().currency))
