"""The gates of the upgrades in tests. They are open, as in every new store, unless a test closes them."""

from contextlib import contextmanager

import pytest
from cassandra.cqlengine.connection import get_session

from store_manager.dao import metadata as metadata_rows
from store_manager.database.statements import Statement
from store_manager.schema.own_tables import APPLIED, BOOK, NOT_NEEDED
from store_manager.services.shop import currencies
from store_manager.services.system import past_upgrades, upgrades

_SET_OUTCOME = Statement("UPDATE {keyspace}.schema_migrations SET outcome = ? WHERE book = ? AND name = ?")


@contextmanager
def unfinished_upgrade(first=upgrades.TO_1_1):
    """Close this gate and all newer ones in the keyspace in use. `upgrades.finish()` opens them before the end."""
    closed = upgrades.UPGRADES[upgrades.UPGRADES.index(first) :]
    _record(closed, APPLIED)
    try:
        yield
    finally:
        _record(closed, NOT_NEEDED)


def open_gates():
    """Make the keyspace in use a store that this release has created."""
    _record(upgrades.UPGRADES, NOT_NEEDED)


def _record(closed, outcome):
    for upgrade in closed:
        get_session().execute(_SET_OUTCOME, [outcome, BOOK, upgrade.migration])
        metadata_rows.record(upgrade.fact, "")
    upgrades.read()


@pytest.fixture
def during_upgrade(database):  # noqa: ARG001
    """Servers of version 1.0.0 may still run: all gates of the run's keyspace are closed for this test."""
    with unfinished_upgrade():
        yield


@pytest.fixture
def during_upgrade_to_1_2(database):  # noqa: ARG001
    """Servers of version 1.1.0 may still run, but no older ones."""
    with unfinished_upgrade(upgrades.TO_1_2):
        yield


@pytest.fixture
def during_upgrade_to_1_3(database):  # noqa: ARG001
    """Servers of version 1.2.0 may still run, but no older ones."""
    with unfinished_upgrade(upgrades.TO_1_3):
        yield


@pytest.fixture
def during_upgrade_to_1_4(database):  # noqa: ARG001
    """Servers of version 1.3.0 may still run, but no older ones."""
    with unfinished_upgrade(upgrades.TO_1_4):
        yield


@pytest.fixture
def during_upgrade_to_1_5(database):  # noqa: ARG001
    """Servers of version 1.4.0 may still run, but no older ones."""
    with unfinished_upgrade(upgrades.TO_1_5):
        yield


@pytest.fixture(autouse=True)
def _open_without_database(request, monkeypatch):
    """A unit test has no database to ask. To close gates, it lets `upgrades.list_unfinished` return them."""
    if request.path.is_relative_to(request.config.rootpath / "tests" / "unit"):
        monkeypatch.setattr(upgrades, "list_unfinished", list)
        monkeypatch.setattr(upgrades, "read", lambda: True)
        monkeypatch.setattr(currencies, "fix", lambda _: None)
        monkeypatch.setattr(currencies, "read", lambda **_: None)


@contextmanager
def upgraded_at(moment, first=past_upgrades.TO_1_1):
    """Let the keyspace in use be a store that finished this past upgrade, and all later ones, at this time."""
    passed = past_upgrades.PAST_UPGRADES[past_upgrades.PAST_UPGRADES.index(first) :]
    metadata_rows.record_together({upgrade.fact: moment.isoformat() for upgrade in passed})
    try:
        yield
    finally:
        metadata_rows.record_together({upgrade.fact: "" for upgrade in passed})
