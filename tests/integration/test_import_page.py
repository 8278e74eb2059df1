"""The page `/import` in a real browser: a file is looked at, brought in while the store fails, and taken back.

The tests need Chromium and its driver (Debian: chromium, chromium-driver).
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import pytest
from selenium.webdriver.common.by import By
from selenium.webdriver.support.select import Select

from store_manager.app import create_app
from tests.support import shops
from tests.support.browsers import find_barriers, served, start_chrome
from tests.support.ring_page import one, until

if TYPE_CHECKING:
    from collections.abc import Iterator
    from pathlib import Path

    from flask.testing import FlaskClient
    from selenium.webdriver import Chrome

    from store_manager.database.connections import Database
    from store_manager.settings import Settings

PHONE = {"width": 390, "height": 844, "deviceScaleFactor": 1, "mobile": True}


class Faults:
    """The store, which does the next `count` changes of batches, and loses their answers."""

    def __init__(self, app: Any) -> None:
        self._app = app
        self.count = 0

    def __call__(self, environ: dict[str, Any], start_response: Any) -> Any:
        is_change = environ["PATH_INFO"].startswith("/batches/") and "preview" not in environ["QUERY_STRING"]
        if self.count and is_change and environ["REQUEST_METHOD"] in ("POST", "DELETE"):
            self.count -= 1
            list(self._app(environ, lambda *_: None))
            start_response("502 Bad Gateway", [])
            return []
        return self._app(environ, start_response)


@pytest.fixture(scope="module")
def client(settings: Settings, database: Database) -> FlaskClient:
    return create_app(settings, database).test_client()


@pytest.fixture(scope="module")
def faults(client: FlaskClient) -> Faults:
    return Faults(client.application)


@pytest.fixture(scope="module")
def chrome(faults: Faults) -> Iterator[Chrome]:
    """A browser that shows the page in English."""
    driver = start_chrome()
    driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", PHONE)
    with served(faults) as address:
        driver.get(f"{address}/import?lang=en")
        yield driver
        driver.quit()


def look(page: Chrome, file: Path) -> None:
    """Choose a file and ask what it would change."""
    page.refresh()
    one(page, "#file").send_keys(str(file))
    one(page, "#look").click()
    until(lambda: one(page, "#result").is_displayed() or one(page, "#failure").is_displayed())


def shown(page: Chrome, selector: str) -> str:
    return one(page, selector).text


def test_a_file_is_looked_at_brought_in_once_and_taken_back(
    chrome: Chrome, client: FlaskClient, faults: Faults, tmp_path: Path
) -> None:
    known, new, wrong = shops.new_product(name="Cup"), shops.new_key(), shops.new_key()
    file = tmp_path / "Été.csv"
    rows = [f"{known.sku};<b>Mug</b>;29,99", f"{new};Lampe;1 234,50 $", f"{wrong};Tasse;5 €"]
    file.write_text("\n".join(["Réf;Nom;Prix;Couleur", *rows]), "cp1252")

    look(chrome, file)
    assert shown(chrome, "#sums").split("\n") == ["1 new", "1 changed", "1 with a wrong cell"]
    assert "Not read: D “Couleur”" in shown(chrome, "#remarks")
    tables = shown(chrome, "#tables")
    assert "C4 “5 €” is not in" in tables
    assert f"{known.sku} · Nom: Cup → <b>Mug</b>" in tables
    assert f"{new} · new: Lampe, 1234.50" in tables
    assert find_barriers(chrome) == []
    assert chrome.execute_script("return document.documentElement.scrollWidth") <= PHONE["width"]
    assert not client.get(f"/products?sku={new}").json["products"]

    faults.count = 2
    one(chrome, "#start").click()
    until(lambda: "Done" in shown(chrome, "#outcome"))
    [lamp] = client.get(f"/products?sku={new}").json["products"]
    assert lamp["price"] == "1234.50"

    look(chrome, file)
    assert "2 as they are" in shown(chrome, "#sums")
    one(chrome, "#take-back").click()
    chrome.switch_to.alert.accept()
    until(lambda: "Taken back: 2 rows." in shown(chrome, "#outcome"))
    assert not client.get(f"/products?sku={new}").json["products"]
    assert client.get(f"/products/{known.product_id}").json["name"] == "Cup"


def test_a_quantity_is_a_delivery_if_people_say_so(chrome: Chrome, client: FlaskClient, tmp_path: Path) -> None:
    mouse, file = shops.new_product(5), tmp_path / "delivery.csv"
    file.write_text(f"sku;qty\n{mouse.sku};30\n")
    look(chrome, file)
    assert "Say what the file is: stock, delivery" in shown(chrome, "#failure")
    chrome.find_element(By.CSS_SELECTOR, "[value=delivery]").click()
    one(chrome, "#look").click()
    until(lambda: "Give the delivery a reference" in shown(chrome, "#failure"))
    one(chrome, "#reference").send_keys(shops.new_key())
    one(chrome, "#look").click()
    until(lambda: one(chrome, "#result").is_displayed())
    assert "in stock: 5 → 35" in shown(chrome, "#tables")
    one(chrome, "#start").click()
    until(lambda: "Done" in shown(chrome, "#outcome"))
    assert client.get(f"/stocks/{mouse.product_id}").json["quantity"] == 35


def test_an_unclear_price_is_assigned_once_and_refused_rows_are_saved(chrome, client, tmp_path):
    sku, file = shops.new_key(), tmp_path / "list.csv"
    file.write_text(f"SKU,Name,Price,Retail price,{shops.new_key()}\n{sku},Mug,4,10,\nB2,Cup,1,ask,\n")
    look(chrome, file)
    assert "Several columns" in shown(chrome, "#failure")
    Select(one(chrome, "#column-D")).select_by_value("price")
    one(chrome, "#look").click()
    until(lambda: one(chrome, "#result").is_displayed())
    one(chrome, "#start").click()
    until(lambda: "Done, but" in shown(chrome, "#outcome"))
    assert client.get(f"/products?sku={sku}").json["products"][0]["price"] == "10.00"
    look(chrome, file)
    assert "D “Retail price” → Price" in shown(chrome, "#remarks")
    chrome.execute_cdp_cmd("Browser.setDownloadBehavior", {"behavior": "allow", "downloadPath": str(tmp_path)})
    one(chrome, "#corrections").click()
    saved = tmp_path / "To correct.csv"
    until(lambda: saved.exists() and "B2,Cup,1,ask,,D3" in saved.read_text())
