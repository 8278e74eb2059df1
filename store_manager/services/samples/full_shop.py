"""A whole sample shop: taxes, a till, some 60 products, customers, offers, four weeks of sales, a purchase order.

Each step first looks whether it is done, and each sale has a fixed id. So a second run changes nothing, also on another
day, and it finishes a run that was interrupted.
"""

from __future__ import annotations

from collections import Counter
from datetime import timedelta
from decimal import Decimal
from functools import partial
from random import Random
from typing import TYPE_CHECKING, NamedTuple

from store_manager import clocks
from store_manager.dao import orders as order_rows
from store_manager.dao import scans as scanned_rows
from store_manager.errors import Conflict
from store_manager.models.locations import MAIN
from store_manager.models.orders import OrderStatus
from store_manager.money import round_amount
from store_manager.services.access import callers
from store_manager.services.catalogue import products
from store_manager.services.catalogue.sample_products import PRODUCTS, is_untouched
from store_manager.services.customers import users
from store_manager.services.money import accounts
from store_manager.services.orders import promotion_lines, sales
from store_manager.services.orders.baskets import Basket, Item
from store_manager.services.orders.offline import OfflineSale
from store_manager.services.orders.payment_entries import Tender
from store_manager.services.requests.idempotency_keys import IdempotencyKey, derive_id
from store_manager.services.samples import first_start, offers, supply
from store_manager.services.samples.catalogue import CUSTOMERS, PACK, PACK_BASE, Article, list_articles
from store_manager.services.shop import locations, presets, shop
from store_manager.utils import parallel

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator
    from datetime import datetime, tzinfo
    from uuid import UUID

    from store_manager.models.products import Product

TRADE_LIMIT = Decimal(500)
TRADE_ADDRESS = {"street": "45, avenue des Érables", "postcode": "H0H 0H0", "city": "Montréal", "country": "CA"}
DAYS = 28
"""An offline sale, by which the sample books its past, may be at most 30 days old."""

SETTINGS = {
    "preset": "quebec",
    "language": "en",
    "name": "Paper & Bean",
    "street": "120, rue de l'Exemple",
    "postcode": "H0H 0H0",
    "city": "Montréal",
    "province": "QC",
    "country": "CA",
    "tax_number": "123456789 RT0001",
    "phone": "514-555-0100",
    "receipt_footer": "Thank you! Merci !",
    "tills": [{"till": "front", "name": "Front till"}],
}

OPENS_AT, OPEN_FOR = timedelta(hours=9), timedelta(hours=9)
BUSYNESS = (2, 3, 4, 7, 5, 3, 4, 6, 4)
"""How busy each opening hour is, compared with the others."""
MIN_OPEN_FOR = timedelta(hours=4)
"""Early in the morning, today's sales reach back before the opening hours."""
SALES_ON = {0: 21, 7: 18}
"""By days ago. The back office's home compares these two days hour by hour."""
CLERKS = ("Camille", "Camille", "Noah", "Noah", "Priya")
"""Who sells, as often as they are named here."""
ON_OFFER = ({"GEL-BLACK": 2, "GEL-BLUE": 1}, {"TEA-EARL": 1, "HONEY": 1})
"""Baskets that a promotion applies to."""
FIRST_PRODUCTS = {"MOUSE-1": "13.50", "KEYS-FR": "72.00", "SCREEN-27": "255.00", "CABLE-C": "3.20", "LAMP-1": "24.00"}
"""The costs of the products of a first start."""
AT_ONCE = 4


class PlannedSale(NamedTuple):
    """A sale of the sample. `progress` is the part of the opening hours that has passed; `units` is by SKU."""

    number: int
    days_ago: int
    progress: float
    units: dict[str, int]
    method: str
    customer: int | None
    clerk: str
    location: str = MAIN


def load(currency: str, timezone: tzinfo, *, is_chain: bool = False) -> Iterator[str]:
    """Create the sample shop, and yield a line after each step. A chain has two more shops.

    Raises `Conflict` in a store that has its own data.
    """
    yield _set_up_shop(currency)
    opened_at = clocks.now() - timedelta(days=DAYS + 1)  # the stock is counted before the first sale
    opening_day = clocks.day_of(opened_at, timezone)
    _prepare_electronics(currency)
    yield from first_start.load(currency, opened_at)
    articles = list_articles()
    planned = plan_sales(articles)
    sold = sum((Counter(sale.units) for sale in planned), Counter[str]())
    found: dict[str, Product] = {}
    for start in range(0, len(articles), AT_ONCE):
        loads = (partial(_load_article, one, sold, currency, opened_at) for one in articles[start : start + AT_ONCE])
        found |= {product.sku: product for product in parallel.run(*loads, pool="sample")}
    pack = Article(PACK | {"pack_of": found[PACK_BASE].product_id}, None)
    found[PACK["sku"]] = _load_article(pack, sold, currency, opened_at)
    yield f"catalogue of {len(found) + len(PRODUCTS)} products"
    customers = [first_start.load_user(values)[0].user_id for values in CUSTOMERS]
    yield f"{len(customers) + 1} customers"
    now = clocks.now()
    # Points would also apply to an owner's products. After the first sale, what the owner switches off stays off.
    if not _has_own_data(found):
        locations.change(MAIN, {"set_up_until": opening_day}, timezone)  # later counts show losses
        yield offers.switch_on(found, currency, opened_at)
        accounts.set_terms(customers[-1], TRADE_LIMIT)
        users.change(customers[-1], dict(TRADE_ADDRESS), None)
        yield f"an account for {CUSTOMERS[-1]['name']}"
        yield offers.add_tiers(found, (customers[3], customers[-1]), now)
    if is_chain:
        at_branches = plan_branch_sales(planned)
        yield supply.open_branches(_plan_branch_stocks(articles, at_branches), found, opened_at, opening_day)
        yield supply.send_transfer(found, currency)
        planned += at_branches
    yield supply.order_goods(found, currency)
    if order_rows.find(derive_id("sample", "0")):
        # A sample that version 1.0.0 has stored has other sales, and its stock was counted for those.
        planned = [sale for sale in planned if sale.location != MAIN]
    book, booked = partial(_book, found, customers, currency, timezone), 0
    for start in range(0, len(planned), AT_ONCE):
        bookings = (partial(book, sale, now) for sale in planned[start : start + AT_ONCE])
        booked += sum(parallel.run(*bookings, pool="sample"))
    yield f"{len(planned)} sales of the last {DAYS} days" if booked else "sample sales: exist already"


def plan_sales(articles: list[Article]) -> list[PlannedSale]:
    """Return the same sales at every call, oldest first. Cheap products sell more often."""
    random, planned = Random(1), list[PlannedSale]()  # noqa: S311 - sample data
    on_offer = [one.values for one in articles if not one.values.get("open_price")]
    weights = [1 / float(values["price"] + 10) for values in on_offer]
    for days_ago in range(DAYS, -1, -1):
        hours = random.sample(range(len(BUSYNESS)), SALES_ON.get(days_ago) or random.randint(7, 13), counts=BUSYNESS)
        for progress in sorted((hour + random.random()) / len(BUSYNESS) for hour in hours):
            units = {
                values["sku"]: 250 * random.randint(1, 3) if "unit" in values else random.choice((1, 1, 1, 2, 3))
                for values in random.choices(on_offer, weights, k=random.randint(1, 4))
            }
            units |= random.choice(ON_OFFER) if random.randrange(8) == 0 else {}
            customer = random.randrange(len(CUSTOMERS)) if random.randrange(4) == 0 else None
            method, clerk = random.choice(("CARD", "CARD", "CASH")), random.choice(CLERKS)
            planned.append(PlannedSale(len(planned), days_ago, progress, units, method, customer, clerk))
    return planned


def plan_branch_sales(at_main: list[PlannedSale]) -> list[PlannedSale]:
    """Return the sales of the other shops. Each repeats a different share of those of the main one."""
    repeated = [
        sale._replace(location=location)
        for index, location in enumerate(supply.BRANCHES)
        for sale in at_main[::-1][index :: 4 + 2 * index]
    ]
    return [sale._replace(number=len(at_main) + index) for index, sale in enumerate(repeated)]


def _plan_branch_stocks(articles: list[Article], planned: list[PlannedSale]) -> dict[str, dict[str, int]]:
    """Return the first counts by location and SKU. After its sales, a shop has a part of the main one's stock."""
    counts = {}
    for index, location in enumerate(supply.BRANCHES):
        sold = sum((Counter(sale.units) for sale in planned if sale.location == location), Counter[str]())
        left = {str(values["sku"]): stock for values, stock in articles if stock is not None}
        counts[location] = {sku: stock // (2 + index) + 8 + sold[sku] for sku, stock in left.items()}
    return counts


def _set_up_shop(currency: str) -> str:
    """Store the settings. As the store's first version, they also mark it as the sample shop."""
    is_set_up = shop.read(serial=True).version > 0
    if shop.at_version(1).name != SETTINGS["name"] if is_set_up else _has_own_data():
        raise Conflict(
            "This store has its own settings, products or orders, and sample sales can't be removed from its accounts. "
            "Load the full sample into an empty store."
        )
    if is_set_up:
        return f"shop {SETTINGS['name']}: exists already"
    shop.change(presets.expand(SETTINGS | ({} if currency == "CAD" else {"cash_step": None}), currency), 0)
    return f"shop {SETTINGS['name']}, with the taxes of Quebec and one till"


def _prepare_electronics(currency: str) -> None:
    """Create the products of a first start. Give each untouched one a category and a cost, as the others have.

    Units that a first start has counted keep their date, and get this cost.
    """
    for values, _ in PRODUCTS:
        product, _ = first_start.load_product(values, None, currency)
        if not is_untouched(product):
            continue
        cost = round_amount(Decimal(FIRST_PRODUCTS[product.sku]), currency)
        products.change(product.product_id, {"category": "Electronics", "cost": cost}, product.version)


def _has_own_data(sample_skus: Iterable[str] = ()) -> bool:
    """Tell whether the store has an order, or a product that is no sample."""
    skus = {*FIRST_PRODUCTS, *sample_skus}
    own_products = (one for page in scanned_rows.scan_products() for one in page.items if one.sku not in skus)
    return any(map(products.is_on_sale, own_products)) or any(page.items for page in scanned_rows.scan_orders())


def _load_article(article: Article, sold: Counter[str], currency: str, counted_at: datetime) -> Product:
    values = {
        name: round_amount(value, currency) if isinstance(value, Decimal) else value
        for name, value in article.values.items()
    }
    first_count = None if article.stock is None else article.stock + sold[str(values["sku"])]
    return first_start.load_product(values, first_count, currency, counted_at)[0]


def _book(
    found: dict[str, Product], customers: list[UUID], currency: str, timezone: tzinfo, sale: PlannedSale, now: datetime
) -> bool:
    """Book a sale on its day; return False if an earlier run has done so."""
    key = IdempotencyKey(derive_id("sample", f"sale {sale.number}"), "sample", timedelta(0))
    first = order_rows.find(key.resource_id)
    if first and first.head.status == OrderStatus.FULFILLED and first.head.settled:
        return False
    items = [Item(found[sku].product_id, units, unit=found[sku].unit) for sku, units in sale.units.items()]
    user_id = None if sale.customer is None else customers[sale.customer]
    basket = Basket(items, currency, timezone, user_id, promotions=promotion_lines.Asked())
    sold_at = _time_of(sale, now, timezone)
    location = None if sale.location == MAIN else sale.location
    with callers.as_service():  # restores the caller afterwards
        callers.set_caller(callers.SERVICE._replace(name=sale.clerk))
        sales.book_offline(
            OfflineSale(basket, [Tender(sale.method)], sold_at, may_discount=True, location=location), key
        )
    return True


def _time_of(sale: PlannedSale, now: datetime, timezone: tzinfo) -> datetime:
    """Return a time in the opening hours of the sale's day. Today, and a week ago, it is before the present hour."""
    midnight, _ = clocks.bounds_of_day(clocks.day_of(now, timezone) - timedelta(days=sale.days_ago), timezone)
    end = midnight + OPENS_AT + OPEN_FOR
    if sale.days_ago in SALES_ON:
        end = max(midnight, min(end, now - timedelta(days=sale.days_ago)))
    start = max(midnight, min(midnight + OPENS_AT, end - MIN_OPEN_FOR))
    return (start + (end - start) * sale.progress).replace(microsecond=0)
