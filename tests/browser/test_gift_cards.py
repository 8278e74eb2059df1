"""A paid gift card is not lost: its code is printed, or a manager replaces the card."""

from decimal import Decimal
from uuid import uuid4

from selenium.webdriver import Keys

from store_manager.services.money import opening_balances
from tests.support.browser.order_pages import printed
from tests.support.browser.sites import unique_word
from tests.support.browser.till_driver import (
    booked,
    choose_more,
    items,
    open_counter,
    pay,
    scan,
    total_is,
)
from tests.support.shop.staff import PIN, Team, reopen

QUESTION = "Leave without printing the gift card?"


def sell_card(page):
    open_counter(page)
    choose_more(page, "Sell a gift card")
    page.fill("Amount", "50")
    page.click("Add")
    pay(page)
    page.see("Sale complete")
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


def print_new_code(page):
    """Return the code, which must be all that the paper shows of the page."""
    page.see("The card has a new code")
    page.driver.execute_script("window.print = () => {}")
    page.click("Print the gift card")
    page.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"media": "print"})
    page.screenshot("till-new-code-paper")
    paper = page.text()
    assert not {"Done", "Orders", "Payment"} & set(paper.split())
    page.resize(1280)
    page.click("Done")
    return paper.partition("Gift card ")[2].split()[0]


def test_a_manager_replaces_a_lost_card_from_its_order_and_then_voids_it(page, site):
    card = site.post("/gift-cards")
    body = {"gift_cards": [{"code": card["code"], "amount": "50.00"}], "payments": [{"method": "CARD"}]}
    order = site.post("/sales", body)
    page.sign_in("manager")
    page.open(f"/counter#/orders/{order['order_id']}")
    page.click("Replace the code")
    page.see("The old code stops working")
    page.click("Replace the code")
    page.see("The card has a new code")
    page.check("till-new-code")
    page.type(Keys.ESCAPE)
    page.click("Back to the slip")
    code = print_new_code(page)
    assert code != card["code"]
    assert site.post("/gift-cards/lookup", {"code": code})["balance"] == "50.00"

    page.check("till-order-cards")
    page.click("Void the card")
    page.see("nobody gets the money")
    page.click("Void the card")
    page.see("The gift card is voided")
    page.open(f"/office#/sales/{order['order_id']}")
    page.click(order["lines"][0]["name"])
    page.see("Balance $0.00")


def test_a_return_after_a_void_shows_and_prints_the_code_of_a_new_card(page, site):
    card, tea = site.post("/gift-cards"), site.product()
    site.post("/sales", {"gift_cards": [{"code": card["code"], "amount": "50.00"}], "payments": [{"method": "CARD"}]})
    goods = [{"product_id": tea["product_id"], "quantity": 1}]
    sale = site.post("/sales", {"items": goods, "payments": [{"gift_card": card["code"]}]})
    site.post(f"/gift-cards/{card['card_id']}/voids")
    page.sign_in("manager")
    page.open(f"/counter#/orders/{sale['order_id']}")
    page.click("Return items")
    page.click("All")
    page.click("Save the return")
    page.see("The gift card that paid was voided", "New gift card:", "Replace the code")
    page.check("till-new-card")
    code = page.text().partition("New gift card: ")[2].split()[0]
    assert site.post("/gift-cards/lookup", {"code": code})["balance"] == sale["total"]
    page.click("Print the receipt with the code")
    page.wait(lambda: f"New gift card: {code}" in printed(page), "the code on the receipt")


def test_an_imported_card_with_a_short_code_pays_once_a_manager_has_replaced_it(page, site):
    tea, short = site.product(), str(uuid4().int)[:7]
    opening_balances.bring_in(opening_balances.Opening(Decimal(20), short), uuid4())
    team = Team(site.app, "Marie")
    try:
        team.add("Ada")
        page.open(f"/sign-in#device={team.enrolment_code('Till')}")
        page.click("Enrol this device")
        page.click("Ada")
        page.fill("PIN of Ada", PIN + Keys.ENTER)
        page.see("This device as a till")
        page.click("Close")
        page.see_no("This device as a till")
        scan(page, tea["barcode"])
        page.click("Pay")
        page.click("Gift card")
        page.fill("Code", short + Keys.ENTER)
        page.see(f"The code {short} is easy to guess")
        page.screenshot("till-short-code")
        page.click("Marie")
        page.fill("PIN of Marie", PIN + Keys.ENTER)
        code = print_new_code(page)
        page.see("Sale complete")
    finally:
        page.driver.get("about:blank")
        reopen(site.app)
    assert site.post("/gift-cards/lookup", {"code": code})["balance"] == "15.65"


def test_the_credit_of_one_customer_does_not_pay_for_another(page, site):
    tea, cup = site.product(), site.product(price="8.00")
    owner, other = (site.post("/users", {"name": unique_word()}) for _ in range(2))
    returned = site.post("/sales", {"items": items(cup), "payments": [{"method": "CARD"}], "user_id": owner["user_id"]})
    site.post(f"/orders/{returned['order_id']}/returns", {"items": items(cup), "method": "STORE_CREDIT"})
    order = site.post("/orders", {"items": items(tea), "user_id": other["user_id"]})
    page.open(f"/counter#/orders/{order['order_id']}")
    page.click("Take payment")
    page.click("Gift card")
    page.fill("Code", returned["number"] + Keys.ENTER)
    page.see("This credit belongs to another customer")
    assert booked(site, tea)["entries"] == []
