"""The fixtures `site` and `page`: one served store and one Chromium for each worker, shared by all tests of pages."""

from __future__ import annotations

import pytest

from tests.support.browsers import HEADLESS_SHELL, served, start_chrome
from tests.support.sites import Site
from tests.support.visitors import Visitor


@pytest.fixture(scope="session")
def site(settings, database):
    """The store that the browser sees."""
    store = Site(settings, database)
    with served(store.line) as store.address:
        yield store


@pytest.fixture(scope="session")
def browser():
    with start_chrome(program=HEADLESS_SHELL) as driver:
        yield driver


@pytest.fixture
def page(browser, site):
    """A visitor whose browser remembers nothing. An error in the browser's console fails the test."""
    visitor = Visitor(browser, site)
    yield visitor
    site.line.mend()
    errors = visitor.leave()
    site.remove_keys()
    assert errors == []
