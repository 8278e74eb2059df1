"""The steps of docs/tutorials/first-tool.md, with the package that openapi-python-client generates."""
# ruff: noqa: T201

import os
import sys
import time

from store_client import AuthenticatedClient, Client
from store_client.api.events import list_events
from store_client.api.orders import fulfil_order, list_orders, pay_order, place_order, return_items
from store_client.api.products import list_products
from store_client.api.stocks import get_stock
from store_client.models import (
    EventKind,
    NewOrderItem,
    OrderNew,
    OrderReturnItem,
    OrderReturnNew,
    Payment,
    Problem,
    ProblemCode,
)
from store_client.types import UNSET

url, key, reference = os.environ["STORE_URL"], os.environ.get("STORE_KEY"), sys.argv[1]
store = AuthenticatedClient(url, token=key) if key else Client(url)


def unwrap(result):
    if result is None or isinstance(result, Problem):
        raise RuntimeError(result)
    return result


def call(operation, *path, **arguments):
    return unwrap(operation.sync(*path, client=store, **arguments))


def list_all_products():
    cursor = UNSET
    while cursor is not None:
        page = call(list_products, limit=100, cursor=cursor)
        yield from page.products
        cursor = page.next_


def describe_stock(sku):
    [product] = call(list_products, sku=sku).products
    stock = get_stock.sync(product.product_id, client=store)
    if isinstance(stock, Problem) and stock.code == ProblemCode.STOCK_NOT_FOUND:
        return f"{product.name}: not counted"
    return f"{product.name}: {unwrap(stock).available} available"


def follow(after):
    while True:
        page = call(list_events, after=after)
        yield from page.events
        after = page.next_
        if not page.has_more:
            time.sleep(2)


print(f"{sum(one.tracked for one in list_all_products())} tracked products")
print(describe_stock("CABLE-C"))

cursor = call(list_events).next_
basket = OrderNew(reference=reference, items=[NewOrderItem(sku="CABLE-C", quantity=2)], apply_promotions=True)
order = call(place_order, body=basket, idempotency_key=reference)
print(f"Ordered: {order.due} due")

call(pay_order, order.order_id, body=Payment(method="CARD"), idempotency_key=f"{reference}-paid")
call(fulfil_order, order.order_id, idempotency_key=f"{reference}-paid")
[found] = call(list_orders, reference=reference).orders
print(f"{found.status}: {found.paid} paid")

product_id = order.lines[0].product_id
one_unit = OrderReturnNew(items=[OrderReturnItem(product_id=product_id, quantity=1)])
order = call(return_items, order.order_id, body=one_unit, idempotency_key=f"{reference}-return-1")
print(f"Refunded: {order.refunded}")

next(event for event in follow(cursor) if (event.kind, event.id) == (EventKind.STOCK, product_id))
print(describe_stock("CABLE-C"))
