"""The fixtures `site` and `page`: each worker has one server and one Chromium, and each file its own application."""

from __future__ import annotations

import pytest

from store_manager.app import create_app
from tests.support.browser.browsers import HEADLESS_SHELL, served, start_chrome
from tests.support.browser.page_driver import visiting
from tests.support.browser.sites import Line, Site


@pytest.fixture(scope="session")
def _served_line():
    """The address stays the same, so that the browser keeps the static files."""
    line = Line()
    with served(line) as address:
        yield line, address


@pytest.fixture(scope="module")
def site(settings, database, _served_line):
    """The store that the browser sees."""
    line, address = _served_line
    store = Site(create_app(settings, database), line, address)
    with line.leading_to(store.app):
        yield store


@pytest.fixture(scope="session")
def browser():
    with start_chrome(program=HEADLESS_SHELL) as driver:
        yield driver


@pytest.fixture
def page(browser, site):
    """A visitor whose browser remembers nothing. An error in the browser's console fails the test."""
    with visiting(browser, site) as visitor:
        yield visitor


@pytest.fixture
def service_worker(site, monkeypatch):
    """The till installs its service worker, and so opens without the server. That costs seconds."""
    monkeypatch.setattr(site.line, "saves_downloads", False)
