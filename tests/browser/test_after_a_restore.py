"""A till uploads its records by itself, and the owner applies them. `drill_lost_store.py` really loses a store."""

import pytest

from store_manager import clocks
from store_manager.dao import metadata as metadata_rows
from store_manager.services.access import keys
from store_manager.services.system import restores
from store_manager.services.till_records import uploads
from tests.support.browser.browsers import HEADLESS_SHELL, start_chrome
from tests.support.browser.page_driver import Visitor
from tests.support.browser.sites import unique_word
from tests.support.browser.till_days import sell, sell_card, take_back
from tests.support.browser.till_driver import booked, open_counter
from tests.support.shop.staff import PIN, Team, reopen
from tests.support.shop.tills import configured_shop
from tests.support.waiting import until


def test_an_owner_waives_a_till_and_applies_the_records_of_the_other(page, site, request):
    tea, here, gone = site.product(price="10.00"), unique_word(), unique_word()
    with configured_shop(tills=[{"till": here}, {"till": gone, "name": "Cellar"}]):
        page.open("/office#/settings/tills")
        page.see("Printer and cash drawer", "System and backup")
        assert "After a restore" not in page.text()
        page.open("/office#/restore")
        page.see("This server was never restored")
        page.driver.execute_script("localStorage.setItem('/till/code', arguments[0])", here)
        sell(page, tea, 2, sell_card(page, "40"))
        take_back(page, booked(site, tea))
        request.addfinalizer(lambda: metadata_rows.record(restores.RESTORED, ""))
        restores.record()
        as_safari = {"source": "navigator.standalone = false"}  # the sales of an iPad may be in its installed app
        script = page.driver.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", as_safari)
        open_counter(page)
        page.driver.execute_cdp_cmd("Page.removeScriptToEvaluateOnNewDocument", script)
        until(lambda: site.get("/restore/report")["waiting"], "the upload")
        assert not site.get("/restore/report")["tills"][0]["uploaded_at"]
        open_counter(page)
        until(lambda: site.get("/restore/report")["tills"][0]["uploaded_at"], "the upload")
        page.open("/office")
        page.see("the transactions of the tills are not back yet")
        page.click("After a restore")
        page.see("4 records are waiting", "once no till is awaited")
        page.check("restore-waiting")
        page.click("Do not wait", row="Cellar")
        page.see("Go on without Cellar?")
        page.click("Do not wait")
        page.click("Apply the records")
        page.see("No record is waiting", "Came back: 0. Already on the server: 4.", "still be missing from: Cellar")
        page.click("Settings")
        page.see("Shop and receipts", "After a restore")


@pytest.fixture
def app(site):
    """The till on the home screen of the tablet whose browser is `page`. It has its own data."""
    with start_chrome(program=HEADLESS_SHELL) as driver:
        yield Visitor(driver, site)
    metadata_rows.record(restores.RESTORED, "")
    reopen(site.app)


def enter(page, code):
    page.open("/counter", width=820)
    page.see("Nobody is signed in here")  # until then, the page may show the session that it remembers
    page.fill("Code or link", code)
    page.click("Continue")
    page.click("Marie")
    page.fill("PIN of Marie", PIN + "\n")
    page.see("Basket")


def test_only_the_browser_with_a_tills_latest_sales_reports_it_as_complete(page, app, site):
    tea = site.product(price="10.00")
    with configured_shop(tills=[{"till": unique_word(), "name": "Front"}]):
        owner = Team(site.app, "Marie").owner

        def make_code():
            return owner.post("/devices", json={"name": "iPad"}).json["code"]

        enter(page, make_code())
        sell(page, tea)
        page.open("/counter#/device", width=820)
        page.click("Make a code for the app")
        page.see("Type it in the app")
        page.check("code-for-the-app")
        enter(app, page.driver.find_element("class name", "recovery-code").text.lower())
        sell(app, tea)
        for browser in (page, app):
            browser.driver.get("about:blank")

        for key in keys.list_all():
            if key.name.startswith("iPad"):
                keys.revoke(key)
        restores.record(clocks.now())
        uploads.await_tills()
        enter(page, make_code())
        sell(page, tea)  # a sale waits for the upload
        page.open("/office#/restore", width=820)
        page.see(
            "Front Awaited", "last known receipt is number 2", "still be missing from: Front", "1 record is waiting"
        )
        page.see("What is lost The backup is from", "Invoices and credit notes")
        page.check("restore-other-browser")

        enter(app, make_code())
        until(lambda: owner.get("/restore/report").json["tills"][0]["uploaded_at"], "the upload")
        page.click("Check again")
        page.click("Apply the records")
        page.see("No record is waiting", "Already on the server: 2.")
        assert "missing" not in page.text()
        page.driver.get("about:blank")
