"""The note on a customer: colleagues share it, and nothing but its own operations shows it."""

import logging
from uuid import uuid4

import pytest

from store_manager.services.customers import users
from store_manager.services.till_records import seals
from tests.support.database.words import find_tables_with
from tests.support.effect_operations import DOCUMENT
from tests.support.races import follow_once
from tests.support.servers.mail_servers import SENDER, with_settings
from tests.support.servers.webhook_receivers import advance_feed
from tests.support.shop.invoices import invoicing_shop
from tests.support.shop.sale_items import new_item
from tests.support.shop.web_shops import KeyClient, closed_store

MARKER = "zygomycosis"
READ_AREAS = {"users", "orders", "invoices", "quotes", "mails", "events", "changes", "batches", "gift-cards"}


@pytest.fixture
def url(api):
    return f"/users/{api.post('/users', {'name': 'Zoé'})['user_id']}/note"


def etag_of(api, url):
    return api.request("GET", url).headers["ETag"]


def test_colleagues_do_not_overwrite_each_other_unnoticed(api, url):
    empty = etag_of(api, url)
    first = api.request("PUT", url, {"note": "No nuts\nÉpipen"}, If_Match=empty).headers["ETag"]
    api.request("PUT", url, {"note": "No milk"}, If_Match=empty, status=412)
    api.request("DELETE", url, If_Match=empty, status=412)
    assert api.request("PUT", url, {"note": "No nuts\nÉpipen"}, If_Match=empty).headers["ETag"] == first, "a retry"

    api.call("PATCH", url.removesuffix("/note"), phone="514 555-0102")
    api.request("DELETE", url, If_Match=first)
    assert api.get(url) == {"note": None}
    api.request("PUT", url, {"note": "No milk"}, If_Match=empty, status=412)


def test_a_note_that_a_colleague_writes_at_the_same_moment_stays(api, url, monkeypatch):
    empty = etag_of(api, url)
    follow_once(monkeypatch, users, "get", lambda _: api.call("PUT", url, note="No nuts"))
    api.request("PUT", url, {"note": "No milk"}, If_Match=empty, status=412)
    assert api.get(url) == {"note": "No nuts"}


def test_a_note_has_1_to_500_characters(api, url):
    assert api.call("PUT", url, note="🥜" * 500) == {"note": "🥜" * 500}
    for wrong in ("é" * 501, " \n", None):
        assert api.call("PUT", url, note=wrong, status=400)["errors"][0]["param"] == "note"


def test_neither_a_viewer_nor_a_web_shop_gets_at_a_note(app):
    with closed_store(app) as owner:
        web_shop = KeyClient(app, "Web", "webshop")
        url = f"/users/{web_shop.post('/users', {'name': 'Zoé'})['user_id']}/note"
        KeyClient(app, "Ada", "clerk").call("PUT", url, note="No nuts")
        for caller in (web_shop, KeyClient(app, "Screen", "viewer")):
            for method, body in (("GET", None), ("PUT", {"note": "No milk"}), ("DELETE", None)):
                caller.request(method, url, body, status=403)
        assert owner.get(url) == {"note": "No nuts"}


def test_a_note_is_in_no_other_table_response_paper_record_or_log(api, database, caplog):
    caplog.set_level(logging.DEBUG, logger="store_manager")
    address = {"street": "5, rue Émile", "postcode": "69002", "city": "Lyon", "country": "FR"}
    person, key = {"name": "Zoé Roy", "email": f"{uuid4().hex}@example.ca"} | address, uuid4().hex

    def create():
        return api.post("/users", person, Idempotency_Key=key, Till_Records="customers")

    user_id = create()["user_id"]
    url, basket = f"/users/{user_id}", {"items": [new_item()], "user_id": user_id}
    api.call("PUT", f"{url}/note", note=MARKER)
    with invoicing_shop(), with_settings(api.app, smtp_host="127.0.0.1", smtp_from=SENDER):
        api.call("PUT", f"{url}/account", limit=100)
        sale = api.post("/sales", basket | {"payments": [{"method": "STORE_ACCOUNT"}]}, Till_Records="customers")
        number = api.on(sale, "invoices", status=201)["number"]
        api.on(sale, "mails", status=202)
        quote = api.post("/quotes", basket)
        shown = [
            repeated := create(),
            *map(seals.unseal, [*repeated["till_records"], *sale["till_records"]]),
            api.call("PATCH", url, phone="514 555-0102"),
            api.call("PUT", f"{url}/note", note=MARKER * 50, status=400),
            api.request("PUT", f"{url}/note", {"note": f"{MARKER}!"}, If_Match='"0"', status=412).text,
            api.post("/batches/customers", {"lines": [{"user_id": user_id, "name": "Zoé Roy-Li"}]}),
            api.get("/users/twins?phone=5145550102"),
        ]
        advance_feed()
        ids = {"user_id": user_id, "order_id": sale["order_id"], "number": number, "quote_id": quote["quote_id"]}
        responses = read_everything(api, ids)

    assert {path for path, text in responses if MARKER in text} == {"/users/{user_id}/note", "/users/{user_id}/export"}
    assert {"/users", "/invoices/{number}.html"} <= {path for path, text in responses if "Zoé Roy" in text}
    assert MARKER not in f"{shown} {[vars(record) for record in caplog.records]}"
    assert api.get(f"/users?search={MARKER}")["users"] == []
    assert "note" in [change["details"] for change in api.get("/changes")["changes"]]
    assert find_tables_with(database, MARKER[:6]) == {"users"}


def read_everything(api, ids):
    """Return each path that these ids fill, with its responses as JSON and as CSV, or its paper."""
    client, responses = api.app.test_client(), []
    for path, item in DOCUMENT["paths"].items():
        url = path.format_map(ids) if all(part.partition("}")[0] in ids for part in path.split("{")[1:]) else None
        if url and "get" in item and path.split("/")[1] in READ_AREAS:
            responses += [(path, client.get(url, headers={"Accept": form}).text) for form in ("*/*", "text/csv")]
    return responses
