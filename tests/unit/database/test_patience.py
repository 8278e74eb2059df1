"""A command waits for a busy node, says so once, and gives up in the end."""

from types import SimpleNamespace
from unittest.mock import Mock

import pytest

from store_manager.database import patience
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown

BUSY = DatabaseUnavailable("1 replicas must respond, but only 0 can be reached", replicas_alive=0)


@pytest.fixture
def pauses(monkeypatch):
    made = []
    monkeypatch.setattr(patience, "time", SimpleNamespace(monotonic=lambda: sum(made), sleep=made.append))
    return made


@pytest.mark.usefixtures("pauses")
def test_each_wait_is_announced_once():
    said = []
    waiting = patience.Patience(said.append)
    for _ in range(2):
        assert waiting.send(Mock(side_effect=[BUSY, BUSY, "rows"]), is_repeatable=True) == "rows"
    assert said == ["The database is busy, or does not respond. Waiting for up to 300 s."] * 2


def test_the_wait_is_bounded_for_all_statements_together(pauses):
    waiting = patience.Patience(Mock())
    for _ in range(2):
        with pytest.raises(DatabaseUnavailable):
            waiting.send(Mock(side_effect=BUSY), is_repeatable=True)
    assert sum(pauses) == patience.MAX_WAIT_S


@pytest.mark.parametrize(
    "error", [OutcomeUnknown("It may have been applied"), DatabaseUnavailable("Two are lost", replicas_alive=1)]
)
def test_neither_an_unknown_outcome_nor_nodes_that_were_lost_before_are_waited_for(pauses, error):
    with pytest.raises(type(error)):
        patience.Patience(Mock()).send(Mock(side_effect=error), is_repeatable=False)
    assert pauses == []


def test_a_session_waits_only_while_its_command_runs():
    session = SimpleNamespace(patience=None)
    with patience.waiting(session, Mock()):
        assert session.patience is not None
    assert session.patience is None
