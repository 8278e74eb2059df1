"""Counts what a sale of one hot product costs its stock partition, through one server process and through three.

Twelve tills sell without a pause. *Paxos* are the conditional writes and serial reads of the stock, lost races
included, as the servers' debug logs show them. The goal: three processes cost at most twice as much as one.

    python -m benchmarks.hot_processes
"""

from __future__ import annotations

import argparse
import statistics
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import replace
from http import HTTPStatus
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple
from uuid import uuid4

import orjson
from rich.console import Console

from benchmarks import harness
from benchmarks.histories.clients import HttpServer, get_until_answered
from benchmarks.server_processes import ChaosError, ServerProcess

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from store_manager.settings import Settings

HOST, PORTS = "127.0.0.1", (5171, 5172, 5173)
TILLS = 12
TIMEOUT_S = 120.0
MAX_RATIO = 2.0

PATIENCE: dict[str, Any] = {
    **{f"cassandra_{kind}_timeout_s": 15.0 for kind in ("read", "write", "conditional")},
    "request_timeout_s": 50.0,
    "order_pending_limit_s": 120.0,
}
"""Settings with which the sales can be counted on a busy machine too."""

console = Console(highlight=False, width=harness.TABLE_WIDTH)


class Round(NamedTuple):
    """The Paxos operations of a sale, and the sales of a second."""

    paxos: float
    rate: float


def send(server: HttpServer, method: str, path: str, body: Any = None) -> Any:
    """Return the body of a response. Raises `ChaosError` unless it is a success."""
    reply = server.send(method, path, body, {})
    if reply.status >= HTTPStatus.BAD_REQUEST:
        raise ChaosError(f"{method} {path}: {reply.body}")
    return reply.body


def sell_in_one_call(server: HttpServer, items: list[dict[str, Any]]) -> None:
    """Sell as a till does."""
    send(server, "POST", "/sales", {"items": items, "payments": [{"method": "CASH"}]})


def sell_in_three_calls(server: HttpServer, items: list[dict[str, Any]]) -> None:
    """Place an order, pay it, and hand it over."""
    order_id = send(server, "POST", "/orders", {"items": items})["order_id"]
    for step in ("payment", "fulfilment"):
        send(server, "POST", f"/orders/{order_id}/{step}", {})


def count_paxos(directory: Path) -> int:
    """Return how many conditional writes and serial reads of stocks the servers have logged."""
    lines = (line for log in directory.glob("*.log") for line in log.read_bytes().splitlines())
    return sum("SERIAL" in orjson.loads(line)["consistency"] for line in lines if b".stocks " in line)


def measure(
    servers: list[HttpServer], sell: Callable[[HttpServer, list[dict[str, Any]]], None], sales: int, directory: Path
) -> Round:
    """Let each till sell a new product `sales` times, and check the stock."""
    product = send(servers[0], "POST", "/products", {"sku": uuid4().hex, "name": "Hot", "price": "1.00"})
    path, items = f"/stocks/{product['product_id']}", [{"product_id": product["product_id"], "quantity": 1}]
    send(servers[0], "PUT", path, {"quantity": 10_000 + TILLS * sales})
    before, began_s = count_paxos(directory), time.monotonic()

    def work(till: int) -> None:
        for _ in range(sales):
            sell(servers[till % len(servers)], items)

    with ThreadPoolExecutor(TILLS) as tills:
        list(tills.map(work, range(TILLS)))
    took_s = time.monotonic() - began_s
    if (left := send(servers[0], "GET", path)["quantity"]) != 10_000:  # noqa: PLR2004 - as counted above
        raise ChaosError(f"The stock has {left} units")
    return Round((count_paxos(directory) - before) / (TILLS * sales), TILLS * sales / took_s)


def start_servers(stack: ExitStack, settings: Settings, directory: Path) -> Iterator[HttpServer]:
    """Start the servers, which log each statement."""
    for number, port in enumerate(PORTS, 1):
        own = replace(settings, http_host=HOST, http_port=port, log_level="DEBUG", log_format="json")
        process = ServerProcess(number, replace(own, http_requests_per_s=0, **PATIENCE), directory)
        stack.callback(process.kill)
        process.start()
        server = HttpServer(HOST, port, timeout_s=TIMEOUT_S, connections=TILLS)
        get_until_answered(server, "/readyz", timeout_s=TIMEOUT_S)
        yield server


def describe(rounds: list[Round]) -> list[str]:
    """Return the median cost with its spread, and the median rate."""
    paxos, rates = zip(*rounds, strict=True)
    return [f"{statistics.median(paxos):.2f} ({min(paxos):.2f}-{max(paxos):.2f})", f"{statistics.median(rates):.0f}"]


def main() -> None:
    """Run as `python -m benchmarks.hot_processes`; exit with 1 if the goal is missed."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--sales", type=int, default=10, help="of each till in each round")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--nodes", type=int, default=1)
    parser.add_argument("--host", help="a node that runs already; by default a cluster is started")
    options = parser.parse_args()
    table, ratios = harness.new_table("call", "Paxos, 1 process", "sales/s", "Paxos, 3", "sales/s", "ratio"), []
    with ExitStack() as stack:
        settings = stack.enter_context(harness.new_keyspace("hot-processes", options.host, options.nodes))
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        servers = list(start_servers(stack, settings, directory))
        for name, sell in (("one call", sell_in_one_call), ("three calls", sell_in_three_calls)):
            measure(servers, sell, 2, directory)  # to warm up
            one, three = list[Round](), list[Round]()
            for _ in range(options.rounds):
                one.append(measure(servers[:1], sell, options.sales, directory))
                three.append(measure(servers, sell, options.sales, directory))
            ratios.append(statistics.median(r.paxos for r in three) / statistics.median(r.paxos for r in one))
            table.add_row(name, *describe(one), *describe(three), f"{ratios[-1]:.2f}")
    console.print(table, harness.format_run())
    raise SystemExit(max(ratios) > MAX_RATIO)


if __name__ == "__main__":
    main()
