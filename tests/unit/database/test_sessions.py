"""The session on a pretended driver: time limits, levels, counting, preparing, pages, errors."""

from __future__ import annotations

import logging
import time
from types import SimpleNamespace
from typing import TYPE_CHECKING, Any

import pytest
import structlog
from cassandra import ConsistencyLevel, InvalidRequest, OperationTimedOut, ReadFailure, WriteFailure, WriteType
from cassandra.query import BatchStatement, BatchType, BoundStatement

from store_manager.database import sessions
from store_manager.database.context import Resends, deadline, statements
from store_manager.database.failures import CopyRefused
from store_manager.database.replicas import MAX_FAILURES, RESET_AFTER_S, TRIAL_INTERVAL_S, Shortage
from store_manager.database.sessions import LOOK_AGAIN_S, PreparingSession, Rows
from store_manager.database.statements import Kind, Statement
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown, SchemaBehind
from tests.support.database.statements import counted

if TYPE_CHECKING:
    from collections.abc import Callable

    from store_manager.database.tracing import TracedStatement
    from store_manager.errors import StoreError

READ = Statement("SELECT a FROM {keyspace}.t WHERE id = ?")
WRITE = Statement("INSERT INTO {keyspace}.t (id) VALUES (?)")
CONDITIONAL = Statement("INSERT INTO {keyspace}.t (id) VALUES (?) IF NOT EXISTS")
VALUES = ["x"]
TIMEOUTS = {"read": 2.0, "write": 3.0, "conditional": 1.0}
SHORTAGE_TIMEOUT_S = 0.5
LOCAL_ONE, LOCAL_QUORUM = ConsistencyLevel.LOCAL_ONE, ConsistencyLevel.LOCAL_QUORUM
STALE_READS: dict[str, Any] = {"read_level": LOCAL_QUORUM, "may_be_stale": True}
"""The terms of reads that would rather be old than refused."""


class Node:
    """Stands for a host of the driver."""

    def __init__(self, address: str) -> None:
        self.address = address


A, B, C = (Node(f"10.0.0.{number}") for number in (1, 2, 3))


class FakeBound(BoundStatement):  # type: ignore[misc]
    """Stands for the driver's bound statement."""

    def __init__(self, cql: str, values: Any) -> None:
        self.prepared_statement = SimpleNamespace(query_id=cql.encode(), routing_key_indexes=None)
        self.keyspace = "ks"
        self.values = values


class FakeFuture:
    """Stands for the driver's future of a statement that has its answer already."""

    def __init__(self, answer: Any) -> None:
        self.answer = answer
        self.attempted_hosts = getattr(answer, "asked", [A])
        self.coordinator_host = getattr(answer, "by", None if isinstance(answer, Exception) else A)
        self._errors: dict[Any, Exception] = getattr(answer, "failed", {})
        self._query_traces = None
        self._current_host = self.attempted_hosts[-1]
        self._event = SimpleNamespace(wait=getattr(answer, "wait", lambda _s: True))

    def result(self) -> Any:
        if isinstance(self.answer, Exception):
            raise self.answer
        return self.answer


class FakeRaw:
    """Stands for the driver's session: records what it is asked, and gives the answers it was told, in turn."""

    def __init__(self) -> None:
        self.prepared: list[str] = []
        self.sent: list[SimpleNamespace] = []
        self.answers: list[Any] = []
        self.prepare_errors: list[Exception] = []

    def prepare(self, cql: str) -> Any:
        self.prepared.append(cql)
        if self.prepare_errors:
            raise self.prepare_errors.pop(0)
        return SimpleNamespace(bind=lambda values: FakeBound(cql, values))

    def get_execution_profile(self, name: Any) -> Any:
        return SimpleNamespace(request_timeout=TIMEOUTS[name], consistency_level=LOCAL_QUORUM)

    def execute_async(self, query: Any, **options: Any) -> FakeFuture:
        self.sent.append(SimpleNamespace(query=query, **options))
        return FakeFuture(self.answers.pop(0) if self.answers else answer())


def answer(*rows: dict[str, Any], paging_state: bytes | None = None) -> Any:
    return SimpleNamespace(current_rows=list(rows), paging_state=paging_state)


@pytest.fixture
def raw() -> FakeRaw:
    return FakeRaw()


class FakeReplicas:
    """Stands for what is known of the copies: nothing is missing, unless a test says so."""

    def __init__(self) -> None:
        self.shortage: Shortage | None = None

    def find_shortage(self, _keyspace: str, _routing_key: bytes, level: int) -> Shortage | None:
        return None if level == LOCAL_ONE else self.shortage

    def factor_of(self, keyspace: str | None) -> int | None:
        return 3 if keyspace else None

    def can_spare_several(self, _keyspace, _level):
        return False


class FakeProber:
    """Stands for the prober: remembers whom it was told to suspect."""

    def __init__(self) -> None:
        self.suspected: list[Any] = []

    def suspect(self, host: Any) -> None:
        self.suspected.append(host)


@pytest.fixture
def replicas() -> FakeReplicas:
    return FakeReplicas()


@pytest.fixture
def prober() -> FakeProber:
    return FakeProber()


@pytest.fixture
def session(raw: FakeRaw, replicas: Any, prober: Any) -> PreparingSession:
    made = PreparingSession(
        raw,
        serial_consistency=ConsistencyLevel.SERIAL,
        replicas=replicas,
        prober=prober,
        shortage_timeout_s=SHORTAGE_TIMEOUT_S,
    )
    made.keyspace = "ks"
    return made


@pytest.mark.parametrize("statement", [READ, WRITE, CONDITIONAL])
def test_after_its_deadline_nothing_is_sent_nor_prepared(
    session: PreparingSession, raw: FakeRaw, clock: list[float], statement: Statement
) -> None:
    with deadline(5):
        clock[0] += 5
        with pytest.raises(DatabaseUnavailable):
            session.execute(statement, VALUES)
    assert (raw.prepared, raw.sent) == ([], [])


def test_a_statement_gets_its_profiles_time_or_what_is_left_of_the_deadline(
    session: PreparingSession, raw: FakeRaw, clock: list[float]
) -> None:
    with deadline(10):
        session.execute(READ, VALUES)
        clock[0] += 8.5
        session.execute(READ, VALUES)
    session.execute(READ, VALUES)
    assert [one.timeout for one in raw.sent] == [2.0, 1.5, 2.0]


@pytest.mark.parametrize(("statement", "error"), [(READ, DatabaseUnavailable), (WRITE, OutcomeUnknown)])
def test_a_statement_that_the_driver_never_ends_is_given_up(
    session: PreparingSession, raw: FakeRaw, clock: list[float], statement: Statement, error: type[StoreError]
) -> None:
    def wait_in_vain(seconds: float) -> bool:
        clock[0] += seconds
        return False

    raw.answers = [answer()]
    raw.answers[0].wait = wait_in_vain
    with pytest.raises(error):
        session.execute(statement, VALUES)
    assert clock[0] < 110


@pytest.mark.parametrize(
    ("statement", "profile", "idempotent"),
    [(READ, "read", True), (WRITE, "write", True), (CONDITIONAL, "conditional", False)],
)
def test_what_a_statement_is_decides_its_profile_and_whether_it_may_be_repeated(
    session: PreparingSession, raw: FakeRaw, statement: Statement, profile: str, *, idempotent: bool
) -> None:
    session.execute(statement, VALUES)
    [sent] = raw.sent
    assert (sent.execution_profile, sent.query.is_idempotent) == (profile, idempotent)
    assert sent.query.consistency_level is None


def test_the_calls_own_consistency_level_wins(session: PreparingSession, raw: FakeRaw) -> None:
    session.execute(READ, VALUES, level=ConsistencyLevel.ALL)
    session.execute(WRITE, VALUES, level=LOCAL_ONE)
    session.execute(CONDITIONAL, VALUES, level=ConsistencyLevel.QUORUM)
    levels = [one.query.consistency_level for one in raw.sent]
    assert levels == [ConsistencyLevel.ALL, LOCAL_ONE, ConsistencyLevel.QUORUM]


@pytest.mark.parametrize("level", [ConsistencyLevel.SERIAL, ConsistencyLevel.LOCAL_SERIAL])
def test_a_serial_read_has_the_configured_serial_level_and_the_conditional_writes_way(
    session: PreparingSession, raw: FakeRaw, level: int
) -> None:
    session.execute(READ, VALUES, level=level)
    [sent] = raw.sent
    assert (sent.query.consistency_level, sent.execution_profile) == (ConsistencyLevel.SERIAL, "conditional")


def test_a_statement_is_prepared_once_for_any_values_in_the_keyspace_of_the_connection(
    session: PreparingSession, raw: FakeRaw
) -> None:
    for number in range(4):
        session.execute(READ, [number])
    session.execute(READ, {"id": 4})
    assert raw.prepared == ["SELECT a FROM ks.t WHERE id = ?"]
    assert [one.query.values for one in raw.sent] == [[0], [1], [2], [3], {"id": 4}]


def test_a_page_has_as_many_rows_as_the_call_asks_for(session: PreparingSession, raw: FakeRaw) -> None:
    session.execute(READ, VALUES, fetch_size=25)
    assert raw.sent[0].query.fetch_size == 25


def test_the_number_of_prepared_statements_is_bounded(
    session: PreparingSession, raw: FakeRaw, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sessions, "MAX_PREPARED", 3)
    for table in "abcd":
        session.execute(Statement(f"SELECT a FROM ks.{table}"))
    assert [cql[-1] for cql in session.prepared] == ["b", "c", "d"]
    session.execute(Statement("SELECT a FROM ks.a"))
    assert raw.prepared.count("SELECT a FROM ks.a") == 2


def test_preparing_in_advance_sends_nothing(session: PreparingSession, raw: FakeRaw) -> None:
    session.prepare_all([READ, CONDITIONAL, READ])
    session.prepare_all([READ, CONDITIONAL])
    assert (len(raw.prepared), raw.sent, list(session.prepared_late)) == (2, [], [])


def test_a_statement_that_was_first_prepared_when_it_was_sent_is_named(session: PreparingSession) -> None:
    session.prepare_all([READ])
    session.execute(READ, VALUES)
    session.execute(WRITE, VALUES)
    session.execute(WRITE, VALUES)
    assert list(session.prepared_late) == [WRITE.cql]


def test_preparing_a_statement_late_is_only_a_detail_of_the_log(session: PreparingSession, monkeypatch) -> None:
    """A backup prepares hundreds of statements that way."""
    logger = structlog.testing.CapturingLogger()
    monkeypatch.setattr(sessions, "log", logger)
    session.execute(WRITE, VALUES)
    assert [call.method_name for call in logger.calls if call.args == ("statement_prepared_late",)] == ["debug"]


def test_pages_are_fetched_one_by_one_each_with_the_time_that_is_left(
    session: PreparingSession, raw: FakeRaw, clock: list[float]
) -> None:
    raw.answers = [answer({"a": 1}, {"a": 2}, paging_state=b"2"), answer(paging_state=b"3"), answer({"a": 3})]
    with deadline(10), counted() as stats:
        rows = session.execute(READ, VALUES)
        assert len(raw.sent) == 1
        clock[0] += 9
        assert [row["a"] for row in rows] == [1, 2, 3]
    assert [one.paging_state for one in raw.sent] == [None, b"2", b"3"]
    assert [one.timeout for one in raw.sent] == [2, 1, 1]
    assert (stats.statements, stats.attempts) == (3, 1), "each page is asked for once"


def test_a_page_that_fails_is_translated_like_the_first(session: PreparingSession, raw: FakeRaw) -> None:
    raw.answers = [answer({"a": 1}, paging_state=b"2"), OperationTimedOut()]
    rows = session.execute(READ, VALUES)
    with pytest.raises(DatabaseUnavailable):
        list(rows)


LAG = ReadFailure("broken", consistency=6, error_code_map={"127.0.0.1": 0})


@pytest.fixture
def pauses(monkeypatch: pytest.MonkeyPatch, clock: list[float]) -> list[float]:
    taken: list[float] = []

    def sleep(seconds: float) -> None:
        taken.append(seconds)
        clock[0] += seconds

    monkeypatch.setattr(time, "sleep", sleep)
    return taken


def test_a_read_waits_for_replicas_that_have_yet_to_learn_of_a_schema_change(
    session: PreparingSession, raw: FakeRaw, pauses: list[float]
) -> None:
    raw.answers = [LAG, LAG, answer({"a": 1})]
    with counted() as stats:
        assert list(session.execute(READ, VALUES)) == [{"a": 1}]
    assert (len(pauses), stats.statements) == (2, 3)


def test_a_read_does_not_wait_for_ever_nor_beyond_its_deadline(
    session: PreparingSession, raw: FakeRaw, clock: list[float], pauses: list[float]
) -> None:
    raw.answers = [LAG] * 1000
    with pytest.raises(DatabaseUnavailable):
        session.execute(READ, VALUES)
    assert 5 <= sum(pauses) < 5.2
    del pauses[:]
    with deadline(1), pytest.raises(DatabaseUnavailable):
        session.execute(READ, VALUES)
    assert sum(pauses) <= 1.05
    assert clock[0] < 107


UNREADABLE = WriteFailure("broken", consistency=6, write_type=WriteType.SIMPLE, error_code_map={"127.0.0.1": 0})


def test_a_plain_write_that_replicas_could_not_read_is_sent_again(
    session: PreparingSession, raw: FakeRaw, pauses: list[float]
) -> None:
    raw.answers = [UNREADABLE, answer()]
    session.execute(WRITE, VALUES)
    assert len(pauses) == 1
    raw.answers = [UNREADABLE] * 1000
    with deadline(1), pytest.raises(OutcomeUnknown):  # also if no time is left for the last attempt
        session.execute(WRITE, VALUES)


def test_a_conditional_write_is_not_repeated_for_a_schema_change(
    session: PreparingSession, raw: FakeRaw, pauses: list[float]
) -> None:
    raw.answers = [LAG]
    with pytest.raises(OutcomeUnknown):
        session.execute(CONDITIONAL, VALUES)
    assert pauses == []


def test_a_failed_statement_is_counted(session: PreparingSession, raw: FakeRaw) -> None:
    raw.answers = [OperationTimedOut()]
    with counted() as stats, pytest.raises(OutcomeUnknown):
        session.execute(CONDITIONAL, VALUES)
    assert stats.statements == 1


def test_the_drivers_error_is_the_cause_of_the_stores(session: PreparingSession, raw: FakeRaw) -> None:
    raw.answers = [InvalidRequest("unconfigured table t")]
    with pytest.raises(SchemaBehind) as raised:
        session.execute(READ, VALUES)
    assert isinstance(raised.value.__cause__, InvalidRequest)
    raw.answers = [InvalidRequest("a mistake")]
    with pytest.raises(InvalidRequest, match="a mistake"):
        session.execute(READ, VALUES)


def timed_out(*asked: Any, failed: dict[Any, Exception] | None = None) -> OperationTimedOut:
    error = OperationTimedOut()
    error.asked, error.failed = list(asked), failed or {}
    error.by = next(reversed(error.failed), None)  # the driver names who answered last, were it by an error
    return error


def unanswered(meanwhile: Callable[[], None]) -> Any:
    """Stand for an answer that never comes; `meanwhile` happens while it is waited for."""

    def wait(slice_s: float) -> bool:
        assert slice_s == SHORTAGE_TIMEOUT_S, "waited on although copies are gone"
        assert not waited, "waited again although copies are gone"
        waited.append(slice_s)
        meanwhile()
        return False

    waited: list[float] = []
    never = answer()
    never.wait = wait
    return never


def overtaken(answer_of: Any, *asked: Any, by: Any) -> Any:
    answer_of.asked, answer_of.by = list(asked), by
    return answer_of


def test_every_node_that_left_a_statement_unanswered_is_suspected(
    session: PreparingSession, raw: FakeRaw, prober: FakeProber
) -> None:
    raw.answers = [timed_out(A, B, C, failed={B: OSError()})]
    with pytest.raises(DatabaseUnavailable):
        session.execute(READ, VALUES)
    assert prober.suspected == [A, C], "B has answered, by an error"


def test_a_node_that_was_overtaken_is_suspected_and_one_that_was_only_just_asked_is_not(
    session: PreparingSession, raw: FakeRaw, prober: FakeProber
) -> None:
    raw.answers = [overtaken(answer(), A, B, C, by=B), overtaken(answer(), A, B, by=A)]
    session.execute(READ, VALUES)
    session.execute(READ, VALUES)
    assert prober.suspected == [A]


def test_preparing_goes_on_through_another_node_when_one_is_frozen(
    session: PreparingSession, raw: FakeRaw, prober: FakeProber
) -> None:
    raw.prepare_errors = [OperationTimedOut(last_host=B)]
    session.execute(READ, VALUES)
    assert prober.suspected == [B]
    assert len(raw.prepared) == 2


def test_preparing_goes_on_through_a_third_node_when_two_are_frozen(session, raw, prober):
    raw.prepare_errors = [OperationTimedOut(last_host=A), OperationTimedOut(last_host=B)]
    session.execute(READ, VALUES)
    assert prober.suspected == [A, B]


def test_a_conditional_write_goes_to_a_second_node_only_where_its_refusal_is_settled(
    session: PreparingSession, raw: FakeRaw
) -> None:
    session.execute(CONDITIONAL, VALUES)
    session.execute_batch([(WRITE, VALUES), (CONDITIONAL, VALUES)])
    with statements(resends=Resends()):
        session.execute(CONDITIONAL, VALUES)
        session.execute_batch([(WRITE, VALUES), (CONDITIONAL, VALUES)])
    assert [one.query.is_idempotent for one in raw.sent] == [False, False, True, True]


def test_a_refusal_of_one_of_several_copies_says_nothing_about_the_others(
    session: PreparingSession, raw: FakeRaw
) -> None:
    refused, applied = {"[applied]": False}, {"[applied]": True}
    raw.answers = [answer(refused), overtaken(answer(applied), A, B, by=B), overtaken(answer(refused), A, B, by=B)]
    with statements(resends=Resends()):
        assert not session.execute(CONDITIONAL, VALUES).was_applied
        assert session.execute(CONDITIONAL, VALUES).was_applied
        with pytest.raises(CopyRefused):
            session.execute(CONDITIONAL, VALUES)


def test_with_too_few_copies_an_answer_is_waited_for_briefly_and_the_numbers_are_told(
    session: PreparingSession, raw: FakeRaw, replicas: FakeReplicas
) -> None:
    replicas.shortage = Shortage(required=2, alive=1)
    raw.answers = [OperationTimedOut(), OperationTimedOut()]
    numbers = {"replicas_required": 2, "replicas_alive": 1}
    with pytest.raises(DatabaseUnavailable) as unavailable:
        session.execute(READ, VALUES)
    with pytest.raises(OutcomeUnknown) as unknown:
        session.execute(CONDITIONAL, VALUES)
    assert (unavailable.value.details, unknown.value.details) == (numbers, numbers)
    assert [one.timeout for one in raw.sent] == [SHORTAGE_TIMEOUT_S, SHORTAGE_TIMEOUT_S]


def test_when_many_have_asked_for_too_few_copies_in_vain_few_others_do_until_one_is_answered(
    clock: list[float], session: PreparingSession, raw: FakeRaw, replicas: FakeReplicas
) -> None:
    replicas.shortage = Shortage(required=2, alive=1)

    def write(times: int) -> int:
        """Return how many of so many writes were sent."""
        before = len(raw.sent)
        for _ in range(times):
            with pytest.raises((OutcomeUnknown, DatabaseUnavailable)) as refused:
                session.execute(WRITE, VALUES)
            assert refused.value.details == {"replicas_required": 2, "replicas_alive": 1}
        return len(raw.sent) - before

    raw.answers = [OperationTimedOut()] * 100
    assert write(50) == MAX_FAILURES
    assert write(50) == 0
    clock[0] += TRIAL_INTERVAL_S
    assert write(50) == 1
    clock[0] += TRIAL_INTERVAL_S
    raw.answers = [answer()]
    session.execute(WRITE, VALUES)
    raw.answers = [OperationTimedOut()] * 100
    assert write(50) == MAX_FAILURES
    clock[0] += RESET_AFTER_S + 1
    assert write(50) == MAX_FAILURES


def test_what_may_be_on_rows_that_lack_no_copy_is_asked_all_the_same(
    clock: list[float], session: PreparingSession, raw: FakeRaw, replicas: FakeReplicas
) -> None:
    replicas.shortage = Shortage(required=2, alive=1, is_certain=False)
    raw.answers = [OperationTimedOut()] * 50
    for _ in range(50):
        clock[0] += 0.01
        with pytest.raises(DatabaseUnavailable):
            session.execute(READ, VALUES)
    assert len(raw.sent) == 50


def test_a_read_has_the_level_that_is_asked_for_around_it_unless_it_names_one(
    session: PreparingSession, raw: FakeRaw
) -> None:
    with statements(read_level=ConsistencyLevel.ALL):
        session.execute(READ, VALUES)
        session.execute(READ, VALUES, level=LOCAL_ONE)
        session.execute(READ, VALUES, level=ConsistencyLevel.LOCAL_SERIAL)
        session.execute(WRITE, VALUES)
    levels = [one.query.consistency_level for one in raw.sent]
    assert levels == [ConsistencyLevel.ALL, LOCAL_ONE, ConsistencyLevel.SERIAL, None]


def test_a_read_that_may_be_stale_is_answered_by_one_copy_when_no_quorum_answers_and_says_so(
    session: PreparingSession, raw: FakeRaw
) -> None:
    raw.answers = [OperationTimedOut(), answer({"a": 1}, paging_state=b"2"), answer({"a": 2})]
    with statements(**STALE_READS), counted() as stats:
        assert [row["a"] for row in session.execute(READ, VALUES)] == [1, 2]
    assert [one.query.consistency_level for one in raw.sent] == [LOCAL_ONE] * 3, "one statement, lowered once"
    assert (list(stats.levels), stats.may_miss) == (["LOCAL_ONE"], True)


def test_a_read_that_may_be_stale_asks_one_copy_at_once_when_too_few_can_be_reached(
    session: PreparingSession, raw: FakeRaw, replicas: FakeReplicas
) -> None:
    replicas.shortage = Shortage(required=2, alive=1)
    with statements(**STALE_READS):
        session.execute(READ, VALUES)
    assert [(one.query.consistency_level, one.timeout) for one in raw.sent] == [(LOCAL_ONE, 2.0)]


@pytest.mark.parametrize("statement", [WRITE, CONDITIONAL])
def test_who_waits_while_copies_go_away_waits_no_longer_and_is_told_the_numbers(
    session: PreparingSession, raw: FakeRaw, replicas: FakeReplicas, statement: Statement
) -> None:
    raw.answers = [unanswered(lambda: setattr(replicas, "shortage", Shortage(required=2, alive=1)))]
    with pytest.raises(OutcomeUnknown) as unknown:
        session.execute(statement, VALUES)
    assert unknown.value.details == {"replicas_required": 2, "replicas_alive": 1}


def test_a_read_under_way_while_copies_go_away_is_answered_by_one_copy(
    session: PreparingSession, raw: FakeRaw, replicas: FakeReplicas
) -> None:
    raw.answers = [unanswered(lambda: setattr(replicas, "shortage", Shortage(required=2, alive=1))), answer({"a": 1})]
    with statements(**STALE_READS), counted() as stats:
        rows = session.execute(READ, VALUES)
    assert (rows.one(), stats.may_miss) == ({"a": 1}, True)


def test_a_statement_that_has_waited_long_learns_soon_that_copies_went_away(
    session: PreparingSession, raw: FakeRaw, replicas: FakeReplicas
) -> None:
    def wait(slice_s: float) -> bool:
        waited.append(slice_s)
        if len(waited) == 3:
            replicas.shortage = Shortage(required=2, alive=1)
        return False

    waited: list[float] = []
    never = answer()
    never.wait = wait
    raw.answers = [never]
    with pytest.raises(OutcomeUnknown):
        session.execute(CONDITIONAL, VALUES)
    assert waited == [SHORTAGE_TIMEOUT_S, LOOK_AGAIN_S, LOOK_AGAIN_S]


def test_no_other_read_is_lowered(session: PreparingSession, raw: FakeRaw) -> None:
    raw.answers = [OperationTimedOut()] * 4
    with statements(read_level=LOCAL_QUORUM), pytest.raises(DatabaseUnavailable):
        session.execute(READ, VALUES)
    with pytest.raises(DatabaseUnavailable):
        session.execute(READ, VALUES)
    for level in (ConsistencyLevel.SERIAL, LOCAL_QUORUM):
        with statements(**STALE_READS), pytest.raises(DatabaseUnavailable):
            session.execute(READ, VALUES, level=level)
    assert len(raw.sent) == 4


def test_who_answered_at_which_level_and_after_how_many_attempts_is_counted(
    session: PreparingSession, raw: FakeRaw
) -> None:
    raw.answers = [overtaken(answer(), A, B, C, by=C), answer(), timed_out(A, B)]
    with counted() as stats:
        session.execute(READ, VALUES)
        session.execute(CONDITIONAL, VALUES)
        with pytest.raises(DatabaseUnavailable):
            session.execute(READ, VALUES)
    assert stats.responses == {("10.0.0.3", Kind.READ): 1, ("10.0.0.1", Kind.CONDITIONAL): 1}
    assert stats.coordinators == ["10.0.0.3", "10.0.0.1"]
    assert list(stats.levels) == ["LOCAL_QUORUM", "SERIAL"]
    assert (stats.attempts, stats.may_miss, stats.statements) == (3, False, 3)


def test_attempts_that_nobody_answered_count_too_and_add_up(session: PreparingSession, raw: FakeRaw) -> None:
    raw.answers = [timed_out(A, B, C)]
    with counted() as stats, statements(**STALE_READS):
        session.execute(READ, VALUES)
    assert (stats.attempts, stats.coordinators) == (3 + 1, ["10.0.0.1"])


def test_the_attempts_at_one_guarded_write_add_up(session: PreparingSession, raw: FakeRaw) -> None:
    raw.answers = [timed_out(A, B), answer()]
    with counted() as stats, statements(resends=Resends()):
        with pytest.raises(OutcomeUnknown):
            session.execute(CONDITIONAL, VALUES)
        session.execute(CONDITIONAL, VALUES)
    assert (stats.statements, stats.attempts) == (2, 3)


def test_a_write_that_could_not_even_be_prepared_has_not_happened(session: PreparingSession, raw: FakeRaw) -> None:
    raw.prepare_errors = [OperationTimedOut(), OperationTimedOut(), OperationTimedOut()]
    with pytest.raises(DatabaseUnavailable):
        session.execute(CONDITIONAL, VALUES)
    assert raw.sent == []


def test_a_batch_is_sent_as_its_prepared_statements(session: PreparingSession, raw: FakeRaw) -> None:
    session.execute_batch([(WRITE, ["a"]), (WRITE, ["b"])])
    session.execute_batch([(WRITE, ["a"]), (CONDITIONAL, ["b"])])
    assert raw.prepared == ["INSERT INTO ks.t (id) VALUES (?)", "INSERT INTO ks.t (id) VALUES (?) IF NOT EXISTS"]
    for sent in raw.sent:
        assert isinstance(sent.query, BatchStatement)
        assert sent.query.batch_type is BatchType.UNLOGGED
        assert [is_prepared for is_prepared, _, _ in sent.query._statements_and_parameters] == [True, True]
    assert [(sent.execution_profile, sent.query.is_idempotent) for sent in raw.sent] == [
        ("write", True),
        ("conditional", False),
    ]


def test_a_condition_that_failed_is_not_applied_however_many_rows_say_so() -> None:
    failed = [{"[applied]": False, "version": 3}, {"[applied]": False, "version": 4}]
    assert not Rows(failed, kind=Kind.CONDITIONAL).was_applied
    assert Rows([{"[applied]": True}], kind=Kind.CONDITIONAL).was_applied
    assert Rows(failed, kind=Kind.WRITE).was_applied, "a plain statement has no condition"


def test_a_statement_is_traced_only_for_those_who_collect_traces(session: PreparingSession, raw: FakeRaw) -> None:
    traced: list[TracedStatement] = []
    raw.answers = [answer(), answer(), timed_out(A, B)]
    session.execute(READ, VALUES)
    with statements(traced=traced):
        session.execute(READ, VALUES)
        with pytest.raises(DatabaseUnavailable):
            session.execute(READ, VALUES)
    assert [sent.trace for sent in raw.sent] == [False, True, True]
    assert [(one.asked, one.coordinator) for one in traced] == [
        ((A.address,), A.address),
        ((A.address, B.address), None),
    ]


def test_who_interrupts_a_statement_that_is_under_way_interrupts_it(session: PreparingSession, raw: FakeRaw) -> None:
    def interrupt(_: float) -> bool:
        raise KeyboardInterrupt

    raw.answers = [overtaken(answer(), A, by=None)]
    raw.answers[0].wait = interrupt
    with counted() as stats, pytest.raises(KeyboardInterrupt):
        session.execute(READ, VALUES)
    assert (stats.statements, stats.coordinators) == (1, [])


def test_each_statement_is_logged_for_debugging_with_its_text_and_who_answered_at_which_consistency(
    session: PreparingSession, raw: FakeRaw
) -> None:
    def keep(_: Any, __: str, event: Any) -> Any:
        logged.append(event)
        raise structlog.DropEvent

    logged: list[dict[str, Any]] = []
    structlog.configure(
        processors=[structlog.processors.add_log_level, keep],
        wrapper_class=structlog.make_filtering_bound_logger(logging.DEBUG),
    )
    session.prepare_all([READ])
    raw.answers = [answer({"a": 1}), timed_out(A)]
    session.execute(READ, VALUES)
    with pytest.raises(DatabaseUnavailable):
        session.execute(READ, VALUES)
    said = {
        "event": "statement",
        "level": "debug",
        "cql": READ.cql.replace("{keyspace}", session.keyspace),
        "consistency": "LOCAL_QUORUM",
    }
    assert [line.pop("duration_ms") >= 0 for line in logged] == [True, True]
    assert logged == [said | {"coordinator": A.address, "rows": 1}, said | {"coordinator": None, "rows": None}]
