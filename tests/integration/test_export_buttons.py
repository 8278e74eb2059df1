"""The export buttons of `/import` save whole tables."""

from store_manager.app import create_app
from store_manager.http import csv as tables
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
