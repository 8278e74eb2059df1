"""The gate of the upgrade in tests. It is open, as in every new store, unless a test closes it."""

from contextlib import contextmanager

import pytest
from cassandra.cqlengine.connection import get_session

from store_manager.dao import metadata
from store_manager.database.statements import Statement
from store_manager.schema.own_tables import APPLIED, BOOK, NOT_NEEDED
from store_manager.services.common import upgrades
from store_manager.services.shop import currencies

_SET_OUTCOME = Statement("UPDATE {keyspace}.schema_migrations SET outcome = ? WHERE book = ? AND name = ?")


@contextmanager
def unfinished_upgrade():
    """Close the gate of the keyspace in use. `upgrades.finish()` opens it before the end."""
    _record(APPLIED)
    try:
        yield
    finally:
        _record(NOT_NEEDED)


def _record(outcome):
    get_session().execute(_SET_OUTCOME, [outcome, BOOK, upgrades.MIGRATION])
    metadata.record(upgrades.FINISHED, "")
    upgrades.read()


@pytest.fixture
def during_upgrade(database):  # noqa: ARG001
    """Servers of version 1.0.0 may still run: the gate of the run's keyspace is closed for this test."""
    with unfinished_upgrade():
        yield


@pytest.fixture(autouse=True)
def _open_without_database(request, monkeypatch):
    """A unit test has no database to ask. To close its gate, it sets `upgrades.read` to `lambda: False`."""
    if request.path.is_relative_to(request.config.rootpath / "tests" / "unit"):
        monkeypatch.setattr(upgrades, "current_keyspace", lambda: "no database")
        monkeypatch.setattr(upgrades, "read", lambda: True)
        monkeypatch.setattr(currencies, "fix", lambda _: None)
        monkeypatch.setattr(currencies, "read", lambda **_: None)
