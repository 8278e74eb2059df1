"""Why a node can't start, or has stopped. Each message says in one sentence what is wrong and what to do."""

from __future__ import annotations

import errno
import os
from contextlib import contextmanager
from typing import TYPE_CHECKING

from store_manager.errors import NodeError

if TYPE_CHECKING:
    from collections.abc import Iterator
    from pathlib import Path

_DISK_FULL = (errno.ENOSPC, errno.EDQUOT)


class AlreadyRunning(NodeError):
    """Nodes of this cluster are running already; nothing was changed."""

    code = "LAB_ALREADY_RUNNING"


class DiskFull(NodeError):
    """The disk has no room for the node."""

    code = "DISK_FULL"


class TooLittleMemory(NodeError):
    """The machine has too little free memory for the node."""

    code = "TOO_LITTLE_MEMORY"


class PortTaken(NodeError):
    """Another process has a port of the node."""

    code = "PORT_TAKEN"


class MachineAlone(NodeError):
    """This machine reaches no other machine of its shop, so it has no quorum."""

    code = "MACHINE_ALONE"


class MachineStopped(NodeError):
    """This machine's node can't run, or must not. The shop's other machines may go on."""

    code = "MACHINE_STOPPED"


class StartAgain(NodeError):
    """The node has to start with another address or without its data. That is no fault."""


@contextmanager
def translate_file_errors(home: Path) -> Iterator[None]:
    """Raise NodeError instead of an OSError about a file: the disk is full, or the file can't be used."""
    try:
        yield
    except OSError as error:
        if error.errno in _DISK_FULL:
            raise DiskFull(f"The disk of {home} is full: make room and try again.") from error
        if error.errno is None or error.filename is None:  # not about a file
            raise
        reason = os.strerror(error.errno).lower()
        raise NodeError(f"{error.filename} can't be used ({reason}): correct that, or set another LAB_HOME.") from error
