"""A simulated shop that sells, suffers faults, and is held to these rules.

LOST        Each quorum that can respond has every acknowledged row.
RETURNED    No such quorum has a row whose deletion was acknowledged.
INCOMPLETE  When the copying ends, every node has the rows from before it.
UNFENCED    A replaced machine's node does not run while its replacement streams.
NEEDLESS    Only a machine that has missed writes is refilled.
STALLED     With the faults ended and destroyed machines replaced, the shop is soon ready again. Only a shop that has
            really lost two copies may ask for `machines rescue` instead.
"""

from collections import deque
from contextlib import suppress
from itertools import combinations, permutations
from random import Random

from store_manager.hosting.errors import DeploymentInvalid
from store_manager.hosting.high_availability.join_server import require_room
from store_manager.hosting.high_availability.rosters import FIRST, Member, Roster
from store_manager.schema.table_options import DEFAULT_GC_GRACE_S
from store_manager.services.system.machine_states import GrowthStep
from tests.support.simulation.machines import Broken, Machine, Node, unite

TICK_S, HOUR, DAY = 4, 3600, 86400
UNNOTICED_S = 16
"""The machines do not record a shorter absence (ADR 052). So the shop deletes nothing this soon after a change."""


class World:
    """Its public verbs are the events of a history."""

    def __init__(self, seed, decide, *, is_grown):
        self.random, self.decide, self.log = Random(seed), decide, []
        self.now_s = self.moved_s = self.changed_s = 1.8e9
        self.machines, self.cuts, self.ages = [], set(), deque()
        self.loses_message = self.needs_rescue = False
        self.rows, self.deletions, self.forgotten = 2**64 - 1, 0, 0
        self.stopped_nodes, self.refilled, self._summary, self._quorums = 0, [], None, None
        roster = Roster((Member(FIRST, "a", "a", 0),))
        roster = roster.with_new_node(GrowthStep.WAITING, 2, "b", "b").with_new_node(GrowthStep.WAITING, 3, "c", "c")
        roster = roster.at(GrowthStep.READY) if is_grown else roster
        self.places = {one.number: Machine(self, one.machine_id, roster) for one in roster.members}
        members = roster.members[: 3 if is_grown else 1]
        for one in members:
            machine = self.places[one.number]
            machine.node = Node(machine, one, factor=len(members), rows=self.rows, repaired_s=self.now_s)
            machine.node_serial = one.serial
        for machine in self.machines:
            if machine.node:
                machine.node.ring = {one.token: (one.serial, False, self.places[one.number].node) for one in members}
            machine.switch_on()

    @property
    def roster(self):
        return max((one.roster for one in self.machines), key=lambda one: one.rank)

    def _list_awake(self):
        return [one for one in self.machines if one.is_awake]

    def _tick(self):
        while self.ages and self.ages[0][0] < self.now_s - DEFAULT_GC_GRACE_S:
            self.forgotten = self.ages.popleft()[1]
        for one in self._list_awake():
            one.work()
            if one.node:
                one.node.deletions &= ~self.forgotten
        for one, other in permutations(self._list_awake(), 2):
            if one.has_running_node and other.node and one.node.reaches(other.node):
                one.node.learn_from(other.node)
            if other.roster is not one.roster and other.roster.rank > one.roster.rank and one.reaches(other, "status"):
                one.roster = other.roster
                if not one.roster.find(one.name):
                    one.switch_off()
        awake, sellers = self._list_awake(), self._find_quorums()
        statuses = {one: one.describe(can_sell=any(one in each for each, _ in sellers.values())) for one in awake}
        for one in awake:
            one.run_round(statuses)
        self._sell(self._find_quorums())
        summary = [
            (
                one.roster,
                one.attempt and one.attempt.serial,
                one.is_serving,
                one.has_running_node,
                one.outage,
                None if one.result == "" else one.task,
            )
            for one in awake
        ]
        if summary != self._summary:
            self._summary, self.moved_s = summary, self.now_s
            self.log.append(f"{self.now_s - 1.8e9:9.0f} {awake}")

    def _find_quorums(self):
        """Return for each coordinator the servers that use it, and the replicas that it reaches."""
        servers = [(one, one.node.list_nodes()) for one in self._list_awake() if one.is_serving]
        found = {}
        for machine in self._list_awake():
            users = [one for one, known in servers if machine.node in known and one.reaches(machine, "client")]
            if users and machine.node.is_up and (live := machine.node.find_quorum()):
                found[machine.node] = users, live
        return found

    def _sell(self, quorums):
        """Through each coordinator, check what it could read, add a row, and delete the oldest one."""
        if quorums != self._quorums:
            self._quorums, self.changed_s = quorums, self.now_s
        for node, (_, live) in quorums.items():
            kept = self.rows & ~self.deletions
            for rows, deletions in map(unite, combinations(live, node.factor // 2 + 1)):
                if kept & ~rows:
                    raise Broken("LOST", f"{node.machine} misses acknowledged rows")
                if self.deletions & rows & ~deletions:
                    raise Broken("RETURNED", f"{node.machine} reads deleted rows")
            row, deletion = self.rows + 1, kept & -kept if self.now_s - self.changed_s >= UNNOTICED_S else 0
            deletion *= row.bit_length() % 2  # so that old rows stay, too
            for one in node.list_replicas():
                if one in live:
                    one.take(row, deletion)
                else:
                    one.missed_s = self.now_s
            self.rows, self.deletions = self.rows | row, self.deletions | deletion
        self.ages.append((self.now_s, self.deletions))

    def _has_whole_copy(self, number):
        machine = self.places[number]
        is_member = not machine.is_destroyed and machine.node_serial == self.roster.members[number - 1].serial
        return is_member and machine.node.missed_s < machine.node.repaired_s - UNNOTICED_S

    def check_refill(self, before, after):
        if after.step == GrowthStep.SURVIVORS and after.newest.serial > before.newest.serial:
            if self._has_whole_copy(after.newest.number):
                raise Broken("NEEDLESS", f"{after.newest} has missed nothing")
            self.refilled.append(after.newest.number)

    def _is_ready(self):
        views = [one.view for one in self.places.values()]
        return all(
            one and one.roster.step == GrowthStep.READY and all(map(one.works, one.roster.members)) for one in views
        )

    def _may_lose(self, number):
        """Tell whether the shop promises to survive the loss of this disk."""
        if not self.roster.is_shared:
            return number != FIRST
        others = [(self.places[one.number], one) for one in self.roster.members if one.number != number]
        return all(
            one.roster.is_shared and one.node_serial == member.serial and not one.is_destroyed for one, member in others
        )

    def wait(self, seconds, until=bool):
        """Let time pass. The ticks grow longer while nothing moves, which makes a month cheap."""
        began_s = skipped_s = self.moved_s = self.now_s
        while self.now_s < began_s + seconds and not until():
            calm_s = self.now_s - self.moved_s
            tick_s = max(TICK_S, calm_s // 2)
            if calm_s >= 100 or self.now_s - skipped_s > 600:  # some attempts fail again and again
                tick_s = min(2 * (self.now_s - began_s), DAY)
                skipped_s = self.now_s + tick_s
            tick_s = min(tick_s, began_s + seconds - self.now_s)
            self.now_s += tick_s
            for one in self._list_awake():
                if one.state.round_s:  # the skipped rounds would have decided nothing
                    one.state.round_s += tick_s
            self._tick()

    def until(self, step):
        self.wait(HOUR, lambda: self.roster.step == step)

    def off(self, number):
        self.places[number].switch_off()

    def on(self, number):
        self.places[number].switch_on()

    def old_on(self):
        for one in self.machines:
            if one not in self.places.values():
                one.switch_on()

    def close(self, seconds):
        awake = self._list_awake()
        self.now_s += seconds
        for one in awake:
            one.switch_off()
            one.switch_on()

    def sleep(self, number):
        self.places[number].fall_asleep()

    def cut(self, number, end):
        """Cut a machine off from all (None), from the machine with a number, or on the channel "status" or "node"."""
        self.cuts.add((self.places[number], self.places.get(end, end)))

    def heal(self, *except_channels):
        self.cuts = {(machine, end) for machine, end in self.cuts if end in except_channels}

    def kill_node(self, number):
        self.places[number].kill_node()

    def lose_message(self):
        self.loses_message = True

    def destroy(self, number):
        if self._may_lose(number):
            self.off(number)
            self.places[number].is_destroyed = True

    def replace(self, number):
        """Do as `machines invite --replace` and `setup --join` do, which may be refused."""
        for host in self._list_awake() if self._may_lose(number) else ():
            with suppress(DeploymentInvalid):
                view, name = host.view, chr(ord("a") + len(self.machines))
                if (
                    view
                    and view.roster == host.roster
                    and require_room(view, view.roster.members[number - 1]) == view.me
                ):
                    step = GrowthStep.SURVIVORS if view.roster.is_shared else GrowthStep.WAITING
                    host.roster = view.roster.with_new_node(step, number, name, name)
                    self.places[number] = Machine(self, name, host.roster)
                    self.on(number)
                    return

    def recover(self):
        """End the faults, replace what is destroyed, and sell for longer than the grace period."""
        self.heal()
        for number in self.places:
            self.on(number)
        for _ in range(5):
            self.wait(60)
            self.wait(2 * HOUR, self._is_ready)
            if self._is_ready():
                self.wait(11 * DAY)
                return
            for number in [number for number, one in self.places.items() if one.is_destroyed]:
                self.replace(number)
        is_told = any("nine days" in one.outage and "machines rescue" in one.outage for one in self.places.values())
        self.needs_rescue = is_told and sum(map(self._has_whole_copy, self.places)) < 2
        if not self.needs_rescue:
            raise Broken("STALLED", str(self._list_awake()))
