"""What a part of an order with offers refunds: the rest of a cancellation, and kits beside loose units."""

from decimal import Decimal
from itertools import permutations
from uuid import UUID, uuid4

import pytest

from store_manager import clocks
from store_manager.http import access
from store_manager.maintenance.audit.order_money import find_wrong_money
from store_manager.services.access import callers
from store_manager.services.orders import lifecycle
from store_manager.services.shop import shop
from store_manager.services.till_records.records import Record
from tests.support.shop import sale_items
from tests.support.shop.invoices import BUYER, invoicing_shop
from tests.support.shop.promotions import new_item
from tests.support.shop.sale_items import CARD, one, pick
from tests.support.shop.tills import configured_shop
from tests.support.upgrades import unfinished_upgrade

ASKED = {"apply_promotions": True}


with_taxes = pytest.mark.parametrize("_shop", [{}], ids=["Quebec"], indirect=True)


@pytest.fixture(autouse=True)
def _shop(request):
    request.getfixturevalue("database")
    with configured_shop(**getattr(request, "param", {"taxes": [], "tax_classes": [], "default_tax_class": None})):
        yield


def promote(api, **values):
    return api.call("POST", "/promotions", name="Deal", starts_at=None, **values)


def three_for_two(api, *items):
    parts = [{"count": 3, "products": [item["product_id"] for item in items]}]
    return promote(api, kind="group", parts=parts, percent=100, discounted=1)


def a_fifth_off(api, *items, pieces=6):
    products = [item["product_id"] for item in items]
    return promote(api, kind="tiers", products=products, steps=[{"from": pieces, "percent": 20}])


def kit_with_five_more(api):
    """Return seven A of 10.00 and a B of 20.00. Two A and the B are a kit of 30.00."""
    a, b = new_item("10.00", 7), new_item("20.00")
    parts = [{"count": 2, "products": [a["product_id"]]}, {"count": 1, "products": [b["product_id"]]}]
    promote(api, kind="group", parts=parts, price="30.00", barcode=f"4{uuid4().int % 10**11:011}")
    return a, b


def units(item, quantity):
    return item | {"quantity": quantity}


def paid_order(api, *items, **body):
    return api.on(api.place(*items, **ASKED, **body), "payment", **CARD)


def refund_of(api, order, step, *items, **body):
    """Take a step, compare it with its preview, audit the order, and return the refund."""
    preview = api.on(order, f"{step}/preview", items=items, **body)
    before = api.on(order, verb="GET")["paid_back"]
    refund = Decimal(api.on(order, step, items=items, **body)["paid_back"]) - Decimal(before)
    assert Decimal(preview["refund"]) == refund
    assert list(find_wrong_money(lifecycle.get(UUID(order["order_id"])))) == []
    return f"{refund:.2f}"


def cancel(api, order, *items, **body):
    return refund_of(api, order, "cancellations", *items, **body)


def take_back(api, order, *items):
    return refund_of(api, order, "returns", *items)


def lost_by(api, order, *items, **body):
    lost = api.on(order, "cancellations/preview", items=items, **body)["lost_saving"]
    return lost and pick(lost, "amount is_waived")


# Cancellations


@with_taxes
def test_two_of_three_for_two_cost_their_price_with_taxes_and_come_back_at_it(api):
    shirts = sale_items.new_item("24.95", 3)
    three_for_two(api, shirts)
    order = paid_order(api, shirts)
    assert order["total"] == api.call("POST", "/orders/quote", items=[units(shirts, 2)])["total"] == "57.38"
    assert lost_by(api, order, one(shirts)) == ("19.12", False)
    assert cancel(api, order, one(shirts)) == "0.00"
    assert sale_items.stock_of(shirts) == (50, 2)

    api.on(order, "fulfilment")
    assert [take_back(api, order, one(shirts)) for _ in range(2)] == ["28.69", "28.69"]


def test_cancellations_in_turn_refund_what_one_would_and_the_last_all_that_is_left(api):
    wine = new_item("10.00", 6)
    a_fifth_off(api, wine)
    assert cancel(api, paid_order(api, wine), units(wine, 5)) == "38.00"
    order = paid_order(api, wine)
    assert [cancel(api, order, one(wine)) for _ in range(6)] == ["0.00", "8.00", *["10.00"] * 4]
    assert api.on(order, verb="GET")["status"] == "CANCELLED"


def test_what_a_cheap_cancellation_could_not_cover_is_kept_from_the_next(api):
    cork, wine, glass = new_item("1.00"), new_item("50.00", 4), new_item("30.00")
    a_fifth_off(api, cork, wine, pieces=5)
    order = paid_order(api, cork, wine, glass)
    assert cancel(api, order, cork) == "0.00"
    assert cancel(api, order, one(wine)) == "10.80"  # 190.80 were paid, and the rest costs 180.00
    api.on(order, "fulfilment")
    assert take_back(api, order, glass) == "30.00"
    assert [take_back(api, order, one(wine)) for _ in range(3)] == ["50.00"] * 3


def test_the_rest_keeps_its_saving_if_the_shop_cannot_deliver_even_after_a_later_cancellation(api):
    wine = new_item("10.00", 6)
    a_fifth_off(api, wine)
    order = paid_order(api, wine)
    assert lost_by(api, order, one(wine), undeliverable=True) == ("8.00", True)
    assert cancel(api, order, one(wine), undeliverable=True) == "8.00"
    assert lost_by(api, order, one(wine)) is None
    assert cancel(api, order, one(wine)) == "8.00"
    assert [one["lost_saving"] for one in api.on(order, verb="GET")["returns"]] == [
        {"amount": "8.00", "is_waived": True},
        None,
    ]


def test_units_that_the_order_waits_for_are_undeliverable_unless_the_caller_denies_it(api):
    wine = sale_items.new_item("10.00", 6, on_hand=4)
    a_fifth_off(api, wine)
    order = paid_order(api, wine, allow_short=True)
    assert lost_by(api, order, units(wine, 3)) == ("6.00", False)
    assert lost_by(api, order, units(wine, 2), undeliverable=False) == ("8.00", False)
    assert cancel(api, order, units(wine, 2)) == "16.00"


@with_taxes
def test_a_rest_that_keeps_its_offer_loses_nothing_not_even_a_rounded_cent(api):
    tea = new_item("3.33", 9)
    a_fifth_off(api, tea, pieces=2)
    order = paid_order(api, tea)
    assert [lost_by(api, order, units(tea, count)) for count in range(1, 8)] == [None] * 7


def test_a_saving_whose_promotion_the_store_no_longer_knows_stays(api, monkeypatch):
    wine = new_item("10.00", 6)
    without_promotions = shop.read()
    a_fifth_off(api, wine)
    order = paid_order(api, wine)
    monkeypatch.setattr(shop, "at_version", lambda _: without_promotions)  # as after a restore
    assert cancel(api, order, one(wine)) == "8.00"


def test_a_swap_carries_over_only_what_the_rest_leaves(api):
    wine, juice = sale_items.new_item("10.00", 6, on_hand=6), new_item("20.00")
    a_fifth_off(api, wine)
    order = paid_order(api, wine)
    assert api.on(order, "cancellations/preview", items=[units(wine, 2)], swap_total="30.00")["due"] == "22.00"
    done = api.on(order, "swaps", cancelled=[units(wine, 2)], items=[juice, one(wine)])
    assert pick(done["new_order"], "paid due") == ("8.00", "22.00")
    assert cancel(api, order, one(wine)) == "10.00"


@pytest.mark.parametrize("in_one_request", [True, False])
@pytest.mark.parametrize(("promote", "count", "due"), [(three_for_two, 3, "4.00"), (a_fifth_off, 6, "2.40")])
def test_the_rest_keeps_an_offer_that_the_new_goods_of_a_swap_reach_again(api, promote, count, due, in_one_request):
    shirts = sale_items.new_item("12.00", count, on_hand=10)
    promote(api, shirts)
    order, item = paid_order(api, shirts), one(shirts)
    preview = api.on(order, "cancellations/preview", items=[item], swap_total="12.00", swap_items=[item])
    assert pick(preview, "due lost_saving") == (due, None)
    if in_one_request:
        assert api.on(order, "swaps", cancelled=[item], items=[item])["new_order"]["due"] == due
    else:
        new_order = api.post("/orders", {"items": [item]})
        old_order = api.on(order, "cancellations", items=[item], swap_to=new_order["order_id"])
        assert Decimal(old_order["refunded"]) == Decimal("12.00") - Decimal(due)


@with_taxes
def test_the_new_goods_of_a_swap_may_have_a_tax_that_the_order_lacks(api):
    bread, shirt = sale_items.new_item("10.00", 3, tax_class="zero"), sale_items.new_item("20.00")
    three_for_two(api, bread)
    done = api.on(paid_order(api, bread), "swaps", cancelled=[one(bread)], items=[shirt])
    assert done["new_order"]["paid"] == "0.00"


@pytest.mark.parametrize(("undeliverable", "due"), [(False, "20.00"), (True, "12.00")])
def test_a_swap_of_a_unit_that_refunds_nothing_leaves_all_due_unless_the_shop_cannot_deliver(api, undeliverable, due):
    wine, juice = new_item("10.00", 6), new_item("20.00")
    a_fifth_off(api, wine)
    done = api.on(paid_order(api, wine), "swaps", cancelled=[one(wine)], items=[juice], undeliverable=undeliverable)
    assert done["new_order"]["due"] == due


def test_only_a_role_that_may_cancel_units_says_in_a_swap_that_the_shop_cannot_deliver(api, monkeypatch):
    wine = new_item("10.00", 6)
    a_fifth_off(api, wine)
    order = paid_order(api, wine)
    monkeypatch.setattr(callers, "caller", lambda: callers.Caller("Marie", "swapper", UUID(int=1)))
    monkeypatch.setattr(access, "may", lambda operation: operation != "give_up_items")
    swap = {"cancelled": [one(wine)], "items": [one(wine)]}
    assert "lacks give_up_items" in api.on(order, "swaps", **swap, undeliverable=True, status=403)["detail"]
    assert api.on(order, "swaps", **swap)["new_order"]["due"] == "2.00"


def test_until_the_upgrade_is_finished_each_unit_refunds_an_equal_share(api):
    shirts = new_item("12.00", 4)
    three_for_two(api, shirts)
    with unfinished_upgrade():
        order = paid_order(api, shirts)
        assert cancel(api, paid_order(api, shirts), units(shirts, 2)) == "18.00"
    assert cancel(api, order, one(shirts)) == "9.00"
    assert cancel(api, order, one(shirts)) == "3.00"  # two cost 24.00 alone


# Returns


@pytest.mark.parametrize("is_offline", [False, True])
def test_a_kit_comes_back_as_a_kit_and_a_loose_unit_at_its_price(api, is_offline):
    a, b = kit_with_five_more(api)
    more = {}
    if is_offline:
        [kit] = api.call("GET", "/promotions")["promotions"]
        savings = [{"promotion_id": kit["promotion_id"], "line": line, "amount": "5.00"} for line in (0, 1)]
        more = {"sold_at": f"{clocks.now().isoformat()}Z", "savings": savings, "key": uuid4().hex}
    sale = api.sell(a, b, **ASKED, **more)
    assert take_back(api, sale, units(a, 2), b) == "30.00"
    assert take_back(api, sale, one(a)) == "10.00"
    assert take_back(api, api.sell(units(a, 3), b, **ASKED), one(a)) == "10.00"


@with_taxes
def test_no_order_of_returns_gains_anything_and_each_line_ends_at_its_cost(api):
    a, b = kit_with_five_more(api)
    at_once = take_back(api, api.sell(a, b, **ASKED), units(a, 2), b)
    assert at_once == "34.50"  # 30.00 with the taxes of two lines
    for steps in sorted(set(permutations("AAB"))):
        sale = api.sell(a, b, **ASKED)
        refunds = [take_back(api, sale, one(a) if step == "A" else b) for step in steps]
        assert sum(map(Decimal, refunds)) == Decimal(at_once)
        take_back(api, sale, units(a, 5))
        assert all(line["refunded"] == line["payable"] for line in api.on(sale, verb="GET")["lines"])


def test_a_changed_order_has_the_lots_of_its_new_items_and_a_tills_record_keeps_them(api):
    shirts = new_item("12.00", 4)
    three_for_two(api, shirts)
    order = api.place(shirts, **ASKED)
    api.on(order, "items", "PUT", items=[units(shirts, 3)])
    assert lifecycle.get(UUID(order["order_id"])).head.lots is None
    api.on(order, "items", "PUT", items=[units(shirts, 7)])
    api.on(order, "payment", **CARD)
    assert cancel(api, order, units(shirts, 2)) == "12.00"  # five cost 48.00
    stored = lifecycle.get(UUID(order["order_id"]))
    copy = Record.unseal(Record(clocks.now(), order=stored).seal()).order.head
    assert (copy.lots, copy.rest_cost, copy.lost_savings) == (stored.head.lots, 48, stored.head.lost_savings)

    api.on(order, "fulfilment")
    assert [take_back(api, order, units(shirts, count)) for count in (1, 2, 2)] == ["12.00", "12.00", "24.00"]


# Papers and books


def test_credit_notes_and_the_journal_reverse_the_whole_sale_once_the_rest_is_back(api):
    with invoicing_shop():
        cork, wine = sale_items.new_item("1.00"), sale_items.new_item("50.00", 4)
        a_fifth_off(api, cork, wine, pieces=5)
        before = api.get("/orders/reports/taxes")
        order = paid_order(api, cork, wine)
        invoice = api.on(order, "invoices", buyer=BUYER)
        assert cancel(api, order, cork) == "0.00"
        cancel(api, order, one(wine))
        api.on(order, "fulfilment")
        take_back(api, order, units(wine, 3))
        assert [item["quantity"] for item in api.on(order, verb="GET")["returns"][-1]["items"]] == [3, 0]
        notes = api.get(f"/invoices?corrects={invoice['number']}")["invoices"]
        assert sum(Decimal(note["total"]) for note in notes) == Decimal(invoice["total"])
        after = api.get("/orders/reports/taxes")
        assert Decimal(after["sales"]) - Decimal(before["sales"]) == 134  # 160.80 without the VAT of 20 %
        assert after["revenue"] == before["revenue"]
        assert (sale_items.stock_of(cork), sale_items.stock_of(wine)) == ((50, 0), (50, 0))
