"""Reorder suggestions. Only `create_draft` writes.

The pages share the sales, the candidates and the prices paid for a while. Each page reads the present stocks.
"""

from __future__ import annotations

import sys
from dataclasses import dataclass, replace
from functools import cached_property, partial
from typing import TYPE_CHECKING, Any, NamedTuple
from uuid import UUID

from store_manager.dao import consignments as consignment_rows
from store_manager.dao import products as product_rows
from store_manager.errors import Conflict, field_error
from store_manager.models.consignments import MAX_LINES
from store_manager.models.locations import ALL
from store_manager.models.suppliers import Supplier
from store_manager.services.catalogue import suppliers
from store_manager.services.catalogue.products import is_on_sale
from store_manager.services.indexes import sales_sums
from store_manager.services.indexes.sales_sums import Subject
from store_manager.services.indexes.sales_totals import Dimension
from store_manager.services.purchasing import purchases, transit
from store_manager.services.purchasing.costs import UsualCosts
from store_manager.services.purchasing.steps import Item
from store_manager.services.reports import reorder_candidates, special_orders
from store_manager.services.reports.reorder_candidates import Candidates
from store_manager.services.reports.reorder_rules import Levels, count_packs, levels_from_sales
from store_manager.services.requests import long_reports, paging
from store_manager.services.requests.page_cache import PageShare
from store_manager.services.shop import shop
from store_manager.services.stock import balances

if TYPE_CHECKING:
    from collections import Counter
    from collections.abc import Collection, Iterable, Sequence
    from decimal import Decimal

    from store_manager.models.consignments import Consignment
    from store_manager.models.products import Product
    from store_manager.models.stocks import Stock
    from store_manager.services.reports.sales import DayRange
    from store_manager.services.requests.idempotency_keys import IdempotencyKey

LEVELS, SALES = "LEVELS", "SALES"
"""Where the levels of a suggestion come from: the product, or recent sales."""

MAX_NAMED = 10
"""How many products an error names."""


@dataclass(frozen=True)
class Suggestion:
    """What to order of one product, and why. The fields from `sold` on are None if the product has its own levels."""

    product: Product
    supplier_id: UUID | None
    packs: int
    available: int
    short: int
    incoming: int
    levels: Levels
    unit_cost: Decimal | None = None
    sold: int | None = None
    sent: int | None = None
    days: int | None = None
    lead_days: int | None = None
    safety_days: int | None = None
    cover_days: int | None = None

    @property
    def reason(self) -> str:
        """`LEVELS` or `SALES`."""
        return LEVELS if self.sold is None else SALES

    @property
    def quantity(self) -> int:
        """The units in the packs."""
        return self.packs * int(self.product.pack_size or 1)


class _Demand(NamedTuple):
    """The units that each location has sold, and those that were sent to other locations, by product."""

    sold: dict[str, dict[str, int]]
    sent: Counter[UUID]


_shared_demand = PageShare[tuple[_Demand, Candidates]]()
_shared_costs = PageShare[dict[UUID | None, UsualCosts]]()


@long_reports.resumable
def _read_demand(recent: DayRange, codes: tuple[str, ...]) -> _Demand:
    sold, reading = {}, sales_sums.Reading(*recent.bounds)
    for number, code in enumerate(codes):
        with long_reports.step(number / len(codes), (number + 1) / len(codes)):
            totals = reading.find(Subject(code, Dimension.PRODUCT), recent.timezone)
        sold[code] = {sys.intern(key): one.units for key, one in totals.items()}
    return _Demand(sold, transit.count_sent(recent.location, recent.bounds[0]))


@long_reports.resumable
def _read_candidates(recent: DayRange, codes: tuple[str, ...]) -> tuple[_Demand, Candidates]:
    with long_reports.step(0, 0.5):
        demand = _read_demand(recent, codes)
    with long_reports.step(0.5, 1):
        demanded = {key.hex for key in demand.sent}.union(*demand.sold.values())
        return demand, reorder_candidates.read(codes, demanded)


class _Planner:
    """Makes the suggestions for the location of `recent`, or the chain. It reads sales and incoming units once."""

    def __init__(self, recent: DayRange, supplier_id: UUID | None, *, is_shared: bool = False) -> None:
        self._recent, self._supplier_id, self._is_shared = recent, supplier_id, is_shared
        chain = [one.location for one in shop.current().all_locations]
        self._locations = chain if recent.location == ALL else [recent.location]
        self.subject = recent, tuple(self._locations)
        self._suppliers: dict[str, Supplier | None] = {}
        """The active supplier of each name that was read."""
        if supplier_id:
            suppliers.require_active(supplier_id)

    @cached_property
    def _incoming(self) -> Counter[UUID]:
        return transit.count_incoming(self._recent.location)

    @cached_property
    def _demand(self) -> _Demand:
        return _read_demand(*self.subject)

    @cached_property
    def _costs(self) -> dict[UUID | None, UsualCosts]:
        return _shared_costs.get(self.subject, dict) if self._is_shared else {}

    def _costs_of(self, supplier_id: UUID | None) -> UsualCosts:
        if supplier_id not in self._costs:
            supplier = suppliers.get(supplier_id) if supplier_id else None
            self._costs[supplier_id] = UsualCosts(supplier)
        return self._costs[supplier_id]

    def find_page(self, *, limit: int, cursor: str | None) -> paging.Page[Suggestion]:
        read = partial(_read_candidates, *self.subject)
        self._demand, candidates = _shared_demand.get(self.subject, read) if self._is_shared else read()

        def suggest(product_ids: list[UUID]) -> dict[UUID, Suggestion]:
            """Read the whole rows only of the candidates that need a reorder."""
            return self.suggest(self._decide_all(candidates.products[key] for key in product_ids))

        return paging.read_page(candidates.walk, suggest, cursor=cursor, limit=limit, keep=lambda _: True)

    def suggest(self, product_ids: Collection[UUID]) -> dict[UUID, Suggestion]:
        """Return a suggestion for each of these products that needs one."""
        made = self._decide_all(product_rows.find_many(product_ids).values())
        return {
            key: replace(one, unit_cost=self._costs_of(one.supplier_id).find(one.product)) for key, one in made.items()
        }

    def _decide_all(self, products: Iterable[Product]) -> dict[UUID, Suggestion]:
        """Return the suggestions for these products, without costs."""
        found = [one for one in products if is_on_sale(one) and one.tracked]
        self._read_suppliers({one.supplier for one in found if one.supplier})
        found = [one for one in found if self._is_of_supplier(one)]
        if not found:
            return {}
        # Read before the stocks: goods that arrive meanwhile then count twice, and are not ordered again.
        incoming = self._incoming
        stocks = [balances.find_many([one.product_id for one in found], location) for location in self._locations]
        made = {}
        for product in found:
            key = product.product_id
            supplier = self._suppliers.get(product.supplier)
            made[key] = self._decide(product, supplier, [some[key] for some in stocks if key in some], incoming[key])
        return {key: one for key, one in made.items() if one.packs}

    def _read_suppliers(self, names: set[str]) -> None:
        if unread := names - self._suppliers.keys():
            active = {name: one for name, one in suppliers.find_named(unread).items() if one.retired_at is None}
            self._suppliers |= dict.fromkeys(unread) | active

    def _is_of_supplier(self, product: Product) -> bool:
        supplier = self._suppliers.get(product.supplier)
        return self._supplier_id in (None, supplier and supplier.supplier_id)

    def _count_sold(self, product: Product, location: str, stocks: list[Stock]) -> int:
        """Return the recent sales of a location, without its special orders."""
        sold = self._demand.sold[location].get(product.product_id.hex, 0)
        if sold <= 0:
            return sold
        stock = next((one for one in stocks if one.place.location == location), None)
        return max(sold - special_orders.count_units(stock, self._recent.bounds[0]), 0)

    def _decide(self, product: Product, supplier: Supplier | None, stocks: list[Stock], incoming: int) -> Suggestion:
        """Add up the product's own levels, and those that follow from the sales of the other locations."""
        own, basis = [one for one in self._locations if one in (product.reorder_points or ())], dict[str, Any]()
        parts = [Levels(product.reorder_points[one], product.reorder_targets[one]) for one in own]
        if len(own) < len(self._locations):
            terms = supplier or Supplier()
            basis = {name: getattr(terms, name) for name in ("lead_days", "safety_days", "cover_days")}
            basis["sold"] = sum(self._count_sold(product, one, stocks) for one in self._locations if one not in own)
            basis["days"] = (self._recent.end - self._recent.start).days + 1
            sent = self._demand.sent[product.product_id]
            parts.append(levels_from_sales(**basis | {"sold": basis["sold"] + sent}))
            basis["sent"] = sent
        levels = Levels(sum(one.point for one in parts), sum(one.target for one in parts))
        product = product.replace(supplier=supplier.name) if supplier and supplier.former_names else product
        available, short = sum(one.available for one in stocks), sum(one.short for one in stocks)
        packs = count_packs(levels, available - short, incoming, product.pack_size or 1)
        return Suggestion(
            product, supplier and supplier.supplier_id, packs, available, short, incoming, levels, **basis
        )


def find_page(recent: DayRange, supplier_id: UUID | None, *, limit: int, cursor: str | None) -> paging.Page[Suggestion]:
    """Return a page of what to order for the location of `recent`, newest product first.

    Raises `ReferenceInvalid` for an unknown or retired supplier, and `ReportNotReady`.
    """
    planner = _Planner(recent, supplier_id, is_shared=True)
    if cursor is None:
        _shared_demand.begin(planner.subject)
        _shared_costs.begin(planner.subject)
    return planner.find_page(limit=limit, cursor=cursor)


def create_draft(
    recent: DayRange, supplier_id: UUID, product_ids: Sequence[UUID], currency: str, key: IdempotencyKey | None
) -> Consignment:
    """Create a draft with all suggestions for a supplier, or with those for the given products.

    Raises `Conflict` if there is no suggestion, or none for a given product; and as `find_page` and `purchases.create`.
    """
    # The suggestions may have changed since the first request with this key, so a repeat does not compute them.
    is_repeat = key is not None and consignment_rows.find(key.resource_id, serial=True) is not None
    chosen = [] if is_repeat else _choose(_Planner(recent, supplier_id), product_ids)
    items = [Item(one.product.product_id, one.quantity) for one in chosen]
    return purchases.create(supplier_id, recent.location, items, currency, key=key)


def _choose(planner: _Planner, product_ids: Sequence[UUID]) -> list[Suggestion]:
    if product_ids:
        found = planner.suggest(set(product_ids))
        if others := [str(one) for one in product_ids if one not in found]:
            raise Conflict(f"Nothing needs to be ordered from this supplier for {', '.join(others[:MAX_NAMED])}.")
        chosen = list(found.values())
    else:
        page = planner.find_page(limit=MAX_LINES + 1, cursor=None)
        chosen = page.items
        while page.next and len(chosen) <= MAX_LINES:
            page = planner.find_page(limit=MAX_LINES + 1, cursor=page.next)
            chosen = [*chosen, *page.items]
    if not chosen:
        raise Conflict("Nothing needs to be ordered from this supplier.")
    if len(chosen) > MAX_LINES:
        raise field_error("product_ids", f"is required: a purchase order has at most {MAX_LINES} products")
    if without_cost := sorted(one.product.sku for one in chosen if one.unit_cost is None):
        raise Conflict(f"These products have no cost, which an order needs: {', '.join(without_cost[:MAX_NAMED])}.")
    return sorted(chosen, key=lambda one: one.product.sku)
