"""A product gets a new SKU, leaves a promoted category and comes back by an import, in a real browser."""

from uuid import UUID

from store_manager.services.catalogue import products
from tests.support.browser.import_pages import on_hand, preview
from tests.support.browser.sites import unique_word
from tests.support.browser.till_driver import open_counter, pay, scan
from tests.support.shop.promotions import remove_promotions
from tests.support.shop.tills import configured_shop


def test_a_till_that_was_offline_while_a_sku_changed_books_its_sale(page, site):
    tea = site.product(4, price="10.00")
    with configured_shop():
        open_counter(page)
        site.line.is_cut = True
        products.change(UUID(tea["product_id"]), {"sku": unique_word()}, None)
        scan(page, tea["sku"])
        pay(page, "Cash", "20")
        page.see("1 sale waits")
        page.reconnect()
        page.see("Sale complete")
    assert on_hand(site, tea) == 4 - 1


def test_an_owner_corrects_a_sku_and_is_warned_of_a_lost_promotion(page, site, request):
    request.addfinalizer(remove_promotions)
    tea, sku = site.product(13), unique_word()
    pack = site.product(None, category="Tea", pack_of=tea["product_id"], pack_units=6)
    site.post("/promotions", {"name": "Tea week", "kind": "EACH", "percent": 10, "categories": ["Tea"]})
    page.open("/office#/products")
    page.click(f"Select {pack['name']}")
    page.click("Edit")
    page.click("Preview")
    page.see("The promotion “Tea week” names the old category")

    page.open(f"/office#/products/{pack['product_id']}")
    page.see("2 available")
    page.fill("SKU", tea["sku"])
    page.click("Save")
    page.see("Another product has this SKU.")
    page.fill("SKU", sku)
    page.fill("Category", "Drinks")
    page.click("Save")
    page.see("The promotion “Tea week” names the old category")
    page.click("Save anyway")
    page.see(f"SKU {sku}")
    page.check("product-new-sku")
    assert site.get(f"/products?sku={sku}")["products"][0]["category"] == "Drinks"


def test_an_import_offers_to_restore_an_archived_product(page, site, tmp_path):
    sled, file = site.product(8), tmp_path / "winter.csv"
    products.retire(UUID(sled["product_id"]), None)
    file.write_text(f"sku,name,price\n{sled['sku']},{sled['name']},12.00", "utf-8")
    page.open("/office#/import")
    preview(page, file)
    page.see("is the archived product", "restored with its stock")
    page.click("Import these rows")
    page.see("The import is done")
    assert site.get(f"/stocks?sku={sled['sku']}")["stocks"][0]["available"] == 8
