"""What decides the next order: the sell-through, and the minimums."""

from tests.support.browser.sites import unique_word
from tests.support.shop.tills import configured_shop


def test_a_buyer_sees_which_sizes_sell_and_sets_a_minimum_for_the_category(page, site):
    word = unique_word()
    common = {"brand": f"Lumo {word}", "category": f"Dresses {word}", "cost": "20.00", "price": "50.00"}
    for size, sold in (("L", 9), ("S", 2), ("M", 6)):
        dress = site.product(name=f"Linen dress {size}", family=word, options={"Size": size}, **common)
        site.post(
            "/sales",
            {"items": [{"product_id": dress["product_id"], "quantity": sold}], "payments": [{"method": "CARD"}]},
        )
    site.product(quantity=2500, name="Silk ribbon", unit="mm", **common)

    page.open("/office#/reports/sell-through")
    page.fill("Brand", common["brand"])
    page.see(f"{word} 3 products 0 30 17 13 56.7%", "Silk ribbon")
    page.fill("Grouping", "By size")
    page.see("S 1 product 0 10 2 8 20% M 1 product 0 10 6 4 60% L 1 product")
    page.check("report-sell-through")
    page.resize(390)
    page.check("report-sell-through-phone")
    page.click("No size")
    page.see("Silk ribbon")
    page.see_no("Linen dress")

    page.open(f"/office#/reports/margins?by=brand&brand={common['brand']}", width=390)
    page.click(common["brand"])
    page.see("Linen dress L", "$270.00")
    page.check("report-margins-filtered")

    with configured_shop():
        page.open("/office#/settings/stock")
        page.see("No warning")
        page.click("Add a category")
        page.fill("Category", common["category"])
        page.fill("Minimum", "2")
        page.click("Save")
        page.see("Warns below 2")
        page.check("settings-minimums")
        page.open("/office#/stock")
        page.see("Linen dress L")
        page.see_no("Linen dress M")
