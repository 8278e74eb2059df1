"""WebKitGTK, which has Safari's engine, on a screen of its own. It is today's engine, without touch."""

import os
import shutil
import subprocess
from contextlib import contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
from selenium import webdriver

from tests.support.browser.firefox import PlainVisitor
from tests.support.browser.page_driver import FIND_ROW

DRIVER, XVFB = shutil.which("WebKitWebDriver"), shutil.which("Xvfb")
BROWSER = next(Path("/usr/lib").glob("*/webkit2gtk-*/MiniBrowser"), None)
TOOLBAR_PX = 38

# The driver has no log, so each page notes its own errors, from the moment at which it has loaded.
NOTE_ERRORS = """
const note = (text) => { sessionStorage.errors = `${sessionStorage.errors ?? ""}${location.href}: ${text}\\n`; };
addEventListener("error", (event) => note(event.message));
addEventListener("unhandledrejection", (event) => note(event.reason));
console.error = note;
"""


class WebKitVisitor(PlainVisitor):
    def open(self, address, **options):
        super().open(address, **options)
        self.driver.execute_script(NOTE_ERRORS)

    def resize(self, width, height=844, *, dark=False):  # noqa: ARG002
        self.driver.set_window_size(width, height + TOOLBAR_PX)

    def row(self, text):
        """The driver's own text of an element lacks what is in a box that clips."""
        row = self.wait(lambda: self.driver.execute_script(FIND_ROW, text), f"the row {text!r}")
        return " ".join(row.get_property("innerText").split())

    def screenshot(self, name):
        """Save nothing: the driver may hang while it takes a picture."""

    def errors(self):
        self.driver.get(f"{self.site.address}/static/shop/icon.svg")
        return self.driver.execute_script("return sessionStorage.errors")


@contextmanager
def _screen():
    with subprocess.Popen([XVFB, "-displayfd", "1", "-screen", "0", "1400x1100x24"], stdout=subprocess.PIPE) as server:
        try:
            yield f":{int(server.stdout.readline())}"
        finally:
            server.terminate()


@contextmanager
def visiting(site):
    """Give a visitor with a new profile, and fail if a page has thrown an error."""
    if not (DRIVER and XVFB and BROWSER):
        pytest.skip("needs WebKit and a virtual screen (Debian: webkit2gtk-driver, xvfb)")
    options = webdriver.WebKitGTKOptions()
    options.binary_location = str(BROWSER)
    options.add_argument("--automation")
    with _screen() as display, TemporaryDirectory(ignore_cleanup_errors=True) as home:
        own = {"DISPLAY": display, "HOME": home, "WEBKIT_DISABLE_COMPOSITING_MODE": "1", "NO_AT_BRIDGE": "1"}
        with webdriver.WebKitGTK(options, webdriver.WebKitGTKService(DRIVER, env=os.environ | own)) as driver:
            driver.command_executor.client_config.timeout = 120  # a driver that hangs fails the test
            visitor = WebKitVisitor(driver, site)
            yield visitor
            assert not visitor.errors()
