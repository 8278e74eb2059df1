"""A supplier's files in a real browser: the page asks what a price means, and leads with what surprises."""

from tests.support.import_pages import CONFIRM, find, on_hand, preview, send
from tests.support.sites import unique_word


def test_a_supplier_s_list_is_asked_about_and_changes_only_costs(page, site, tmp_path):
    mug, file = site.product(name="Mug", price="9.00", cost="3.50"), tmp_path / "list.csv"
    file.write_text(f"Item code,Description,Price,RRP\n{mug['sku']},MUG WHT,3.20,9.50\n{unique_word()},CUP,2,6\n")
    page.open("/office#/import")
    send(page, file)
    page.see("C “Price” may be what the shop pays, because the file also has D “RRP”")
    assert page.find("button", "Import these rows") is None
    page.check("import-question")

    page.click("C “Price” is the selling price")
    page.fill("D “RRP”", "(not read)")
    page.click(CONFIRM)
    page.see(
        "What changes Check these changes first (3)",
        "“Mug” would sell at 3.20, and costs 3.50",
        "The price of “Mug” falls from 9.00 to 3.20",
        "“Mug” is renamed “MUG WHT”",
    )
    page.check("import-surprises")

    page.click("A supplier\u2019s costs")
    page.click("See what changes")
    page.click(CONFIRM)
    page.see("Changed: 1 Skipped: 1", "3.50 → 3.20")
    page.click("Import these rows")
    page.see("The import is done.")
    assert [find(site, mug["sku"])[name] for name in ("name", "price", "cost")] == ["Mug", "9.00", "3.20"]

    page.open("/office#/import")
    send(page, file)
    page.see("This file changes nothing.", "The kind of file is remembered")


def test_a_delivery_offers_its_costs(page, site, tmp_path):
    mug, file = site.product(quantity=5, cost="3.00"), tmp_path / "note.csv"
    file.write_text(f"SKU,Qty shipped,Unit,Units per case,Unit cost\n{mug['sku']},2,case,12,3.40\n")
    page.open("/office#/import", width=390)
    page.fill("Reference", unique_word())
    preview(page, file)
    page.click("Import these rows")
    page.see("The import is done.")
    page.check("import-delivery")
    page.click("See the new costs")
    page.see("3.00 → 3.40")
    page.click("Import these rows")
    page.see("The import is done.")
    assert (on_hand(site, mug), find(site, mug["sku"])["cost"]) == (29, "3.40")
