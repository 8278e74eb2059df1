"""What expires soon and is probably still on the shelf."""

from __future__ import annotations

import re
from collections import Counter
from dataclasses import dataclass
from datetime import date, timedelta
from operator import attrgetter
from typing import TYPE_CHECKING, NamedTuple

from store_manager.dao import expiries as expiry_rows
from store_manager.dao import products as product_rows
from store_manager.models.expiries import LISTED_AFTER_EXPIRY
from store_manager.services.requests.paging import decode_cursor, encode_cursor
from store_manager.services.stock import balances, expiries

if TYPE_CHECKING:
    from collections.abc import Iterator, Mapping
    from uuid import UUID

    from store_manager.models.products import Product

_POSITION = re.compile(r"\d{4}-\d\d-\d\d/[0-9a-f-]{36}/.+")


class Expiring(NamedTuple):
    """The units of a product at a location that expire on one day."""

    expires_on: date
    location: str
    product_id: UUID
    quantity: int

    @property
    def position(self) -> str:
        """Where they stand in the list."""
        return f"{self.expires_on}/{self.product_id}/{self.location}"


class ExpiringLine(NamedTuple):
    """Such units with their product, which has the prices of their location."""

    goods: Expiring
    product: Product


@dataclass(frozen=True)
class ExpiringPage:
    """A page of such lines, how many all pages have, and how many of those have expired."""

    items: list[ExpiringLine]
    next: str | None
    count: int
    expired: int


def find_page(today_at: Mapping[str, date], days: int, limit: int, cursor: str | None) -> ExpiringPage:
    """Return what expires within so many days or has expired, the earliest first. `today_at` is by location."""
    after = decode_cursor(cursor, _POSITION) or ""
    found = [one for location, today in today_at.items() for one in _find_at(location, today, days)]
    rest = sorted((one for one in found if one.position > after), key=attrgetter("position"))
    shown = rest[:limit]
    products = product_rows.find_many({one.product_id for one in shown})
    lines = [
        ExpiringLine(one, products[one.product_id].at(one.location)) for one in shown if one.product_id in products
    ]
    return ExpiringPage(
        lines,
        next=encode_cursor(shown[-1].position) if len(rest) > limit else None,
        count=len(found),
        expired=sum(one.expires_on < today_at[one.location] for one in found),
    )


def _find_at(location: str, today: date, days: int) -> Iterator[Expiring]:
    last_day = today + timedelta(days=days)
    # Goods that came expired are listed under the day of their delivery in UTC, which may be tomorrow here.
    listed = expiry_rows.list_products(location, today - LISTED_AFTER_EXPIRY, last_day + timedelta(days=1))
    for product_id, stock in balances.find_many(listed, location).items():
        by_day = Counter[date]()
        for day, units in expiries.on_shelf(stock):
            if day and day <= last_day:
                by_day[day] += units
        yield from (Expiring(day, location, product_id, units) for day, units in by_day.items())
