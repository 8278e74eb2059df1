"""What `run` says if its port is in use. Most often, the shop itself has that port already."""

from __future__ import annotations

import os
from contextlib import nullcontext
from pathlib import Path
from typing import TYPE_CHECKING

from store_manager.hosting.network import ports
from store_manager.hosting.node.errors import AlreadyRunning
from store_manager.hosting.server import main as server
from store_manager.hosting.system import systemd

if TYPE_CHECKING:
    from store_manager.settings import Settings


def require_free(settings: Settings) -> None:
    """Raise AlreadyRunning if this folder's unit has the store's ports, and AddressError for any other obstacle."""
    try:
        require_usable(settings)
    except server.PortInUse as error:
        if _is_run_by_unit():
            raise AlreadyRunning(
                "The shop already runs, because it starts with this machine. `make status` says whether it sells, "
                "and `make restart` restarts it."
            ) from error
        raise


def require_usable(settings: Settings) -> None:
    """Raise AddressError unless a store could listen now. One that starts has only the port of its first page yet."""
    host = settings.http_host
    is_managed = bool(settings.store_address)
    for port in (settings.http_port, settings.first_page_port) if is_managed else (settings.http_port,):
        with ports.keeping(host, port) if is_managed else nullcontext():
            server.find_address(host, port)


def _is_run_by_unit() -> bool:
    """Tell whether another process than this one runs this folder's store under its unit."""
    has_unit = systemd.NAME in systemd.list_units(Path.cwd())
    return has_unit and systemd.read_state().main_pid not in (0, os.getpid())
