"""The four ways in which `store-manager run` can run a store. It chooses one at its start, and then asks only that one.

| deployment        | its Cassandra                             | who audits, and finishes an upgrade           |
|-------------------|-------------------------------------------|-----------------------------------------------|
| `ExternalCluster` | that of CASSANDRA_HOSTS                   | the operator finishes an upgrade              |
| `LocalNodes`      | several nodes on this machine             | this machine                                  |
| `SingleMachine`   | one node on this machine                  | this machine, which also guards its clock     |
| `MemberMachine`   | one node here, and one on two other ones  | the leading machine, once the data are shared |

What only some shops need is imported late, to save memory. `upgrade.trial_run` must import each such module.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from contextlib import ExitStack, contextmanager, nullcontext
from typing import TYPE_CHECKING

import click

from store_manager import logs, machine_files
from store_manager.hosting.errors import DeploymentInvalid
from store_manager.hosting.high_availability import member_state
from store_manager.hosting.network import presence
from store_manager.hosting.node.errors import MachineStopped
from store_manager.hosting.run import clock_guard, local_nodes, paxos_compaction, resumed_data
from store_manager.maintenance.cluster import replication
from store_manager.schema import fences
from store_manager.schema.errors import MigrationChanged, NodeAway
from store_manager.services.samples import first_start
from store_manager.services.shop import regions
from store_manager.services.upkeep import currency_changes
from store_manager.settings import trials
from store_manager.settings.replication import replication_warnings
from store_manager.utils import journald
from store_manager.utils.progress import console, showing_steps

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from contextlib import AbstractContextManager
    from pathlib import Path

    from store_manager.database.connections import Database
    from store_manager.hosting.high_availability.heartbeat import Heartbeat
    from store_manager.hosting.system.clock_monitor import Watch
    from store_manager.settings import Settings


def choose(nodes: int) -> Deployment:
    """Return the deployment of this folder and this environment."""
    if not local_nodes.are_used():
        return ExternalCluster()
    if nodes == 1 and member_state.exists():
        return MemberMachine()
    if nodes == 1 and len(local_nodes.find_cluster_to_start(1).nodes) == 1:  # `store-manager lab` can add nodes
        return SingleMachine()
    return LocalNodes(nodes)


class Deployment(ABC):
    """What a start leaves to its deployment, in the order in which `startup` needs it.

    A shop grows while it runs. So the result of a question may change, and callers must not keep it.
    """

    def require_restorable(self) -> None:  # noqa: B027 - most deployments have nothing to check
        """Raise UsageError if `run --restore` must not be used here."""

    def monitoring(self, settings: Settings) -> AbstractContextManager[Settings]:
        """Start what outlasts a restart of the nodes, and yield the settings by which devices reach the store."""
        return presence.on_network(settings)

    def mention_other_shops(self) -> None:  # noqa: B027
        """Tell the operator about other data in this folder, which this start does not serve."""

    def run_guarded(self, settings: Settings, run_store: Callable[[], None]) -> None:  # noqa: ARG002
        """Call `run_store`. A deployment that guards the clock calls it again after a clock rollback."""
        run_store()

    def require_same_shop(self, settings: Settings) -> None:  # noqa: B027
        """Raise NodeError if the start would serve an empty shop instead of the one that was here."""

    @abstractmethod
    def running_nodes(self, settings: Settings) -> AbstractContextManager[Settings]:
        """Start the nodes, yield the settings that reach them, and stop the nodes afterwards."""

    def find_data_folder(self) -> Path | None:
        """Return the folder with the data of the nodes, if they are on this machine."""
        return None

    def mute_explained_warnings(self, settings: Settings) -> None:  # noqa: B027
        """Keep those warnings out of the log that the start explains in its own words."""

    @abstractmethod
    def is_only_server(self) -> bool:
        """Tell whether no other server can use the database, so that no server of an older version does."""

    def handle_refused_sync(self, error: MigrationChanged | NodeAway) -> None:
        """Raise, unless the store may serve although its schema was not synchronized."""
        raise error

    def replicate_system_keyspaces(self, database: Database, settings: Settings) -> None:  # noqa: B027
        """Give Cassandra's own keyspaces as many replicas as a new shop has, unless the cluster is somebody else's."""

    @abstractmethod
    def load_sample(self, database: Database, settings: Settings) -> None:
        """Put the sample data into a new store, or say how to do that."""

    @abstractmethod
    def finish_upgrade(self, database: Database, settings: Settings) -> None:
        """Finish the unfinished upgrade, or leave it to the one who knows that no older server runs."""

    def prepare_to_serve(self, settings: Settings) -> None:  # noqa: B027
        """Do the last steps before the server starts. The nodes run, and the schema is synchronized."""

    def compacting(self, settings: Settings) -> AbstractContextManager[None]:  # noqa: ARG002
        """Look after the nodes' Paxos table while the store serves, unless that keeps Cassandra's defaults."""
        return nullcontext()

    def is_auditor(self) -> bool:
        """Tell whether this machine runs the scheduled audit now."""
        return True

    def find_clock_watch(self) -> Watch | None:
        """Return the watch of the clock, if that clock has given every sale its time."""
        return None

    def shares_backups(self) -> bool:
        """Tell whether other machines may make the scheduled backups."""
        return False


class ExternalCluster(Deployment):
    """A cluster that somebody else runs, and that other servers may use."""

    @contextmanager
    def running_nodes(self, settings: Settings) -> Iterator[Settings]:
        """Start no node."""
        console.print("CASSANDRA_HOSTS is set in the environment, so `run` uses that cluster and starts no node.")
        yield settings

    def is_only_server(self) -> bool:
        """Return False, because only the operator knows."""
        return False

    def load_sample(self, database: Database, settings: Settings) -> None:  # noqa: ARG002
        """Load nothing, because the keyspace may be meant for a real shop."""
        console.print("The store is empty. `store-manager sample` loads sample data.")

    def finish_upgrade(self, database: Database, settings: Settings) -> None:  # noqa: ARG002
        """Remind the operator."""
        console.print(fences.REMINDER)


class LocalNodes(Deployment):
    """Nodes on this machine, which only this store uses."""

    def __init__(self, nodes: int) -> None:
        self._nodes = nodes

    def require_restorable(self) -> None:
        """Refuse in the folder of a member, which would keep its membership."""
        if member_state.exists():
            raise click.UsageError("This machine is one of several. Use `store-manager setup --restore`.")

    @contextmanager
    def monitoring(self, settings: Settings) -> Iterator[Settings]:
        """Announce the shop's generation, so that older ones stop. Stop for a newer one."""
        if not settings.store_address:
            yield settings
            return
        from store_manager.hosting.high_availability import discovery  # noqa: PLC0415 - see above

        with (
            discovery.stopping_if_superseded(settings, local_nodes.end_store),
            presence.on_network(settings) as reachable,
        ):
            yield reachable

    def mention_other_shops(self) -> None:
        """Name the shops that have another number of nodes."""
        for other in local_nodes.list_shops():
            if other != self._nodes:
                click.echo(
                    f"Another shop, a {other}-node one, is in {machine_files.SHOP.named(other).path}. "
                    "This one has its own data. To move that shop here, back it up, then use `store-manager run "
                    f"--nodes {self._nodes} --restore FILE --keep-keys`.",
                    err=True,
                )

    def require_same_shop(self, settings: Settings) -> None:
        """Compare the nodes' folder with what `prepare_to_serve` has noted."""
        local_nodes.require_same_shop(settings, self._nodes)

    def running_nodes(self, settings: Settings) -> AbstractContextManager[Settings]:
        """Start the nodes on loopback, and restart those that die."""
        return local_nodes.running(settings, self._nodes)

    def find_data_folder(self) -> Path:
        """Return the folder in LAB_HOME."""
        return local_nodes.find_cluster(self._nodes).directory

    def is_only_server(self) -> bool:
        """Return True, because the nodes start and stop with this store."""
        return True

    def replicate_system_keyspaces(self, database: Database, settings: Settings) -> None:
        """Replicate them if there is more than one node."""
        if len(settings.cassandra_hosts) > 1:
            with showing_steps("Replication of Cassandra's own keyspaces"):
                replication.apply(database, replication.plan(database, settings.cassandra_keyspace))

    def load_sample(self, database: Database, settings: Settings) -> None:
        """Load the five products."""
        database.prepare()
        currency_changes.prepare(settings)
        with showing_steps("Sample") as report:
            for line in first_start.load(regions.currency_of(settings)):
                report(f"Sample: {line}")

    def finish_upgrade(self, database: Database, settings: Settings) -> None:
        """Finish it now, unless other machines share the data. Their leader finishes it when all have upgraded."""
        if self.is_only_server():
            fences.finish_upgrade(database, settings)

    def prepare_to_serve(self, settings: Settings) -> None:
        """Make resumed data safe, and note that a managed installation has data here. A trial says that it is one."""
        resumed_data.make_safe_if_marked(settings, self._nodes)
        if trials.is_here():
            local_nodes.say(f"{trials.NOTICE}. It sends nothing, and makes no backups. `make reset` deletes it.")
        if settings.store_address:
            local_nodes.remember_shop(self._nodes, settings.store_address)
            if machine_files.SHOP_PORT.find() is None:
                machine_files.SHOP_PORT.write_or_log(str(settings.http_port))


class SingleMachine(LocalNodes):
    """One node on this machine. Its clock is the shop's only one, so a clock rollback is mended here (ADR 048)."""

    _watch: Watch

    def __init__(self) -> None:
        super().__init__(1)

    @contextmanager
    def monitoring(self, settings: Settings) -> Iterator[Settings]:
        """Also watch the clock."""
        with clock_guard.watched(settings) as self._watch, ExitStack() as stack:
            if settings.store_address and machine_files.WAS_MEMBER.find() is not None:
                raise DeploymentInvalid(
                    f"This machine has left {settings.store_address}, and has no data. Join it again, or run "
                    "`make setup`."
                )
            yield stack.enter_context(super().monitoring(settings))

    def has_only_node(self) -> bool:
        """Tell whether the shop has no node on another machine."""
        return True

    def run_guarded(self, settings: Settings, run_store: Callable[[], None]) -> None:
        """Rewrite the node's data after a clock rollback, and run the store again."""
        clock_guard.run_guarded(self._watch, settings, run_store, may_rewrite=self.has_only_node)

    def mute_explained_warnings(self, settings: Settings) -> None:
        """Mute the warning of a single replica. Nobody has chosen that factor, and the start says what it means."""
        logs.muted_warnings.update(replication_warnings(settings, 1))

    def prepare_to_serve(self, settings: Settings) -> None:
        """First reset the derived data, if the clock went back."""
        clock_guard.reset_after_rollback(self._watch, settings)
        super().prepare_to_serve(settings)

    def compacting(self, settings: Settings) -> AbstractContextManager[None]:
        """Look after the table of this machine's node."""
        return paxos_compaction.scheduled(local_nodes.find_cluster_to_start(1), settings)

    def find_clock_watch(self) -> Watch | None:
        """Return the watch, unless the sales of a wrong time may be those of another machine."""
        return self._watch if self.has_only_node() else None


class MemberMachine(SingleMachine):
    """A machine that has invited others, or has joined them (ADR 052).

    The first machine behaves as a single one until its data are shared. The roster on the disk tells when they are.
    """

    _heartbeat: Heartbeat

    @contextmanager
    def monitoring(self, settings: Settings) -> Iterator[Settings]:
        """Watch the clock, and exchange heartbeats with the other machines."""
        from store_manager.hosting.high_availability import discovery  # noqa: PLC0415 - see above
        from store_manager.hosting.run import member_node  # noqa: PLC0415

        discovery.follow_resumed_partner(settings)
        with (
            clock_guard.watched(settings, is_member=True) as self._watch,
            member_node.exchanging_heartbeats(settings, self._watch) as self._heartbeat,
            presence.on_network(settings, self._heartbeat) as reachable,
        ):
            yield reachable

    def has_only_node(self) -> bool:
        """Ask the roster."""
        return member_state.has_only_node()

    def require_same_shop(self, settings: Settings) -> None:
        """Leave that to `running_nodes`, because a machine that joins has no data yet."""

    def running_nodes(self, settings: Settings) -> AbstractContextManager[Settings]:
        """Start this machine's node when its turn has come."""
        from store_manager.hosting.run import member_node  # noqa: PLC0415 - see above

        return member_node.running(self._heartbeat, settings)

    def is_only_server(self) -> bool:
        """Ask the roster."""
        return not member_state.is_shared()

    def handle_refused_sync(self, error: MigrationChanged | NodeAway) -> None:
        """Serve if another machine has a newer schema. Stop if this version needs a machine that is away."""
        if self.is_only_server():
            raise error
        if isinstance(error, NodeAway):
            raise MachineStopped("This version has to change the shop's tables, which needs all machines.") from error
        journald.say(f"This machine serves without changing the shop's tables. {error.message}")

    def is_auditor(self) -> bool:
        """Ask the heartbeat, because only the leading machine audits."""
        return self._heartbeat.view().audits

    def shares_backups(self) -> bool:
        """Ask the roster."""
        return member_state.is_shared()
