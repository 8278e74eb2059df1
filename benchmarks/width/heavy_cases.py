"""Requests that are large by themselves: the reports of whole months, long lists, and writes of 100 lines."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from benchmarks.width.clients import Request
from benchmarks.width.measurements import BULK_WRITE_S, CLOSED_MONTH_S, OPEN_MONTH_S
from benchmarks.width.shops import BRANCH, MAIN, TILLS

if TYPE_CHECKING:
    from collections.abc import Callable, Generator, Iterator, Mapping

    from benchmarks.width.clients import Client
    from benchmarks.width.measurements import Measurement
    from benchmarks.width.operations import Operation
    from benchmarks.width.shops import Shop

type Steps = Generator[Measurement, None, Any]
"""Yields what a request took, and returns its response, or None after a failure."""

LINES = 100
MAX_CLOSING_S = 120.0
OF_UPGRADED_SHOPS = "/journal/method-change"


def list_reports(shop: Shop, operations: Mapping[str, Operation]) -> Iterator[tuple[str, Request, float | None]]:
    """Yield each read that takes days, for a closed and an open month, and then the reads of the longest histories."""
    needed = {"product_id": shop.product_ids[0], "layout": "hledger"}
    months = (("closed", shop.closed_month, CLOSED_MONTH_S), ("open", shop.open_month, OPEN_MONTH_S))
    for state, (first, last), limit_s in months:
        for name, (method, path, declared, _) in operations.items():
            if method != "GET" or declared.keys().isdisjoint({"to", "day"}) or path.startswith(OF_UPGRADED_SHOPS):
                continue
            query: dict[str, object] = {"from": first, "to": last} if "to" in declared else {"day": last}
            query |= {key: needed[key] for key, one in declared.items() if one.get("required") and key in needed}
            yield f"{name}, {state} month", Request("GET", path.format(user_id=shop.user_id), query), limit_s
    for name, path in {
        "movements of the best seller": f"/stocks/{shop.product_ids[0]}/movements",
        "orders of the best customer": f"/orders?user_id={shop.user_id}",
        "points of the best customer": f"/users/{shop.user_id}/points/history",
        "search for a common word": "/products?search=mug",
        "products of a supplier": "/products?supplier=Supplier+1",
        "search for a common name": "/users?search=roy",
        "reorder suggestions": "/reorder-suggestions",
        "reorder suggestions of a supplier": f"/reorder-suggestions?supplier_id={shop.supplier_id}",
        "stock value of all locations": "/stocks/reports/value?location=all",
    }.items():
        yield name, Request("GET", path), None


class Writes:
    """The writes of 100 lines. Each public method is a series whose requests build on each other."""

    def __init__(self, client: Client, shop: Shop) -> None:
        self._client, self._shop = client, shop
        self._items = [{"product_id": key, "quantity": 2} for key in shop.product_ids]
        self._single_items = [item | {"quantity": 1} for item in self._items]

    def list_series(self) -> dict[str, Callable[[], Steps]]:
        """Return the series by name. The purchase comes first, so that the others find their goods."""
        series = (self.purchase, self.sale, self.order, self.transfer, self.stocktake, self.batches, self.closing)
        return {one.__name__: one for one in series}

    def purchase(self) -> Steps:
        """Order, receive and correct a delivery."""
        items = [item | {"quantity": 20, "unit_cost": "3.10"} for item in self._items]
        order = {"supplier_id": self._shop.supplier_id, "items": items}
        if created := (yield from self._send("purchase order", "POST", "/purchase-orders", order)):
            costs = [{"product_id": key, "unit_cost": "3.20"} for key in self._shop.product_ids]
            for step, body in {
                "dispatch": {},
                "arrivals": {"items": items},
                "freight": {"freight": "50.00"},
                "costs": {"items": costs},
                "corrections": {"items": self._single_items},
                "returns": {"items": self._single_items},
            }.items():
                path = f"/purchase-orders/{created['purchase_order_id']}/{step}"
                yield from self._send(f"purchase order: {step}", "POST", path, body)
        sent_back = {"supplier_id": self._shop.supplier_id, "items": self._single_items}
        yield from self._send("supplier return", "POST", "/supplier-returns", sent_back)

    def sale(self) -> Steps:
        """Sell, and take everything back."""
        sale = {"till": TILLS[MAIN], "items": self._items, "apply_promotions": True, "payments": [{"method": "CARD"}]}
        if sold := (yield from self._send("sale", "POST", "/sales", sale)):
            yield from self._send("sale: return", "POST", f"/orders/{sold['order_id']}/returns", {"items": self._items})

    def order(self) -> Steps:
        """Place an order, change it and cancel it."""
        if placed := (yield from self._send("order", "POST", "/orders", {"items": self._items})):
            path = f"/orders/{placed['order_id']}"
            yield from self._send("order: change", "PUT", f"{path}/items", {"items": self._single_items})
            yield from self._send("order: cancellation", "DELETE", path)

    def transfer(self) -> Steps:
        """Move goods to the branch."""
        transfer = {"from": MAIN, "to": BRANCH, "items": self._items}
        if created := (yield from self._send("transfer", "POST", "/transfers", transfer)):
            path = f"/transfers/{created['transfer_id']}"
            yield from self._send("transfer: dispatch", "POST", f"{path}/dispatch", {})
            yield from self._send("transfer: arrivals", "POST", f"{path}/arrivals", {"items": self._items})

    def stocktake(self) -> Steps:
        """Count a shelf, read the lists of the whole location, book it, and take it back."""
        if started := (yield from self._send("stocktake", "POST", "/stocktakes", {"name": "Shelf"})):
            path = f"/stocktakes/{started['stocktake_id']}"
            items = [item | {"quantity": 500} for item in self._items]
            yield from self._send("stocktake: shelf", "POST", f"{path}/shelves", {"items": items})
            for part in ("differences", "uncounted"):
                yield from self._send(f"stocktake: {part}", "GET", f"{path}/{part}")
            if booked := (yield from self._send("stocktake: booking", "POST", f"{path}/booking", {})):
                yield from self._send("stocktake: undo", "DELETE", f"/actions/{booked['action_id']}")

    def batches(self) -> Steps:
        """Send a batch of each kind, and take them back, the newest first."""
        sent = {}
        for kind, lines in list_batches(self._shop).items():
            sent[kind] = yield from self._send(f"batch of {kind}", "POST", f"/batches/{kind}", {"lines": lines})
            if kind == "purchases":  # the arrivals need its orders
                continue
            for name in (kind, "purchases") if kind == "arrivals" else (kind,):
                if batch := sent[name]:
                    path = f"/actions/{batch['batch_id']}"
                    yield from self._send(f"batch of {name}: preview of the undo", "GET", f"{path}/undo")
                    yield from self._send(f"batch of {name}: undo", "DELETE", path)

    def closing(self) -> Steps:
        """Reopen the newest closed month, and close it again."""
        listed = self._client.send(Request("GET", "/journal/closings")).json()
        for closing in listed.get("closings", [])[:1]:
            path = f"/journal/closings/{closing['closing_id']}"
            for case, request in {
                "get_month_closing": Request("GET", path),
                "reopen_month": Request("DELETE", path),
                "close_month": Request("POST", "/journal/closings", body={"month": closing["month"]}),
            }.items():
                yield self._client.measure(case, request, max_s=MAX_CLOSING_S).measurement

    def _send(self, case: str, method: str, path: str, body: Any = None) -> Steps:
        request = Request(method, path, body=body)
        measurement, response = self._client.measure(f"{LINES} lines, {case}", request, BULK_WRITE_S)
        yield measurement
        return response.json() if response and response.data else None


def list_batches(shop: Shop) -> dict[str, list[dict[str, Any]]]:
    """Return the lines of a batch of each kind."""
    products = [{"product_id": key} for key in shop.product_ids]
    items = [[{"sku": f"SKU-{number:05}", "quantity": 1}] for number in range(LINES)]
    numbers = range(LINES)
    return {
        "products": [{"sku": f"NEW-{n}", "name": f"New {n}", "price": "5.00", "quantity": 3} for n in numbers],
        "prices": [product | {"price": "77.00"} for product in products],
        "counts": [product | {"quantity": 5_000} for product in products],
        "adjustments": [product | {"delta": 5, "reason": "RECEIVED", "unit_cost": "3.30"} for product in products],
        "customers": [{"name": f"New customer {n}", "email": f"new{n}@example.com"} for n in numbers],
        "balances": [{"code": f"7783 3200 4711 {n:04}", "balance": "20.00"} for n in numbers],
        "suppliers": [product | {"supplier": "Supplier 1", "purchase_cost": "2.95"} for product in products],
        "history": [
            {"number": f"OLD-{n}", "sold_at": "2024-06-26T10:59:00Z", "items": [items[n][0] | {"unit_price": "7.90"}]}
            for n in numbers
        ],
        "purchases": [
            {"number": f"W-{n}", "supplier": "Supplier 0", "status": "SENT", "items": items[n]} for n in numbers
        ],
        "arrivals": [{"number": f"W-{n}", "items": items[n]} for n in numbers],
    }
