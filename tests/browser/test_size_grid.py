"""A style is one thing: its grid of sizes by colours, from the order to the labels."""

import pytest
from selenium.webdriver import Keys

from tests.support.browser.sites import unique_word

COLUMNS = "return [...document.querySelectorAll('.size-grid thead th')].map((one) => one.textContent)"


def make_style(site, **fields):
    """Return a dress by colour and size. Sand has no M, and only Navy L is in stock."""
    family = f"Dress {unique_word()}"
    made = [("Sand", "XL"), ("Navy", "L"), ("Navy", "S"), ("Sand", "S"), ("Navy", "XL"), ("Navy", "M"), ("Sand", "L")]
    return family, {
        f"{colour} {size}": site.product(
            4 if (colour, size) == ("Navy", "L") else None,
            name=family,
            family=family,
            options={"Colour": colour, "Size": size},
            **fields,
        )
        for colour, size in made
    }


def type_in_grid(page, *keys):
    """Type as a person does. Faster keys would be taken for a scanner's."""
    page.wait(lambda: page.driver.execute_script("return document.activeElement.closest('.size-grid')"), "the grid")
    for key in keys:
        page.type(key)
        page.driver.execute_async_script("setTimeout(arguments[0], 60)")


def search(page, text):
    page.field("Scan a barcode").send_keys(text + Keys.ENTER)


def cell(page, family, variant):
    return page.field(f"Quantity of {family}, {variant}").get_attribute("value")


def test_a_delivery_takes_a_style_by_keyboard_and_by_scanner_and_offers_its_labels(page, site):
    family, dresses = make_style(site)
    page.open("/office#/delivery")
    search(page, family)
    type_in_grid(page, "2", Keys.ENTER, "3", Keys.RIGHT, Keys.DOWN, "5", Keys.LEFT, "0")
    assert page.driver.execute_script(COLUMNS) == ["Colour", "S", "M", "L", "XL", "Total"]
    page.see("Stock 4")
    page.fill("Unit cost", "20")
    page.driver.execute_async_script("setTimeout(arguments[0], 350)")  # a hand goes from the keyboard to the scanner
    page.field(f"Quantity of {family}, Navy, XL").send_keys(dresses["Sand XL"]["barcode"] + Keys.ENTER)
    page.see("Total 2 3 5 1 11")
    page.check("grid-delivery")
    page.resize(390)
    page.check("grid-delivery-phone")
    page.resize(1280)
    page.click("Save the delivery")
    page.click("Print labels")
    page.see("Print 11 labels")
    stocks = {name: site.get(f"/stocks/{dresses[name]['product_id']}") for name in ("Navy M", "Sand XL")}
    assert [(one["quantity"], one["value"]) for one in stocks.values()] == [(3, "60.00"), (1, "20.00")]

    page.click("Clear")
    search(page, family)
    page.see("Print 5 labels")
    assert [cell(page, family, name) for name in ("Navy, L", "Navy, XL")] == ["1", ""]
    page.click("One per unit in stock")
    page.see("Print 15 labels")
    page.check("grid-labels")
    page.resize(390)
    page.check("grid-labels-phone")


def test_a_supplier_proposes_its_styles_whose_grids_are_ordered_and_received(page, site):
    supplier = site.post("/suppliers", {"name": f"Atelier {unique_word()}"})
    family, dresses = make_style(site, supplier=supplier["name"], purchase_cost="20.00")
    belt, _, _ = (site.product(supplier=supplier["name"], cost="5.00") for _ in range(3))
    page.open(f"/office#/purchases/new?supplier={supplier['supplier_id']}")
    page.see("7 variants · Stock 4")
    page.check("grid-proposals")
    page.click(belt["name"])
    page.click(family)
    type_in_grid(page, "2", Keys.ENTER, "3", Keys.ENTER, "0", Keys.ENTER)
    page.see("$105.00")
    page.check("grid-purchase")
    page.click("Save the draft")
    page.see("Mark as ordered")
    path = f"/purchase-orders/{page.driver.current_url.rsplit('/', 1)[1]}"
    ordered = {item["product_id"]: item["quantity"] for item in site.get(path)["items"]}
    assert ordered == {belt["product_id"]: 1, dresses["Navy S"]["product_id"]: 2, dresses["Navy M"]["product_id"]: 3}

    site.post(f"{path}/dispatch")
    page.open(f"/office#/purchases/{path.rsplit('/', 1)[1]}/receive")
    page.see("2 variants")
    search(page, family)
    type_in_grid(page, "2", Keys.ENTER, "1")
    page.see("of 3")
    page.check("grid-receipt")
    page.click("Save the delivery")
    page.click("Print labels")
    page.see("Print 3 labels")


@pytest.mark.usefixtures("chain")
def test_a_style_is_sent_to_a_branch_and_counted_in_its_grid(page, site):
    family, dresses = make_style(site)
    navy_s, navy_l = (dresses[name]["product_id"] for name in ("Navy S", "Navy L"))
    page.open("/office#/transfers/new")
    page.fill("To", "North")
    search(page, family)
    type_in_grid(page, Keys.ENTER, Keys.ENTER, "3")
    page.see("Stock 4")
    page.check("grid-transfer")
    page.click("Save the draft")
    page.click("Edit the draft")
    page.see("Save the draft")
    sent = site.get("/transfers/" + page.driver.current_url.split("/")[-2])["items"]
    assert [(one["product_id"], one["quantity"]) for one in sent] == [(navy_l, 3)]

    path = "/stocktakes/" + site.post("/stocktakes", {"name": family})["stocktake_id"]
    page.open("/office#" + path.replace("stocktakes", "stocktake"), width=390)
    search(page, family)
    type_in_grid(page, "2", Keys.ENTER, Keys.ENTER, "0", Keys.ENTER)
    assert "Stock 4" not in page.text()  # a count is blind
    page.check("grid-stocktake-phone")
    page.click("Save shelf")
    page.see("Scan the first product of a shelf")
    [shelf] = site.get(f"{path}/shelves")["shelves"]
    counted = site.get(f"{path}/shelves/{shelf['shelf_id']}")["items"]
    assert {one["product_id"]: one["quantity"] for one in counted} == {navy_s: 2, navy_l: 0}
