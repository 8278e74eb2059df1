"""Reads an order as this release sends it, and with the values of a later release. Its argument is the order's JSON."""

import json
import sys

from store_client.models import Order, OrderStatus

sent = json.loads(sys.argv[1])
later = sent | {
    "status": "ON_HOLD",
    "history": [sent["history"][0] | {"status": "ON_HOLD"}],
    "lines": [sent["lines"][0] | {"unit": "cm2"}],
}
order = Order.from_dict(later)
is_typed = Order.from_dict(sent).status is OrderStatus.CONFIRMED
json.dump([is_typed, order.status, order.history[0].status, order.lines[0].unit], sys.stdout)
