"""Short calls of the API for stocks and their value."""

from tests.support.shop.tills import TillClient


class Stockroom(TillClient):
    def stock(self, item, location="main"):
        return self.call("GET", f"/stocks/{item['product_id']}?location={location}")

    def adjust(self, item, delta, location="main", reason="RECEIVED", **body):
        url = f"/stocks/{item['product_id']}/adjustments?location={location}"
        return self.call("POST", url, delta=delta, reason=reason, **body)

    def revalue(self, item, unit_cost, **body):
        return self.call("POST", f"/stocks/{item['product_id']}/revaluations", unit_cost=unit_cost, **body)
