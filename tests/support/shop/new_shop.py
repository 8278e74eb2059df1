"""A shop in its first weeks, whose stories are told in the sentences of the manual, and its accountant's page."""

import re
from datetime import datetime, timedelta
from decimal import Decimal
from uuid import UUID, uuid4

from store_manager import clocks
from store_manager.maintenance.audit.findings import GracePeriod
from store_manager.maintenance.audit.stock_books import StockBooksCheck
from tests.support.shop.purchasing import purchase, transfer

CHANGES = (
    *("initial_stock", "purchases", "supplier_returns", "transfers"),
    *("cost_of_sales", "losses", "surpluses", "revaluations"),
)
LINES = (*CHANGES, "closing_stock", "sold_ahead")
MONTHS = {"December": "12", "January": "01"}


def read_day(text):
    """Return "4 January" as "01-04"."""
    day, month = text.split()
    return f"{MONTHS[month]}-{day:0>2}"


def read_amounts(text):
    """Return "purchases 8.00, closing stock 4.00" by the names of the accountant's page."""
    lines = (line.rpartition(" ") for line in text.replace("\N{MINUS SIGN}", "-").split(", ") if line)
    return {name.replace(" ", "_"): Decimal(amount) for name, _, amount in lines}


def assert_movements_add_up(api, query):
    """Compare each change in the roll-forward of one stock with the sum of its movements."""
    report = api.get(f"/stocks/reports/roll-forward?{query}")
    url = f"/stocks/reports/roll-forward/movements?{query}&limit=100"
    pages = [api.get(url)]
    while pages[-1]["next"]:
        pages.append(api.get(f"{url}&cursor={pages[-1]['next']}"))
    sums = dict.fromkeys(CHANGES, 0)
    for line in (line for page in pages for line in page["movements"]):
        sums[line["figure"]] += Decimal(line["value"] or 0)
    assert sums == {name: Decimal(report[name]) for name in CHANGES}, (sums, report)


class NewShop:
    """An empty store on 28 December of next year, after its set-up. Its product sells for 10.00, and has no cost."""

    def __init__(self, api, travel):
        self.api = api
        self.travel = travel
        self.year = clocks.now().year + 1
        self.go_to("12-28")
        self.item = {"product_id": api.call("POST", "/products", sku=uuid4().hex, name="Mug", price=10)["product_id"]}
        self._sales = []
        self._purchases = []
        self._batch_ids = []

    def date_of(self, day):
        return f"{self.year if day.startswith('12') else self.year + 1}-{day}"

    def days(self, first="12-01", last="01-31"):
        return f"from={self.date_of(first)}&to={self.date_of(last)}"

    def go_to(self, day):
        ahead = datetime.fromisoformat(f"{self.date_of(day)}T12:00") - clocks.now()
        self.travel.by(milliseconds=ahead // timedelta(milliseconds=1))

    def play(self, story):
        """Book the sentences of a story, a minute apart."""
        steps = {
            r"The cost is (\S+)": lambda cost: self.change_product(cost=cost),
            r"The purchase cost is (\S+)": lambda cost: self.change_product(purchase_cost=cost),
            r"The set-up ends on (.+)": lambda day: self.set_up_until(read_day(day)),
            r"Wait until (.+)": lambda day: self.go_to(read_day(day)),
            r"Wait a day": lambda: self.travel.by(days=1),
            r"Close (\w+)": self._close,
            r"Receive (\d+) at (\S+)": self._buy,
            r"Receive (\d+)": lambda units: self.api.adjust(self.item, int(units)),
            r"The branch receives (\d+) at (\S+)": lambda units, cost: self._buy(units, cost, "north"),
            r"Add freight of (\S+)": lambda amount: self._purchases[-1].post("freight", freight=amount),
            r"Correct the cost to (\S+)": lambda cost: self._purchases[-1].post(
                "costs", self.item | {"unit_cost": cost}
            ),
            r"Send back (\d+)": lambda units: self._purchases[-1].post("returns", self._units(units)),
            r"Transfer (\d+)": self._transfer,
            r"Count (\d+)": self._count,
            r"The branch counts (\d+)": lambda units: self._count(units, "north"),
            r"Sell (\d+)": lambda units: self._sell(units, allow_short=True),
            r"A till sold (\d+) on (.+)": lambda units, day: self._sell(units, sold_at=self._afternoon_of(day)),
            r"Take back (\d+)": lambda units: self._take_back(self._sales[-1], units),
            r"Take back (\d+) of the first sale": lambda units: self._take_back(self._sales[0], units),
            r"Take back (\d+) damaged": lambda units: self._take_back(self._sales[-1], units, restock=False),
            r"Take back (\d+) without a receipt": self._take_back_without_receipt,
            r"Break (\d+)": lambda units: self.api.adjust(self.item, -int(units), reason="DAMAGED"),
            r"Lose (\d+)": lambda units: self.api.adjust(self.item, -int(units), reason="LOST"),
            r"Find (\d+)": lambda units: self.api.adjust(self.item, int(units), reason="FOUND"),
            r"Correct by (\S+)": lambda units: self.api.adjust(self.item, int(units), reason="CORRECTION"),
            r"Revalue at (\S+)": lambda cost: self.api.revalue(self.item, cost),
            r"Import a count of (\d+)": lambda units: self._import("counts", quantity=int(units)),
            r"Import a count of (\d+) on (.+)": lambda units, day: self._import(
                "counts", quantity=int(units), counted_at=self._afternoon_of(day)
            ),
            r"Import a delivery of (\d+) at (\S+)": lambda units, cost: self._import(
                "adjustments", delta=int(units), reason="RECEIVED", unit_cost=cost
            ),
            r"Undo the import": self._undo,
        }
        for sentence in story.removesuffix(".").split(". "):
            [(step, found)] = [
                (step, found) for words, step in steps.items() if (found := re.fullmatch(words, sentence))
            ]
            self.travel.by(minutes=1)
            step(*found.groups())

    def change_product(self, **changes):
        self.api.call("PATCH", f"/products/{self.item['product_id']}", **changes)

    def set_up_until(self, day):
        self.api.call("PATCH", "/locations/main", set_up_until=day and self.date_of(day))

    def page(self, first="12-01", last="01-31", location="main"):
        """Return the stock's amounts that are not zero."""
        page = self.api.get(f"/journal/period?{self.days(first, last)}&location={location}")
        return {line: amount for line in LINES if (amount := Decimal(page[line]))}

    def check(self, books):
        """Compare the page with amounts of both months, or with "December: …; January: …". The audit must be clean."""
        for part in books.split("; "):
            month, _, amounts = part.rpartition(": ")
            days = (f"{MONTHS[month]}-01", f"{MONTHS[month]}-31") if month else ()
            page = self.page(*days)
            assert page == read_amounts(amounts), f"{month or 'The page'} has {page}"
            assert_movements_add_up(self.api, f"{self.days(*days)}&product_id={self.item['product_id']}")
        findings = StockBooksCheck(GracePeriod(timedelta(seconds=-1))).inspect(UUID(self.item["product_id"]))
        assert not findings, findings

    def _units(self, units, **more):
        return self.item | {"quantity": int(units), **more}

    def _afternoon_of(self, day):
        return f"{self.date_of(read_day(day))}T15:00:00Z"

    def _close(self, month):
        self.api.call("POST", "/journal/closings", month=self.date_of(MONTHS[month]))

    def _buy(self, units, cost, location="main"):
        self._purchases.append(purchase(self.api, self._units(units, unit_cost=cost), location=location).sent())
        self._purchases[-1].post("arrivals", self._units(units))

    def _transfer(self, units):
        transfer(self.api, self._units(units)).sent().post("arrivals", self._units(units))

    def _count(self, units, location="main"):
        self.api.call("PUT", f"/stocks/{self.item['product_id']}?location={location}", quantity=int(units))

    def _sell(self, units, **more):
        self._sales.append(self.api.sell(self._units(units), **more))

    def _take_back(self, sale, units, **more):
        self.api.on(sale, "returns", items=[self._units(units, **more)])

    def _take_back_without_receipt(self, units):
        self.api.call("POST", "/returns", items=[self._units(units)], method="CARD")

    def _import(self, kind, **line):
        batch = self.api.call("POST", f"/batches/{kind}", status=207, lines=[self.item | line])
        assert not batch["lines"][0]["problem"], batch
        self._batch_ids.append(batch["batch_id"])

    def _undo(self):
        batch = self.api.call("DELETE", f"/batches/{self._batch_ids.pop()}", status=207)
        assert not batch["lines"][0]["problem"], batch
