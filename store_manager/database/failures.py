"""Translates the driver's errors into the store's: nothing was changed, nobody knows, or the schema is outdated.

No other module reads a driver's error.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, NoReturn

from cassandra import (
    ConsistencyLevel,
    CoordinationFailure,
    DriverException,
    InvalidRequest,
    OperationTimedOut,
    RequestValidationException,
    Timeout,
    Unauthorized,
    Unavailable,
)
from cassandra.cluster import NoHostAvailable
from cassandra.connection import ConnectionBusy, ConnectionException
from cassandra.pool import NoConnectionsAvailable
from cassandra.protocol import ErrorMessage, SyntaxException

from store_manager.database.statements import Kind
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown, SchemaBehind, StoreError

if TYPE_CHECKING:
    from store_manager.database.replicas import Shortage

DRIVER_ERRORS = (
    DriverException,
    ErrorMessage,  # errors for which the driver has no exception, such as 0x1700, arrive as the message itself
    NoHostAvailable,
    NoConnectionsAvailable,
    ConnectionException,
    ConnectionBusy,
)

_MISSING = re.compile(
    r"unconfigured table|undefined column|(?:table|keyspace) \S+ does(?: not|n't) exist",
    re.IGNORECASE,
)


_NO_REASON, _INCOMPATIBLE_SCHEMA = 0, 3
"""Why a replica failed a read if it does not know a column yet. Older versions of Cassandra give no reason."""


class ReplicasBehind(DatabaseUnavailable):
    """Replicas could not serve a read, perhaps because they don't know the latest schema change yet."""


class WriteUnreadable(OutcomeUnknown):
    """Replicas failed a plain write. While a column is added, they may be unable to read it, whatever its table."""


class CopyRefused(OutcomeUnknown):
    """A conditional write was sent to several nodes, and one refused it, perhaps after another had applied it."""


def translate(error: Exception, kind: Kind, attempts: int, shortage: Shortage | None = None) -> Exception:
    """Return the store's error for a driver's error.

    `attempts` is the number of nodes that the statement was sent to, `shortage` what this process knew before it was
    sent. An error in the statement itself is returned unchanged, because it is a bug.
    """
    if {lacks_schema(cause) for cause in causes_of(error)} == {True}:
        return SchemaBehind("The keyspace lacks a table or column that the store uses: run `store-manager schema sync`")
    if {type(cause) for cause in causes_of(error)} == {Unauthorized}:
        return DatabaseUnavailable("The service's database user lacks a permission: see docs/how-to/service.md")
    return error if _is_bug(error) else _translate_outcome(error, kind, attempts, shortage)


def raise_translated(error: Exception, kind: Kind, attempts: int, shortage: Shortage | None = None) -> NoReturn:
    """Raise what `translate` returns."""
    translated = translate(error, kind, attempts, shortage)
    if translated is error:
        raise error
    raise translated from error


def is_shortage(error: StoreError) -> bool:
    """Return whether too few replicas can be reached, so that an immediate retry would fail, too."""
    return _ALIVE in error.details


def lacks_schema(error: Exception) -> bool:
    """Return whether a node refused a statement because it does not know the table or column."""
    return isinstance(error, InvalidRequest) and _MISSING.search(str(error)) is not None


def may_succeed_elsewhere(error: Exception) -> bool:
    """Return whether another node may accept a statement that this one refused.

    A node that was cut off or frozen may not know the latest schema yet, or be unable to read the permissions. The
    error does not tell this from a table or a permission that is really missing.
    """
    return isinstance(error, Unauthorized) or lacks_schema(error)


def is_final(error: Exception) -> bool:
    """Return whether no other node could do better: the time is over, or the statement itself is wrong."""
    return isinstance(error, OperationTimedOut) or (_is_bug(error) and not may_succeed_elsewhere(error))


def _is_bug(error: Exception) -> bool:
    return isinstance(error, (RequestValidationException, SyntaxException))


def _translate_outcome(error: Exception, kind: Kind, attempts: int, shortage: Shortage | None) -> StoreError:
    if kind is Kind.READ and _may_be_schema_lag(error):
        if _INCOMPATIBLE_SCHEMA in _list_reasons(error):
            return ReplicasBehind("Some nodes don't know the latest schema change yet")
        return ReplicasBehind("A node failed the read without a reason; its log says why")
    if kind is Kind.WRITE and _may_be_schema_lag(error):
        return WriteUnreadable("Some nodes failed the write; it may have been applied")
    causes = causes_of(error)
    missing = _count_missing([cause for cause in causes if isinstance(cause, Unavailable)], shortage)
    if kind is Kind.READ or attempts == 0:
        return DatabaseUnavailable(_describe_missing(missing) or "The database did not respond", **missing)
    if sum(_is_certain(cause, kind) for cause in causes) == attempts:
        reason = _describe_missing(missing) or "Every node refused the write"
        return DatabaseUnavailable(f"{reason}; nothing was written", **missing)
    return OutcomeUnknown("The database did not respond; the write may have been applied", **missing)


_REQUIRED, _ALIVE = "replicas_required", "replicas_alive"


def causes_of(error: Exception) -> list[Any]:
    """Return the error of each node that was tried, or the error itself if it names none."""
    errors = error.errors if isinstance(error, NoHostAvailable) else None
    # Without a node in the data centre, `errors` is a list of hosts.
    return list(errors.values()) if isinstance(errors, dict) else [error]


def _is_certain(cause: Any, kind: Kind) -> bool:
    """Return whether a coordinator refused a statement before it asked any replica.

    A conditional write may be refused for want of replicas in its last phase, after it was decided; in its first phase
    the error names the serial level.
    """
    if isinstance(cause, Unavailable):
        return kind is Kind.WRITE or ConsistencyLevel.is_serial(cause.consistency)
    return may_succeed_elsewhere(cause)


def _count_missing(refusals: list[Unavailable], shortage: Shortage | None) -> dict[str, int]:
    if refusals:
        return {_REQUIRED: refusals[0].required_replicas, _ALIVE: refusals[0].alive_replicas}
    return {_REQUIRED: shortage.required, _ALIVE: shortage.alive} if shortage else {}


def _describe_missing(missing: dict[str, int]) -> str:
    return f"{missing[_REQUIRED]} replicas must respond, but only {missing[_ALIVE]} can be reached" if missing else ""


def _may_be_schema_lag(error: Exception) -> bool:
    """Return whether replicas may have failed because they don't know a column yet.

    A coordinator asks them for every column that it knows, even if the statement selects fewer. After such a read,
    a replica of Cassandra 4.1 may also misread the next message.
    """
    reasons = _list_reasons(error)
    return bool(reasons) and reasons <= {_NO_REASON, _INCOMPATIBLE_SCHEMA}


def _list_reasons(error: Exception) -> set[int]:
    return set((error.error_code_map or {}).values()) if isinstance(error, CoordinationFailure) else set()


TOO_FEW_ALIVE, TOO_FEW_RESPONDED, NO_RESPONSE = "TOO_FEW_ALIVE", "TOO_FEW_ANSWERED", "NO_ANSWER"


@dataclass(frozen=True)
class Failure:
    """Why a statement failed: how many replicas the level requires, and how many were found.

    `reason` is `TOO_FEW_ALIVE` if the coordinator did not even ask, `TOO_FEW_RESPONDED` if too few responded in time,
    and `NO_RESPONSE` without a response from any coordinator, in which case both numbers are None.
    """

    reason: str
    required: int | None = None
    found: int | None = None


def explain(error: Exception) -> Failure:
    """Return why a statement failed, from the driver's error."""
    if isinstance(error, Unavailable):
        return Failure(TOO_FEW_ALIVE, error.required_replicas, error.alive_replicas)
    if isinstance(error, (Timeout, CoordinationFailure)) and error.required_responses is not None:
        return Failure(TOO_FEW_RESPONDED, error.required_responses, error.received_responses)
    if isinstance(error, NoHostAvailable) and isinstance(error.errors, dict):  # retried until no node was left
        failures = [explain(cause) for cause in error.errors.values() if isinstance(cause, Exception)]
        return next((failure for failure in reversed(failures) if failure.required is not None), Failure(NO_RESPONSE))
    return Failure(NO_RESPONSE)
