"""The settings for scale labels, from the back office to the till."""

from store_manager.services.shop import shop
from tests.support.browser.till_driver import open_counter, scan, total_is


def test_an_owner_says_how_the_scale_prints_and_the_counter_reads_its_labels(page, site):
    site.product(5000, unit="g", price="32.00", scale_code="2054321")
    try:
        page.open("/office#/settings/tills")
        page.click("Edit Scale labels")
        page.fill("After the product\N{RIGHT SINGLE QUOTATION MARK}s code", "A verifier digit and four digits")
        page.fill("For goods sold by weight", "The barcode has the price")
        page.check("scale-labels")
        page.click("Save")
        page.see("The settings are saved.")
        open_counter(page)
        scan(page, "2054321602991")
        total_is(page, "$2.98")  # 93 g, because 94 g would cost more than the label's 2.99
    finally:
        shop.change({"scale_label_layout": "FIVE_DIGITS", "scale_label_value": "QUANTITY"})
