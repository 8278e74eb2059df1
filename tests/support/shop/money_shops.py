"""A shop for sales that are interrupted or repeated."""

from datetime import timedelta
from decimal import Decimal
from uuid import uuid4

from store_manager.services.money import gift_cards, shifts
from store_manager.services.orders import sales
from store_manager.services.orders.baskets import Basket, CardLoad, Item
from store_manager.services.orders.payment_entries import Tender
from store_manager.services.requests.idempotency_keys import IdempotencyKey
from tests.support.shop import shops
from tests.support.shop.ledgers import balance

TOTAL = Decimal("11.92")

CASH = Tender(tendered=Decimal(50))


def new_key():
    return IdempotencyKey(uuid4(), "digest", lease=timedelta(0))


class Shop:
    """A till in Quebec, 1,000 units at 10.37, and a gift card of 1,000.00."""

    def __init__(self, till):
        self.till = till
        shifts.current(till)  # opens the first shift; that write would race with a sale's and move the crash point
        self.product_id = shops.new_product(1000, price=Decimal(shops.AWKWARD_PRICE)).product_id
        self.basket = Basket([Item(self.product_id, 1)], "CAD")
        _, self.code = gift_cards.issue()
        sales.sell(Basket([], "CAD", gift_cards=[CardLoad(self.code, Decimal(1000))]), [Tender("CARD")])

    def state(self):
        """Return the units that left, those reserved, the money off the card, the cash, and the last receipt number."""
        (on_hand, reserved), shift = balance(self.product_id), shifts.current(self.till)
        spent = 1000 - gift_cards.get_by_code(self.code).balance
        return 1000 - on_hand, reserved, spent, shifts.expected_cash(shift), shift.last_number
