"""The page `/counter` in a real browser: a day of a shop, a lost connection, and what axe finds.

The tests need Chromium and its driver (Debian: chromium, chromium-driver).
"""

from __future__ import annotations

import socket
from typing import TYPE_CHECKING, Any
from uuid import uuid4

import pytest
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys

from store_manager.app import create_app
from tests.support.browsers import find_barriers, served, start_chrome
from tests.support.ring_page import one, texts, until
from tests.support.tills import configured_shop

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator

    from flask.testing import FlaskClient
    from selenium.webdriver import Chrome

    from store_manager.database.connections import Database
    from store_manager.settings import Settings

PHONE = {"width": 390, "height": 844, "deviceScaleFactor": 1, "mobile": True}


class Line:
    """The line between the browser and the store, which a test can cut."""

    def __init__(self, app: Callable[..., Iterable[bytes]]) -> None:
        self._app = app
        self.is_cut = False
        self.is_cut_by = ""
        """The path of the call whose answer is lost, and after which the line is cut."""

    def __call__(self, environ: dict[str, Any], start_response: Callable[..., Any]) -> Iterable[bytes]:
        if not self.is_cut:
            answer = self._app(environ, start_response)
            if (environ["REQUEST_METHOD"], environ["PATH_INFO"]) != ("POST", self.is_cut_by):
                return answer
            self.is_cut = True
        else:
            start_response("503 Cut", [])
        environ["werkzeug.socket"].shutdown(socket.SHUT_RDWR)
        return []

    def mend(self) -> None:
        self.is_cut, self.is_cut_by = False, ""


@pytest.fixture(scope="module")
def client(settings: Settings, database: Database) -> FlaskClient:
    return create_app(settings, database).test_client()


@pytest.fixture(scope="module")
def line(client: FlaskClient) -> Line:
    return Line(client.application)


@pytest.fixture(scope="module")
def store(line: Line) -> Iterator[str]:
    """The address of the store, for the browser."""
    with served(line) as address:
        yield address


@pytest.fixture(scope="module")
def chrome() -> Iterator[Chrome]:
    driver = start_chrome()
    yield driver
    driver.quit()


@pytest.fixture
def page(chrome: Chrome, store: str, line: Line) -> Iterator[Chrome]:
    """The counter in English, on a wide screen; afterwards its console has no complaint but those of a cut line."""
    chrome.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", PHONE | {"width": 1280, "mobile": False})
    chrome.get(f"{store}/counter?lang=en")
    yield chrome
    line.mend()
    chrome.execute_script("localStorage.clear(); sessionStorage.clear()")
    entries = chrome.get_log("browser")  # type: ignore[no-untyped-call]
    assert [entry for entry in entries if entry["level"] == "SEVERE" and entry["source"] != "network"] == []


@pytest.fixture
def product(client: FlaskClient) -> dict[str, Any]:
    """A product of which there are ten. Its name would be markup if it were taken for it."""
    barcode = f"2{uuid4().int % 10**11:011}"
    barcode += str(-sum(int(digit) * (1, 3)[place % 2] for place, digit in enumerate(barcode)) % 10)
    body = {"sku": uuid4().hex[:8], "barcode": barcode, "name": f"Tea <b>{barcode[-4:]}</b>", "price": "4.35"}
    created: dict[str, Any] = client.post("/products", json=body).json
    client.put(f"/stocks/{created['product_id']}", json={"quantity": 10})
    return created


@pytest.fixture(scope="module")
def customer(client: FlaskClient) -> str:
    name = f"Zoe{uuid4().hex[:8]}"
    client.post("/users", json={"name": name, "email": f"{name}@example.com"})
    return name


def choose(page: Chrome, customer: str) -> None:
    """Say for whom the basket is."""
    click(page, "#open-buyer")
    one(page, "#customer").send_keys(customer)
    until(lambda: customer in text_of(page, "#customers"))
    click(page, "#customers button")
    click(page, "#buyer form > button")
    until(lambda: page.switch_to.active_element.get_attribute("id") == "code")


def scan(page: Chrome, code: str) -> None:
    """Type like a scanner, which does not care where the cursor is."""
    page.switch_to.active_element.send_keys(code, Keys.ENTER)


def click(page: Chrome, selector: str) -> None:
    """Click what the selector finds, once it is there; the page may draw it anew before that."""

    def is_clicked() -> bool:
        shown = [found for found in page.find_elements(By.CSS_SELECTOR, selector) if found.is_displayed()]
        for found in shown[:1]:
            found.click()
        return bool(shown)

    until(is_clicked)


def text_of(page: Chrome, selector: str) -> str:
    return " ".join(texts(page, selector))


def on_hand(client: FlaskClient, product: dict[str, Any]) -> tuple[int, int]:
    stock = client.get(f"/stocks/{product['product_id']}").json
    return stock["quantity"], stock["reserved"]


def test_a_day_of_the_shop(page: Chrome, client: FlaskClient, product: dict[str, Any], customer: str) -> None:
    # A sale, without a mouse: two scans, Enter on the empty field, Enter on the way to pay.
    scan(page, product["barcode"])
    until(lambda: product["name"] in text_of(page, ".lines"))
    scan(page, product["sku"].upper())
    until(lambda: text_of(page, "#sum") == "$8.70")
    scan(page, "")
    page.switch_to.active_element.send_keys(Keys.ENTER)
    until(lambda: text_of(page, "#sale-title") == "Paid and handed over")
    assert on_hand(client, product) == (8, 0)

    # Another one is kept for later, changed on the phone, paid when she comes, and handed over.
    scan(page, f"3*{product['barcode']}")
    until(lambda: text_of(page, "#sum") == "$13.05")
    choose(page, customer)
    click(page, "#later")
    until(lambda: text_of(page, "#sale-title") == "Kept for later")
    assert on_hand(client, product) == (8, 3)
    number = text_of(page, ".order-number")
    click(page, "#tab-orders")
    scan(page, number)
    click(page, "#found-orders [id^=change]")
    click(page, "#slip [id^=plus]")
    click(page, "#save")
    until(lambda: f"{number} is changed. Total: $17.40" in text_of(page, "#said"))
    assert on_hand(client, product) == (8, 4)
    scan(page, number)
    click(page, "#found-orders [id^=card]")
    click(page, "#found-orders [id^=leave]")
    until(lambda: "handed over" in text_of(page, "#found-orders .mark"))
    assert on_hand(client, product) == (4, 0)

    # One of them comes back.
    click(page, "#found-orders summary")
    one(page, "#found-orders .units").send_keys("1")
    click(page, "#found-orders .part button")
    until(lambda: "Refund: $4.35" in text_of(page, "#said"))
    assert on_hand(client, product) == (5, 0)

    # Five come in, one is broken.
    click(page, "#tab-stock")
    scan(page, product["barcode"])
    until(lambda: text_of(page, "#available") == "5")
    one(page, "#amount").send_keys("5", Keys.ENTER)
    until(lambda: text_of(page, "#available") == "10")
    click(page, 'label:has([value="write_off"])')
    one(page, "#amount").send_keys("1", Keys.ENTER)
    until(lambda: text_of(page, "#available") == "9")
    assert "Damaged" in text_of(page, "#movements tr:first-child")

    # The day's figures know both sales.
    click(page, "#tab-figures")
    revenue = float(client.get("/orders/reports/sales-by-day").json["days"][-1]["revenue"])
    until(lambda: text_of(page, "#today") == f"${revenue:,.2f}")
    assert revenue >= 21.75


def test_a_shop_with_taxes_books_only_the_total_that_it_showed(
    page: Chrome, line: Line, client: FlaskClient, product: dict[str, Any]
) -> None:
    with configured_shop():
        scan(page, product["barcode"])
        until(lambda: text_of(page, "#sum") == "$5.00")
        client.patch(f"/products/{product['product_id']}", json={"price": "10.00"})
        click(page, "#card")
        until(lambda: "total has changed" in text_of(page, "#said") and text_of(page, "#sum") == "$11.50")

        line.is_cut = True
        click(page, "#slip [id^=plus]")
        click(page, "#card")
        until(lambda: "Nothing was sold" in text_of(page, "#said"))
        assert on_hand(client, product) == (10, 0)

        line.mend()
        until(lambda: text_of(page, "#sum") == "$23.00")
        click(page, "#card")
        until(lambda: text_of(page, "#sale-title") == "Paid and handed over")
        assert " ".join(text_of(page, "#slip .sum").split()) == "GST $1.00 QST $2.00 Total $23.00"
        assert text_of(page, "#slip .notice") == ""


def test_an_order_with_a_deposit_shows_what_is_due(page: Chrome, client: FlaskClient, product: dict[str, Any]) -> None:
    order = client.post("/orders", json={"items": [{"product_id": product["product_id"], "quantity": 1}]}).json
    client.post(f"/orders/{order['order_id']}/payment", json={"amount": "3.00"})
    click(page, "#tab-orders")
    scan(page, order["number"])
    until(lambda: "Still to pay: $1.35" in text_of(page, "#found-orders"))


def test_a_lost_connection_neither_doubles_nor_loses_a_sale(
    page: Chrome, store: str, line: Line, client: FlaskClient, product: dict[str, Any]
) -> None:
    scan(page, product["barcode"])
    until(lambda: text_of(page, "#sum") == "$4.35")
    line.is_cut_by = "/orders"  # the store has placed the order, and the browser never hears of it
    click(page, "#cash")
    until(lambda: text_of(page, "#sale-title") == "Kept on this device")
    scan(page, f"2*{product['barcode']}")  # known from before, so it can be sold
    until(lambda: text_of(page, "#sum") == "$8.70")
    click(page, "#card")
    until(lambda: "2 sales are kept on this device" in text_of(page, "#waiting"))

    page.get("about:blank")
    line.mend()
    page.get(f"{store}/counter?lang=en")

    until(lambda: on_hand(client, product) == (7, 0))
    until(lambda: page.execute_script("return Object.keys(localStorage).every((name) => !name.includes('/sale/'))"))
    orders = client.get("/orders?limit=100").json["orders"]
    sold = [order for order in orders if order["lines"][0]["product_id"] == product["product_id"]]
    assert sorted(order["total"] for order in sold) == ["4.35", "8.70"]
    assert {order["status"] for order in sold} == {"FULFILLED"}


def test_a_sale_that_the_stock_does_not_cover_comes_back_to_the_basket(page: Chrome, product: dict[str, Any]) -> None:
    scan(page, f"11*{product['barcode']}")
    until(lambda: text_of(page, "#sum") == "$47.85")
    click(page, "#cash")

    until(lambda: f"{product['name']}: 10 in stock, 11 wanted." in text_of(page, "#said"))
    assert text_of(page, "#sum") == "$47.85"


def test_axe_finds_nothing_and_nothing_is_cut_off_on_a_phone(page: Chrome, store: str, product: dict[str, Any]) -> None:
    page.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", PHONE)
    scan(page, product["barcode"])
    until(lambda: text_of(page, "#sum") == "$4.35")
    for view in ("figures", "orders", f"stock/{product['product_id']}", "sale"):
        page.execute_script("location.hash = arguments[0]", view)
        until(one(page, f"#view-{view.partition('/')[0]}").is_displayed)
        assert page.execute_script("return document.querySelector('main').scrollWidth") <= PHONE["width"], view
    # All views at once, because axe takes seconds.
    page.execute_script("for (const view of document.querySelectorAll('.view')) view.hidden = false")
    until(lambda: text_of(page, "#plot-text"))  # the figures have come
    for scheme in ("light", "dark"):
        feature = {"name": "prefers-color-scheme", "value": scheme}
        page.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": [feature]})
        assert find_barriers(page) == [], scheme
    page.get(store)
    assert find_barriers(page) == []


def test_the_counter_takes_a_sale_price_and_refuses_what_it_cannot_measure(page, client, product):
    client.patch(f"/products/{product['product_id']}", json={"sale_price": "3.00"})
    for name, details in (("Brie", {"unit": "g"}), ("Repair", {"open_price": True})):
        sku = product["sku"] + name
        client.post("/products", json={"sku": sku, "name": name, "price": 32} | details)
        scan(page, sku)
        until(lambda name=name: f"“{name}” needs a weight" in text_of(page, "body"))
    scan(page, product["barcode"])
    until(lambda: text_of(page, "#sum") == "$3.00")
