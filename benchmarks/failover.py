"""Measures what clients notice while nodes fail, come back or join, under a constant load.

Reads and orders are sent by HTTP at the rate that keeps the machine about half busy (`benchmarks.loads`). A fault
begins only when the load has done so for 20 s. For each fault the results are requests, failures, unknown outcomes, and
latencies before, during and after it. The store can be compared with the same API on the driver's defaults
(`benchmarks.plain`), under the same faults and the same load.

    python -m benchmarks.failover --short                                   two faults, in two minutes
    python -m benchmarks.failover --faults kill restart freeze --json FILE  adds its rows to those of the file
    python -m benchmarks.failover --faults all                              every fault; the cut only if it can be made
    python -m benchmarks.failover --show FILE                               prints them (--markdown: for documents)

It exits with status 1 if the store misses a threshold:

- while a majority of the nodes is there, no request fails, and none stays unknown when it is sent again;
- after two nodes were dead, orders succeed within 5 s of the return of one;
- no answer takes longer than a second. This does not count with `--short`, nor while the host of a virtual machine gave
  more than 5 % of the processors' time to others (`stolen`);
- the final audit finds nothing wrong.

Latencies are measured from the time when a request was due, so a stall delays all that are due meanwhile. A freeze
lasts 60 s, a cut 30 s; the service reaches both sides of the cut.

A starting node has the lowest priority until the others need it (it is joining, or the next one is stopped) or it is
measured: in production it would have a machine of its own, while on two cores a starting Java runtime delays
everything. The fault `control` shows how much is left of that: a node of another cluster starts, under the same load as
in the join after it.
"""

from __future__ import annotations

import argparse
import json
import shutil
import sys
import time
from collections import Counter
from contextlib import ExitStack, contextmanager
from dataclasses import asdict, replace
from datetime import UTC, datetime
from itertools import pairwise, starmap
from pathlib import Path
from typing import TYPE_CHECKING, Any

import psutil
from rich.console import Console

from benchmarks import harness, loads
from benchmarks.failover_faults import ALL, FAULTS, HEAP_MB, NODES, Testbed, choose, kill, restore_priority
from benchmarks.failover_reports import (
    PHASES,
    PLAIN,
    SIDES,
    STORE,
    Row,
    add_rows,
    describe_as_markdown,
    describe_slowness,
    find_ignored_latencies,
    find_misses,
    read_rows,
    show,
)
from benchmarks.histories.clients import HttpServer
from benchmarks.server_processes import SERVE, ChaosError, ServerProcess, run_command
from store_manager.errors import StoreError
from store_manager.hosting.lab import network_partitions
from store_manager.hosting.node import scheduling

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from benchmarks.loads import Load, Sample

NETWORK = "127.0.7"
HOST, PORT = "127.0.0.1", 5071
RUN_DIRECTORY = harness.LAB / "failover-run"
PROGRAMS = {STORE: SERVE, PLAIN: ("from benchmarks.plain import main; main()",)}

WARM_UP_S, SHORT_WARM_UP_S = 20.0, 4.0
TARGET_BUSY, BUSY_TOLERANCE = 0.5, 0.05
"""How busy the load keeps the machine, as a part of its processors' time."""

FIRST_LOAD = 0.3
"""The part of the capacity that is tried first. At full capacity callers queue, share writes, and so cost less."""

PERIOD_S, STEADY_PERIODS = 10.0, 2
"""A period is as long as the interval of the store's recovery, so each contains the same background work."""

MAX_RATE_TRIALS = 12
"""How often the rate is corrected before a fault, if other virtual machines slow this one down or stop doing so."""

CALM_S, DOWN_S, FROZEN_S = 8.0, 15.0, 60.0
"""How long the load runs before and after each fault, and how long a killed and a frozen node stay away."""

SHORT_CALM_S, SHORT_DOWN_S, SHORT_FROZEN_S = 4.0, 8.0, 8.0

SHORT_LOAD, MAX_SHORT_RATE = 0.25, 20.0
"""A short run sends this part of the machine's capacity, up to so many requests a second."""

SHORT_SETTINGS: dict[str, Any] = {
    "http_threads": loads.MAX_CONCURRENT_REQUESTS,
    "cassandra_shortage_timeout_s": 5.0,
    "cassandra_read_timeout_s": 5.0,
    "cassandra_write_timeout_s": 5.0,
}
"""A short run checks failover, not speed: a pause of the machine must not count as overload or as a second fault.

The timeouts stay below `SHORT_FROZEN_S`, so a statement that waits only for the frozen node still times out.
"""

console = Console(highlight=False, soft_wrap=True, width=harness.TABLE_WIDTH)


@contextmanager
def set_up(side: str, rates: dict[str, float], *, short: bool) -> Iterator[Testbed]:
    """Start three empty nodes and a server with a shop, and end them afterwards."""
    RUN_DIRECTORY.mkdir(parents=True, exist_ok=True)
    with ExitStack() as stack:
        with console.status("Cassandra") as status:
            cluster = stack.enter_context(
                harness.new_cluster("failover", NODES, network=NETWORK, heap_mb=HEAP_MB, on_progress=status.update)
            )
        settings = replace(harness.create_keyspace(cluster), http_host=HOST, http_port=PORT, log_level="WARNING")
        if short:
            settings = replace(settings, **SHORT_SETTINGS)
        process = ServerProcess(1, settings, RUN_DIRECTORY, PROGRAMS[side])
        stack.callback(process.kill)
        process.start()
        server = HttpServer(HOST, PORT, timeout_s=loads.CLIENT_TIMEOUT_S, connections=loads.MAX_CONCURRENT_REQUESTS)
        client = loads.LoadClient(server, loads.create_plentiful_shop(server), side)
        capacity = loads.measure_capacity(client, SHORT_WARM_UP_S if short else WARM_UP_S)  # also a warm-up
        if short and not rates:
            rates.update(dict.fromkeys(FAULTS, min(max(SHORT_LOAD * capacity, 1.0), MAX_SHORT_RATE)))
        durations_s = (SHORT_CALM_S, SHORT_DOWN_S, SHORT_FROZEN_S) if short else (CALM_S, DOWN_S, FROZEN_S)
        yield Testbed(cluster, client, settings, rates, *durations_s, first_rate=FIRST_LOAD * capacity)


def start_steady_load(client: loads.LoadClient, rate: float) -> Load:
    """Return a running load that has kept the machine about half busy for `STEADY_PERIODS` periods in a row.

    It tries `rate` first, and corrects it after each period that misses. Raises ChaosError if no rate is steady.
    """
    for _ in range(MAX_RATE_TRIALS):
        with ExitStack() as trial:
            load = loads.Load(client, rate)
            load.start()
            trial.callback(load.stop)
            periods = (_measure_busy() for _ in range(STEADY_PERIODS))
            busy = next((busy for busy in periods if abs(busy - TARGET_BUSY) > BUSY_TOLERANCE), None)
            if busy is None:
                trial.pop_all()
                return load
        rate *= TARGET_BUSY / busy
    raise ChaosError(
        f"None of {MAX_RATE_TRIALS} rates kept the machine half busy: end other programs, or choose one with --rate"
    )


def _measure_busy() -> float:
    before = psutil.cpu_times()
    time.sleep(PERIOD_S)
    return processor_use(before, psutil.cpu_times())[0]


def measure(testbed: Testbed, load: Load, side: str, fault: str) -> list[Row]:
    """Inject one fault under a running load, and stop the load; return a row for each kind of request and phase."""
    testbed.returned_s = None
    clocks = [psutil.cpu_times()]
    try:
        time.sleep(testbed.calm_s)
        started_s = time.monotonic()
        clocks.append(psutil.cpu_times())
        FAULTS[fault](testbed)
        ended_s = time.monotonic()
        clocks.append(psutil.cpu_times())
        time.sleep(testbed.calm_s)
        clocks.append(psutil.cpu_times())
    finally:
        load.stop()
    _print_errors(load, started_s)
    phases: dict[str, Callable[[float], bool]] = {
        "before": lambda due_s: due_s < started_s,
        "during": lambda due_s: started_s <= due_s < ended_s,
        "after": lambda due_s: due_s >= ended_s,
    }
    use = dict(zip(PHASES, starmap(processor_use, pairwise(clocks)), strict=True))
    recovery_s = find_recovery_s(load.samples, testbed.returned_s)
    slow_s = {kind: loads.find_slow_s(load.samples, kind, started_s) for kind in (loads.READ, loads.ORDER)}
    return [
        {
            "side": side,
            "fault": fault,
            "kind": kind,
            "phase": phase,
            "rate": round(load.rate, 1),
            "busy": round(use[phase][0], 2),
            "stolen": round(use[phase][1], 2),
            "fault_s": round(ended_s - started_s, 1),
            "recovery_s": recovery_s,
            "slow_s": slow_s[kind],
            **asdict(loads.summarize(load.samples, kind, phases[phase])),
        }
        for kind in (loads.READ, loads.ORDER)
        for phase in PHASES
    ]


def processor_use(before: Any, after: Any) -> tuple[float, float]:
    """Return the busy and the stolen part of the processors' time between two readings of `psutil.cpu_times`.

    Stolen is what the host of this virtual machine gave to others while this one had work to do; busy is a part of the
    rest.
    """
    idle = float(after.idle + after.iowait - before.idle - before.iowait)
    stolen = float(getattr(after, "steal", 0.0) - getattr(before, "steal", 0.0))
    total = float(sum(after) - sum(before))
    return 1 - idle / (total - stolen), stolen / total


def _print_errors(load: Load, fault_started_s: float) -> None:
    codes = Counter((one.kind, one.code) for one in load.samples if one.code)
    slowest = max(load.samples, key=lambda one: one.latency_s)
    console.print(
        f"    longest: {slowest.kind} due {slowest.due_s - fault_started_s:.2f} s after the fault began; errors:",
        ", ".join(f"{number} {kind} {code}" for (kind, code), number in codes.most_common()) or "none",
        markup=False,
    )


def find_recovery_s(samples: list[Sample], returned_s: float | None) -> float | None:
    """Return the seconds from a node's return to the first order after which all succeeded; None if there is none."""
    if returned_s is None:
        return None
    orders = sorted((one for one in samples if one.kind == loads.ORDER), key=lambda one: one.due_s)
    failed = [one.due_s for one in orders if one.code]
    since = [one.due_s for one in orders if one.due_s > max([*failed, returned_s])]
    return round(since[0] - returned_s, 1) if since else None


def run(side: str, faults: list[str], rates: dict[str, float], *, short: bool) -> list[Row]:
    """Measure these faults for one side on a new cluster, then audit the store.

    Missing `rates` are found and added, so that the next side gets the same load.
    """
    rows: list[Row] = []
    started = datetime.now(UTC).isoformat(timespec="seconds")
    with set_up(side, rates, short=short) as testbed:
        for fault in faults:
            _prepare(testbed, fault)
            load = _start_load(testbed, fault)
            console.print(f"{side}, {fault}: {load.rate:.0f} requests a second")
            rows += measure(testbed, load, side, fault)
        wrong = int(json.loads(run_command(testbed.settings, "audit", "--json"))["wrong"])
        console.print(f"  audit: {wrong} wrong")
    return [{"run": started, **row, "wrong": wrong} for row in rows]


def _prepare(testbed: Testbed, fault: str) -> None:
    """Bring all nodes up at normal priority, and do what the fault needs beforehand."""
    for node in testbed.cluster.nodes:
        if testbed.cluster.process(node) is None:
            testbed.cluster.start(node.number)
        else:
            restore_priority(testbed, node.number)
    if fault == "join":
        _repair_paxos(testbed)
    time.sleep(testbed.calm_s)  # what the last fault has left to do would make the machine seem slow


def _start_load(testbed: Testbed, fault: str) -> Load:
    """Start the load of a fault. Where its rate has to be found, the load that proves steady goes on into the fault."""
    if fault not in testbed.rates:
        load = start_steady_load(testbed.client, testbed.first_rate)
        testbed.rates[fault] = testbed.first_rate = load.rate
        if fault != "restart":
            return load
        load.stop()
    if fault == "restart":
        kill(testbed)
        time.sleep(testbed.calm_s)
    load = loads.Load(testbed.client, testbed.rates[fault])
    load.start()
    return load


def _repair_paxos(testbed: Testbed) -> None:
    """Do the hourly maintenance of a cluster, without which a joining node would have to do more of it."""
    hosts = tuple(testbed.cluster.management_hosts)
    run_command(replace(testbed.settings, cassandra_jmx_hosts=hosts), "cluster", "repair", "--paxos")


def parse_arguments() -> argparse.Namespace:
    """Return the options of the command line."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--faults", nargs="+", choices=[*FAULTS, ALL], default=["kill", "restart", "freeze"])
    parser.add_argument("--sides", nargs="+", choices=SIDES, default=[STORE])
    parser.add_argument("--rate", type=float, help="requests a second; by default, what keeps the machine half busy")
    parser.add_argument("--short", action="store_true", help="a freeze and a kill; latencies have no threshold")
    parser.add_argument("--json", type=Path, help="a file to which the rows are added")
    parser.add_argument("--show", type=Path, help="print the rows of this file, and measure nothing")
    parser.add_argument("--markdown", type=Path, help="print the rows of this file as a table for documents")
    return parser.parse_args()


def main() -> None:
    """Measure, and print the results; exit with status 1 if the store misses a threshold."""
    options = parse_arguments()
    if options.show:
        show(read_rows(options.show), console)
        return
    if options.markdown:
        stored = read_rows(options.markdown)
        print(describe_as_markdown(stored), describe_slowness(stored), sep="\n\n")  # noqa: T201 - to be redirected
        return
    cut_problem = network_partitions.missing_requirement()
    faults = ["freeze", "kill"] if options.short else choose(options.faults, cut_problem=cut_problem)
    console.print(harness.format_run())
    if ALL in options.faults and cut_problem:
        console.print(f"Without a cut: {cut_problem}", markup=False)
    if not scheduling.can_raise_priority():
        console.print("Without CAP_SYS_NICE, which root has: starting nodes have the same priority as the others")
    shutil.rmtree(RUN_DIRECTORY, ignore_errors=True)
    rows: list[Row] = []
    rates = dict.fromkeys(FAULTS, options.rate) if options.rate else {}
    try:
        for side in options.sides:
            rows += (new := run(side, faults, rates, short=options.short))
            if options.json:
                add_rows(options.json, new)
    except StoreError as error:
        console.print(f"[red]{error.message}")
        sys.exit(1)
    show(rows, console)
    print(describe_as_markdown(rows), describe_slowness(rows), sep="\n\n")  # noqa: T201 - for documents
    misses = find_misses(rows, with_latencies=not options.short)
    for sentence in misses:
        console.print(f"[red]{sentence}", markup=True)
    for phrase in () if options.short else find_ignored_latencies(rows):
        console.print(f"Ignored: {phrase}", markup=False)
    sys.exit(bool(misses))


if __name__ == "__main__":
    main()
