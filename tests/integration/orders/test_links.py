"""The typed links of swaps and exchanges, and the way back to the first payment. In Quebec, 10.00 costs 11.50."""

from uuid import UUID, uuid4

import pytest

from store_manager.dao import metadata as metadata_rows
from store_manager.dao import orders as order_rows
from store_manager.errors import StockShort
from store_manager.models.journal import Figure
from store_manager.schema import fences
from store_manager.services.money import bookings
from store_manager.services.orders import sales
from store_manager.services.system import upgrades
from tests.support.shop.sale_items import CARD, new_item
from tests.support.upgrades import unfinished_upgrade

pytestmark = pytest.mark.usefixtures("till")

CASH = {"tendered": "100.00"}


def paid_order(api, *items, **body):
    return api.on(api.place(*items, **body), "payment", **CARD)


def read(api, order):
    return api.on(order, verb="GET")


def list_links(order):
    return [(entry["purpose"], entry["linked_order_id"]) for entry in order["entries"]]


def list_refunds(order):
    refunds = [entry for entry in order["entries"] if entry["kind"] == "REFUND"]
    return [(entry["method"], entry["amount"], entry["rounding"]) for entry in refunds]


def swap_in_three_calls(api, old, item):
    new = api.place(item)
    old = api.on(old, "cancellations", swap_to=new["order_id"])
    credit = {"store_credit": old["order_id"], "amount": old["carried_over"], "reference": f"Swap from {old['number']}"}
    return old, api.on(new, "payment", **credit)


def exchange(api, old, returned, item, key=None, status=201):
    body = {"returned": [returned], "items": [item]}
    return api.post(f"/orders/{old['order_id']}/exchanges", body, status=status, Idempotency_Key=key or str(uuid4()))


def test_both_orders_of_a_swap_name_each_other_and_keep_the_documented_references(api):
    old, new = swap_in_three_calls(api, paid_order(api, new_item("10.00")), new_item("4.00"))
    assert list_links(read(api, old)) == [(None, None), ("SWAP", new["order_id"]), (None, None)]
    assert list_links(read(api, new)) == [("SWAP", old["order_id"])]
    assert new["entries"][0]["linked_order_number"] == old["number"]
    assert old["entries"][1]["reference"] == f"Swap to {new['number']}"
    assert (old["paid_back"], old["carried_over"]) == ("11.50", "4.60")


def test_the_receipts_of_a_swap_call_it_a_swap(api):
    for order in swap_in_three_calls(api, paid_order(api, new_item("10.00")), new_item("10.00")):
        path = f"/orders/{order['order_id']}/receipt"
        query = f"?entry={len(order['entries'])}"
        assert [payment["purpose"] for payment in api.get(path + query)["payments"]] == ["SWAP"]
        page = api.app.test_client().get(f"{path}.html{query}&lang=en").text
        assert (">Swap<" in page, "Store credit" in page) == (True, False)


def test_a_swapped_order_is_refunded_to_the_card_that_first_paid_through_all_swaps(api):
    _, second = swap_in_three_calls(api, paid_order(api, new_item("10.00")), new_item("10.00"))
    _, third = swap_in_three_calls(api, second, new_item("10.00"))
    assert list_refunds(api.on(third, verb="DELETE")) == [("CARD", "11.50", "0.00")]


def test_exchanged_goods_are_refunded_to_each_first_payment_once_and_cash_is_rounded(api):
    old_item, new = new_item("20.00"), new_item("10.00", 2)
    sold = api.sell(old_item, payments=[CARD | {"amount": "8.02"}, CASH])
    sale = exchange(api, sold, old_item, new)["sale"]
    assert list_links(sale) == [("EXCHANGE", sold["order_id"])]
    api.on(sale, "returns", items=[new | {"quantity": 1}])
    returned = api.on(sale, "returns", items=[new | {"quantity": 1}])
    assert list_refunds(returned) == [("CASH", "11.50", "0.00"), ("CASH", "3.48", "0.02"), ("CARD", "8.02", "0.00")]


def test_a_named_method_still_gets_the_refund_of_exchanged_goods(api):
    item = new_item("10.00")
    sale = exchange(api, api.sell(item), item, item)["sale"]
    returned = api.on(sale, "returns", items=[item], method="STORE_CREDIT")
    assert (list_refunds(returned), returned["carried_over"]) == ([("STORE_CREDIT", "11.50", "0.00")], "0.00")


def test_a_former_exchange_whose_first_sale_failed_is_linked_to_the_sale_that_was_made(api, monkeypatch):
    item, key = new_item("10.00"), str(uuid4())
    sold = api.sell(item)
    with monkeypatch.context() as patch, unfinished_upgrade():
        short = sales.sold_units.Taken([sales.reservations.ShortProduct(UUID(item["product_id"]), 1, 0)], {}, ())
        patch.setattr(sales.sold_units, "take", lambda *_, **__: short)
        assert exchange(api, sold, item, item, key, status=409)["code"] == StockShort.code
    done = exchange(api, sold, item, item, key)
    assert list_links(done["returned"])[1] == list_links(read(api, sold))[1] == ("EXCHANGE", done["sale"]["order_id"])
    assert list_refunds(api.on(done["sale"], "returns", items=[item])) == [("CARD", "11.50", "0.00")]


@pytest.mark.parametrize("typed", ["Exchange", "Swap to {}", "Swap from {}"])
def test_typed_text_is_no_link(api, typed):
    credited = api.on(paid_order(api, new_item("10.00")), "cancellations", method="STORE_CREDIT")
    payment = {"store_credit": credited["order_id"], "reference": typed.format(credited["number"])}
    cancelled = api.on(api.on(api.place(new_item("10.00")), "payment", **payment), verb="DELETE")
    assert list_links(cancelled) == [(None, None), (None, None)]
    assert list_refunds(cancelled) == [("STORE_CREDIT", "11.50", "0.00")]


def test_other_credit_of_the_customer_does_not_pass_for_that_of_a_swap(api):
    user_id = api.post("/users", {"name": "Zoé Roy"})["user_id"]
    api.on(paid_order(api, new_item("10.00"), user_id=user_id), "cancellations", method="STORE_CREDIT")
    new = api.place(new_item("20.00"), user_id=user_id)
    old = api.on(paid_order(api, new_item("10.00"), user_id=user_id), "cancellations", swap_to=new["order_id"])
    payment = {"store_credit": user_id, "amount": "11.50", "reference": f"Swap from {old['number']}"}
    assert list_links(api.on(new, "payment", payments=[payment, payment])) == [("SWAP", old["order_id"]), (None, None)]


def test_what_is_swapped_or_exchanged_during_the_conversion_is_linked_too(api, database, settings, monkeypatch):
    item, record_finish, made = new_item("10.00"), upgrades.record_finish, {}
    with unfinished_upgrade():
        new = api.place(item)
        old = api.on(paid_order(api, item), "cancellations", swap_to=new["order_id"])

        def trade_and_finish(moment):
            api.on(new, "payment", store_credit=old["order_id"], reference=f"Swap from {old['number']}")
            made.update(exchange(api, api.sell(item), item, item))
            record_finish(moment)

        monkeypatch.setattr(upgrades, "record_finish", trade_and_finish)
        fences.finish_upgrade(database, settings)
        assert list_refunds(api.on(new, verb="DELETE")) == [("CARD", "11.50", "0.00")]
        assert list_refunds(api.on(made["sale"], "returns", items=[item])) == [("CARD", "11.50", "0.00")]


def test_a_server_that_has_not_noticed_the_end_of_the_upgrade_links_an_exchange(api):
    item = new_item("10.00")
    with unfinished_upgrade():
        sold = api.sell(item)
        metadata_rows.record(upgrades.OLDEST_RELEASE, upgrades.RELEASE)
        assert not upgrades.is_finished()
        assert list_links(exchange(api, sold, item, item)["sale"]) == [("EXCHANGE", sold["order_id"])]


def test_links_from_before_the_end_of_the_upgrade_are_converted_by_it(api, database, settings):
    item = new_item("10.00")
    with unfinished_upgrade():
        old, new = swap_in_three_calls(api, paid_order(api, item), item)
        done = exchange(api, api.sell(item), item, item)
        orders = (old, new, done["returned"], done["sale"])
        assert [order_rows.find(UUID(order["order_id"])).head.entry_links for order in orders] == [None] * 4
        assert [list_links(order)[-1] for order in orders[::2]] == [("SWAP", None), ("EXCHANGE", None)]

        fences.finish_upgrade(database, settings)
        booked = [one for order in orders for one in bookings.of_order(order_rows.find(UUID(order["order_id"])))]
        methods = {name for one in booked for name in one.figures.names(Figure.PAID, Figure.REFUNDED)}
        assert methods == {"CARD", "STORE_CREDIT"}, "the journal has these bookings already, and they must not change"
        assert [list_links(read(api, order))[-1] for order in orders] == [
            ("SWAP", new["order_id"]),
            ("SWAP", old["order_id"]),
            ("EXCHANGE", done["sale"]["order_id"]),
            ("EXCHANGE", done["returned"]["order_id"]),
        ]
        assert list_refunds(api.on(new, verb="DELETE")) == [("CARD", "11.50", "0.00")]
