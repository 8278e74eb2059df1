"""The delay from a sale's 201 to its webhook, and the rate of sales with five webhooks, one of which hangs.

Each turn lasts longer than the feed's lag, so the pass without gaps runs too. The lag is shortened for that.
"""

from __future__ import annotations

import statistics
import threading
import time
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from http import HTTPStatus
from itertools import cycle
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING
from uuid import uuid4

import click

from benchmarks import harness
from benchmarks.direct_sales import buy_repeatedly
from benchmarks.histories.clients import HttpServer, NoAnswerError, get_until_answered, send_until_answered
from benchmarks.histories.followers import HOST, Event, receive
from benchmarks.server_processes import ServerProcess

if TYPE_CHECKING:
    from collections.abc import Iterator

PORT, PRODUCTS = 5161, 50
LAST_EVENT_S = 2.0
SHORT_LAG = {"request_timeout_s": 3.0, "order_pending_limit_s": 4.0, "recovery_interval_s": 2.0}


def stock_products(server: HttpServer) -> list[str]:
    """Create products with plenty of stock, and return their ids."""
    bodies = ({"sku": uuid4().hex, "name": "Tea", "price": "5"} for _ in range(PRODUCTS))
    ids = [send_until_answered(server, "POST", "/products", body).body["product_id"] for body in bodies]
    for product_id in ids:
        send_until_answered(server, "PUT", f"/stocks/{product_id}", {"quantity": 1_000_000})
    return ids


def sell(server: HttpServer, product_ids: list[str], buyers: int, seconds: float) -> dict[str, float]:
    """Sell for a time; return when each sale got its 201."""
    sold, products = {}, cycle(product_ids)

    def buy() -> None:
        body = {"items": [{"product_id": next(products), "quantity": 1}], "payments": [{"method": "CARD"}]}
        reply = server.send("POST", "/sales", body, {})
        if reply.status != HTTPStatus.CREATED:
            raise NoAnswerError(reply.body["code"], was_sent=True)
        sold[reply.body["order_id"]] = time.monotonic()

    buy_repeatedly(seconds, buyers, buy)
    return sold


@contextmanager
def five_webhooks(server: HttpServer) -> Iterator[dict[str, float]]:
    """Add the webhooks for the block, and yield when one of them first got each id."""
    arrived, has_ended = dict[str, float](), threading.Event()

    def note(events: list[Event]) -> None:
        for event in events:
            arrived.setdefault(event["id"], time.monotonic())

    with ExitStack() as stack:
        for on_events in (lambda _: has_ended.wait(), len, len, len, note):
            url = stack.enter_context(receive(on_events))
            webhook_id = send_until_answered(server, "POST", "/webhooks", {"url": url}).body["webhook_id"]
            stack.callback(server.send, "DELETE", f"/webhooks/{webhook_id}", None, {})
        stack.callback(has_ended.set)
        yield arrived


@click.command()
@click.option("--host", help="A Cassandra node that runs already; by default a new one.")
@click.option("--seconds", default=15.0, help="The length of each turn.")
@click.option("--rounds", default=3)
@click.option("--buyers", default=8)
def main(host: str | None, seconds: float, rounds: int, buyers: int) -> None:
    """Sell without and with webhooks in turns, and print the medians."""
    without, with_five, delays_s, missing = [], [], [], 0
    with harness.new_keyspace("webhooks", host) as settings, TemporaryDirectory() as folder, ExitStack() as stack:
        own = replace(settings, http_port=PORT, log_level="ERROR", webhook_private_hosts=(HOST,), **SHORT_LAG)  # type: ignore[arg-type]
        process = ServerProcess(1, own, Path(folder))
        stack.callback(process.kill)
        process.start()
        server = HttpServer(HOST, PORT, timeout_s=20, connections=buyers)
        get_until_answered(server, "/readyz")
        product_ids = stock_products(server)
        sell(server, product_ids, buyers, seconds)  # warms up
        for _ in range(rounds):
            without.append(len(sell(server, product_ids, buyers, seconds)) / seconds)
            with five_webhooks(server) as arrived:
                sold = sell(server, product_ids, buyers, seconds)
                time.sleep(LAST_EVENT_S)
            with_five.append(len(sold) / seconds)
            delays_s += [arrived[key] - at_s for key, at_s in sold.items() if key in arrived]
            missing += len(sold.keys() - arrived.keys())
    p99_s = statistics.quantiles(delays_s, n=100, method="inclusive")[-1]
    rates = statistics.median(without), statistics.median(with_five)
    click.echo(harness.format_run())
    click.echo(f"From 201 to the webhook: median {statistics.median(delays_s):.3f} s, p99 {p99_s:.3f} s")
    click.echo(f"Sales whose event did not arrive: {missing} of {missing + len(delays_s)}")
    click.echo(f"Sales a second: {rates[0]:.0f} without webhooks, {rates[1]:.0f} with five ({rates[1] / rates[0]:.0%})")


if __name__ == "__main__":
    main()
