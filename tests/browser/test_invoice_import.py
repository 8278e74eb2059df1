"""A supplier's electronic invoice in *Receive goods*, in a real browser."""

from store_manager import clocks
from tests.support.browser.import_pages import on_hand, send
from tests.support.browser.sites import unique_word
from tests.support.shop.supplier_invoices import Billed, SupplierInvoice


def test_an_invoice_for_goods_that_have_arrived_corrects_their_costs_and_the_next_one_adds_its_own(
    page, site, tmp_path
):
    mug, file = site.product(name="Mug", quantity=0), tmp_path / "invoice.pdf"
    line = {"sku": mug["sku"], "delta": 10, "reason": "RECEIVED", "unit_cost": "2.00"}
    site.post("/batches/adjustments", {"reference": "DN-7", "lines": [line]})
    invoices = [SupplierInvoice([Billed("Mug", 10, "25.00", sku=mug["sku"])], unique_word()) for _ in range(2)]
    page.open("/office#/delivery", width=390)
    page.click("Receive from the supplier\u2019s file")

    file.write_bytes(invoices[0].pdf())
    send(page, file)
    page.see("Products of this invoice have arrived lately (DN-7")
    page.check("import-goods")
    page.click("The goods are recorded already: only correct their costs")
    page.see("No stock is added", "2.00 → 2.50")
    page.check("import-arrived")
    page.click("Import these rows")
    page.see("The import is done.")
    assert (on_hand(site, mug), site.get(f"/stocks/{mug['product_id']}")["value"]) == (10, "25.00")

    page.open("/office#/delivery", width=390)
    page.see(f"in the stock already: Acme & Co № {invoices[0].number}")
    page.click("Receive from the supplier\u2019s file")
    file.write_bytes(invoices[1].ubl())
    send(page, file)
    page.click("These goods are not recorded yet: add them to the stock")
    page.click("Import these rows")
    page.see("The import is done.")
    assert on_hand(site, mug) == 20


def test_an_invoice_that_a_colleague_has_booked_since_its_preview_is_not_booked_again(page, site, tmp_path):
    mug, file = site.product(name="Mug", quantity=0), tmp_path / "invoice.xml"
    invoice = SupplierInvoice([Billed("Mug", 10, "25.00", sku=mug["sku"])], unique_word())
    file.write_bytes(invoice.ubl())
    page.open("/office#/delivery", width=390)
    page.click("Receive from the supplier\u2019s file")
    send(page, file)
    page.see("Import these rows")
    line = {"sku": mug["sku"], "delta": 10, "reason": "RECEIVED"}  # a clerk's has no cost
    site.post(
        "/batches/adjustments", {"reference": f"Acme & Co № {invoice.number} ({clocks.now().year})", "lines": [line]}
    )
    page.click("Import these rows")
    page.see("Another delivery has this reference.")
    assert on_hand(site, mug) == 10
