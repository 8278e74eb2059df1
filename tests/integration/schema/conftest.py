"""What the tests of the schema share."""

import pytest

from store_manager.database.connections import open_database


@pytest.fixture(scope="module")
def cluster(settings):
    """A connection that no Model uses."""
    database = open_database(settings)
    yield database
    database.close()
