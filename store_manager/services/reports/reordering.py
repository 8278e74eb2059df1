"""Reorder suggestions. Only `create_draft` writes.

The digest tells which products may need a reorder. The pages share that survey for a while, and each page reads the
present stocks of its own products.
"""

from __future__ import annotations

import sys
from dataclasses import dataclass, replace
from datetime import datetime
from functools import cached_property, partial
from typing import TYPE_CHECKING, Any, NamedTuple, cast
from uuid import UUID

from store_manager.dao import consignments as consignment_rows
from store_manager.dao import listings as listing_rows
from store_manager.dao import products as product_rows
from store_manager.errors import Conflict, field_error
from store_manager.models.consignments import MAX_LINES
from store_manager.models.locations import ALL, MAIN
from store_manager.models.suppliers import Supplier
from store_manager.services.catalogue import suppliers
from store_manager.services.catalogue.products import is_on_sale
from store_manager.services.indexes import sales_sums
from store_manager.services.indexes.sales_sums import Subject
from store_manager.services.indexes.sales_totals import Dimension
from store_manager.services.purchasing import purchases, transit
from store_manager.services.purchasing.costs import UsualCosts
from store_manager.services.purchasing.steps import Item
from store_manager.services.reports import special_orders
from store_manager.services.reports.product_digests import Digest
from store_manager.services.reports.reorder_rules import Levels, count_packs, levels_from_sales, raise_to_minimum
from store_manager.services.requests import long_reports, paging
from store_manager.services.requests.page_cache import PageShare
from store_manager.services.shop import minimums, shop
from store_manager.services.stock import balances

if TYPE_CHECKING:
    from collections import Counter
    from collections.abc import Collection, Container, Iterable, Sequence
    from decimal import Decimal

    from store_manager.models.consignments import Consignment
    from store_manager.models.products import Product
    from store_manager.models.stocks import Stock
    from store_manager.services.reports.digest_entries import Supply
    from store_manager.services.reports.sales import DayRange
    from store_manager.services.requests.idempotency_keys import IdempotencyKey

LEVELS, SALES, MINIMUM = "LEVELS", "SALES", "MINIMUM"
"""Where the levels of a suggestion come from: the product, recent sales, or a minimum stock above what these need."""

MAX_NAMED = 10
"""How many products an error names."""

_USUAL_SUPPLIER = Supplier()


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
    reason: str
    unit_cost: Decimal | None = None
    sold: int | None = None
    sent: int | None = None
    days: int | None = None
    lead_days: int | None = None
    safety_days: int | None = None
    cover_days: int | None = None

    @property
    def quantity(self) -> int:
        """The units in the packs."""
        return self.packs * int(self.product.pack_size or 1)


class _Demand(NamedTuple):
    """The units that each location has sold, and those that were sent to other locations, by product."""

    sold: dict[str, dict[str, int]]
    sent: Counter[UUID]


class _Survey(NamedTuple):
    """What the pages of a list share. `candidates` are newest first, and `costs` fills up by supplier."""

    demand: _Demand
    incoming: Counter[UUID]
    candidates: list[listing_rows.Entry]
    last_paid: dict[str, str | None]
    costs: dict[UUID | None, UsualCosts]

    def walk(self, *, after: str, before: str, limit: int) -> listing_rows.Walk:
        """Return up to `limit` candidates between two positions, as a listing does."""
        entries = [entry for entry in self.candidates if after < entry.position < before]
        return listing_rows.Walk(entries[:limit], entries[limit - 1].position if len(entries) > limit else None)


_shared_surveys = PageShare[_Survey]()


@long_reports.resumable
def _read_demand(recent: DayRange, codes: tuple[str, ...]) -> _Demand:
    sold, reading = {}, sales_sums.Reading(*recent.bounds)
    for number, code in enumerate(codes):
        with long_reports.step(number / len(codes), (number + 1) / len(codes)):
            totals = reading.find(Subject(code, Dimension.PRODUCT), recent.timezone)
        sold[code] = {sys.intern(key): one.units for key, one in totals.items()}
    return _Demand(sold, transit.count_sent(recent.location, recent.bounds[0]))


@long_reports.resumable
def _read_survey(recent: DayRange, supplier_id: UUID | None) -> _Survey:
    return _Planner(recent, supplier_id).survey()


class _Planner:
    """Makes the suggestions for the location of `recent`, or the chain. It reads sales and incoming units once."""

    def __init__(self, recent: DayRange, supplier_id: UUID | None) -> None:
        self._recent = recent
        self._supplier_id = supplier_id
        self._settings = shop.current()
        chain = [one.location for one in self._settings.all_locations]
        self._locations = chain if recent.location == ALL else [recent.location]
        self._days = (recent.end - recent.start).days + 1
        self._suppliers: dict[str, Supplier | None] = {}
        """The active supplier of each name that was read."""
        self._last_paid: dict[str, str | None] = {}
        self._costs: dict[UUID | None, UsualCosts] = {}
        if supplier_id:
            suppliers.require_active(supplier_id)

    @cached_property
    def _incoming(self) -> Counter[UUID]:
        return transit.count_incoming(self._recent.location)

    @cached_property
    def _demand(self) -> _Demand:
        return _read_demand(self._recent, tuple(self._locations))

    def survey(self) -> _Survey:
        """Find the products that may need a reorder, without reading the others. Raises `ReportNotReady`."""
        with long_reports.step(0, 0.5):
            demand = self._demand
        incoming = {key.hex: units for key, units in self._incoming.items()}
        sent = {key.hex: units for key, units in demand.sent.items()}
        digest = Digest()
        with long_reports.step(0.5, 1):
            supplies = digest.read_supplies()
        self._read_suppliers({one.supplier for one in supplies.values() if one.supplier})
        demanded = set(sent).union(*demand.sold.values())
        candidates = [
            listing_rows.Entry(listing_rows.position_of(UUID(key), datetime.fromisoformat(one.created_at)), UUID(key))
            for key, one in supplies.items()
            if (key in demanded or self._may_lack_unsold(one))
            and self._may_lack(key, one, sent.get(key, 0), incoming.get(key, 0))
        ]
        return _Survey(demand, self._incoming, sorted(candidates, reverse=True), digest.read_last_paid(), {})

    def _may_lack_unsold(self, supply: Supply) -> bool:
        """Tell at little cost whether a product without demand can need a reorder at all."""
        has_levels = supply.reorder_points or supply.low_stock_at or self._settings.category_minimums
        return bool(has_levels) or min(supply.free.values(), default=0) < 0

    def _may_lack(self, key: str, supply: Supply, sent: int, incoming: int) -> bool:
        """Tell whether a product needs a reorder, if none of its sales was a special order."""
        if not self._is_of_supplier(supply):
            return False
        by_sales = self._list_without_levels(supply)
        sold = sum(self._demand.sold[one].get(key, 0) for one in by_sales)
        levels, _ = self._find_levels(supply, by_sales, sold + sent, supply.free)
        free = sum(supply.free.get(one, 0) for one in self._locations)
        return count_packs(levels, free, incoming, supply.pack_size or 1) > 0

    def find_page(self, survey: _Survey, *, limit: int, cursor: str | None) -> paging.Page[Suggestion]:
        """Return a page of the suggestions for the candidates of a survey."""
        self._demand = survey.demand
        self._incoming = survey.incoming
        self._last_paid = survey.last_paid
        self._costs = survey.costs
        return paging.read_page(survey.walk, self.suggest, cursor=cursor, limit=limit, keep=lambda _: True)

    def suggest(self, product_ids: Collection[UUID]) -> dict[UUID, Suggestion]:
        """Return a suggestion for each of these products that needs one."""
        made = self._decide_all(product_rows.find_many(product_ids).values())
        return {key: replace(one, unit_cost=self._find_cost(one)) for key, one in made.items()}

    def _find_cost(self, suggestion: Suggestion) -> Decimal | None:
        if (supplier_id := suggestion.supplier_id) not in self._costs:
            supplier = next((one for one in self._suppliers.values() if one and one.supplier_id == supplier_id), None)
            self._costs[supplier_id] = UsualCosts(supplier, self._last_paid if supplier else None)
        return self._costs[supplier_id].find(suggestion.product)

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

    def _is_of_supplier(self, product: Product | Supply) -> bool:
        supplier = self._suppliers.get(product.supplier or "")
        return self._supplier_id in (None, supplier and supplier.supplier_id)

    def _count_sold(self, product: Product, location: str, stocks: list[Stock]) -> int:
        """Return the recent sales of a location, without its special orders."""
        sold = self._demand.sold[location].get(product.product_id.hex, 0)
        if sold <= 0:
            return sold
        stock = next((one for one in stocks if one.place.location == location), None)
        return max(sold - special_orders.count_units(stock, self._recent.bounds[0]), 0)

    def _list_without_levels(self, product: Product | Supply) -> list[str]:
        return [one for one in self._locations if one not in (product.reorder_points or ())]

    def _terms_of(self, product: Product | Supply) -> dict[str, int]:
        supplier = self._suppliers.get(product.supplier or "") or _USUAL_SUPPLIER
        return {"lead_days": supplier.lead_days, "safety_days": supplier.safety_days, "cover_days": supplier.cover_days}

    def _find_levels(
        self, product: Product | Supply, by_sales: list[str], demand: int, stocked_at: Container[str]
    ) -> tuple[Levels, str]:
        """Add up a product's own levels and those of the locations `by_sales`. Return them with their reason.

        The minimum holds at the main location, and at those branches that have a stock of the product.
        """
        points, targets = product.reorder_points or {}, product.reorder_targets or {}
        parts, reason = [Levels(points[one], targets[one]) for one in self._locations if one in points], LEVELS
        if by_sales:
            from_sales = levels_from_sales(demand, self._days, **self._terms_of(product))
            minimum = minimums.find_particular(cast("Product", product), self._settings) or 0
            minimum *= sum(one == MAIN or one in stocked_at for one in by_sales)
            parts.append(raise_to_minimum(from_sales, minimum) if minimum else from_sales)
            reason = MINIMUM if minimum > max(from_sales.point, 0) else SALES
        return Levels(sum(one.point for one in parts), sum(one.target for one in parts)), reason

    def _decide(self, product: Product, supplier: Supplier | None, stocks: list[Stock], incoming: int) -> Suggestion:
        by_sales = self._list_without_levels(product)
        sold = sum(self._count_sold(product, one, stocks) for one in by_sales)
        sent = self._demand.sent[product.product_id]
        levels, reason = self._find_levels(product, by_sales, sold + sent, {one.place.location for one in stocks})
        basis: dict[str, Any] = {"sold": sold, "sent": sent, "days": self._days, **self._terms_of(product)}
        product = product.replace(supplier=supplier.name) if supplier and supplier.former_names else product
        available, short = sum(one.available for one in stocks), sum(one.short for one in stocks)
        packs = count_packs(levels, available - short, incoming, product.pack_size or 1)
        supplier_id = supplier and supplier.supplier_id
        return Suggestion(
            product, supplier_id, packs, available, short, incoming, levels, reason, **(basis if by_sales else {})
        )


def find_page(recent: DayRange, supplier_id: UUID | None, *, limit: int, cursor: str | None) -> paging.Page[Suggestion]:
    """Return a page of what to order for the location of `recent`, newest product first.

    Raises `ReferenceInvalid` for an unknown or retired supplier, and `ReportNotReady`.
    """
    planner, subject = _Planner(recent, supplier_id), (recent, supplier_id)
    if cursor is None:
        _shared_surveys.begin(subject)
    survey = _shared_surveys.get(subject, partial(_read_survey, *subject))
    return planner.find_page(survey, limit=limit, cursor=cursor)


def create_draft(
    recent: DayRange, supplier_id: UUID, product_ids: Sequence[UUID], currency: str, key: IdempotencyKey | None
) -> Consignment:
    """Create a draft with all suggestions for a supplier, or with those for the given products.

    Raises `Conflict` if there is no suggestion, or none for a given product; and as `find_page` and `purchases.create`.
    """
    # The suggestions may have changed since the first request with this key, so a repeat does not compute them.
    is_repeat = key is not None and consignment_rows.find(key.resource_id, serial=True) is not None
    chosen = [] if is_repeat else _choose(recent, supplier_id, product_ids)
    items = [Item(one.product.product_id, one.quantity) for one in chosen]
    return purchases.create(supplier_id, recent.location, items, currency, key=key)


def _choose(recent: DayRange, supplier_id: UUID, product_ids: Sequence[UUID]) -> list[Suggestion]:
    planner = _Planner(recent, supplier_id)
    if product_ids:
        found = planner.suggest(set(product_ids))
        if others := [str(one) for one in product_ids if one not in found]:
            raise Conflict(f"Nothing needs to be ordered from this supplier for {', '.join(others[:MAX_NAMED])}.")
        chosen = list(found.values())
    else:
        survey = _read_survey(recent, supplier_id)
        page = planner.find_page(survey, limit=MAX_LINES + 1, cursor=None)
        chosen = page.items
        while page.next and len(chosen) <= MAX_LINES:
            page = planner.find_page(survey, limit=MAX_LINES + 1, cursor=page.next)
            chosen = [*chosen, *page.items]
    if not chosen:
        raise Conflict("Nothing needs to be ordered from this supplier.")
    if len(chosen) > MAX_LINES:
        raise field_error("product_ids", f"is required: a purchase order has at most {MAX_LINES} products")
    if without_cost := sorted(one.product.sku for one in chosen if one.unit_cost is None):
        raise Conflict(f"These products have no cost, which an order needs: {', '.join(without_cost[:MAX_NAMED])}.")
    return sorted(chosen, key=lambda one: one.product.sku)
