"""Asks Linux what granian does not report about a connection: whether its client is silent, or has hung up."""

from __future__ import annotations

import os
import select
import socket
import stat
import struct
import sys
import threading
import time
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Container, Iterator

IS_LINUX = sys.platform == "linux"

CHECK_S = 2.0
"""The interval at which connections are looked at."""

CLOSING_S, CLOSING_PAUSE_S = 1.0, 0.01
"""How long granian may take to close a connection that its client has closed, and how often that is checked."""

_SENT_MS, _RECEIVED_MS, _SEGMENTS_RECEIVED, _SEGMENTS_SENT = 44, 52, 152, 156
"""Where `struct tcp_info` of Linux holds how long ago data was last sent and received, and how many segments were."""

_LISTEN = "0A"
"""The state of a listening socket in `/proc/net/tcp`."""

in_progress: dict[int, tuple[str, float]] = {}
"""By the system's id of a thread: the address of the client whose complete request it is handling, and since when."""


def cut_off_silent_clients(port: int, timeout_s: float) -> None:
    """Watch the connections to this port of this process, in the background.

    A connection is cut off when its client has begun a request and sent nothing more for `timeout_s`. A client that
    waits for a slow response looks the same, and granian does not name its port. So all connections from its address
    stay until that response is sent. Only Linux tells when a connection was last used; elsewhere nobody is cut off.
    """
    if IS_LINUX:
        threading.Thread(target=_watch, args=(port, timeout_s), name="silent-clients", daemon=True).start()


def _watch(port: int, timeout_s: float) -> None:
    waiting: set[str] = set()
    while True:
        time.sleep(CHECK_S)
        slow = {client for client, since_s in in_progress.copy().values() if time.monotonic() - since_s > timeout_s / 2}
        spared, waiting = waiting | slow, slow  # a response that is just ready may not be sent yet
        for number in _list_sockets():
            with suppress(OSError):  # closed meanwhile, or no connection
                cut_off_if_silent(number, port, timeout_s, spared)


def cut_off_if_silent(number: int, port: int, timeout_s: float, spared: Container[str] = ()) -> None:
    """Cut off the client of this socket if it is silent in a request to this port, unless its address is spared."""
    with socket.socket(fileno=os.dup(number)) as connection:
        if not _is_at(connection, port) or connection.getpeername()[0] in spared:  # the listener raises OSError
            return
        info = connection.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 256)
        sent_ms, received_ms, received, sent = (
            struct.unpack_from("I", info, offset)[0]
            for offset in (_SENT_MS, _RECEIVED_MS, _SEGMENTS_RECEIVED, _SEGMENTS_SENT)
        )
        is_in_request = received and (not sent or received_ms < sent_ms)
        if is_in_request and received_ms > timeout_s * 1000:
            # The thread that waits for the body reads its end, and can still respond.
            connection.shutdown(socket.SHUT_RD)


def has_broken_request(port: int, client: str) -> bool:
    """Return whether a connection from this address has ended in the middle of a request body. Needs Linux.

    granian keeps such a connection open for the response, and closes every other ended one at once. It does not name
    the client's port, so the connection may be that of another request from the same address.
    """
    ended, deadline_s = _find_ended(port, client), time.monotonic() + CLOSING_S
    while ended and time.monotonic() < deadline_s:
        time.sleep(CLOSING_PAUSE_S)
        ended &= _find_ended(port, client)
    return bool(ended)


def is_listening(pid: int, port: int) -> bool:
    """Tell whether a process accepts connections at this port."""
    if not IS_LINUX:  # there, granian's workers share the socket of the main process
        return True
    for table in ("tcp", "tcp6"):
        with suppress(OSError):  # no IPv6, or the process has closed a file or ended meanwhile
            rows = [line.split() for line in Path("/proc/net", table).read_text(encoding="ascii").splitlines()]
            listeners = {f"socket:[{row[9]}]" for row in rows if row[1].endswith(f":{port:04X}") and row[3] == _LISTEN}
            if any(str(file.readlink()) in listeners for file in Path(f"/proc/{pid}/fd").iterdir()):
                return True
    return False


def _find_ended(port: int, client: str) -> set[int]:
    """Return the inodes of this client's connections on which nothing more can arrive."""
    poll, ended = select.poll(), set()
    for number in _list_sockets():
        poll.register(number, select.POLLRDHUP)
    for number, _ in poll.poll(0):
        with suppress(OSError), socket.socket(fileno=os.dup(number)) as connection:
            if _is_at(connection, port) and _may_be_from(connection, client):
                ended.add(os.fstat(connection.fileno()).st_ino)
    return ended


def _may_be_from(connection: socket.socket, client: str) -> bool:
    try:
        return bool(connection.getpeername()[0] == client)
    except OSError:  # a connection that was reset has no peer any more
        return True


def _is_at(connection: socket.socket, port: int) -> bool:
    return connection.family in (socket.AF_INET, socket.AF_INET6) and connection.getsockname()[1] == port


def _list_sockets() -> Iterator[int]:
    for file in os.scandir("/proc/self/fd"):
        with suppress(OSError):  # closed meanwhile
            if stat.S_ISSOCK(file.stat().st_mode):
                yield int(file.name)
