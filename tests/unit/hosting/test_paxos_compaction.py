"""When a shop's node rewrites its Paxos table."""

from datetime import UTC, datetime, timedelta

import pytest

from store_manager.hosting.run.paxos_compaction import Attempt, is_due

NOON = datetime(2027, 1, 4, 12, tzinfo=UTC)


@pytest.mark.parametrize(
    ("last", "pid", "hours", "expected"),
    [
        pytest.param(None, 7, 0, True, id="after the store's start"),
        pytest.param(Attempt(7, NOON, has_succeeded=True), 8, 0, True, id="after the node's restart"),
        pytest.param(Attempt(7, NOON, has_succeeded=True), 7, 23, False, id="on the same day"),
        pytest.param(Attempt(7, NOON, has_succeeded=True), 7, 24, True, id="a day later"),
        pytest.param(Attempt(7, NOON, has_succeeded=True), 7, -1, True, id="after the clock went back"),
        pytest.param(Attempt(7, NOON, has_succeeded=False), 7, 0.5, False, id="soon after a failure"),
        pytest.param(Attempt(7, NOON, has_succeeded=False), 7, 1, True, id="an hour after a failure"),
    ],
)
def test_the_table_is_rewritten_for_each_process_and_then_daily(last, pid, hours, expected):
    assert is_due(last, pid, NOON + timedelta(hours=hours)) == expected
