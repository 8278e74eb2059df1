"""How fast the counter is with a large catalogue, in Chromium beside one server and one node.

The page measures itself: from Enter, or from the start of the navigation, until the frame with the result is painted.
For a scan it also notes when the line is in the DOM. The rest is the wait for the next frame, and drawing it.
"""

from __future__ import annotations

import random
import statistics
import time
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING

import click
from selenium.webdriver import Keys
from selenium.webdriver.support.wait import WebDriverWait

from benchmarks import catalogues
from benchmarks.harness import create_keyspace, format_run, new_cluster
from benchmarks.server_processes import ServerProcess
from benchmarks.thresholds import quantile
from store_manager.database.connections import connect
from tests.support.browsers import start_chrome

if TYPE_CHECKING:
    from selenium.webdriver import Chrome

    from store_manager.settings import Settings

SCAN_GOAL_MS = 30
REOPEN_GOAL_MS = 1_000
PATIENCE_S = 300

_TIMERS = """
const afterPaint = (done) => requestAnimationFrame(() => setTimeout(() => done(performance.now())));
let enteredAt;
window.scans = [];
addEventListener("keydown", (event) => { if (event.key === "Enter") enteredAt = event.timeStamp; }, true);
new MutationObserver(() => {
  const isLoaded = document.querySelector(".picks li") && !document.querySelector(".picks > .small");
  if (window.openedMs === undefined && isLoaded) {
    window.openedMs = 0;
    afterPaint((now) => { window.openedMs = now; });
  }
  if (enteredAt && document.querySelectorAll(".lines .total").length > scans.length) {
    const since = enteredAt;
    const updated = performance.now() - since;
    enteredAt = undefined;
    afterPaint((now) => scans.push([updated, now - since]));
  }
}).observe(document, { childList: true, subtree: true });
"""
_IS_STORED = """
indexedDB.open("/till").onsuccess = ({ target: { result } }) => {
  result.transaction("copies").objectStore("copies").count().onsuccess =
    ({ target }) => arguments[0](target.result && Boolean(navigator.serviceWorker.controller));
};
"""


def open_page(chrome: Chrome, address: str) -> float:
    """Return the milliseconds until the page shows its tiles, with the whole catalogue."""
    chrome.get("about:blank")
    chrome.get(address)
    return float(WebDriverWait(chrome, PATIENCE_S).until(lambda page: page.execute_script("return window.openedMs")))


def scan(chrome: Chrome, barcodes: list[str]) -> tuple[list[float], list[float]]:
    """Scan each product into one basket. Return the milliseconds until each line is in the DOM, and is painted."""
    field = chrome.find_element("id", "code")
    for barcode in barcodes:
        field.send_keys(barcode, Keys.ENTER)
        time.sleep(0.3)  # a fast clerk; the page checks the price and the stock meanwhile
    times: list[list[float]] = chrome.execute_script("return scans")
    if len(times) != len(barcodes):
        raise click.ClickException(f"{len(times)} of {len(barcodes)} scans were timed")
    return [updated for updated, _ in times], [painted for _, painted in times]


def report(what: str, times: list[float], goal_ms: int | None = None) -> bool:
    """Print the times, and tell whether their median meets the goal, if there is one."""
    median = statistics.median(times)
    spread = f"p95 {quantile(times, 0.95):.0f} ms, maximum {max(times):.0f} ms"
    goal = "" if goal_ms is None else f"; goal {goal_ms} ms"
    click.echo(f"{what}: median {median:.0f} ms of {len(times)}, {spread}{goal}")
    return goal_ms is None or median < goal_ms


def measure(settings: Settings, products: int, scans: int, reopenings: int) -> bool:
    """Write the catalogue, measure the page, and tell whether it meets both goals."""
    with closing(connect(settings)) as database:
        catalogues.write(database, number=products, a_day=max(1, products // 100), has_barcodes=True)
    barcodes = [catalogues.barcode_of(place) for place in random.Random(1).sample(range(products), scans)]  # noqa: S311
    address = f"http://{settings.http_host}:{settings.http_port}/counter?lang=en"
    with TemporaryDirectory() as folder, start_chrome(Path(folder, "profile")) as chrome:
        server = ServerProcess(1, settings, Path(folder))
        try:
            server.start()
            chrome.set_window_size(1280, 900)
            chrome.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {"source": _TIMERS})
            click.echo(
                f"first opening, until all {products:,} products are loaded: {open_page(chrome, address):.0f} ms"
            )
            WebDriverWait(chrome, PATIENCE_S).until(lambda page: page.execute_async_script(_IS_STORED))
            online = [open_page(chrome, address) for _ in range(reopenings)]
            updated, painted = scan(chrome, barcodes)
        finally:
            server.kill()
        offline = [open_page(chrome, address) for _ in range(reopenings)]
    return all(
        [
            report("scan to basket, in the DOM", updated),
            report("scan to basket, painted", painted, SCAN_GOAL_MS),
            report("reopening with the server", online, REOPEN_GOAL_MS),
            report("reopening without the server", offline, REOPEN_GOAL_MS),
        ]
    )


@click.command()
@click.option("--products", default=20_000)
@click.option("--scans", default=50, help="Different products, which all stay in the basket.")
@click.option("--reopenings", default=7)
@click.option("--port", default=5035, help="The port of the server.")
def main(products: int, scans: int, reopenings: int, port: int) -> None:
    """Measure scans and reopenings, and fail if a median misses its goal."""
    click.echo(format_run())
    with new_cluster("till", 1) as cluster:
        if not measure(replace(create_keyspace(cluster), http_port=port), products, scans, reopenings):
            raise click.ClickException("a median misses its goal")


if __name__ == "__main__":
    main()
