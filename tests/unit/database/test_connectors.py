"""The service waits for its database in the background, and says why meanwhile."""

from __future__ import annotations

import time
from typing import TYPE_CHECKING
from unittest.mock import Mock, create_autospec

import pytest

from store_manager.database import connectors
from store_manager.database.connections import Database
from store_manager.database.connectors import DatabaseConnector
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown, SchemaBehind, SettingError, StoreError
from tests.support.waiting import until

if TYPE_CHECKING:
    from collections.abc import Callable

PATIENCE_S = 30.0


@pytest.fixture(autouse=True)
def no_long_pauses(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(connectors, "FIRST_PAUSE_S", 0.001)
    monkeypatch.setattr(connectors, "MAX_PAUSE_S", 0.001)


def new_database(*errors: Exception) -> Database:
    """Return a database on which preparing the statements fails by each of these errors first."""
    database: Database = create_autospec(Database, instance=True)
    database.prepare = failing_first(*errors)  # type: ignore[method-assign]
    return database


def failing_first(*errors: Exception) -> Callable[[], None]:
    """Return a step that raises these, one after the other, and then succeeds."""
    left = list(errors)

    def step() -> None:
        if left:
            raise left.pop(0)

    return step


def until_ready(connector: DatabaseConnector) -> Database:
    end = time.monotonic() + PATIENCE_S
    while time.monotonic() < end:
        try:
            return connector.require()
        except StoreError:
            time.sleep(0.001)
    pytest.fail("the database was never ready")


def test_a_database_that_answers_at_once_is_there_when_start_returns() -> None:
    database = new_database()
    connector = DatabaseConnector(lambda: database)

    connector.start()

    assert connector.require() is database


def test_before_the_database_answers_every_demand_for_it_says_why() -> None:
    def refuse() -> Database:
        raise DatabaseUnavailable("Nobody answers.")

    connector = DatabaseConnector(refuse)
    connector.start()

    for _ in range(2):
        with pytest.raises(DatabaseUnavailable, match="Nobody answers"):
            connector.require()
    connector.close()


def test_a_database_that_comes_later_is_found_without_a_restart() -> None:
    database, away = new_database(), failing_first(*(DatabaseUnavailable(f"Away {number}.") for number in range(3)))

    def connect() -> Database:
        away()
        return database

    connector = DatabaseConnector(connect)
    connector.start()

    assert until_ready(connector) is database


def test_a_schema_that_is_behind_is_waited_for_on_one_connection() -> None:
    database, connected = new_database(SchemaBehind("Columns are missing."), SchemaBehind("Still.")), []

    def connect() -> Database:
        connected.append(database)
        return database

    connector = DatabaseConnector(connect)
    connector.start()

    assert until_ready(connector) is database
    assert len(connected) == 1


def test_an_attempt_that_fails_in_a_way_that_nobody_expected_is_not_the_last() -> None:
    database = new_database(DatabaseUnavailable("Away."), ZeroDivisionError())

    connector = DatabaseConnector(lambda: database)
    connector.start()

    assert until_ready(connector) is database


def test_a_mistake_in_the_code_ends_the_start() -> None:
    database = new_database(ZeroDivisionError())

    with pytest.raises(ZeroDivisionError):
        DatabaseConnector(lambda: database).start()


def test_closing_ends_the_connection() -> None:
    database = new_database()
    connector = DatabaseConnector(lambda: database)
    connector.start()

    connector.close()

    database.close.assert_called_once_with()  # type: ignore[attr-defined]


def test_settings_that_do_not_fit_the_data_are_refused_at_the_start_or_as_soon_as_the_database_is_there() -> None:
    def refuse() -> None:
        raise SettingError("The currency is another one.")

    with pytest.raises(SettingError, match="another one"):
        DatabaseConnector(new_database, refuse).start()

    database = new_database(DatabaseUnavailable("away"))
    late = DatabaseConnector(lambda: database, refuse)
    late.start()
    until(lambda: "another one" in reason_of(late))


def reason_of(connector: DatabaseConnector) -> str:
    with pytest.raises(DatabaseUnavailable) as raised:
        connector.require()
    return raised.value.message


def test_a_write_that_times_out_at_the_first_start_does_not_end_the_service():
    database = Mock()
    connector = DatabaseConnector(lambda: database, Mock(side_effect=[OutcomeUnknown("No response"), None]))
    connector.start()
    until(lambda: connector._ready)
    assert connector.require() is database
