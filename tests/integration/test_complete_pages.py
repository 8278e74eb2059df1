"""The pages save whole tables, and say when they show only a part of a list."""

from store_manager.app import create_app
from store_manager.http import csv as tables
from store_manager.services.common.pages import Page
from store_manager.services.orders import lifecycle
from tests.support import shops
from tests.support.browsers import served, start_chrome
from tests.support.waiting import until


def test_an_export_has_all_parts_of_a_long_table(settings, database, monkeypatch, tmp_path):
    app = create_app(settings, database)
    for _ in range(3):
        shops.new_user(name="Zoé")
    whole = app.test_client().get("/users", headers={"Accept": "text/csv"}).data
    monkeypatch.setattr(tables, "MAX_PAGES", 1)
    monkeypatch.setattr(tables, "MAX_ENTRIES", min(whole.count(b"\n") // 3, 100))
    with served(app) as address, start_chrome() as chrome:
        chrome.get(f"{address}/import")
        chrome.execute_cdp_cmd("Browser.setDownloadBehavior", {"behavior": "allow", "downloadPath": str(tmp_path)})
        chrome.find_element("css selector", "[data-export='/users']").click()
        until(lambda: [file for file in tmp_path.glob("*.csv") if file.stat().st_size])
    assert next(tmp_path.glob("*.csv")).read_bytes() == whole


def test_the_counter_says_that_more_orders_are_open_than_it_shows(settings, database, monkeypatch):
    monkeypatch.setattr(lifecycle, "find_page", lambda **_: Page([], "more"))
    with served(create_app(settings, database)) as address, start_chrome() as chrome:
        chrome.get(f"{address}/counter?lang=en#orders")
        until(lambda: "more orders than" in chrome.find_element("id", "view-orders").text)
