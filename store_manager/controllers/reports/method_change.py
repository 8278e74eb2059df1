"""`/journal/method-change`: what version 2.0 has changed, from `store_manager.services.reports.method_change`."""

from __future__ import annotations

from typing import Any

from flask import Response
from flask_restx import Namespace

from store_manager.controllers.reports.journal_files import EXPORT_QUERY
from store_manager.controllers.reports.stock_reports import HOW_FAR, INVENTORY, STOCK
from store_manager.controllers.shop.location_fields import LocationField
from store_manager.errors import NotFound, ReportNotReady, UpgradeUnfinished
from store_manager.http.access import require_operation
from store_manager.http.fields import SEES_COST, DayField, FlagField
from store_manager.http.operations import READS_OTHER, READS_REPORT, Answer, StoreResource, answer, endpoint, nothing
from store_manager.http.pagination import page_of, page_query
from store_manager.http.representations import Query, Representation
from store_manager.http.shared_fields import amount
from store_manager.models.locations import ALL
from store_manager.services.access.roles import MANAGER
from store_manager.services.reports import journal_files, method_change
from store_manager.services.reports.stock_scans import Scope
from store_manager.services.shop import locations

ns = Namespace("method change", path="/journal/method-change", description="What version 2.0 has changed in the books")

_NO_DAY = "Null in a store that version 2.0 has created"
_WHERE_AND_WHEN = {
    "day": DayField(description="The day at whose end the values are compared; by default the last before the upgrade"),
    "location": LocationField("The location; by default `all`, the whole chain"),
}

CHANGED_STOCK = Representation(
    "ChangedStock",
    {
        **STOCK,
        "former_value": amount(
            "What version 1.5.0 had booked: on hand and in transit, less what was sold ahead", attribute="former.total"
        ),
        "value": amount("The same by the present method", attribute="present.total"),
        "difference": amount("`value` less `former_value`"),
    },
)
REPORT = Representation(
    "MethodChange",
    {
        "day": DayField(description=f"The day that is compared. {_NO_DAY}", required=True, nullable=True),
        "currency": INVENTORY.model["currency"],
        **page_of("ChangedStockPage", "stocks", CHANGED_STOCK).model,
        **HOW_FAR,
    },
    rows=("stocks",),
)
REPORT_QUERY = page_query("MethodChangeQuery", _WHERE_AND_WHEN)
ENTRY_QUERY = Query(
    "MethodChangeExportQuery",
    {**{name: EXPORT_QUERY.model[name] for name in ("layout", "date_order", "tax_rate")}, **_WHERE_AND_WHEN},
)
NOTICE = Representation(
    "MethodChangeNotice",
    {
        "last_day": DayField(
            description=f"The last day that can be compared. {_NO_DAY}, and until the upgrade is finished",
            required=True,
            nullable=True,
        ),
        "dismissed": FlagField(attribute="is_dismissed", description="Whether an owner has seen it", required=True),
    },
)


def _scope_of(query: dict[str, Any]) -> Scope:
    is_chain = query["location"] in (None, ALL)
    if is_chain:
        locations.require_everywhere()
    return Scope(ALL if is_chain else locations.resolve_allowed(query["location"], allows_closed=True))


@ns.route("")
class MethodChangeReport(StoreResource):
    """The stocks whose value has changed."""

    @endpoint(
        ns,
        "report_method_change",
        {200: Answer("A page of the stocks whose value differs", REPORT)},
        query=REPORT_QUERY,
        needs=MANAGER,
        refuses=(UpgradeUnfinished,),
        reads=READS_REPORT,
    )
    def get(self, query: dict[str, Any]) -> Response:
        """Show how each stock's value differs from the one that version 1.5.0 has stored.

        Those values end with the upgrade, so a later `day` is refused. It needs `report_margins`, too.
        """
        require_operation(SEES_COST)
        page = method_change.find_page(_scope_of(query), query["day"], limit=query["limit"], cursor=query["cursor"])
        return answer(REPORT, page)


@ns.route("/export")
class MethodChangeExport(StoreResource):
    """The change as a file."""

    @endpoint(
        ns,
        "export_method_change",
        {200: Answer("The file; `Content-Disposition` has its name")},
        query=ENTRY_QUERY,
        needs=MANAGER,
        refuses=(NotFound, UpgradeUnfinished, ReportNotReady),
        reads=READS_REPORT,
        media_type="text/plain",
    )
    def get(self, query: dict[str, Any]) -> Response:
        """Save the change of method as one entry, in the layout of an accounting program.

        Books that have the stock of version 1.5.0 until `day` take it once, and then go on with the journal of the
        next day. Its other side is `stock_revaluations`. It needs `report_margins`, too.
        """
        require_operation(SEES_COST)
        choices = journal_files.Choices(query["layout"], query["date_order"], query["tax_rate"])
        file = method_change.export(_scope_of(query), query["day"], choices)
        headers = {"Content-Disposition": f'attachment; filename="{file.name}"'}
        return Response(file.text, content_type="text/plain; charset=utf-8", headers=headers)


@ns.route("/notice")
class MethodChangeNotice(StoreResource):
    """What Home tells an owner once."""

    @endpoint(ns, "get_method_change", {200: Answer("The notice", NOTICE)}, needs=MANAGER, reads=READS_OTHER)
    def get(self) -> Response:
        """Tell whether the store has changed its method, and whether an owner has seen that."""
        return answer(NOTICE, method_change.read_notice())

    @endpoint(ns, "dismiss_method_change", {204: Answer("Home no longer shows it")}, refuses=(UpgradeUnfinished,))
    def delete(self) -> Response:
        """Take the change of method off Home, for all owners. The report stays."""
        locations.require_everywhere()
        method_change.dismiss()
        return nothing()
