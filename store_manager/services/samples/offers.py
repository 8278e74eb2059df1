"""What the till of the sample shop offers: promotions, points, saved discounts and favourites."""

from __future__ import annotations

from datetime import timedelta
from decimal import Decimal
from functools import partial
from typing import TYPE_CHECKING, Any

from store_manager.models.shop import EACH, GROUP, TIERS, LoyaltyRule
from store_manager.money import round_amount
from store_manager.services.customers import users
from store_manager.services.requests.idempotency_keys import IdempotencyKey, derive_id
from store_manager.services.shop import promotions, shop

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping
    from datetime import datetime
    from uuid import UUID

    from store_manager.models.products import Product

TRADE = "Trade"
FAVOURITES = (
    *("COFFEE-BULK", "CHOCOLATE", "NOTE-A5-LINED", "PEN-FOUNTAIN"),
    *("TEA-EARL", "HONEY", "GEL-BLUE", "PENCIL-SET"),
    *("MUG", "CANDLE", "CARD-BDAY", "POSTCARD"),
    *("TEE-NAVY-M", "TOTE", "BOOK-FOX", "WRAP"),
    *("SYRUP", "FUDGE", "STICKY", "PLANNER"),
)


def switch_on(found: Mapping[str, Product], currency: str, since: datetime) -> str:
    """Add the offers; a second call adds none again. `found` has the sample's products by SKU.

    A promotion names its products by id and never by category, so it leaves out those that an owner adds.
    """
    goods = partial(_list_goods, found)

    def amount(text: str) -> Decimal:
        return round_amount(Decimal(text), currency)

    free_third = {"kind": GROUP, "percent": Decimal(100), "discounted": 1}
    tea_and_honey = [{"count": 1, "products": goods(sku)} for sku in ("TEA-EARL", "HONEY")]
    offers: dict[str, dict[str, Any]] = {
        "Gel pens, 3 for 2": free_third | {"parts": [{"count": 3, "products": goods("GEL-")}]},
        "Tea and honey": {"kind": GROUP, "price": amount("16"), "parts": tea_and_honey},
        "Book club": {"kind": EACH, "percent": Decimal(10), "products": goods("BOOK-"), "code": "READ10"},
    }
    _create_all(offers, since)
    discounts = [
        {"name": "Student", "percent": Decimal(10)},
        {"name": "Staff", "percent": Decimal(20)},
        {"name": "Damaged", "amount": amount("2")},
    ]
    favourites = [found[sku].product_id for sku in FAVOURITES]
    shop.change(
        {"loyalty": LoyaltyRule(points=2, per=amount("1")), "saved_discounts": discounts, "favourites": favourites}
    )
    return f"{len(offers)} promotions (one with the code READ10), loyalty points, saved discounts and favourites"


def add_tiers(found: Mapping[str, Product], trade_customers: Iterable[UUID], now: datetime) -> str:
    """Add a group's price and a quantity discount. They start now, so the sample's past sales have neither."""
    for user_id in trade_customers:
        users.change(user_id, {"customer_group": TRADE}, None)
    offers: dict[str, dict[str, Any]] = {
        "Trade price": {
            "products": _list_goods(found, "NOTE-", "PEN", "GEL-"),
            "customer_groups": [TRADE],
            "steps": [{"pieces": 1, "percent": Decimal(10)}],
        },
        "Cards by the dozen": {
            "products": _list_goods(found, "CARD-", "POSTCARD"),
            "steps": [{"pieces": 6, "percent": Decimal(10)}, {"pieces": 12, "percent": Decimal(20)}],
        },
    }
    _create_all({name: values | {"kind": TIERS} for name, values in offers.items()}, now)
    return f"the customer group {TRADE} with its price, and a quantity discount"


def _list_goods(found: Mapping[str, Product], *starts: str) -> list[UUID]:
    return [product.product_id for sku, product in found.items() if sku.startswith(starts)]


def _create_all(offers: Mapping[str, dict[str, Any]], since: datetime) -> None:
    for name, values in offers.items():
        key = IdempotencyKey(derive_id("sample", name), "sample", timedelta(0))
        promotions.create(values | {"name": name, "starts_at": since}, key)
