"""Orders of other systems: references, SKUs and cancelling. And finding a sale by what the customer has in hand."""

from uuid import UUID

import pytest

from store_manager.dao import indexes as index_rows
from store_manager.dao import orders as order_rows
from store_manager.services.indexes import order_search
from store_manager.services.orders import lifecycle
from store_manager.services.orders.payment_entries import Tender
from tests.support import audits
from tests.support.shop.sale_items import CARD, new_item, stock_of
from tests.support.shop.staff import Team, reopen
from tests.support.shop.tills import TillClient, configured_shop, pick


def find(api, **query):
    """Return the ids of the orders on all pages."""
    response = api.app.test_client().get("/orders", query_string=query)
    assert response.status_code == 200, response.text
    page = response.json
    return ids(*page["orders"]) + (find(api, **query | {"cursor": page["next"]}) if page["next"] else [])


def ids(*orders):
    return [one["order_id"] for one in orders]


def test_an_order_is_found_by_its_present_reference_and_listed_with_what_is_due(api):
    item = new_item("10.00")
    order, other = api.place(item, reference=" WEB-1001 "), api.sell(item, reference="WEB-100-1")
    api.on(order, "payment", method="CARD", amount="4.00")
    [listed] = api.get("/orders?reference=web-1001")["orders"]
    assert pick(listed, "reference paid due") == ["WEB-1001", "4.00", "6.00"]
    assert find(api, search="web 1001") == ids(other, order)
    assert find(api, reference="WEB-1001", status="PAID") == []
    api.on(order, verb="PATCH", reference="WEB-1002")
    assert (find(api, reference="WEB-1001"), find(api, search="WEB-1002")) == ([], ids(order))


def test_a_sale_is_found_by_the_reference_of_each_payment(api):
    item = new_item()
    sale = api.sell(item, payments=[CARD | {"amount": "1.00", "reference": "Chèque 77"}, CARD | {"reference": "ch_3N"}])
    order = api.on(api.place(item), "payment", method="CARD", reference="ch_4M")
    offline = api.sell(item, payments=[CARD | {"reference": "ch_5K"}], sold_at=sale["created_at"])
    found = [find(api, search=typed) for typed in ("cheque 77", "CH_3N", "ch_4M", "ch_5K")]
    assert found == [ids(sale), ids(sale), ids(order), ids(offline)]


@pytest.mark.parametrize("limit", [1, 2, 50])
def test_the_orders_of_a_buyer_and_those_with_a_note_share_their_pages(api, limit):
    item, word = new_item(), f"Ro{'y' * limit}al"
    buyer, noted = api.post("/users", {"name": word})["user_id"], item | {"note": f"For {word}"}
    sales = [(item, buyer), (noted, None), (noted, None), (noted, buyer), (item, buyer), (item, buyer), (noted, None)]
    sold = ids(*(api.sell(one, user_id=user_id) for one, user_id in sales))
    assert find(api, search=word, limit=limit, sort="oldest") == sold
    assert find(api, search=word, limit=limit) == sold[::-1]


def test_a_sale_is_found_by_its_till_and_receipt_number(app):
    with configured_shop(tills=[{"till": "front", "name": "Entrée"}, {"till": "side", "name": "Till 2"}]):
        front, side, sold = TillClient(app, "front"), TillClient(app, "side"), []
        for shift, sales in enumerate((2, 0, 1, 1), 1):
            sold += [front.sell_units() for _ in range(sales)]
            front.post(f"{front.shift(shift)}/closing", {"counted": "0.00"})
        front.take_back(sold[0])
        beside = side.sell_units()
        found = [find(front, till="front", receipt_number=number) for number in range(1, 7)]
        assert found == [*map(ids, sold), ids(sold[0]), []]
        for typed in ("front 3", "Caisse ENTREE nº 3", "#3", "Receipt no. 3"):
            assert find(front, search=typed) == ids(sold[2]), typed
        assert (find(front, search="1"), find(front, search="till 2 1")) == (ids(beside, sold[0]), ids(beside))
        assert find(front, search="2.01") == []  # an amount
        front.get("/orders?receipt_number=1", status=400)


def test_items_may_name_a_sku(api):
    item, by_sku = new_item(sku="TEA-7"), {"sku": " tea-7", "quantity": 2}
    order = api.place(by_sku, key="web-7")
    api.on(order, "items", "PUT", items=[by_sku | {"quantity": 3}])
    api.sell(by_sku)
    assert stock_of(item) == (48, 3)
    for wrong in (item | by_sku, {"quantity": 1}):
        api.place(wrong, status=400)
    api.request("DELETE", f"/products/{item['product_id']}")
    assert ids(api.place(by_sku, key="web-7")) == ids(order)
    refused = api.send("POST", "/orders", items=[by_sku])
    assert (refused.json["code"], "items[0].sku" in refused.text) == ("REFERENCE_INVALID", True)
    [flag] = api.sell(by_sku | {"unit_price": "10.00"}, sold_at=order["created_at"])["flags"]
    assert pick(flag, "kind actual") == ["PRODUCT", "tea-7"]


def test_a_clerk_cancels_only_her_own_order_without_a_payment(app, monkeypatch):
    try:
        team = Team(app)
        ada, items = team.till_of(team.add("Ada")), [{"product_id": team.product(), "quantity": 1}]
        own, paid, raced, foreign = (
            who.post("/orders", json={"items": items}).headers["Location"] for who in (ada, ada, ada, team.owner)
        )
        ada.post(f"{paid}/payment", json=CARD | {"amount": "1.00"})
        assert ada.delete(own, headers={"If-Match": '"1"'}).status_code == 412
        assert [ada.delete(url).status_code for url in (own, own, paid, foreign)] == [200, 200, 403, 403]
        assert ada.delete(paid).json["detail"].endswith("or one with a payment.")
        cancel = lifecycle.cancel

        def pay_first(order_id, version):
            lifecycle.pay(order_id, Tender("CARD"))
            return cancel(order_id, version)

        monkeypatch.setattr(lifecycle, "cancel", pay_first)
        assert ada.delete(raced).json["approval_request"].startswith("cancel_order:")
        assert ada.get(raced).json["status"] == "PAID"
    finally:
        reopen(app)


def test_the_audit_restores_a_lost_term_and_asks_for_none_of_a_sale_that_predates_the_index(api):
    insert = order_rows.insert

    def insert_as_version_1_3(order):
        order.head.indexes_payments = None
        return insert(order)

    item, payments = new_item(), [CARD | {"reference": "slip 9"}]
    with pytest.MonkeyPatch.context() as planted:
        planted.setattr(order_rows, "insert", insert_as_version_1_3)
        api.sell(item, payments=payments)
    sale = api.sell(item, payments=payments)
    index_rows.remove(order_search.rows_of(lifecycle.get(UUID(sale["order_id"]))))
    [finding] = audits.find_wrong()
    finding.repair()
    assert find(api, search="slip 9") == ids(sale)
