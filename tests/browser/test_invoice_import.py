"""A supplier's electronic invoice in *Receive goods*, in a real browser."""

from store_manager import clocks
from tests.support.browser.import_pages import find, on_hand, send
from tests.support.browser.sites import unique_word
from tests.support.shop.supplier_invoices import Billed, SupplierInvoice
from tests.support.shop.tills import configured_shop


def test_an_invoice_for_goods_that_have_arrived_corrects_their_costs_and_the_next_one_adds_its_own(
    page, site, tmp_path
):
    mug, file = site.product(name="Mug", quantity=0), tmp_path / "invoice.pdf"
    line = {"sku": mug["sku"], "delta": 10, "reason": "RECEIVED", "unit_cost": "2.00"}
    site.post("/batches/adjustments", {"reference": "DN-7", "lines": [line]})
    invoices = [SupplierInvoice([Billed("Mug", 10, "25.00", sku=mug["sku"])], unique_word()) for _ in range(2)]
    page.open("/office#/delivery", width=390)
    page.click("From a file")

    file.write_bytes(invoices[0].pdf())
    send(page, file)
    page.see("Products of this invoice have arrived lately (DN-7")
    page.check("import-goods")
    page.click("The goods are recorded already: only correct their costs")
    page.see("No stock is added", "2.00 → 2.50")
    page.check("import-arrived")
    page.click("Import the invoice")
    page.see("The import is done.")
    assert (on_hand(site, mug), site.get(f"/stocks/{mug['product_id']}")["value"]) == (10, "25.00")

    page.open("/office#/delivery", width=390)
    page.see(f"in the stock already: Acme & Co № {invoices[0].number}")
    page.click("From a file")
    file.write_bytes(invoices[1].ubl())
    send(page, file)
    page.click("These goods are not recorded yet: add them to the stock")
    page.click("Import the invoice")
    page.see("The import is done.")
    assert on_hand(site, mug) == 20


def test_an_invoice_that_a_colleague_has_booked_since_its_preview_is_not_booked_again(page, site, tmp_path):
    mug, file = site.product(name="Mug", quantity=0), tmp_path / "invoice.xml"
    invoice = SupplierInvoice([Billed("Mug", 10, "25.00", sku=mug["sku"])], unique_word())
    file.write_bytes(invoice.ubl())
    page.open("/office#/delivery", width=390)
    page.click("From a file")
    send(page, file)
    page.see("Import the invoice")
    line = {"sku": mug["sku"], "delta": 10, "reason": "RECEIVED"}  # a clerk's has no cost
    site.post(
        "/batches/adjustments", {"reference": f"Acme & Co № {invoice.number} ({clocks.now().year})", "lines": [line]}
    )
    page.click("Import the invoice")
    page.see("Another delivery has this reference.", "name the same supplier")
    assert on_hand(site, mug) == 10


def test_an_invoice_shows_its_heading_and_lines_and_unknown_items_are_suggested_or_created(page, site, tmp_path):
    word, file = unique_word(), tmp_path / "invoice.xml"
    tea = site.product(price="9.00", name=f"Thé vert {word}", quantity=0)
    lines = [
        Billed(f"THE VERT {word} BIO", 6, "30.00"),
        Billed("Comté", "2.5", "50.00", "KGM"),
        Billed("Pallet", 1, "20.00"),
    ]
    file.write_bytes(SupplierInvoice(lines, "F-41", seller=word, charges="10.00", total="126.47").ubl())
    with configured_shop():
        page.open("/office#/import")
        send(page, file)
        page.see(f"{word} Invoice F-41", "Total $126.47 3 lines need your answer", "Total before tax $110.00")
        assert page.row("Comté").endswith("2.5 kg $20.00 $50.00")
        assert "supplier_sku" not in page.text()
        page.click(f"Use “{tea['name']}”")
        page.see("2 lines need")
        page.check("invoice-lines")
        page.click("Choose the product: row 2")
        page.see("remembers this for the supplier")
        page.click("Create the product")
        for label, text in {"Price / kg": "39", "SKU": word, "Tax class": "zero (No tax)"}.items():
            page.fill(label, text)
        page.click("Save the product")
        page.click("Choose the product: row 3")
        page.click("Leave out")
        page.click("Import the invoice")
        page.see("The import is done.", "Not imported: left out")
        cheese = find(site, word)
        site.patch(f"/products/{cheese['product_id']}", {"tax_class": None})
    # The cheese bears half of the charges: 55.00 for 2.5 kg.
    assert [cheese[name] for name in ("supplier", "cost", "unit", "tax_class")] == [word, "22.00", "g", "zero"]
    assert (on_hand(site, tea), on_hand(site, cheese)) == (6, 2500)
