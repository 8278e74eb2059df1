"""Labels that laser scanners read."""

from store_manager.services.spreadsheets.readers.skus import make_sku
from store_manager.services.text.barcodes import is_gtin
from tests.support.browser.sites import unique_word

SHAPE = "const image = document.querySelector('.label img'); return image?.naturalWidth / image?.naturalHeight"


def test_a_product_whose_sku_an_import_has_made_gets_bars_on_its_label(page, site):
    tea = site.product(None, barcode=None, sku=make_sku(["Smoked black tea", unique_word()]))
    page.open(f"/office#/labels/{tea['product_id']}")
    page.see("Its label has a QR code, which laser scanners")
    page.wait(lambda: page.driver.execute_script(SHAPE) == 1, "a square code")
    page.check("labels-square-code")
    page.click("Give it a barcode")
    page.see_no("QR code")
    page.wait(lambda: (page.driver.execute_script(SHAPE) or 0) > 3, "bars")
    barcode = site.get(f"/products/{tea['product_id']}")["barcode"]
    assert is_gtin(barcode)
    page.see(barcode)
