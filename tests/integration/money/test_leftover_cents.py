"""A discount of 0.01 on a taxed and an untaxed item of 1.10 each: the tax is 0.16 or 0.17, by the line that gets it."""

from uuid import UUID

import pytest

from store_manager import clocks
from store_manager.dao import orders as order_rows
from store_manager.maintenance.audit.order_money import find_wrong_money
from tests.support.shop.sale_items import CARD, new_item
from tests.support.upgrades import unfinished_upgrade

pytestmark = pytest.mark.usefixtures("till")

DISCOUNTS = [{"amount": "0.01", "reason": "Dented"}]
IN_ANY_ORDER, WITH_FIRST_LINE = "2.36", "2.35"


@pytest.fixture
def items():
    return [new_item("1.10"), new_item("1.10", tax_class="zero")]


def audit(order):
    return list(find_wrong_money(order_rows.find(UUID(order["order_id"]))))


def test_the_order_of_the_lines_changes_no_total(api, items):
    orders = [api.post("/orders", {"items": lines, "discounts": DISCOUNTS}) for lines in (items, items[::-1])]

    assert [(order["total"], audit(order)) for order in orders] == [(IN_ANY_ORDER, [])] * 2


def test_an_order_from_before_the_upgrade_keeps_its_amounts(api, items):
    with unfinished_upgrade():
        order = api.post("/orders", {"items": items, "discounts": DISCOUNTS})
    path = f"/orders/{order['order_id']}/items"

    noted = api.call("PUT", path, items=[item | {"note": "Wrap it"} for item in items])

    assert (order["total"], noted["total"], audit(noted)) == (WITH_FIRST_LINE, WITH_FIRST_LINE, [])


@pytest.mark.parametrize("is_offline", [False, True])
def test_a_sale_of_a_till_of_1_5_0_is_booked_as_it_was_charged(api, items, is_offline):
    body = {"items": items, "discounts": DISCOUNTS, "expected_total": WITH_FIRST_LINE, "payments": [CARD]}

    sale = api.post("/sales", body | ({"sold_at": f"{clocks.now().isoformat()}Z"} if is_offline else {}))

    assert (sale["total"], sale["flags"], audit(sale)) == (WITH_FIRST_LINE, [], [])


def test_a_reloaded_till_sells_at_its_total_before_the_upgrade_is_finished(api, items):
    with unfinished_upgrade():
        sale = api.sell(*items, discounts=DISCOUNTS, expected_total=IN_ANY_ORDER)

    assert (sale["total"], audit(sale)) == (IN_ANY_ORDER, [])


def test_any_other_total_is_refused(api, items):
    body = {"items": items, "discounts": DISCOUNTS, "expected_total": "2.34", "payments": [CARD]}

    assert api.post("/sales", body, status=409)["total"] == IN_ANY_ORDER


def test_an_order_that_changes_and_changes_back_costs_the_same(api, items):
    order = api.post("/orders", {"items": items, "discounts": DISCOUNTS})
    path = f"/orders/{order['order_id']}/items"
    taxed, untaxed = items

    api.call("PUT", path, items=[taxed | {"quantity": 2}, untaxed])

    assert api.call("PUT", path, items=items)["total"] == order["total"]
