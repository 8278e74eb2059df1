"""Orders, returns and reports in a chain: each uses the stock, prices, taxes, day and books of the right location."""

from datetime import timedelta
from decimal import Decimal
from uuid import UUID, uuid4

import pytest

from store_manager import clocks
from store_manager.services.indexes import sales_sums
from store_manager.services.money import journal
from store_manager.services.shop import locations
from store_manager.services.stock import balances
from tests.support.shop.locations import NORTH, SOUTH, add_till, limit_caller
from tests.support.shop.sale_items import CARD, new_item, one, taxes_of

pytestmark = pytest.mark.usefixtures("till", "chain")

GST_ONLY = [{"name": "standard", "taxes": ["GST"]}]


@pytest.fixture
def lamp(api, till, chain):  # noqa: ARG001
    """Costs 10.00 with GST and QST, but 20.00 with GST in the north. Each location has 50."""
    api.call("PATCH", "/locations/north", tax_classes=GST_ONLY, address="5 North St", timezone="Pacific/Kiritimati")
    item = new_item("10.00", cost=Decimal("4.00"))
    api.call("PATCH", f"/products/{item['product_id']}", prices={"North": "20.00"})
    for location in (NORTH, SOUTH):
        balances.count(UUID(item["product_id"]), 50, None, location=location)
    return item


def stocks_of(item):
    """Return the units on hand and the reserved ones at main, north and south."""
    found = (balances.find(UUID(item["product_id"]), code) for code in ("main", NORTH, SOUTH))
    return [(stock.on_hand, stock.reserved) for stock in found]


def test_an_order_for_pick_up_keeps_its_location_in_every_step(api, till, lamp):
    assert api.call("POST", "/orders/quote", items=[lamp], location=NORTH)["total"] == "21.00"
    order = api.place(lamp, location=NORTH)
    assert (order["location"], order["total"]) == (NORTH, "21.00")
    changed = api.on(order, "items", "PUT", items=[one(lamp, quantity=5)])
    assert (changed["total"], stocks_of(lamp)) == ("105.00", [(50, 0), (50, 5), (50, 0)])
    api.on(order, "items", "PUT", items=[one(lamp, quantity=4)])
    assert api.on(order, "payment", method="CARD", till=till)["entries"][0]["location"] == "main"
    api.on(order, "fulfilment", items=[lamp])
    api.on(order, "cancellations", items=[lamp])
    assert stocks_of(lamp) == [(50, 0), (49, 2), (50, 0)]
    api.on(order, "fulfilment")
    again = api.on(order, "repeat")
    assert (again["location"], stocks_of(lamp)) == (NORTH, [(50, 0), (47, 4), (50, 0)])
    api.on(again, verb="DELETE")
    assert api.place(one(lamp, quantity=48), location=NORTH, status=409)["lines"][0]["available"] == 47
    assert stocks_of(lamp) == [(50, 0), (47, 0), (50, 0)]
    for location, is_listed in ((NORTH, True), (SOUTH, False)):
        listed = api.call("GET", f"/orders?location={location}")["orders"]
        assert (order["order_id"] in [found["order_id"] for found in listed]) == is_listed


def test_another_shop_takes_goods_back_into_its_stock_and_refunds_the_original_taxes(api, lamp):
    north, south = add_till(NORTH), add_till(SOUTH)
    assert api.sell(lamp, till=north, location=SOUTH, status=400)["errors"][0]["param"] == "location"
    sale = api.sell(one(lamp, quantity=3), till=north)
    assert api.on(sale, "receipt", "GET")["shop"]["address"] == "5 North St"

    refund = api.on(sale, "returns", items=[lamp], till=south)["entries"][-1]
    assert (refund["amount"], taxes_of(refund), refund["location"]) == ("21.00", {"GST": "1.00"}, SOUTH)
    assert api.on(sale, f"receipt?entry={refund['number']}", "GET")["shop"]["address"] is None
    api.on(sale, "returns", items=[lamp])
    assert stocks_of(lamp) == [(50, 0), (48, 0), (51, 0)]

    many = {"returned": [lamp], "location": SOUTH, "payments": [CARD]}
    assert api.on(sale, "exchanges", items=[one(lamp, quantity=53)], status=409, **many)["lines"][0]["available"] == 52
    exchanged = api.on(sale, "exchanges", items=[one(lamp, quantity=52)], **many)["sale"]
    assert (exchanged["location"], taxes_of(exchanged)) == (SOUTH, {"GST": "26.00", "QST": "51.87"})
    assert api.call("POST", "/returns", items=[lamp], method="CASH", till=north)["refunded"] == "21.00"
    assert stocks_of(lamp) == [(50, 0), (49, 0), (0, 0)]


def test_a_closed_location_finishes_its_orders_and_books_offline_sales_with_a_flag(api, lamp):
    north, key = add_till(NORTH), uuid4().hex
    order, sale = api.place(lamp, location=NORTH), api.sell(lamp, till=north, key=key)
    api.call("PATCH", "/locations/north", closed=True)
    assert api.sell(lamp, till=north, key=key)["order_id"] == sale["order_id"]
    assert "closed" in api.sell(lamp, till=north, status=400)["detail"]
    assert "unknown" in api.place(lamp, location="west", status=400)["detail"]
    api.on(order, "items", "PUT", items=[one(lamp, quantity=2)], status=400)
    api.on(sale, "returns", items=[lamp], status=400)
    api.on(order, verb="DELETE")
    for given, booked_at in [
        ({"till": north}, NORTH),
        ({"location": "west"}, "main"),
        ({"till": add_till(SOUTH), "location": "main"}, SOUTH),
    ]:
        offline = api.sell(lamp, sold_at=f"{clocks.now().isoformat()}Z", **given)
        assert (offline["location"], [flag["kind"] for flag in offline["flags"]]) == (booked_at, ["LOCATION"])
        api.on(offline, "review")
    assert stocks_of(lamp) == [(49, 0), (48, 0), (49, 0)]


def test_reports_show_one_location_in_its_time_zone_or_the_whole_chain(api, monkeypatch):
    east, service = uuid4().hex, new_item("10.00", on_hand=None, cost=Decimal("4.00"), tracked=False)
    locations.create({"location": east, "name": "East", "timezone": "Pacific/Kiritimati"})
    noon = clocks.now().replace(hour=12, minute=0, second=0, microsecond=0) - timedelta(days=17)
    day, next_day = noon.date(), noon.date() + timedelta(days=1)

    def read(report, location="", last=next_day):
        return api.call("GET", f"/orders/reports/{report}?from={day}&to={last}{location and f'&location={location}'}")

    def compare():
        names = ("orders", "revenue", "margin", "takings", "taxes")
        return {row["location"]: [Decimal(row[name]) for name in names] for row in read("locations")["locations"]}

    before, taxes_before = compare(), {code: Decimal(read("taxes", code)["sales"]) for code in ("", "all")}
    for quantity, location in ((1, "main"), (2, east)):
        api.sell(one(service, quantity=quantity), location=location, sold_at=f"{noon}Z")
    for module in (sales_sums, journal):  # the second reading finds the stored sums
        monkeypatch.setattr(module, "MAX_CLOCK_SKEW", timedelta(0))
    sales_sums.note_change(noon)
    journal.note_change(noon)
    for _ in range(2):
        added = {
            code: [str(new - old) for new, old in zip(row, before[code], strict=True)]
            for code, row in compare().items()
        }
        assert added["main"] == ["1", "10.00", "6.00", "11.50", "1.50"]
        assert added[east] == ["1", "20.00", "12.00", "23.00", "3.00"]
        assert added["all"] == ["2", "30.00", "18.00", "34.50", "4.50"]
    assert read("sales-by-day", east)["days"] == [
        {"day": str(next_day), "orders": 1, "quantity": 2, "revenue": "20.00"}
    ]
    assert read("sales-by-day", east, day)["days"] == []
    assert [row["margin"] for row in read("margins", east)["margins"]] == ["12.00"]
    assert [Decimal(read("taxes", code)["sales"]) - sales for code, sales in taxes_before.items()] == [10, 30]
    assert read("taxes", east)["untaxed"] == "0.00"
    takings = api.call("GET", f"/orders/reports/takings?day={next_day}&location={east}")["methods"]
    assert [(row["method"], row["total"]) for row in takings] == [("CARD", "23.00")]
    for per in ("document", "day"):
        lines = read("journal", f"{east}&per={per}")["lines"]
        assert {row["date"] for row in lines} == {str(next_day)}
        assert sum(Decimal(row["debit"]) for row in lines) == sum(Decimal(row["credit"]) for row in lines) == 23


def test_money_counts_at_the_till_that_took_it(api, lamp):
    east = uuid4().hex
    locations.create({"location": east, "name": "East"})
    till, order = add_till(east), api.place(lamp, location=NORTH)
    api.on(order, "payment", method="CHEQUE", till=till)
    api.on(order, "payment", "PATCH", method="CASH")
    card = api.call("POST", "/gift-cards/lookup", code=api.new_card("5.00"))
    api.call("POST", f"/gift-cards/{card['card_id']}/payouts", method="CASH", till=till)
    assert api.call("POST", f"/tills/{till}/shifts/1/closing", counted="15.00")["difference"] == "-1.00"
    lines = api.call("GET", f"/orders/reports/journal?location={east}")["lines"]
    assert (
        sum(Decimal(row["debit"]) - Decimal(row["credit"]) for row in lines if row["account"] == "payments:CASH") == 15
    )
    assert [found["till"] for found in api.call("GET", f"/tills?location={east}")["tills"]] == [till]
    api.on(order, "fulfilment")


def test_a_limited_caller_reserves_and_takes_back_anywhere_but_reads_no_other_money(api, lamp, monkeypatch):
    north, south = add_till(NORTH), add_till(SOUTH)
    sale = api.sell(lamp, till=south)
    limit_caller(monkeypatch, NORTH)
    order, product = api.place(lamp, location=SOUTH), f"/products/{lamp['product_id']}"
    for given in ({}, {"till": south}, {"location": SOUTH}):
        api.sell(lamp, status=403, **given)
        api.on(sale, "returns", items=[lamp], status=403, **given)
        api.call("POST", "/returns", items=[lamp], method="CASH", status=403, **given)
    api.on(order, "payment", till=south, status=403)
    api.on(order, verb="DELETE", status=403)
    api.on(order, "payment", till=north)
    api.on(order, "fulfilment", status=403)
    api.call("PATCH", product, prices={NORTH: "20.00", SOUTH: "1.00"}, status=403)
    api.call("PATCH", product, prices={NORTH: "19.00"})
    for path in (
        *(f"/orders/reports/{name}" for name in ("taxes", "takings?location=south", "margins?location=all")),
        *("/orders?location=south", f"/tills/{south}/shifts/1", "/gift-cards/reports/balances"),
    ):
        api.call("GET", path, status=403)
    assert [row["location"] for row in api.call("GET", "/orders/reports/locations")["locations"]] == [NORTH, "all"]
    assert [found["till"] for found in api.call("GET", "/tills")["tills"]] == [north]
    assert {found["location"] for found in api.call("GET", "/orders")["orders"]} <= {NORTH}
    assert api.call("GET", f"/changes?id={sale['order_id']}")["changes"] == []
    [found] = api.call("GET", f"/orders?search={sale['number']}")["orders"]
    api.on(found, "returns", items=[lamp], till=north)
    assert stocks_of(lamp) == [(50, 0), (51, 0), (49, 1)]


def test_a_product_has_prices_only_at_known_branches(api, lamp):
    product = f"/products/{lamp['product_id']}"
    for wrong in ({"main": 1}, {"west": 1}, {NORTH: -1}, {NORTH: "1.001"}):
        assert api.call("PATCH", product, prices=wrong, status=400)["errors"][0]["param"] == "prices"
    copy = api.call("POST", "/catalogue/availability", product_ids=[lamp["product_id"]], location=NORTH)
    assert copy["products"][0]["prices"] == {NORTH: "20.00"}
    batch = api.call(
        "POST", "/batches/products", lines=[{"sku": copy["products"][0]["sku"], "prices": {SOUTH: 3}}], status=207
    )
    assert api.call("GET", product)["prices"] == {SOUTH: "3.00"}
    api.call("DELETE", f"/batches/{batch['batch_id']}", status=207)
    api.call("PATCH", product, sale_price="15.00")
    quotes = [api.call("POST", "/orders/quote", items=[lamp], location=code) for code in (NORTH, SOUTH)]
    assert [quote["lines"][0]["unit_price"] for quote in quotes] == ["15.00", "10.00"]
