"""A day at a till in a browser, in a shop in Quebec. The product costs 10.00."""

from tests.support.browser.till_driver import choose_more, open_counter, pay, scan

SOLD = "Sale complete"


def sell(page, product, units=1, card=None):
    open_counter(page)
    scan(page, *[product["barcode"]] * units)
    page.wait(lambda: page.driver.find_element("id", "sum").text == f"${11.4975 * units + 0.001:.2f}", "the total")
    if card:
        pay(page, "Gift card")
        page.fill("Code", card)
        page.click("Pay with it")
    else:
        pay(page)
    page.see(SOLD)
    page.click("Next sale")


def sell_card(page, amount):
    open_counter(page)
    choose_more(page, "Sell a gift card")
    page.fill("Amount", amount)
    page.click("Add")
    pay(page)
    page.see(SOLD)
    code = page.text().partition("Gift card ")[2].split()[0]
    page.driver.execute_script("window.print = () => {}")
    page.click("Print the gift card")
    page.see_no("Print the slip or write")
    page.click("Next sale")
    return code


def take_back(page, receipt):
    page.open(f"/counter#/orders/{receipt['order_id']}")
    page.click("Return items")
    page.click("All")
    page.click("Save the return")
    page.see("Returned: ")
