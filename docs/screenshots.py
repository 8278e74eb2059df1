"""Renews the pictures in docs/images: `make screenshots`.

It starts the store on three nodes in a temporary folder, loads the sample shop, and uses the pages in Chromium. It
needs the addresses of `make run`, so stop that first.
"""

from __future__ import annotations

import io
import os
import subprocess
import sys
import tempfile
from contextlib import contextmanager, nullcontext
from pathlib import Path
from types import SimpleNamespace
from typing import TYPE_CHECKING

import click
from PIL import Image
from selenium.webdriver import Keys
from selenium.webdriver.common.by import By

from store_manager import clocks
from tests.support.browser import ring_page
from tests.support.browser.browsers import CHROMIUM, DRIVER, start_chrome
from tests.support.browser.page_driver import Visitor

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

ROOT = Path(__file__).parents[1]
IMAGES = ROOT / "docs" / "images"
STORE_MANAGER = str(Path(sys.executable).with_name("store-manager"))
ADDRESS = "http://127.0.0.1:5000"
BASKET = {
    "CANDLE": "Beeswax candle",
    "2*CHOCOLATE": "Dark chocolate bar",
    "2100042003330": "Coffee beans",
    "TEA-EARL": "Earl Grey",
    "HONEY": "Tea and honey",
}
"""What to scan, and the line that appears. The long code is a scale label, and the last two make a promotion."""
HAS_PHOTOS = "return document.images.length > 9 && [...document.images].slice(0, 10).every((one) => one.naturalWidth)"
SCREEN = {"width": 1024, "height": 768, "deviceScaleFactor": 1, "mobile": False}
HOUR = 18
"""The shop's time of day, so that the dashboard has a day of sales."""


def open_on_tablet(page: Visitor, address: str, language: str) -> None:
    """Open a page at the size of a tablet."""
    page.open(address, language=language, width=SCREEN["width"])
    page.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", SCREEN)


def show_till(page: Visitor, language: str) -> None:
    """Fill a basket."""
    open_on_tablet(page, "/counter", language)
    page.wait(lambda: page.driver.execute_script(HAS_PHOTOS), "the photos")
    for code, name in BASKET.items():
        page.field({"en": "Scan or search", "fr": "Scanner ou chercher"}[language]).send_keys(code, Keys.ENTER)
        page.see(name)


def show_dashboard(page: Visitor, language: str) -> None:
    """Show today's sales."""
    open_on_tablet(page, "/office", language)
    page.see(*{"en": (" sold", "reminders"), "fr": ("Vendu :", "rappels")}[language])  # these parts load last
    page.wait(
        lambda: not page.driver.find_elements(By.CSS_SELECTOR, ".loading, [aria-busy=true]"), "the tasks and the chart"
    )


def show_ring(page: Visitor, language: str) -> None:
    """Trace a read of one product."""
    [product] = ring_page.get(f"{page.site.address}/products?limit=1")["products"]
    page.resize(1280)
    ring_page.open_page(page.driver, page.site.address, product, f"lang={language}")
    page.driver.execute_script("document.getElementById('story').scrollIntoView(); scrollBy(0, -20)")


SCENES: dict[str, Callable[[Visitor, str], None]] = {"till": show_till, "dashboard": show_dashboard, "ring": show_ring}


def save(page: Visitor, path: Path) -> None:
    """Save what the browser shows. A palette of 256 colours makes the file a third as large."""
    picture = Image.open(io.BytesIO(page.driver.get_screenshot_as_png())).convert("RGB")
    picture.quantize(256, dither=Image.Dither.NONE).save(path, optimize=True)
    click.echo(f"{path.relative_to(ROOT)}: {path.stat().st_size // 1000} kB")


@contextmanager
def sample_store() -> Iterator[str]:
    """Run the sample shop on three nodes, and yield its address."""
    with tempfile.TemporaryDirectory() as home:
        (jars := ROOT / ".lab" / "jars").mkdir(parents=True, exist_ok=True)
        Path(home, "jars").symlink_to(jars)
        zone = f"Etc/GMT{(clocks.system_time().hour - HOUR + 12) % 24 - 12:+d}"  # these zones count hours to the west
        own = {"LAB_HOME": home, "CASSANDRA_HOSTS": "", "STORE_TIMEZONE": zone, "LOG_LEVEL": "ERROR"}
        options = {"cwd": home, "env": os.environ | own}  # in this folder, no .env applies
        command = [STORE_MANAGER, "run", "--nodes", "3", "--die-with-parent"]
        with subprocess.Popen(command, stderr=subprocess.PIPE, text=True, **options) as store:  # noqa: S603
            try:
                _wait_until_ready(store)
                subprocess.run([STORE_MANAGER, "sample", "--full"], check=True, **options)  # noqa: S603
                yield ADDRESS
            finally:
                store.terminate()
                store.communicate()


def _wait_until_ready(store: subprocess.Popen[str]) -> None:
    for line in store.stderr or ():
        click.echo(line, nl=False)
        if "The store is ready" in line:
            return
    raise click.ClickException("The store did not start.")


@click.command()
@click.argument("names", nargs=-1, type=click.Choice(list(SCENES)))
@click.option("--store", help="The address of a running store with `sample --full`, instead of starting one.")
def main(names: tuple[str, ...], store: str | None) -> None:
    """Renew these pictures, or all of them, in English and French."""
    if not (CHROMIUM and DRIVER):
        raise click.ClickException("Install Chromium and its driver (Debian: chromium, chromium-driver).")
    IMAGES.mkdir(exist_ok=True)
    with nullcontext(store) if store else sample_store() as address, start_chrome() as driver:
        page = Visitor(driver, SimpleNamespace(address=address))
        driver.execute_cdp_cmd("Emulation.setScrollbarsHidden", {"hidden": True})
        zone = ring_page.get(f"{address}/shop")["timezone"]  # a till warns if its device is in another one
        driver.execute_cdp_cmd("Emulation.setTimezoneOverride", {"timezoneId": zone})
        for name in names or SCENES:
            for language in ("en", "fr"):
                SCENES[name](page, language)
                save(page, IMAGES / f"{name}.{language}.png")
                page.leave()


if __name__ == "__main__":
    main()
