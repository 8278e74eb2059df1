"""A manager reviews, voids and replaces gift cards in the back office, in a real browser."""

from store_manager import clocks


def test_a_manager_voids_an_unpaid_load_and_then_replaces_and_voids_the_card(page, site):
    card = site.post("/gift-cards")
    loads, payments = [{"code": card["code"], "amount": 500}], [{"method": "CARD", "amount": 20}]
    sale = site.post("/sales", {"gift_cards": loads, "payments": payments, "sold_at": clocks.system_time().isoformat()})
    page.open(f"/office#/sales/{sale['order_id']}")
    page.see("was loaded with $500.00, but only $20.00 of it was paid.", "The review releases it.")
    page.see("Total $500.00 Paid $20.00")
    page.click("Mark as reviewed")
    page.see("Let the customer spend the unpaid $480.00?")
    page.check("card-release")
    page.click("Cancel")
    page.click("Void the unpaid $480.00")
    page.click("Void it")
    page.see("was voided.")
    page.click("Mark as reviewed")
    page.see("This sale was reviewed")

    page.open("/office#/reports/balances")
    page.see("The journal owes")
    page.check("card-balances")
    page.click(f"Gift card …{card['last4']}")
    page.see("Balance $20.00", "Loaded, $480.00 unpaid")
    page.click("Replace the code")
    page.click("Make a new code")
    page.see("The new code is", "Code replaced")
    code = page.text().partition("The new code is ")[2][:19]
    assert site.post("/gift-cards/lookup", {"code": code})["balance"] == "20.00"

    page.click("Void")
    page.fill("Reason", "Stolen")
    page.click("Void the card")
    page.see("Balance $0.00", "Voided Stolen")
