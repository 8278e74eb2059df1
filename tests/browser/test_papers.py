"""The five papers as a browser prints them."""

from base64 import b64decode
from io import BytesIO

import pytest
from pypdf import PdfReader

from tests.support.browser.sites import unique_word
from tests.support.browser.till_driver import open_counter
from tests.support.shop.invoices import BUYER, invoicing_shop

SHEETS_IN = {"A4": (8.27, 11.69), "Letter": (8.5, 11)}

SET_LINE_COUNT = """
const [body, ending] = document.querySelector(".lines").tBodies;
const copy = () => ending.rows[0].cloneNode(true);
if (!ending.rows[1].matches(".line")) ending.prepend(copy());
body.replaceChildren(...Array.from({ length: arguments[0] - 2 }, copy));
"""
PRINT_BY_TILL = """
const [name, values, done] = arguments;
(async () => {
  await (await import("/static/shared/orders/printing.js"))[name](...values);
  const { readLayout } = await import("/static/shared/equipment/layout.js");
  const paper = document.getElementById("receipt").contentDocument;
  const roll = readLayout(paper.body).map(({ text, amount }) => [text, amount].join(" "));
  return [paper.title, paper.defaultView.getComputedStyle(paper.querySelector("header")).display, roll];
})().then(done, (error) => done([String(error), "", []]));
"""


@pytest.fixture
def sale(site):
    """A sale on account of 12.00, with its invoice."""
    with invoicing_shop():
        user_id = site.post("/users", BUYER)["user_id"]
        site.put(f"/users/{user_id}/account", {"limit": 100})
        items = [{"product_id": site.product(name="Sencha", price="12.00")["product_id"], "quantity": 1}]
        sold = site.post("/sales", {"items": items, "payments": [{"method": "STORE_ACCOUNT"}], "user_id": user_id})
        yield sold | {"items": items, "invoice": site.post(f"/orders/{sold['order_id']}/invoices", {})["number"]}


def print_pages(page, sheet, line_count):
    """Return the pages of the open paper with so many lines, on a printer that has this sheet."""
    page.driver.execute_script(SET_LINE_COUNT, line_count)
    width, height = SHEETS_IN[sheet]
    options = {"paperWidth": width, "paperHeight": height, "preferCSSPageSize": True}
    return PdfReader(BytesIO(b64decode(page.driver.execute_cdp_cmd("Page.printToPDF", options)["data"]))).pages


def text_of(sheet):
    """Without spaces, which a PDF does not keep."""
    return "".join(sheet.extract_text().split())


def test_a_long_invoice_fits_either_sheet_and_its_totals_are_never_alone(page, sale):
    page.open(f"/invoices/{sale['invoice']}.html", language="fr", width=375)
    page.check("invoice-phone")
    for sheet, (width, _) in SHEETS_IN.items():
        pages = print_pages(page, sheet, 70)
        texts = [text_of(one) for one in pages]
        assert float(pages[0].mediabox.width) / 72 == pytest.approx(width, abs=0.02)
        assert sum(text.count("Sencha") for text in texts) == 70
        for number, text in enumerate(texts, 1):
            assert all(part in text for part in ("Quantité", sale["invoice"], f"Page{number}/{len(texts)}")), text
            assert text.count("Sencha") == text.count("·TVA"), "a line is split"
    for line_count in (28, 30, 32):  # the end of the second page passes through the totals and the foot
        last = text_of(print_pages(page, "Letter", line_count)[-1])
        assert last.count("Sencha") >= 2
        assert all(part in last for part in ("Totalhorstaxes", "Paiement", "escompte"))
    page.open(f"/invoices/{sale['invoice']}.html?paper=a4")
    assert float(print_pages(page, "Letter", 2)[0].mediabox.width) / 72 == pytest.approx(8.27, abs=0.02)


def test_the_till_prints_every_paper(page, site, sale):
    site.post(f"/orders/{sale['order_id']}/returns", {"items": sale["items"]})
    credit_note = site.post(f"/orders/{sale['order_id']}/invoices", {"entry": 2})["number"]
    supplier_id = site.post("/suppliers", {"name": unique_word()})["supplier_id"]
    items = [sale["items"][0] | {"unit_cost": "12.00"}]
    purchase = site.post("/purchase-orders", {"supplier_id": supplier_id, "items": items})
    quote = site.post("/quotes", {"items": sale["items"]})
    papers = [
        ("printInvoice", [sale["invoice"], "en"], "Invoice 20", "Total (CAD) $12.00"),
        ("printInvoice", [credit_note, "en"], "Credit note 20", "Total credited (CAD) $12.00"),
        ("printStatement", [sale["user_id"]], "Relevé de compte", "Solde dû (CAD) 0,00\xa0$"),
        ("printPurchaseOrder", [purchase["purchase_order_id"], "en"], "Purchase order", "freight (CAD) $12.00"),
        ("printSavedQuote", [quote["quote_id"], "en"], f"Quote {quote['number']}", "Total (CAD) $12.00"),
    ]
    open_counter(page)
    for function, values, title, total in papers:
        printed_title, header_display, roll = page.driver.execute_async_script(PRINT_BY_TILL, function, values)
        assert printed_title.startswith(title)
        assert header_display == "flex", "the style sheet is missing"
        assert any(line.endswith(total) for line in roll), roll
    assert [entry["message"] for entry in page.driver.get_log("browser") if entry["source"] == "security"] == []
