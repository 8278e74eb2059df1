"""Counts, adjustments and the reports on stock."""

from tests.support.effects import Call, case


@case("set_stock")
def set_stock(shop):
    return Call("/stocks", {"product_id": shop.product(), "quantity": 1}, {"product_id": shop.product(), "quantity": 2})


@case("count_stock")
def count_stock(shop):
    url = f"/stocks/{shop.product()}"
    return Call(url, {"quantity": 1}, {"quantity": 2}, read=url)


@case("adjust_stock")
def adjust_stock(shop):
    url, vary = f"/stocks/{shop.product(5)}", {"delta": 2, "reason": "FOUND", "note": "Behind the shelf"}
    return Call(f"{url}/adjustments", {"delta": 1, "reason": "RECEIVED"}, vary, read=f"{url}/movements")


@case("list_movements")
def list_movements(shop):
    url = f"/stocks/{shop.product(5)}"
    shop.send("PUT", url, {"quantity": 6})
    return shop.pages(f"{url}/movements")


def with_two_stocks(shop):
    shop.product(1)
    shop.product(2)
    return shop


@case("list_stocks")
def list_stocks(shop):
    return with_two_stocks(shop).pages("/stocks")


@case("report_stocks")
def report_stocks(shop):
    return with_two_stocks(shop).pages("/stocks/reports/overview-stocks")


@case("report_low_stock")
def report_low_stock(shop):
    for units in (1, 2, 2000):
        shop.product(units, low_stock_at=10)
    return shop.pages("/stocks/reports/low-stock", {"?below": 5000, "?counted": "false"})
