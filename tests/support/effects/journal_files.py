"""The journal for accounting programs."""

from datetime import timedelta

from store_manager import clocks
from tests.support.effects import Call, Refused, case
from tests.support.effects.reports import day
from tests.support.effects.tills import open_till, refunded_sale
from tests.support.shop.locations import chain_of_shops

LATE_AFTER = "2020-01-01T00:00Z"


@case("export_journal")
def export_journal(shop):
    shop.enter_context(chain_of_shops())
    open_till(shop)
    refunded_sale(shop)
    invalid = Refused("DMY", "REQUEST_INVALID")  # hledger has no use for these two
    vary = {"?from": day(2), "?to": day(-2), "?per": "document", "?date_order": invalid, "?tax_rate": invalid}
    url = f"/journal/export?layout=hledger&from={day(-2)}&to={day(2)}"
    vary["?late_after"] = LATE_AFTER
    shop.product(5, cost=2)
    return Call(
        url, vary=vary | {"?include": "stock"} | {"?location": "north", "?layout": Refused("fec", "REQUEST_INVALID")}
    )


@case("report_journal")
def journal_with_stock(shop):
    shop.product(5, cost=2)
    shop.order(shop.product(9), steps=["payment"])
    return Call("/orders/reports/journal?per=day", vary={"?include": "stock", "?late_after": LATE_AFTER})


@case("report_period")
def period(shop):
    shop.enter_context(chain_of_shops())
    shop.order(shop.product(9), steps=["payment"])
    vary = {"?from": day(2), "?to": day(-2), "?location": "north"}
    return Call(f"/journal/period?from={day(-2)}&to={day(2)}", vary=vary, only=("revenue",))


def sell_long_ago(shop):
    """Send an offline sale of last month, and return that month with the one before it."""
    sold_at = clocks.now().replace(day=1, hour=12) - timedelta(days=1)
    items = [{"product_id": shop.product(9, cost=2), "quantity": 2}]
    shop.send(
        "POST", "/sales", {"items": items, "payments": [{"method": "CARD"}], "sold_at": f"{sold_at.isoformat()}Z"}
    )
    return f"{sold_at:%Y-%m}", f"{sold_at - timedelta(days=31):%Y-%m}"


@case("close_month")
def close_month(shop):
    month, earlier = sell_long_ago(shop)
    return Call("/journal/closings", {"month": month}, vary={"month": earlier})
