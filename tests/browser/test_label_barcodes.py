"""Labels that laser scanners read."""

import base64
from io import BytesIO
from itertools import groupby

from PIL import Image

from store_manager.services.spreadsheets.readers.skus import make_sku
from store_manager.services.text.barcodes import is_gtin
from tests.support.browser.sites import unique_word

SHAPE = "const image = document.querySelector('.label img'); return image?.naturalWidth / image?.naturalHeight"
DOTS_PER_PIXEL = 203.2 / 96
PLACES = """return [...document.querySelectorAll(".label img")].map((image) => {
  const { x, y, width, height } = image.getBoundingClientRect();
  return { x: x + scrollX, y: y + scrollY, width, height, scale: 1 };
})"""
DECODE = """
const [picture, done] = arguments, locateFile = () => "/static/vendor/zxing_reader.wasm";
import("/static/vendor/barcode-detector.js").then(async (library) => {
  await library.prepareZXingModule({ overrides: { locateFile }, fireImmediately: true });
  const blob = new Blob([Uint8Array.from(atob(picture), (letter) => letter.charCodeAt(0))], { type: "image/png" });
  return (await new library.BarcodeDetector().detect(blob)).map((found) => found.rawValue).join();
}).then(done, (error) => done(String(error)));
"""


def print_codes(page):
    """Return each label's code in black and white dots, as a printer of 203 dpi has it."""
    command = page.driver.execute_cdp_cmd
    metrics = {"width": 400, "height": 844, "deviceScaleFactor": DOTS_PER_PIXEL, "mobile": False}
    command("Emulation.setDeviceMetricsOverride", metrics)
    command("Emulation.setEmulatedMedia", {"media": "print"})
    try:
        shots = [command("Page.captureScreenshot", {"clip": place}) for place in page.driver.execute_script(PLACES)]
    finally:
        command("Emulation.setEmulatedMedia", {"media": ""})
    greys = [Image.open(BytesIO(base64.b64decode(shot["data"]))).convert("L") for shot in shots]
    return [grey.point(lambda level: 255 * (level > 127)) for grey in greys]


def decode(page, picture):
    file = BytesIO()
    picture.save(file, "PNG")
    return page.driver.execute_async_script(DECODE, base64.b64encode(file.getvalue()).decode())


def list_bar_widths(picture):
    dots = [picture.getpixel((x, picture.height // 2)) for x in range(picture.width)]
    return {len(list(run)) for level, run in groupby(dots) if level == 0}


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


def test_changed_prices_get_labels_whose_bars_are_whole_dots_and_can_be_read(page, site):
    category = unique_word()
    ean = site.product(None, name="A", category=category)
    letters = site.product(None, name="B", category=category, barcode=None, sku=f"BC-{unique_word()}")
    too_long = site.product(None, name="C", category=category, barcode=None, sku=f"BCD-{unique_word()}")
    site.product(None, name="Unchanged", category=category)
    for product in (ean, letters, too_long):
        site.patch(f"/products/{product['product_id']}", {"price": "5.25"})
    page.open(f"/office#/labels?product={ean['product_id']}+1+1.99+REDUCED-7")
    page.see("$5.25 $1.99")
    page.click("Changed prices")
    page.fill("Category", category)
    page.check("labels-changed-prices")
    page.click("Add the products")
    page.fill("Paper", "Roll, 57 × 32 mm")  # noqa: RUF001
    page.driver.execute_script("window.print = () => { window.hasPrinted = true }")
    page.click("Print 4 labels")
    page.wait(lambda: page.driver.execute_script("return window.hasPrinted"), "the print dialog")
    page.check("labels-many")
    printed = print_codes(page)
    assert [decode(page, one) for one in printed] == [ean["barcode"], letters["sku"], too_long["sku"], "REDUCED-7"]
    assert list_bar_widths(printed[0]) <= {3, 6, 9, 12}
    assert list_bar_widths(printed[1]) <= {2, 4, 6, 8}
