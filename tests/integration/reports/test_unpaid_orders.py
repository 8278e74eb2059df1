"""The reports by day and by hour tell paid orders from unpaid ones."""

from decimal import Decimal

from tests.support.shop import shops
from tests.support.shop.tills import TillClient


def test_an_order_counts_as_paid_only_once_nothing_is_due(app):
    api = TillClient(app)
    product = shops.new_product(9, price=Decimal("10.37"), cost=Decimal("4.00"))
    one = {"product_id": str(product.product_id), "quantity": 1}

    def read(report, paid=""):
        rows = api.get(f"/orders/reports/sales-by-{report}?{paid and f'paid={paid}'}")[f"{report}s"]
        names = ("orders", "revenue", "margin") if report == "hour" else ("orders", "revenue")
        return [str(sum(Decimal(row[name]) for row in rows)) for name in names]

    order = api.place(one | {"quantity": 2})
    api.on(order, "payment", method="CARD", amount=5)
    assert api.get("/orders/reports/sales-by-day?paid=true")["days"] == []
    api.sell(one)
    api.place(one, location="north", allow_short=True)
    assert read("hour") == ["2", "31.11", "19.11"]
    assert read("hour", "true") == ["1", "10.37", "6.37"]
    assert read("day", "true") == ["1", "10.37"]
    assert read("day", "false") == ["1", "20.74"]
    api.on(order, "payment", method="CARD")
    assert read("hour", "true") == read("hour") == ["2", "31.11", "19.11"]
    assert read("day", "false") == ["0", "0"]
