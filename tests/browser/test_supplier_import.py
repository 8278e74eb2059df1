"""A supplier's files in a real browser: the page asks what a price means, and leads with what surprises."""

from tests.support.browser.import_pages import CONFIRM, find, give, on_hand, preview, send
from tests.support.browser.sites import unique_word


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

    page.click("Options")
    give(page, "What is in it?", "A supplier\u2019s costs")
    page.click("These are our own SKUs")  # the supplier has another name for the mug
    page.click(CONFIRM)
    page.see("Changed 1 Skipped 1", "3.50 → 3.20")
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
    preview(page, file)
    give(page, "Reference", unique_word())
    page.click("Import these rows")
    page.see("The import is done.")
    page.check("import-delivery")
    page.click("See the new costs")
    page.see("3.00 → 3.40")
    page.click("Import these rows")
    page.see("The import is done.")
    assert (on_hand(site, mug), find(site, mug["sku"])["cost"]) == (29, "3.40")


def test_three_unknown_lines_are_answered_once_and_the_next_document_needs_one_confirmation(page, site, tmp_path):
    cola, teapot = site.product(name="Cola can", quantity=1), site.product(name="Teapot", quantity=1)
    word, file = unique_word(), tmp_path / "note.csv"
    rows = [f"{teapot['sku']},Cola crate,2,24.00", f",Saucer {word},6,9.00", "P1,Pallet,1,12.00"]
    file.write_text("Supplier,Item no,Description,Delivered,Line total\n" + "".join(f"{word},{one}\n" for one in rows))

    def receive(width):
        page.open("/office#/delivery", width=width)
        page.click("From a file")

    receive(1280)
    preview(page, file)
    give(page, "Reference", unique_word())
    page.see("Rows that need an answer (3)", f"is that of {teapot['sku']} (Teapot)")
    assert page.find("button", "Import these rows") is None
    page.check("matching-open")
    page.click("Choose the product: row 2")
    page.fill("Scan a barcode, or type a name", cola["sku"])
    page.click("Find")
    page.see(f"Cola can ({cola['sku']})")
    page.fill("Units in each case", "24")
    page.check("matching-dialog")
    page.click("Use this product")
    page.see("Rows that need an answer (2)")
    page.click("Choose the product: row 3")
    page.click("Create the product")
    page.fill("Price", "4")
    page.fill("SKU", word)
    page.check("matching-new")
    page.click("Save the product")
    page.see("Rows that need an answer (1)")
    page.click("Choose the product: row 4")
    page.click("Leave out")
    page.see("Sum: $33.00", "waiting for an answer: $12.00")
    page.click("Import these rows")
    page.see("The import is done.")

    receive(390)
    send(page, file)
    give(page, "Reference", unique_word())
    page.see("24 in each · quantity 48 · $24.00")
    page.check("matching-second")
    page.click("Import these rows")
    page.see("The import is done.")
    assert [on_hand(site, one) for one in (cola, teapot, find(site, word))] == [97, 1, 12]

    [supplier] = site.get(f"/suppliers?search={word}")["suppliers"]
    page.open(f"/office#/suppliers/{supplier['supplier_id']}")
    page.click(f"Change: {teapot['sku']}")
    page.fill("Units in each case", "12")
    page.click("Use this product")
    page.see("12 in each", "P1 Pallet Left out")
    page.check("matching-supplier")
    page.click("Forget: P1")
    page.wait(lambda: "Pallet" not in page.text(), "the match to go")


def test_a_row_of_any_file_is_left_out_and_taken_in_again(page, site, tmp_path):
    word, file = unique_word(), tmp_path / "list.csv"
    file.write_text(f"SKU,Name,Price\n{word}1,Cup,4\n{word}2,All cups,4\n")
    page.open("/office#/import")
    preview(page, file)
    for action, counts in (
        ("Leave out: row 2", "Skipped 1"),
        ("Take it in: row 2", "New 2"),
        ("Leave out: row 3", "Skipped 1"),
    ):
        page.click(action)
        page.see(counts)
    page.check("import-left-out")
    page.click("Import these rows")
    page.see("The import is done.")
    assert [bool(find(site, f"{word}{one}")) for one in (1, 2)] == [True, False]
