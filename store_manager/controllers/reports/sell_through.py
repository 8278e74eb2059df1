"""`/stocks/reports/sell-through`. The use case is in `store_manager.services.reports.sell_through`."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any
from uuid import UUID

from flask_restx import Namespace

from store_manager.controllers.orders.order_responses import OPTIONAL
from store_manager.controllers.reports.grouping_fields import FILTERS, by_field, read_filter
from store_manager.controllers.reports.sales_reports import DAYS_QUERY, days_of
from store_manager.errors import ReportNotReady
from store_manager.http import vocabularies
from store_manager.http.fields import DayField, IdField, PercentField, TextField, WholeField
from store_manager.http.operations import READS_REPORT, Answer, StoreResource, answer, endpoint
from store_manager.http.pagination import NEXT, page_query
from store_manager.http.representations import Representation
from store_manager.http.shared_fields import list_of, text
from store_manager.services.access.roles import MANAGER
from store_manager.services.reports import sell_through

if TYPE_CHECKING:
    from flask import Response

ns = Namespace("sell-through", path="/stocks/reports", description="Received, sold and left together")


def _units(description: str, example: int) -> WholeField:
    return WholeField(description=description, example=example, required=True)


UNITS = Representation(
    "SellThroughUnits",
    {
        "unit": TextField(description="What the units count; null for pieces", limits=vocabularies.UNIT, **OPTIONAL),
        "products": _units("How many products it adds up", 6),
        "opening": _units("On hand before the first day", 10),
        "received": _units("Delivered, or found by a first count", 40),
        "transferred": _units("Come by transfers, less those sent. In the chain: less those on their way", 0),
        "sold": _units("Handed over to customers, less their returns", 30),
        "returned": _units("Sent back to suppliers", 5),
        "adjusted": _units("Found by counts, less those missed or written off", -1),
        "left": _units("On hand after the last day; negative while units are sold ahead", 14),
        "percent": PercentField(
            description="`sold` as a share of the units that were there or came; null without any",
            example=60,
            **OPTIONAL,
        ),
    },
)
GROUP = Representation(
    "SellThroughGroup",
    {
        "name": text("The group; null for the products without one", "T-shirt", attribute="group.name", **OPTIONAL),
        "sku": text("The SKU of a single product", "MOUSE-7", attribute="group.sku", **OPTIONAL),
        "product_id": IdField(
            description="Its id", attribute=lambda row: row.group.product_id and UUID(row.group.key), **OPTIONAL
        ),
        **UNITS.model,
    },
)
REPORT = Representation(
    "SellThrough",
    {
        "from": DayField(attribute="days.start", description="First day", required=True),
        "to": DayField(attribute="days.end", description="Last day", required=True),
        "groups": list_of(GROUP, "A group has an entry for each `unit` of its products", attribute="rows"),
        "totals": list_of(UNITS, "Of all pages, by `unit`. A product with several tags counts once"),
        "count": WholeField(description="The entries of all pages", attribute="count_of_rows", required=True),
        NEXT: TextField(description="The cursor of the next page; null on the last page", **OPTIONAL),
    },
    rows=("groups",),
)
_SORT = TextField(
    description="What comes first: the most units, the highest or the lowest `percent`, or the first name",
    limits={"enum": list(sell_through.ORDERS)},
    default="sold",
)
QUERY = page_query("SellThroughQuery", {**DAYS_QUERY.model, "by": by_field(), "sort": _SORT, **FILTERS})


@ns.route("/sell-through")
class SellThroughReport(StoreResource):
    """How much of the goods has sold."""

    @endpoint(
        ns,
        "report_sell_through",
        {200: Answer("A page of groups", REPORT)},
        query=QUERY,
        needs=MANAGER,
        refuses=(ReportNotReady,),
        reads=READS_REPORT,
    )
    def get(self, query: dict[str, Any]) -> Response:
        """Show the units that were received, sold and left, by product, style, size, brand, tag, category or supplier.

        It counts the movements of the stocks, on the days of the main location. A pack counts as units of its base
        product. Products count under today's names, also retired ones. Those without units or movements are left out.
        """
        report = sell_through.find_page(
            days_of(query), query["by"], read_filter(query), query["sort"], limit=query["limit"], cursor=query["cursor"]
        )
        return answer(REPORT, report)
