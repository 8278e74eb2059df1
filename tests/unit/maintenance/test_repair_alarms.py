"""When a repair counts as overdue, and what is said then."""

from __future__ import annotations

from dataclasses import replace
from datetime import datetime, timedelta
from types import SimpleNamespace
from typing import TYPE_CHECKING, Any
from unittest.mock import create_autospec

import pytest

from store_manager.dao import repairs as repair_rows
from store_manager.database.connections import Database
from store_manager.database.health import Availability, Coverage, Health, NodeHealth
from store_manager.database.keyspace_ages import KeyspaceAge
from store_manager.errors import DatabaseUnavailable
from store_manager.http.contexts import EXTENSION
from store_manager.services.events import watermark
from store_manager.services.system import backup_deadlines, backup_keys, backup_records, repair_alarms
from tests.support.plugins.times import at

if TYPE_CHECKING:
    from flask import Flask
    from flask.testing import FlaskClient

MADE = datetime(2026, 11, 1)  # noqa: DTZ001 - the times of the database are naive UTC
AGES = KeyspaceAge(MADE, timedelta(days=10))


def after(days: float) -> datetime:
    return MADE + timedelta(days=days)


def test_a_young_keyspace_needs_no_repair_yet() -> None:
    assert repair_alarms.describe_overdue_full(AGES, None, 70, after(6.9)) is None


def test_a_keyspace_that_was_never_repaired_is_told_with_its_age() -> None:
    assert repair_alarms.describe_overdue_full(AGES, None, 70, after(7.1)) == (
        "No full repair since the keyspace was created 7.1 days ago, more than 70 % of gc_grace_seconds (10.0 days): "
        "deleted rows may reappear. Run `store-manager cluster repair`; without Java, run `nodetool repair -full -pr` "
        "on each node, then `store-manager cluster note-repair --began` with the time when the first one began"
    )


def test_the_time_counts_from_the_beginning_of_the_last_repair() -> None:
    assert repair_alarms.describe_overdue_full(AGES, after(7), 70, after(13.9)) is None
    sentence = repair_alarms.describe_overdue_full(AGES, after(7), 70, after(14.1))
    assert sentence is not None
    assert sentence.startswith("The last full repair began 7.1 days ago")


def test_a_short_grace_is_told_in_hours() -> None:
    sentence = repair_alarms.describe_overdue_full(KeyspaceAge(MADE, timedelta(hours=10)), None, 50, after(0.25))
    assert sentence is not None
    assert "6.0 hours ago, more than 50 % of gc_grace_seconds (10.0 hours)" in sentence


@pytest.mark.parametrize(
    ("ages", "limits", "copies"),
    [(None, (70, 6), 3), (AGES, (0, 0), 3), (AGES, (70, 6), 1)],
    ids=["no tables", "off", "one copy"],
)
def test_nobody_is_alarmed_where_it_is_turned_off_or_there_is_nothing_to_compare(
    ages: KeyspaceAge | None, limits: tuple[int, int], copies: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(repair_rows, "find_repair", lambda _: pytest.fail("the database was asked"))
    assert repair_alarms.find_overdue(ages, copies, percent=limits[0], paxos_hours=limits[1]) == []


def find_alarms(monkeypatch: pytest.MonkeyPatch, percent: int = 70, paxos_hours: int = 6, **began: float) -> list[str]:
    """What is said ten days after the keyspace was made, if the last repairs began so many days after that."""
    noted = {kind: SimpleNamespace(started_at=after(days)) for kind, days in began.items()}
    monkeypatch.setattr(repair_rows, "find_repair", noted.get)
    with at(after(10)):
        return repair_alarms.find_overdue(AGES, 3, percent=percent, paxos_hours=paxos_hours)


def test_a_repair_of_paxos_is_overdue_after_a_few_hours(monkeypatch: pytest.MonkeyPatch) -> None:
    assert find_alarms(monkeypatch, full=9, paxos=9.8) == []
    [sentence] = find_alarms(monkeypatch, full=9, paxos=9.7)
    assert sentence == (
        "The last Paxos repair began 7.2 hours ago, more than PAXOS_REPAIR_ALARM_HOURS (6): the nodes keep the state "
        "of every conditional write, and `system.paxos` grows. Run `store-manager cluster repair --paxos`; without "
        "Java, run `nodetool repair -full -pr --paxos-only` on each node, then `store-manager cluster note-repair "
        "--paxos --began` with the time when the first one began"
    )


def test_a_full_repair_is_one_of_paxos_as_well(monkeypatch: pytest.MonkeyPatch) -> None:
    assert find_alarms(monkeypatch, full=9.9) == []
    assert find_alarms(monkeypatch, full=9.9, paxos=1) == []


def test_each_alarm_is_turned_off_by_itself(monkeypatch: pytest.MonkeyPatch) -> None:
    full, paxos = find_alarms(monkeypatch)
    assert paxos.startswith("No Paxos repair since the keyspace was created 10.0 days ago")
    assert find_alarms(monkeypatch, percent=0) == [paxos]
    assert find_alarms(monkeypatch, paxos_hours=0) == [full]


@pytest.fixture
def overdue(store_app: Flask, monkeypatch: pytest.MonkeyPatch) -> Any:
    """A database that is well, in which the last repair was long ago."""
    database = create_autospec(Database, instance=True)
    database.health.return_value = Health((NodeHealth("127.0.0.1", "dc1", True, 0.0, "s1"),))  # noqa: FBT003
    database.availability.return_value = Availability(Coverage.ALL, Coverage.ALL)
    database.keyspace_age.return_value = AGES
    database.replication_factor.return_value = 3
    connector = SimpleNamespace(require=lambda: database)
    monkeypatch.setitem(store_app.extensions, EXTENSION, replace(store_app.extensions[EXTENSION], connector=connector))
    monkeypatch.setattr(repair_rows, "find_repair", lambda _: SimpleNamespace(started_at=MADE))
    monkeypatch.setattr(backup_records, "find_age_s", lambda: None)
    monkeypatch.setattr(backup_deadlines, "find_limit_hours", lambda _: 0)
    monkeypatch.setattr(backup_keys, "find_alarm", lambda _: None)
    monkeypatch.setattr(backup_records, "find_file_and_failure", lambda: (None, None))
    monkeypatch.setattr(backup_records, "find_download_time", lambda: None)
    monkeypatch.setattr(watermark, "find_lag_s", lambda: None)
    return database


@pytest.mark.usefixtures("overdue")
def test_health_is_degraded_and_says_that_a_repair_is_overdue(client: FlaskClient) -> None:
    for path in ("/health", "/health-check"):
        answer = client.get(path)
        assert (answer.status_code, answer.json["status"]) == (200, "degraded")  # type: ignore[index]
        full, paxos = answer.json["reasons"]  # type: ignore[index]
        assert full.startswith("The last full repair began")
        assert paxos.startswith("The last Paxos repair began")


@pytest.mark.usefixtures("overdue")
def test_a_probe_does_not_know_of_repairs(client: FlaskClient) -> None:
    answer: Any = client.get("/readyz").json
    assert (answer["status"], answer["reasons"]) == ("ready", [])


def test_a_keyspace_of_one_copy_needs_no_repair_whatever_the_settings_want(client: FlaskClient, overdue: Any) -> None:
    overdue.replication_factor.return_value = 1
    answer: Any = client.get("/health").json
    assert (answer["status"], answer["reasons"]) == ("ready", [])


def test_an_answer_that_does_not_come_is_no_alarm_of_a_repair(client: FlaskClient, overdue: Any) -> None:
    overdue.keyspace_age.side_effect = DatabaseUnavailable("No node answers")
    answer: Any = client.get("/health").json
    assert answer["status"] == "degraded"
    assert answer["reasons"] == ["It is not known whether a backup or a repair is overdue: No node answers"]
