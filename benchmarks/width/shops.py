"""The two shops: their sizes, and what a case may know of one."""

from __future__ import annotations

from calendar import monthrange
from datetime import date, timedelta
from typing import NamedTuple

MAIN, BRANCH = "main", "south"
TILLS = {MAIN: "front", BRANCH: "back"}


class Size(NamedTuple):
    """How much a shop has. Its sales are those of a year, and each category has one promotion."""

    products: int
    customers: int
    sales: int
    accounts: int
    suppliers: int
    categories: int


SIZES = {"small": Size(200, 200, 1_000, 4, 4, 5), "large": Size(10_000, 10_000, 100_000, 200, 40, 50)}


class Shop(NamedTuple):
    """The last day with sales, the 100 best-selling products, the best customer, and the newest documents."""

    last_day: str
    product_ids: list[str]
    user_id: str
    supplier_id: str
    order_id: str
    invoice: str
    purchase_order_id: str
    transfer_id: str

    @property
    def open_month(self) -> tuple[date, date]:
        """The first and the last day of the newest month with at least 28 days of sales."""
        return self._find_month(days_ago=28)

    @property
    def closed_month(self) -> tuple[date, date]:
        """The first and the last day of a month that has closed by itself, 35 days after its end."""
        return self._find_month(days_ago=70)

    def _find_month(self, days_ago: int) -> tuple[date, date]:
        last_day = date.fromisoformat(self.last_day)
        day = last_day - timedelta(days=days_ago)
        return day.replace(day=1), min(last_day, day.replace(day=monthrange(day.year, day.month)[1]))
