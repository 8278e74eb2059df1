"""Tables and lists are complete, or say where the rest is. Their columns can be used for bookkeeping."""

from dataclasses import replace
from datetime import datetime
from itertools import chain
from zoneinfo import ZoneInfo

import pytest

from store_manager.app import create_app
from store_manager.http import csv
from store_manager.http.contexts import EXTENSION
from store_manager.services.access import keys
from tests.support.effect_operations import OPERATIONS, prepare
from tests.support.effects import CASES
from tests.support.effects.shop import Shop
from tests.support.shop.owners import sign_in
from tests.support.spreadsheets import CSV, rows_of

PAGED = {name for name, (_, _, fields) in OPERATIONS.items() if {"?cursor", "?limit"} <= set(fields) and CASES[name]}
LISTS = sorted(PAGED - {"read_catalogue"})  # a till's copy of the catalogue is JSON only


@pytest.fixture
def shop(app):
    with Shop(app.test_client()) as shop:
        yield shop


@pytest.mark.parametrize("operation", LISTS)
def test_every_table_that_is_cut_links_to_its_next_row(shop, monkeypatch, operation):
    shops = (shop.enter_context(Shop(shop.client)) for _ in CASES[operation])  # two cases may use the same names
    calls = chain.from_iterable(map(prepare, CASES[operation], shops, strict=False))
    url = next(call.url for call in calls if "?cursor" in call.vary)
    monkeypatch.setattr(csv, "MAX_PAGES", 1)
    expected = rows_of(shop.client.get(url, headers=CSV))
    monkeypatch.setattr(csv, "MAX_ENTRIES", 1)
    first = shop.client.get(url, headers=CSV)
    second = shop.client.get(url.partition("?")[0] + first.headers["Link"][1:].partition(">")[0], headers=CSV)
    found = rows_of(first) + rows_of(second)
    assert found
    assert found == expected[: len(found)]


def test_a_ranking_as_a_table_has_all_entries_unless_a_limit_is_given(shop):
    sold = {shop.product(3) for _ in range(21)}
    shop.order(*sold, steps=["payment"])
    url = "/orders/reports/best-sellers"
    assert sold <= {row["product_id"] for row in rows_of(shop.client.get(url, headers=CSV))}
    assert len(rows_of(shop.client.get(f"{url}?limit=2", headers=CSV))) == 2


@pytest.mark.parametrize("zone", ["Pacific/Pago_Pago", "Pacific/Kiritimati"])  # one is always on another day than UTC
def test_the_table_of_orders_ends_with_each_lines_refund_and_the_stores_day(shop, settings, database, zone):
    user_id, returned = shop.user(), shop.product(3)
    url = shop.order(returned, shop.product(3), user_id=user_id, steps=["payment", "fulfilment"])
    order = shop.send("POST", f"{url}/returns", {"items": [{"product_id": returned, "quantity": 1}], "refund": 5})
    day = str(datetime.fromisoformat(order["created_at"]).astimezone(ZoneInfo(zone)).date())

    client = create_app(replace(settings, store_timezone=zone), database).test_client()
    rows = rows_of(client.get(f"/orders?user_id={user_id}", headers=CSV))
    assert [(row["lines.refunded"], row["day"]) for row in rows] == [("5.00", day), ("0.00", day)]
    columns = list(rows[0])
    assert {"lines.refunded", "day"} <= set(columns[columns.index("updated_at") :])


def test_a_refusal_says_when_it_does_not_list_every_wrong_field(shop):
    problem = shop.client.post("/orders", json={"items": [{}] * 120}).json
    assert (len(problem["errors"]), problem["detail"]) == (
        100,
        "At least 100 fields are not valid; only these are listed",
    )


def test_a_role_that_may_not_see_people_finds_no_name_in_the_changes(settings, database):
    app = create_app(settings, database)
    [client] = sign_in(app, "Marguerite")
    Shop(client).product()
    keys.remove(keys.create("Marguerite", "clerk").key)
    assert client.get("/changes").text.count("Marguerite") == 2

    app.extensions[EXTENSION].roles["owner"] -= {"list_users"}
    for headers in ({}, CSV):
        response = client.get("/changes?limit=20", headers=headers)
        assert (response.status_code, "Marguerite" in response.text) == (200, False)
    assert client.get("/changes?by=Marguerite").status_code == 403
