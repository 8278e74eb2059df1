"""Moves the roster on, step by step, and then maintains the cluster. Only the machine that `leads` acts.

Each step can be repeated, and the next one is recorded on the disk before it begins. So any crash resumes.
"""

from __future__ import annotations

import math
import time
from contextlib import closing
from dataclasses import replace
from typing import TYPE_CHECKING, Any

import click

from store_manager.hosting.high_availability import leader_tasks
from store_manager.hosting.high_availability.cluster_view import MAX_SKEW_S
from store_manager.hosting.high_availability.heartbeat import ALONE_S, SILENCE_S, Heartbeat
from store_manager.hosting.node.lifecycle import JOIN_TIMEOUT_S
from store_manager.hosting.node.nodes import DATA_CENTER
from store_manager.hosting.system import background_tasks
from store_manager.maintenance.cluster.repair_schedule import FULL_INTERVAL
from store_manager.schema.replications import write_replication
from store_manager.services.system import alarms
from store_manager.services.system.machine_states import (
    FACTOR_2,
    FACTOR_3,
    FULL_COUNT,
    JOINING,
    READY,
    STREAMING,
    SURVIVORS,
    WAITING,
)
from store_manager.settings import load

if TYPE_CHECKING:
    from collections.abc import Callable

    from store_manager.hosting.high_availability.cluster_view import View
    from store_manager.hosting.high_availability.rosters import Roster
    from store_manager.hosting.node.networked_node import Ring

POLL_S = 0.5
FORMER_STATEMENTS_S = 10.0
"""After a change of the factor, the statements that were planned with the former one end within this time."""

FENCE_S = ALONE_S + 10
"""A replaced machine has stopped its node this long after it can last have heard that it is a member."""

LONG_ABSENCE_S = 600.0
"""A machine that was away for longer is repaired when it returns. It takes less to switch all off, one by one."""

MAINTAIN_EVERY_S = 1200.0
FIRST_PAUSE_S, MAX_DOUBLINGS, MAX_FAILURES = 15.0, 7, 3


class _Disturbed(Exception):
    """A step can't be finished now."""


class Leader:
    """`lead` does what the present step asks for. It returns at once if there is nothing to do."""

    def __init__(self, heartbeat: Heartbeat) -> None:
        self._heartbeat, self._roster = heartbeat, heartbeat.membership.roster
        self._failures, self._retry_s, self._maintain_s, self._pair_s, self._calm_s = 0, 0.0, 0.0, 0.0, 0.0
        self._maintained: object = None
        self._absent_s: dict[str, float] = {}

    def lead(self) -> None:
        """Take the next step. After a fault, it pauses longer each time, because each attempt disturbs the shop."""
        view = self._heartbeat.view()
        self._roster, self._calm_s = view.roster, time.monotonic()
        if not view.leads:
            self._absent_s.clear()
            alarms.end(self._heartbeat.settings, "COPYING_FAILED")
            return
        try:
            self._take_step(view)
        except _Disturbed as error:
            if not view.roster.is_shared and view.roster.step != WAITING:
                self._heartbeat.go_back()
            if time.monotonic() < self._retry_s:
                return
            self._retry_s = time.monotonic() + FIRST_PAUSE_S * 2 ** min(self._failures, MAX_DOUBLINGS)
            self._failures += 1
            click.echo(f"The copying between the machines was interrupted, and is tried again: {error}", err=True)
            if self._failures >= MAX_FAILURES:
                alarms.begin(self._heartbeat.settings, "COPYING_FAILED", str(error))
        finally:
            self._heartbeat.repaired = 0

    def _take_step(self, view: View) -> None:
        step = view.roster.step
        if step == WAITING:
            self._stand_alone()
        elif view.roster.is_shared:
            self._replicate(FULL_COUNT)
            if self._note_absences(view):
                return
        if time.monotonic() >= self._retry_s:
            steps = {WAITING: self._begin, JOINING: self._await_nodes, FACTOR_2: self._copy_twice}
            steps |= {SURVIVORS: self._repair_survivors, STREAMING: self._await_newcomer}
            (steps | {FACTOR_3: self._copy_thrice, READY: self._maintain})[step](view)

    def _stand_alone(self) -> None:
        """Go back to one replica, and remove the other nodes. Neither needs a quorum."""
        ring = self._read_ring()
        if ring.factor == FULL_COUNT:
            raise _Disturbed("This machine's list of the machines is older than its data.")
        self._replicate(1)
        if ring.owners:
            self._run(leader_tasks.remove_nodes, list(ring.owners.values()))

    def _begin(self, view: View) -> None:
        is_ready = len(view.statuses) == FULL_COUNT and all(
            one.roster == view.roster and abs(one.skew_s) <= MAX_SKEW_S for one in view.others
        )
        if is_ready and view.own.can_sell and not view.list_differences() and not self._read_ring().owners:
            self._advance(view.roster.at(JOINING))

    def _await_nodes(self, view: View) -> None:
        self._wait(lambda now: now.is_complete and len(self._heartbeat.ring) == FULL_COUNT - 1, "join")
        self._advance(view.roster.at(FACTOR_2))

    def _copy_twice(self, view: View) -> None:
        self._replicate(2)
        self._await_factor(2)
        self._run(leader_tasks.copy)
        self._advance(view.roster.at(FACTOR_3))

    def _copy_thrice(self, view: View) -> None:
        if view.is_complete:
            self._await_factor(FULL_COUNT)
            self._run(leader_tasks.repair_all)
            self._advance(view.roster.at(READY, *(replace(one, absent_since_s=0) for one in view.roster.members)))
            self._succeed()
        else:
            self._repair_pair(view)

    def _repair_pair(self, view: View) -> None:
        """While a machine stays away, repair the other two. Else one could keep rows that the other has deleted."""
        present = [one for one in view.roster.members if view.has_node(one)]
        has_returned = any(one.absent_since_s for one in present)
        is_due = any(one.absent_since_s for one in view.roster.members) and time.monotonic() >= self._pair_s
        if len(present) == FULL_COUNT - 1 and view.own.can_sell and (has_returned or is_due):
            self._run(leader_tasks.repair_survivors)
            self._pair_s = time.monotonic() + FULL_INTERVAL.total_seconds()
            self._advance(view.roster.at(FACTOR_3, *(replace(one, absent_since_s=0) for one in present)))

    def _repair_survivors(self, view: View) -> None:
        """Give both survivors all rows, because a replacement streams each row from only one of them."""
        newcomer = view.roster.newest
        survivors = [one for one in view.roster.members if one != newcomer]
        if all(view.has_node(one) and view.statuses[one.number].roster == view.roster for one in survivors):
            self._pause(FENCE_S)
            self._run(leader_tasks.repair_survivors)
            old_node = self._read_ring().owners.get(newcomer.token, "")
            is_replaced = old_node.endswith(f":{newcomer.port}")
            if old_node and not is_replaced:
                self._run(leader_tasks.remove_nodes, [old_node])
            self._advance(replace(view.roster.at(STREAMING), replaced=old_node if is_replaced else ""))

    def _await_newcomer(self, view: View) -> None:
        one = view.roster.newest
        if view.is_complete:
            self._advance(replace(view.roster.at(FACTOR_3), replaced=""))
        elif (status := view.statuses.get(one.number)) and status.failed_serial == one.serial != status.node_serial:
            self._advance(view.roster.with_new_node(SURVIVORS, one.number, one.machine_id, one.name))
            raise _Disturbed(f"The node of {one} did not join.")

    def _maintain(self, view: View) -> None:
        """Repair when that is due, and finish an upgrade as soon as all machines have passed it."""
        versions = [(one.build, one.is_upgrading) for one in view.statuses.values()]
        is_due = versions != self._maintained or time.monotonic() >= self._maintain_s
        if is_due and all(map(view.works, view.roster.members)):
            self._run(leader_tasks.maintain, set(versions) == {(view.own.build, False)})
            self._maintained, self._maintain_s = versions, time.monotonic() + MAINTAIN_EVERY_S
            self._succeed()

    def _note_absences(self, view: View) -> bool:
        """Record in the roster that the shop has long sold without a machine. Tell whether it did."""
        for one in view.roster.members:
            if view.has_node(one) or not view.own.can_sell:
                self._absent_s.pop(one.machine_id, None)
            absent_s = time.monotonic() - self._absent_s.setdefault(one.machine_id, time.monotonic())
            if view.roster.step in (FACTOR_3, READY) and not one.absent_since_s and absent_s > LONG_ABSENCE_S:
                since_s = view.own.time_s - absent_s
                return self._advance(view.roster.at(FACTOR_3, replace(one, absent_since_s=since_s)))
        return False

    def _advance(self, roster: Roster) -> bool:
        return self._heartbeat.advance(self._roster, roster)

    def _succeed(self) -> None:
        self._failures = 0
        alarms.end(self._heartbeat.settings, "COPYING_FAILED")

    def _read_ring(self) -> Ring:
        if (node := self._heartbeat.node) and (ring := node.read_ring(self._heartbeat.settings.cassandra_keyspace)):
            return ring
        raise _Disturbed("This machine's node does not answer.")

    def _replicate(self, factor: int) -> None:
        if (node := self._heartbeat.node) and self._heartbeat.view().own.factor != factor:
            if self._read_ring().factor == factor:
                return
            with closing(node.copy()) as own:  # a change takes long, and must not delay the heartbeat
                keyspace = self._heartbeat.settings.cassandra_keyspace
                refusal = own.change_schema(write_replication(keyspace, {DATA_CENTER: factor}))
            if self._read_ring().factor != factor:
                raise _Disturbed(f"This machine's node did not take replication factor {factor}. {refusal}".strip())

    def _await_factor(self, factor: int) -> None:
        self._wait(lambda now: [one.factor for one in now.statuses.values()] == [factor] * FULL_COUNT, "agree")
        self._pause(FORMER_STATEMENTS_S)

    def _pause(self, seconds: float) -> None:
        end_s = time.monotonic() + seconds
        self._wait(lambda _: time.monotonic() >= end_s)

    def _wait(self, is_done: Callable[[View], bool], what_nodes_do: str = "") -> None:
        end_s = time.monotonic() + (JOIN_TIMEOUT_S if what_nodes_do else math.inf)
        while not is_done(self._require_calm()):
            if time.monotonic() > end_s:
                raise _Disturbed(f"The nodes did not {what_nodes_do} in time.")
            time.sleep(POLL_S)

    def _require_calm(self) -> View:
        """Return the view, unless the step has to be given up. At factor 3, a repair fails by itself without a node."""
        view, step = self._heartbeat.view(), self._roster.step
        if self._heartbeat.stopping.is_set() or view.roster != self._roster:
            raise _Disturbed("The shop's machines have changed.")
        needed = view.roster.members if step in (JOINING, FACTOR_2) else (view.me,)
        missing = [one for one in needed if not (view.has_node(one) or (step == JOINING and view.is_joining(one)))]
        if not missing:
            self._calm_s = time.monotonic()
        elif not view.own.can_sell or time.monotonic() - self._calm_s > SILENCE_S:  # else it may only be slow
            raise _Disturbed(f"The node of {missing[0]} does not answer.")
        return view

    def _run(self, task: Callable[..., None], *arguments: Any) -> None:
        """Run one of `leader_tasks` to its end, unless the step has to be given up."""
        with background_tasks.running(task, load(), *arguments, log_level="CRITICAL") as running:

            def has_ended(_view: View) -> bool:
                is_over = running.has_ended()
                self._heartbeat.repaired = running.progress or self._heartbeat.repaired
                return is_over

            self._wait(has_ended)
        if running.failure:
            raise _Disturbed(running.failure)
