"""Items to sell, and short ways to read stocks, cards and responses, for tests of money."""

import re
from decimal import Decimal
from uuid import UUID

from store_manager.services.access import callers
from store_manager.services.money import gift_cards
from tests.support.shop import shops
from tests.support.shop.ledgers import balance

CARD = {"method": "CARD"}


def new_item(price=shops.AWKWARD_PRICE, quantity=1, on_hand=50, **values):
    """Return a line of a new product. A test that works amounts out by hand names the price."""
    product = shops.new_product(on_hand, price=Decimal(price), **values)
    return {"product_id": str(product.product_id), "quantity": quantity}


def one(item, **more):
    return {"product_id": item["product_id"], "quantity": 1, **more}


def stock_of(item):
    """Return the units on hand and the reserved ones."""
    return balance(UUID(item["product_id"]))


def balance_of(code):
    return gift_cards.get_by_code(code).balance


def taxes_of(thing):
    return {tax["code"]: tax["amount"] for tax in thing["taxes"]}


def amounts_in(text):
    """Return the numbers with a decimal point in a response, but not the seconds of its times."""
    return {Decimal(number) for number in re.findall(r"(?<![\d:])\d+\.\d+", text)}


def pick(thing, names):
    return tuple(thing[name] for name in names.split())


def as_clerk(monkeypatch):
    """Let a clerk make the next requests. A real key would lock the other tests out of the shared keyspace."""
    monkeypatch.setattr(callers, "caller", lambda: callers.Caller("Marie", "clerk", UUID(int=1)))
