"""The store beside version 1.5.0, Vendure on PostgreSQL, and bare Flask on PostgreSQL, in one run.

    make bench-peers                    all of it, in about 40 minutes
    make bench-peers ARGS=--short       only tries the steps; the figures mean nothing
    make bench-peers ARGS="--stores-only --rounds 1"    the two versions alone: enough for their memory

Each shop has one server process, and a database that flushes to disk before it responds. Each store is
started by its own `store-manager run`, with its own node. Both first import a round and sell for a minute, so that
Java has compiled its code. The shops take turns in an order that rotates. Every response is checked, and so is the
final stock. At the end, each store is started again on its data, while the other one is stopped.

No shop backs up during the turns. By default, the store would still be backing up the imports while the others sell.

Both stores run on this Python, with this checkout's packages. So a gain is that of the code and the node's settings,
and not that of a newer Python. The run records how Python was built, which changes a sale's cost by up to a fifth.

Rates, CPU time and flushes are medians of the turns; latencies are of all turns together. A single till feels each
pause of the machine, so it has five turns in a round. Flushes are those of all disks, so they need a quiet machine.
Vendure builds its search index after the imports, and that time is not counted.
"""

from __future__ import annotations

import asyncio
import random
import time
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING

import click

from benchmarks import checkouts, comparison_reports, harness
from benchmarks.comparison_reports import (
    COUNTS,
    IMPORTS,
    ONE_TILL,
    PRICES,
    READS,
    SALES,
    SALES_IN_STEPS,
    SEARCHES,
    TILLS,
)
from benchmarks.shops import postgres
from benchmarks.shops.bare import BareShop
from benchmarks.shops.base import HITS, NOUNS, UNITS, list_articles, require
from benchmarks.shops.installations import Installation
from benchmarks.shops.store import Store
from benchmarks.shops.turns import list_processes, memory_mb, take_turn
from benchmarks.shops.vendure import Vendure
from store_manager.errors import StoreError

if TYPE_CHECKING:
    from collections.abc import Awaitable, Callable, Iterator, Sequence

    from benchmarks.comparison_reports import Results
    from benchmarks.shops.base import Shop
    from benchmarks.shops.tills import Till

LAST_RELEASE = "d3fcba5d"
NETWORK, OTHER_NETWORK = "127.0.11", "127.0.13"
PORTS = range(5171, 5177)
LINES = 3
IMPORTED_ROWS, LISTED_ROWS = 2_000, 200
"""How many products one round imports, and how many it gives a new price and counts."""

MAX_STARTS = 3

NODE_WARM_UP_S = 60.0

BARE_SHARE = 0.4
"""The bare shop needs only this part of a turn's time for enough operations."""


async def read_product(shop: Shop, skus: Sequence[str], till: Till) -> None:
    """Read a random product."""
    sku = random.choice(skus)  # noqa: S311 - no secret
    require(await shop.read_sku(till, sku) == sku, f"{shop.name} returned another product than {sku}")


async def search(shop: Shop, skus: Sequence[str], till: Till) -> None:
    """Search for a random noun."""
    found = await shop.search(till, random.choice(NOUNS))  # noqa: S311 - no secret
    require(len(found) == min(HITS, len(skus) // len(NOUNS)), f"{shop.name} found {len(found)} products")


async def sell(shop: Shop, skus: Sequence[str], till: Till, *, in_steps: bool = False) -> None:
    """Sell three random products. They are sorted, so that no shop can deadlock."""
    chosen = sorted(random.sample(skus, LINES))
    await (shop.sell_in_steps if in_steps and isinstance(shop, Store) else shop.sell)(till, chosen)
    shop.sold.update(chosen)


@dataclass(frozen=True)
class Work:
    """What the tills do in a turn, for how long, and for how long beforehand to warm the shop up."""

    title: str
    do: Callable[[Shop, Sequence[str], Till], Awaitable[None]]
    tills: int
    seconds: float
    warm_up_s: float
    turns_per_round: int = 1


WORK = (
    Work(READS, read_product, TILLS, 1.5, 2.0),
    Work(SEARCHES, search, TILLS, 1.5, 2.0),
    Work(ONE_TILL, sell, 1, 2.0, 0.0, turns_per_round=5),
    Work(SALES, sell, TILLS, 4.0, 10.0),
    Work(SALES_IN_STEPS, partial(sell, in_steps=True), TILLS, 4.0, 3.0),
)


def start_shops(stack: ExitStack, against: str, *, with_others: bool) -> tuple[list[Installation], list[Shop]]:
    """Start this store, the other version, and the other shops; they end with the stack."""
    folder, ports = Path(stack.enter_context(TemporaryDirectory())), iter(PORTS)
    stores = [
        Installation("store", checkouts.ROOT, folder / "ours", NETWORK, next(ports)),
        Installation(f"store at `{against}`", checkouts.find(against), folder / "theirs", OTHER_NETWORK, next(ports)),
    ]
    others: list[Shop] = [
        kind(stack, postgres.start(stack, next(ports), folder), next(ports), folder)
        for kind in ((Vendure, BareShop) if with_others else ())
    ]
    for store in stores:
        stack.callback(store.stop)
    with ThreadPoolExecutor() as pool:
        return stores, [*pool.map(Installation.open_shop, stores), *others]


def rotate(shops: list[Shop], rounds: int) -> Iterator[tuple[int, list[Shop]]]:
    """Yield the number of each round with the order of its turns. Round 0 only warms the shops up."""
    for number in range(rounds + 1):
        click.echo(f"{time.strftime('%X')} {f'round {number} of {rounds}' if number else 'warm-up'}", err=True)
        first = number % len(shops)
        yield number, shops[first:] + shops[:first]


async def measure_imports(shops: list[Shop], rounds: int, share: float) -> Results:
    """Import products into each shop in each round, and leave the shops ready to sell them."""
    results: Results = defaultdict(list)
    rows = round(IMPORTED_ROWS * share)
    for number, ordered in rotate(shops, rounds):
        articles = list_articles(number * rows, rows)
        for shop in ordered:
            turn = await take_turn(shop, partial(shop.add, articles=articles), tills=1, seconds=0, size=rows)
            if number:
                results[IMPORTS, shop.name].append(turn)
            elif isinstance(shop, Store):
                await take_turn(shop, partial(sell, shop, list(shop.ids)), tills=TILLS, seconds=NODE_WARM_UP_S * share)
    for shop in shops:
        await take_turn(shop, shop.finish_imports, tills=1, seconds=0)
    return results


async def measure_lists(shops: list[Shop], rounds: int, share: float) -> Results:
    """Send each shop a price list and a stock count in each round. Every row differs from what the shop has."""
    results: Results = defaultdict(list)
    rows, cents, units = round(LISTED_ROWS * share), 975, UNITS + 1
    for number, ordered in rotate(shops, rounds):
        skus = [article.sku for article in list_articles(number * rows, rows)]
        for shop in ordered:
            for title, work in (
                (PRICES, partial(shop.set_prices, skus=skus, cents=cents)),
                (COUNTS, partial(shop.count_stock, skus=skus, units=units)),
            ):
                before = await shop.count_statements()
                turn = await take_turn(shop, work, tills=1, seconds=0, size=rows)
                if number:
                    results[title, shop.name].append(replace(turn, statements=await shop.count_statements() - before))
            for sku in skus:
                shop.counted[sku], shop.sold[sku] = units, 0
    return results


def measure_starts(stores: list[Installation], rounds: int) -> tuple[dict[str, list[float]], dict[str, list[float]]]:
    """Return the seconds that each store needs until it is ready, and its server's MB then, in each round."""
    starts_s, started_mb = defaultdict(list), defaultdict(list)
    for store in stores:
        store.stop()
    for number in range(rounds):
        for store in reversed(stores) if number % 2 else stores:
            starts_s[store.name].append(round(store.start(), 1))
            server, _ = list_processes(store.find_shop())
            started_mb[store.name].append(round(memory_mb(server), 1))
            store.stop()
    return starts_s, started_mb


async def measure(shops: list[Shop], rounds: int, share: float) -> Results:
    """Measure the imports, and then all other work on the imported products. `share` shortens the turns."""
    for shop in shops:
        if isinstance(shop, Store):
            await shop.set_up(TILLS)
    results = await measure_imports(shops, rounds, share)
    results |= await measure_lists(shops, rounds, share)
    skus = list(shops[0].ids)
    for number, ordered in rotate(shops, rounds):
        for work in WORK:
            for shop in ordered * work.turns_per_round:
                if work.title == SALES_IN_STEPS and not isinstance(shop, Store):
                    continue
                seconds = (work.seconds if number else work.warm_up_s) * share
                seconds *= BARE_SHARE if isinstance(shop, BareShop) else 1
                turn = await take_turn(shop, partial(work.do, shop, skus), tills=work.tills, seconds=seconds)
                if number:
                    results[work.title, shop.name].append(turn)
    for shop in shops:
        await shop.check_stock()
    return results


@click.command(help=__doc__)
@click.option("--against", default=LAST_RELEASE, show_default=True, help="A commit, or a checkout's directory.")
@click.option("--rounds", default=5, type=click.IntRange(1), show_default=True)
@click.option("--short", is_flag=True, help="One round of very short turns.")
@click.option("--stores-only", is_flag=True, help="Leave out Vendure and the bare shop.")
@click.option("--json", "path", metavar="FILE", help="Write the figures of each turn to this file as well.")
def main(against: str, rounds: int, path: str | None, *, short: bool, stores_only: bool) -> None:
    """Measure all shops, and print the tables."""
    click.echo(harness.format_run())
    rounds, share = (1, 0.1) if short else (rounds, 1.0)
    try:
        with ExitStack() as stack:
            stores, shops = start_shops(stack, against, with_others=not stores_only)
            results = asyncio.run(measure(shops, rounds, share))
            memory = {shop.name: [round(memory_mb(part)) for part in list_processes(shop)] for shop in shops}
            starts_s, started_mb = measure_starts(stores, min(rounds, MAX_STARTS))
            click.echo(comparison_reports.describe(results, memory, starts_s, started_mb))
    except StoreError as error:
        raise click.ClickException(error.message) from error
    if path:
        harness.write_json(
            path, comparison_reports.list_rows(results), memory_mb=memory, starts_s=starts_s, started_mb=started_mb
        )


if __name__ == "__main__":
    main()
