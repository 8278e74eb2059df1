"""When a statement that went to several nodes has failed: the driver's future, on connections that a test answers."""

from __future__ import annotations

from types import SimpleNamespace
from typing import TYPE_CHECKING, Any

import pytest
from cassandra import ConsistencyLevel, InvalidRequest, OperationTimedOut
from cassandra.cluster import ResponseFuture
from cassandra.connection import ConnectionShutdown
from cassandra.protocol import (
    RESULT_KIND_ROWS,
    InvalidRequestException,
    ReadFailureMessage,
    ReadTimeoutErrorMessage,
    ResultMessage,
    ServerError,
    UnauthorizedErrorMessage,
    UnavailableErrorMessage,
)

from store_manager.database.failures import DRIVER_ERRORS, translate
from store_manager.database.futures import await_first_response
from store_manager.database.policies import MAX_RETRIES, BudgetedSpeculation, IdempotentRetryPolicy, LastResponses
from store_manager.database.statements import Kind
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown, SchemaBehind

if TYPE_CHECKING:
    from collections.abc import Callable

TIMEOUT_S = 60.0
SLOW = ReadTimeoutErrorMessage(
    0x1200,
    "slow",
    {"consistency": 6, "required_responses": 2, "received_responses": 1, "data_retrieved": False},
)
BROKEN = ReadFailureMessage(
    0x1300,
    "broken",
    {
        "consistency": 6,
        "required_responses": 2,
        "received_responses": 1,
        "data_retrieved": False,
        "failures": 1,
        "error_code_map": None,
    },
)
REFUSED = UnavailableErrorMessage(0x1000, "too few", {"consistency": 6, "required_replicas": 2, "alive_replicas": 1})
FAILED = ServerError(0, "oops", None)
GONE = ConnectionShutdown("gone")
UNGRANTED = UnauthorizedErrorMessage(0x2100, "unable to read the grants", None)
BEHIND = InvalidRequestException(0x2200, "Undefined column name b in table s.t", None)
WRONG = InvalidRequestException(0x2200, "Invalid null value", None)


class Node:
    """Stands for a host, its pool and its connection: answers at once, or when a test says so."""

    is_shutdown = False
    endpoint = "node"

    def __init__(self, prompt: Any = None) -> None:
        self.answer: Callable[[Any], None] | None = None
        self._prompt = prompt
        self._requests: dict[int, Any] = {}

    def borrow_connection(self, timeout: float) -> tuple[Node, int]:  # noqa: ARG002 - as the driver calls it
        return self, 0

    def return_connection(self, _connection: Node) -> None:
        pass

    def send_msg(self, _message: Any, _request_id: int, cb: Callable[[Any], None], **_: Any) -> int:
        self.answer = cb
        if self._prompt is not None:
            cb(self._prompt)
        return 0


class Request:
    """A read that is under way to the first of these nodes; time passes when a test says so."""

    def __init__(self, *nodes: Node) -> None:
        self.last_responses = LastResponses()
        self._timers: list[Callable[[], None]] = []
        session = SimpleNamespace(
            keyspace=None,
            row_factory=lambda _names, rows: rows,
            _pools={node: node for node in nodes},
            submit=lambda task, *arguments: task(*arguments),
            cluster=SimpleNamespace(connection_class=SimpleNamespace(create_timer=self._start_timer)),
        )
        self.future = ResponseFuture(
            session,
            message=SimpleNamespace(consistency_level=ConsistencyLevel.LOCAL_QUORUM),
            query=SimpleNamespace(is_idempotent=True),
            timeout=TIMEOUT_S,
            retry_policy=IdempotentRetryPolicy(),
            load_balancer=SimpleNamespace(make_query_plan=lambda _keyspace, _query: nodes),
            speculative_execution_plan=BudgetedSpeculation(0.1).new_plan(None, None),
        )
        await_first_response(self.future, self.last_responses)
        self.future.send_request()

    def _start_timer(self, _delay_s: float, at_its_end: Callable[[], None]) -> Any:
        self._timers.append(at_its_end)
        return SimpleNamespace(cancel=lambda: None)

    def let_time_pass(self) -> None:
        """Let the driver do what it has put off: send to a further node, in the end give up."""
        self._timers.pop()()

    @property
    def has_ended(self) -> bool:
        return bool(self.future._event.is_set())


def rows(*found: int) -> ResultMessage:
    message = ResultMessage(RESULT_KIND_ROWS)
    message.column_names, message.column_types, message.parsed_rows = ["a"], [None], list(found)
    return message


def answer(node: Node, response: Any) -> None:
    assert node.answer is not None, "it was not asked"
    node.answer(response)


@pytest.mark.parametrize(
    "error", [SLOW, BROKEN, FAILED, UNGRANTED, ConnectionShutdown("gone")], ids=lambda one: type(one).__name__
)
def test_a_read_that_one_node_fails_is_answered_by_another_that_was_asked_too(error: Exception) -> None:
    first, second = Node(), Node()
    request = Request(first, second)
    request.let_time_pass()
    answer(second, error)
    assert not request.has_ended
    answer(first, rows(7))
    assert request.future.result().current_rows == [7]


@pytest.mark.parametrize("refusal", [UNGRANTED, BEHIND], ids=["grants", "schema"])
def test_a_node_that_was_cut_off_from_grants_or_schema_does_not_have_the_last_word(refusal: Exception) -> None:
    cut_off, other = Node(), Node()
    request = Request(cut_off, other)
    answer(cut_off, refusal)
    answer(other, rows(7))
    assert request.future.result().current_rows == [7]


def test_a_node_that_can_not_prepare_a_statement_for_want_of_a_column_does_not_have_the_last_word() -> None:
    behind, other = Node(), Node()
    request = Request(behind, other)
    request.future._execute_after_prepare(behind, behind, behind, BEHIND)
    answer(other, rows(7))
    assert request.future.result().current_rows == [7]


def test_a_statement_that_no_node_has_the_schema_for_has_not_happened() -> None:
    nodes = [Node() for _ in range(MAX_RETRIES + 1)]
    request = Request(*nodes)
    for node in nodes:
        assert not request.has_ended
        answer(node, BEHIND)
    assert isinstance(translate_error(request, Kind.CONDITIONAL), SchemaBehind)


def test_a_statement_that_has_ended_is_not_sent_again_after_a_late_error() -> None:
    first, second, third = Node(), Node(), Node()
    request = Request(first, second, third)
    request.let_time_pass()
    answer(second, rows(7))
    answer(first, GONE)
    assert third.answer is None


def test_the_rows_of_one_node_do_not_come_with_the_next_page_of_another() -> None:
    first, second = Node(), Node()
    request = Request(first, second)
    request.let_time_pass()
    for node, page in ((second, b"second"), (first, b"first")):
        found = rows(7)
        found.paging_state = page
        answer(node, found)
    result = request.future.result()
    assert (result.current_rows, result.paging_state) == ([7], b"second")


@pytest.mark.parametrize(
    ("refusals", "kind"),
    [((UNGRANTED,) * 3, DatabaseUnavailable), ((GONE, UNGRANTED, UNGRANTED), OutcomeUnknown)],
    ids=["by all", "after one was lost"],
)
def test_a_write_without_grants_has_not_happened_if_every_node_says_so(
    refusals: tuple[Exception, ...], kind: type[Exception]
) -> None:
    nodes = [Node() for _ in refusals]
    request = Request(*nodes)
    for node, refusal in zip(nodes, refusals, strict=True):
        assert not request.has_ended
        answer(node, refusal)
    assert isinstance(translate_error(request, Kind.CONDITIONAL), kind)


def test_a_read_has_failed_once_every_node_that_was_asked_has_failed_it() -> None:
    nodes = [Node(), Node(), Node()]
    request = Request(*nodes)
    for _ in nodes[1:]:
        request.let_time_pass()
    for node, error in zip(nodes, (GONE, FAILED, SLOW), strict=True):
        assert not request.has_ended
        answer(node, error)
    with pytest.raises(DRIVER_ERRORS):
        request.future.result()


def test_a_read_that_one_node_fails_and_no_other_answers_ends_with_its_time() -> None:
    first, second = Node(), Node()
    request = Request(first, second)
    request.let_time_pass()
    answer(first, FAILED)
    while not request.has_ended:
        request.let_time_pass()
    with pytest.raises(OperationTimedOut):
        request.future.result()


def test_a_statement_that_is_wrong_is_refused_at_once_whoever_was_asked_too() -> None:
    first, second = Node(), Node()
    request = Request(first, second)
    request.let_time_pass()
    answer(second, WRONG)
    with pytest.raises(InvalidRequest):
        request.future.result()


def test_a_write_that_every_node_refuses_has_not_happened_however_many_were_asked() -> None:
    nodes = [Node() for _ in range(5)]
    request = Request(*nodes)
    asked = nodes[: MAX_RETRIES + 1]
    for node in asked:
        assert not request.has_ended
        answer(node, REFUSED)
    error = translate_error(request, Kind.WRITE)
    assert isinstance(error, DatabaseUnavailable)
    assert error.details == {"replicas_required": 2, "replicas_alive": 1}


def test_a_write_that_the_last_node_refuses_and_another_failed_may_have_happened() -> None:
    nodes = [Node() for _ in range(5)]
    request = Request(*nodes)
    for node, error in zip(nodes, (GONE, REFUSED, REFUSED), strict=False):
        answer(node, error)
    assert isinstance(translate_error(request, Kind.WRITE), OutcomeUnknown)


def test_a_node_that_answers_at_once_is_known_to_be_one_of_several_that_were_asked() -> None:
    first, second = Node(), Node(prompt=rows(7))
    request = Request(first, second)
    asked: list[Any] = []
    request.future.add_callback(lambda _rows: asked.extend(request.future.attempted_hosts))
    answer(first, GONE)
    assert asked == [first, second]


def test_a_statement_leaves_a_silent_node_for_another_after_the_delay(clock: list[float]) -> None:
    first, second = Node(), Node()
    request = Request(first, second)
    clock[0] += 0.1
    request.let_time_pass()
    assert second.answer is not None


def test_a_node_that_answers_others_is_given_three_times_as_long(clock: list[float]) -> None:
    first, second = Node(), Node()
    request = Request(first, second)
    for _ in range(3):
        assert second.answer is None
        clock[0] += 0.101
        request.last_responses.record(first)
        request.let_time_pass()
    assert second.answer is not None


def test_a_node_that_answers_alone_may_be_cut_off_and_counts_as_silent(clock: list[float]) -> None:
    first, second = Node(), Node()
    request = Request(first, second)
    lone = Request(first)
    lone.future.message.consistency_level = ConsistencyLevel.LOCAL_ONE
    lone.future.last_responses = request.last_responses
    clock[0] += 0.1
    answer(first, rows(7))
    request.let_time_pass()
    assert second.answer is not None


def translate_error(request: Request, kind: Kind) -> Exception:
    with pytest.raises(DRIVER_ERRORS) as raised:
        request.future.result()
    return translate(raised.value, kind, attempts=len(set(request.future.attempted_hosts)))
