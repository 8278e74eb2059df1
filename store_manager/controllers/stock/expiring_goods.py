"""`/expiring-goods`: what expires soon. The rules are in `store_manager.services.stock.expiries`."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from flask_restx import Namespace

from store_manager import clocks
from store_manager.controllers.catalogue.product_fields import shown_details
from store_manager.controllers.shop.location_fields import LocationField
from store_manager.http.contexts import store
from store_manager.http.fields import DayField, MoneyField, WholeField
from store_manager.http.operations import READS_STOCK, Answer, StoreResource, answer, endpoint
from store_manager.http.pagination import page_of, page_query
from store_manager.http.representations import Representation, shown_fields
from store_manager.models import Product
from store_manager.models.exposure import RARELY_SET
from store_manager.services.access.roles import VIEWER
from store_manager.services.shop import locations
from store_manager.services.stock import expiring_goods

if TYPE_CHECKING:
    from flask import Response

DEFAULT_DAYS, MAX_DAYS = 7, 90

ns = Namespace("expiring-goods", description="The goods that expire soon, and are probably still on the shelf")

EXPIRES_ON = {
    "expires_on": DayField(description="The last day of the units that come", nullable=True, limits=RARELY_SET)
}
"""The expiry date of a line of a delivery."""

LINE = Representation(
    "ExpiringLine",
    {
        **shown_fields(Product, only=("product_id", "sku", "name"), under="product"),
        **shown_details(
            "options",
            "unit",
            "price_per",
            "open_price",
            under="product",
            only_with="product.has_details",
            required=True,
        ),
        "price": MoneyField(
            attribute=lambda line: line.product.price_at(clocks.now()),
            description="Its present price at this location",
            required=True,
        ),
        "location": LocationField("Where they are", attribute="goods.location", required=True),
        "expires_on": DayField(attribute="goods.expires_on", description="Their last day", required=True),
        "quantity": WholeField(
            attribute="goods.quantity", description="The units that are probably left", required=True, example=6
        ),
    },
)
_TOTALS = {
    "count": WholeField(description="The number of lines on all pages", required=True, example=12),
    "expired": WholeField(description="How many of them have a day that has passed", required=True, example=1),
}
PAGE = page_of("ExpiringLinePage", "goods", LINE, totals=_TOTALS)
QUERY = page_query(
    "ExpiringQuery",
    {
        "days": WholeField(
            description="How many days ahead to look; 0 is today",
            limits={"minimum": 0, "maximum": MAX_DAYS},
            default=DEFAULT_DAYS,
            example=DEFAULT_DAYS,
        ),
        "location": LocationField("Only this location; by default, all at which you may work"),
    },
)


@ns.route("")
class ExpiringGoods(StoreResource):
    """The goods that expire soon."""

    @endpoint(ns, "list_expiring_goods", {200: Answer("A page", PAGE)}, query=QUERY, needs=VIEWER, reads=READS_STOCK)
    def get(self, query: dict[str, Any]) -> Response:
        """List the goods that expire soon or have expired in the last 30 days, the earliest first.

        A delivery names the day in `expires_on`. The quantity assumes that the goods which came first are sold first.
        An adjustment with `expires_on` writes the last units of a day off, or says that none are left.
        """
        timezones = locations.list_timezones(store().timezone)
        if query["location"]:
            wanted = [locations.resolve_allowed(query["location"], allows_closed=True)]
        else:
            wanted = list(filter(locations.is_allowed, timezones))
        today_at = {location: clocks.day_of(clocks.now(), timezones[location]) for location in wanted}
        return answer(PAGE, expiring_goods.find_page(today_at, query["days"], query["limit"], query["cursor"]))
