"""Sales from another program. Each becomes a FULFILLED order with its own time and number, without stock or payments.

Invariant: at each location, a number has at most one order that is not VOID. The ids for a number form a fixed
sequence, and an import takes the first id that is not VOID. After a crash, recovery settles the order, which lists it
and renews the sums.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from hashlib import sha256
from typing import TYPE_CHECKING
from uuid import UUID, uuid4, uuid5

from store_manager import clocks
from store_manager.dao import orders as order_rows
from store_manager.dao.caches import StoreCache
from store_manager.errors import Contended, field_error
from store_manager.models.locations import MAIN
from store_manager.models.order_money import LinePricing, Terms
from store_manager.models.orders import Order, OrderRow, OrderStatus
from store_manager.models.products import Product
from store_manager.money import ZERO, round_amount
from store_manager.services.catalogue import packs, products
from store_manager.services.indexes import order_listings, sales_sums
from store_manager.services.indexes.sales_totals import EPOCH
from store_manager.services.orders import lifecycle, placing, settling
from store_manager.services.orders.baskets import FIRST_VERSION, Draft
from store_manager.services.requests.idempotency_keys import IdempotencyKey, derive_id
from store_manager.services.text import normalization

if TYPE_CHECKING:
    from decimal import Decimal


_changed_at: StoreCache[datetime | None] = StoreCache(lambda: None)


@dataclass(frozen=True)
class PastItem:
    """What a past sale has charged `quantity` times at a `price`. The quantity of a credit is negative."""

    sku: str
    quantity: Decimal
    price: Decimal
    name: str | None = None
    total: Decimal | None = None
    """The amount after discounts. It takes the sign of the quantity."""


@dataclass(frozen=True)
class PastSale:
    """A sale or credit note. `sold_at` is naive UTC."""

    number: str
    sold_at: datetime
    items: tuple[PastItem, ...]
    location: str | None = None
    """None if the former program named none. Such a sale counts at the main location."""

    @property
    def digest(self) -> str:
        """What tells this sale from another one with the same number."""
        items = sorted(
            f"{normalization.normalize_code(item.sku)} {item.quantity:.3f} {item.price:.4f}"
            + ("" if item.total is None else f" {item.total:.4f}")
            for item in self.items
        )
        return sha256(f"{self.sold_at} {items}{self.location or ''}".encode()).hexdigest()

    def is_stored_as(self, order: Order) -> bool:
        """Tell whether an order is this sale, perhaps from an import that did not name its location."""
        return order.head.request_digest in (self.digest, replace(self, location=None).digest)


def find(sale: PastSale) -> tuple[UUID, Order | None]:
    """Return the id for a sale, and the order that is stored under its number."""
    return find_each([sale])[0]


def find_each(sales: list[PastSale]) -> list[tuple[UUID, Order | None]]:
    """Do as `find` for each of these sales. They share their reads."""
    first_ids = [_list_first_ids(sale) for sale in sales]
    standing = _find_standing({first_id for ids in first_ids for first_id in ids})
    found = []
    for sale, (main_id, own_id) in zip(sales, first_ids, strict=True):
        _, at_main = standing[main_id]
        found.append(standing[main_id if at_main and sale.is_stored_as(at_main) else own_id])
    return found


def _list_first_ids(sale: PastSale) -> tuple[UUID, UUID]:
    """Return where the ids for a sale's number begin: at the main location, and at the sale's own."""
    number = normalization.normalize_code(sale.number)
    main_id = derive_id("history", number)
    return main_id, main_id if sale.location in (None, MAIN) else derive_id(f"history at {sale.location}", number)


def _find_standing(first_ids: set[UUID]) -> dict[UUID, tuple[UUID, Order | None]]:
    """Return for each sequence of ids the first one that is not VOID, with its order."""
    standing: dict[UUID, tuple[UUID, Order | None]] = {}
    waiting = {first_id: first_id for first_id in first_ids}
    while waiting:
        stored = order_rows.find_many(waiting.values())
        standing |= {first_id: (order_id, stored.get(order_id)) for first_id, order_id in waiting.items()}
        void_ids = {order_id for order_id, order in stored.items() if order.head.status == OrderStatus.VOID}
        waiting = {first_id: uuid5(order_id, "again") for first_id, order_id in waiting.items() if order_id in void_ids}
    # Only the read of a single order has its digest.
    return {first_id: (key, order and order_rows.find(key)) for first_id, (key, order) in standing.items()}


def find_products(sales: list[PastSale]) -> dict[str, Product]:
    """Return the product for each SKU of these sales. An unknown SKU gets a stand-in, always with the same id."""
    skus = list({item.sku for sale in sales for item in sale.items})
    return {
        sku: found[0]
        if found
        else Product(product_id=derive_id("SKU", normalization.normalize_code(sku)), sku=sku, name=sku)
        for sku, found in zip(skus, products.find_named([{"sku": sku} for sku in skus]), strict=True)
    }


def check(sale: PastSale, found: dict[str, Product]) -> None:
    """Raise `RequestInvalid` for a time or a quantity that the store can't keep."""
    if not EPOCH <= sale.sold_at <= clocks.now():
        raise field_error("sold_at", "must be between 1970 and now")
    for number, item in enumerate(sale.items):
        product = found[item.sku]
        if not item.quantity or item.quantity * product.price_per % 1:
            raise field_error(f"items[{number}].quantity", f"must come to whole {product.unit or 'pieces'}, not to 0")


def add(order_id: UUID, sale: PastSale, currency: str, found: dict[str, Product] | None = None) -> bool:
    """Store a sale under the id from `find`, once. Return False if an earlier call has stored it.

    `found` has its products by SKU, if the caller has read them. Raises as `check` and `placing.submit`.
    """
    found = found or find_products([sale])
    check(sale, found)
    pack_ids = [product.product_id for product in found.values() if product.pack_of]
    bases = packs.find_for_sale(pack_ids) if pack_ids else {}
    rows = [_build_line(order_id, n, found[item.sku], item, currency, bases) for n, item in enumerate(sale.items)]
    branch = None if sale.location == MAIN else sale.location
    order = Order(tuple(rows)).replace(
        status=OrderStatus.FULFILLED,
        order_total=sum((row.total for row in rows), ZERO),
        currency=currency,
        created_at=sale.sold_at,
        updated_at=clocks.now(),
        reached={OrderStatus.FULFILLED: sale.sold_at},
        terms=Terms(is_sale=True, imported_number=sale.number, location=branch).encode(),
        version=FIRST_VERSION,
        change_id=uuid4(),
        settled=False,
    )
    key = IdempotencyKey(order_id, sale.digest, timedelta(0))
    settling.ensure_settled(placing.submit(lambda _id, _at: Draft(order, {}), key))
    _changed_at.value = clocks.now()
    return not key.replayed


def _build_line(
    order_id: UUID, number: int, product: Product, item: PastItem, currency: str, bases: dict[UUID, Product]
) -> OrderRow:
    price_per = product.pack_units or product.price_per
    total = item.price * abs(item.quantity) if item.total is None else item.total
    return OrderRow(
        order_id=order_id,
        line=number,
        product_id=product.pack_of or product.product_id,
        sku=product.sku,
        name=item.name or product.name,
        quantity=int(item.quantity * price_per),
        unit_price=item.price,
        total=round_amount(total if item.quantity > 0 else -total, currency),
        pricing=LinePricing(
            tracked=False,
            unit=product.unit,
            price_per=price_per,
            pack_id=product.pack_of and product.product_id,
            base_label=packs.label_of_base(product, bases),
        ).encode(),
    )


def remove(order_id: UUID) -> bool:
    """Take an imported sale out of all lists and reports; return False if it was never stored.

    A second call finishes a removal that a crash has interrupted.
    """
    order = order_rows.find(order_id, serial=True)
    if order is None or not order.terms.imported_number:
        return False
    if order.head.status != OrderStatus.VOID:
        with lifecycle.changing(order, at := clocks.now()):
            removed = order_rows.change_status(order, OrderStatus.VOID, at=at, settled=True)
        if not removed:
            raise Contended("Another request has just changed this order; nothing was changed.")
    sales_sums.note_change(order.head.created_at)
    order_listings.remove(order)
    _changed_at.value = clocks.now()
    return True


def find_last_change() -> datetime | None:
    """Return when this process has last added or removed a sale (naive UTC), and so outdated the sums of its time."""
    return _changed_at.value
