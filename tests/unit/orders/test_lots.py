"""Orders with offers are cancelled and returned in any sequence, in memory."""

import random
from collections import Counter
from dataclasses import replace
from decimal import Decimal
from uuid import UUID

import pytest

from store_manager import clocks
from store_manager.dao import conditional
from store_manager.dao import orders as order_rows
from store_manager.dao import products as product_rows
from store_manager.maintenance.audit.order_money import find_wrong_money
from store_manager.models.handovers import HandoverItem, HandoverKind
from store_manager.models.order_money import Discount, sum_taxes
from store_manager.models.orders import OrderStatus
from store_manager.models.products import Product
from store_manager.models.shop import Promotion, PromotionPart, PromotionStep
from store_manager.services.indexes.sales_totals import Dimension, to_money, total_order
from store_manager.services.orders import baskets, cancellations, fulfilments, payment_entries, refunds, repricing
from store_manager.services.orders.promotion_lines import Asked
from store_manager.services.shop import presets, shop
from store_manager.services.shop.values import Shop
from store_manager.services.system import upgrades

A, B, C = (UUID(int=key) for key in (1, 2, 3))
CENT = Decimal("0.01")


def group(*parts, **values):
    return {"kind": "group", "parts": [PromotionPart(count=count, products=goods) for count, *goods in parts], **values}


KIT = group((2, A), (1, B), price=Decimal(30), barcode="4000000000013")
THREE_FOR_TWO = group((3, A), percent=Decimal(100), discounted=1)
ANY_THREE = group((3, A, B, C), percent=Decimal(100), discounted=1)
THREE_FOR_25 = group((3, A), price=Decimal(25))
THREE_FOR_15 = group((3, A), price=Decimal(15))
CASE = {"kind": "tiers", "products": [B, C], "steps": [PromotionStep(pieces=4, percent=Decimal(20))]}
STEPS = [PromotionStep(pieces=6, percent=Decimal(10)), PromotionStep(pieces=12, percent=Decimal(25))]
TWO_STEPS = {"kind": "tiers", "products": [A], "steps": STEPS}
SPEND = {"kind": "spend", "minimum": Decimal(90), "amount": Decimal("7.77")}


@pytest.fixture
def paid_order(monkeypatch):
    """Give the function that makes a paid order of A (10.00), B (20.00) and C (3.33) in a shop of these offers."""
    prices = {A: "10.00", B: "20.00", C: "3.33"}
    found = {key: Product(product_id=key, price=Decimal(price), state="ACTIVE") for key, price in prices.items()}
    monkeypatch.setattr(conditional, "apply", lambda *_: True)
    monkeypatch.setattr(product_rows, "find_many", lambda _: found)
    monkeypatch.setattr(upgrades, "is_finished", lambda: True)

    def place(offers, quantities, settings=None, discounts=()):
        promotions = tuple(
            Promotion(promotion_id=UUID(int=100 + number), name="Deal", **offer) for number, offer in enumerate(offers)
        )
        own = replace(settings or Shop(), promotions=promotions)
        monkeypatch.setattr(shop, "current", lambda **_: own)
        monkeypatch.setattr(shop, "at_version", lambda _: own)
        items = [baskets.Item(key, quantity) for key, quantity in quantities.items()]
        basket = baskets.Basket(items, "CAD", discounts=discounts, promotions=Asked())
        order = baskets.build_order(basket, UUID(int=9), clocks.now(), found, None).replace(status="CONFIRMED")
        stamp = fulfilments.make_stamp(None, None)
        payments = payment_entries.plan_payments(order, [payment_entries.Tender("CARD")], stamp, None)
        return order_rows.change_status(order, OrderStatus.PAID, at=stamp.at, settled=False, entries=payments)

    return place


def book(order, kind, items, repriced=None):
    handover, entries = fulfilments.plan_handover(order, kind, items, fulfilments.make_stamp(None, None))
    return order_rows.add_handover(order, handover, entries, repriced=repriced)


def name(quantities):
    return [refunds.ReturnedItem(key, quantity) for key, quantity in quantities.items()]


def cancel(order, quantities, *, undeliverable=False):
    chosen = refunds.choose(order, name(quantities), HandoverKind.GIVEN_UP)
    planned = cancellations.plan(order, chosen, undeliverable=undeliverable)
    return book(order, HandoverKind.GIVEN_UP, planned.items, planned.repriced)


def hand_over(order):
    kept = refunds.count_kept(order).items()
    items = [HandoverItem(line, order.lines[line].product_id, units) for line, units in kept]
    return book(order, HandoverKind.HANDED_OVER, items)


def take_back(order, quantities, refund=None):
    return book(order, HandoverKind.RETURNED, refunds.for_return(order, name(quantities), refund))


@pytest.mark.parametrize(
    ("offer", "sold", "returned", "refund"),
    [
        (KIT, {A: 7, B: 1}, {A: 2, B: 1}, "30.00"),
        (KIT, {A: 7, B: 1}, {A: 1}, "10.00"),
        (KIT, {A: 7, B: 1}, {B: 1}, "15.00"),
        (KIT, {A: 7, B: 1}, {A: 6}, "57.50"),
        (KIT, {A: 5, B: 3}, {A: 3, B: 1}, "40.00"),  # one of two kits, and the loose A
        (THREE_FOR_TWO, {A: 4}, {A: 1}, "10.00"),
        (THREE_FOR_TWO, {A: 4}, {A: 2}, "16.67"),
        (THREE_FOR_TWO, {A: 4}, {A: 3}, "20.00"),
        (THREE_FOR_25, {A: 8}, {A: 4}, "35.00"),
        (THREE_FOR_15, {A: 5}, {A: 3}, "25.00"),  # as a group they would refund less than two loose ones
    ],
)
def test_units_refund_what_they_cost_at_once_and_one_by_one_in_either_order(paid_order, offer, sold, returned, refund):
    sale = hand_over(paid_order([offer], sold))
    assert take_back(sale, returned).paid_back == Decimal(refund)
    pieces = list(Counter(returned).elements())
    for sequence in (pieces, pieces[::-1]):
        order = sale
        for key in sequence:
            order = take_back(order, {key: 1})
        assert order.paid_back == Decimal(refund)


@pytest.mark.parametrize("kits", [2, 3, 4])
@pytest.mark.parametrize("loose", [0, 1])
def test_each_whole_kit_refunds_exactly_its_price(paid_order, kits, loose):
    for price in (Decimal(22) + CENT * cents for cents in range(6)):
        order = hand_over(paid_order([group((1, A), (1, B), price=price)], {A: kits + loose, B: kits}))
        if loose:
            order = take_back(order, {A: 1})
        for _ in range(kits):
            order = take_back(order, {A: 1, B: 1})
        assert [one.refund for one in order.returns] == [10] * loose + [price] * kits
        assert list(find_wrong_money(order)) == []


def test_a_smaller_refund_is_final_and_one_without_units_lowers_the_later_ones(paid_order):
    sale = hand_over(paid_order([THREE_FOR_TWO], {A: 4}))
    assert take_back(take_back(sale, {A: 1}, Decimal(4)), {A: 3}).paid_back == 4 + 20
    assert take_back(take_back(sale, {}, Decimal(4)), {A: 1}).paid_back == 4 + 9


def test_what_was_kept_on_a_cancelled_line_comes_back_with_the_goods_that_lost_their_saving(paid_order):
    order = cancel(paid_order([CASE], {A: 1, B: 3, C: 1}), {C: 1})
    order = cancel(order, {B: 1})
    assert order.paid - order.paid_back == 10 + 2 * 20
    order = take_back(hand_over(order), {A: 1})
    assert order.returns[-1].refund == 10
    assert [(item.line, item.quantity) for item in take_back(order, {B: 2}).returns[-1].items] == [(1, 2), (2, 0)]


def list_costs(order):
    """Return what the sums of sales count as the cost of each promotion."""
    totals = total_order(order, order.head.created_at)[Dimension.PROMOTION]
    return [f"{to_money(totals[key].saving):.2f}" for key in sorted(totals)]


@pytest.mark.parametrize("prices_include_tax", [False, True])
@pytest.mark.parametrize(
    "discounts", [(), [Discount("Dent", percent=Decimal(10))], [Discount("Dent", amount=Decimal(3))]]
)
@pytest.mark.parametrize(
    ("offer", "sold", "cancelled", "cost"),
    [
        (THREE_FOR_TWO, {A: 3}, {A: 1}, "0.00"),
        (THREE_FOR_TWO, {A: 6}, {A: 2}, "10.00"),
        (THREE_FOR_TWO, {A: 4}, {A: 1}, "10.00"),
        (TWO_STEPS, {A: 12}, {A: 6}, "6.00"),
        (CASE, {B: 4}, {B: 1}, "0.00"),
        (SPEND, {A: 5, B: 3}, {A: 1}, "7.06"),  # the rest loses nothing, and the refund was 0.71 below the price
        (KIT, {A: 4, B: 2}, {B: 1}, "10.00"),
    ],
)
def test_a_promotion_costs_what_the_rest_of_a_cancellation_saves(
    paid_order, offer, sold, cancelled, cost, discounts, prices_include_tax
):
    settings = Shop.from_json(presets.expand({"preset": "quebec", "prices_include_tax": prices_include_tax}, "CAD"))
    order = cancel(paid_order([offer], sold, settings, discounts), cancelled)
    assert list_costs(order) == [cost]


def test_a_promotion_costs_what_the_shop_has_waived_or_could_not_collect(paid_order):
    order = paid_order([TWO_STEPS], {A: 12})
    assert list_costs(cancel(order, {A: 6}, undeliverable=True)) == ["15.00"]
    assert list_costs(cancel(order, {A: 1})) == ["20.00"]  # 11 units for the 90.00 that were paid


def test_returned_units_take_the_saving_of_their_lot_along(paid_order):
    sale = hand_over(paid_order([KIT], {A: 7, B: 1}))
    assert list_costs(take_back(sale, {A: 5})) == ["10.00"]
    assert list_costs(take_back(sale, {A: 2, B: 1})) == ["0.00"]
    rest = hand_over(cancel(paid_order([TWO_STEPS], {A: 12}), {A: 6}))
    assert list_costs(take_back(rest, {A: 2})) == ["4.00"]


def test_units_of_one_price_take_equal_shares_along_as_in_the_sums_of_earlier_versions(paid_order):
    sale = hand_over(paid_order([THREE_FOR_TWO], {A: 3}))
    assert list_costs(take_back(sale, {A: 1})) == ["6.67"]


def draw_some(dice, left):
    keys = dice.sample(list(left), dice.randint(1, len(left)))
    return Counter({key: dice.randint(1, min(left[key], dice.choice([1, 9]))) for key in keys})


@pytest.mark.slow
@pytest.mark.parametrize("prices_include_tax", [False, True])
def test_any_steps_leave_the_rest_at_its_own_price_and_end_at_all_that_was_paid(paid_order, prices_include_tax):
    settings = Shop.from_json(presets.expand({"preset": "quebec", "prices_include_tax": prices_include_tax}, "CAD"))
    dearer_rests = 0
    for seed in range(200):
        dice = random.Random(seed)
        offers = dice.sample([KIT, THREE_FOR_TWO, ANY_THREE, THREE_FOR_15, CASE, SPEND], dice.randint(1, 3))
        left = Counter({key: dice.randint(1, 7) for key in dice.sample([A, B, C], dice.randint(1, 3))})
        order = paid_order(offers, left, settings, dice.choice([(), [Discount("Dent", Decimal(7))]]))
        is_customers_own = True
        while left and dice.random() < 0.7:
            some, undeliverable = draw_some(dice, left), dice.random() < 0.2
            is_customers_own &= not undeliverable
            before, order, left = order, cancel(order, some, undeliverable=undeliverable), left - some
            if is_customers_own and order.paid_back > before.paid_back:
                rest = repricing.with_quantities(order, refunds.count_kept(order))
                alone = rest.head.order_total
                has_lost = order.head.lost_savings != before.head.lost_savings
                assert order.paid - order.paid_back >= alone - 12 * CENT, seed
                assert not has_lost or order.paid - order.paid_back == alone, seed
                dearer_rests += has_lost
                if has_lost:
                    saved = sum(one.amount for one in rest.terms.promotions)
                    assert abs(sum(map(Decimal, list_costs(order))) - saved) <= 3 * CENT, seed
        order = hand_over(order)
        while left:
            if dice.random() < 0.2 and (cents := int((order.paid - order.paid_back) / CENT)):
                order = take_back(order, {}, CENT * dice.randint(1, cents))
            some = draw_some(dice, left)
            order, left = take_back(order, some), left - some
        assert all(line.refunded == line.payable for line in order.present_lines), seed
        assert +Counter(sum_taxes(entry.taxes for entry in order.entries)) == +Counter(order.taxes), seed
        assert list(find_wrong_money(order)) == [], seed
    assert dearer_rests > 30
