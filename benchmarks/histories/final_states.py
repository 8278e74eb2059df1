"""Reads over HTTP what the store holds at the end of a history."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from http import HTTPStatus
from itertools import cycle
from typing import TYPE_CHECKING

from benchmarks.histories.clients import get_until_answered, list_all, parse_order
from benchmarks.histories.histories import FinalState, Movement, OrderState, StockState

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Sequence

    from benchmarks.histories.clients import Server

MAX_CONCURRENT_READS = 8


def read_final_state(
    servers: Sequence[Server],
    product_ids: Iterable[str],
    user_ids: Iterable[str],
    order_ids: Iterable[str],
    on_read: Callable[[], object] = lambda: None,
) -> FinalState:
    """Read each stock with its ledger, each order that exists, and each user's list; call `on_read` after each."""
    next_server = cycle(servers)

    def read_order(order_id: str) -> tuple[str, OrderState | None]:
        reply = get_until_answered(next(next_server), f"/orders/{order_id}")
        on_read()
        return order_id, parse_order(reply) if reply.status == HTTPStatus.OK else None

    def read_stock(product_id: str) -> tuple[str, StockState, list[Movement]]:
        server = next(next_server)
        body = get_until_answered(server, f"/stocks/{product_id}").body
        stock = StockState(**{name: body[name] for name in StockState.__slots__})
        ledger = [_parse_movement(row) for row in list_all(server, f"/stocks/{product_id}/movements", "movements")]
        on_read()
        return product_id, stock, ledger

    def read_list(user_id: str) -> list[str]:
        rows = list_all(next(next_server), "/orders", "orders", f"&user_id={user_id}")
        order_ids = [row["order_id"] for row in rows]
        on_read()
        return order_ids

    final = FinalState()
    with ThreadPoolExecutor(MAX_CONCURRENT_READS) as pool:
        for product_id, stock, ledger in pool.map(read_stock, product_ids):
            final.stocks[product_id] = stock
            final.ledgers[product_id] = ledger
        for listed in pool.map(read_list, user_ids):
            final.listed.update(listed)
        final.orders = {key: order for key, order in pool.map(read_order, order_ids) if order is not None}
    return final


def _parse_movement(row: dict[str, object]) -> Movement:
    return Movement(**{name: row[name] for name in Movement.__slots__})  # type: ignore[arg-type]
