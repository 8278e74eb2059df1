"""The failover benchmark: its load, figures, thresholds and tables."""

from __future__ import annotations

from types import SimpleNamespace
from typing import TYPE_CHECKING, Any

import psutil
import pytest
from cassandra import ConsistencyLevel
from cassandra.query import UNSET_VALUE

from benchmarks import failover, failover_faults, failover_reports, loads
from benchmarks.histories.clients import NoAnswerError, Reply
from benchmarks.histories.shoppers import Shop
from benchmarks.loads import ORDER, READ, Load, LoadClient, Sample, summarize
from benchmarks.plain import PlainSession
from benchmarks.server_processes import ChaosError
from store_manager.database.statements import Statement
from store_manager.errors import KeySpent
from tests.support.waiting import until

if TYPE_CHECKING:
    from collections.abc import Callable

OK = Reply(201, {})
UNKNOWN = Reply(503, {"code": "OUTCOME_UNKNOWN"})
SPENT = Reply(409, {"code": KeySpent.code})
REFUSED = Reply(503, {"code": "DATABASE_UNAVAILABLE"})


class FakeServer:
    """Stands for a store: gives these answers to orders, the last one for ever, and reads what is asked."""

    def __init__(self, *answers: Reply | NoAnswerError) -> None:
        self.answers = list(answers)
        self.keys: list[str] = []

    def send(self, method: str, _path: str, _body: Any, headers: dict[str, str]) -> Reply:
        if method == "GET":
            return Reply(200, {}, stale=True)
        self.keys.append(headers["Idempotency-Key"])
        answer = self.answers.pop(0) if len(self.answers) > 1 else self.answers[0]
        if isinstance(answer, NoAnswerError):
            raise answer
        return answer


def client_of(server: Any, monkeypatch: pytest.MonkeyPatch, reads_per_order: int = 0) -> LoadClient:
    monkeypatch.setattr(loads, "READS_PER_ORDER", reads_per_order)
    monkeypatch.setattr(loads, "RETRY_PAUSE_S", 0.0)
    return LoadClient(server, Shop(("p",), ("u",)), "seed")


@pytest.mark.parametrize("lost", [UNKNOWN, NoAnswerError("ReadTimeoutError", was_sent=True)])
def test_an_order_with_an_unknown_outcome_is_no_failure_and_is_settled_under_its_key(
    monkeypatch: pytest.MonkeyPatch, lost: Any
) -> None:
    server = FakeServer(lost, UNKNOWN, OK)
    client = client_of(server, monkeypatch)
    sample = client.send_next(0.0)
    assert (sample.kind, sample.unknown, sample.settled) == (ORDER, True, False)
    assert client.settle(sample).settled
    assert len(server.keys) == 3
    assert len(set(server.keys)) == 1


def test_an_unknown_order_that_recovery_gave_up_is_a_failure(monkeypatch: pytest.MonkeyPatch) -> None:
    client = client_of(FakeServer(UNKNOWN, SPENT), monkeypatch)
    sample = client.settle(client.send_next(0.0))
    assert (sample.code, sample.unknown, sample.settled) == (KeySpent.code, False, True)


def test_an_order_that_is_never_settled_stays_so(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(loads, "SETTLE_TIMEOUT_S", 0.01)
    client = client_of(FakeServer(UNKNOWN), monkeypatch)
    assert not client.settle(client.send_next(0.0)).settled


@pytest.mark.parametrize("refusal", [REFUSED, NoAnswerError("NOT_SENT", was_sent=False)])
def test_an_order_that_certainly_did_not_happen_is_a_failure(monkeypatch: pytest.MonkeyPatch, refusal: Any) -> None:
    sample = client_of(FakeServer(refusal), monkeypatch).send_next(0.0)
    assert (bool(sample.code), sample.unknown, sample.settled) == (True, False, True)


def test_a_load_sends_reads_and_orders_and_settles_all(monkeypatch: pytest.MonkeyPatch) -> None:
    server = FakeServer(UNKNOWN, OK)
    client = client_of(server, monkeypatch, reads_per_order=1)
    load = Load(client, rate=2000.0)
    load.start()
    until(lambda: len(server.keys) >= 25)
    load.stop()
    assert {sample.kind for sample in load.samples} == {READ, ORDER}
    assert all(sample.settled for sample in load.samples)
    assert all(sample.stale for sample in load.samples if sample.kind == READ)


def test_reads_and_orders_take_turns_so_that_the_load_is_constant(monkeypatch: pytest.MonkeyPatch) -> None:
    client = client_of(FakeServer(OK), monkeypatch, reads_per_order=4)
    assert [client.send_next().kind for _ in range(10)] == [READ, READ, READ, READ, ORDER] * 2


def test_figures_are_those_of_a_kind_and_a_phase() -> None:
    samples = [
        Sample(READ, 1.0, 0.010),
        Sample(READ, 2.0, 0.030, stale=True),
        Sample(READ, 3.0, 0.500, "DATABASE_UNAVAILABLE"),
        Sample(READ, 9.0, 7.0),
        Sample(ORDER, 2.0, 0.2, "OUTCOME_UNKNOWN", unknown=True, settled=False),
    ]
    before: Callable[[float], bool] = lambda due_s: due_s < 5  # noqa: E731 - as the benchmark gives it
    reads, orders = summarize(samples, READ, before), summarize(samples, ORDER, before)
    assert (reads.requests, reads.failures, reads.stale, reads.unknown) == (3, 1, 1, 0)
    assert (reads.p50_ms, reads.worst_ms) == (30.0, 500.0)
    assert (orders.requests, orders.failures, orders.unknown, orders.unsettled) == (1, 0, 1, 1)
    assert summarize(samples, ORDER, lambda _: False).worst_ms == 0


@pytest.mark.parametrize(
    ("wanted", "problem", "chosen"),
    [
        (["restart", "kill"], "root", ["kill", "restart"]),
        (["cut"], "root", ["cut"]),
        (["all"], None, [*failover_faults.FAULTS]),
        (["kill", "all"], "root", [fault for fault in failover_faults.FAULTS if fault != "cut"]),
    ],
)
def test_all_means_every_fault_except_a_cut_that_can_t_be_made(
    wanted: list[str], problem: str | None, chosen: list[str]
) -> None:
    assert failover_faults.choose(wanted, cut_problem=problem) == chosen


def row(**values: Any) -> dict[str, Any]:
    usual = {
        "side": "store",
        "fault": "kill",
        "kind": ORDER,
        "phase": "during",
        "recovery_s": None,
        "wrong": 0,
        "requests": 100,
        "failures": 0,
        "stale": 0,
        "unknown": 3,
        "unsettled": 0,
        "p50_ms": 10.0,
        "p99_ms": 100.0,
        "worst_ms": 900.0,
        "stolen": 0.0,
    }
    return usual | values


@pytest.mark.parametrize(
    ("values", "missed"),
    [
        ({}, 0),
        ({"failures": 1}, 1),
        ({"unsettled": 1}, 1),
        ({"worst_ms": 1001.0}, 1),
        ({"wrong": 1}, 1),
        ({"side": "plain", "failures": 9, "worst_ms": 9000.0}, 0),
        ({"fault": "two", "failures": 50, "recovery_s": 4.9}, 0),
        ({"fault": "two", "failures": 1, "recovery_s": 4.9, "kind": READ}, 1),
        ({"fault": "two", "worst_ms": 1001.0, "recovery_s": 4.9}, 1),
        ({"fault": "two", "recovery_s": 5.1}, 1),
        ({"fault": "two", "recovery_s": None}, 1),
    ],
)
def test_each_threshold_that_the_store_misses_is_reported(values: dict[str, Any], missed: int) -> None:
    assert len(failover_reports.find_misses([row(**values)], with_latencies=True)) == missed


def test_latencies_count_only_where_little_time_was_stolen() -> None:
    assert failover_reports.find_misses([row(worst_ms=5000.0)], with_latencies=False) == []
    assert failover_reports.find_misses([row(worst_ms=5000.0, stolen=0.06)], with_latencies=True) == []
    assert failover_reports.find_ignored_latencies([row(worst_ms=5000.0, stolen=0.06)]) == [
        "kill, orders during: 5000 ms, 6% stolen"
    ]
    assert failover_reports.find_ignored_latencies([row(worst_ms=5000.0, stolen=0.05), row(stolen=0.5)]) == []
    assert failover_reports.find_misses([row(failures=1)], with_latencies=False) != []


@pytest.mark.skipif(not hasattr(psutil.cpu_times(), "steal"), reason="this system does not count stolen time")
def test_stolen_time_is_not_counted_as_busy() -> None:
    before = psutil.cpu_times()
    after = before._replace(user=before.user + 3, idle=before.idle + 2, steal=before.steal + 5)
    assert failover.processor_use(before, after) == pytest.approx((0.6, 0.5))


@pytest.fixture
def machine(monkeypatch):
    """A machine that is as busy in each period as `busy` says; `running` has the loads that are not stopped."""
    machine = SimpleNamespace(busy=[], running=[])
    monkeypatch.setattr(failover, "_measure_busy", lambda: machine.busy.pop(0))
    monkeypatch.setattr(Load, "start", lambda load: machine.running.append(load))  # noqa: PLW0108 - bound as a method
    monkeypatch.setattr(Load, "stop", lambda load: machine.running.remove(load))  # noqa: PLW0108
    return machine


def test_a_load_that_is_right_for_one_period_only_is_corrected_before_the_fault(machine):
    machine.busy += [0.5, 0.625, 0.52, 0.48]
    load = failover.start_steady_load(None, 75.0)
    assert (load.rate, machine.running, machine.busy) == (60.0, [load], [])


def test_nothing_is_measured_on_a_machine_that_no_rate_keeps_half_busy(machine):
    machine.busy += [0.9] * failover.MAX_RATE_TRIALS
    with pytest.raises(ChaosError, match="end other programs"):
        failover.start_steady_load(None, 75.0)
    assert machine.running == []


def test_orders_have_recovered_since_the_first_one_after_which_all_succeeded() -> None:
    samples = [
        Sample(ORDER, 9.0, 0.1),
        Sample(ORDER, 11.0, 0.1, "DATABASE_UNAVAILABLE"),
        Sample(ORDER, 12.0, 0.1),
        Sample(ORDER, 12.5, 0.1, "OUTCOME_UNKNOWN", unknown=True),
        Sample(READ, 13.5, 0.1, "DATABASE_UNAVAILABLE"),
        Sample(ORDER, 14.0, 0.1),
        Sample(ORDER, 15.0, 0.1),
    ]
    assert failover.find_recovery_s(samples, returned_s=10.0) == 4.0
    assert failover.find_recovery_s(samples[:4], returned_s=10.0) is None
    assert failover.find_recovery_s(samples, returned_s=None) is None


def test_the_table_for_documents_has_all_runs_of_a_fault_in_one_row_and_the_worst_latencies_since_it_began() -> None:
    runs = [{"before": 5000.0, "during": worst_ms, "after": 10.0} for worst_ms in (800.0, 900.0)]
    rows = [row(phase=phase, worst_ms=worst_ms) for run in runs for phase, worst_ms in run.items()]
    *_, last = failover_reports.describe_as_markdown(rows).splitlines()
    assert last == "| a node killed | 600 | 0 | **18** | 0 / 0 | 100 / 900 |  |  |  |  |  |"


class FakeDriver:
    """Stands for the driver's session: prepares, and answers each statement with two pages."""

    def __init__(self) -> None:
        self.prepared: list[str] = []
        self.sent: list[Any] = []

    def prepare(self, cql: str) -> Any:
        self.prepared.append(cql)
        return SimpleNamespace(bind=lambda values: SimpleNamespace(values=values))

    def execute(self, query: Any, *, paging_state: bytes | None) -> Any:
        self.sent.append(query)
        return SimpleNamespace(current_rows=[{"[applied]": False}], paging_state=None if paging_state else b"2")


def test_the_plain_session_sends_the_store_s_statements_prepared_and_each_page_that_is_read() -> None:
    raw = FakeDriver()
    session = PlainSession(raw, "ks")
    read, write = (
        Statement("SELECT a FROM {keyspace}.t"),
        Statement("INSERT INTO {keyspace}.t (a) VALUES (?) IF NOT EXISTS"),
    )
    assert len(list(session.execute(read, level=ConsistencyLevel.ONE))) == 2
    assert not session.execute(write, [UNSET_VALUE]).was_applied
    assert not session.execute(write, [7]).was_applied
    assert raw.prepared == ["SELECT a FROM ks.t", "INSERT INTO ks.t (a) VALUES (?) IF NOT EXISTS"]
    assert [query.values for query in raw.sent] == [(), (), [UNSET_VALUE], [7]]
    assert [query.consistency_level for query in raw.sent] == [ConsistencyLevel.ONE, ConsistencyLevel.ONE, None, None]


def test_slow_seconds_are_those_whose_median_is_above_twice_the_one_before() -> None:
    latencies_ms = {9: (7, 7, 90), 10: (50, 50, 7), 11: (15, 15, 15), 12: (14, 7, 90), 13: (7, 7, 7)}
    samples = [Sample(READ, second + 0.5, ms / 1000) for second, some in latencies_ms.items() for ms in some]
    assert loads.find_slow_s([*samples, Sample(ORDER, 13.5, 1.0)], READ, since_s=10.0) == 2


def test_the_table_of_medians_says_how_long_requests_were_slow() -> None:
    rows = [
        {
            "run": "first",
            "side": side,
            "fault": "kill",
            "kind": kind,
            "phase": phase,
            "p50_ms": p50_ms,
            "slow_s": slow_s,
        }
        for side in failover_reports.SIDES
        for kind, slow_s in ((READ, 17), (ORDER, 0))
        for phase, p50_ms in zip(failover_reports.PHASES, (7, 50, 8), strict=True)
    ]
    assert failover_reports.describe_slowness(rows).splitlines()[2:] == ["| a node killed | 7 | 50 | 17 | 7 | 50 | 0 |"]
