"""Transfers and purchase orders through the API, for tests. They need the fixture `chain` for `north` and `south`."""

from decimal import Decimal
from uuid import UUID, uuid4

from store_manager.maintenance.audit.findings import GracePeriod
from store_manager.maintenance.audit.purchasing import ConsignmentCheck
from store_manager.maintenance.audit.stocks import StockCheck
from store_manager.models.stocks import stock_id_of
from store_manager.services.stock import balances
from store_manager.services.valuation import shown_values
from tests.support.shop import shops


def new_goods(quantity=None, cost=shops.AWKWARD_COST, **values):
    """Return the id of a new product with this cost, and these units at the main location."""
    return str(shops.new_product(quantity, cost=cost and Decimal(cost), **values).product_id)


def item(product_id, quantity, **more):
    return {"product_id": product_id, "quantity": quantity, **more}


def held(product_id, location="main"):
    """Return the units on hand and their value."""
    stock = balances.find(UUID(str(product_id)), location, serial=True)
    if stock is None:
        return 0, None
    [shown] = shown_values.value_stocks([stock])
    return shown.on_hand, None if shown.value is None else f"{shown.value:.2f}"


def new_supplier(api, **values):
    return api.call("POST", "/suppliers", **{"name": uuid4().hex} | values)["supplier_id"]


class Document:
    """A new draft, and its steps. Each returns the body of the response."""

    def __init__(self, api, path, **body):
        self.api, self.draft = api, api.call("POST", path, status=201, **body)
        self.id = UUID(self.draft.get("transfer_id") or self.draft["purchase_order_id"])
        self.url = f"{path}/{self.id}"

    def read(self):
        return self.api.call("GET", self.url)

    def post(self, step, /, *items, **body):
        return self.api.call("POST", f"{self.url}/{step}", **({"items": items} if items else {}), **body)

    def sent(self):
        self.post("dispatch")
        return self

    def audit(self, grace):
        """Return what the audit finds in this document and its stocks."""
        body, period = self.read(), GracePeriod(grace)
        places = [body[name] for name in ("from", "to", "location") if name in body]
        stock_ids = [stock_id_of(UUID(line["product_id"]), place) for line in body["items"] for place in places]
        of_stocks = [finding for key in stock_ids for finding in StockCheck(period).inspect(key)]
        return ConsignmentCheck(period).inspect(self.id) + [one for one in of_stocks if one.code != "STOCK_HEADLESS"]


def transfer(api, *items, source="main", to="north", **body):
    return Document(api, "/transfers", items=items, to=to, **{"from": source}, **body)


def purchase(api, *items, supplier_id=None, **body):
    return Document(api, "/purchase-orders", supplier_id=supplier_id or new_supplier(api), items=items, **body)
