"""Swaps in one request. In Quebec, 10.00 costs 11.50 with taxes."""

from contextlib import contextmanager
from datetime import timedelta
from uuid import UUID, uuid4

import pytest

from store_manager import clocks
from store_manager.dao import orders as order_rows
from store_manager.dao import users as user_rows
from store_manager.errors import DatabaseUnavailable
from store_manager.models.claims import ResourceState
from store_manager.services.money import gift_cards
from store_manager.services.orders import crash_recovery, fulfilments, lifecycle, swap_endings
from store_manager.services.recovery import recovery
from store_manager.services.stock import reservations
from tests.support.shop.previews import list_announced
from tests.support.shop.sale_items import CARD, new_item, pick, stock_of

pytestmark = pytest.mark.usefixtures("till")

ADDRESS = {"name": "Zoé Roy", "street": "8, rue Neuve", "city": "Laval"}


def paid_order(api, *items, payment=CARD, **body):
    return api.on(api.place(*items, **body), "payment", **payment)


def read(api, order):
    return api.on(order, verb="GET")


def swap(api, old, cancelled, item, status=201, key=None, **body):
    body |= {"cancelled": [cancelled], "items": [item]}
    return api.post(f"/orders/{old['order_id']}/swaps", body, status=status, Idempotency_Key=key or str(uuid4()))


def list_money(order):
    return [pick(entry, "kind method amount purpose") for entry in order["entries"]]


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


def test_the_new_order_gets_the_details_and_the_refund_of_the_old_one_and_the_rest_stays_due(api, till):
    red, blue = new_item("10.00"), new_item("20.00")
    user_id = api.post("/users", {"name": "Zoé Roy"})["user_id"]
    details = {"user_id": user_id, "note": "Ring", "reference": "WEB-7", "pickup_at": "2041-05-06T14:00:00Z"}
    old = paid_order(api, red, address=ADDRESS, **details)
    old, new = pick(swap(api, old, red, blue, till=till), "old_order new_order")
    assert (old["status"], *pick(new, "status paid due")) == ("CANCELLED", "CONFIRMED", "11.50", "11.50")
    assert [new[name] for name in details] == [old[name] for name in details]
    assert api.on(new, "address", "GET").items() >= ADDRESS.items()
    assert pick(new["entries"][0], "purpose linked_order_id till") == ("SWAP", old["order_id"], till)
    assert (stock_of(red), stock_of(blue)) == ((50, 0), (50, 1))
    assert gift_cards.get_credit(UUID(user_id)).balance == 0


@pytest.mark.parametrize("kept", [0, 1])
def test_the_preview_has_the_rounded_cash_that_the_swap_pays_back(api, till, kept):
    dear, cheap = new_item("100.00"), new_item("15.23")
    old = paid_order(api, dear | {"quantity": 1 + kept}, payment={"tendered": "300.00"})
    preview = api.on(old, "cancellations/preview", items=[dear], swap_total="17.51")
    done = swap(api, old, dear, cheap, till=till, expected_total="17.51")
    assert pick(done["old_order"]["entries"][-1], "method amount rounding") == ("CASH", "97.47", "-0.02")
    assert (preview["refund"], preview["due"], done["new_order"]["status"]) == ("114.98", "0.00", "PAID")
    assert {method: str(amount) for method, amount in list_announced(preview).items()} == {"CASH": "97.45"}


def test_a_refused_swap_changes_nothing(api):
    red, blue = new_item("10.00"), new_item("10.00")
    old = paid_order(api, red)
    path = f"/orders/{old['order_id']}"
    etag = api.request("GET", path).headers["ETag"]
    assert swap(api, old, red, blue, 409, expected_total="9.99")["code"] == "TOTAL_CHANGED"
    assert swap(api, old, red, blue | {"quantity": 51}, 409)["code"] == "STOCK_SHORT"
    assert swap(api, old, blue, blue, 422)["errors"][0]["param"].startswith("cancelled[0]")
    assert swap(api, api.place(red), red, blue, 409)["code"] == "ORDER_STATE_CONFLICT"
    api.post(f"{path}/swaps", {"cancelled": [red], "items": [blue]}, status=412, If_Match='"1"')
    assert (api.request("GET", path).headers["ETag"], stock_of(blue)) == (etag, (50, 0))


def test_the_freed_units_count_as_available_and_keep_their_place_in_the_queue(api):
    cheese = new_item("1.00", 10, on_hand=10)
    old = paid_order(api, cheese)
    later = api.place(cheese, allow_short=True)
    assert swap(api, old, cheese, cheese | {"quantity": 11}, 409)["code"] == "STOCK_SHORT"
    new = swap(api, old, cheese, cheese | {"quantity": 9})["new_order"]
    assert (new["waiting"], read(api, later)["waiting"]) == (False, True)


@pytest.mark.parametrize(
    ("old_price", "new_price", "status"), [("10.00", "0.00", "PAID"), ("0.00", "10.00", "CONFIRMED")]
)
def test_free_goods_are_swapped_too(api, old_price, new_price, status):
    item = new_item(old_price)
    done = swap(api, paid_order(api, item), item, new_item(new_price))
    assert (done["old_order"]["status"], done["new_order"]["status"]) == ("CANCELLED", status)


def test_what_an_account_has_paid_moves_to_the_new_order(api):
    item, user_id = new_item("10.00"), api.post("/users", {"name": "Garage Roy"})["user_id"]
    api.call("PUT", f"/users/{user_id}/account", limit="11.50")
    old = paid_order(api, item, payment={"method": "STORE_ACCOUNT"}, user_id=user_id)
    new = swap(api, old, item, new_item("4.00"))["new_order"]
    assert list_money(new) == [("PAYMENT", "STORE_ACCOUNT", "4.60", "SWAP")]
    assert api.get(f"/users/{user_id}/account")["available"] == "6.90"


def test_the_account_of_a_deleted_customer_pays_nothing_of_the_new_order_and_the_preview_says_so(api):
    item, user_id = new_item("10.00"), api.post("/users", {"name": "Garage Roy"})["user_id"]
    api.call("PUT", f"/users/{user_id}/account", limit="5.00")
    old = paid_order(api, item, payment={"payments": [{"method": "STORE_ACCOUNT"}, CARD]}, user_id=user_id)
    api.post(f"/users/{user_id}/account/payments", {"amount": "5.00", "method": "CARD"})
    assert user_rows.change(user_rows.find(UUID(user_id)), {"state": ResourceState.DELETED})  # as older releases could
    preview = api.on(old, "cancellations/preview", items=[item], swap_total="11.50")
    new = swap(api, old, item, new_item("10.00"))["new_order"]
    assert (new["user_id"], list_money(new)) == (None, [("PAYMENT", "STORE_CREDIT", "6.50", "SWAP")])
    assert preview["due"] == new["due"] == "5.00"


def test_an_account_pays_nothing_of_a_new_order_that_names_no_customer(api):
    item, user_id = new_item("10.00"), api.post("/users", {"name": "Garage Roy"})["user_id"]
    api.call("PUT", f"/users/{user_id}/account", limit="5.00")
    old = paid_order(api, item, payment={"payments": [{"method": "STORE_ACCOUNT"}, CARD]}, user_id=user_id)
    old = api.on(old, "cancellations", swap_to=api.place(item)["order_id"])
    assert (old["carried_over"], api.get(f"/users/{user_id}/account")["debt"]) == ("6.50", "0.00")


@pytest.mark.parametrize("step", [(swap_endings, "complete"), (lifecycle, "pay")], ids=["unconfirmed", "unpaid"])
def test_recovery_finishes_a_swap_whose_old_units_are_cancelled(api, till, travel, step):
    red, blue, key = new_item("10.00"), new_item("10.00"), str(uuid4())
    old = paid_order(api, red)
    with outage_in(*step):
        swap(api, old, red, blue, 503, key, till=till)
    recover(travel)
    new = api.get(f"/orders/{read(api, old)['entries'][-1]['linked_order_id']}")
    assert (new["status"], list_money(new)) == ("PAID", [("PAYMENT", "STORE_CREDIT", "11.50", "SWAP")])
    assert new["entries"][0]["till"] == till
    assert swap(api, old, red, blue, key=key, till=till)["new_order"] == new


def test_recovery_undoes_a_swap_that_has_only_reserved_its_goods(api, travel):
    red, blue, key = new_item("10.00"), new_item("10.00"), str(uuid4())
    old = paid_order(api, red)
    with outage_in(fulfilments, "give_up"):
        swap(api, old, red, blue, 503, key)
    assert stock_of(blue) == (50, 1)
    recover(travel)
    assert (read(api, old)["status"], stock_of(red), stock_of(blue)) == ("PAID", (50, 1), (50, 0))
    assert swap(api, old, red, blue, 409, key)["code"] == "IDEMPOTENCY_KEY_SPENT"


def test_a_request_that_recovery_has_overtaken_cancels_nothing(api, monkeypatch):
    red, blue, give_up = new_item("10.00"), new_item("10.00"), fulfilments.give_up
    old = paid_order(api, red)

    def sleep_through_recovery(*arguments, key, **options):
        crash_recovery.finish_placing(key.resource_id, pending_before=clocks.now() + timedelta(hours=1))
        return give_up(*arguments, key=key, **options)

    monkeypatch.setattr(fulfilments, "give_up", sleep_through_recovery)
    swap(api, old, red, blue, 412)
    assert (*pick(read(api, old), "status paid_back"), stock_of(blue)) == ("PAID", "0.00", (50, 0))


def test_goods_that_a_colleague_hands_over_meanwhile_are_not_swapped(api, monkeypatch):
    red, blue, give_up = new_item("10.00"), new_item("10.00"), fulfilments.give_up
    old = paid_order(api, red)

    def come_second(order_id, *arguments, **options):
        lifecycle.fulfil(order_id)
        return give_up(order_id, *arguments, **options)

    monkeypatch.setattr(fulfilments, "give_up", come_second)
    swap(api, old, red, blue, 412)
    assert (*pick(read(api, old), "status paid_back"), stock_of(blue)) == ("FULFILLED", "0.00", (50, 0))


def test_a_swap_for_more_of_the_same_does_not_get_the_last_unit_that_a_colleague_has_just_taken(api, monkeypatch):
    cheese = new_item("1.00", on_hand=2)
    old = paid_order(api, cheese)
    reserve, taken = reservations.reserve, []

    def come_second(*arguments, **options):
        monkeypatch.setattr(reservations, "reserve", reserve)
        if not taken:
            taken.append(api.place(cheese))
        return reserve(*arguments, **options)

    monkeypatch.setattr(reservations, "reserve", come_second)
    refusal = swap(api, old, cheese, cheese | {"quantity": 2}, 409)
    assert (refusal["code"], *pick(refusal["lines"][0], "requested available")) == ("STOCK_SHORT", 2, 1)
    assert (read(api, old)["status"], stock_of(cheese)) == ("PAID", (2, 2))
    api.on(taken[0], verb="DELETE")
    assert swap(api, old, cheese, cheese | {"quantity": 2})["new_order"]["waiting"] is False


def test_a_switch_of_the_new_goods_tracking_stops_a_simultaneous_swap(api, before):
    red, blue = new_item("10.00"), new_item("10.00", on_hand=0)
    old = paid_order(api, red)
    path = f"/products/{blue['product_id']}"
    api.call("PATCH", path, tracked=False)
    before(order_rows, "insert", lambda: api.call("PATCH", path, tracked=True))  # the swap has read the product
    assert swap(api, old, red, blue, 503)["code"] == "ORDER_GIVEN_UP"
    assert pick(read(api, old), "status paid_back") == ("PAID", "0.00")


def test_an_address_goes_to_all_goods_that_went_to_the_same_place(api):
    red, blue = new_item("10.00"), new_item("5.00")
    old = paid_order(api, red | {"quantity": 3})
    second, third = (swap(api, old, red, blue)["new_order"] for _ in range(2))
    api.on(second, "address", "PUT", **ADDRESS)
    assert [api.on(order, "address", "GET")["city"] for order in (old, second, third)] == ["Laval"] * 3
    api.on(third, "fulfilment")
    api.on(old, "address", "DELETE")
    assert [read(api, order)["has_address"] for order in (old, second, third)] == [False, False, True]


def test_an_address_does_not_replace_another_one_of_the_new_order(api):
    item = new_item("10.00")
    new = api.place(item, address=ADDRESS)
    old = api.on(paid_order(api, item | {"quantity": 2}), "cancellations", items=[item], swap_to=new["order_id"])
    api.on(old, "address", "PUT", **ADDRESS | {"city": "Gatineau"})
    assert api.on(new, "address", "GET")["city"] == "Laval"


@pytest.mark.usefixtures("during_upgrade")
def test_it_waits_for_the_end_of_the_upgrade(api):
    item = new_item("10.00")
    assert swap(api, paid_order(api, item), item, item, 409)["code"] == "UPGRADE_UNFINISHED"
