"""Sales in one call, online and offline."""

import threading
from datetime import timedelta
from uuid import UUID, uuid4

import pytest
from cassandra.cqlengine.connection import get_session

from store_manager import clocks
from store_manager.database import context
from store_manager.services.money import gift_cards
from store_manager.services.orders import lifecycle, sales
from store_manager.services.orders.baskets import Basket, Item
from store_manager.services.orders.payment_entries import Tender
from store_manager.services.requests.idempotency_keys import IdempotencyKey
from tests.support.database.statements import counted
from tests.support.shop import shops
from tests.support.shop.sale_items import CARD, as_clerk, balance_of, new_item, one, pick, stock_of, taxes_of
from tests.support.shop.tills import configured_shop

pytestmark = [pytest.mark.quick, pytest.mark.usefixtures("database")]


@pytest.fixture
def till():
    """A till of a shop in Quebec: GST 5 %, QST 9.975 %, cash rounded to 0.05."""
    with configured_shop() as code:
        yield code


def ago(**time):
    return (clocks.now() - timedelta(**time)).isoformat(timespec="milliseconds") + "Z"


def flags_of(sale):
    return [pick(flag, "kind expected actual") for flag in sale["flags"]]


def test_a_sale_is_paid_handed_over_and_numbered_once(api, till):
    item, code, key = new_item("35.00"), api.new_card("30.00"), uuid4().hex
    body = {"payments": [{"gift_card": code.lower()}, {"tendered": "20.00"}], "till": till, "key": key}
    sale = api.sell(item, **body)
    assert pick(sale, "status total due change receipt_number") == ("FULFILLED", "40.24", "0.00", "9.75", 1)
    assert taxes_of(sale) == {"GST": "1.75", "QST": "3.49"}
    paid = [pick(entry, "method amount rounding") for entry in sale["entries"]]
    assert paid == [("GIFT_CARD", "30.00", "0.00"), ("CASH", "10.24", "0.01")]
    assert api.sell(item, **body) == sale
    assert api.on(sale, verb="GET").items() <= sale.items()
    assert (stock_of(item), balance_of(code)) == ((49, 0), 0)
    assert api.sell(item, till=till)["receipt_number"] == 2


def test_a_sale_that_is_short_takes_no_stock_money_or_number(api, till):
    item, code = new_item(), api.new_card("50.00")
    refused = api.sell(item, new_item(on_hand=0), payments=[{"gift_card": code}], till=till, status=409)
    assert (refused["code"], stock_of(item), balance_of(code)) == ("STOCK_SHORT", (50, 0), 50)
    assert api.sell(item, till=till)["receipt_number"] == 1


def test_an_invalid_amount_is_named_and_nothing_is_sold(api, till):
    item = new_item("10.00")
    for body, param in [
        ({"payments": []}, "payments"),
        ({"payments": [{"amount": "11.49"}]}, "payments"),
        ({"payments": [{"amount": "11.51"}]}, "payments[0].amount"),
        ({"payments": [{"amount": "0"}, CARD]}, "payments[0].amount"),
        ({"payments": [CARD, CARD]}, "payments[1]"),
        ({"payments": [{"tendered": "5.02"}, CARD]}, "payments[0].tendered"),
        ({"payments": [{"tendered": "5", "amount": "6"}, CARD]}, "payments[0].tendered"),
        ({"payments": [{**CARD, "tendered": "20"}]}, "payments[0].tendered"),
        ({"payments": [{"method": "gift_card"}]}, "payments[0].method"),
        ({"discounts": [{"amount": "10.01", "reason": "x"}]}, "discounts[0].amount"),
        ({"discounts": [{"amount": "1", "percent": 1, "reason": "x"}]}, "discounts[0]"),
        ({"discounts": [{"amount": "1", "line": 1, "reason": "x"}]}, "discounts[0].line"),
        ({"discounts": [{"amount": "1"}]}, "discounts[0].reason"),
        ({"till": f"not {till}"}, "till"),
    ]:
        assert [error["param"] for error in api.sell(item, status=400, **body)["errors"]] == [param]
    assert pick(api.sell(item, expected_total="10.00", status=409), "code total") == ("TOTAL_CHANGED", "11.50")
    assert stock_of(item) == (50, 0)


def test_tills_that_race_for_one_card_never_overspend_it(api):
    item, code = new_item("10.00"), api.new_card("25.00")
    body = {"items": [item], "payments": [{"gift_card": code, "amount": "10.00"}]}
    statuses = shops.at_once(5, lambda _: api.send("POST", "/sales", **body).status_code)
    assert (sorted(statuses), balance_of(code), stock_of(item)) == ([201, 201, 409, 409, 409], 5, (48, 0))


def test_three_lines_at_a_till_take_thirteen_statements_in_six_round_trips(till, monkeypatch):
    basket = Basket([Item(shops.new_product(5000).product_id, 1) for _ in range(3)], "CAD")

    def sell():
        # Both sales fall into the same shards, so that the first one announces their buckets.
        key = IdempotencyKey(UUID(int=uuid4().int >> 32 << 32), "digest", timedelta(0))
        return sales.sell(basket, [Tender("CARD")], till, key)

    sell()
    # A statement is held until all of its round trip are waiting. One that depends on another breaks the barrier.
    trips = [threading.Barrier(size, timeout=shops.PATIENCE_S) for size in (4, 1, 4, 1, 2, 1)]
    barriers, session = iter([trip for trip in trips for _ in range(trip.parties)]), type(get_session())
    execute = session._send

    def execute_in_step(*args, **options):
        if context.current().stats is not None:
            next(barriers).wait()
        return execute(*args, **options)

    monkeypatch.setattr(session, "_send", execute_in_step)
    with counted() as stats:
        assert sell().receipt_number == 2
    assert (stats.statements, next(barriers, None)) == (13, None)


def test_an_offline_sale_is_booked_on_its_day_as_it_was_charged(api, monkeypatch):
    item, method, at = new_item("12.00", 3, on_hand=2), uuid4().hex.upper(), ago(days=3)
    api.place(one(item))
    with monkeypatch.context() as planted:
        as_clerk(planted)
        api.sell({**item, "unit_price": "10.00"}, status=403)
        discounts = [{"percent": 10, "reason": "Friend"}]
        sale = api.sell({**item, "unit_price": "10.00"}, payments=[{"method": method}], discounts=discounts, sold_at=at)
    assert pick(sale, "status total created_at") == ("FULFILLED", "27.00", at)
    assert flags_of(sale) == [("PRICE", "12.00", "10.00"), ("DISCOUNT", None, "3.00"), ("STOCK", "1", "3")]
    assert stock_of(item) == (0, 1), "the shelf is empty, and the other order waits"
    takings = api.call("GET", f"/orders/reports/takings?day={at[:10]}")
    assert [row["paid"] for row in takings["methods"] if row["method"] == method] == ["27.00"]

    def is_listed():
        return sale["order_id"] in [
            order["order_id"] for order in api.call("GET", "/sales/flagged?limit=100")["orders"]
        ]

    assert is_listed()
    cleared = api.on(sale, "review", note="Old label")
    assert (cleared["flags"], cleared["reviews"][0]["note"], is_listed()) == (sale["flags"], "Old label", False)


def test_nothing_that_the_store_disagrees_with_drops_an_offline_sale(api):
    retired, unknown = new_item(), {"product_id": str(uuid4()), "quantity": 1, "unit_price": "5.00"}
    api.send("DELETE", f"/products/{retired['product_id']}")
    code = api.new_card("1.00")
    payments = [{"gift_card": code, "amount": "2.00"}, {"gift_card": "none", "amount": "2.00"}, {**CARD, "amount": "9"}]
    sale = api.sell(retired, unknown, payments=payments, sold_at=ago(days=-400), till="gone", user_id=str(uuid4()))
    kinds = sorted(flag["kind"] for flag in sale["flags"])
    assert kinds == ["CARD", "CARD", "CUSTOMER", "PRODUCT", "PRODUCT", "TILL", "TIME", "TOTAL"]
    assert (sale["created_at"], stock_of(retired), balance_of(code)) == (sale["received_at"], (49, 0), 0)
    api.on(sale, "returns", items=[retired, unknown])
    assert [entry.collected for entry in lifecycle.get(UUID(sale["order_id"])).entries] == [1, 1, 2, 9, -9, -2, -1, -1]


def test_an_offline_sale_that_overdraws_a_card_empties_it_and_flags_the_rest(api):
    item, code = new_item("10.00"), api.new_card("4.00")
    body = {"payments": [{"gift_card": code}], "sold_at": ago(minutes=1)}
    first, second = api.sell(item, **body), api.sell(item, **body)
    assert balance_of(code) == 0
    assert (flags_of(first), flags_of(second)) == ([("CARD", None, "6.00")], [("CARD", None, "10.00")])
    assert [[entry["amount"] for entry in sale["entries"]] for sale in (first, second)] == [["4.00", "6.00"], ["10.00"]]
    assert len(gift_cards.history(gift_cards.id_of(code))) == 2, "the load and one debit"

    api.on(first, "payment", verb="PATCH", entry=2, method="CASH")  # the customer came back and paid the rest
    api.on(first, "returns", items=[item])
    assert balance_of(code) == 4


@pytest.mark.parametrize(("on_hand", "online"), [(1, 201), (0, 409)])
def test_a_till_that_lost_the_response_sends_the_sale_again_as_offline(api, on_hand, online):
    item, key, at = new_item("10.00", on_hand=on_hand), uuid4().hex, ago(minutes=1)
    first = api.sell(item, key=key, status=online)
    again = [api.sell({**item, "unit_price": "10.00"}, key=key, sold_at=at)["order_id"] for _ in range(2)]
    assert again == [first.get("order_id", again[0])] * 2
    assert stock_of(item) == (0, 0)
    api.sell({**item, "quantity": 2}, key=key, sold_at=at, status=422)
