"""Opens the connection, and retries in the background until the database responds.

Once connected, the driver itself reconnects to nodes.
"""

from __future__ import annotations

import threading
from typing import TYPE_CHECKING

import structlog

from store_manager.errors import DatabaseUnavailable, OutcomeUnknown, SchemaBehind, SettingError

if TYPE_CHECKING:
    from collections.abc import Callable

    from store_manager.database.connections import Database

FIRST_PAUSE_S = 0.5
MAX_PAUSE_S = 5.0

log = structlog.get_logger(__name__)


class DatabaseConnector:
    """Holds the database once `connect` has succeeded, the statements are prepared, and `check` has found no fault.

    `check` raises SettingError if the settings do not fit the data. If the keyspace lacks a table or a column,
    `explain` may raise a SchemaBehind that says more.
    """

    def __init__(
        self,
        connect: Callable[[], Database],
        check: Callable[[], None] = lambda: None,
        explain: Callable[[], None] = lambda: None,
    ) -> None:
        self._connect = connect
        self._check = check
        self._explain = explain
        self._connected: Database | None = None
        self._ready: Database | None = None
        self._reason: DatabaseUnavailable | SchemaBehind = DatabaseUnavailable(
            "The service is connecting to the database."
        )
        self._closing = threading.Event()

    def start(self) -> None:
        """Try to connect once; after a failure, return and continue in the background. Raises as `check`."""
        if not self._try():
            self._try_in_background()

    def suspend(self, reason: DatabaseUnavailable) -> None:
        """Withhold the database until `check` finds no fault again."""
        log.warning("database_not_ready", reason=reason.message)
        self._reason = reason
        self._ready = None
        self._try_in_background()

    def require(self) -> Database:
        """Return the database. While it is not ready, raises the reason: DatabaseUnavailable or SchemaBehind."""
        if self._ready is None:
            raise type(self._reason)(self._reason.message)
        return self._ready

    def close(self) -> None:
        """Stop trying, and close the connection."""
        self._closing.set()
        if self._connected is not None:
            self._connected.close()

    def _try_in_background(self) -> None:
        threading.Thread(target=self._keep_trying, name="database-connector", daemon=True).start()

    def _keep_trying(self) -> None:
        pause_s = FIRST_PAUSE_S
        while not self._closing.wait(pause_s):
            try:
                if self._try():
                    return
            except SettingError as error:  # the next start will refuse it
                log.error("database_refused", reason=error.message)  # noqa: TRY400 - the reason says it all
                self._reason = DatabaseUnavailable(error.message)
                return
            except Exception:  # without this thread, the service would never connect
                log.exception("database_attempt_failed")
            pause_s = min(2 * pause_s, MAX_PAUSE_S)

    def _prepare(self, database: Database) -> None:
        try:
            database.prepare()
        except SchemaBehind:
            self._explain()
            raise

    def _try(self) -> bool:
        try:
            if self._connected is None:
                self._connected = self._connect()
            self._prepare(self._connected)
            self._check()
        except (DatabaseUnavailable, OutcomeUnknown, SchemaBehind) as error:  # `check` writes at the first start
            if str(error) != str(self._reason):  # log each reason once, not each attempt
                log.warning("database_not_ready", reason=error.message)
            self._reason = DatabaseUnavailable(error.message) if isinstance(error, OutcomeUnknown) else error
            return False
        self._ready = self._connected
        return True
