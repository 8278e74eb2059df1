"""The page of a stock lists all that makes its value, on the days that count."""

from datetime import datetime

from tests.support.browser.order_pages import items_of
from tests.support.browser.sites import unique_word
from tests.support.plugins.times import at


def test_a_stock_lists_its_freight_and_dates_offline_sales_and_counts_by_their_own_day(page, site):
    with at(datetime.fromisoformat("2025-11-10T12:00")):
        product = site.product(None, price="10.00")
        supplier_id = site.post("/suppliers", {"name": unique_word()})["supplier_id"]
        items = [items_of(product, 10)[0] | {"unit_cost": "5.00"}]
        order = site.post("/purchase-orders", {"supplier_id": supplier_id, "items": items})
        address = f"/purchase-orders/{order['purchase_order_id']}"
        site.post(f"{address}/dispatch")
        site.post(f"{address}/arrivals", {"items": items_of(product, 10)})
    with at(datetime.fromisoformat("2025-11-20T12:00")):
        site.post(f"{address}/freight", {"freight": "10.00"})
        sale = {"items": items_of(product, 4), "payments": [{"method": "CARD", "amount": "40.00"}]}
        site.post("/sales", sale | {"sold_at": "2025-11-12T15:00:00Z"})
        site.post("/batches/counts", {"lines": [items_of(product, 5)[0] | {"counted_at": "2025-11-14T15:00:00Z"}]})
    page.open(f"/office#/stock/{product['product_id']}")
    page.see("Freight", "counts on the day of its delivery")
    assert "$10.00" in page.row("Freight")
    for reason, day in (("Sold", "Nov 12, 2025"), ("Counted", "Nov 14, 2025")):
        assert day in page.row(reason)
        assert "Nov 20, 2025" in page.row(reason), "the day of its entry"
    assert "Nov 20, 2025" not in page.row("Received")
    page.check("stock-movements")
    page.open(f"/office#/stock/{product['product_id']}", language="fr", width=390)
    page.see("compte au jour de sa livraison")
    page.check("stock-movements-phone-fr")
