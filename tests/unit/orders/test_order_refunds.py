"""Random sales are paid in parts and refunded in any sequence, in memory. The audit accepts them and finds bugs."""

import random
from collections import Counter
from dataclasses import replace
from decimal import Decimal
from uuid import UUID

import pytest

from store_manager import clocks
from store_manager.dao import conditional
from store_manager.dao import orders as order_rows
from store_manager.maintenance.audit.order_money import find_wrong_money
from store_manager.models.handovers import Handover, HandoverKind
from store_manager.models.order_money import Discount, sum_taxes
from store_manager.models.products import Product
from store_manager.services.money import pricing
from store_manager.services.orders import baskets, payment_entries, refunds, sales
from store_manager.services.orders.baskets import Basket, Item
from store_manager.services.orders.payment_entries import Tender
from store_manager.services.shop import presets, shop
from store_manager.services.shop.values import Shop

CENT = Decimal("0.01")


@pytest.fixture(autouse=True, params=[False, True], ids=["taxes on top", "taxes included"])
def _quebec(request, monkeypatch):
    settings = Shop.from_json(presets.expand({"preset": "quebec", "prices_include_tax": request.param}, "CAD"))
    monkeypatch.setattr(shop, "current", lambda **_: settings)
    monkeypatch.setattr(conditional, "apply", lambda *_: True)


def sell(dice):
    prices = {UUID(int=key): CENT * dice.randint(0, dice.choice([3, 5000])) for key in (1, 2, 3)}
    found = {key: Product(product_id=key, price=price, state="ACTIVE") for key, price in prices.items()}
    items = [Item(dice.choice(list(found)), dice.randint(1, 5)) for _ in range(dice.randint(1, 4))]
    discounts = [Discount("Sale", Decimal(dice.randint(0, 95)), line=dice.choice([None, 0]))]
    stamp = payment_entries.make_stamp(clocks.now(), None)
    order = baskets.build_order(Basket(items, "CAD", discounts=discounts), UUID(int=9), stamp.at, found, None)
    part = CENT * int(dice.random() * int(order.due / CENT))
    tenders = [*([Tender("CARD", amount=part)] if part else []), Tender(tendered=Decimal(2000))]
    payments = sales.plan_payments(order, tenders, stamp)
    order = payment_entries.as_sale(order, payments)
    return order_rows.complete_sale(order, payments, order.terms, at=stamp.at)


def take_back(order, items, refund=None):
    stamp, number = payment_entries.make_stamp(clocks.now(), None), len(order.handovers) + 1
    moved = tuple(refunds.for_return(order, items, refund))
    handover = Handover(number, HandoverKind.RETURNED, order.head.version + 1, stamp.at, None, moved)
    planned = payment_entries.plan_refunds(order, pricing.Refund(handover.refund, handover.taxes), (), stamp, number)
    return order_rows.add_handover(order, handover, planned)


def sell_and_take_back(seed):
    dice = random.Random(seed)
    order = sell(dice)
    left = Counter(order.demand)
    while left := +left:
        if dice.random() < 0.2 and (cents := int((order.paid - order.paid_back) / CENT)):
            order = take_back(order, [], CENT * dice.randint(1, cents))
        product_id = dice.choice(list(left))
        units = dice.randint(1, left[product_id])
        order = take_back(order, [refunds.ReturnedItem(product_id, units)])
        left[product_id] -= units
    return order


@pytest.mark.slow
def test_any_sequence_of_refunds_ends_at_what_was_paid_by_each_method_and_for_each_tax():
    for seed in range(150):
        order = sell_and_take_back(seed)
        assert order.paid_back == order.paid == order.head.order_total, seed
        assert +Counter(sum_taxes(entry.taxes for entry in order.entries)) == +Counter(order.taxes), seed
        for method in ("CARD", "CASH"):
            assert sum(entry.collected for entry in order.entries if entry.method == method) == 0, seed
        assert all(entry.collected % (5 * CENT) == 0 for entry in order.entries if entry.method == "CASH"), seed
        assert list(find_wrong_money(order)) == [], seed


def each(**changes):
    return lambda found: [replace(one, **{name: change(one) for name, change in changes.items()}) for one in found]


@pytest.mark.parametrize(
    ("module", "name", "spoil", "message"),
    [
        (baskets, "price", lambda order: order.replace(order_total=order.due + CENT), "its lines add up to"),
        (baskets, "_to_price", lambda line: replace(line, discountable=False), "don't follow from"),
        (sales, "plan_payments", each(amount=lambda one: 2 * one.amount), "its payments add up to"),
        (sales, "plan_payments", each(rounding=lambda _: Decimal(5000)), "was tendered"),
        (payment_entries, "plan_refunds", lambda planned: planned[:-1], "its refunds add up to"),
        (payment_entries, "plan_refunds", each(payment=lambda _: 1), "of it was paid back"),
        (payment_entries, "plan_refunds", each(taxes=lambda _: {}), "have different taxes"),
        (refunds, "for_units", each(taxes=lambda _: {}), "not exactly its taxes"),
        (refunds, "for_units", each(refund=lambda one: one.refund + CENT), "than it cost"),
    ],
)
def test_the_audit_finds_a_planted_bug(monkeypatch, module, name, spoil, message):
    right = getattr(module, name)
    with monkeypatch.context() as planted:
        planted.setattr(module, name, lambda *args: spoil(right(*args)))
        order = sell(random.Random(5))
        order = take_back(order, [refunds.ReturnedItem(*units) for units in order.demand.items()])
    assert message in "; ".join(find_wrong_money(order))
