"""What the backups after work cost the tills: python -m benchmarks.interim_backups.

Tills sell without a break, in rounds without and with a change in the back office. That change brings one interim
increment, which also has the sales of the round before. The default rounds are shorter than the 90 s between two such
increments, so the result errs on the costly side. The whole run takes under eight minutes.
"""

from __future__ import annotations

import os
import statistics
import sys
import time
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, replace
from functools import partial
from http import HTTPStatus
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, Any
from uuid import uuid4

import click

from benchmarks import harness
from benchmarks.direct_sales import buy_repeatedly
from benchmarks.histories.clients import HttpServer, get_until_answered
from benchmarks.server_processes import CLI, ChaosError, ServerProcess
from benchmarks.width import snapshots
from benchmarks.width.shops import MAIN, SIZES, TILLS
from store_manager.hosting.node import processes
from store_manager.maintenance.backups import dated_backups
from store_manager.settings import to_environment

if TYPE_CHECKING:
    from collections.abc import Iterator

NETWORK, HOST, PORT = "127.0.16", "127.0.0.1", 5161
TIMEOUT_S, BACKUP_TIMEOUT_S = 60.0, 1800.0
WARM_UP_S = 15.0


@dataclass(frozen=True)
class BackedUpShop:
    """A server, and the folder into which another process backs it up."""

    server: HttpServer
    folder: Path
    product_id: str

    def send(self, method: str, path: str, body: dict[str, Any], headers: dict[str, str] | None = None) -> Any:
        """Return the body of a successful response."""
        reply = self.server.send(method, path, body, headers or {})
        if reply.status >= HTTPStatus.MULTIPLE_CHOICES:
            raise ChaosError(f"{method} {path} was refused: {reply.body}")
        return reply.body

    def sell(self) -> str:
        """Sell one unit as a till does, and return the id of the order."""
        items = [{"product_id": self.product_id, "quantity": 1}]
        sale = {"items": items, "payments": [{"method": "CARD"}], "till": TILLS[MAIN]}
        return str(self.send("POST", "/sales", sale, {"Till-Records": "customers"})["order_id"])

    def add_product(self, units: int = 10) -> str:
        """Create a product and count its stock, and return its id."""
        product = self.send("POST", "/products", {"sku": uuid4().hex, "name": "Green tea", "price": "4.50"})
        self.send("POST", f"/stocks/{product['product_id']}/adjustments", {"delta": units, "reason": "RECEIVED"})
        return str(product["product_id"])

    def list_backups(self) -> list[str]:
        """Return the names of all backups, newest first."""
        return dated_backups.select_all((path.name for path in self.folder.iterdir()), snapshots.KEYSPACE)

    def await_backup(self, earlier: int) -> None:
        """Return once there are more than this many backups."""
        end_s = time.monotonic() + BACKUP_TIMEOUT_S
        while len(self.list_backups()) <= earlier:
            if time.monotonic() > end_s:
                raise ChaosError(f"No backup has arrived in {self.folder}: see the log beside it")
            time.sleep(1)


@contextmanager
def running_shop(size: str, directory: Path) -> Iterator[BackedUpShop]:
    """Yield a shop with its first backup in `directory`. At the end, its processes are killed and its disk is gone."""
    folder = directory / "backups"
    folder.mkdir()
    with snapshots.open_copy(size, network=NETWORK) as copy, ExitStack() as stack:
        settings = replace(copy.settings, http_host=HOST, http_port=PORT, log_level="WARNING")
        process = ServerProcess(1, settings, directory)
        stack.callback(process.kill)
        process.start()
        server = HttpServer(HOST, PORT, timeout_s=TIMEOUT_S, connections=16)
        get_until_answered(server, "/readyz", timeout_s=TIMEOUT_S)
        shop = BackedUpShop(server, folder, "")
        shop = replace(shop, product_id=shop.add_product(1_000_000))
        time.sleep(2 * settings.recovery_interval_s)  # an increment needs a backup from after a round of recovery

        variables = [f"{name}={value}" for name, value in to_environment(settings).items()]
        command = ["/usr/bin/env", *variables, sys.executable, "-c", CLI, "backup", str(folder), "--every-hours", "1"]
        stack.callback(processes.kill, processes.spawn(command, directory / "backups.log", os.getpid()))
        shop.await_backup(earlier=0)
        yield shop


@click.command()
@click.option("--size", type=click.Choice(list(SIZES)), default="small", show_default=True)
@click.option("--pairs", type=click.IntRange(1), default=2, show_default=True, help="Of a round without and one with.")
@click.option("--seconds", type=click.FloatRange(30), default=75, show_default=True, help="Of each round.")
@click.option("--tills", type=click.IntRange(1, 16), default=1, show_default=True)
def main(size: str, pairs: int, seconds: float, tills: int) -> None:
    """Compare the tills' speed without and with interim increments."""
    click.echo(harness.format_run())
    rates: dict[bool, list[float]] = {False: [], True: []}
    with TemporaryDirectory() as directory, running_shop(size, Path(directory)) as shop:
        sell = partial(buy_repeatedly, buyers=tills, buy=shop.sell)
        sell(WARM_UP_S)
        for number in range(pairs):
            if number:
                _catch_up(shop)
            for has_work in (False, True):
                earlier = len(shop.list_backups())
                if has_work:
                    shop.add_product()
                latencies_s, failed = sell(seconds)
                rates[has_work].append(len(latencies_s) / seconds)
                click.echo(
                    f"{len(shop.list_backups()) - earlier} backups: {rates[has_work][-1]:.1f} sales a second, "
                    f"median {statistics.median(latencies_s) * 1000:.1f} ms, {failed} failed"
                )
    loss = 1 - statistics.mean(rates[True]) / statistics.mean(rates[False])
    click.echo(f"With the backups, selling is {loss:.1%} slower.")


def _catch_up(shop: BackedUpShop) -> None:
    """Have the earlier sales backed up, outside the measured time."""
    earlier = len(shop.list_backups())
    shop.add_product()
    shop.await_backup(earlier)


if __name__ == "__main__":
    main()
