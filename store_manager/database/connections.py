"""The connection of this process to the cluster: opening and closing it, and questions about the cluster's state.

The statements are in `store_manager.dao`; `store_manager.database.sessions` sends them.
"""

from __future__ import annotations

import re
import socket
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Any

import structlog
from cassandra import AuthenticationFailed, ConsistencyLevel, ProtocolVersion, UnresolvableContactPoints
from cassandra.auth import PlainTextAuthProvider
from cassandra.cluster import EXEC_PROFILE_DEFAULT, Cluster, ExecutionProfile, NoHostAvailable
from cassandra.connection import ConnectionException, DefaultEndPoint
from cassandra.cqlengine import connection, models
from cassandra.policies import ExponentialReconnectionPolicy
from cassandra.query import dict_factory
from cassandra.util import _resolve_contact_points_to_string_map

from store_manager.database import levels, node_settings
from store_manager.database.failures import DRIVER_ERRORS, causes_of
from store_manager.database.futures import await_first_response
from store_manager.database.health import Availability, Coverage, Health, ask_nodes, read_columns
from store_manager.database.keyspace_ages import KeyspaceAge, read_keyspace_age
from store_manager.database.policies import BudgetedSpeculation, IdempotentRetryPolicy, ReplicaPolicy, Suspects
from store_manager.database.probes import Prober
from store_manager.database.replica_work import count_replica_work
from store_manager.database.replicas import Replicas
from store_manager.database.sessions import PreparingSession
from store_manager.database.statements import STATEMENTS, Kind
from store_manager.errors import DatabaseUnavailable, SchemaBehind, SettingError
from store_manager.settings import in_use
from store_manager.settings.replication import replication_warnings
from store_manager.utils import tls

if TYPE_CHECKING:
    import ssl
    from collections.abc import Callable, Collection, Mapping

    from store_manager.settings import Settings

MIN_CASSANDRA = (4, 1)
FIRST_RECONNECTION_S = 0.5
SCHEMA_CHANGE_S = 10.0
"""The timeout of a schema change, without the wait until the nodes agree on the new schema."""

log = structlog.get_logger(__name__)


class Database:
    """An open connection: `session` sends the store's statements, `raw` is the driver's session for other tools."""

    def __init__(
        self, raw: Any, session: PreparingSession, keyspace: str | None, settings: Settings, replicas: Replicas
    ) -> None:
        self.raw = raw
        self.cluster = raw.cluster
        self.session = session
        self.keyspace = keyspace
        session.keyspace = keyspace or settings.cassandra_keyspace
        self._settings = settings
        self._replicas = replicas
        self._known_schema: tuple[str | None, frozenset[str]] = (None, frozenset())

    def prepare(self) -> None:
        """Prepare every declared statement, so that no request has to wait for it.

        Raises as the session does, and as `require_version`.
        """
        self.require_version()
        self.session.prepare_all(STATEMENTS)

    def require_version(self) -> None:
        """Raise DatabaseUnavailable if a node has a version of Cassandra that the store can't use, and name it."""
        versions = {str(host.address): host.release_version or "" for host in self.cluster.metadata.all_hosts()}
        old = [
            f"{version} at {address}"
            for address, version in sorted(versions.items())
            if (numbers := re.match(r"(\d+)\.(\d+)", version)) and tuple(map(int, numbers.groups())) < MIN_CASSANDRA
        ]
        if old:
            needed = ".".join(map(str, MIN_CASSANDRA))
            raise DatabaseUnavailable(f"The store needs Cassandra {needed} or later; upgrade {', '.join(old)}")

    def health(self) -> Health:
        """Ask every node that is up for its clock and schema, within `CASSANDRA_PROBE_TIMEOUT_S`."""
        return ask_nodes(self.raw, self._settings.cassandra_datacenter, self._settings.cassandra_probe_timeout_s)

    def require_columns(self, needed: frozenset[str], health: Health) -> None:
        """Raise SchemaBehind if the keyspace lacks one of these `table.column`s.

        It asks a node only after the nodes have agreed on a new schema. Until the node responds, the last result holds.
        """
        node = next((node for node in health.nodes if node.schema_version), None)
        if node and health.schema_agreed and node.schema_version != self._known_schema[0]:
            found = read_columns(self.raw, self._store, node.address, self._settings.cassandra_probe_timeout_s)
            if found is not None:
                self._known_schema = node.schema_version, found
        version, present = self._known_schema
        if version and (missing := sorted(needed - present)):
            more = f" and {len(missing) - 1} more" if missing[1:] else ""
            raise SchemaBehind(
                f"The keyspace lacks the column {missing[0]}{more}, which this server uses: replace the server, or "
                "run `store-manager schema sync` of its version"
            )

    def unsafe_settings(self, addresses: Collection[str]) -> list[node_settings.UnsafeSetting]:
        """Ask these nodes for their settings, within `CASSANDRA_PROBE_TIMEOUT_S`."""
        return node_settings.find_unsafe(self.raw, addresses, self._settings.cassandra_probe_timeout_s)

    def availability(self) -> Availability:
        """Return which data can be read and written now, as far as this process knows. Asks no node."""
        settings = self._settings
        read, write = settings.cassandra_read_consistency, settings.cassandra_write_consistency
        report = settings.cassandra_report_consistency
        shown = (settings.cassandra_catalogue_consistency, settings.cassandra_stock_consistency)
        return Availability(
            reading=self._coverage("LOCAL_ONE") if settings.cassandra_stale_reads else min(map(self._coverage, shown)),
            # Every change includes a conditional write, which also needs the serial level.
            writing=min(self._coverage(write), self._coverage(settings.cassandra_serial_consistency)),
            exact=(
                ("orders and users", self._coverage(read), "CASSANDRA_READ_CONSISTENCY"),
                ("sales reports", self._coverage(report), "CASSANDRA_REPORT_CONSISTENCY"),
            ),
        )

    def _coverage(self, level: str) -> Coverage:
        return Coverage.of(*self._replicas.count_ranges(self._store, ConsistencyLevel.name_to_value[level]))

    def replication_factor(self) -> int:
        """Return the keyspace's replication factor, or the configured one if there is no keyspace yet."""
        return self._replicas.factor_of(self._store) or self._settings.cassandra_replication_factor

    def warnings(self, nodes: int) -> list[str]:
        """Return a warning for each failure that a data centre with this number of nodes would not survive."""
        settings, factor = self._settings, self.replication_factor()
        gaps = levels.describe_gaps(settings.cassandra_read_consistency, settings.cassandra_write_consistency, factor)
        return replication_warnings(settings, nodes, factor) + gaps

    @property
    def _store(self) -> str:
        return self.keyspace or self._settings.cassandra_keyspace

    def keyspace_age(self) -> KeyspaceAge | None:
        """Return the age of the keyspace, None if it has no tables. Asks the nodes."""
        return read_keyspace_age(self.session, self.keyspace) if self.keyspace else None

    def mark_down(self, addresses: Collection[str]) -> None:
        """Tell the driver that these nodes are down, because it may still consider a frozen node up.

        The driver then tries to reconnect, since other nodes that never noticed the failure would not report its end.
        """
        for host in self.cluster.metadata.all_hosts():
            if host.address in addresses and host.is_up is not False:
                host.set_down()
                self.cluster.profile_manager.on_down(host)
                self.cluster.control_connection.on_down(host)
                self.raw.on_down(host)
                self.cluster._start_reconnector(host, is_host_addition=False)

    def replica_work(self) -> Mapping[tuple[str, Kind], int]:
        """Ask each node that is up how many reads and writes it did, within `CASSANDRA_PROBE_TIMEOUT_S`."""
        return count_replica_work(self.raw, self._store, self._settings.cassandra_probe_timeout_s)

    def close(self) -> None:
        """Close the connection; statements in progress fail."""
        registered = connection._connections.get(_NAME)
        if registered is not None and registered.session is self.session:
            connection.unregister_connection(_NAME)
            models.DEFAULT_KEYSPACE = None
        self.cluster.shutdown()


_NAME = "default"


def connect(settings: Settings, keyspace: str | None = None) -> Database:
    """Open the connection that all Models use, by default in the configured keyspace.

    Raises `DatabaseUnavailable`, with a reason for people, if no node can be used.
    """
    if _NAME in connection._connections:
        raise RuntimeError("This process is already connected to the database")
    database = open_database(settings, keyspace or settings.cassandra_keyspace)
    models.DEFAULT_KEYSPACE = database.keyspace
    in_use.adopt(settings)
    connection.register_connection(_NAME, session=database.session, default=True)
    _log_state(database, settings)
    return database


def open_database(settings: Settings, keyspace: str | None = None) -> Database:
    """Open a connection that no Model uses, for schema tools or beside another one. Raises as `connect`."""
    suspects = Suspects()
    serial = ConsistencyLevel.name_to_value[settings.cassandra_serial_consistency]
    datacenters: set[str] = set()
    try:
        cluster = _make_cluster(settings, suspects, serial)
        raw = _start(cluster, datacenters)
    except DRIVER_ERRORS as error:
        raise DatabaseUnavailable(_explain(error, datacenters, settings)) from error
    raw.add_request_init_listener(partial(await_first_response, last_responses=suspects.last_responses))
    with suppress(ImportError):  # where no compiler was there to install all of the driver
        from store_manager.database.messages import Messages  # noqa: PLC0415 - it needs the compiled parts

        raw.client_protocol_handler = Messages
    # The timeout for preparing a statement, for which the driver has no public setting.
    raw._default_timeout = settings.cassandra_read_timeout_s
    replicas = Replicas(cluster.metadata, settings.cassandra_datacenter, suspects)
    session = PreparingSession(
        raw,
        serial_consistency=serial,
        replicas=replicas,
        prober=Prober(raw, suspects, settings.cassandra_probe_timeout_s),
        shortage_timeout_s=settings.cassandra_shortage_timeout_s,
    )
    return Database(raw, session, keyspace, settings, replicas)


class LargeBufferConnection(Cluster.connection_class):
    """The driver's connection, with fewer system calls: after each one, its thread waits for the interpreter's lock."""

    in_buffer_size = out_buffer_size = 65_536  # by default 4,096, a sixth of a page of products


class PersistentCluster(Cluster):
    """A cluster that also reconnects to nodes which hung, refused the password, or have other addresses now.

    The driver would never try them again. But a node that starts before the others can't read the passwords yet, and
    refuses even the right one. And all nodes may come back at new addresses, behind the names of `CASSANDRA_HOSTS`.
    """

    def __init__(self, *contact_points: Any, **options: Any) -> None:
        super().__init__(*contact_points, **options)
        self._reconnect_to_known = self.control_connection._reconnect_internal
        self.control_connection._reconnect_internal = self._reconnect

    def signal_connection_failure(
        self,
        host: Any,
        connection_exc: Exception,
        is_host_addition: bool,  # noqa: FBT001 - the driver's signature
        expect_host_to_be_down: bool = False,  # noqa: FBT001, FBT002
    ) -> bool:
        """Mark a node as down if its pool can't be opened. After a timeout, the driver leaves it up without a pool."""
        if expect_host_to_be_down:
            self.on_down(host, is_host_addition, expect_host_to_be_down)
            return True
        return bool(super().signal_connection_failure(host, connection_exc, is_host_addition))

    def _reconnect(self) -> Any:
        """Return a control connection to a known node or, if none responds, to one at a new address."""
        try:
            return self._reconnect_to_known()
        except NoHostAvailable:
            for endpoint in self._find_new_endpoints():
                host, _ = self.add_host(endpoint, signal=False)
                try:
                    made = self.control_connection._try_connect(host)  # learns the other nodes from this one
                except Exception:  # noqa: BLE001 - the driver tells no more than that it did not work
                    self.metadata.remove_host(host)
                    continue
                self.on_add(host, refresh_nodes=False)
                return made
            raise

    def _find_new_endpoints(self) -> list[DefaultEndPoint]:
        if not self._is_setup:  # the names have just been looked up
            return []
        found = _resolve_contact_points_to_string_map((name, self.port) for name in self.contact_points)
        endpoints = [DefaultEndPoint(*address) for addresses in found.values() for address in addresses or ()]
        return [endpoint for endpoint in endpoints if self.metadata.get_host(endpoint) is None]

    def _make_connection_factory(self, host: Any, *args: Any, **options: Any) -> Callable[[], Any]:
        connect = super()._make_connection_factory(host, *args, **options)

        def reconnect() -> Any:
            try:
                return connect()
            except AuthenticationFailed as error:
                raise ConnectionException(str(error), host.endpoint) from error

        return reconnect


def _make_cluster(settings: Settings, suspects: Suspects, serial: int) -> Cluster:
    return PersistentCluster(
        contact_points=list(settings.cassandra_hosts),
        port=settings.cassandra_port,
        protocol_version=ProtocolVersion.V5,
        execution_profiles=_make_profiles(settings, suspects, serial),
        auth_provider=_make_auth(settings),
        ssl_context=_make_tls(settings),
        connect_timeout=settings.cassandra_connect_timeout_s,
        control_connection_timeout=settings.cassandra_connect_timeout_s,
        idle_heartbeat_interval=settings.cassandra_heartbeat_s,
        idle_heartbeat_timeout=settings.cassandra_heartbeat_s,
        # By default the driver stops after 64 attempts, and never uses the node again.
        reconnection_policy=ExponentialReconnectionPolicy(
            base_delay=min(FIRST_RECONNECTION_S, settings.cassandra_reconnect_s),
            max_delay=settings.cassandra_reconnect_s,
            max_attempts=None,
        ),
        connection_class=LargeBufferConnection,
        executor_threads=8,
        prepare_on_all_hosts=False,
        # Without TCP_NODELAY, a request waits until the node has acknowledged the one before, which may take 40 ms.
        sockopts=[(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)],
        max_schema_agreement_wait=settings.schema_agreement_s,
    )


def _start(cluster: Cluster, datacenters: set[str]) -> Any:
    """Return the driver's session; on failure, add the data centres of the known nodes to `datacenters`."""
    try:
        # By default the driver waits for one node only, and the first requests would not use the others.
        return cluster.connect(wait_for_all_pools=True)
    except BaseException:
        datacenters.update(host.datacenter for host in cluster.metadata.all_hosts() if host.datacenter)
        cluster.shutdown()
        raise


def _make_profiles(settings: Settings, suspects: Suspects, serial: int) -> dict[Any, ExecutionProfile]:
    def profile(consistency: str, timeout_s: float, *, conditional: bool = False) -> ExecutionProfile:
        delay_ms = settings.cassandra_conditional_delay_ms if conditional else settings.cassandra_speculative_delay_ms
        return ExecutionProfile(
            load_balancing_policy=ReplicaPolicy(settings.cassandra_datacenter, suspects, spread=not conditional),
            retry_policy=IdempotentRetryPolicy(),
            consistency_level=ConsistencyLevel.name_to_value[consistency],
            serial_consistency_level=serial,
            request_timeout=timeout_s,
            row_factory=dict_factory,
            speculative_execution_policy=BudgetedSpeculation(delay_ms / 1000),
        )

    read, write = settings.cassandra_read_consistency, settings.cassandra_write_consistency
    return {
        Kind.READ: profile(read, settings.cassandra_read_timeout_s),
        Kind.WRITE: profile(write, settings.cassandra_write_timeout_s),
        Kind.CONDITIONAL: profile(write, settings.cassandra_conditional_timeout_s, conditional=True),
        EXEC_PROFILE_DEFAULT: profile(read, SCHEMA_CHANGE_S + settings.schema_agreement_s),
    }


def _make_auth(settings: Settings) -> PlainTextAuthProvider | None:
    if not settings.cassandra_username:
        return None
    return PlainTextAuthProvider(settings.cassandra_username, settings.cassandra_password)


def _make_tls(settings: Settings) -> ssl.SSLContext | None:
    if not settings.cassandra_tls:
        return None
    try:
        context = tls.make_client_context(settings.cassandra_tls_ca)
        if settings.cassandra_tls_cert:
            context.load_cert_chain(settings.cassandra_tls_cert, settings.cassandra_tls_key or None)
    except OSError as error:
        raise SettingError(
            "CASSANDRA_TLS_CA, CASSANDRA_TLS_CERT or CASSANDRA_TLS_KEY can't be used: each must be a readable PEM "
            f"file, and the key must belong to the certificate ({error.strerror or error})"
        ) from error
    return context


# The driver keeps only the text of an error that occurs while it connects.
_TLS_REASON = re.compile(r"\[SSL: \w+\] (.+?)(?: \(_ssl|$)")


def _explain(error: Exception, datacenters: set[str], settings: Settings) -> str:
    where = f"{', '.join(settings.cassandra_hosts)} (port {settings.cassandra_port})"
    if isinstance(error, UnresolvableContactPoints):
        return f"CASSANDRA_HOSTS can't be resolved: {', '.join(settings.cassandra_hosts)}"
    causes = causes_of(error)
    if any(isinstance(cause, AuthenticationFailed) for cause in causes):
        return f"Cassandra at {where} refuses the user or password: check CASSANDRA_USERNAME and CASSANDRA_PASSWORD"
    for reason in (_TLS_REASON.search(str(cause)) for cause in causes):
        if reason:
            return f"TLS with Cassandra at {where} failed ({reason[1]}): check CASSANDRA_TLS_CA and CASSANDRA_TLS_CERT"
    if datacenters and settings.cassandra_datacenter not in datacenters:
        named = ", ".join(sorted(datacenters))
        return f"CASSANDRA_DATACENTER is {settings.cassandra_datacenter!r}, but the nodes at {where} are in: {named}"
    message = f"No Cassandra node responds at {where}: check that it runs, and CASSANDRA_HOSTS and CASSANDRA_PORT"
    # A node that refuses the certificate closes the connection, and its reason may be lost.
    return f"{message}, and that it accepts CASSANDRA_TLS_CERT" if settings.cassandra_tls else message


def describe_survival(settings: Settings, nodes: int, factor: int) -> str:
    """Return a sentence that says what goes on working while nodes are down."""
    used = (
        settings.cassandra_read_consistency,
        settings.cassandra_write_consistency,
        settings.cassandra_serial_consistency,
    )
    required = max(levels.required_replicas(ConsistencyLevel.name_to_value[level], factor) for level in used)
    replicas = min(factor, nodes)
    spare, stale = replicas - required, replicas - 1
    if spare < 0:
        return f"nothing: {required} replicas must respond, but there is only {replicas}"
    survives = f"everything works with {spare} node{'s' if spare > 1 else ''} down"
    if stale > spare and settings.cassandra_stale_reads:
        survives = survives if spare else "with a node down, its rows can't be written"
        return f"{survives}; with {stale} down, products and stocks can still be read"
    return survives if spare else "nothing: with a node down, its rows can be neither read nor written"


def _log_state(database: Database, settings: Settings) -> None:
    health = database.health()
    log.info(
        "database_connected",
        nodes=[node.address for node in health.nodes],
        keyspace=database.keyspace,
        survives=describe_survival(settings, len(health.nodes), database.replication_factor()),
    )
    unsafe = database.unsafe_settings([node.address for node in health.nodes if node.schema_version])
    for warning in [*database.warnings(len(health.nodes)), *health.warnings, *(one.warning for one in unsafe)]:
        log.warning("database_warning", reason=warning)
