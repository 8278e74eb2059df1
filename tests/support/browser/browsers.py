"""A real browser without a window, and what axe finds on the page that it shows."""

from __future__ import annotations

import logging
import shutil
import threading
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest
from selenium import webdriver
from selenium.common import WebDriverException
from werkzeug.serving import make_server

if TYPE_CHECKING:
    from collections.abc import Iterator

    from selenium.webdriver import Chrome

CHROMIUM, DRIVER = shutil.which("chromium"), shutil.which("chromedriver")
HEADLESS_SHELL = shutil.which("chromium-headless-shell")
"""Chromium without its own user interface, which takes more CPU time than the pages do."""
NETWORK_FLAGS = ("no-first-run", "disable-background-networking", "disable-component-update", "disable-sync")
SAVING_FLAGS = (
    *("in-process-gpu", "enable-features=NetworkServiceInProcess2", "force-prefers-reduced-motion"),
    *("disable-features=BackForwardCache,RenderDocument,PaintHolding", "js-flags=--max-optimized-bytecode-size=0"),
)
"""For the shell, whose pages live for seconds: fewer processes, no animation and no optimising compiler."""
AXE = Path(__file__).parents[1] / "axe" / "node_modules" / "axe-core" / "axe.min.js"

# The same table has the promotions, which are stored sooner.
IS_INSTALLED = """
indexedDB.open("/till").onsuccess = ({ target: { result } }) => {
  result.transaction("copies").objectStore("copies").count("catalogue").onsuccess =
    ({ target }) => arguments[0](target.result && Boolean(navigator.serviceWorker.controller));
};
"""


class HeadlessShell(webdriver.Chrome):
    """Debian starts the shell by a script, and the driver alone would end only that script."""

    def quit(self) -> None:
        with suppress(WebDriverException):  # the browser may be gone before it responds
            self.execute_cdp_cmd("Browser.close", {})
        super().quit()


def start_chrome(profile: Path | None = None, program: str | None = None, more_flags: tuple[str, ...] = ()) -> Chrome:
    """Start Chromium, or skip the test where there is none. Quit it afterwards."""
    if CHROMIUM is None or DRIVER is None:
        pytest.skip("no browser: install Chromium and its driver (Debian: chromium, chromium-driver)")
    options = webdriver.ChromeOptions()
    options.binary_location = program or CHROMIUM
    flags = ("headless=new", "no-sandbox", "disable-dev-shm-usage", "disable-gpu", "disable-quic", *NETWORK_FLAGS)
    for flag in (*flags, *more_flags, *(SAVING_FLAGS if program else ())):
        options.add_argument(f"--{flag}")
    if profile:
        options.add_argument(f"--user-data-dir={profile}")
    options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
    return (HeadlessShell if program else webdriver.Chrome)(options, webdriver.ChromeService(DRIVER))


@contextmanager
def served(app: Any) -> Iterator[str]:
    """Let browsers see a WSGI application of this process, at the address that this gives."""
    logging.getLogger("werkzeug").setLevel(logging.ERROR)
    server = make_server("127.0.0.1", 0, app, threaded=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    yield f"http://127.0.0.1:{server.port}"
    server.shutdown()


def find_barriers(page: Chrome) -> list[str]:
    """Return what axe finds: each rule with the first element that breaks it. Skips the test where axe is missing."""
    if not AXE.is_file():
        pytest.skip("needs axe: cd tests/support/axe && npm ci --ignore-scripts")
    if not page.execute_script("return 'axe' in window"):
        page.execute_script(AXE.read_text("utf-8"))
    found: list[dict[str, Any]] = page.execute_async_script(
        "axe.run({resultTypes: ['violations']})"  # spares it the description of each element that passes
        ".then((found) => arguments[0](found.violations), (error) => arguments[0]([{id: String(error)}]))"
    )
    return [f"{one['id']}: {one.get('nodes', [{'html': ''}])[0]['html'][:200]}" for one in found]
