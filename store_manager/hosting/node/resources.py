"""The resources that nodes need: memory, room on the disk, and free ports."""

from __future__ import annotations

import errno
import shutil
import socket
import time
from contextlib import suppress
from typing import TYPE_CHECKING

import psutil

from store_manager.errors import NodeError
from store_manager.hosting.node.errors import DiskFull, PortTaken, TooLittleMemory

if TYPE_CHECKING:
    from pathlib import Path

    from store_manager.hosting.node.nodes import Node

OFF_HEAP_MB = 400
"""What a node needs beside its heap: measured resident memory, rounded up."""

DISK_MB = 400
"""What a node needs on the disk: its commit log at its largest, and some data."""

PORT_RELEASE_TIMEOUT_S = 5.0
POLL_S = 0.1


def require_memory(nodes: list[Node]) -> None:
    """Raise TooLittleMemory if there is too little free memory to start these nodes."""
    needed_mb = sum(node.heap_mb + OFF_HEAP_MB for node in nodes)
    free_mb = psutil.virtual_memory().available // 2**20
    if free_mb < needed_mb:
        raise TooLittleMemory(
            f"Too little memory for {len(nodes)} node(s): about {needed_mb} MB are needed, {free_mb} MB are free; "
            "end other programs, start fewer nodes, or give them a smaller heap."
        )


def require_disk_space(directory: Path, nodes: list[Node]) -> None:
    """Raise DiskFull if there is too little room on the disk of a directory to start these nodes."""
    needed_mb = DISK_MB * len(nodes)
    free_mb = shutil.disk_usage(directory).free // 2**20
    if free_mb < needed_mb:
        raise DiskFull(
            f"The disk of {directory} is too full for {len(nodes)} node(s): "
            f"{needed_mb} MB are needed, {free_mb} MB are free; make room and try again."
        )


def require_free_port(address: str, port: int) -> None:
    """Raise PortTaken if another process listens there; the message names it if the system shows which one."""
    deadline_s = time.monotonic() + PORT_RELEASE_TIMEOUT_S
    while is_port_taken(address, port):
        pid = find_listener(address, port)
        # A process that was just killed holds its ports for a moment longer, but no longer listens.
        if pid or time.monotonic() > deadline_s:
            holder = f"process {pid}" if pid else "another process"
            raise PortTaken(
                f"{address}:{port} is in use by {holder}: end it, or use other addresses (`store-manager lab up "
                "--network`)."
            )
        time.sleep(POLL_S)


def is_port_taken(address: str, port: int) -> bool:
    """Tell whether a process has this port; raises NodeError if the address is not one of this machine."""
    with socket.socket() as probe:
        # As Cassandra does, so that connections that are still closing do not count.
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind((address, port))
        except OSError as error:
            if error.errno == errno.EADDRINUSE:
                return True
            raise NodeError(
                f"{address} is not an address of this machine: add it to the loopback interface "
                f"(on macOS: sudo ifconfig lo0 alias {address})."
            ) from error
    return False


def find_listener(address: str, port: int) -> int | None:
    """Return the id of the process that listens at a port, if the system shows it to this user."""
    everywhere = "0.0.0.0"  # noqa: S104 (compared, not bound)
    with suppress(psutil.Error, OSError):
        for connection in psutil.net_connections("tcp"):
            if connection.status != psutil.CONN_LISTEN or connection.laddr.port != port:
                continue
            if address == everywhere or connection.laddr.ip in (address, everywhere):
                return int(connection.pid) if connection.pid else None
    return None
