"""A paid gift card is not lost: its code is printed, or a manager replaces the card."""

from tests.support.clerks import open_counter, pay, scan, total_is

QUESTION = "Leave without printing the gift card?"


def sell_card(page):
    open_counter(page)
    page.click("Sell a gift card")
    page.fill("Amount", "50")
    page.click("Add")
    pay(page)
    page.see("Paid and handed over")
    return page.text().partition("Gift card ")[2].split()[0]


def test_every_way_of_leaving_an_unprinted_gift_card_asks_first(page, site):
    tea = site.product()
    code = sell_card(page)
    assert page.driver.find_element("css selector", ".slip .buttons button:not(.quiet)").text == "Print the gift card"
    page.check("till-gift-card-unprinted")
    for leave in (
        lambda: page.click("Next sale"),
        lambda: page.click("Orders"),
        lambda: page.click("Back office"),
        lambda: scan(page, tea["barcode"]),
    ):
        leave()
        page.see(QUESTION)
        page.click("Back to the slip")
        page.see_no(QUESTION)
        assert code in page.text()
    assert not page.driver.execute_script("return dispatchEvent(new Event('beforeunload', {cancelable: true}))")

    page.driver.execute_script("window.print = () => { window.printed = document.body.innerText }")
    page.click("Print the gift card")
    assert code in page.driver.execute_script("return printed")
    page.see_no("Print the slip or write")
    page.click("Next sale")
    total_is(page, "$4.35")


def test_an_unprinted_gift_card_outlives_its_tab(page):
    code = sell_card(page)
    page.open("/static/shop/icon.svg")
    page.driver.execute_script("sessionStorage.clear()")
    open_counter(page)
    page.click("Show the slip")
    page.see(code)
    page.click("Next sale")
    page.click("Leave without printing")
    page.see_no(code)
    assert "Show the slip" not in page.text()
