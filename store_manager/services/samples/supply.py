"""Where the sample shop's goods come from and go: suppliers, an open order, two more shops, and a transfer.

Each step first looks whether it is done, so a second run changes nothing.
"""

from __future__ import annotations

from dataclasses import replace
from datetime import timedelta
from functools import partial
from typing import TYPE_CHECKING

from store_manager.dao import consignments as consignment_rows
from store_manager.dao import suppliers as supplier_rows
from store_manager.models.consignments import ConsignmentStatus
from store_manager.models.locations import MAIN
from store_manager.services.catalogue import suppliers
from store_manager.services.purchasing import purchases, transfers
from store_manager.services.purchasing.steps import Item
from store_manager.services.requests.idempotency_keys import IdempotencyKey, derive_id
from store_manager.services.shop import locations, shop
from store_manager.services.shop.values import Shop, Till
from store_manager.services.stock import balances
from store_manager.utils import parallel

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping
    from datetime import date, datetime
    from uuid import UUID

    from store_manager.models.consignments import Consignment
    from store_manager.models.products import Product

SUPPLIER = {"name": "Rivière Paper", "contact": "Anne Rivière", "email": "orders@riviere.example", "lead_days": 5}
ORDERED = {"CARD-THANKS": 40, "SKETCH-A4": 12, "PAPER-LTR": 30}

BRANCHES = {
    "laval": {"name": "Laval", "address": "45, boulevard du Modèle, Laval", "phone": "450-555-0101"},
    "quebec": {"name": "Québec", "address": "8, côte de l'Essai, Québec", "phone": "418-555-0102"},
}
TRANSFERRED = {"PENCIL-HB": 40, "STICKY": 20, "MUG": 6}
COUNTS_AT_ONCE = 4


def order_goods(found: Mapping[str, Product], currency: str) -> str:
    """Add the suppliers of the products, and send one of them a purchase order. `found` has the products by SKU."""
    supplier_id = suppliers.id_of(str(SUPPLIER["name"]))
    names = sorted({product.supplier for product in found.values() if product.supplier} | {SUPPLIER["name"]}, key=str)
    for name in names:
        if supplier_rows.find(suppliers.id_of(str(name)), serial=True) is None:
            suppliers.create(dict(SUPPLIER) if name == SUPPLIER["name"] else {"name": name})
    create = partial(purchases.create, supplier_id, MAIN, _items_of(ORDERED, found), currency)
    _send_once("purchase order", create, purchases.dispatch)
    return f"{len(names)} suppliers, and an open purchase order with {SUPPLIER['name']}"


def open_branches(
    first_counts: Mapping[str, Mapping[str, int]],
    found: Mapping[str, Product],
    counted_at: datetime,
    set_up_until: date,
) -> str:
    """Add the other shops, each with a till, its first counts by SKU, and a set-up that is over."""
    for location, details in BRANCHES.items():
        if shop.read(serial=True).find_location(location) is None:
            locations.create({"location": location, "set_up_until": set_up_until, **details})
        if shop.read().location_of_till(location) != location:
            shop.update(partial(_add_till, location))
        counts = [
            partial(_count_once, found[sku], units, location, counted_at)
            for sku, units in first_counts[location].items()
        ]
        for start in range(0, len(counts), COUNTS_AT_ONCE):
            parallel.run(*counts[start : start + COUNTS_AT_ONCE], pool="sample")
    return f"shops {' and '.join(one['name'] for one in BRANCHES.values())}, each with a till and stock"


def send_transfer(found: Mapping[str, Product], currency: str) -> str:
    """Send goods from the main shop to the first other one, and leave them in transit."""
    destination = next(iter(BRANCHES))
    create = partial(transfers.create, MAIN, destination, _items_of(TRANSFERRED, found), currency)
    _send_once("transfer", create, transfers.dispatch)
    return f"a transfer on its way to {BRANCHES[destination]['name']}"


def _add_till(location: str, before: Shop) -> Shop:
    till = Till(location, f"{BRANCHES[location]['name']} till", location)
    return replace(before, tills=(*before.tills, till))


def _count_once(product: Product, units: int, location: str, counted_at: datetime) -> None:
    if balances.find(product.product_id, location) is None:
        balances.count(product.product_id, units, None, location=location, counted_at=counted_at)


def _items_of(units: Mapping[str, int], found: Mapping[str, Product]) -> list[Item]:
    return [Item(found[sku].product_id, quantity) for sku, quantity in units.items()]


def _send_once(name: str, create: Callable[..., Consignment], dispatch: Callable[[UUID], Consignment]) -> None:
    key = IdempotencyKey(derive_id("sample", name), "sample", timedelta(0))
    document = consignment_rows.find(key.resource_id, serial=True) or create(key=key)
    if document.head.status == ConsignmentStatus.DRAFT:
        dispatch(key.resource_id)
