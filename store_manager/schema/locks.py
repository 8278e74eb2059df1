"""The schema lock: one process at a time changes the schema, by a lease on a row that only conditional writes change.

The row has a version that only grows. The holder renews its lease by writing the next version, and runs a statement
only while enough of the lease is left by its own clock. A process that takes over the lock of another one has first
seen the same version for a whole lease, by its own clock. So the clocks of two machines are never compared.

The lock can't stop a statement that was sent in time and is executed late, because DDL has no condition. Therefore
every step can be run twice without harm.
"""

from __future__ import annotations

import getpass
import os
import random
import socket
import threading
import time
from contextlib import contextmanager, suppress
from functools import partial
from typing import TYPE_CHECKING, Any
from uuid import UUID, uuid4

from store_manager.database.context import deadline
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown, StoreError
from store_manager.schema import own_tables
from store_manager.schema.errors import TRANSIENT_ERRORS, LockHeld, LockLost
from store_manager.schema.own_tables import SchemaLock

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from store_manager.database.connections import Database

RENEWALS = 5
"""How many times a lease is renewed in the time that it lasts."""

MARGIN = 1 / 3
"""The part of a lease that must be left when a statement is sent: the statement has to be executed within it."""

POLL_S = 0.5
RELEASE_S = 5.0
ATTEMPT_S = 10.0

# Includes the time for which the machine sleeps, where the system has such a clock.
_now_s: Callable[[], float] = partial(time.clock_gettime, getattr(time, "CLOCK_BOOTTIME", time.CLOCK_MONOTONIC))


def describe_process() -> str:
    """Return this process as an operator can find it: host, process id, user."""
    try:
        user = getpass.getuser()
    except KeyError, OSError:  # a container may run under a user id without a name
        user = str(os.getuid())
    return f"{socket.gethostname()}, process {os.getpid()}, user {user}"


def describe_lock(lock: SchemaLock | None) -> str:
    """Return who holds the lock, since when and why."""
    if lock is None or lock.holder_id is None:
        return "nobody holds it"
    since = "" if lock.taken_at is None else f" since {lock.taken_at:%Y-%m-%d %H:%M:%S} UTC"
    return f"{lock.holder} holds it{since} for {lock.purpose}"


def release(database: Database, seen: SchemaLock) -> bool:
    """Free the lock if it still has the version that was `seen`; return whether it had."""
    return own_tables.change_lock(database, seen, _next_version(seen, holder_id=None))


def find_held(database: Database) -> SchemaLock | None:
    """Return the lock if a process holds it."""
    lock = own_tables.find_lock(database, serial=True) if own_tables.exist(database) else None
    return None if lock is None or lock.holder_id is None else lock


def take_away(database: Database, seen: SchemaLock) -> None:
    """Free the lock of a dead process, and record that. Raises LockHeld if it was renewed since it was `seen`."""
    if not release(database, seen):
        raise LockHeld("The holder has just renewed the lock, so it is still working: nothing was changed")
    own_tables.record_event(database, own_tables.UNLOCK, f"taken away: {describe_lock(seen)}", describe_process())


def _next_version(lock: SchemaLock, **changes: Any) -> SchemaLock:
    return SchemaLock(**(vars(lock) | {"version": lock.version + 1} | changes))


class Lease:
    """The lock while this process holds it; a thread renews it until `stop`."""

    def __init__(self, database: Database, lock: SchemaLock, renewed_at_s: float) -> None:
        self._database = database
        self._lock = lock
        self._renewed_at_s = renewed_at_s
        """When the last renewal was sent, not acknowledged: the lease is over for this process first."""
        self._lost: str | None = None
        self._renewing = threading.Lock()
        self._ending = threading.Event()
        self._thread = threading.Thread(target=self._renew_until_stopped, name="schema-lease", daemon=True)
        self._thread.start()

    @property
    def holder(self) -> str:
        """This process, as an operator can find it."""
        return str(self._lock.holder)

    def require(self) -> None:
        """Return if a statement may be sent now; raises LockLost if another process may hold the lock, or may soon.

        To be called before each statement. It renews the lease first, so that a holder notices `schema unlock`.
        """
        with suppress(DatabaseUnavailable, OutcomeUnknown):  # then the rest of the lease decides
            self._renew()
        if self._lost is None and self._left_s() < MARGIN * self._lock.lease_s:
            self._lost = "it could not be renewed in time"
        if self._lost is not None:
            raise LockLost(
                f"The schema lock was lost ({self._lost}), so nothing more was run: run the sync again; it continues "
                "from there"
            )

    def stop(self) -> None:
        """Stop renewing, and free the lock; if the database does not respond, others wait until the lease is over."""
        self._ending.set()
        self._thread.join()
        if self._lost is None:
            with suppress(DatabaseUnavailable, OutcomeUnknown), deadline(RELEASE_S):
                self._release()

    def _release(self) -> None:
        lock = self._lock
        while not release(self._database, lock):
            found = own_tables.find_lock(self._database, serial=True)
            if found is None or found.holder_id != lock.holder_id:
                return
            lock = found  # a renewal without a response has applied

    def _left_s(self) -> float:
        return float(self._renewed_at_s + self._lock.lease_s - _now_s())

    def _renew_until_stopped(self) -> None:
        while not self._ending.wait(self._lock.lease_s / RENEWALS) and self._lost is None:
            with suppress(StoreError):  # the next renewal may succeed, until the lease is over
                self._renew()

    def _renew(self) -> None:
        with self._renewing:
            while self._lost is None and not self._try_to_renew():
                pass

    def _try_to_renew(self) -> bool:
        """Write the next version; return whether that renewed the lease, or note that it is lost."""
        if self._left_s() <= 0:
            self._lost = "its lease ended before it could be renewed"
            return False
        sent_at_s = _now_s()
        wanted = _next_version(self._lock)
        with deadline(self._left_s()):
            if own_tables.change_lock(self._database, self._lock, wanted):
                self._lock, self._renewed_at_s = wanted, sent_at_s
                return True
            found = own_tables.find_lock(self._database, serial=True)
        if found is not None and found.holder_id == self._lock.holder_id:
            self._lock = found  # an earlier renewal without a response has applied
        else:
            self._lost = describe_lock(found) if found else "its row is gone"
        return False


@contextmanager
def hold(
    database: Database,
    purpose: str,
    *,
    lease_s: float,
    wait_s: float,
    on_progress: Callable[[str], object] = lambda _sentence: None,
) -> Iterator[Lease]:
    """Hold the lock inside; raises LockHeld, which names the holder, if it is not free within `wait_s`.

    `on_progress` gets a sentence that names each process for which this one waits.
    """
    lease = _wait(database, purpose, lease_s=lease_s, end_s=_now_s() + wait_s, on_progress=on_progress)
    try:
        yield lease
    finally:
        lease.stop()


def _wait(
    database: Database, purpose: str, *, lease_s: float, end_s: float, on_progress: Callable[[str], object]
) -> Lease:
    watch = _Watch(uuid4())
    while True:
        # A node that does not know the lock's table yet, or does not respond, may do so next time.
        failed: Exception | None = None
        try:
            seen = own_tables.find_lock(database)
            if watch.may_take(seen):
                lease = _try_to_take(database, seen, watch.holder_id, purpose, lease_s)
                if lease is not None:
                    return lease
        except TRANSIENT_ERRORS as error:
            failed = error
        if _now_s() > end_s:
            raise failed or LockHeld(
                f"The schema lock is not free: {describe_lock(watch.seen)}. Wait for that process or, if it is "
                "certainly gone, free the lock by `store-manager schema unlock`"
            )
        if failed is not None and not watch.has_failed:
            on_progress(f"The schema lock can't be read or taken yet: {failed}")
        elif watch.has_new_holder:
            on_progress(f"Waiting for the schema lock: {describe_lock(watch.seen)}")
        watch.has_failed = failed is not None
        time.sleep(random.uniform(POLL_S / 2, POLL_S))  # noqa: S311 - spreads the attempts, keeps no secret


def _try_to_take(
    database: Database, seen: SchemaLock | None, holder_id: UUID, purpose: str, lease_s: float
) -> Lease | None:
    wanted = SchemaLock(
        name=own_tables.LOCK,
        version=1 if seen is None else seen.version + 1,
        holder_id=holder_id,
        holder=describe_process(),
        purpose=purpose,
        lease_s=lease_s,
        taken_at=own_tables.now(),
    )
    sent_at_s = _now_s()
    with deadline(ATTEMPT_S):
        applied = own_tables.change_lock(database, seen, wanted)
    return Lease(database, wanted, sent_at_s) if applied else None


class _Watch:
    """What a waiting process has seen of the lock, and since when the version has not changed, by its own clock."""

    def __init__(self, holder_id: UUID) -> None:
        self.holder_id = holder_id
        self.seen: SchemaLock | None = None
        self.has_new_holder = False
        self.has_failed = False
        self._unchanged_since_s = 0.0

    def may_take(self, seen: SchemaLock | None) -> bool:
        """Note how the lock is now; tell whether no other process can hold it any more."""
        before, self.seen, self.has_new_holder = self.seen, seen, False
        # It has our id if an earlier attempt to take it applied without a response.
        if seen is None or seen.holder_id in {None, self.holder_id}:
            return True
        self.has_new_holder = before is None or before.holder_id != seen.holder_id
        if before is None or before.version != seen.version:
            self._unchanged_since_s = _now_s()
            return False
        return bool(_now_s() - self._unchanged_since_s >= seen.lease_s)
