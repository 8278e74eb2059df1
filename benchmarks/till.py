"""How fast the till is with many products, photos and promotions, in Chromium beside one server and one node.

The page measures itself: from Enter, or from the start of the navigation, until the frame with the result is painted.
For a scan it also notes when the line is in the DOM. The rest is the wait for the next frame, and drawing it.
"""

from __future__ import annotations

import random
import statistics
import time
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from dataclasses import replace
from decimal import Decimal
from io import BytesIO
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, Any
from uuid import uuid4

import click
from PIL import Image, ImageDraw
from selenium.common.exceptions import TimeoutException
from selenium.webdriver import Keys
from selenium.webdriver.support.wait import WebDriverWait

from benchmarks import catalogues, checkouts
from benchmarks.harness import create_keyspace, format_run, new_cluster
from benchmarks.server_processes import ServerProcess, run_command
from benchmarks.thresholds import quantile
from store_manager import vendor
from store_manager.dao import photos as photo_rows
from store_manager.database.connections import connect
from store_manager.models.photos import ProductPhoto
from store_manager.services.shop import promotions
from tests.support.browser.browsers import IS_INSTALLED, start_chrome

if TYPE_CHECKING:
    from selenium.webdriver import Chrome

    from store_manager.models import Product
    from store_manager.settings import Settings

SCAN_IN_DOM, SCAN_PAINTED = "scan to basket, in the DOM", "scan to basket, painted"
ONLINE, OFFLINE = "reopening with the server", "reopening without the server"
GOALS_MS = {SCAN_IN_DOM: None, SCAN_PAINTED: 30, ONLINE: 1_000, OFFLINE: 1_000}
MAX_SLOWDOWN = 0.1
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
_PREPARE = f"""
import shutil
from benchmarks.till import write_shop
from store_manager import vendor
from store_manager.settings import load
if not vendor.FOLDER.exists():  # it probably needs the same Preact, which saves the download
    shutil.copytree({str(vendor.FOLDER)!r}, vendor.FOLDER)
vendor.fetch()
write_shop(load(), int(sys.argv[1]), int(sys.argv[2]))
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
        list(threads.map(photo_rows.insert, rows))
        for number in range(promotion_count):
            promotions.create(plan_promotion(number))


def open_page(chrome: Chrome, address: str, patience_s: float = 30) -> float:
    """Return the milliseconds until the page shows its tiles, with the whole catalogue."""
    chrome.get("about:blank")
    chrome.get(address)
    try:
        return float(
            WebDriverWait(chrome, patience_s).until(lambda page: page.execute_script("return window.openedMs"))
        )
    except TimeoutException:
        shown = chrome.execute_script("return [document.visibilityState, window.openedMs, document.body.innerText]")
        raise click.ClickException(f"{address} did not open. It shows: {shown}") from None


class Side:
    """A version of the store, with its own server and browser, and the milliseconds that were measured of it."""

    def __init__(self, name: str, settings: Settings, checkout: Path, ending: ExitStack) -> None:
        """Start the server and the browser, which run until `ending` closes."""
        folder = Path(ending.enter_context(TemporaryDirectory()))
        self.name = name
        self.address = f"http://{settings.http_host}:{settings.http_port}/counter?lang=en"
        self.times: defaultdict[str, list[float]] = defaultdict(list)
        self.server = ServerProcess(1, settings, folder, (checkouts.cli_of(checkout), "serve"))
        ending.callback(self.server.kill)
        self.server.start()
        self.chrome = ending.enter_context(start_chrome(folder / "profile"))
        self.chrome.set_window_size(1280, 900)
        self.chrome.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {"source": _TIMERS})

    def install(self) -> None:
        """Open the till for the first time, and wait until it has stored everything."""
        opened_ms = open_page(self.chrome, self.address, PATIENCE_S)
        click.echo(f"{self.name}: first opening, with all products: {opened_ms:.0f} ms")
        WebDriverWait(self.chrome, PATIENCE_S).until(lambda page: page.execute_async_script(IS_INSTALLED))
        self.chrome.get("about:blank")


def reopen(sides: list[Side], what: str, count: int) -> None:
    """Open the page of each side in turns, so that a slow moment of the machine meets all of them."""
    for number in range(count):
        for side in sides[:: -1 if number % 2 else 1]:
            side.times[what].append(open_page(side.chrome, side.address))
            side.chrome.get("about:blank")


def scan(sides: list[Side], barcodes: list[str]) -> None:
    """Scan each product into one basket of each side. Note when its line is in the DOM, and when it is painted."""
    for side in sides:
        open_page(side.chrome, side.address)
        WebDriverWait(side.chrome, PATIENCE_S).until(lambda page: page.find_elements("css selector", ".tile img"))
    for barcode in barcodes:
        for side in sides:
            side.chrome.find_element("id", "code").send_keys(barcode, Keys.ENTER)
            time.sleep(0.3)  # a fast clerk; the page checks the price and the stock meanwhile
    for side in sides:
        times: list[list[float]] = side.chrome.execute_script("return scans")
        if len(times) != len(barcodes):
            raise click.ClickException(f"{len(times)} of {len(barcodes)} scans were timed")
        side.times[SCAN_IN_DOM], side.times[SCAN_PAINTED] = map(list, zip(*times, strict=True))
        savings = side.chrome.find_element("css selector", ".sums").get_property("textContent")
        click.echo(f"{side.name}: promotions that save something in the last basket: {str(savings).count('Offer ')}")
        side.chrome.get("about:blank")


def report(sides: list[Side], what: str, goal_ms: int | None) -> bool:
    """Print the times. If there is a goal, tell whether the first side meets it, and keeps up with the other side."""
    medians = [statistics.median(side.times[what]) for side in sides]
    click.echo(what if goal_ms is None else f"{what}; goal {goal_ms} ms")
    for side, median in zip(sides, medians, strict=True):
        times = side.times[what]
        spread = f"p95 {quantile(times, 0.95):.0f} ms, maximum {max(times):.0f} ms"
        click.echo(f"  {side.name}: median {median:.1f} ms of {len(times)}, {spread}")
    slowdown = medians[0] / medians[-1] - 1
    if len(sides) > 1:
        click.echo(f"  difference: {slowdown:+.1%}")
    return goal_ms is None or (medians[0] < goal_ms and slowdown <= MAX_SLOWDOWN)


def measure(sides: list[Side], products: int, scans: int, reopenings: int) -> bool:
    """Measure the pages, and tell whether the first one meets its goals."""
    for side in sides:
        side.install()
    reopen(sides, ONLINE, reopenings)
    scan(sides, [barcode_of(place) for place in random.Random(1).sample(range(products), scans)])  # noqa: S311
    for side in sides:
        side.server.kill()
    reopen(sides, OFFLINE, reopenings)
    verdicts = [report(sides, what, goal_ms) for what, goal_ms in GOALS_MS.items()]
    return all(verdicts)


def prepare_other(checkout: Path, beside: Settings, products: int, promotion_count: int) -> Settings:
    """Let another version write the same shop into a keyspace of its own, and return the settings of its server."""
    settings = replace(checkouts.create_keyspace(checkout, beside), http_port=beside.http_port + 1)
    run_command(settings, str(products), str(promotion_count), cli=checkouts.cli_of(checkout, _PREPARE))
    return settings


@click.command()
@click.option("--products", default=20_000)
@click.option("--promotions", "promotion_count", default=100)
@click.option("--scans", default=50, help="Different products, which all stay in the basket.")
@click.option("--reopenings", default=7)
@click.option("--port", default=5035, help="The port of the server. That of --against is the next one.")
@click.option("--against", help="A commit or a checkout to measure in turns, from 1.1.0 (ee3c0178) on.")
def main(*, products: int, promotion_count: int, scans: int, reopenings: int, port: int, against: str | None) -> None:
    """Measure scans and reopenings. Fail if a median misses its goal, or is 10 % above that of --against."""
    click.echo(format_run())
    with new_cluster("till", 1) as cluster, ExitStack() as ending:
        settings = replace(create_keyspace(cluster), http_port=port)
        write_shop(settings, products, promotion_count)
        sides = [Side("this version", settings, checkouts.ROOT, ending)]
        if against:
            checkout = checkouts.find(against)
            sides.append(Side(against, prepare_other(checkout, settings, products, promotion_count), checkout, ending))
        if not measure(sides, products, scans, reopenings):
            raise click.ClickException("a median misses its goal")


if __name__ == "__main__":
    main()
