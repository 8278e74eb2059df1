"""The pages in Safari's engine. The drill `firefox` runs more of the till's tests in it."""

import pytest

from tests.support.browser.till_driver import booked, open_counter, pay, scan, total_is, wait_until_installed
from tests.support.browser.webkit import visiting
from tests.support.shop.tills import configured_shop

SOLD = "Sale complete"
SHOWS_VIEW = """
return document.querySelector(`.menu [aria-current][href="${arguments[0]}"]`) && document.querySelector("main h1")
  && !document.querySelector("main .loading");
"""


@pytest.fixture
def page(site, monkeypatch):
    monkeypatch.setattr(site.line, "saves_downloads", False)  # with the real service worker
    with configured_shop(), visiting(site) as visitor:
        yield visitor
        site.line.mend()


def test_the_till_sells_and_opens_offline_and_the_office_shows_each_view(page, site):
    tea, cup = site.product(price="10.00"), site.product(price="4.00")
    open_counter(page, width=1024)
    scan(page, tea["barcode"])
    pay(page, "Cash", "20")
    total_is(page, "$8.50", "change")
    page.see(SOLD)
    assert booked(site, tea)["total"] == "11.50"

    wait_until_installed(page)
    site.line.is_cut = True
    open_counter(page, width=1024)
    page.see("No connection", "Back office")
    assert not page.find("a[href]", "Back office")
    scan(page, cup["barcode"])
    page.click("Pay")
    page.see("To pay $4.60")
    page.click("Card")
    page.see("Sale complete, saved offline")
    site.line.mend()
    page.see(SOLD)
    assert booked(site, cup)["total"] == "4.60"
    assert page.find("a[href]", "Back office")

    page.open("/office", width=1024)
    find_views = "return [...new Set([...document.querySelectorAll('.menu a')].map((one) => one.hash))]"
    views = page.wait(lambda: page.driver.execute_script(find_views), "the menu")
    assert len(views) > 15
    for view in views:
        page.driver.execute_script("location.hash = arguments[0]", view)
        page.wait(lambda view=view: page.driver.execute_script(SHOWS_VIEW, view), view)
        assert not page.find("button", "Try again"), page.text()
