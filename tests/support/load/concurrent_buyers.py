"""Many buy one product while others administer the store, and audits look on."""

from __future__ import annotations

import threading
from datetime import timedelta
from itertools import count, cycle
from typing import TYPE_CHECKING

from store_manager.maintenance.audit import runs as audit
from store_manager.maintenance.audit.findings import Finding, GracePeriod, Severity
from store_manager.services.catalogue import products
from store_manager.services.customers import users
from store_manager.services.orders import fulfilments, lifecycle, placing
from store_manager.services.orders import items as order_items
from store_manager.services.orders.baskets import Basket
from store_manager.services.orders.fulfilments import ReturnedItem
from store_manager.services.orders.payment_entries import Tender
from store_manager.services.orders.placing import Item
from store_manager.services.privacy import erasures
from store_manager.services.stock import balances
from tests.support.shop import shops

if TYPE_CHECKING:
    from collections.abc import Callable
    from uuid import UUID

LONG = timedelta(hours=1)
"""The limit at which all that is under way counts as in flight."""

PATIENCE_S = 300.0

ROUNDS_PER_AUDIT = 10
"""How much each actor may do during one audit. Without a bound, a longer audit leaves more orders for the next one to
read, and the time grows exponentially."""


class Rounds:
    """The rounds that each actor may still do."""

    def __init__(self, actors):
        self._left, self._is_over = [threading.Semaphore(0) for _ in range(actors)], False

    def grant(self, *, is_over=False):
        self._is_over = is_over
        for one in self._left:
            one.release(ROUNDS_PER_AUDIT)

    def await_next(self, actor):
        """Wait for a round; False if there are no more."""
        self._left[actor].acquire()
        return not self._is_over


def fulfil(order_id: UUID) -> None:
    lifecycle.pay(order_id, Tender())
    lifecycle.fulfil(order_id)


def pay(order_id: UUID) -> None:
    lifecycle.pay(order_id, Tender("CARD"))


def hand_over_and_take_back(order_id: UUID) -> None:
    """Hand over a unit and take it back, then hand over the rest."""
    pay(order_id)
    product_id = lifecycle.get(order_id).lines[0].product_id
    fulfilments.hand_over(order_id, [Item(product_id, 1)])
    fulfilments.return_items(order_id, [ReturnedItem(product_id, 1)])
    lifecycle.fulfil(order_id)


def change_items(order_id: UUID) -> None:
    """Keep only the last product, and take two of it."""
    order_items.change(order_id, [Item(lifecycle.get(order_id).lines[-1].product_id, 2)])


ENDS: tuple[Callable[[UUID], object], ...] = (fulfil, lifecycle.cancel, pay, hand_over_and_take_back, change_items)
"""What may become of an order."""


def audit_while_many_buy(audits: int) -> list[Finding]:
    """Return what at least so many audits find wrong, each other one of which repairs.

    The last one begins once everybody has done their work, so after each of the `ENDS`.
    """
    hot, spare = shops.new_product(1_000, category="hot"), shops.new_product(1_000)
    user, rounds, wrong = shops.new_user(), Rounds(len(ENDS) + 1), list[Finding]()
    names, done = cycle(("hot", "cold", None)), [0] * (len(ENDS) + 1)

    def buy(number: int) -> None:
        for end in cycle(ENDS[number:] + ENDS[:number]):
            if not rounds.await_next(number):
                return
            items = [Item(hot.product_id, 1 + number % 2), Item(spare.product_id, 1)]
            end(placing.place(Basket(items, shops.CURRENCY, user_id=user.user_id)).head.order_id)
            done[number] += 1

    def administer(number: int) -> None:
        while rounds.await_next(number):
            someone = shops.new_user()
            users.change(someone.user_id, {"email": f"{shops.new_key()}@example.ca"}, None)
            products.change(hot.product_id, {"category": next(names)}, None)
            products.retire(shops.new_product(3, category="short").product_id, None)
            erasures.erase(someone.user_id, None)
            balances.adjust(spare.product_id, balances.Adjustment(delta=20, reason="RECEIVED"))
            balances.adjust(hot.product_id, balances.Adjustment(delta=20, reason="RECEIVED"))
            done[number] += 1

    def watch(_: int) -> None:
        try:
            for number in count():
                if number >= audits and min(done) > 0:
                    return
                rounds.grant()
                events = audit.run(audit.plan(GracePeriod(LONG)), repair=bool(number % 2))
                wrong.extend(one for one in events if isinstance(one, Finding) and one.severity is Severity.WRONG)
        finally:
            rounds.grant(is_over=True)

    acts = [buy] * len(ENDS) + [administer, watch]
    for failed in filter(None, shops.at_once(len(acts), lambda number: acts[number](number), patience_s=PATIENCE_S)):
        raise failed
    return wrong
