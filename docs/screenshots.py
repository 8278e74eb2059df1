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

from tests.support import ring_page
from tests.support.browsers import CHROMIUM, DRIVER, start_chrome
from tests.support.visitors import Visitor

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

ROOT = Path(__file__).parents[1]
IMAGES = ROOT / "docs" / "images"
STORE_MANAGER = str(Path(sys.executable).with_name("store-manager"))
ADDRESS = "http://127.0.0.1:5000"
BASKET = {"2*NOTE-A5-DOTTED": "Notebook, A5", "PEN-FOUNTAIN": "Fountain pen", "2100042003330": "Coffee beans"}
"""What to scan, and the line that appears. The last code is a scale label."""


def show_till(page: Visitor, language: str) -> None:
    """Fill a basket."""
    page.open("/counter", language=language)
    for code, name in BASKET.items():
        page.field({"en": "Scan or search", "fr": "Scanner ou chercher"}[language]).send_keys(code, Keys.ENTER)
        page.row(name)


def show_reports(page: Visitor, language: str) -> None:
    """Show the sales of the last weeks."""
    page.open("/office#/reports", language=language)
    page.wait(lambda: page.driver.find_elements(By.CSS_SELECTOR, "main tbody tr"), "the report")


def show_ring(page: Visitor, language: str) -> None:
    """Trace a read of one product."""
    [product] = ring_page.get(f"{page.site.address}/products?limit=1")["products"]
    page.resize(1280)
    ring_page.open_page(page.driver, page.site.address, product, f"lang={language}")
    page.driver.execute_script("document.getElementById('story').scrollIntoView(); scrollBy(0, -20)")


SCENES: dict[str, Callable[[Visitor, str], None]] = {"till": show_till, "reports": show_reports, "ring": show_ring}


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
        own = {"LAB_HOME": home, "CASSANDRA_HOSTS": "", "STORE_TIMEZONE": "America/Toronto", "LOG_LEVEL": "ERROR"}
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
        for name in names or SCENES:
            for language in ("en", "fr"):
                SCENES[name](page, language)
                save(page, IMAGES / f"{name}.{language}.png")
                page.leave()


if __name__ == "__main__":
    main()
