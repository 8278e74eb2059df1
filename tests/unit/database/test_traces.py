"""What is noted of a traced statement, and what its failure is read as."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any
from uuid import uuid4

import pytest
from cassandra import (
    DriverException,
    OperationTimedOut,
    ReadFailure,
    ReadTimeout,
    Unavailable,
    WriteTimeout,
    WriteType,
)
from cassandra.cluster import NoHostAvailable
from cassandra.protocol import ErrorMessage

from store_manager.database.failures import NO_RESPONSE, TOO_FEW_ALIVE, TOO_FEW_RESPONDED, Failure, explain
from store_manager.database.tracing import TracedStatement, describe

FIRST, SECOND = SimpleNamespace(address="127.0.0.1"), SimpleNamespace(address="127.0.0.2")
UNAVAILABLE = Unavailable("too few", consistency=5, required_replicas=3, alive_replicas=2)


def future(*asked: Any, coordinator: Any = None, trace_ids: tuple[Any, ...] = ()) -> Any:
    """Stands for the driver's future of a statement that was sent to these nodes."""
    noted = [SimpleNamespace(trace_id=trace_id) for trace_id in trace_ids] or None
    return SimpleNamespace(attempted_hosts=list(asked), coordinator_host=coordinator, _query_traces=noted)


def test_of_a_statement_that_was_sent_again_the_last_answer_counts_and_all_who_were_asked_are_noted() -> None:
    refused, answered = uuid4(), uuid4()
    sent = describe(future(FIRST, SECOND, FIRST, coordinator=SECOND, trace_ids=(refused, answered)), 0.5, None)
    assert sent == TracedStatement(("127.0.0.1", "127.0.0.2"), "127.0.0.2", answered, 0.5, failure=None)


def test_a_statement_that_nobody_answered_has_neither_coordinator_nor_trace() -> None:
    sent = describe(future(FIRST), 0.5, OperationTimedOut())
    assert (sent.coordinator, sent.trace_id, sent.failure) == (None, None, Failure(NO_RESPONSE))


@pytest.mark.parametrize(
    ("error", "failure"),
    [
        (UNAVAILABLE, Failure(TOO_FEW_ALIVE, 3, 2)),
        (
            ReadTimeout("", consistency=5, required_responses=3, received_responses=2, data_retrieved=True),
            Failure(TOO_FEW_RESPONDED, 3, 2),
        ),
        (
            WriteTimeout("", consistency=8, required_responses=2, received_responses=0, write_type=WriteType.CAS),
            Failure(TOO_FEW_RESPONDED, 2, 0),
        ),
        (
            ReadFailure("", consistency=6, required_responses=2, received_responses=1, failures=1),
            Failure(TOO_FEW_RESPONDED, 2, 1),
        ),
        (NoHostAvailable("", {"one": DriverException(), "two": UNAVAILABLE}), Failure(TOO_FEW_ALIVE, 3, 2)),
        (NoHostAvailable("", {"one": OperationTimedOut()}), Failure(NO_RESPONSE)),
        (NoHostAvailable("", {}), Failure(NO_RESPONSE)),
        (ErrorMessage(0x1700, "CAS operation result is unknown", None), Failure(NO_RESPONSE)),
    ],
)
def test_a_failure_is_told_in_numbers_where_there_are_any(error: Exception, failure: Failure) -> None:
    assert explain(error) == failure
