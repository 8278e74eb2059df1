"""`/journal/closings`: the closed months. The use cases are in `store_manager.services.reports.month_closings`."""

from __future__ import annotations

from datetime import date
from typing import TYPE_CHECKING, Any, NamedTuple

from flask_restx import Namespace

from store_manager.controllers.money.money_fields import METHOD_TAKINGS, TAX_SUM
from store_manager.controllers.orders.order_responses import OPTIONAL
from store_manager.errors import Conflict, NotFound, ReportNotReady, UpgradeUnfinished
from store_manager.http.fields import CostField, DayField, IdField, StaffField, TextField, TimeField
from store_manager.http.operations import READS_OTHER, Answer, StoreResource, answer, endpoint, nothing, path_id
from store_manager.http.representations import Input, Representation
from store_manager.http.shared_fields import amount, list_of
from store_manager.services.access.roles import MANAGER
from store_manager.services.money import key_figures, summaries
from store_manager.services.reports import month_closings
from store_manager.services.reports.month_closings import Closing
from store_manager.services.upkeep import automatic_closings

if TYPE_CHECKING:
    from collections.abc import Callable
    from uuid import UUID

    from flask import Response

ns = Namespace("closings", path="/journal/closings", description="The closed months, whose books never change")

_MONTH = {"minLength": 7, "maxLength": 7, "pattern": r"^2[0-9]{3}-(0[1-9]|1[0-2])$"}


def _month(description: str, read: Callable[[Any], date | None], **options: Any) -> TextField:
    def write(thing: Any) -> str | None:
        month = read(thing)
        return f"{month:%Y-%m}" if month else None

    return TextField(attribute=write, description=description, example="2026-12", required=True, **options)


_CLOSING = {
    "closing_id": IdField(attribute="closed.closing_id", description="The closing", required=True),
    "month": _month("The last month that it closes", lambda one: one.closed.month),
    "first_month": _month("The first one", lambda one: one.closed.first_month),
    "closed_at": TimeField(attribute="closed.made_at", description="When it was made, UTC", required=True),
    "closed_by": StaffField(attribute="closed.made_by", description="Who made it; null if the month closed by itself"),
    "reopened_at": TimeField(
        attribute=lambda one: one.reopened and one.reopened.made_at, description="When it was reopened, UTC", **OPTIONAL
    ),
    "reopened_by": StaffField(attribute=lambda one: one.reopened and one.reopened.made_by, description="Who did that"),
}
CLOSING = Representation("MonthClosing", _CLOSING)
CLOSING_WITH_FIGURES = Representation(
    "MonthClosingWithFigures",
    {
        **_CLOSING,
        "currency": TextField(
            attribute="closed.currency", description="ISO 4217 code of all amounts", example="CAD", required=True
        ),
        "closing_stock": CostField(description="The chain's stock on hand and in transit at the end", **OPTIONAL),
        "revenue": amount(
            "The sales of its months less returns, without taxes",
            attribute=lambda one: key_figures.revenue_of(one.money),
        ),
        "taxes": list_of(TAX_SUM, "Each tax at each rate", attribute=lambda one: summaries.by_tax(one.money)),
        "methods": list_of(
            METHOD_TAKINGS, "Each payment method", attribute=lambda one: key_figures.by_method(one.money)
        ),
        "takings": amount(
            "The money that came in, less `refunds`", attribute=lambda one: key_figures.takings_of(one.money)
        ),
        "refunds": amount(
            "The money that went back to customers", attribute=lambda one: key_figures.refunds_of(one.money)
        ),
    },
)
CLOSINGS = Representation(
    "MonthClosings",
    {
        "closings": list_of(CLOSING, "Newest first, with the reopened ones"),
        "closed_until": DayField(attribute="schedule.closed_until", description="The last closed day", **OPTIONAL),
        "next_month": _month(
            "The oldest month that can be closed now", lambda one: one.schedule.next_month, nullable=True
        ),
        "closes_on": DayField(
            attribute="schedule.closes_on", description="The day on which that month closes by itself", **OPTIONAL
        ),
    },
)
NEW_CLOSING = Input(
    "NewMonthClosing",
    {"month": TextField(description="The last month to close", limits=_MONTH, example="2026-12", required=True)},
)


class _Closings(NamedTuple):
    closings: list[Closing]
    schedule: automatic_closings.Schedule


@ns.route("")
class MonthClosings(StoreResource):
    """The closings of months."""

    @endpoint(ns, "list_month_closings", {200: Answer("The closings", CLOSINGS)}, needs=MANAGER, reads=READS_OTHER)
    def get(self) -> Response:
        """List the closings, and say which month is next.

        A month closes by itself 35 days after its end. It waits for the end of the main location's set-up, and for
        seven running days after an upgrade, a restore, a jump of the clock or a reopening.
        """
        return answer(CLOSINGS, _Closings(month_closings.list_closings(), automatic_closings.read_schedule()))

    @endpoint(
        ns,
        "close_month",
        {
            201: Answer("The closing", CLOSING, located=True),
            200: Answer("The month was closed already, by this closing", CLOSING, located=True),
        },
        body=NEW_CLOSING,
        refuses=(Conflict, UpgradeUnfinished, ReportNotReady),
    )
    def post(self, body: dict[str, Any]) -> Response:
        """Close a month and all open months before it, for the stock and the money of all locations.

        Later facts of a closed month show on the first open day, as corrections of earlier months. The month must have
        ended at every location five minutes ago. After `REPORT_NOT_READY`, send the request again until it succeeds.
        """
        closing, is_new = month_closings.close(date.fromisoformat(f"{body['month']}-01"))
        location = f"/journal/closings/{closing.closing_id}"
        return answer(CLOSING, Closing(closing, None), status=201 if is_new else 200, location=location)


@ns.route("/<closing_id>")
@ns.doc(params=path_id("closing_id", "The closing"))
class OneMonthClosing(StoreResource):
    """One closing."""

    @endpoint(
        ns,
        "get_month_closing",
        {200: Answer("The closing with its figures", CLOSING_WITH_FIGURES)},
        needs=MANAGER,
        refuses=(NotFound, ReportNotReady),
        reads=READS_OTHER,
    )
    def get(self, closing_id: UUID) -> Response:
        """Show a closing with the chain's figures. A reopened closing keeps those that it had."""
        return answer(CLOSING_WITH_FIGURES, month_closings.read_figures(closing_id))

    @endpoint(ns, "reopen_month", {204: Answer("Its months are open")}, refuses=(NotFound, Conflict))
    def delete(self, closing_id: UUID) -> Response:
        """Reopen the months of the newest closing. Their corrections go back to their own days.

        A repeat changes nothing. It is refused if one of the months has been closed again since.
        """
        month_closings.reopen(closing_id)
        return nothing()
