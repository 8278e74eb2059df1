"""Closed months for tests. Closings belong to the whole keyspace, so they are removed afterwards."""

from contextlib import contextmanager

import pytest
from cassandra.cqlengine.connection import get_session

from store_manager.models import ClosedMoney, ClosedStock, ClosedStockSum, MonthClosing
from tests.support.database import keyspaces


@contextmanager
def closings_removed(database):
    """Remove the closings that the block makes, which no request can do."""
    try:
        yield
    finally:
        tables = [model.__table_name__ for model in (MonthClosing, ClosedStock, ClosedStockSum, ClosedMoney)]
        keyspaces.truncate(database, get_session().keyspace, tables)


@pytest.fixture
def closable(database):
    """This test may close months. They are open again when it ends."""
    with closings_removed(database):
        yield
