"""A chain's files in a real browser: missing locations, and purchase orders in two files."""

from tests.support.browser.import_pages import CONFIRM, on_hand, preview, send
from tests.support.browser.sites import unique_word
from tests.support.shop.locations import locations_restored


@locations_restored()
def test_the_owner_creates_the_locations_of_a_file_and_imports_their_stock(page, site, tmp_path):
    mug, file = site.product(), tmp_path / "list.csv"
    rows = (f"Mug,{mug['sku']},{name},{units}" for name, units in (("East", 2), ("West", 30)))
    file.write_text("\n".join(["Item,SKU,Store,Stock", *rows]))
    page.open("/office#/import")
    preview(page, file)
    page.click("Create the missing locations")
    page.see("These locations are added: East, West.")
    page.click("Create them")
    page.see("Changed 2")
    page.click("Just now; nothing was sold since")
    page.click("Continue")
    page.see(f"{mug['sku']} (West)")
    page.check("import-locations")
    page.click("Import these rows")
    page.see("The import is done.")
    assert site.get(f"/stocks/{mug['product_id']}?location=west")["quantity"] == 30


def test_purchase_orders_come_in_from_two_files(page, site, tmp_path):
    mug, word = site.product(quantity=5), unique_word()
    files = {
        "suppliers.csv": f"Supplier,E-mail\n{word},orders@example.ca",
        "orders.csv": f"Order,Supplier,Status\n{word},{word},Complete",
        "lines.csv": f"Order,SKU,Ordered,Unit cost,Received\n{word},{mug['sku']},4,2.50,3",
    }
    for name, text in files.items():
        (tmp_path / name).write_text(text)
    page.open("/office#/import", width=390)
    send(page, tmp_path / "suppliers.csv")
    page.click("Suppliers, with the products that they sell")
    page.click(CONFIRM)
    page.click("Import these rows")
    page.see("The import is done.")

    send(page, tmp_path / "lines.csv")
    page.see("How should this file be read?")
    page.click("Options")
    page.fill("What is in it?", "Purchase orders")
    page.fill("List of the orders", tmp_path / "orders.csv")
    page.click("See what changes")
    page.click(CONFIRM)
    page.see("New 1", "closed, 3 received")
    page.check("import-purchases")
    page.click("Import these rows")
    page.see("The import is done.")
    assert on_hand(site, mug) == 8
