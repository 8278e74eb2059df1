"""Import and export in a real browser: a file is previewed, imported while the store fails, and undone."""

import os
from uuid import UUID

from store_manager import clocks
from store_manager.http import csv as tables
from store_manager.services.catalogue import products
from tests.support.browser.import_pages import CONFIRM, find, on_hand, preview, send
from tests.support.browser.order_pages import items_of, save_file
from tests.support.browser.sites import unique_word


def test_a_catalogue_comes_in_once_with_its_stock_and_is_undone(page, site, tmp_path):
    known, same, new, file = site.product(name="Cup"), site.product(), unique_word(), tmp_path / f"{unique_word()}.csv"
    rows = [f"{known['sku']};<b>Mug</b>;4,35", f"{same['sku']};{same['name']};4,35", f"{new};Lampe;1 234,50 $;7"]
    file.write_text("\n".join(["Réf;Nom;Prix;Stock;Couleur", *rows, f"{unique_word()};Tasse;5 €"]), "cp1252")
    page.open("/office#/import", width=390)
    send(page, file)
    page.see("The file is not in UTF-8, from line 1 on.", "macintosh: RÈf, Ä")
    page.check("import-encoding")
    page.click("windows-1252: Réf, €")
    page.click(CONFIRM)
    page.see("New 1 Changed 1 Unchanged 1 To correct 1", "not imported: E “Couleur”", "C5 “5 €” is not in")
    page.see("Nom: Cup → <b>Mug</b>", "new: Lampe, 1234.50, 7 in stock")
    page.check("import-preview")
    assert find(site, new) is None

    site.line.is_cut_by = "/batches/products"
    page.click("Import these rows")
    page.see("This page tries again")
    site.line.mend()
    page.see("The import is done, except for 1 refused row.", "New 1")
    assert on_hand(site, find(site, new)) == 7

    page.click("Undo", row=file.name)
    page.see("2 rows will change", "Will be archived", "7 → 0", "<b>Mug</b> → Cup")
    page.check("undo-preview-phone")
    page.click("Undo")
    page.see("2 rows are undone.")
    assert (find(site, new), find(site, known["sku"])["name"]) == (None, "Cup")
    page.wait(lambda: "Undone" in page.row(file.name), "the mark")


def test_an_import_keeps_what_a_colleague_has_changed_or_retired_since_its_preview(page, site, tmp_path):
    tea, same, retired, file = site.product(quantity=50), site.product(), site.product(), tmp_path / "prices.csv"
    prices = ((tea, "7.00"), (same, same["price"]), (retired, "7.00"))
    file.write_text("\n".join(["SKU,Name,Price", *(f"{one['sku']},{one['name']},{price}" for one, price in prices)]))
    page.open("/office#/import")
    preview(page, file)
    page.see("Changed 2 Unchanged 1")
    site.post("/batches/prices", {"lines": [{"sku": same["sku"], "price": "11.11"}]})
    products.retire(UUID(retired["product_id"]), None)
    page.click("Import these rows")
    page.see("except for 2 refused rows", f"{same['sku']} · Somebody has changed this since the preview")
    assert [find(site, one["sku"])["price"] for one in (tea, same)] == ["7.00", "11.11"]
    assert find(site, retired["sku"]) is None

    site.post("/batches/prices", {"lines": [{"sku": tea["sku"], "price": "8.00"}]})
    page.click("Undo", row=file.name)
    page.see("Somebody has changed it since.")
    page.click("Try anyway")
    page.wait(lambda: "Not undone" in page.row(file.name), "the mark of a refused undo")


def test_two_deliveries_under_one_reference_are_two_rows(page, site):
    reference, (tea, mug, jar) = unique_word(), (site.product(quantity=0, name=name) for name in ("Tea", "Mug", "Jar"))
    for note, goods in (("Monday", [tea, jar]), ("Tuesday", [mug])):
        lines = [{"sku": product["sku"], "delta": 6, "reason": "RECEIVED"} for product in goods]
        site.post("/batches/adjustments", {"reference": reference, "note": note, "lines": lines})
    site.post("/batches/counts", {"lines": [{"sku": jar["sku"], "quantity": 5}]})
    page.open("/office#/import")
    page.click("Undo", row=f"{reference} · Monday")
    page.see("1 row will change", "6 → 0", "A later count", jar["sku"])
    page.check("undo-preview")
    page.click("Undo")
    page.see("1 row is undone.")
    assert [on_hand(site, product) for product in (tea, mug, jar)] == [0, 6, 5]
    page.wait(lambda: "Partly undone" in page.row(f"{reference} · Monday"), "the mark")
    assert "Imported" in page.row(f"{reference} · Tuesday")


def test_a_french_preview_writes_prices_with_a_comma(page, site, tmp_path):
    tea, file = site.product(name="Thé"), tmp_path / "prix.csv"
    file.write_text(f"SKU,Nom,Prix\n{tea['sku']},Thé 2.0,18.00\n{unique_word()},Bol 1.5,7.25\n", "macintosh")
    page.open("/office#/import", language="fr")
    page.fill("Choisir un fichier", file)
    page.see("Encodage des accents")
    page.check("import-encoding-french")
    page.click("macintosh : Thé")
    page.see("Ce fichier est lu comme")
    page.check("import-layout-french")
    page.click("Confirmer et voir l\u2019aperçu")
    page.see("→ Thé 2.0", f"{tea['price'].replace('.', ',')} → 18,00", "Bol 1.5, 7,25")


def test_a_file_of_counts_asks_for_their_time_and_keeps_the_sales_since(page, site, tmp_path):
    tea, file = site.product(quantity=50), tmp_path / "count.csv"
    file.write_text(f"SKU,Stock\n{tea['sku']},60\n")
    os.utime(file, (clocks.system_time().timestamp(),) * 2)
    page.open("/office#/import")
    preview(page, file)
    page.see("When was this stock counted?")
    site.post("/sales", {"items": items_of(tea, 2), "payments": [{"method": "CASH"}]})
    assert page.find("button", "Import these rows") is None
    page.check("import-count")
    page.click("When the file was saved")
    page.click("Continue")
    page.see("Stock: 48 → 58")
    page.click("Import these rows")
    page.see("The import is done.")
    assert on_hand(site, tea) == 58


def test_a_count_of_just_now_keeps_the_sales_after_that_answer_and_is_recorded_once(page, site, tmp_path):
    tea, file = site.product(quantity=50), tmp_path / "count.csv"
    file.write_text(f"SKU,Stock\n{tea['sku']},80\n")
    page.open("/office#/import")
    preview(page, file)
    page.click("Just now; nothing was sold since")
    page.click("Continue")
    page.see("Stock: 50 → 80")
    site.post("/sales", {"items": items_of(tea, 2), "payments": [{"method": "CASH"}]})
    page.click("Import these rows")
    page.see("The import is done.")
    assert on_hand(site, tea) == 78
    preview(page, file)
    page.click("Import these rows")
    page.see("The import is done.")
    assert on_hand(site, tea) == 78


def test_a_file_counts_less_than_is_reserved_on_request(page, site, tmp_path):
    tea, file = site.product(quantity=5), tmp_path / "count.csv"
    site.post("/orders", {"items": items_of(tea, 3)})
    file.write_text(f"SKU,Stock,Counted at\n{tea['sku']},2,{clocks.system_time().isoformat()}\n")
    page.open("/office#/import")
    preview(page, file)
    page.see("If the count is right, tick")
    page.click("Options")
    page.click("More options")
    page.click("Accept counts below what is reserved")
    page.type("\n")
    page.see("Stock: 5 → 2")
    page.click("Import these rows")
    page.see("The import is done.")
    assert on_hand(site, tea) == 2


def test_a_quantity_is_a_delivery_if_people_say_so(page, site, tmp_path):
    mouse, file = site.product(quantity=5), tmp_path / "delivery.csv"
    file.write_text(f"sku;qty\n{mouse['sku']};30\n")
    page.open("/office#/import")
    send(page, file)
    page.see("Say what the file is")
    page.check("import-kind")
    page.click("Goods received, which add to the stock")
    page.click(CONFIRM)
    page.see("Give the delivery a reference")
    page.fill("Reference", unique_word())
    page.click("See what changes")
    page.see("Stock: 5 → 35")
    site.post("/sales", {"items": items_of(mouse, 2), "payments": [{"method": "CASH"}]})
    page.click("Import these rows")
    page.see("The import is done.")
    assert on_hand(site, mouse) == 33
    page.click("Print labels")
    page.see("Print 30 labels")


def test_an_unclear_price_is_assigned_once_and_refused_rows_are_saved(page, site, tmp_path):
    sku, file = unique_word(), tmp_path / "list.csv"
    file.write_text(f"SKU,Name,Price,Retail price,{unique_word()}\n{sku},Mug,4,10,\nB2,Cup,1,ask,\n")
    page.open("/office#/import", dark=True)
    send(page, file)
    page.see("Several columns")
    page.fill("D “Retail price”", "Price")
    page.check("import-columns")
    page.fill("C “Price”", "(not read)")
    page.click(CONFIRM)
    page.click("Import these rows")
    page.see("The import is done, except")
    assert find(site, sku)["price"] == "10.00"

    page.open("/office#/import")
    send(page, file)
    page.see("D “Retail price” → Price")
    assert "B2,Cup,1,ask,,D3" in save_file(page, tmp_path, "Save the rows to correct").read_text()


def test_new_headers_are_confirmed_once_and_no_numbers_are_dropped_without_a_decision(page, site, tmp_path):
    sku, file = unique_word(), tmp_path / "listino.csv"
    file.write_text(f"Codice,Titolo,Prezzo,Listino,Peso {sku}\n{sku},Tazza,3.20,9.50,0.3\n{sku}2,Piatto,4,12,0.5\n")
    page.open("/office#/import", width=390)
    send(page, file)
    page.see("This file is read as: Products", "Tazza Piatto", "9.50 12", "2 columns need your decision")
    offered = page.field("D “Listino”").text
    assert ("Cost" in offered, "E-mail" in offered) == (True, False)
    page.click(CONFIRM)
    page.see("First choose a field for D “Listino”")
    page.check("import-layout")
    page.fill("D “Listino”", "Price")
    page.fill("C “Prezzo”", "Cost")
    page.fill(f"E “Peso {sku}”", "(not read)")
    page.click(CONFIRM)
    page.click("Import these rows")
    page.see("The import is done.")
    assert [find(site, sku)[name] for name in ("price", "cost")] == ["9.50", "3.20"]

    file.write_text(file.read_text().replace("9.50", "9.90"))
    page.open("/office#/import")
    send(page, file)
    page.see("Listino: 9.50 → 9.90")
    page.click("Change the kind or the columns")
    page.click("It is something else")
    page.check("import-other-kind")
    page.driver.find_element("xpath", "//button[.='Gift cards with their balances']").click()
    page.see("a column “Code of the gift card” is missing")
    assert "Balance" in page.field("D “Listino”").text


def test_an_export_has_all_parts_of_a_long_table(page, site, monkeypatch, tmp_path):
    for _ in range(3):
        site.post("/users", {"name": "Zoé"})
    whole = site.app.test_client().get("/users", headers={"Accept": "text/csv"}).data
    monkeypatch.setattr(tables, "MAX_PAGES", 1)
    monkeypatch.setattr(tables, "MAX_ENTRIES", min(whole.count(b"\n") // 3, 100))
    page.open("/office#/import", language="fr")
    page.see("Exporter")
    page.driver.execute_script("document.querySelector('.menu').remove()")  # it has a link of the same name
    assert save_file(page, tmp_path, "Clients").read_bytes() == whole


def test_an_unreadable_file_says_why_and_the_next_one_starts_without_its_options(page, site, tmp_path):
    tea, empty, file = site.product(), tmp_path / "empty.csv", tmp_path / "new.csv"
    empty.touch()
    file.write_text(f"SKU,Name,Price\n{tea['sku']},Tea,7.00\n")
    page.open("/office#/import", width=375)
    page.see("Choose a file")
    page.check("import-start")
    send(page, empty)
    page.see("empty.csv", "The file is empty.")
    page.click("Options")
    page.fill("What is in it?", "Customers")
    page.click("See what changes")
    page.see("The file is empty.")
    preview(page, file)
    page.see("Products, with their stock Changed 1")
