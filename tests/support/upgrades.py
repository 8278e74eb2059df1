"""The upgrade's gate in tests. It is open, as in every new store, unless a test closes it."""

from contextlib import contextmanager

import pytest
from cassandra.cqlengine.connection import get_session

from store_manager.dao import metadata as metadata_rows
from store_manager.database.statements import Statement
from store_manager.schema.own_tables import APPLIED, BOOK, NOT_NEEDED
from store_manager.services.shop import currencies, minimums
from store_manager.services.system import past_upgrades, sites, upgrades

_SET_OUTCOME = Statement("UPDATE {keyspace}.schema_migrations SET outcome = ? WHERE book = ? AND name = ?")
_FORGET_MIGRATION = Statement("DELETE FROM {keyspace}.schema_migrations WHERE book = ? AND name = ?")


@contextmanager
def unfinished_upgrade():
    """Close the gate in the keyspace in use: servers of the previous release may run."""
    _set_outcome(APPLIED, upgrades.MIGRATION)
    _forget(upgrades.FINISHED_AT, upgrades.OLDEST_RELEASE)
    try:
        yield
    finally:
        make_new()


@contextmanager
def upgraded_at(moment, first=past_upgrades.TO_1_1):
    """Let the keyspace in use be a store that finished this past upgrade, and all later ones, at this time."""
    passed = past_upgrades.PAST_UPGRADES[past_upgrades.PAST_UPGRADES.index(first) :]
    metadata_rows.record_together({upgrade.fact: moment.isoformat() for upgrade in passed})
    try:
        yield
    finally:
        _forget(*(upgrade.fact for upgrade in passed))


def make_older(first=past_upgrades.TO_1_1):
    """Make the keyspace in use a store that has not finished this past upgrade. This release has not synced it."""
    unfinished = past_upgrades.PAST_UPGRADES[past_upgrades.PAST_UPGRADES.index(first) :]
    _set_outcome(APPLIED, *(upgrade.migration for upgrade in unfinished))
    get_session().execute(_FORGET_MIGRATION, [BOOK, upgrades.MIGRATION])
    _forget(upgrades.FINISHED_AT, upgrades.OLDEST_RELEASE, *(upgrade.fact for upgrade in unfinished))


def make_new():
    """Make the keyspace in use a store that this release has created."""
    _set_outcome(NOT_NEEDED, upgrades.MIGRATION, minimums.MIGRATION)
    _set_outcome(NOT_NEEDED, *(upgrade.migration for upgrade in past_upgrades.PAST_UPGRADES))
    _forget(upgrades.FINISHED_AT, upgrades.OLDEST_RELEASE, *(upgrade.fact for upgrade in past_upgrades.PAST_UPGRADES))


def _set_outcome(outcome, *migrations):
    for migration in migrations:
        get_session().execute(_SET_OUTCOME, [outcome, BOOK, migration])


def _forget(*facts):
    metadata_rows.record_together(dict.fromkeys(facts, ""))
    upgrades.read()


@pytest.fixture
def during_upgrade(database):  # noqa: ARG001
    """The gate of the run's keyspace is closed for this test."""
    with unfinished_upgrade():
        yield


@pytest.fixture(autouse=True)
def _open_without_database(request, monkeypatch):
    """A unit test has no database to ask."""
    if request.path.is_relative_to(request.config.rootpath / "tests" / "unit"):
        monkeypatch.setattr(upgrades, "read", lambda: True)
        monkeypatch.setattr(upgrades, "require_servable", lambda: None)
        monkeypatch.setattr(sites, "list_datacenters", lambda: ["dc1"])
        monkeypatch.setattr(currencies, "fix", lambda _: None)
        monkeypatch.setattr(currencies, "read", lambda **_: None)
