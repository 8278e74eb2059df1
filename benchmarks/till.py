"""How fast the till is with many products, photos and promotions, in Chromium beside one server and one node.

The page measures itself: from Enter, or from the start of the navigation, until the frame with the result is painted.
For a scan it also notes when the line is in the DOM. The rest is the wait for the next frame, and drawing it.
"""

from __future__ import annotations

import random
import statistics
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from dataclasses import replace
from decimal import Decimal
from io import BytesIO
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, Any
from uuid import uuid4

import click
from PIL import Image, ImageDraw
from selenium.webdriver import Keys
from selenium.webdriver.support.wait import WebDriverWait

from benchmarks import catalogues
from benchmarks.harness import create_keyspace, format_run, new_cluster
from benchmarks.server_processes import ServerProcess
from benchmarks.thresholds import quantile
from store_manager.dao import photos
from store_manager.database.connections import connect
from store_manager.models.photos import ProductPhoto
from store_manager.services.shop import promotions
from tests.support.browsers import start_chrome

if TYPE_CHECKING:
    from selenium.webdriver import Chrome

    from store_manager.models import Product
    from store_manager.settings import Settings

SCAN_GOAL_MS = 30
REOPEN_GOAL_MS = 1_000
PATIENCE_S = 300
CATEGORIES = 40
WORDS = ("Almond", "Birch", "Cotton", "Érable", "Ginger", "Linen", "Maple", "Olive", "Pepper", "Walnut")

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


def barcode_of(place: int) -> str:
    """Return the barcode of a product. It has no claim, so only a copy of the catalogue finds it."""
    return f"952{place:010}"


def draw_photo(hue: int) -> bytes:
    """Return a plain picture of the size that the store keeps."""
    image, file = Image.new("RGB", (800, 600), f"hsl({hue}, 50%, 85%)"), BytesIO()
    ImageDraw.Draw(image).ellipse((220, 120, 580, 480), f"hsl({hue}, 60%, 45%)")
    image.save(file, "JPEG", optimize=True)
    return file.getvalue()


def plan_promotion(number: int) -> dict[str, Any]:
    """Return a promotion. The kinds take turns, and several promotions compete for each category."""
    goods = {"categories": [f"Aisle {number % CATEGORIES}"]}
    terms: list[dict[str, Any]] = [
        {"kind": "each", "percent": Decimal(5 + number % 20), **goods},
        {"kind": "group", "parts": [{"count": 3, **goods}], "percent": Decimal(100), "discounted": 1},
        {"kind": "spend", "minimum": Decimal(50), "amount": Decimal(5), **goods},
    ]
    return {"name": f"Offer {number}", **terms[number % len(terms)]}


def write_shop(settings: Settings, products: int, promotion_count: int) -> None:
    """Write products whose names are in no order, a photo for each, and the promotions."""
    chance = random.Random(1)  # noqa: S311
    pictures = [draw_photo(hue) for hue in range(0, 360, 15)]
    rows = []

    def adjust(product: Product, place: int) -> None:
        product.name = f"{' '.join(chance.sample(WORDS, 3))} {place}"
        product.barcode, product.category = barcode_of(place), f"Aisle {place % CATEGORIES}"
        product.photo_id = uuid4()
        rows.append(ProductPhoto(photo_id=product.photo_id, jpeg=chance.choice(pictures)))

    with closing(connect(settings)) as database, ThreadPoolExecutor(8) as threads:
        database.prepare()
        catalogues.write(database, number=products, a_day=max(1, products // 100), adjust=adjust)
        list(threads.map(photos.insert, rows))
        for number in range(promotion_count):
            promotions.create(plan_promotion(number))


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
    """Measure the page, and tell whether it meets both goals."""
    barcodes = [barcode_of(place) for place in random.Random(1).sample(range(products), scans)]  # noqa: S311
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
            WebDriverWait(chrome, PATIENCE_S).until(lambda page: page.find_elements("css selector", ".tile img"))
            updated, painted = scan(chrome, barcodes)
            savings = chrome.find_element("css selector", ".sums").get_property("textContent")
            click.echo(f"promotions that save something in the last basket: {str(savings).count('Offer ')}")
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
@click.option("--promotions", "promotion_count", default=100)
@click.option("--scans", default=50, help="Different products, which all stay in the basket.")
@click.option("--reopenings", default=7)
@click.option("--port", default=5035, help="The port of the server.")
def main(products: int, promotion_count: int, scans: int, reopenings: int, port: int) -> None:
    """Measure scans and reopenings, and fail if a median misses its goal."""
    click.echo(format_run())
    with new_cluster("till", 1) as cluster:
        settings = replace(create_keyspace(cluster), http_port=port)
        write_shop(settings, products, promotion_count)
        if not measure(settings, products, scans, reopenings):
            raise click.ClickException("a median misses its goal")


if __name__ == "__main__":
    main()
