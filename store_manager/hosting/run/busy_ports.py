"""What `run` says if its port is in use. Most often, the shop itself has that port already."""

from __future__ import annotations

import os
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING

import psutil

from store_manager.hosting.network import ports
from store_manager.hosting.node import resources
from store_manager.hosting.node.errors import AlreadyRunning
from store_manager.hosting.server import main as server
from store_manager.hosting.system import systemd

if TYPE_CHECKING:
    from store_manager.settings import Settings


def require_free(settings: Settings) -> None:
    """Raise AlreadyRunning if this folder's own store has the ports, and AddressError for any other obstacle."""
    try:
        require_usable(settings)
    except (server.PortInUse, server.PortForbidden) as error:  # only the unit may use port 443
        if _is_run_by_unit():
            raise AlreadyRunning(
                "The shop already runs, because it starts with this machine. `make status` says whether it sells, "
                "and `make restart` restarts it."
            ) from error
        if pid := _find_own_run(error.details["host"], error.details["port"]):
            raise AlreadyRunning(
                f"The shop already runs in another terminal (process {pid}). Ctrl-C stops it there, and "
                "`make restart` restarts it."
            ) from error
        raise


def require_usable(settings: Settings) -> None:
    """Raise AddressError unless a store could listen now. One that starts has only the port of its first page yet."""
    with ports.keeping(settings):
        server.find_address(settings.http_host, settings.http_port)
        if settings.store_address:
            server.find_address(settings.http_host, settings.first_page_port)


def _find_own_run(host: str, port: int) -> int | None:
    """Return the process at a port, if it is a `run` of this folder."""
    with suppress(psutil.Error):
        if pid := resources.find_listener(host, port):
            listener = psutil.Process(pid)
            for process in filter(None, (listener, listener.parent())):  # the listener may be a worker
                if "run" in process.cmdline() and Path(process.cwd()) == Path.cwd() and process.pid != os.getpid():
                    return int(process.pid)
    return None


def _is_run_by_unit() -> bool:
    """Tell whether another process than this one runs this folder's store under its unit."""
    has_unit = systemd.NAME in systemd.list_units(Path.cwd())
    return has_unit and systemd.read_state().main_pid not in (0, os.getpid())
