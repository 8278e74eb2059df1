"""Configures logging: one line for each event on standard error, as JSON for machines or text for people.

An event has a static name, and its data in fields. Every line that is logged during a request has the request's id. The
logs of libraries have the same format. Under the shop's systemd unit, an event is a sentence with its priority instead.
"""

from __future__ import annotations

import logging
import os
import re
import sys
from contextvars import ContextVar
from functools import partial
from typing import TYPE_CHECKING, Any, NoReturn

import orjson
import structlog

from store_manager import clocks, log_outages, log_sentences
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown
from store_manager.utils import journald
from store_manager.utils.journald import Priority

if TYPE_CHECKING:
    from collections.abc import MutableMapping

WATCH_HEADER = "X-Store-Watch"
"""`run` asks its own server again and again whether it is ready. With this header, that is not logged."""

request_id: ContextVar[str | None] = ContextVar("request_id", default=None)
"""The id of the request that is being handled: every line has it."""

caller: ContextVar[str | None] = ContextVar("caller", default=None)
"""The name of who sent it, if that is known: every line has it."""

muted_warnings: set[str] = set()
"""The names or reasons of the warnings that this process does not log, because the operator has been told."""

_DETAILS = frozenset(("request", "database_connected", "read_lowered"))
"""The events that the journal shows only with LOG_LEVEL=DEBUG."""

_TOLD_OTHERWISE = re.compile(r"cassandra\.(cluster|connection|pool|io)\b|_granian\S* Unexpected exit from worker")
"""The same for these loggers and messages of libraries, because the store tells of an outage in its own words."""


def configure(level: str, log_format: str, *, is_final: bool = False) -> None:
    """Log the events of this level and above in the whole process; the format is `json` or `console`.

    Once it `is_final`, no later call changes anything, and each line costs less.
    """
    if journald.is_wanted():
        _configure_journal(level, is_final=is_final)
        return
    render: list[Any] = (
        [structlog.processors.format_exc_info, _write_json]
        if log_format == "json"
        else [_write_time, _console_renderer()]
    )
    structlog.configure(
        processors=[_complete, *render],
        wrapper_class=structlog.make_filtering_bound_logger(logging.getLevelNamesMapping()[level]),
        logger_factory=_LineWriter if is_final else structlog.WriteLoggerFactory(sys.stderr),
        cache_logger_on_first_use=is_final,
    )
    handler = logging.StreamHandler(sys.stderr)
    handler.setFormatter(
        structlog.stdlib.ProcessorFormatter(
            foreign_pre_chain=[_complete, structlog.stdlib.add_logger_name, _drop_driver_traceback],
            processors=[structlog.stdlib.ProcessorFormatter.remove_processors_meta, *render],
        )
    )
    _log_libraries(handler, level)


def _log_libraries(handler: logging.Handler, level: str) -> None:
    handler.addFilter(_is_not_needless_advice)
    handler.addFilter(partial(_is_not_repeated_failure, {}))
    root = logging.getLogger()
    root.handlers[:] = [handler]
    root.setLevel(max(logging.WARNING, logging.getLevelNamesMapping()[level]))


def _configure_journal(level: str, *, is_final: bool) -> None:
    journald.take_over_stderr()
    structlog.configure(
        processors=[_complete, partial(_write_to_journal, Priority[level])],
        wrapper_class=structlog.make_filtering_bound_logger(logging.getLevelNamesMapping()[level]),
        cache_logger_on_first_use=is_final,
    )
    _log_libraries(_JournalHandler(Priority[level]), level)


def _write_to_journal(lowest: Priority, _: Any, level: str, event: MutableMapping[str, Any]) -> NoReturn:
    """Write an event of the store. A warning that is logged while the database's error is handled goes to the watch."""
    priority = Priority.DEBUG if event["event"] in _DETAILS else Priority[level.upper()]
    handled, attached = sys.exception(), event.get("exc_info")
    error = handled if attached is True else attached
    watch = log_outages.watch
    if watch and priority is Priority.WARNING and isinstance(handled, DatabaseUnavailable | OutcomeUnknown):
        watch.hold(log_sentences.describe(event))
        priority = Priority.DEBUG
    if priority <= lowest:
        journald.write(log_sentences.describe(event, error), priority)
    raise structlog.DropEvent


class _JournalHandler(logging.Handler):
    """Writes the records of libraries to the journal."""

    def __init__(self, lowest: Priority) -> None:
        super().__init__()
        self._lowest = lowest

    def emit(self, record: logging.LogRecord) -> None:
        message = record.getMessage()
        is_detail = _TOLD_OTHERWISE.match(f"{record.name} {message}")
        priority = Priority.DEBUG if is_detail else Priority.__members__.get(record.levelname, Priority.WARNING)
        if priority <= self._lowest:
            first, _, rest = message.partition("\n")
            error = record.exc_info[1] if record.exc_info else None
            event = {"event": first, "logger": record.name, "detail": rest}
            journald.write(log_sentences.describe(event, error), priority)


class _LineWriter:
    """Writes each line by a call of the system, without the lock at which the threads of a busy server would queue."""

    def __init__(self, *_: Any) -> None:
        self._file = sys.stderr.fileno()

    def write(self, line: str) -> None:
        """Write a line."""
        rest = f"{line}\n".encode(errors="backslashreplace")
        while rest:  # all of it goes at once, unless a signal interrupts that
            rest = rest[os.write(self._file, rest) :]

    debug = info = warning = error = critical = write


def _complete(_: Any, level: str, event: MutableMapping[str, Any]) -> MutableMapping[str, Any]:
    """Add what every line has: the request and its caller, the level, the time."""
    if level == "warning" and not muted_warnings.isdisjoint((event["event"], str(event.get("reason")))):
        raise structlog.DropEvent
    if (known := request_id.get()) is not None:
        event["request_id"] = known
    if (name := caller.get()) is not None:
        event["caller"] = name
    event["level"] = level
    event["timestamp"] = clocks.system_time()
    return event


def _write_time(_: Any, __: str, event: MutableMapping[str, Any]) -> MutableMapping[str, Any]:
    event["timestamp"] = event["timestamp"].isoformat().replace("+00:00", "Z")
    return event


def _console_renderer() -> Any:
    """Return the form for people; its tracebacks show no variables, which may hold access keys."""
    return structlog.dev.ConsoleRenderer(colors=sys.stderr.isatty(), exception_formatter=structlog.dev.plain_traceback)


def _is_not_needless_advice(record: logging.LogRecord) -> bool:
    """Leave out the nodes' advice against wide batches, which are by design, and for a repair, which follows anyway.

    Also leave out that a type has a field of a later release: the driver writes null, and would log the whole value.
    """
    # Long texts take the batch of an import a little past the warning's 5 KiB. Cassandra refuses one only at 50 KiB.
    large_batch = r"Batch for \[\w+\.location_sums\]|Batch for \[[^]]+\] is of size \d{4},"
    meant = rf"Server warning: (Unlogged batch covering|{large_batch}|When increasing replication)"
    return not re.match(rf"{meant}|field \w+ is part of the UDT ", record.getMessage())


def _is_not_repeated_failure(reasons: dict[str, str], record: logging.LogRecord) -> bool:
    """Leave out the driver's attempts to reach a node again, every two seconds, while they fail for the same reason."""
    found = re.match(
        r"Error attempting to reconnect to (\S+), scheduling retry in \S+ seconds: (.*)", record.getMessage()
    )
    if not found:
        return True
    node, reason = found.groups()
    is_new, reasons[node] = reasons.get(node) != reason, reason
    return is_new


def _drop_driver_traceback(_: Any, __: str, event: MutableMapping[str, Any]) -> MutableMapping[str, Any]:
    """Leave out the driver's tracebacks: while a node is down, each attempt to reconnect would log one."""
    if str(event.get("logger")).startswith("cassandra"):
        event.pop("exc_info", None)
    return event


def _write_json(_: Any, __: str, event: MutableMapping[str, Any]) -> str:
    return orjson.dumps(event, default=str, option=orjson.OPT_UTC_Z).decode()
