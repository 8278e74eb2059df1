"""The reports on costs. The use cases are in `store_manager.services.reports.margins`."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from flask_restx import Namespace

from store_manager.controllers.money.money_fields import amount, list_of, text
from store_manager.controllers.orders.order_responses import OPTIONAL
from store_manager.controllers.reports.reports import DAYS_QUERY, answer_report, days_of, report_of
from store_manager.errors import ReportNotReady
from store_manager.http.contexts import store
from store_manager.http.fields import SEES_COST, FlagField, PercentField, TextField, WholeField
from store_manager.http.operations import READS_REPORT, Answer, Contract, StoreResource, answer, operation
from store_manager.http.pagination import page_query
from store_manager.http.representations import Query, Representation
from store_manager.services.access.roles import MANAGER
from store_manager.services.reports import margins

if TYPE_CHECKING:
    from flask import Response

ns = Namespace("costs", path="/", description="Margins, and the value of the stock")

MARGIN = Representation(
    "Margin",
    {
        "name": text("The product, category, day or month; null for no category", "Gamer mouse", **OPTIONAL),
        "sku": text("The SKU of a product", "MOUSE-7", **OPTIONAL),
        "revenue": amount("After discounts and returns, without taxes"),
        "costed_revenue": amount("The part of `revenue` whose cost is known"),
        "cost": amount("The cost of that part, as it was when it was ordered"),
        "margin": amount("`costed_revenue` less `cost`"),
        "percent": PercentField(description="`margin` as a share of `costed_revenue`", example=58.3, **OPTIONAL),
        "written_off": amount("The known cost of returned units that were not restocked; `margin` leaves it out"),
    },
)
MARGINS = report_of("Margins", "margins", MARGIN, "Periods in their order, others with the highest margin first")
_BY = TextField(description="How the entries are grouped", limits={"enum": list(margins.GROUPS)}, default="product")
MARGIN_QUERY = Query("MarginQuery", {**DAYS_QUERY.model, "by": _BY})

CATEGORY_VALUE = Representation(
    "CategoryValue",
    {
        "category": text("The category", "peripherals", **OPTIONAL),
        "products": WholeField(description="Its products with units on hand", example=12, required=True),
        "without_cost": WholeField(description="How many of them `at_cost` leaves out", example=0, required=True),
        "at_cost": amount("The units on hand at their present cost"),
        "at_price": amount("The units on hand at their regular price"),
    },
)
STOCK_VALUE = Representation(
    "StockValue",
    {
        "categories": list_of(CATEGORY_VALUE, "In alphabetical order"),
        "total_at_cost": amount("The sum of `at_cost`"),
        "currency": MARGINS.model["currency"],
        "complete": FlagField(
            attribute=lambda value: value.next is None,
            description="False if more products remain; request them with `next`",
            required=True,
        ),
        "next": TextField(description="The `cursor` for the remaining products; add their values to these", **OPTIONAL),
    },
    rows=("categories",),
)
VALUE_QUERY = Query("StockValueQuery", {"cursor": page_query("AnyPage").model["cursor"]})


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
        return answer_report(MARGINS, days, margins.sum_margins(days, query["by"], store().settings.store_currency))


@ns.route("/stocks/reports/value")
class StockValueReport(StoreResource):
    """The value of the stock."""

    @operation(
        ns,
        Contract(
            "report_stock_value",
            {200: Answer("The value", STOCK_VALUE)},
            query=VALUE_QUERY,
            needs=MANAGER,
            reads=READS_REPORT,
        ),
    )
    def get(self, query: dict[str, Any]) -> Response:
        """Show what the units on hand are worth, by category.

        It reads every product. If the time runs out, `complete` is false, and `next` leads to the rest.
        """
        return answer(STOCK_VALUE, margins.value_stock(store().settings.store_currency, query["cursor"]))
