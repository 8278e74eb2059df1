"""`/stocktakes`: counts that several people share. The use cases are in `store_manager.services.stocktakes`."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Any

from flask_restx import Namespace
from flask_restx import fields as restx

from store_manager.controllers.batches.batches import ProblemField
from store_manager.controllers.catalogue.facets import selection_fields
from store_manager.controllers.catalogue.product_fields import shown_details
from store_manager.controllers.shop.location_fields import LocationField
from store_manager.controllers.stock.shortages import ALLOW_BELOW_RESERVED, check_allow_short
from store_manager.errors import (
    KeyInUse,
    ReferenceInvalid,
    StocktakeNotFound,
    StocktakeStateConflict,
    UpgradeUnfinished,
)
from store_manager.http import vocabularies
from store_manager.http.access import require_operation
from store_manager.http.fields import COST_IS_SHOWN, CostField, FlagField, IdField, TextField, TimeField, WholeField
from store_manager.http.operations import READS_OTHER, Answer, StoreResource, answer, endpoint, path_id
from store_manager.http.pagination import page_of, page_query
from store_manager.http.representations import Fields, Input, Representation, shown_fields
from store_manager.http.shared_fields import list_of, text
from store_manager.models import Product, Shelf, ShelfCount, Stock, Stocktake
from store_manager.models.base import MAX_QUANTITY
from store_manager.models.changes import KEPT_DAYS
from store_manager.models.stocktakes import MAX_SHELF_ITEMS, StocktakeStatus
from store_manager.services.access.roles import CLERK, MANAGER
from store_manager.services.batches.count_differences import Booking
from store_manager.services.requests.paging import Page
from store_manager.services.shop.facets import FACETS
from store_manager.services.stocktakes import booking, differences, shelves, stocktakes, uncounted
from store_manager.services.stocktakes.sum_rules import Doubt
from store_manager.services.valuation import shown_values

if TYPE_CHECKING:
    from uuid import UUID

    from flask import Response

    from store_manager.services.requests.idempotency_keys import IdempotencyKey

ns = Namespace("stocktakes", description=f"Counts that several people share. They are kept for {KEPT_DAYS} days")

_OPTIONAL: dict[str, Any] = {"required": True, "nullable": True}
_STATUS = vocabularies.declare("StocktakeStatus", StocktakeStatus)


def _product_fields() -> Fields:
    details = ("family", "options", "unit", "price_per")
    return {
        **shown_fields(Product, only=("product_id", "sku", "name"), under="product"),
        **shown_details(*details, under="product", only_with="product.has_details", required=True),
    }


STOCKTAKE = Representation(
    "Stocktake", shown_fields(Stocktake, leave=("shelf_id",), values={"status": _STATUS}), version="version"
)
STOCKTAKE_PAGE = page_of("StocktakePage", "stocktakes", STOCKTAKE)
SHELF = Representation("Shelf", shown_fields(Shelf), version="revision")
SHELF_PAGE = page_of("ShelfPage", "shelves", SHELF)
_SHELF_ITEM = Representation(
    "ShelfItem", {**_product_fields(), **shown_fields(ShelfCount, only=("quantity", "counted_at"), under="units")}
)
FULL_SHELF = Representation(
    "FullShelf",
    {**shown_fields(Shelf, under="shelf"), "items": list_of(_SHELF_ITEM, "One for each product")},
    version="shelf.revision",
)
FULL_SHELF.has_unversioned_parts = lambda _: True  # the names of its products
_COUNT_ON_SHELF = Representation(
    "CountOnShelf",
    {
        **shown_fields(Shelf, only=("shelf_id", "shelf_name", "saved_by"), under="shelf"),
        **shown_fields(ShelfCount, only=("quantity", "counted_at"), under="units"),
    },
)
DIFFERENCE = Representation(
    "StocktakeDifference",
    {
        **_product_fields(),
        "from": WholeField(attribute="before", description="The units before; null if refused", example=9, **_OPTIONAL),
        "to": WholeField(
            attribute="after",
            description="The units afterwards, with what has moved since the count; null if refused",
            example=7,
            **_OPTIONAL,
        ),
        "value": CostField(
            attribute=lambda one: one.valued and one.valued.value,
            description="The difference's value; null if unknown or booked",
            **_OPTIONAL,
        ),
        "booked_as": TextField(
            attribute=lambda one: one.valued and one.valued.booked_as,
            description="The figure of the books that it would change; null if none or booked",
            limits={"enum": list(Booking)},
            example=Booking.LOSSES,
            **_OPTIONAL,
        ),
        "doubts": restx.List(
            TextField(limits=vocabularies.declare("StocktakeDoubt", Doubt), example=Doubt.BELOW_RESERVED),
            required=True,
            description="MOVED_BETWEEN_SHELVES: the stock moved between two of its counts. INCLUDES_ARRIVAL: the "
            "counts seem to include goods whose arrival was entered later. In both cases `to` is the possible quantity "
            "that is nearest to the stock; to end the doubt, correct its shelves with new counts. BELOW_RESERVED: it "
            "needs `allow_short`",
        ),
        "problem": ProblemField(attribute="line.problem", description="Why it is refused, or not undone", **_OPTIONAL),
        "is_undone": FlagField(description="Whether an undo has taken it back", required=True),
        "counts": list_of(_COUNT_ON_SHELF, "Its counts, oldest first; none if it was zeroed as uncounted"),
    },
)
DIFFERENCE_PAGE = page_of("StocktakeDifferencePage", "differences", DIFFERENCE)
UNCOUNTED = Representation(
    "UncountedStock",
    {
        **_product_fields(),
        **shown_fields(Stock, only=("on_hand", "reserved", "value"), under="stock"),
        "has_moved": FlagField(description="Whether its stock has changed since the stocktake began", required=True),
    },
)
UNCOUNTED_PAGE = page_of("UncountedStockPage", "stocks", UNCOUNTED)

STOCKTAKE_NEW = Input(
    "StocktakeNew",
    {
        "name": text("Its name, which its movements get as their note", "Year end", 100),
        "location": LocationField("The location to count; by default `main`"),
        **selection_fields(),
    },
    example={"name": "Year end"},
)
_ITEM = Input(
    "ShelfItemNew",
    {
        "product_id": IdField(description="The product", required=True),
        "quantity": WholeField(
            description="Its units on this shelf",
            limits={"minimum": 0, "maximum": MAX_QUANTITY},
            required=True,
            example=12,
        ),
        "counted_at": TimeField(
            description=f"When they were counted, at most {shelves.MAX_DAYS_BEFORE_START} days before the start. "
            "By default now, unless the quantity stays"
        ),
    },
    example={"product_id": IdField.__schema_example__, "quantity": 12},
)


def _shelf_input(name: str, min_items: int) -> Input:
    items = list_of(_ITEM, "The items of one product add up", min_items=min_items, max_items=MAX_SHELF_ITEMS)
    return Input(name, {"name": text("What people call the shelf", "Window", 100), "items": items})


BOOKING = Input(
    "StocktakeBooking",
    {
        "zero_uncounted": FlagField(
            description="True sets the uncounted stock to zero, except what is `reserved` or `has_moved`", example=False
        ),
        **ALLOW_BELOW_RESERVED,
    },
)
STOCKTAKE_QUERY = page_query(
    "StocktakeListQuery",
    {
        "status": TextField(description="Only those with this status", limits={"enum": _STATUS["enum"]}),
        "location": LocationField("Only those of this location"),
    },
)
PAGE_QUERY = page_query("StocktakePartQuery")

_ID = path_id("stocktake_id", "The stocktake's id")
_READS: dict[str, Any] = {"refuses": (StocktakeNotFound,), "reads": READS_OTHER}
_REFUSES = (StocktakeNotFound, StocktakeStateConflict)


def _read_items(body: dict[str, Any]) -> list[shelves.Item]:
    return [shelves.Item(**item) for item in body["items"]]


@ns.route("")
class Stocktakes(StoreResource):
    """The collection of stocktakes."""

    @endpoint(
        ns,
        "start_stocktake",
        {201: Answer("The open stocktake", STOCKTAKE, located=True)},
        body=STOCKTAKE_NEW,
        needs=CLERK,
        refuses=(UpgradeUnfinished,),
    )
    def post(self, body: dict[str, Any], key: IdempotencyKey | None) -> Response:
        """Start a stocktake of a location, or of some of its products. The shop can go on selling."""
        scope = {facet: body.get(facet) for facet in FACETS}
        stocktake = stocktakes.start(body.get("name"), body.get("location"), scope, key)
        return answer(STOCKTAKE, stocktake, status=201, location=stocktakes.url_of(stocktake))

    @endpoint(
        ns,
        "list_stocktakes",
        {200: Answer("A page", STOCKTAKE_PAGE)},
        query=STOCKTAKE_QUERY,
        needs=CLERK,
        reads=READS_OTHER,
    )
    def get(self, query: dict[str, Any]) -> Response:
        """List the stocktakes of your locations, newest first."""
        return answer(STOCKTAKE_PAGE, stocktakes.find_page(**query))


@ns.route("/<stocktake_id>")
@ns.doc(params=_ID)
class OneStocktake(StoreResource):
    """One stocktake."""

    @endpoint(ns, "get_stocktake", {200: Answer("The stocktake", STOCKTAKE)}, needs=CLERK, **_READS)
    def get(self, stocktake_id: UUID) -> Response:
        """Read a stocktake."""
        return answer(STOCKTAKE, stocktakes.get(stocktake_id))

    @endpoint(
        ns, "discard_stocktake", {200: Answer("The discarded stocktake", STOCKTAKE)}, needs=MANAGER, refuses=_REFUSES
    )
    def delete(self, stocktake_id: UUID, version: int | None) -> Response:
        """End an open stocktake without changing any stock."""
        return answer(STOCKTAKE, stocktakes.discard(stocktake_id, version))


@ns.route("/<stocktake_id>/shelves")
@ns.doc(params=_ID)
class Shelves(StoreResource):
    """The shelves of a stocktake."""

    @endpoint(
        ns,
        "add_shelf",
        {201: Answer("The shelf", SHELF, located=True)},
        body=_shelf_input("ShelfNew", min_items=1),
        needs=CLERK,
        refuses=(*_REFUSES, ReferenceInvalid),
    )
    def post(self, stocktake_id: UUID, body: dict[str, Any], key: IdempotencyKey | None) -> Response:
        """Save the counts of a shelf. A product's units on all shelves add up. No stock changes yet."""
        shelf = shelves.add(stocktake_id, body.get("name"), _read_items(body), key)
        return answer(SHELF, shelf, status=201, location=shelves.url_of(shelf))

    @endpoint(ns, "list_shelves", {200: Answer("A page", SHELF_PAGE)}, query=PAGE_QUERY, needs=CLERK, **_READS)
    def get(self, stocktake_id: UUID, query: dict[str, Any]) -> Response:
        """List the shelves without their items, newest first."""
        return answer(SHELF_PAGE, shelves.find_page(stocktake_id, **query))


@ns.route("/<stocktake_id>/shelves/<shelf_id>")
@ns.doc(params=_ID | path_id("shelf_id", "The shelf's id"))
class OneShelf(StoreResource):
    """One shelf."""

    @endpoint(ns, "get_shelf", {200: Answer("The shelf", FULL_SHELF)}, needs=CLERK, **_READS)
    def get(self, stocktake_id: UUID, shelf_id: UUID) -> Response:
        """Read a shelf with its items."""
        return answer(FULL_SHELF, shelves.get(stocktake_id, shelf_id))

    @endpoint(
        ns,
        "correct_shelf",
        {200: Answer("The corrected shelf", SHELF)},
        body=_shelf_input("ShelfCorrection", min_items=0),
        needs=CLERK,
        refuses=(*_REFUSES, ReferenceInvalid),
    )
    def put(self, stocktake_id: UUID, shelf_id: UUID, body: dict[str, Any], version: int | None) -> Response:
        """Replace the name and the items of a shelf. To correct a colleague's, the role needs `book_stocktake`."""
        require_right = partial(require_operation, "book_stocktake")
        shelf = shelves.correct(stocktake_id, shelf_id, body.get("name"), _read_items(body), version, require_right)
        return answer(SHELF, shelf)


@ns.route("/<stocktake_id>/differences")
@ns.doc(params=_ID)
class Differences(StoreResource):
    """The differences of a stocktake."""

    @endpoint(
        ns,
        "list_stocktake_differences",
        {200: Answer("A page, which may be empty without being the last", DIFFERENCE_PAGE)},
        query=PAGE_QUERY,
        needs=MANAGER,
        **_READS,
    )
    def get(self, stocktake_id: UUID, query: dict[str, Any]) -> Response:
        """List the counted products that a booking would change or doubts; afterwards, what it changed or refused."""
        return answer(DIFFERENCE_PAGE, differences.find_page(stocktakes.get(stocktake_id), **query))


@ns.route("/<stocktake_id>/uncounted")
@ns.doc(params=_ID)
class UncountedStocks(StoreResource):
    """What a stocktake has not counted."""

    @endpoint(
        ns,
        "list_uncounted_stocks",
        {200: Answer("A page, which may be empty without being the last", UNCOUNTED_PAGE)},
        query=PAGE_QUERY,
        needs=CLERK,
        **_READS,
    )
    def get(self, stocktake_id: UUID, query: dict[str, Any]) -> Response:
        """List the products of a stocktake that have stock now, and are on no shelf. Newest first."""
        page = uncounted.find_page(stocktakes.get(stocktake_id), **query)
        if COST_IS_SHOWN.get():
            stocks = shown_values.value_stocks([one.stock for one in page.items])
            page = Page([one._replace(stock=stock) for one, stock in zip(page.items, stocks, strict=True)], page.next)
        return answer(UNCOUNTED_PAGE, page)


@ns.route("/<stocktake_id>/booking")
@ns.doc(params=_ID)
class StocktakeBooking(StoreResource):
    """The booking of a stocktake."""

    @endpoint(
        ns,
        "book_stocktake",
        {
            200: Answer("The booked stocktake", STOCKTAKE),
            202: Answer("The stocktake is still BOOKING: send the same request again", STOCKTAKE),
        },
        body=BOOKING,
        body_is_optional=True,
        needs=MANAGER,
        refuses=(*_REFUSES, KeyInUse),
    )
    def post(self, stocktake_id: UUID, body: dict[str, Any], version: int | None) -> Response:
        """Set the stock of each counted product to its sum, and add what has moved since its count.

        This is safe to repeat. With `If-Match`, it begins only if nobody has saved a shelf since you looked.
        `refused` says how many products stayed as they were, and the differences say why.
        """
        choices = booking.Choices(bool(body.get("zero_uncounted")), check_allow_short(body))
        stocktake = booking.book(stocktake_id, choices, version)
        return answer(STOCKTAKE, stocktake, status=200 if stocktake.status == StocktakeStatus.BOOKED else 202)
