"""What a chain's reports and backups cost when it is young, when it is ten times as old, and in another version.

    make bench-growth                                             3,000 products at 30 locations, 3 and 30 months
    make bench-growth ARGS="--products 100 --locations 3 --months 2"   checks only that it runs
    make bench-growth ARGS=--values                               only stock and margins, beside 1.5.0 at both ages
    make bench-growth ARGS=--audit                                the audit and the stock value, beside 1.2.0

Each chain has a keyspace and a server with default settings, and all share one node. Seconds are medians, with all
pages. Statements include those of the server's background. Memory is the server's after the work, or a command's peak.
These chains have sums without orders. So `--audit` writes a sound chain with few sales, which both versions read.
"""

from __future__ import annotations

import json
import math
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
import psutil

from benchmarks import audit_costs, checkouts, harness, sound_chains
from benchmarks.catalogues import Catalogue
from benchmarks.command_costs import measure_command
from benchmarks.histories.clients import NoAnswerError
from benchmarks.http_cost import Server, start_server
from benchmarks.server_processes import run_command
from store_manager import logs
from store_manager.database.connections import open_database
from store_manager.settings import Settings, to_environment

RELEASE, OLDER, CHAIN_PRODUCTS = "ee3c0178", 10, 50_000
AUDIT_RELEASE = "0146a8d1"
VALUES_RELEASE = "d3fcba5d"
PATIENCE_S = 60.0
"""How long a request is repeated while the response is 503. Work that takes this long is measured only once."""

SALES_BETWEEN_BACKUPS = 25
LOADER = f"import runpy; runpy.run_path({str(Path(__file__).with_name('aged_chains.py'))!r}, run_name='__main__')"
AUDITOR = f"import runpy; runpy.run_path({audit_costs.__file__!r}, run_name='__main__')"
VALUE = "/stocks/reports/value?location=all"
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
    Work("a year's by month, whole chain", ("/orders/reports/margins?by=month&from={year_ago}&location=all",)),
    Work("reorder suggestions, one shop", ("/reorder-suggestions?location=shop-1&limit=100",), 10),
    Work("a branch's write-offs of a month", ("/stocks/reports/write-offs?location=shop-1&from={month_ago}",), 2),
    Work("a branch's stock 30 days ago", ("/stocks/reports/inventory?location=shop-1&day={month_ago}&limit=100",), 2),
    Work("a branch's roll-forward", ("/stocks/reports/roll-forward?location=shop-1&from={month_ago}",)),
    Work("stock value, all shops", (VALUE,)),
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
VALUE_WORKS = tuple(
    work
    for work in WORKS
    if work.paths[0].startswith(("/orders/reports/", "/stocks/reports/")) and "low-stock" not in work.paths[0]
)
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

    def run(self, name: str, *arguments: str) -> None:
        """Measure a command."""
        environment = to_environment(self.settings) | {"BACKUP_INCREMENTS": "always"}
        cost = measure_command(self.checkout, environment, *arguments)
        self.figures[name] = [Figures(cost.seconds, None, cost.memory_mib)]


def measure_reports(sides: list[Side], works: tuple[Work, ...], rounds: int) -> None:
    """Let the sides take turns. A first round warms the servers, and counts only if it was slow."""
    today = datetime.now(UTC).date()
    last = today.replace(day=1) - timedelta(days=1)
    days_ago = {"yesterday": 1, "week_ago": 7, "month_ago": 30, "year_ago": 364}
    days = {name: today - timedelta(days=ago) for name, ago in days_ago.items()}
    for work in works:
        left = [side for side in sides if side.offers(work)]
        for number in range(rounds + 1):
            for side in list(left):
                values = {"first": last.replace(day=1), "last": last, "counted": side.counted_filter, **days}
                try:
                    figures = side.measure([path.format(**values) for path in work.paths])
                except TimeoutError, NoAnswerError:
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


def describe_values(young: Side, old: Side, other_young: Side, other_old: Side) -> str:
    """Return the table of the reports on stock and margins, with the gain over the other version at each age."""
    pairs = ((other_young, young), (other_old, old))
    rows = []
    for work in VALUE_WORKS:
        row = [work.name]
        for other, own in pairs:
            own_s, other_s = own.seconds(work), other.seconds(work)
            gain = f"{other_s / own_s:.1f}{'' if other_s >= own_s else ' (MISSED)'}" if own_s and other_s else ""
            row += [other.describe(work), own.describe(work), gain]
        rows.append(row)
    names = [name for other, own in pairs for name in (other.name, own.name, "times as fast")]
    return harness.format_markdown(["work", *names], rows)


class Cost(NamedTuple):
    """What some work took. The CPU time is that of store and node, or with `--host` of the store alone."""

    seconds: float
    cpu_s: float
    statements: float

    def __str__(self) -> str:
        return f"{self.seconds:.2f} s, {self.cpu_s:.2f} s of CPU, {self.statements:,.0f} statements"


AUDIT_TARGETS = (
    ("the audit's two checks of stocks", "seconds", 8),
    ("the sums of a month's days and quarter-hours", "statements", 10),
    ("the whole audit, 0 wrong", "seconds", 5),
    ("stock value, all shops", "seconds", 2.5),
)


def measure_audit(checkout: Path, settings: Settings, node_pids: list[int], max_s: float) -> list[Cost]:
    """Return the costs of the first three `AUDIT_TARGETS`, as far as the audit comes in `max_s`."""
    checks = json.loads(run_command(settings, *map(str, (max_s, *node_pids)), cli=checkouts.cli_of(checkout, AUDITOR)))
    click.echo("\n".join(f"  {name}: {Cost(*cost)}" for name, cost in checks.items() if cost[1] >= 1), err=True)
    groups = (["stocks", "stock_books"], [audit_costs.LAST_MONTH], list(checks))
    return [Cost(*map(sum, zip(*(checks.get(name, (0, 0, 0)) for name in names), strict=True))) for names in groups]


def measure_value(side: Side, node_pids: list[int]) -> Cost:
    """Read the value of all stocks once."""

    def read_cpu_s() -> float:
        return side.server.cpu_s() + sum(sum(psutil.Process(pid).cpu_times()[:2]) for pid in node_pids)

    before_s, figures = read_cpu_s(), side.measure([VALUE])
    return Cost(figures.seconds, read_cpu_s() - before_s, figures.statements or 0)


def compare_audits(settings: Settings, against: str, rounds: int, node_pids: list[int], stop_at: float) -> str:
    """Let both versions value and audit one chain, and return the table. A first round warms the servers."""
    versions = [("store", checkouts.ROOT, settings), (against, checkouts.find(against), settings)]
    with ExitStack() as stack:
        sides = _start_sides(stack, versions, Path(stack.enter_context(TemporaryDirectory())))
        values = [[measure_value(side, node_pids) for side in sides] for _ in range(rounds + 1)][1:]
    costs, rows, max_s = [], [], math.inf
    for side, of_side in zip(sides, zip(*values, strict=True), strict=True):
        value = sorted(of_side)[rounds // 2]
        click.echo(f"{side.name}: the stock value took {value}. Auditing", err=True)
        stocks, sums, whole = measure_audit(side.checkout, settings, node_pids, max_s)
        if whole.seconds > max_s:
            click.echo(f"The audit of {side.name} was stopped, so the first and the third gain are lower bounds.")
        costs.append([stocks, sums, whole, value])
        max_s = stop_at * whole.seconds
    for (name, unit, min_gain), own, other in zip(AUDIT_TARGETS, *costs, strict=True):
        gain = getattr(other, unit) / getattr(own, unit)
        verdict = "met" if gain >= min_gain else "MISSED"
        rows.append([name, str(other), str(own), f"{gain:.1f} in {unit} (at least {min_gain}: {verdict})"])
    return harness.format_markdown(["work", against, "store", "gain"], rows)


def _start_sides(stack: ExitStack, chains: list[tuple[str, Path, Settings]], folder: Path) -> list[Side]:
    sides, unused = [], Catalogue([], uuid4(), uuid4(), uuid4())
    for place, (name, checkout, settings) in enumerate(chains):
        server = start_server(stack, place, settings, folder, (checkouts.cli_of(checkout), "serve"), unused)
        sides.append(Side(name, checkout, settings, server))
    return sides


def _drop(settings: Settings) -> None:
    with closing(open_database(settings)) as database:
        database.raw.execute(f"DROP KEYSPACE IF EXISTS {settings.cassandra_keyspace}", timeout=120)


@click.command(help=__doc__)
@click.option("--products", type=click.IntRange(10), default=3_000)
@click.option("--locations", type=click.IntRange(2), default=30)
@click.option("--months", type=click.IntRange(2), default=3, help="The age of the young chain.")
@click.option("--rounds", type=click.IntRange(1), default=3)
@click.option("--against", default="", help="A commit or a checkout's directory, from 1.1.0 on (--audit: 1.2.0).")
@click.option("--host", help="The loopback address of a running Cassandra. By default, a node is started.")
@click.option("--values", is_flag=True, help="Measure only stock and margins, with both versions at both ages.")
@click.option("--deliveries", type=click.IntRange(0), default=0, help="Change each cost every so many days.")
@click.option("--timezone", default="UTC", help="The time zone of the chain.")
@click.option("--audit", is_flag=True, help="Measure only the audit and the stock value, on a sound chain.")
@click.option(
    "--stop-at", default=math.inf, help="Stop the other version's audit when it has taken this many times as long."
)
def main(
    *,
    products: int,
    locations: int,
    months: int,
    rounds: int,
    against: str,
    host: str | None,
    values: bool,
    deliveries: int,
    timezone: str,
    audit: bool,
    stop_at: float,
) -> None:
    """Write the chains, measure them, and print the table."""
    if host and not ip_address(host).is_loopback:
        raise click.BadParameter("--host must be on this machine")
    click.echo(harness.format_run())
    versions = [("store", checkouts.ROOT, months), ("store", checkouts.ROOT, OLDER * months)]
    against = against or (AUDIT_RELEASE if audit else VALUES_RELEASE if values else RELEASE)
    with ExitStack() as stack:
        cluster = None if host else stack.enter_context(harness.new_cluster("growth", 1, heap_mb=1024))

        def create_keyspace(checkout: Path) -> Settings:
            settings = Settings(
                cassandra_hosts=(cluster.addresses[0] if cluster else str(host),), store_timezone=timezone
            )
            settings = replace(settings, cassandra_keyspace=f"bench_{uuid4().hex[:10]}", cassandra_replication_factor=1)
            if host:
                stack.callback(_drop, settings)
            run_command(settings, "schema", "sync", cli=checkouts.cli_of(checkout))
            return settings

        if audit:
            logs.configure("ERROR", "console")
            sound_chains.write(settings := create_keyspace(checkouts.ROOT), products, locations, months)
            click.echo("The chain is written", err=True)
            node_pids = [one.pid for one in map(cluster.process, cluster.nodes) if one] if cluster else []
            click.echo(f"\n{compare_audits(settings, against, rounds, node_pids, stop_at)}")
            return
        folder, chains = Path(stack.enter_context(TemporaryDirectory())), []
        other_ages = (months, OLDER * months) if values else (months,)
        versions += [(against, checkouts.find(against), age) for age in other_ages]
        for name, checkout, age in versions:
            click.echo(f"Writing {age} months for {name}", err=True)
            settings = create_keyspace(checkout)
            arguments = map(str, (products, locations, age, deliveries))
            run_command(settings, *arguments, cli=checkouts.cli_of(checkout, LOADER))
            chains.append((f"{name}, {age} months", checkout, settings))
        sides = _start_sides(stack, chains, folder)
        measure_reports(sides, VALUE_WORKS if values else WORKS, rounds)
        if values:
            click.echo(f"\n{describe_values(*sides)}")
            return
        for place, side in enumerate(sides):
            measure_backups(side, folder / f"backups-{place}")
        click.echo(f"\n{describe(*sides)}\n")
    click.echo(
        f"Not measured: a chain with {CHAIN_PRODUCTS:,} products. If costs grow with the products, "
        f"its reports take {CHAIN_PRODUCTS / products:.0f} times as long.\n"
        "Only sums and stocktakes have aged, not orders, movements or customers. So a real chain's stock reports and "
        "backups cost more. A young chain's year has only its months."
    )


if __name__ == "__main__":
    main()
