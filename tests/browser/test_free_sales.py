"""A sale that costs nothing, in the figures of the day."""

from tests.support.browser.order_pages import items_of


def test_a_sale_that_costs_nothing_adds_no_payment_method(page, site, seller):
    sale = {"items": items_of(site.product(price="10.00", tax_class="zero")), "till": seller.till}
    site.post("/sales", sale | {"discounts": [{"percent": 100, "reason": "Sample"}]})
    site.post("/sales", sale | {"payments": [{"method": "Voucher"}]})
    for address in ("/counter#/shift/1", "/office", "/office#/reports/takings"):
        page.open(address)
        page.see("Voucher")
        assert "Unnamed method $0.00" not in page.text()
        assert "Unnamed method (1)" not in page.text()
        assert "Unnamed method 1 $0.00" not in page.text()
