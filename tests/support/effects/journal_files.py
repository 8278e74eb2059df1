"""The journal for accounting programs."""

from tests.support.effects import Call, Refused, case
from tests.support.effects.reports import day
from tests.support.effects.tills import open_till, refunded_sale
from tests.support.locations import chain_of_shops


@case("export_journal")
def export_journal(shop):
    shop.enter_context(chain_of_shops())
    open_till(shop)
    refunded_sale(shop)
    invalid = Refused("DMY", "REQUEST_INVALID")  # hledger has no use for these two
    vary = {"?from": day(2), "?to": day(-2), "?per": "document", "?date_order": invalid, "?tax_rate": invalid}
    url = f"/journal/export?layout=hledger&from={day(-2)}&to={day(2)}"
    shop.product(5, cost=2)
    return Call(
        url, vary=vary | {"?include": "stock"} | {"?location": "north", "?layout": Refused("fec", "REQUEST_INVALID")}
    )


@case("report_journal")
def journal_with_stock(shop):
    shop.product(5, cost=2)
    return Call("/orders/reports/journal?per=day", vary={"?include": "stock"})
