"""A simulated machine, which carries the commands of the real rounds out on a model of a Cassandra node.

The model has a ring, a factor, quorums, repairs, and deletions that are forgotten. It has no hints, no Paxos, no
timeouts and no changing addresses.

Real nodes have confirmed these assumptions, in the drill `replacement_faults`:

- Two nodes repair each other, whether the third runs or not.
- A row returns if a node has missed a deletion that is forgotten.
- A repair shows its progress, can be ended, and does not hinder the next one. That repair did not hang.
- A node replaces one at its own address, also after all were off.

The drill `three_machines` has confirmed that nodes hear each other while the statuses are silent, and stop hearing one
that is cut off. Not tried on real nodes: that a lost message makes a repair hang, and that a node is not heard behind a
blocked port, or only through the third.
"""

import math
from dataclasses import dataclass, field

from store_manager.errors import NodeError
from store_manager.hosting.high_availability import commands
from store_manager.hosting.high_availability.cluster_view import SILENCE_S, Status, View
from store_manager.hosting.high_availability.rosters import Member
from store_manager.hosting.high_availability.round_state import NodeState, Readings, State
from store_manager.hosting.node.errors import StartAgain
from store_manager.maintenance.cluster.repair_schedule import FULL_INTERVAL
from store_manager.services.system.machine_states import GrowthStep

START_S, STREAM_S, REPAIR_S, REMOVAL_S, RESTART_S = 12, 32, 20, 34, 20


class Broken(AssertionError):
    """A rule does not hold. The first argument names it."""


@dataclass(eq=False)
class Node:
    """Rows and deletions are the bits of two numbers. `ring` has (serial, is removed, node) by token."""

    machine: Machine
    member: Member
    ring: dict = field(default_factory=dict)
    factor: int = 1
    factor_set_s: float = 0
    rows: int = 0
    deletions: int = 0
    is_up: bool = False
    missed_s: float = -math.inf
    repaired_s: float = 0

    @property
    def endpoint(self):
        return f"{self.machine.address}:{self.member.port}"

    def reaches(self, other):
        return other is self or (other.is_up and self.machine.reaches(other.machine, "node"))

    def list_nodes(self):
        ring = self.ring | {self.member.token: (0, False, self)}  # a node never believes in its own removal
        return [node for _, (_, is_removed, node) in sorted(ring.items()) if not is_removed]

    def list_replicas(self):
        return self.list_nodes()[: self.factor]

    def find_quorum(self):
        live = [one for one in self.list_replicas() if self.reaches(one)]
        return live if len(live) > self.factor // 2 else []

    def learn_from(self, other):
        self.factor_set_s, self.factor = max((self.factor_set_s, self.factor), (other.factor_set_s, other.factor))
        for token, entry in other.ring.items() - self.ring.items():
            self.ring[token] = max(entry, self.ring.get(token, entry), key=lambda one: one[:2])

    def take(self, rows, deletions):
        self.deletions |= deletions
        self.rows = (self.rows | rows) & ~self.deletions


def unite(nodes):
    rows = deletions = 0
    for one in nodes:
        rows, deletions = rows | one.rows, deletions | one.deletions
    return rows, deletions


class Machine:
    """What takes time is a generator, which each tick resumes."""

    def __init__(self, world, name, roster):
        self.world, self.name, self.address = world, name, f"10.0.0.{len(world.machines) + 1}"
        self.roster, self.absences, self.node, self.node_serial, self.tried_serial = roster, (), None, None, None
        self.is_destroyed = False
        self.switch_off()
        world.machines.append(self)

    def __repr__(self):
        doing = self.state.task and self.state.task.name, self.is_serving and "serves", self.outage, self.alarm
        behind = [one.serial for one in self.absences if one.is_behind]
        return f"[{self.name} {self.roster.step} behind={behind} {' '.join(one[:40] for one in doing if one)}]"

    @property
    def is_serving(self):
        return bool(self.attempt and self.attempt.may_serve)

    @property
    def has_running_node(self):
        return bool(self.node and self.node.is_up)

    def reaches(self, other, channel):
        cuts = self.world.cuts
        ends = [(one, end) for one in (self, other) for end in (None, channel, self, other)] if cuts else ()
        return other.is_awake and (other is self or cuts.isdisjoint(ends))

    def switch_on(self):
        self.is_awake = not self.is_destroyed and self.roster.find(self.name) is not None

    def switch_off(self):
        self.is_awake, self.state, self.heard, self.contacts_s, self.owners = False, State(), {}, {}, {}
        self.attempt = self.starting = self.task = self.result = self.view = None
        self.outage, self.alarm, self.retry_s = "", "", 0
        self.failed_serial = None if self.tried_serial == self.node_serial else self.tried_serial
        if self.node:
            self.node.is_up = False

    def kill_node(self):
        if self.has_running_node:
            self.node.is_up, self.starting = False, self._boot(RESTART_S)

    def work(self):
        if self.attempt is None and self.world.now_s >= self.retry_s:
            self.attempt = NodeState()
        try:
            next(self.starting or iter(()), None)
        except NodeError as error:
            self._stop(error)
        if self.has_running_node and not self.attempt.has_started:
            self.attempt = NodeState(self.attempt.serial, has_started=True)
        self._resume_task()

    def describe(self, *, can_sell):
        now_s, node = self.world.now_s, self.node
        if is_up := self.has_running_node:
            others = [one for one in node.list_nodes() if one is not node]
            self.owners = {one.member.token: one.endpoint for one in others}
            self.contacts_s = {one: now_s if node.reaches(one) else self.contacts_s.get(one, 0) for one in others}
        heard = [one.member.number for one, heard_s in self.contacts_s.items() if heard_s > now_s - SILENCE_S]
        return Status(
            *(self.name, self.address, self.roster, now_s),
            node_serial=self.node_serial,
            failed_serial=self.failed_serial,
            factor=node.factor if is_up else 0,
            can_sell=can_sell,
            alarms={"MACHINE_STOPPED": self.outage} if self.outage else {},
            sees=tuple(heard) if is_up else (),
            absences=self.absences,
            has_task=self.task is not None,
        )

    def run_round(self, statuses):
        now_s, members = self.world.now_s, self.roster.members
        self.heard |= {one.name: status for one, status in statuses.items() if self.reaches(one, "status")}
        heard = {one.number: self.heard[one.machine_id] for one in members if one.machine_id in self.heard}
        recent = {number: one for number, one in heard.items() if one.time_s > now_s - SILENCE_S}
        self.view = View(self.roster, self.roster.find(self.name), recent)
        silence_s = now_s - max((one.time_s for one in heard.values() if one.machine_id != self.name), default=0)
        node_silence_s = now_s - max(self.contacts_s.values(), default=0)
        readings = Readings(self.address, silence_s, node_silence_s, self.owners, self.attempt, 0, self.result)
        for command in self.world.decide(self.state, self.view, readings, now_s):
            self._carry_out(command)

    def _carry_out(self, command):
        match command:
            case commands.RecordAbsences(absences):
                self.absences = absences
            case commands.Advance(roster):
                if roster.step == GrowthStep.READY and any(
                    self.wanted & ~self.world.deletions & ~one.rows for one in self.node.list_nodes()
                ):
                    raise Broken("INCOMPLETE", "the shop is ready, but a node lacks old rows")
                self.world.check_refill(self.roster, roster)
                self.roster = roster
            case commands.StartTask(name, arguments):
                self.task, self.wanted = self._run_task(name, *arguments), self.world.rows
                self._resume_task()
            case commands.EndTask():
                self.task = self.result = None
            case commands.SetAlarm(detail):
                self.alarm = detail
            case _:
                self._control_node(command)

    def _control_node(self, command):
        serial = self.view.me.serial
        match command:
            case commands.AwaitTurn():
                self.outage = ""
            case commands.StartNode():
                self.attempt, self.starting = NodeState(serial), self._boot(START_S)
                if self.node_serial != serial:
                    self.tried_serial, self.node = serial, Node(self, self.view.me)
                    self.starting = self._bootstrap(self.roster)
            case commands.RecordNode():
                self.node_serial = serial
            case commands.Serve():
                self.attempt, self.outage = NodeState(serial, has_started=True, may_serve=True), ""
            case commands.StopNode(reason):
                self._stop(reason)

    def _stop(self, reason):
        if self.attempt.serial is not None:
            self.world.stopped_nodes += 1
            self.node.is_up, self.retry_s = False, self.world.now_s + 5
            if self.node_serial != self.attempt.serial:
                self.failed_serial = self.attempt.serial
        self.attempt = self.starting = None
        self.outage = "" if isinstance(reason, StartAgain) else reason.message

    def _pause(self, seconds):
        end_s = self.world.now_s + seconds
        while self.world.now_s < end_s:
            yield

    def _boot(self, seconds):
        yield from self._pause(seconds)
        self.node.is_up = True

    def _bootstrap(self, roster):
        yield from self._pause(START_S)
        node = self.node
        names = [one.machine_id for one in roster.members[: 3 if roster.is_shared else 1]]
        seeds = [one.node for one in self.world.machines if one.name in names and one.node and one is not self]
        if not (sources := list(filter(node.reaches, seeds))):
            raise NodeError("Unable to gossip with any peers")
        source = self.world.random.choice(sources)
        owner = next((one for one in source.list_nodes() if one.member.token == node.member.token), None)
        if roster.is_shared and owner and owner.is_up and owner.machine.is_awake:
            raise Broken("UNFENCED", f"{owner.machine} runs while {self} streams")
        if (owner.endpoint if owner else "") != roster.replaced:
            raise NodeError("The token's owner is not the node to replace")
        node.take(*unite([source] if roster.is_shared else []))
        for _ in self._pause(STREAM_S):
            yield
            if not node.reaches(source):
                raise NodeError("Some data streaming failed")
        node.ring[node.member.token], node.is_up = (node.member.serial, False, node), True
        node.missed_s = self.world.now_s
        node.learn_from(source)
        source.learn_from(node)

    def _resume_task(self):
        try:
            if self.task and self.result is None:
                next(self.task)
        except StopIteration as end:
            self.result = end.value or ""

    def _run_task(self, name, argument=None):
        node, world = self.node, self.world
        match name:
            case "set_factor":
                node.factor_set_s, node.factor = world.now_s, argument
            case "remove_nodes":
                yield from self._pause(REMOVAL_S)
                for one in [one for one in node.list_nodes() if one.endpoint in argument]:
                    if node.reaches(one) or not node.is_up:
                        return "Endpoint still alive"
                    node.ring[one.member.token] = one.member.serial, True, one
            case "repair_pair":
                return (yield from self._repair([one for one in node.list_replicas() if one.endpoint in argument]))
            case "copy" | "repair_all":
                return (yield from self._repair(node.list_replicas()))
            case "maintain" if world.now_s - node.repaired_s > FULL_INTERVAL.total_seconds():
                return (yield from self._repair(node.list_replicas()))
        return None

    def _repair(self, nodes):
        world, began_s, held = self.world, self.world.now_s, unite(nodes)
        hangs, world.loses_message = world.loses_message, False
        for _ in self._pause(math.inf if hangs else REPAIR_S):
            yield
            if len(nodes) < 2 or not all(one.reaches(other) for one in nodes for other in nodes):
                return "A node of the repair is down"
        for one in nodes:
            one.take(*held)
            one.repaired_s = began_s
        return None

    def fall_asleep(self):
        """The other nodes give up their streams with this one."""
        self.is_awake = False
        if self.task and self.result is None:
            self.result = "A node of the repair is down"
