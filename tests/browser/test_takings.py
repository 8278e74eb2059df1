"""The shift, Home and the report show the same takings, and what was paid without money apart from them."""

from tests.support.browser.order_pages import items_of


def test_a_gift_card_an_exchange_and_a_debt_count_once(page, site, seller):
    tea, at_till = site.product(price="10.00", tax_class="zero"), {"till": seller.till}
    code = site.post("/gift-cards", {})["code"]
    site.post("/sales", {"gift_cards": [{"code": code, "amount": 50}], "payments": [{"method": "CASH"}]} | at_till)
    sale = seller.sell(tea, 2, payments=[{"gift_card": code}])
    site.post(f"/orders/{sale['order_id']}/exchanges", {"returned": items_of(tea), "items": items_of(tea)} | at_till)
    user_id = site.post("/users", {"name": "Garage"})["user_id"]
    site.put(f"/users/{user_id}/account", {"limit": 100})
    seller.sell(tea, 4, "STORE_ACCOUNT", user_id=user_id)
    site.post(f"/users/{user_id}/account/payments", {"amount": 15, "method": "CARD"} | at_till)

    apart = (
        "Not in the takings Gift card, spent $20.00 Charged to accounts $40.00 Customers\u2019 debts "
        "Debts paid or credited $15.00 Debts that were paid with money are already in the takings."
    )
    for name, address in (("shift", "/counter#/shift"), ("shift-report", "/counter#/shift/1")):
        page.open(address)
        page.see("Card (1) $15.00 Cash (1) $50.00 Takings $65.00", apart)
        assert "Store credit" not in page.text()
        page.check(f"takings-{name}")
    page.see("Revenue $60.00")
    page.open("/office")
    page.see("Revenue $60.00", "$65.00 with taxes")
    page.open("/office#/reports/takings")
    page.see("Takings $65.00", "Refunded $0.00", apart)
    page.check("takings-report")
