"""A colleague, a crash or a change of the shop comes between two steps of a payment, a refund or an offline sale."""

from datetime import timedelta
from decimal import Decimal
from uuid import UUID, uuid4

import pytest

from store_manager import clocks
from store_manager.dao import gift_cards as card_rows
from store_manager.dao import orders as order_rows
from store_manager.errors import DatabaseUnavailable, VersionStale
from store_manager.services.money import gift_cards
from store_manager.services.orders import crash_recovery, lifecycle, payment_entries, refunds, settling, sold_units
from store_manager.services.orders.payment_entries import Tender
from tests.support.servers.webhook_receivers import advance_feed
from tests.support.shop.sale_items import CARD, as_clerk, balance_of, new_item, one, pick, stock_of
from tests.support.shop.tills import configured_shop
from tests.support.threads import elsewhere


def days_ago(days):
    return f"{(clocks.now() - timedelta(days=days)).isoformat()}Z"


def test_a_manager_is_not_told_to_pay_back_what_a_colleague_has_just_refunded(api, before):
    order = api.on(api.place(new_item()), "payment", **CARD)
    before(refunds, "choose", lambda: lifecycle.cancel(UUID(order["order_id"])))
    assert api.on(order, "cancellations", method="CASH", status=409)["code"] == "ORDER_STATE_CONFLICT"


def test_a_refused_payment_gives_the_debit_back_though_the_colleague_who_interrupted_it_died(api, before):
    code, order_id = api.new_card("30.00"), UUID(api.place(new_item("10.00"))["order_id"])
    version = lifecycle.get(order_id).head.version
    before(payment_entries, "debit", lambda: order_rows.fence(lifecycle.get(order_id, serial=True)))
    with pytest.raises(VersionStale):
        lifecycle.pay(order_id, Tender(gift_card=code), version=version)
    assert balance_of(code) == 30
    assert lifecycle.pay(order_id, Tender(gift_card=code)).paid == 10
    assert balance_of(code) == 20


def test_a_repeated_payment_is_not_refused_because_its_first_call_has_just_emptied_the_card(api, before):
    code, order, key = api.new_card("10.00"), api.place(new_item("10.00")), uuid4().hex

    def pay():
        return api.on(order, "payment", gift_card=code, key=key)

    before(payment_entries, "plan_payment", lambda: elsewhere(pay))
    paid = pay()
    assert (paid["status"], len(paid["entries"]), balance_of(code)) == ("PAID", 1, 0)


def test_a_repeated_exchange_is_not_refused_because_its_first_call_has_just_taken_the_last_unit(api, before):
    old, new, key = new_item(), new_item(on_hand=1), uuid4().hex
    sale = api.sell(old)

    def exchange():
        return api.on(sale, "exchanges", returned=[old], items=[new], key=key)

    before(refunds, "for_return", lambda: elsewhere(exchange))
    assert exchange()["sale"]["status"] == "FULFILLED"
    assert (stock_of(old), stock_of(new)) == ((50, 0), (0, 0))


def test_a_repeated_exchange_is_not_refused_because_its_first_call_has_just_used_most_of_the_card(api, before):
    old, new, code, key = new_item("10.00"), new_item("25.00"), api.new_card("20.00"), uuid4().hex
    sale = api.sell(old)

    def exchange():
        return api.on(sale, "exchanges", returned=[old], items=[new], payments=[{"gift_card": code}], key=key)

    before(refunds, "for_return", lambda: elsewhere(exchange))
    assert (exchange()["sale"]["status"], balance_of(code)) == ("FULFILLED", 5)


@pytest.mark.parametrize(("first", "second"), [("a", "b"), ("a", None), (None, "b")])
def test_a_second_clerk_is_not_told_to_hand_over_an_order_that_is_still_being_settled(api, before, first, second):
    order, responses = api.on(api.place(new_item()), "payment", **CARD), []

    def fulfil(key):
        responses.append(api.send("POST", f"/orders/{order['order_id']}/fulfilment", key).status_code)

    before(settling, "apply_effects", lambda: elsewhere(lambda: fulfil(second)))
    fulfil(first)
    assert responses == [409, 200]


def test_the_history_of_a_card_adds_up_to_its_balance_though_a_colleague_debits_it(api, before):
    code = api.new_card("30.00")
    before(
        card_rows,
        "list_operations",
        lambda: elsewhere(lambda: api.sell(new_item("10.00"), payments=[{"gift_card": code}])),
    )
    card = api.call("GET", f"/gift-cards/{gift_cards.id_of(code)}")
    assert (card["balance"], [operation["amount"] for operation in card["operations"]]) == (
        "20.00",
        ["-10.00", "30.00"],
    )


def test_an_offline_sale_waits_for_its_online_attempt_that_crashed_at_another_price(api, before):
    def fail():
        raise DatabaseUnavailable("The server died.")

    item, key = new_item("12.00"), uuid4().hex
    before(order_rows, "complete_sale", fail)
    lost = api.send("POST", "/sales", key, items=[item], payments=[CARD])
    charged, offline = one(item, unit_price="10.00"), {"key": key, "sold_at": days_ago(0)}
    api.sell(charged, **offline, status=503)
    assert crash_recovery.finish_placing(UUID(lost.headers["Location"][-36:]), pending_before=clocks.now())
    assert (api.sell(charged, **offline)["total"], stock_of(item)) == ("10.00", (49, 0))


def test_a_clerk_who_dates_a_sale_back_to_a_lower_price_is_flagged(api, monkeypatch):
    item = new_item("30.00", sale_price=Decimal("9.00"), sale_until=clocks.now() - timedelta(days=5))
    assert api.sell(item, sold_at=days_ago(6))["flags"] == []
    as_clerk(monkeypatch)
    assert api.sell(item, sold_at=days_ago(4))["flags"] == []
    for line in (item, one(item, unit_price="9.00")):
        flags = api.sell(line, sold_at=days_ago(6))["flags"]
        assert [pick(flag, "kind expected actual") for flag in flags] == [("PRICE", "30.00", "9.00")]


def test_an_offline_sale_of_a_product_whose_tax_class_is_gone_gets_the_default_class(api):
    with configured_shop("france"):
        item = new_item("10.00", tax_class="intermediate")
    with configured_shop("quebec"):
        sale = api.sell(item, sold_at=days_ago(0))
        assert (sale["total"], [flag["kind"] for flag in sale["flags"]]) == ("11.50", ["PRODUCT"])
    api.send("DELETE", f"/products/{item['product_id']}")


@pytest.mark.usefixtures("during_upgrade")
def test_a_former_exchange_whose_sale_recovery_gave_up_asks_for_the_same_key(api, before):
    old, new, key = new_item(), new_item(), uuid4().hex
    sale = api.sell(old)
    before(sold_units, "take", lambda: elsewhere(advance_feed))
    assert api.on(sale, "exchanges", returned=[old], items=[new], key=key, status=503)["code"] == "OUTCOME_UNKNOWN"
    api.on(sale, "exchanges", returned=[old], items=[new], key=key)
    assert (stock_of(old), stock_of(new)) == ((50, 0), (49, 0))
