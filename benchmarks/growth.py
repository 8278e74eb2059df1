"""What a chain's reports and backups cost when it is young, when it is ten times as old, and in another version.

    make bench-growth                                             3,000 products at 30 locations, 3 and 30 months
    make bench-growth ARGS="--products 100 --locations 3 --months 2"   checks only that it runs

Each chain has a keyspace and a server with default settings, and all share one node. Seconds are medians, with all
pages. Statements include those of the server's background. Memory is the server's after the work, or a command's peak.
"""

from __future__ import annotations

import statistics
import time
from contextlib import ExitStack, closing
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta
from functools import cached_property
from ipaddress import ip_address
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, NamedTuple
from urllib.parse import quote
from uuid import uuid4

import click

from benchmarks import checkouts, harness
from benchmarks.catalogues import Catalogue
from benchmarks.command_costs import measure_command
from benchmarks.histories.clients import NoAnswerError
from benchmarks.http_cost import Server, start_server
from benchmarks.server_processes import run_command
from store_manager.database.connections import open_database
from store_manager.settings import Settings, to_environment

RELEASE, OLDER, CHAIN_PRODUCTS = "ee3c0178", 10, 50_000
PATIENCE_S = 60.0
"""How long a request is repeated while the response is 503. Work that takes this long is measured only once."""

SALES_BETWEEN_BACKUPS = 25
LOADER = f"import runpy; runpy.run_path({str(Path(__file__).with_name('aged_chains.py'))!r}, run_name='__main__')"
MARGINS = "/orders/reports/margins?by=product&from={first}&to={last}"
DASHBOARD, BACKUP, NEXT_BACKUP = (
    "the dashboard's reports for a week, with two shops' low stock",
    "a full backup",
    "the next backup, 25 sales later",
)


class Work(NamedTuple):
    """Requests, each with all its pages. The targets are a gain over the other version, and a loss with age."""

    name: str
    paths: tuple[str, ...]
    min_gain: float | None = None
    max_ageing: float | None = None


WORKS = (
    Work("a month's sales by product, one shop", (f"{MARGINS}&location=shop-1",), 10, 1.5),
    Work("the same, whole chain", (f"{MARGINS}&location=all",), 2.4, 1.5),
    Work(
        "a day's sales by product, whole chain",
        ("/orders/reports/margins?from={yesterday}&to={yesterday}&location=all",),
    ),
    Work("a year's, whole chain", ("/orders/reports/margins?from={year_ago}&location=all",)),
    Work("reorder suggestions, one shop", ("/reorder-suggestions?location=shop-1&limit=100",), 10),
    Work("a branch's write-offs of a month", ("/stocks/reports/write-offs?location=shop-1&from={month_ago}",), 2),
    Work("a branch's stock 30 days ago", ("/stocks/reports/inventory?location=shop-1&day={month_ago}&limit=100",), 2),
    Work("a branch's roll-forward", ("/stocks/reports/roll-forward?location=shop-1&from={month_ago}",)),
    Work("stock value, all shops", ("/stocks/reports/value?location=all",)),
    Work("low stock in a branch", ("/stocks/reports/low-stock?location=shop-1&limit=100{counted}",)),
    Work("unsold goods, one shop", ("/stocks/reports/unsold?days=30&location=shop-1&limit=100",)),
    Work("a till's catalogue", ("/catalogue",)),
    Work(
        DASHBOARD,
        (
            "/orders/reports/best-sellers?location=all&from={week_ago}",
            "/orders/reports/takings",
            "/orders/reports/sales-by-day?location=all&from={week_ago}",
            "/orders/reports/locations",
            "/stocks/reports/low-stock?limit=100",
            "/stocks/reports/low-stock?limit=100&location=shop-1{counted}",
        ),
        max_ageing=1.5,
    ),
)
AUDIT = Work("the audit", ())
COMMANDS = (Work(BACKUP, ()), Work(NEXT_BACKUP, (), max_ageing=1.5))


class Figures(NamedTuple):
    """What some work took once."""

    seconds: float
    statements: int | None
    memory_mib: float
    rows: int = 0
    """The entries of the responses. They show whether the versions did the same work."""


@dataclass
class Side:
    """A version with a chain of some age, and its figures by the name of the work. Work that failed has none."""

    name: str
    checkout: Path
    settings: Settings
    server: Server
    figures: dict[str, list[Figures]] = field(default_factory=dict)

    @cached_property
    def endpoints(self) -> dict[str, Any]:
        """The paths of this version's OpenAPI document."""
        return dict(self.send("GET", "/openapi.json")["paths"])

    def offers(self, work: Work) -> bool:
        """Tell whether this version has the endpoints."""
        return all(path.partition("?")[0] in self.endpoints for path in work.paths)

    @property
    def counted_filter(self) -> str:
        """The parameter with which the dashboard reads a branch's low stock, if this version has it."""
        parameters = self.endpoints["/stocks/reports/low-stock"]["get"]["parameters"]
        return "&counted=true" if any(one["name"] == "counted" for one in parameters) else ""

    def seconds(self, work: Work) -> float | None:
        """Return the median time."""
        found = self.figures.get(work.name)
        return statistics.median(one.seconds for one in found) if found else None

    def describe(self, work: Work) -> str:
        """Return the cell of the table."""
        if not (found := self.figures.get(work.name)):
            return "fails" if self.offers(work) else "no such report"
        last = found[-1]
        statements = "" if last.statements is None else f"{last.rows:,} rows, {last.statements:,} statements, "
        return f"{self.seconds(work):.2f} s, {statements}{max(one.memory_mib for one in found):.0f} MiB"

    def send(self, method: str, path: str, body: Any = None) -> Any:
        """Return the response's body. Raises `TimeoutError` if it stays 503, and `ClickException` for another error."""
        end_s = time.monotonic() + PATIENCE_S
        while (reply := self.server.http.send(method, path, body, {})).status == 503:  # noqa: PLR2004
            if time.monotonic() > end_s:
                raise TimeoutError
        if reply.status >= 300:  # noqa: PLR2004
            raise click.ClickException(f"{self.name}: {path} answered {reply.status}: {reply.body}")
        return reply.body

    def measure(self, paths: list[str]) -> Figures:
        """Read all pages of these paths."""
        before, began_s = self.server.count_statements(), time.perf_counter()
        rows = 0
        for path in paths:
            url: str | None = path
            while url:
                page = self.send("GET", url)
                rows += sum(len(value) for value in page.values() if isinstance(value, list))
                url = page.get("next") and f"{path}{'&' if '?' in path else '?'}cursor={quote(page['next'])}"
        seconds = time.perf_counter() - began_s
        memory = sum(one.memory_info().rss for one in self.server.service.tree())
        return Figures(seconds, round(self.server.count_statements() - before), memory / 2**20, rows)

    def run(self, name: str, *arguments: str, max_status: int = 0, expected: str = "") -> None:
        """Measure a command."""
        environment = to_environment(self.settings) | {"BACKUP_INCREMENTS": "always"}
        cost = measure_command(self.checkout, environment, *arguments, max_status=max_status, expected=expected)
        self.figures[name] = [Figures(cost.seconds, None, cost.memory_mib)]


def measure_reports(sides: list[Side], rounds: int) -> None:
    """Let the sides take turns. A first round warms the servers, and counts only if it was slow."""
    today = datetime.now(UTC).date()
    last = today.replace(day=1) - timedelta(days=1)
    days_ago = {"yesterday": 1, "week_ago": 7, "month_ago": 30, "year_ago": 364}
    days = {name: today - timedelta(days=ago) for name, ago in days_ago.items()}
    for work in WORKS:
        left = [side for side in sides if side.offers(work)]
        for number in range(rounds + 1):
            for side in list(left):
                values = {"first": last.replace(day=1), "last": last, "counted": side.counted_filter, **days}
                try:
                    figures = side.measure([path.format(**values) for path in work.paths])
                except (TimeoutError, NoAnswerError):
                    side.figures.pop(work.name, None)
                    left.remove(side)
                    continue
                if number or figures.seconds > PATIENCE_S:
                    side.figures.setdefault(work.name, []).append(figures)
                if figures.seconds > PATIENCE_S:
                    left.remove(side)
        click.echo(f"{work.name}: {'; '.join(side.describe(work) for side in sides)}", err=True)


def measure_backups(side: Side, folder: Path) -> None:
    """Measure a full backup, and the next one after some sales."""
    folder.mkdir()
    side.run(BACKUP, "backup", str(folder))
    for product in side.send("GET", f"/products?limit={SALES_BETWEEN_BACKUPS}")["products"]:
        items = [{"product_id": product["product_id"], "quantity": 1}]
        side.send("POST", "/sales", {"items": items, "payments": [{"method": "CARD"}]})
    side.run(NEXT_BACKUP, "backup", str(folder))
    if side.checkout == checkouts.ROOT and not any(folder.glob("*.increment-*")):
        raise click.ClickException(f"{side.name}: the second backup is not an increment")


def describe(young: Side, old: Side, other: Side) -> str:
    """Return the table, with the gain over the other version and the cost of age."""
    rows = []
    for work in (*WORKS, *COMMANDS):
        own_s, old_s, other_s = (side.seconds(work) for side in (young, old, other))
        gain, ageing = "", ""
        if own_s and other_s:
            verdict = "met" if other_s / own_s >= (work.min_gain or 0) else "MISSED"
            gain = f"{other_s / own_s:.1f}" + (f" (at least {work.min_gain}: {verdict})" if work.min_gain else "")
        if own_s and old_s:
            verdict = "met" if old_s / own_s <= (work.max_ageing or 0) else "MISSED"
            ageing = f"{old_s / own_s:.1f}" + (f" (at most {work.max_ageing}: {verdict})" if work.max_ageing else "")
        rows.append([work.name, other.describe(work), young.describe(work), gain, old.describe(work), ageing])
    return harness.format_markdown(["work", other.name, young.name, "times as fast", old.name, "old / young"], rows)


def _drop(settings: Settings) -> None:
    with closing(open_database(settings)) as database:
        database.raw.execute(f"DROP KEYSPACE IF EXISTS {settings.cassandra_keyspace}", timeout=120)


@click.command(help=__doc__)
@click.option("--products", type=click.IntRange(10), default=3_000)
@click.option("--locations", type=click.IntRange(2), default=30)
@click.option("--months", type=click.IntRange(2), default=3, help="The age of the young chain.")
@click.option("--rounds", type=click.IntRange(1), default=3)
@click.option("--against", default=RELEASE, help="A commit or a checkout's directory, from 1.1.0 on.")
@click.option("--host", help="The loopback address of a running Cassandra. By default, a node is started.")
@click.option("--audit", is_flag=True, help="Also time the audit, which takes longest.")
def main(
    *, products: int, locations: int, months: int, rounds: int, against: str, host: str | None, audit: bool
) -> None:
    """Write the three chains, measure them, and print the table."""
    if host and not ip_address(host).is_loopback:
        raise click.BadParameter("--host must be on this machine")
    click.echo(harness.format_run())
    versions = [("store", checkouts.ROOT, months), ("store", checkouts.ROOT, OLDER * months)]
    with ExitStack() as stack:
        address = host or stack.enter_context(harness.new_cluster("growth", 1, heap_mb=1024)).addresses[0]
        folder, chains = Path(stack.enter_context(TemporaryDirectory())), []
        for name, checkout, age in (*versions, (against, checkouts.find(against), months)):
            settings = Settings(cassandra_hosts=(address,), cassandra_replication_factor=1)
            settings = replace(settings, cassandra_keyspace=f"bench_{uuid4().hex[:10]}")
            if host:
                stack.callback(_drop, settings)
            click.echo(f"Writing {age} months for {name}", err=True)
            run_command(settings, "schema", "sync", cli=checkouts.cli_of(checkout))
            run_command(settings, *map(str, (products, locations, age)), cli=checkouts.cli_of(checkout, LOADER))
            chains.append((f"{name}, {age} months", checkout, settings))
        sides, unused = [], Catalogue([], uuid4(), uuid4(), uuid4())
        for place, (name, checkout, settings) in enumerate(chains):
            server = start_server(stack, place, settings, folder, (checkouts.cli_of(checkout), "serve"), unused)
            sides.append(Side(name, checkout, settings, server))
        measure_reports(sides, rounds)
        for place, side in enumerate(sides):
            measure_backups(side, folder / f"backups-{place}")
        click.echo(f"\n{describe(*sides)}\n")
        for side in sides if audit else ():  # it reports the orders that the sums lack
            side.run(AUDIT.name, "audit", max_status=1, expected="wrong")
            click.echo(f"{AUDIT.name}, {side.name}: {side.describe(AUDIT)}")
    click.echo(
        f"Not measured: a chain with {CHAIN_PRODUCTS:,} products. If costs grow with the products, "
        f"its reports take {CHAIN_PRODUCTS / products:.0f} times as long.\n"
        "Only sums and stocktakes have aged, not orders, movements or customers. So a real chain's stock reports and "
        "backups cost more. A young chain's year has only its months."
    )


if __name__ == "__main__":
    main()
