"""An exchange happens wholly, or not at all. In Quebec, 10.00 costs 11.50 with taxes."""

from contextlib import contextmanager
from datetime import timedelta
from decimal import Decimal
from uuid import UUID, uuid4

import pytest

from store_manager import clocks
from store_manager.errors import DatabaseUnavailable
from store_manager.models.shop import LoyaltyRule
from store_manager.services.money import gift_cards
from store_manager.services.orders import (
    crash_recovery,
    exchanges,
    fulfilments,
    offline,
    sales,
    swap_decisions,
    swap_endings,
)
from store_manager.services.recovery import recovery
from tests.support.shop.cards import audit
from tests.support.shop.sale_items import CARD, balance_of, new_item, pick, stock_of
from tests.support.shop.tills import configured_shop
from tests.support.threads import elsewhere
from tests.support.upgrades import unfinished_upgrade

pytestmark = pytest.mark.usefixtures("till")

POINTS, ACCOUNT = {"method": "STORE_POINTS"}, {"method": "STORE_ACCOUNT"}


def read(api, order):
    return api.on(order, verb="GET")


def exchange(api, old, returned, item, status=201, key=None, **body):
    return api.on(old, "exchanges", returned=[returned], items=[item], status=status, key=key or str(uuid4()), **body)


def read_sale_of(api, old):
    return api.get(f"/orders/{read(api, old)['entries'][-1]['linked_order_id']}")


def list_money(order):
    return [pick(entry, "method amount purpose") for entry in order["entries"]]


def new_customer(api):
    return api.post("/users", {"name": "Zoé Roy"})["user_id"]


@contextmanager
def outage_in(owner, name):
    def fail(*_, **__):
        raise DatabaseUnavailable("No node responds.")

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(owner, name, fail)
        yield


def recover(travel):
    travel.by(minutes=5)
    assert all(one.finished for one in recovery.recover(recovery.limits_of(60, 0)))


@pytest.mark.parametrize("step", [(swap_endings, "complete"), (offline, "debit_cards"), (sales, "settle")])
def test_recovery_finishes_an_exchange_whose_units_have_come_back(api, till, travel, step):
    red, blue, code, key = new_item("10.00"), new_item("20.00"), api.new_card("5.00"), str(uuid4())
    user_id = new_customer(api)
    old = api.sell(red, user_id=user_id)
    body = {"payments": [{"gift_card": code}, CARD], "till": till}
    with outage_in(*step):
        exchange(api, old, red, blue, 503, key, **body)
    recover(travel)
    sale = read_sale_of(api, old)
    assert (sale["status"], sale["flags"], {entry["till"] for entry in sale["entries"]}) == ("FULFILLED", [], {till})
    assert list_money(sale) == [
        ("STORE_CREDIT", "11.50", "EXCHANGE"),
        ("GIFT_CARD", "5.00", None),
        ("CARD", "6.50", None),
    ]
    assert (stock_of(red), stock_of(blue)) == ((50, 0), (49, 0))
    assert (gift_cards.get_credit(UUID(user_id)).balance, balance_of(code), audit(old, sale)) == (0, 0, [])
    assert exchange(api, old, red, blue, key=key, **body)["sale"]["entries"] == sale["entries"]


def test_recovery_undoes_an_exchange_that_has_only_reserved_its_goods_and_debited_a_card(api, travel):
    red, blue, code, key = new_item("10.00"), new_item("20.00"), api.new_card("20.00"), str(uuid4())
    old = api.sell(red)
    with outage_in(fulfilments, "return_items"):
        exchange(api, old, red, blue, 503, key, payments=[{"gift_card": code}])
    assert (stock_of(blue), str(balance_of(code))) == ((50, 1), "8.50")
    recover(travel)
    assert (read(api, old)["returns"], stock_of(red), stock_of(blue), balance_of(code)) == ([], (49, 0), (50, 0), 20)
    assert exchange(api, old, red, blue, 409, key, payments=[{"gift_card": code}])["code"] == "IDEMPOTENCY_KEY_SPENT"


def test_a_refund_that_was_spent_before_recovery_flags_the_sale(api, travel):
    red, blue, user_id = new_item("10.00"), new_item("10.00"), new_customer(api)
    old = api.sell(red, user_id=user_id)
    with outage_in(swap_endings, "complete"):
        exchange(api, old, red, blue, 503)
    api.sell(new_item("4.00"), user_id=user_id, payments=[{"store_credit": user_id}])
    recover(travel)
    sale = read_sale_of(api, old)
    assert [pick(flag, "kind actual") for flag in sale["flags"]] == [("CARD", "4.60")]
    assert list_money(sale) == [("STORE_CREDIT", "6.90", "EXCHANGE"), ("UNVERIFIED_STORE_CREDIT", "4.60", None)]
    assert sale["order_id"] in {one["order_id"] for one in api.get("/sales/flagged?limit=100")["orders"]}
    assert (stock_of(blue), audit(old, sale)) == ((49, 0), [])
    assert len(api.on(sale, "review")["reviews"]) == 1


def test_a_request_that_recovery_has_overtaken_takes_nothing_back(api, monkeypatch):
    red, blue, return_items = new_item("10.00"), new_item("10.00"), fulfilments.return_items
    old = api.sell(red)

    def sleep_through_recovery(*arguments, key, **options):
        sale_id = exchanges.derive_sale_id(key.resource_id)
        crash_recovery.finish_placing(sale_id, pending_before=clocks.now() + timedelta(hours=1))
        return return_items(*arguments, key=key, **options)

    monkeypatch.setattr(fulfilments, "return_items", sleep_through_recovery)
    assert exchange(api, old, red, blue, 503)["code"] == "ORDER_GIVEN_UP"
    assert (read(api, old)["returns"], stock_of(red), stock_of(blue)) == ([], (49, 0), (50, 0))


def test_the_return_of_another_exchange_with_the_same_body_does_not_decide_this_one(api, before):
    red, blue = new_item("10.00"), new_item("10.00")
    old = api.sell(red)
    before(fulfilments, "return_items", lambda: elsewhere(lambda: exchange(api, old, red, blue)))
    assert exchange(api, old, red, blue, 503)["code"] == "ORDER_GIVEN_UP"
    assert (len(read(api, old)["returns"]), stock_of(blue)) == (1, (49, 0))


def test_a_gift_card_that_a_colleague_empties_meanwhile_refuses_the_return_too(api, before):
    red, blue, code = new_item("10.00"), new_item("20.00"), api.new_card("11.50")
    old, by_gift_card = api.sell(red), [{"gift_card": code}]
    before(swap_decisions, "reserve", lambda: elsewhere(lambda: api.sell(new_item("10.00"), payments=by_gift_card)))
    assert exchange(api, old, red, blue, 409, payments=by_gift_card)["code"] == "INSUFFICIENT_BALANCE"
    assert (read(api, old)["returns"], stock_of(blue)) == ([], (50, 0))


def test_nobody_else_gets_the_unit_that_comes_back_to_leave_again(api, before):
    last = new_item("10.00", on_hand=1)
    old = api.sell(last)
    sell_it = {"items": [last], "payments": [CARD]}
    before(swap_endings, "complete", lambda: elsewhere(lambda: api.post("/sales", sell_it, status=409)))
    assert (exchange(api, old, last, last)["sale"]["status"], stock_of(last)) == ("FULFILLED", (0, 0))


def test_an_exchange_for_more_of_the_same_does_not_get_the_last_unit_that_a_colleague_has_just_sold(api, before):
    cheese = new_item("10.00", on_hand=2)
    old = api.sell(cheese)
    before(swap_decisions, "reserve", lambda: elsewhere(lambda: api.sell(cheese)))
    refusal = exchange(api, old, cheese, cheese | {"quantity": 2}, 409, payments=[CARD])
    assert (refusal["code"], *pick(refusal["lines"][0], "requested available")) == ("STOCK_SHORT", 2, 1)
    assert (read(api, old)["returns"], stock_of(cheese)) == ([], (0, 0))


def test_the_customers_own_credit_pays_the_difference_as_far_as_it_goes(api):
    red, small, user_id = new_item("10.00"), new_item("4.00"), new_customer(api)
    api.on(api.sell(small, user_id=user_id), "returns", items=[small], method="STORE_CREDIT")
    payments = [{"store_credit": user_id}, CARD]
    sale = exchange(api, api.sell(red, user_id=user_id), red, new_item("20.00"), payments=payments)["sale"]
    assert list_money(sale) == [
        ("STORE_CREDIT", "11.50", "EXCHANGE"),
        ("STORE_CREDIT", "4.60", None),
        ("CARD", "6.90", None),
    ]


def test_the_account_pays_the_difference_up_to_its_limit(api):
    red, user_id = new_item("10.00"), new_customer(api)
    api.call("PUT", f"/users/{user_id}/account", limit="15.00")
    old = api.sell(red, user_id=user_id, payments=[ACCOUNT])
    sale = exchange(api, old, red, new_item("20.00"), payments=[ACCOUNT, CARD])["sale"]
    assert list_money(sale) == [
        ("STORE_ACCOUNT", "11.50", "EXCHANGE"),
        ("STORE_ACCOUNT", "3.50", None),
        ("CARD", "8.00", None),
    ]
    assert (sale["flags"], audit(old, sale)) == ([], [])


def test_the_points_that_the_returned_goods_have_earned_do_not_pay_the_difference(api):
    red, user_id = new_item("10.00"), new_customer(api)
    with configured_shop(loyalty=LoyaltyRule(points=10, per=Decimal("1.00"))):
        api.sell(new_item("30.00"), user_id=user_id)
        old = api.sell(red, user_id=user_id)
        sale = exchange(api, old, red, new_item("20.00"), payments=[POINTS, CARD])["sale"]
        assert list_money(sale)[1:] == [("STORE_POINTS", "3.00", None), ("CARD", "8.50", None)]
        assert (sale["flags"], audit(old, sale)) == ([], [])


def test_the_shift_lists_both_halves_as_an_exchange_also_on_account(api, till):
    red, user_id = new_item("10.00"), new_customer(api)
    api.call("PUT", f"/users/{user_id}/account", limit="50.00")
    old = api.sell(red | {"quantity": 2}, user_id=user_id, payments=[ACCOUNT], till=till)
    exchange(api, old, red, red, till=till)
    api.on(old, "returns", items=[red], till=till)
    receipts = api.get(f"/tills/{till}/shifts/1/receipts?limit=4")["receipts"]
    listed = [pick(receipt, "kind purpose") for receipt in reversed(receipts)]
    assert listed == [("SALE", None), ("REFUND", "EXCHANGE"), ("SALE", "EXCHANGE"), ("REFUND", None)]


def test_the_same_key_finishes_an_exchange_that_has_stopped_after_its_return_during_the_upgrade(api):
    red, blue, key = new_item("10.00"), new_item("10.00"), str(uuid4())
    old = api.sell(red | {"quantity": 2})
    with unfinished_upgrade(), outage_in(sales, "sell"):
        assert exchange(api, old, red, blue, 503, key)["code"] == "OUTCOME_UNKNOWN"
    done = exchange(api, old, red, blue, key=key)
    assert (len(done["returned"]["returns"]), list_money(done["sale"])) == (1, [("STORE_CREDIT", "11.50", "EXCHANGE")])
