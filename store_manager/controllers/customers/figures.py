"""The debts, last visits and spending of many customers, and the buyers of a product."""

from __future__ import annotations

from datetime import datetime
from typing import TYPE_CHECKING, Any

from flask_restx import Namespace

from store_manager import clocks
from store_manager.controllers.shop.location_fields import LocationField
from store_manager.errors import ProductNotFound, ReferenceInvalid, ReportNotReady, field_error
from store_manager.http.access import may, require_operation
from store_manager.http.contexts import store
from store_manager.http.fields import DayField, IdField, MoneyField, TextField, TimeField, WholeField
from store_manager.http.operations import READS_OTHER, READS_REPORT, Answer, StoreResource, answer, endpoint
from store_manager.http.pagination import named_entries, page_of, page_query
from store_manager.http.representations import Query, Representation
from store_manager.http.shared_fields import amount, collection_of, text
from store_manager.models.locations import ALL, MAIN
from store_manager.services.access.roles import CLERK, MANAGER
from store_manager.services.reports import buyers, customer_figures
from store_manager.services.reports.customer_ranking import Ranking
from store_manager.services.requests.paging import Page
from store_manager.services.shop import locations, shop

if TYPE_CHECKING:
    from datetime import tzinfo

    from flask import Response

    from store_manager.models.users import User

ns = Namespace("customer figures", path="/users", description="What customers owe, spend and have bought")

_OR_NULL: dict[str, Any] = {"required": True, "nullable": True}
_USER_ID = IdField(description="The customer", required=True)

SORT = TextField(
    description="Which users come first, instead of the newest. Only for a caller who may read the report of debts, or "
    "of spending, of the whole chain",
    limits={"enum": ["highest_debt", "lowest_debt", "highest_spending", "lowest_spending"]},
    example="highest_debt",
)
_IDS = named_entries(IdField(), "user ids")
_IDS.required = True
STANDING_QUERY = Query("StandingQuery", {"ids": _IDS})
SPENDING_QUERY = Query("SpendingQuery", {"ids": _IDS})
STANDINGS = collection_of(
    "Standings",
    "customers",
    Representation(
        "Standing",
        {
            "user_id": _USER_ID,
            "debt": MoneyField(
                description="What the customer owes on account; null for a role that may not read accounts",
                attribute=lambda one: one.debt if may("get_account") else None,
                **_OR_NULL,
            ),
            "last_visit_at": TimeField(
                description="When the newest confirmed, paid or fulfilled order was placed, UTC; null without one, and "
                "for a role that may not list orders",
                attribute=lambda one: one.last_visit_at if may("list_orders") else None,
                **_OR_NULL,
            ),
        },
    ),
    "The named customers, without unknown and erased ones",
)
SPENDING = collection_of(
    "Spending",
    "customers",
    Representation(
        "CustomerSpending", {"user_id": _USER_ID, "total": amount("The revenue of the customer's paid orders")}
    ),
    "The named customers, without unknown and erased ones",
)

_BUYER = Representation(
    "Buyer",
    {
        "at": TimeField(description="When the units were handed over, UTC", required=True),
        "name": text("The customer's name", "Jane Doe", attribute="user.name", required=True),
        "phone": text("The customer's telephone number", "+1 514 555-0199", 40, attribute="user.phone", **_OR_NULL),
        "email": text("The customer's e-mail address", "jd@example.ca", 254, attribute="user.email", **_OR_NULL),
        "quantity": WholeField(description="The units, less those that came back", example=2, required=True),
        "unit": text("What `quantity` counts, for weighed or measured goods; else null", "g", **_OR_NULL),
        "order_number": text("The number of the sale", "7KQ4-M2XD", attribute="order.number", required=True),
        "location": LocationField("Where the units were handed over", required=True),
        "user_id": IdField(attribute="user.user_id", description="The customer", required=True),
        "order_id": IdField(attribute="order.head.order_id", description="The sale", required=True),
    },
)
_WITHOUT_CUSTOMER = WholeField(
    description="How many sales this page leaves out, because they have no customer or an erased one",
    example=12,
    required=True,
)
BUYERS = page_of("BuyerPage", "buyers", _BUYER, totals={"without_customer": _WITHOUT_CUSTOMER})
BUYER_QUERY = page_query(
    "BuyerQuery",
    {
        "product_id": IdField(description="The product, also a retired one. Its packs count too", required=True),
        "from": DayField(description="The first day; by default, that of the first sale"),
        "to": DayField(description="The last day; by default today"),
        "location": LocationField("Only the sales of this location; by default, those of all the caller's locations"),
    },
)


def _find_timezone(location: str = MAIN) -> tzinfo:
    return locations.timezone_of(location, store().timezone)


def find_sorted_page(
    sort: str, *, limit: int, cursor: str | None, search: str | None, customer_group: str | None, **others: object
) -> Page[User]:
    """Return a page of users in the order of `SORT`. Raises `OperationNotAllowed` and `RequestInvalid`."""
    if any(value is not None for value in others.values()):
        raise field_error("sort", "can be combined only with `search` and `customer_group`")
    first, _, figure = sort.partition("_")
    require_operation("report_debts" if figure == "debt" else "report_spending", f"sort by {figure}")
    locations.require_allowed(ALL)
    amounts = customer_figures.list_debts() if figure == "debt" else customer_figures.sum_spending(_find_timezone())
    return Ranking(amounts, first == "highest", search, customer_group).find_page(limit=limit, cursor=cursor)


@ns.route("/standings")
class Standings(StoreResource):
    """The debts and last visits of customers."""

    @endpoint(
        ns,
        "list_standings",
        {200: Answer("The debts and last visits", STANDINGS)},
        query=STANDING_QUERY,
        needs=CLERK,
        reads=READS_OTHER,
    )
    def get(self, query: dict[str, Any]) -> Response:
        """Read the debt and the last visit of several customers."""
        return answer(STANDINGS, Page(customer_figures.read_standings(query["ids"]), None))


@ns.route("/reports/spending")
class SpendingReport(StoreResource):
    """What customers have spent."""

    @endpoint(
        ns,
        "report_spending",
        {200: Answer("The spending", SPENDING)},
        query=SPENDING_QUERY,
        needs=MANAGER,
        refuses=(ReportNotReady,),
        reads=READS_REPORT,
    )
    def get(self, query: dict[str, Any]) -> Response:
        """Read what several customers have spent in the last 365 days, at all locations."""
        locations.require_allowed(ALL)
        return answer(SPENDING, Page(customer_figures.read_spending(query["ids"], _find_timezone()), None))


@ns.route("/buyers")
class Buyers(StoreResource):
    """The buyers of a product."""

    @endpoint(
        ns,
        "list_buyers",
        {200: Answer("A page of buyers", BUYERS)},
        query=BUYER_QUERY,
        needs=CLERK,
        refuses=(ProductNotFound, ReferenceInvalid),
        reads=READS_OTHER,
    )
    def get(self, query: dict[str, Any]) -> Response:
        """List who has bought a product, for a recall: one location after another, and newest first at each.

        Imported sales are missing. Each sale has one entry, unless all its units came back. The caller must also be
        allowed to list users and orders.

        For an untracked product, it reads all orders that were placed from 31 days before `from` on, at all locations
        together. So it is slower, and a page may be empty without being the last.
        """
        require_operation("list_users")
        require_operation("list_orders")
        first, last = query.get("from"), query.get("to")
        if first and last and last < first:
            raise field_error("to", "must not be before `from`")
        if query["location"]:
            codes = [locations.resolve_allowed(query["location"], allows_closed=True)]
        else:
            codes = [one.location for one in shop.current().all_locations if locations.is_allowed(one.location)]
        timezone = _find_timezone(codes[0] if len(codes) == 1 else MAIN)
        start = clocks.bounds_of_day(first, timezone)[0] if first else datetime.min  # noqa: DTZ901 - naive UTC
        end = clocks.bounds_of_day(last, timezone)[1] if last else datetime.max  # noqa: DTZ901 - naive UTC
        recall = buyers.Recall(query["product_id"], start, end)
        return answer(BUYERS, recall.find_page(codes, limit=query["limit"], cursor=query["cursor"]))
