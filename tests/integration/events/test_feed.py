"""`GET /events`: every change is followed by an event, also after a crash."""

from datetime import timedelta
from io import BytesIO
from uuid import UUID, uuid4

import pytest
from PIL import Image

from store_manager import clocks
from store_manager.dao import clock_resets as clock_reset_rows
from store_manager.dao import metadata as metadata_rows
from store_manager.dao import products as product_rows
from store_manager.dao import stocks as stock_rows
from store_manager.services.catalogue import products as catalogue
from store_manager.services.events import feed, watermark
from store_manager.services.orders import crash_recovery
from store_manager.services.purchasing import settling
from store_manager.services.stock import balances
from store_manager.services.system import restores
from tests.support.crashes import crash_in
from tests.support.servers.webhook_receivers import advance_feed, skip_earlier_events
from tests.support.shop.invoices import BUYER, invoicing_shop
from tests.support.shop.locations import limit_caller
from tests.support.shop.purchasing import purchase
from tests.support.shop.sale_items import new_item


@pytest.fixture
def news(api):
    """Returns the events since its last call."""
    skip_earlier_events()
    page = api.call("GET", "/events")
    assert page["events"] == []

    def read(advance=advance_feed):
        advance()
        found = set()
        while True:
            page.update(api.call("GET", f"/events?limit=2&after={page['next']}"))
            found |= {(one["kind"], one["id"], one["location"]) for one in page["events"]}
            if not page["has_more"]:
                return found

    return read


def test_each_change_is_followed_by_its_events(api, news):
    key = api.call("POST", "/products", sku=uuid4().hex, name="Tea", price="5")["product_id"]
    product, stock, item = ("PRODUCT", key, None), ("STOCK", key, "main"), {"product_id": key, "quantity": 1}
    user = api.call("POST", "/users", name="Ann", email=f"{uuid4().hex}@example.ca")["user_id"]
    assert news() == {product, ("CUSTOMER", user, None)}
    api.call("PUT", f"/stocks/{key}", quantity=5)
    assert api.send("PATCH", f"/products/{key}", price="6").status_code == 200
    assert news() == {product, stock}
    order = api.place(item)
    both = {("ORDER", order["order_id"], "main"), stock}
    assert news() == both
    api.on(order, verb="PATCH", note="Ring twice")  # this intent is withdrawn
    assert news() == both
    api.call("POST", "/orders", status=409, items=[item | {"quantity": 99}])
    assert news() == {stock}
    assert news() == set()
    assert 0 <= api.send("GET", "/health").json["events_lag_s"] < 120
    assert "\nstore_events_lag_seconds " in api.send("GET", "/metrics").text


def test_a_sale_of_packs_on_account_has_events_but_the_account_and_the_invoice_have_none(api, news):
    with invoicing_shop():
        can, user_id = new_item("2.00", on_hand=12)["product_id"], api.call("POST", "/users", **BUYER)["user_id"]
        pack = api.call("POST", "/products", sku=uuid4().hex, name="Six", price="9", pack_of=can, pack_units=6)
        news()
        api.call("PUT", f"/users/{user_id}/account", limit=100)
        item = {"product_id": pack["product_id"], "quantity": 1}
        sale = api.sell(item, user_id=user_id, payments=[{"method": "STORE_ACCOUNT"}])
        assert news() == {("ORDER", sale["order_id"], "main"), ("STOCK", can, "main")}
        paths = (f"/orders/{sale['order_id']}", f"/users/{user_id}")
        copy = [api.get(path) for path in paths]
        api.call("POST", f"/users/{user_id}/account/payments", amount=5, method="CARD")
        api.on(sale, "invoices", status=201)
        assert (news(), [api.get(path) for path in paths]) == (set(), copy)  # a follower's copy is still true


def test_an_import_and_a_transfer_have_events(api, news, chain, monkeypatch):  # noqa: ARG001
    sku = uuid4().hex
    api.call(
        "POST",
        "/batches/products",
        status=207,
        key=sku,
        lines=[{"sku": sku, "name": "Tea", "price": "5", "quantity": 3}],
    )
    key = api.call("GET", f"/products?sku={sku}")["products"][0]["product_id"]
    assert news() == {("PRODUCT", key, None), ("STOCK", key, "main")}
    body = {"from": "main", "to": "north", "items": [{"product_id": key, "quantity": 1}]}
    transfer = api.call("POST", "/transfers", **body)["transfer_id"]
    assert news() == {("TRANSFER", transfer, "main"), ("TRANSFER", transfer, "north")}
    api.call("POST", f"/transfers/{transfer}/dispatch")
    advance_feed()
    limit_caller(monkeypatch, "north")
    assert news(lambda: None) == {("TRANSFER", transfer, "north"), ("STOCK", key, "north")}


def test_photos_offline_sales_expiry_and_undo_have_events_for_the_roles_that_may_read_them(api, news, monkeypatch):
    item, photo = new_item(), BytesIO()
    key, unpaid = item["product_id"], api.place(item)["order_id"]
    stock = ("STOCK", key, "main")
    sold = {"sku": product_rows.find(UUID(key)).sku, "quantity": 1, "unit_price": 2}
    past = {"number": uuid4().hex[:12], "sold_at": "2008-06-26T12:00Z", "items": [sold]}
    history = api.call("POST", "/batches/history", status=207, lines=[past])["batch_id"]
    [imported] = api.call("GET", f"/orders?search={past['number']}")["orders"]
    added = api.call(
        "POST", "/batches/adjustments", status=207, lines=[{"product_id": key, "delta": 2, "reason": "FOUND"}]
    )["batch_id"]
    news()
    for batch_id in (history, added):
        api.call("DELETE", f"/batches/{batch_id}", status=207)
    assert news() == {("ORDER", imported["order_id"], "main"), stock}
    Image.new("RGB", (8, 8)).save(photo, "PNG")
    api.app.test_client().put(f"/products/{key}/photo", data=photo.getvalue(), content_type="image/png")
    sale = api.sell(item, sold_at=f"{(clocks.now() - timedelta(days=2)).isoformat()}Z")
    assert news() == {("PRODUCT", key, None), ("ORDER", sale["order_id"], "main"), stock}
    crash_recovery.expire(UUID(unpaid), placed_before=clocks.now())
    assert news() == {("ORDER", unpaid, "main"), stock}
    api.sell(item, user_id=api.call("POST", "/users", name="Ann")["user_id"])
    advance_feed()
    limit_caller(monkeypatch, "main", role="viewer")
    assert news(lambda: None) == {stock}


@pytest.mark.parametrize(("skipped", "result"), [("move_stock", lambda *_: []), ("settle", lambda one: one)])
def test_a_purchase_order_and_its_repair_by_the_audit_have_events(api, news, monkeypatch, skipped, result):
    item = new_item()
    news()
    order = purchase(api, item | {"unit_cost": "2.00"}).sent()
    both = {("PURCHASE_ORDER", str(order.id), "main"), ("STOCK", item["product_id"], "main")}
    with monkeypatch.context() as planted:
        planted.setattr(settling, skipped, result)
        order.post("arrivals", item)
        assert news() == both
    [finding] = order.audit(timedelta(0))
    finding.repair()
    assert news() == both


def test_the_feed_waits_for_recovery(api, news):
    order = api.place(new_item())

    def advance_without_recovery():
        with watermark.advancing(timedelta(0)):
            pass

    assert ("ORDER", order["order_id"], "main") not in news(advance_without_recovery)
    assert ("ORDER", order["order_id"], "main") in news()


def test_a_write_that_arrives_after_its_event_is_refused(news, monkeypatch):
    key = UUID(new_item()["product_id"])
    product, late = product_rows.find(key), []
    news()
    with crash_in(product_rows, "change"):
        catalogue.change(key, {"name": "Late"}, None)
    with monkeypatch.context() as planted, pytest.raises(ZeroDivisionError):  # noqa: PT012
        planted.setattr(stock_rows, "commit", lambda *batch: late.append(batch) or 1 / 0)
        balances.count(key, 7, None)
    assert news() == {("PRODUCT", str(key), None), ("STOCK", str(key), "main")}
    assert not product_rows.change(product, {"name": "Late"})
    assert not stock_rows.commit(*late[0])


def test_a_program_without_a_cursor_catches_up_from_a_time(api, travel):
    def list_ids(since):
        pages = [api.call("GET", f"/events?since={(since + timedelta(hours=2)).isoformat()}+02:00")]
        while pages[-1]["has_more"]:
            pages.append(api.call("GET", f"/events?after={pages[-1]['next']}"))
        return {one["id"] for page in pages for one in page["events"]}

    skip_earlier_events()
    product_id = new_item()["product_id"]
    after_change = clocks.now() + clocks.TICK
    with travel.by(hours=1):  # the feed lags, so it still owes the event
        cursor = api.call("GET", f"/events?since={clocks.now().isoformat()}Z")["next"]
    advance_feed()
    assert product_id in str(api.call("GET", f"/events?after={cursor}"))
    with travel.by(days=3):
        assert product_id in list_ids(after_change)  # the intent of a slow call is older than its change
        assert product_id not in list_ids(after_change + feed.OVERLAP)


def test_a_time_from_which_the_feed_would_have_gaps_is_refused(api, travel, monkeypatch):
    url = f"/events?since={clocks.now().isoformat()}Z"
    api.call("GET", f"{url}&after={api.call('GET', url)['next']}", status=400)
    api.call("GET", "/events?since=9999-12-31T23:59Z", status=400)
    api.call("GET", "/events?since=0001-01-01T00:00Z", status=410)
    with travel.by(days=28):
        api.call("GET", url, status=410)
    with monkeypatch.context() as patch:
        patch.setattr(restores, "find_time", clocks.now)
        api.call("GET", url, status=410)
    monkeypatch.setattr(clock_reset_rows, "find_mark", clocks.now().isoformat)
    api.call("GET", url, status=410)


def test_a_cursor_expires_by_age_and_by_a_restore(api, travel):
    skip_earlier_events()
    url = f"/events?after={api.call('GET', '/events')['next']}"
    api.call("GET", "/events?after=nonsense", status=400)
    with travel.by(days=29):
        assert api.call("GET", url, status=410)["code"] == "CURSOR_EXPIRED"
    restores.record()
    try:
        api.call("GET", url, status=410)
        api.call("GET", f"/events?after={api.call('GET', '/events')['next']}")
    finally:
        metadata_rows.record(restores.RESTORED, "")


def test_a_sale_of_packs_has_an_event_for_the_stock_of_their_base_product(api, news):
    base_id = new_item()["product_id"]
    pack = api.call("POST", "/products", sku=uuid4().hex, name="Two", price="3.00", pack_of=base_id, pack_units=2)
    news()
    api.sell({"product_id": pack["product_id"], "quantity": 1})
    assert [event for event in news() if event[0] == "STOCK"] == [("STOCK", base_id, "main")]
