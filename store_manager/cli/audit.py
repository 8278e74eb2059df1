"""`store-manager audit`: options and output. `store_manager.maintenance.audit.runs` does the work."""

from __future__ import annotations

import json
import time
from collections import Counter
from contextlib import closing
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

import click
from rich.console import Console
from rich.table import Table

from store_manager import logs
from store_manager.cli import checking
from store_manager.database import connections, patience
from store_manager.maintenance.audit import runs as audits
from store_manager.maintenance.audit.findings import Finding, GracePeriod, Severity
from store_manager.maintenance.audit.verdicts import Verdict
from store_manager.maintenance.backups import marks
from store_manager.maintenance.backups.saving import with_long_timeouts
from store_manager.schema import fences, former_links
from store_manager.services.shop import regions
from store_manager.services.system import sites, upgrades
from store_manager.settings import load
from store_manager.utils import progress
from store_manager.utils.tables import print_table

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from store_manager.settings import Settings

MAX_SHOWN = 1_000
"""How many findings are printed; all are counted."""

REPAIRED = "repaired"

out = Console(highlight=False)


@dataclass
class _AuditSummary:
    """The findings of an audit, and how many things of each kind it has checked."""

    shown: list[Finding] = field(default_factory=list)
    looked_at: Counter[str] = field(default_factory=Counter)
    counts: Counter[str] = field(default_factory=Counter)
    unfinished_upgrades: list[str] = field(default_factory=list)
    started_s: float = field(default_factory=time.monotonic)

    def add(self, finding: Finding) -> None:
        self.counts[_state(finding)] += 1
        if len(self.shown) < MAX_SHOWN:
            self.shown.append(finding)

    @property
    def wrong(self) -> int:
        return self.counts[Severity.WRONG]

    @property
    def duration_s(self) -> float:
        return round(time.monotonic() - self.started_s, 3)

    def to_json(self, keyspace: str) -> dict[str, Any]:
        return {
            "keyspace": keyspace,
            "duration_s": self.duration_s,
            "looked_at": dict(self.looked_at),
            "wrong": self.wrong,
            "in_flight": self.counts[Severity.IN_FLIGHT],
            "repaired": self.counts[REPAIRED],
            "unfinished_upgrades": self.unfinished_upgrades,
            "findings": [
                {
                    "code": one.code,
                    "severity": one.severity,
                    "what": one.what,
                    "where": one.where,
                    "repairable": one.repairable,
                    "repaired": one.repaired,
                }
                for one in self.shown
            ],
        }


def _state(finding: Finding) -> str:
    return REPAIRED if finding.repaired else finding.severity.value


@click.command()
@click.option("--repair", is_flag=True, help="Repair each finding that has only one correct fix, as recovery would.")
@click.option(
    "--finish-upgrade",
    is_flag=True,
    help="Once all servers run this version: repair, shut older servers out, and allow the new features.",
)
@click.option("--accept", is_flag=True, help="In a shop of `setup`: raise no more alarms for what is wrong now.")
@click.option("--json", "as_json", is_flag=True, help="Print the result as one JSON object.")
def audit(*, repair: bool, finish_upgrade: bool, accept: bool, as_json: bool) -> None:
    """Check every invariant of a running store; exit with 1 if anything is wrong and was not repaired.

    A row that changed within the last ORDER_PENDING_LIMIT_S may belong to a running request, so a difference counts as
    in flight, not as wrong. So does an order that a crash interrupted, until recovery is due to have finished it.

    Exit status 3 means that it could not be checked, for example because the database does not respond.
    """
    logs.configure("WARNING", "console")
    with checking():
        settings = with_long_timeouts(load())
    with (
        checking(),
        progress.showing_rows("preparing the audit") as report,
        closing(connections.connect(settings)) as database,
        patience.waiting(database.session, progress.console.print),
    ):
        summary = _AuditSummary()
        if accept and not settings.store_address:
            raise click.UsageError("--accept ends an alarm, and only a shop of `setup` has alarms.")
        _require_auditable(settings, writes=repair or finish_upgrade)
        database.prepare()
        regions.remember_timezone(settings)
        verdict = Verdict(settings)
        for event in _run_checks(settings, report, repair=repair or finish_upgrade):
            if isinstance(event, Finding):
                summary.add(event)
                verdict.add(event)
            else:
                summary.looked_at[event.check] = event.looked_at
        report("finishing the audit", 0)
        if finish_upgrade and verdict.may_finish_upgrade:
            if upgrades.is_finished():  # an earlier run may have died after it had opened the gate
                former_links.convert()
            fences.finish_upgrade(database, settings)
        summary.unfinished_upgrades = [] if upgrades.is_finished() else [upgrades.RELEASE]
        advice = verdict.conclude(accept=accept)
        marks.mark_kept(settings)
    if as_json:
        click.echo(json.dumps(summary.to_json(settings.cassandra_keyspace), indent=2))
    else:
        _print(summary, settings.cassandra_keyspace)
        if finish_upgrade and not summary.unfinished_upgrades:
            out.print("The upgrade is finished. Servers of older versions can't serve this store any more.")
    if advice:
        click.echo(advice, err=True)
    if summary.wrong and not accept:
        raise SystemExit(1)


def _require_auditable(settings: Settings, *, writes: bool) -> None:
    upgrades.require_servable()
    if writes:
        sites.require_active(settings)


def _run_checks(
    settings: Settings, report: Callable[[str, int], None], *, repair: bool
) -> Iterator[Finding | audits.AuditProgress]:
    """Yield the events of an audit, and report how far it is."""
    checks = audits.plan(GracePeriod.of(settings))
    for number, check in enumerate(checks, 1):
        step = f"check {number} of {len(checks)}, {check.name}"
        report(step, 0)
        for event in audits.run([check], repair=repair):
            if isinstance(event, audits.AuditProgress):
                report(f"{step} ({event.reached:.0%})", event.looked_at)
            yield event


def _print(summary: _AuditSummary, keyspace: str) -> None:
    if summary.shown:
        table = Table("", "code", "where and what", box=None, pad_edge=False)
        for one in summary.shown:
            state = _state(one) + ("" if one.repaired or one.repairable else ", not repairable")
            table.add_row(state, one.code, f"{one.where}\n{one.what}")
        print_table(table)
    hidden = sum(summary.counts.values()) - len(summary.shown)
    if hidden:
        out.print(f"... and {hidden:,} more")
    if summary.unfinished_upgrades:
        out.print(fences.REMINDER, soft_wrap=True)
    looked_at = ", ".join(f"{name}: {number:,}" for name, number in summary.looked_at.items() if number)
    out.print(f"Keyspace {keyspace}: checked in {summary.duration_s} s ({looked_at or 'it is empty'})")
    repaired, in_flight = summary.counts[REPAIRED], summary.counts[Severity.IN_FLIGHT]
    out.print(f"{summary.wrong:,} wrong, {repaired:,} repaired, {in_flight:,} in flight")
