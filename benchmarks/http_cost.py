"""What a request costs: CPU time of the serving process, beside a floor and a tutorial's server on the same node.

    make bench-http                                   all of it, in some four minutes
    make bench-http ARGS="--against ad2872d"          also that commit or checkout, in turns with this one
    make bench-http ARGS="--profile 'list 100 products'"   where the time of one call goes

CPU time holds on a busy machine, where wall time does not; the servers take turns all the same, so that a machine
whose speed changes is the same for all. The unit is one product read by the floor (`benchmarks.peers`).

The table has the median of the rounds, the lowest and the highest, the goal, and the CQL statements of one request.
A median that misses its goal is bold, and so is one that is more than 10 % above that of the other version.
A list of orders may be 50 % above it.
"""

from __future__ import annotations

import cProfile
import io
import json
import pstats
import statistics
import sys
import tempfile
import time
from collections import defaultdict
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from dataclasses import dataclass, field, replace
from functools import partial
from itertools import cycle
from pathlib import Path
from typing import TYPE_CHECKING, Any
from uuid import UUID

import click
from rich.console import Console

from benchmarks import catalogues, checkouts, harness
from benchmarks.catalogues import Catalogue
from benchmarks.histories.clients import HttpServer, get_until_answered
from benchmarks.server_processes import SERVE, ServerProcess, run_command
from benchmarks.thresholds import quantile
from store_manager import app
from store_manager.database.connections import connect

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.settings import Settings

HOST, FIRST_PORT = "127.0.0.1", 5161
CALLERS = 8
STORE, SMALL_SHOP, FLOOR, TUTORIAL = "store", "small shop", "floor", "tutorial"
PROGRAMS = {
    STORE: SERVE,
    SMALL_SHOP: SERVE,
    FLOOR: ("from benchmarks.peers import main; main()", "floor"),
    TUTORIAL: ("from benchmarks.peers import main; main()", "tutorial"),
}
OTHER_VERSION = {STORE: "other store", SMALL_SHOP: "other small shop"}
"""The servers of the version that `--against` names."""

MAX_GROWTH = 1.1
WRITE_SHOP = """
import json
from benchmarks import catalogues
from store_manager import logs
from store_manager.database.connections import connect
from store_manager.settings import load
logs.configure("ERROR", "console")
shop = catalogues.write(connect(load()), number=int(sys.argv[1]), a_day=int(sys.argv[2]))
print(json.dumps(list(vars(shop).values()), default=str))
"""
"""Another version fills its own tables."""

UNIT = "read a product"

Request = tuple[str, str, Any]
"""Method, path and body."""

Send = Callable[[str, str, Any], Any]
"""Sends a request, and returns the body of its response."""


@dataclass(frozen=True)
class Call:
    """A call that is measured: how a request of it is made, how many a round sends, and who else answers it."""

    name: str
    make: Callable[[Catalogue], Iterator[Request]]
    requests: int
    goal: float | None
    servers: tuple[str, ...] = (STORE,)
    headers: dict[str, str] = field(default_factory=dict)
    max_growth: float = MAX_GROWTH
    """How many times the other version's CPU time it may take."""
    prepare: Callable[[Send, Catalogue], None] | None = None
    """Writes what the call reads. It uses the API, so that every version gets the same rows."""


def _each_product(path: str) -> Callable[[Catalogue], Iterator[Request]]:
    return lambda shop: (("GET", path.format(key), None) for key in cycle(shop.product_ids[-1000:]))


def _always(path: str) -> Callable[[Catalogue], Iterator[Request]]:
    return lambda shop: cycle([("GET", path.format(busy=shop.busy_user, faithful=shop.faithful_user), None)])


def _order(lines: int) -> Callable[[Catalogue], Iterator[Request]]:
    def make(shop: Catalogue) -> Iterator[Request]:
        keys = cycle(shop.product_ids)
        while True:
            items = [{"product_id": str(next(keys)), "quantity": 1} for _ in range(lines)]
            yield "POST", "/orders", {"user_id": str(shop.buyer), "items": items}

    return make


def _place_hundred_orders(send: Send, shop: Catalogue) -> None:
    """Book 40 plain sales, and 20 each of sales, paid orders and unpaid orders with a customer. All have two taxes."""
    send("PATCH", "/shop", {"preset": "quebec"})
    keys, card = cycle(shop.product_ids), {"method": "CARD"}
    for number, kind in zip(range(100), cycle(("plain sale", "plain sale", "sale", "paid", "unpaid"))):
        basket = {"items": [{"product_id": str(next(keys)), "quantity": 1} for _ in range(1 + number % 3)]}
        if kind != "plain sale":
            basket["user_id"] = send("POST", "/users", {"name": f"Customer {number}"})["user_id"]
        if kind.endswith("sale"):
            send("POST", "/sales", basket | {"payments": [card]})
            continue
        order_id = send("POST", "/orders", basket)["order_id"]
        if kind == "paid":
            send("POST", f"/orders/{order_id}/payment", card)


_list_orders = partial(Call, max_growth=1.5)  # a list of 1.4.0 has only summaries of its orders

ALL = (STORE, TUTORIAL, FLOOR)
CALLS = (
    Call(UNIT, _each_product("/products/{}"), 400, 1.4, ALL),
    Call("read a stock", _each_product("/stocks/{}"), 400, 1.4, ALL),
    Call("list 100 products", _always("/products?limit=100"), 60, 6, ALL),
    Call("list 100, with gzip", _always("/products?limit=100"), 60, 6, headers={"Accept-Encoding": "gzip"}),
    Call("list 100, 3 new a day", _always("/products?limit=100"), 60, 6, (SMALL_SHOP,)),
    Call("list 20 products", _always("/products?limit=20"), 100, 3),
    _list_orders("a user's 20 orders, one day", _always("/orders?user_id={busy}&limit=20"), 100, 5),
    _list_orders("a user's 20 orders, 20 days", _always("/orders?user_id={faithful}&limit=20"), 100, 5),
    _list_orders(
        "list 100 orders", _always("/orders?limit=100"), 30, None, (SMALL_SHOP,), prepare=_place_hundred_orders
    ),
    Call("stock overview, 20", _always("/stocks/reports/overview-stocks?limit=20"), 100, 4),
    Call("an order of one line", _order(1), 60, 9),
    Call("an order of five lines", _order(5), 60, 16),
)


@dataclass
class Server:
    """A server at work, its shop, and what its processes have used."""

    service: ServerProcess
    http: HttpServer
    shop: Catalogue
    start_cpu_s: float = 0.0
    requests: dict[str, Iterator[Request]] = field(default_factory=dict)

    def cpu_s(self) -> float:
        """Return the CPU time of all of its processes until now."""
        return float(sum(sum(process.cpu_times()[:2]) for process in self.service.tree()))

    def memory_mb(self) -> float:
        """Return the memory of its worker, the largest of its processes."""
        return float(max(process.memory_full_info().pss for process in self.service.tree()) / 2**20)

    def count_statements(self) -> float:
        """Return how many statements the store has counted; the peers send one for each request, and don't count."""
        response = self.http.get_text("/metrics")
        return sum(
            float(line.rpartition(" ")[2])
            for line in response.splitlines()
            if line.startswith("store_cql_statements_total")
        )

    def send(self, request: Request, headers: dict[str, str] | None = None) -> float:
        """Send a request and return how long its answer took; raises RuntimeError for a refusal."""
        began_s = time.perf_counter()
        self.ask(*request, headers)
        return time.perf_counter() - began_s

    def ask(self, method: str, path: str, body: Any, headers: dict[str, str] | None = None) -> Any:
        """Send a request and return the body of its answer; raises RuntimeError for a refusal."""
        reply = self.http.send(method, path, body, headers=headers or {})
        if reply.status >= 400:  # noqa: PLR2004 - HTTP's own limit
            raise RuntimeError(f"{method} {path} was answered with {reply.status}: {reply.body}")
        return reply.body


@dataclass
class Costs:
    """What one call cost at one server, a figure for each round."""

    cpu_ms: list[float] = field(default_factory=list)
    per_s: list[float] = field(default_factory=list)
    statements: float = 0.0


@click.command()
@click.option("--products", default=10_000, show_default=True, help="How many products the large shop has.")
@click.option("--rounds", default=5, show_default=True, help="How often each call is measured; medians are shown.")
@click.option("--profile", metavar="CALL", help="Profile this call in one process instead, and print where time goes.")
@click.option("--against", metavar="VERSION", help="A commit, or a checkout's directory, to measure as well.")
@click.option("--json", "path", metavar="FILE", help="Write all figures to this file as well.")
def main(products: int, rounds: int, profile: str | None, against: str | None, path: str | None) -> None:
    """Measure what each call costs."""
    console = Console(width=harness.TABLE_WIDTH)
    console.print(harness.format_run())
    with ExitStack() as stack:
        node = stack.enter_context(harness.new_cluster("http-cost", 1))
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        if profile:
            console.print(
                _profile(harness.create_keyspace(node), products, next(call for call in CALLS if call.name == profile))
            )
            return
        sizes = {STORE: (products, products), SMALL_SHOP: (2_190, 3)}
        keyspaces = {name: harness.create_keyspace(node) for name in sizes}
        shops = {name: _write_shop(keyspaces[name], *size) for name, size in sizes.items()}
        servers: dict[str, Server] = {}
        for name, program in PROGRAMS.items():
            size = name if name in sizes else STORE
            servers[name] = start_server(stack, len(servers), keyspaces[size], directory, program, shops[size])
        if against:
            checkout = checkouts.find(against)
            for name, other in OTHER_VERSION.items():
                settings = checkouts.create_keyspace(checkout, keyspaces[name])
                shop, program = (
                    _write_other_shop(checkout, settings, *sizes[name]),
                    (checkouts.cli_of(checkout), "serve"),
                )
                servers[other] = start_server(stack, len(servers), settings, directory, program, shop)
        costs = _measure(servers, rounds)
        click.echo(describe_costs(costs, against))
        for name, server in servers.items():
            console.print(f"{name}: {server.memory_mb():.0f} MB, ready after {server.start_cpu_s:.1f} s of CPU time")
        waits = _measure_waits(servers, costs)
        for name, wait_ms in waits.items():
            console.print(f"{UNIT} at half load, {name}: p50 {wait_ms[0]:.1f} ms, p99 {wait_ms[1]:.1f} ms")
        if path:
            rows = [{"call": call, "server": server, **vars(cost)} for (call, server), cost in costs.items()]
            harness.write_json(path, rows, waits_ms=waits)


def _write_shop(settings: Settings, number: int, a_day: int) -> Catalogue:
    with closing(connect(settings)) as database:
        return catalogues.write(database, number=number, a_day=a_day)


def _write_other_shop(checkout: Path, settings: Settings, number: int, a_day: int) -> Catalogue:
    printed = run_command(settings, str(number), str(a_day), cli=checkouts.cli_of(checkout, WRITE_SHOP))
    product_ids, *user_ids = json.loads(printed)
    return Catalogue(list(map(UUID, product_ids)), *map(UUID, user_ids))


def start_server(
    stack: ExitStack, place: int, settings: Settings, directory: Path, program: tuple[str, ...], shop: Catalogue
) -> Server:
    """Start a server of this shop, which ends with the stack, and return when it answers."""
    own = replace(
        settings,
        http_host=HOST,
        http_port=FIRST_PORT + place,
        http_workers=1,
        cassandra_read_timeout_s=settings.request_timeout_s,  # a busy machine shall not end the run
    )
    service = ServerProcess(place, own, directory, program)
    stack.callback(service.kill)
    service.start()
    http = HttpServer(HOST, own.http_port, timeout_s=30.0, connections=CALLERS)
    get_until_answered(http, "/readyz" if program[-1] == "serve" else "/livez", timeout_s=60.0)
    server = Server(service, http, shop)
    server.start_cpu_s = server.cpu_s()
    return server


def _measure(servers: dict[str, Server], rounds: int) -> dict[tuple[str, str], Costs]:
    costs: dict[tuple[str, str], Costs] = defaultdict(Costs)
    with ThreadPoolExecutor(CALLERS) as pool:
        for number in range(-1, rounds):  # the first round warms everything up
            for call in CALLS:
                names = [name for name in (*call.servers, OTHER_VERSION[call.servers[0]]) if name in servers]
                for name in names[number % len(names) :] + names[: number % len(names)]:
                    cpu_ms, per_s, statements = _measure_once(pool, servers[name], call)
                    if number >= 0:
                        cost = costs[call.name, name]
                        cost.cpu_ms.append(cpu_ms)
                        cost.per_s.append(per_s)
                        cost.statements = statements
    return costs


def _measure_once(pool: ThreadPoolExecutor, server: Server, call: Call) -> tuple[float, float, float]:
    """Return the CPU milliseconds of one request, how many were answered in a second, and the statements of each."""
    if call.prepare and call.name not in server.requests:
        call.prepare(server.ask, server.shop)
    made = server.requests.setdefault(call.name, call.make(server.shop))
    requests = [next(made) for _ in range(call.requests)]
    statements_before, cpu_before_s, began_s = server.count_statements(), server.cpu_s(), time.perf_counter()
    for _ in pool.map(partial(server.send, headers=call.headers), requests):
        pass
    took_s, cpu_s = time.perf_counter() - began_s, server.cpu_s() - cpu_before_s
    statements = (server.count_statements() - statements_before) / call.requests
    return cpu_s * 1000 / call.requests, call.requests / took_s, statements


def _measure_waits(servers: dict[str, Server], costs: dict[tuple[str, str], Costs]) -> dict[str, tuple[float, float]]:
    """Return what reads take in milliseconds (p50, p99) while a server gets half of what it can answer."""
    found: dict[str, list[float]] = defaultdict(list)
    with ThreadPoolExecutor(CALLERS) as pool:
        for _ in range(3):
            for name in (STORE, FLOOR):
                server, pause_s = servers[name], 2 / statistics.median(costs[UNIT, name].per_s)
                made, end_s, waits = server.requests[UNIT], time.monotonic() + 5, []
                while time.monotonic() < end_s:
                    waits.append(pool.submit(server.send, next(made)))
                    time.sleep(pause_s)
                found[name] += [wait.result() * 1000 for wait in waits]
    return {name: (quantile(took_ms, 0.5), quantile(took_ms, 0.99)) for name, took_ms in found.items()}


def describe_costs(costs: dict[tuple[str, str], Costs], against: str | None) -> str:
    """Return the table in Markdown. Each figure is compared with the unit, or the other version, of the same round."""
    unit, rows = costs[UNIT, FLOOR], []

    def compare(cost: Costs, base: Costs) -> list[float]:
        return [cpu_ms / base_ms for cpu_ms, base_ms in zip(cost.cpu_ms, base.cpu_ms, strict=True)]

    for call in CALLS:
        mine, peers = costs[call.name, call.servers[0]], [costs.get((call.name, name)) for name in (TUTORIAL, FLOOR)]
        goal = f"{call.goal:g}" if call.goal else ""
        row = [call.name, _format_ratios(compare(mine, unit), call.goal), goal, f"{mine.statements:.1f}"]
        row += [f"{statistics.median(compare(peer, unit)):.1f}" if peer else "" for peer in peers]
        if against:
            row.append(_format_ratios(compare(mine, costs[call.name, OTHER_VERSION[call.servers[0]]]), call.max_growth))
        rows.append(row)
    headings = ["endpoint", "store", "goal", "statements", "tutorial", "floor"]
    table = harness.format_markdown([*headings, f"store / `{against}`"] if against else headings, rows)
    return f"The unit, {UNIT} by the floor: {min(unit.cpu_ms):.2f} to {max(unit.cpu_ms):.2f} ms of CPU\n\n{table}\n"


def _format_ratios(ratios: list[float], goal: float | None) -> str:
    median = statistics.median(ratios)
    mark = "**" if goal and median > goal else ""
    return f"{mark}{median:.2f}{mark} ({min(ratios):.2f}\N{EN DASH}{max(ratios):.2f})"


def _profile(settings: Settings, products: int, call: Call) -> str:
    """Return where the time of a call goes, in the thread that answers it."""
    with closing(connect(settings)) as database:
        shop = catalogues.write(database, number=products, a_day=3 if SMALL_SHOP in call.servers else products)
        client = app.create_app(settings, database).test_client()
        if call.prepare:
            call.prepare(lambda method, path, body: client.open(path, method=method, json=body).json, shop)
        requests = call.make(shop)

        def send(number: int) -> None:
            for _ in range(number):
                method, path, body = next(requests)
                client.open(path, method=method, json=body, headers=call.headers)

        send(20)
        with cProfile.Profile() as profile:
            send(call.requests)
    output = io.StringIO()
    pstats.Stats(profile, stream=output).sort_stats("tottime").print_stats(45)
    return output.getvalue()


if __name__ == "__main__":
    sys.exit(main())
