"""A style is one thing: its grid of sizes by colours, from the order to the labels."""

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


def test_a_delivery_takes_a_style_by_keyboard_and_by_scanner(page, site):
    family, dresses = make_style(site)
    page.open("/office#/delivery")
    page.field("Scan a barcode").send_keys(family + Keys.ENTER)
    type_in_grid(
        page, "2", Keys.ENTER, "3", Keys.ARROW_RIGHT, Keys.ARROW_DOWN, "5", Keys.ARROW_LEFT, Keys.ARROW_LEFT, "0"
    )
    assert page.driver.execute_script(COLUMNS) == ["Colour", "S", "M", "L", "XL", "Total"]
    page.see("Stock 4")
    page.fill("Unit cost", "20")
    page.field("Scan a barcode").send_keys(dresses["Sand XL"]["barcode"] + Keys.ENTER)
    page.see("Total 2 3 5 1 11")
    page.check("grid-delivery")
    page.resize(390)
    page.check("grid-delivery-phone")
    page.click("Save the delivery")
    page.see("Difference")
