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
from typing import TYPE_CHECKING, Any

import click
from PIL import Image

from docs.screenshots.scenes import LANGUAGES, SCENES, Stage
from docs.screenshots.shop import SampleShop
from store_manager import clocks
from tests.support.browser.browsers import CHROMIUM, DRIVER, start_chrome
from tests.support.browser.page_driver import Visitor

if TYPE_CHECKING:
    from collections.abc import Iterator

ROOT = Path(__file__).parents[2]
IMAGES = ROOT / "docs" / "images"
STORE_MANAGER = str(Path(sys.executable).with_name("store-manager"))
ADDRESS = "http://127.0.0.1:5000"
HOUR = 18
"""The shop's time of day, so that the dashboard has a day of sales."""


def save(page: Visitor, path: Path) -> None:
    """Save what the browser shows. A palette of 256 colours makes the file a third as large."""
    page.driver.execute_script("document.documentElement.style.caretColor = 'transparent'")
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
        options: dict[str, Any] = {"cwd": home, "env": os.environ | own}  # in this folder, no .env applies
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
@click.option("--store", help="Use this running store with `sample --full`. It gets French names and some sales.")
def main(names: tuple[str, ...], store: str | None) -> None:
    """Renew these pictures, or all of them, in English and French."""
    if not (CHROMIUM and DRIVER):
        raise click.ClickException("Install Chromium and its driver (Debian: chromium, chromium-driver).")
    IMAGES.mkdir(exist_ok=True)
    with nullcontext(store) if store else sample_store() as address, start_chrome() as driver:
        page = Visitor(driver, SimpleNamespace(address=address))
        driver.execute_cdp_cmd("Emulation.setScrollbarsHidden", {"hidden": True})
        shop = SampleShop(address)
        zone = shop.call("GET", "/shop")["timezone"]  # a till warns if its device is in another one
        driver.execute_cdp_cmd("Emulation.setTimezoneOverride", {"timezoneId": zone})
        for language in LANGUAGES:
            shop.switch_to(language)
            stage = Stage(page, shop, language)
            for name in names or SCENES:
                SCENES[name](stage)
                stage.wait_until_complete()
                save(page, IMAGES / f"{name}.{language}.png")
                page.leave()


if __name__ == "__main__":
    main()
