"""Real tills and servers of 1.5.0 and of today sell a tea of 10.00, for which they have different prices.

Version 1.5.0 gives it the older offer of 10% off, and today's the better one of 30%: 10.35 or 8.05 with taxes.
"""

from contextlib import contextmanager

import pytest
from werkzeug import Client

from tests.support.browser.browsers import served
from tests.support.browser.page_driver import visiting
from tests.support.browser.sites import Line, Site
from tests.support.browser.till_driver import booked, choose_more, items, orders_of, pay, scan, stock_of, total_is
from tests.support.formats.old_servers import ROOT, as_application, previous_release
from tests.support.shop.tills import configured_shop

pytestmark = pytest.mark.skipif(not (ROOT / ".git").exists(), reason="needs a clone, not an archive")

OLD_TOTAL, NEW_TOTAL = "10.35", "8.05"


class Balancer:
    """Sends the requests for pages to one server, and those for sales and orders to another."""

    def __init__(self, site, pages):
        self.pages = pages
        self.sales = self.others = site.app

    def __call__(self, environ, start_response):
        path = environ["PATH_INFO"]
        if path.startswith(("/static/", "/counter", "/texts")):
            return self.pages(environ, start_response)
        return (self.sales if path in ("/sales", "/orders") else self.others)(environ, start_response)


@contextmanager
def till_of(browser, site, pages):
    """Open a till at an address of its own, so that the browser keeps the scripts of two versions apart."""
    line, balancer = Line(), Balancer(site, pages)
    with served(line) as address, line.leading_to(balancer), visiting(browser, Site(site.app, line, address)) as page:
        page.open("/counter")
        yield page, balancer


def outcome_of(site, tea):
    """Return the total of the only sale of a tea, what each payment took, and the kinds of its flags."""
    sale = booked(site, tea)
    assert stock_of(site, tea) == (9, 0)
    assert {entry["rounding"] for entry in sale["entries"]} == {"0.00"}
    return sale["total"], [entry["amount"] for entry in sale["entries"]], [flag["kind"] for flag in sale["flags"]]


def sell_in_each_way(page, balancer, site, total, *, own, other):
    """Sell at the till's own total, online and offline, at a server of its own version and at one of the other."""
    line = page.site.line

    def ring_up():
        tea = site.product(price="10.00", category="Upgrade teas")
        scan(page, tea["barcode"])
        total_is(page, f"${total}")
        return tea

    def deliver_to(server):
        page.see("Sale complete, saved offline")
        balancer.sales = server
        page.reconnect()
        page.see_no("saved offline")

    balancer.sales = own
    tea = ring_up()
    pay(page)
    page.see("Sale complete")
    assert outcome_of(site, tea) == (total, [total], [])

    balancer.sales = other  # and the card terminal has charged both parts before the server is asked
    tea = ring_up()
    pay(page, "Card", "5.00")
    page.see(f"$5.00 of ${total} paid")
    page.click("Card")
    page.see("Sale complete")
    assert outcome_of(site, tea) == (total, ["5.00", f"{float(total) - 5:.2f}"], ["PROMOTION"])
    page.see_no("saved offline")

    for server, flags in ((own, []), (other, ["PROMOTION"])):
        tea = ring_up()
        line.is_cut = True
        pay(page)
        deliver_to(server)
        assert outcome_of(site, tea) == (total, [total], flags)

    balancer.sales = own  # which books the sale, but its response is lost
    tea = ring_up()
    line.is_cut_by = "/sales"
    pay(page)
    deliver_to(other)
    assert outcome_of(site, tea) == (total, [total], [])
    return ring_up()


def sell_after_a_preview(site, *, priced_by, sold_by):
    """A program is told the seller's total before anything is sold. Either server then repeats the sale's response."""
    tea = site.product(price="10.00", category="Upgrade teas")
    basket = {"items": items(tea), "apply_promotions": True}
    previewed = Client(priced_by).post("/orders/quote", json=basket).json["total"]

    def sell(server, total):
        sale = basket | {"expected_total": total, "payments": [{"method": "CARD"}]}
        return Client(server).post("/sales", json=sale, headers={"Idempotency-Key": tea["product_id"]}).json

    refusal = sell(sold_by, previewed)
    assert (refusal["code"], {previewed, refusal["total"]}) == ("TOTAL_CHANGED", {OLD_TOTAL, NEW_TOTAL})
    assert sell(sold_by, refusal["total"])["order_id"] == sell(priced_by, refusal["total"])["order_id"]
    assert outcome_of(site, tea) == (refusal["total"], [refusal["total"]], [])


def reserve(page):
    choose_more(page, "Customer order")
    page.fill("Note", "For Zoé")
    page.click("Save the order")


@pytest.fixture
def old_release(database, settings, tmp_path, during_upgrade):  # noqa: ARG001
    with previous_release(database, settings, tmp_path) as release:
        yield release


def test_each_till_sells_at_each_server_and_the_books_have_what_was_charged(browser, site, old_release):
    with configured_shop():
        site.post("/promotions", {"name": "Everything", "kind": "each", "percent": 10})
        site.post("/promotions", {"name": "Tea week", "kind": "each", "percent": 30, "categories": ["Upgrade teas"]})
        with old_release.serving():
            old, new = as_application(old_release), site.app
            sell_after_a_preview(site, priced_by=old, sold_by=new)
            sell_after_a_preview(site, priced_by=new, sold_by=old)

            with till_of(browser, site, pages=old) as (page, balancer):
                tea = sell_in_each_way(page, balancer, site, OLD_TOTAL, own=old, other=new)
                reserve(page)
                page.see(f"Reload it, and try again: the total is now {NEW_TOTAL}.")
                assert orders_of(site, tea) == []

            with till_of(browser, site, pages=new) as (page, balancer):
                tea = sell_in_each_way(page, balancer, site, NEW_TOTAL, own=new, other=old)
                reserve(page)
                page.see(f"A machine that still has the old version asks ${OLD_TOTAL} for this order.")
                assert orders_of(site, tea) == []
