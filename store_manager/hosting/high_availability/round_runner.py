"""Gives each round its inputs, and carries its commands out on this machine."""

from __future__ import annotations

import threading
from concurrent.futures import Future
from contextlib import ExitStack, closing
from typing import TYPE_CHECKING

from store_manager.hosting.high_availability import commands, leader_tasks, rounds
from store_manager.hosting.high_availability.heartbeat import read_uptime_s
from store_manager.hosting.high_availability.round_state import State
from store_manager.hosting.node.nodes import DATA_CENTER
from store_manager.hosting.system import background_tasks
from store_manager.schema.replications import write_replication
from store_manager.services.system import alarms
from store_manager.settings import load
from store_manager.utils import journald

if TYPE_CHECKING:
    from store_manager.hosting.high_availability.cluster_view import View
    from store_manager.hosting.high_availability.heartbeat import Heartbeat, NodeAttempt


class RoundRunner:
    """Keeps the rounds' state, and the one task that they have started."""

    def __init__(self, heartbeat: Heartbeat) -> None:
        self._heartbeat, self._state = heartbeat, State()
        self._lock, self._cleanup = threading.Lock(), ExitStack()
        self._child: background_tasks.BackgroundTask | None = None
        self._result = Future[str]()

    def run_round(self) -> None:
        """Decide and act once. A command that fails does not hold the others up, and its error is raised at the end."""
        heartbeat = self._heartbeat
        with self._lock, ExitStack() as pending:
            if heartbeat.stopping.is_set() or not heartbeat.membership.member:
                return
            attempt, result = heartbeat.attempt, self._read_result()
            view, readings = heartbeat.observe(attempt, result)
            for command in reversed(rounds.decide(self._state, view, readings, read_uptime_s())):
                pending.callback(self._carry_out, command, view, attempt)

    def close(self) -> None:
        """Kill the task."""
        with self._lock:
            self._cleanup.close()

    def _carry_out(self, command: commands.Command, view: View, attempt: NodeAttempt | None) -> None:
        heartbeat = self._heartbeat
        match command:
            case commands.RecordNode():
                heartbeat.change(node_serial=view.me.serial)
            case commands.RecordAbsences(absences):
                heartbeat.learn(absences=absences)
            case commands.Advance(roster):
                heartbeat.advance(view.roster, roster)
            case commands.StartTask():
                self._start(command)
            case commands.EndTask():
                self._child, heartbeat.has_task = None, False
                self._cleanup.close()
            case commands.LogFailure(reason):
                journald.say(f"The copying between the machines was interrupted, and is tried again: {reason}")
            case commands.SetAlarm(""):
                alarms.end(heartbeat.settings, "COPYING_FAILED")
            case commands.SetAlarm(detail):
                alarms.begin(heartbeat.settings, "COPYING_FAILED", detail)
            case _ if attempt:
                attempt.take(command, view)

    def _start(self, task: commands.StartTask) -> None:
        self._result, self._heartbeat.has_task = Future(), True
        try:
            if task.name == "set_factor":  # sales may be waiting for it, and a process takes seconds to start
                threading.Thread(target=self._set_factor, args=(self._result, *task.arguments), daemon=True).start()
            else:
                function = getattr(leader_tasks, task.name)
                running = background_tasks.running(function, load(), *task.arguments, log_level="CRITICAL")
                self._child = self._cleanup.enter_context(running)
        except Exception as error:  # noqa: BLE001 - whatever failed, the next round must learn of it
            self._result.set_result(f"The task {task.name} could not start: {error}")

    def _read_result(self) -> str | None:
        self._heartbeat.repaired = self._child.progress if self._child else 0
        if self._child is None:
            return self._result.result() if self._result.done() else None
        return (self._child.failure or "") if self._child.has_ended() else None

    def _set_factor(self, result: Future[str], factor: int) -> None:
        heartbeat, refusal = self._heartbeat, ""
        try:
            if node := heartbeat.node:
                with closing(node.copy()) as own:  # a change takes long, and must not delay the heartbeat
                    keyspace = heartbeat.settings.cassandra_keyspace
                    refusal = own.change_schema(write_replication(keyspace, {DATA_CENTER: factor}))
            heartbeat.ask_node()
        finally:
            failure = f"This machine's node did not take replication factor {factor}. {refusal}".strip()
            result.set_result("" if heartbeat.describe().factor == factor else failure)
