"""Firefox without a window, and a visitor who steers it by WebDriver BiDi where Chromium has its own protocol."""

import shutil
from contextlib import contextmanager

import pytest
from selenium import webdriver
from selenium.webdriver import Keys

from tests.support.browser.page_driver import Visitor
from tests.support.programs import find_program

FIREFOX = shutil.which("firefox-esr") or shutil.which("firefox")
NOWHERE = "127.0.0.1"
PREFERENCES = {
    "network.dns.forceResolve": NOWHERE,  # Firefox calls no other host
    "network.proxy.type": 0,
    "browser.chrome.site_icons": False,
    "print.always_print_silent": True,
    "dom.w3c_touch_events.enabled": 1,
}


class PlainVisitor(Visitor):
    """Does without Chromium's own protocol."""

    def _replace_text(self, field, keys):
        field.send_keys(Keys.CONTROL, "a")  # Firefox's driver does not release Control at Keys.NULL
        field.send_keys(keys)

    def type(self, *keys):
        super().type(*(one.replace("*", Keys.MULTIPLY) for one in keys))  # their drivers may send an 8 without Shift

    def leave(self):
        self.driver.execute_script("sessionStorage.clear(); localStorage.clear()")
        self.driver.delete_all_cookies()
        self.driver.get("about:blank")

    def sign_in(self, role, name="Marie"):
        self.driver.get(f"{self.site.address}/livez")
        self.driver.add_cookie({"name": "store_session", "value": self.site.sign_in(role, name), "httpOnly": True})


class FirefoxVisitor(PlainVisitor):
    def resize(self, width, height=844, *, dark=False):
        tab = self.driver.current_window_handle
        self.driver.browsing_context.set_viewport(context=tab, viewport={"width": width, "height": height})
        with self.driver.context(self.driver.CONTEXT_CHROME):
            script = "Services.prefs.setIntPref('layout.css.prefers-color-scheme.content-override', arguments[0])"
            self.driver.execute_script(script, 0 if dark else 1)


@contextmanager
def visiting(site):
    """Give a visitor with a new profile, and fail if a page has thrown an error."""
    if FIREFOX is None:
        pytest.skip("needs Firefox (Debian: firefox-esr)")
    options = webdriver.FirefoxOptions()
    options.binary_location, options.enable_bidi = FIREFOX, True
    options.add_argument("-headless")
    for name, value in PREFERENCES.items():
        options.set_preference(name, value)
    service = webdriver.FirefoxService(
        find_program("geckodriver", "geckodriver"), service_args=["--allow-system-access"]
    )
    errors = []
    with webdriver.Firefox(options, service) as driver:
        driver.script.add_javascript_error_handler(lambda entry: errors.append(entry.text))
        yield FirefoxVisitor(driver, site)
    assert not errors, errors
