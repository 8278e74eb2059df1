"""A stocktake in the back office, in a real browser."""

import json
import threading
from contextlib import contextmanager

from selenium.webdriver import Keys

from store_manager.services.batches import undos
from store_manager.services.stocktakes import booking
from tests.support.browser.import_pages import on_hand
from tests.support.browser.sites import unique_word

PHONE = 390


def scan(page, *products):
    page.field("Scan a barcode").send_keys("".join(one["barcode"] + Keys.ENTER for one in products))


def item(product, quantity):
    return {"product_id": product["product_id"], "quantity": quantity}


@contextmanager
def held_back(monkeypatch, module, name):
    """Let a function of the server wait until the block ends."""
    may_go_on, function = threading.Event(), getattr(module, name)
    monkeypatch.setattr(module, name, lambda *given, **named: may_go_on.wait(60) and function(*given, **named))
    yield
    may_go_on.set()


def count_window(page, site, tea, mug, stranger):
    """Save a shelf with 5 teas and 2 mugs, while the connection comes and goes. Return the path of the stocktake."""
    scan(page, tea, stranger)
    page.field(f"Quantity of {stranger['name']}")
    path = "/stocktakes/" + page.driver.current_url.rsplit("/", 1)[1]
    page.fill(f"Quantity of {tea['name']}", "5")

    site.line.is_cut = True
    scan(page, mug, mug)
    page.see("2 scans wait for the connection.")
    page.check("stocktake-count")
    site.line.mend()
    page.reload()
    page.see_no("for the connection")
    page.fill("Name of this shelf", "Window")
    page.click("Save shelf")
    page.see("This product is not part of this stocktake.")
    page.click(f"Remove {stranger['name']}")
    site.line.is_cut_by = f"{path}/shelves"
    page.click("Save shelf")
    page.see("nothing is recorded twice")
    site.line.mend()
    page.reload()
    page.click("Save shelf")
    page.see("Scan the first product of a shelf")
    return path


def test_shelves_are_counted_without_a_connection_and_booked_with_what_has_vanished(page, site, monkeypatch):
    category = unique_word()
    tea, mug, gone, kept = (site.product(quantity, category=category, cost="2.00") for quantity in (62, 2, 4, 3))
    stranger = site.product(5)
    site.post("/orders", {"items": [item(kept, 1)]})
    page.open("/office#/stocktake", width=PHONE)
    page.click("New stocktake")
    page.fill("Name", "Year end")
    page.fill("Category", category)
    page.check("stocktake-start")
    page.click("Start counting")
    path = count_window(page, site, tea, mug, stranger)

    page.click("Shelves")
    page.click("Window")
    page.fill(f"Quantity of {tea['name']}", "50")
    page.click("Save shelf")
    page.see("Not counted")
    site.post(f"{path}/shelves", {"name": "Back room", "items": [item(tea, 10)]})
    site.post("/sales", {"items": [item(tea, 2)], "payments": [{"method": "CARD"}]})
    page.click("Not counted")
    page.see(gone["name"], "Reserved")
    page.check("stocktake-uncounted")
    page.click("Differences")
    page.see("Window (50), Back room (10)")
    page.check("stocktake-differences-phone")
    page.resize(1280)
    page.see("60 -2 58", "1 count differs from the stock. Missing: -$4.00. Found: $0.00. Together: -$4.00.")
    assert mug["name"] not in page.text()
    page.check("stocktake-differences")

    page.click("Finish stocktake")
    page.see("2 products have stock, and were not counted.", "That would write off $8.00.")
    page.click("Set what was not counted to zero")
    page.check("stocktake-finish")
    with held_back(monkeypatch, booking, "book"):
        page.click("Finish stocktake")
        page.see("Recording the counts: 0 so far.")
    page.see("3 counts were recorded. 2 changed the stock.", "4 -4 0")
    page.check("stocktake-booked")
    assert [on_hand(site, product) for product in (tea, mug, gone, kept)] == [58, 2, 0, 3]

    page.open(f"/office#/stock/{gone['product_id']}")
    page.see("Stocktake · Year end")
    page.click("Counted", row="Year end")
    page.click("Undo")
    page.see("Undo this stocktake?")
    with held_back(monkeypatch, undos, "undo"):
        page.click("Undo")
        page.see("Undoing…")
    page.see("The stocktake is undone.")
    assert [on_hand(site, product) for product in (tea, gone)] == [60, 4]


def test_a_list_of_the_former_page_goes_on_and_a_style_is_counted_in_its_grid(page, site):
    family = unique_word()
    tea = site.product(9)
    small, large = (site.product(3, family=family, name=f"{family} {size}", options={"Size": size}) for size in "SL")
    path = "/stocktakes/" + site.post("/stocktakes", {"name": family})["stocktake_id"]
    page.open("/office#/stocktake")
    line = {"product": {name: tea[name] for name in ("product_id", "name", "sku")}, "typed": "7"}
    former = json.dumps({"lines": [line | {"at": site.get(path)["created_at"]}]})
    page.driver.execute_script("localStorage.setItem('store-manager.stocktake', arguments[0])", former)
    page.reload()
    page.see("This device has an unfinished count.")
    page.check("stocktakes")
    page.click(family)
    page.fill("Scan a barcode", family + Keys.ENTER)
    page.fill(f"Quantity of {small['name']}", "0")
    page.fill(f"Quantity of {large['name']}", "4")
    page.check("stocktake-grid")
    page.click("Save shelf")
    page.see("The shelf is saved.")
    site.post(f"{path}/booking")
    assert [on_hand(site, product) for product in (tea, small, large)] == [7, 0, 4]
