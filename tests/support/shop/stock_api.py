"""Short calls of the API for stocks and their value."""

from decimal import Decimal

from store_manager.services.reports.roll_forward import CHANGES
from tests.support.shop.tills import TillClient


class Stockroom(TillClient):
    def stock(self, item, location="main"):
        return self.call("GET", f"/stocks/{item['product_id']}?location={location}")

    def adjust(self, item, delta, location="main", reason="RECEIVED", **body):
        url = f"/stocks/{item['product_id']}/adjustments?location={location}"
        return self.call("POST", url, delta=delta, reason=reason, **body)

    def revalue(self, item, unit_cost, **body):
        return self.call("POST", f"/stocks/{item['product_id']}/revaluations", unit_cost=unit_cost, **body)

    def roll_forward(self, product_id, period, location="all"):
        """Return the figures of a product that are not zero, once they add up. `period` is a query."""
        report = self.get(f"/stocks/reports/roll-forward?{period}&location={location}&product_id={product_id}")
        assert sum(Decimal(report[name]) for name in ("opening", *CHANGES)) == Decimal(report["closing"])
        return {name: report[name] for name in ("opening", *CHANGES, "closing") if Decimal(report[name])}
