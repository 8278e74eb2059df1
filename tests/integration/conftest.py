"""The fixtures that tests of several areas use. Each file gets its own application."""

import pytest

from store_manager.app import create_app
from tests.support.shop.tills import TillClient, configured_shop


@pytest.fixture(scope="module")
def app(settings, database):
    return create_app(settings, database)


@pytest.fixture(scope="module")
def api(settings, database):
    return TillClient(create_app(settings, database))


@pytest.fixture
def till():
    with configured_shop() as code:
        yield code
