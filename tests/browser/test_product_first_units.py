"""The forms for new products ask whether their units were just bought, in a real browser."""

from tests.support.browser.sites import unique_word


def books_of(site, sku):
    """Return the units of a product, and its figures of the roll-forward that are not zero."""
    [product] = site.get(f"/products?sku={sku}")["products"]
    report = site.get(f"/stocks/reports/roll-forward?product_id={product['product_id']}")
    names = ("initial_stock", "purchases", "surpluses", "losses", "revaluations")
    figures = {name: report[name] for name in names if float(report[name])}
    return site.get(f"/stocks/{product['product_id']}")["quantity"], figures


def undo(page, title, outcome="The edit was undone.", answer="Undo"):
    page.open("/office#/products/edits")
    page.click("Undo", row=title)
    page.see(f"Undo “{title}”?")
    page.click(answer)
    page.see(outcome)


def test_bought_units_are_one_delivery_despite_a_lost_response_and_can_become_owned(page, site):
    word = unique_word()
    site.patch("/locations/main", {"set_up_until": "2024-02-29"})
    page.sign_in("manager")
    page.open("/office#/products/new")
    for label, text in {"Name": word, "SKU": word, "Price": "10", "In stock now": "0"}.items():
        page.fill(label, text)
    page.see_no("Did you just buy")
    page.fill("In stock now", "12")
    page.click("Create the product")
    page.see("Did you just buy these units?", "Fill this in.")
    page.click("Just bought")
    page.see("Without a cost")
    page.fill("Cost", "4")
    page.see("count among your purchases")
    page.check("first-units")
    site.line.is_cut_by = "/batches/adjustments"
    page.click("Create the product")
    page.see("the stock is not confirmed")
    page.check("first-units-unconfirmed")
    site.line.mend()
    page.click("Try again")
    page.see("12 available")
    assert books_of(site, word) == (12, {"purchases": "48.00"})

    undo(page, f"{word} · Just bought")
    page.check("first-units-undone")
    [product] = site.get(f"/products?sku={word}")["products"]
    page.open(f"/office#/stock/{product['product_id']}")
    page.click("Recount")
    page.fill("Quantity counted", "12")
    page.click("Save")
    page.see("12 available")
    assert books_of(site, word) == (12, {"initial_stock": "48.00"})


def test_owned_variants_are_a_first_count_that_can_become_a_delivery_after_a_sale(page, site):
    word = unique_word()
    site.patch("/locations/main", {"set_up_until": "2024-02-29"})
    page.open("/office#/products/family", language="fr", width=375)
    page.fill("Valeurs", "S")
    for label, text in {"Nom": word, "Prix": "10", "Coût": "4,00", "Référence, S": word, "Stock, S": "12"}.items():
        page.fill(label, text)
    page.click("Déjà à moi")
    page.check("first-units-family-fr")
    page.click("Créer 1 variante")
    page.see("a été créée")
    assert books_of(site, word) == (12, {"initial_stock": "48.00"})

    [variant] = site.get(f"/products?sku={word}")["products"]
    site.post(
        "/sales", {"items": [{"product_id": variant["product_id"], "quantity": 1}], "payments": [{"method": "CARD"}]}
    )
    title = f"{word} : 1 nouvelle variante · Already owned"
    undo(page, title, "Nothing was undone.", "Try anyway")
    page.see("receive them first and then undo again")
    page.open("/office#/products")
    page.click("Latest edits")
    page.see(title)
    assert "Not undone" in page.row(title)

    site.post(f"/stocks/{variant['product_id']}/adjustments", {"delta": 12, "reason": "RECEIVED"})
    undo(page, title)
    page.wait(lambda: "Undone" in page.row(title), "the mark")
    assert books_of(site, word) == (11, {"purchases": "48.00"})
