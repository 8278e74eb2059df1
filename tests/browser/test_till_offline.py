"""`/counter` without the server: no sale is lost, none is booked twice, and each is booked at what was paid."""

import json
from contextlib import suppress
from datetime import timedelta
from string import Template
from uuid import uuid4

import psutil
import pytest

from store_manager import clocks
from store_manager.controllers.shop import till_page
from store_manager.http.contexts import EXTENSION
from store_manager.services.access import keys
from store_manager.services.system import store_id
from tests.support.browser.browsers import start_chrome
from tests.support.browser.page_driver import Visitor, visiting
from tests.support.browser.sites import unique_word
from tests.support.browser.till_driver import (
    booked,
    change_price,
    items,
    open_counter,
    orders_of,
    pay,
    scan,
    stock_of,
    total_is,
    wait_until_installed,
)
from tests.support.shop.tills import configured_shop
from tests.support.waiting import until

KEPT = "Sale complete, saved offline"
KNOWS_STOCK = """
const done = arguments[0];
indexedDB.open("/till/known").onsuccess = ({ target }) => {
  target.result.transaction("units").objectStore("units").count().onsuccess = (event) => done(event.target.result);
};
"""


@pytest.fixture
def installable_page(site):
    """A visitor with the whole Chromium, which can install the till. It has cached no file of another test."""
    with start_chrome() as driver, visiting(driver, site) as visitor:
        yield visitor


def test_the_till_warns_if_the_browser_may_delete_its_data(page, site):
    def answer_persist(*, is_granted):
        script = "navigator.storage.persist = async () => arguments[0]; dispatchEvent(new Event('appinstalled'))"
        page.driver.execute_script(script, is_granted)

    tea = site.product(4, price="10.00")
    with configured_shop():
        open_counter(page)
        answer_persist(is_granted=False)
        page.driver.execute_script("location.hash = '#/shift'")
        page.see("This browser may delete the till", "install the till")
        page.check("till-evictable")
        answer_persist(is_granted=True)
        page.see_no("This browser may delete")

        open_counter(page)
        answer_persist(is_granted=False)
        site.line.is_cut = True
        scan(page, tea["barcode"])
        pay(page, "Cash", "20")
        page.see("1 sale waits", "This browser may delete waiting sales")
        page.check("till-evictable-sale")
        page.reconnect()
        page.see("Sale complete")
        page.see_no("This browser may delete")


def look_up_offline(page, order, mower):
    """The clerk has opened neither screen before, and the mower's label has its former SKU."""
    scan(page, order["number"])
    page.see("Last known")
    page.click(order["number"])
    page.see(f"2 \u00d7 {mower['name']}", "$199.95", "$30.00 of $229.95 paid")
    page.check("till-known-order")
    page.click("Stock")
    page.see("Last known")
    scan(page, mower["sku"])
    page.see(mower["name"], "7 available", "Last known")
    page.click("Sale")


@pytest.mark.usefixtures("service_worker")
def test_the_counter_reopens_searches_sells_and_prints_without_the_server(installable_page, site):
    page = installable_page
    word = unique_word()
    tea = site.product(4, name=f"Thé {word}", price="10.00")
    mower = site.product(9, name=f"Mower {word}", price="100.00")
    site.patch(f"/products/{mower['product_id']}", {"sku": f"new-{word}"})
    with configured_shop(name="Chez Zoé"):
        reserved = site.post("/orders", {"items": [{"product_id": mower["product_id"], "quantity": 2}]})
        site.post(f"/orders/{reserved['order_id']}/payment", {"method": "CARD", "amount": 30})
        open_counter(page)
        wait_until_installed(page)
        page.wait(lambda: page.driver.execute_async_script(KNOWS_STOCK), "the stock on disk")
        assert page.driver.execute_cdp_cmd("Page.getInstallabilityErrors", {})["installabilityErrors"] == []
        site.line.is_cut = True
        open_counter(page, language="fr", width=390)
        page.see("Pas de connexion")
        open_counter(page)
        page.see("No connection")
        look_up_offline(page, reserved, mower)
        scan(page, f"5*the {word}")
        total_is(page, "$57.49")
        pay(page, "Cash", "60")
        page.see(KEPT, "1 sale waits")
        page.check("till-offline")
        page.driver.execute_script("window.print = () => { window.printed = true }")
        page.click("Print the slip")
        assert page.driver.execute_script("return window.printed")
        page.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"media": "print"})
        page.screenshot("till-slip")
        page.see(
            "Chez Zoé", "5 \u00d7 $10.00 $50.00", "QST 9.975% $4.99", "Cash $60.00 Change $2.50", "Provisional slip"
        )
        page.resize(1280)

        site.line.mend()
        page.see("Sale complete")
        order = booked(site, tea)
        assert (order["total"], [flag["kind"] for flag in order["flags"]]) == ("57.49", ["STOCK"])
        assert order["entries"][0]["at"] < order["received_at"]


def test_20_offline_sales_survive_a_killed_browser_and_keep_their_amounts(site, tmp_path):
    tea = site.product(300, price="1.05")
    page = Visitor(start_chrome(tmp_path), site)
    try:
        open_counter(page)
        site.line.is_cut = True
        for count in range(1, 21):
            scan(page, f"{count}*{tea['sku']}", "")
            page.click("Cash")
            page.see(KEPT)
        processes = psutil.Process(page.driver.service.process.pid).children(recursive=True)
        for process in processes:
            with suppress(psutil.NoSuchProcess):
                process.kill()
        page.driver.quit()
        change_price(site, tea, "2.00")
        site.line.mend()

        page = Visitor(start_chrome(tmp_path), site)
        page.open("/counter")
        until(lambda: stock_of(site, tea) == (90, 0), "all sales are booked")
    finally:
        site.line.mend()
        page.driver.quit()
    orders = orders_of(site, tea)
    assert [order["paid"] for order in orders] == [f"{count * 1.05:.2f}" for count in range(1, 21)]
    assert {flag["kind"] for order in orders for flag in order["flags"]} == {"PRICE"}


@pytest.mark.usefixtures("service_worker")
def test_a_lost_response_and_a_second_tab_book_a_sale_once(page, site):
    tea = site.product()
    open_counter(page)
    wait_until_installed(page)
    site.line.is_cut_by = "/sales"
    scan(page, tea["barcode"])
    pay(page)
    page.see(KEPT)
    first = page.driver.current_window_handle
    page.driver.switch_to.new_window("tab")
    try:
        open_counter(page)
        page.see("1 sale waits", "No connection")
        scan(page, f"2*{tea['barcode']}")
        pay(page)
        page.see("2 sales wait")
        site.line.mend()
        page.see("Sale complete")
    finally:
        page.driver.close()
        page.driver.switch_to.window(first)
    page.see("Sale complete")
    assert [order["total"] for order in orders_of(site, tea)] == ["4.35", "8.70"]


def test_a_sale_waits_for_a_sign_in_and_says_so(page, site, monkeypatch):
    tea = site.product()
    page.sign_in("clerk", name := unique_word())
    open_counter(page)
    scan(page, tea["barcode"])
    page.click("Pay")
    page.see("To pay")
    serve = site.app.wsgi_app

    def end_session_at_the_sale(environ, start_response):
        """If it ended sooner, another request could make the till ask for a sign-in before the payment."""
        if environ["PATH_INFO"] == "/sales":
            for key in keys.list_all():
                if key.name == name:
                    keys.remove(key)
            site.app.extensions[EXTENSION].keys.read()
        return serve(environ, start_response)

    monkeypatch.setattr(site.app, "wsgi_app", end_session_at_the_sale)
    page.click("Card")
    page.see("1 sale waits on this device until somebody who may sell signs in")
    assert "No connection" not in page.text()
    page.reload()
    page.see_no("Basket")
    page.see("1 sale waits on this device until somebody who may sell signs in")
    page.check("till-signed-out")

    page.sign_in("clerk", "Bob")
    open_counter(page)
    assert booked(site, tea)["entries"][0]["by"] == f"{name} (via Bob)"


@pytest.mark.usefixtures("service_worker")
def test_a_new_release_replaces_the_cached_page_and_keeps_a_waiting_sale(page, site, monkeypatch):
    tea = site.product()
    open_counter(page)
    wait_until_installed(page)
    site.line.is_cut = True
    scan(page, tea["barcode"])
    pay(page)
    page.see(KEPT)
    page.driver.get("about:blank")

    monkeypatch.setitem(till_page.PAGE.texts["en"]["counter"], "tab_sale", "Newer sale")
    site.line.mend()
    open_counter(page)
    assert "Newer sale" not in page.text()
    page.click("Reload")
    page.see("Newer sale")
    assert booked(site, tea)["total"] == "4.35"
    assert len(page.driver.execute_async_script("caches.keys().then(arguments[0])")) == 1


def test_the_sales_that_the_former_page_left_are_booked_once_from_every_state(page, site):
    yesterday = (clocks.system_time() - timedelta(days=1)).isoformat(timespec="milliseconds").replace("+00:00", "Z")
    products, sales = {}, []
    for state in ("unsent", "order unanswered", "ordered", "payment unanswered", "paid", "pick-up", "repriced"):
        product = products[state] = site.product()
        line = {name: product[name] for name in ("product_id", "sku", "name", "price", "currency")} | {"quantity": 2}
        sale = {"id": str(uuid4()), "key": str(uuid4()), "at": yesterday, "lines": [line], "customer": None, "note": ""}
        sale |= {"pickup_at": "", "method": None if state == "pick-up" else "CASH", "order": None, "problem": None}
        if state in {"unsent", "repriced"}:
            change_price(site, product, "9.00")
        if state not in {"unsent", "pick-up"}:
            order = site.post("/orders", {"items": items(product, 2)}, Idempotency_Key=f"{sale['key']}.order")
            sale["order"] = None if state == "order unanswered" else order
        if state in {"payment unanswered", "paid"}:
            site.post(
                f"/orders/{order['order_id']}/payment", {"method": "CASH"}, Idempotency_Key=f"{sale['key']}.payment"
            )
            sale["paid"] = state == "paid"
        sales.append(sale)
    page.open("/static/shop/icon.svg")
    for sale in sales:
        page.driver.execute_script(
            "localStorage.setItem(...arguments)", f"/counter/sale/{sale['id']}", json.dumps(sale)
        )

    open_counter(page)
    page.see("7 sales wait")
    page.click("Try now")
    page.see("was paid with $8.70", "is recorded at $18.00")
    page.see_no("on this device")

    assert {state: stock_of(site, one) for state, one in products.items()} == dict.fromkeys(products, (8, 0)) | {
        "pick-up": (10, 2)
    }
    movement = site.get(f"/stocks/{products['unsent']['product_id']}/movements")["movements"][0]
    unsent = site.get(f"/orders/{movement['order_id']}")
    assert (unsent["total"], unsent["created_at"]) == ("8.70", yesterday)
    assert page.driver.execute_script("return Object.keys(localStorage).filter((one) => one.includes('/sale/'))") == []


def test_what_a_till_of_version_1_3_has_stored_offline_is_booked_unchanged(page, site, seller, pytestconfig):
    tea, cup = site.product(1, price="10.00", asks_for_note=True), site.product(1, price="10.00")
    at = clocks.system_time().isoformat(timespec="milliseconds").replace("+00:00", "Z")
    stored = Template((pytestconfig.rootpath / "tests/support/browser/waiting_sales_of_1_3.json").read_text())
    sales = stored.substitute(
        tea=tea["product_id"], cup=cup["product_id"], till=seller.till, at=at, store=store_id.get_id()
    )
    open_counter(page)
    page.driver.execute_async_script(
        """const [sales, done] = arguments;
        import("/static/till/offline/storage.js")
          .then(({ Database }) => new Database("/till", []).table("sales"))
          .then((table) => Promise.all(sales.map((sale) => table.update(sale.id, () => sale))))
          .then(done)""",
        json.loads(sales),
    )
    open_counter(page)
    sale, order = booked(site, tea), booked(site, cup)
    assert (sale["number"], sale["paid"], sale["created_at"]) == ("WGQK-423W", "34.49", at)
    assert (order["number"], order["due"]) == ("5581-6XFQ", "11.50")
    page.see_no("on this device")
