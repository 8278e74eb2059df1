"""Products and their listings. Their SKUs and barcodes are kept unique by `store_manager.models.claims`."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Self

from cassandra.cqlengine import columns

from store_manager.models.base import MAX_QUANTITY, QUICK_READ_OPTIONS, StoreModel
from store_manager.models.exposure import RARELY_SET, hidden, on_create, shown, staff_name, writable
from store_manager.models.listings import Listing, ListingDirectory
from store_manager.models.product_details import Detail, ProductDetails, read_details, to_columns

if TYPE_CHECKING:
    from datetime import datetime
    from decimal import Decimal

RETIRED = "RETIRED"


class Cost(columns.Decimal):
    """What the shop pays for something. The API shows it only to roles that may see costs."""


class Product(StoreModel):
    """A product. Serves: read by id. Owned by LWT on `version`.

    A row starts as DRAFT. It becomes ACTIVE once it has the claims of its SKU and barcode, REFUSED if another product
    has one of them, and finally RETIRED. Callers see only ACTIVE products. `pending_barcode` is a new barcode that is
    not claimed yet.

    Partition size: 1 row.
    """

    __table_name__ = "products"
    __options__ = QUICK_READ_OPTIONS
    __written_by__ = "store_manager.services.catalogue.products"

    product_id = shown(columns.UUID(partition_key=True), "The product's id")
    sku = on_create(
        columns.Text(required=True),
        "Stock keeping unit: unique among the products that are not retired",
        example="MOUSE-7",
        format="code",
        minLength=1,
        maxLength=64,
    )
    barcode = writable(
        columns.Text(),
        "Its barcode, such as an EAN, a UPC or a code with letters: unique among the products that are not retired",
        example="4006381333931",
        format="barcode",
        minLength=1,
        maxLength=48,
    )
    name = writable(
        columns.Text(required=True), "The product's name", example="Gamer mouse", minLength=1, maxLength=200
    )
    price = writable(
        columns.Decimal(required=True),
        "Price of one unit, with at most as many decimal places as the store's currency has",
        example="29.99",
        minimum=0,
        maximum=1_000_000_000,
    )
    currency = shown(columns.Text(), "ISO 4217 code of the store's currency", example="CAD")
    category = writable(
        columns.Text(), "Its category in the catalogue", example="peripherals", minLength=1, maxLength=64
    )
    low_stock_at = writable(
        columns.Integer(),
        "The product's own minimum: with fewer units available, its stock is low",
        example=5,
        minimum=0,
        maximum=MAX_QUANTITY,
    )
    description = writable(columns.Text(), "Any text", example="Seven buttons", maxLength=4000)
    created_at = shown(columns.DateTime(), "When it was created, UTC")
    updated_at = shown(columns.DateTime(), "When it was last changed, UTC")
    updated_by = staff_name(columns.Text(), "Who changed it last; null if unknown")
    tax_class = writable(
        columns.Text(),
        "One of the shop's tax classes; null for the default class",
        example="standard",
        minLength=1,
        maxLength=64,
        **RARELY_SET,
    )
    pending_barcode = hidden(columns.Text())
    state = hidden(columns.Text())
    version = hidden(columns.BigInt())
    change_id = hidden(columns.UUID())
    """The write that made this version: after a lost answer, it tells whose write was applied."""
    request_digest = hidden(columns.Text())
    details_json = hidden(columns.Text())
    """The details below, as JSON. The constructor and `replace` take them like columns."""

    family, options, unit, price_per = Detail(), Detail(), Detail(), Detail()
    tracked, open_price, barcodes, scale_code = Detail(), Detail(), Detail(), Detail()
    cost, supplier, sale_price, sale_from, sale_until = Detail(), Detail(), Detail(), Detail(), Detail()
    photo_id, requested_claims = Detail(), Detail()

    def __init__(self, **values: Any) -> None:
        super().__init__(**to_columns(values, values.get("details_json")))

    def replace(self, **values: Any) -> Self:
        """Return a copy of the product with these columns and details. Nothing is written."""
        return super().replace(**to_columns(values, self.details_json))

    @property
    def details(self) -> ProductDetails | None:
        """The details, or None for a plain product."""
        return read_details(self.details_json) if self.details_json else None

    def price_at(self, at: datetime) -> Decimal:
        """Return the price at a time (naive UTC): the sale price while the sale lasts."""
        has_begun = self.sale_price is not None and (self.sale_from is None or self.sale_from <= at)
        is_reduced = has_begun and (self.sale_until is None or at < self.sale_until)
        price: Decimal = self.sale_price if is_reduced else self.price
        return price


class ProductListing(Listing):
    """All products, newest first. Serves: `GET /products`. Scope `all`.

    Partition size: 1/8 of a day's new products, one row each.
    """

    __table_name__ = "product_listing"


class ProductListingDirectory(ListingDirectory):
    """Which buckets `product_listing` has. Serves: pages of it. Scope `all`.

    Partition size: at most 8 rows for each day with new products.
    """

    __table_name__ = "product_listing_directory"


class LowStock(StoreModel):
    """Products with few available units, newest first. Serves: `GET /stocks/reports/low-stock`.

    Scope: the bound that they are below. Plain, idempotent writes. A row may be outdated, so readers read the balance
    itself.

    Partition size: 1/16 of these products, one row each.
    """

    __table_name__ = "low_stock"

    scope = columns.Text(partition_key=True)
    shard = columns.TinyInt(partition_key=True)
    position = columns.Text(primary_key=True, clustering_order="DESC")
    """The time of creation and the id of the product, as in the listing of all products."""
    key = columns.UUID()


class CategoryListing(Listing):
    """The products of one category, newest first. Serves: `GET /products?category=`.

    Scope: the identity of the category, and the category as it is written, which is where servers of the previous
    release look.

    Partition size: 1/8 of a day's new products in the category, one row each.
    """

    __table_name__ = "category_listing"


class CategoryListingDirectory(ListingDirectory):
    """Which buckets `category_listing` has. Serves: pages of it. Scope: as there.

    Partition size: at most 8 rows for each day with new products in the category.
    """

    __table_name__ = "category_listing_directory"
