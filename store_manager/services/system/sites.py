"""Keeps two data centres from selling the same unit.

`LOCAL_SERIAL` orders the conditional writes of one data centre only, and `SERIAL` does not wait for those. So a store
with replicas in several data centres records who may write: one site, or all sites with `SERIAL`. Only an operator's
command changes that record. A store in one data centre has none, and sends no statement here.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from cassandra.cqlengine.connection import get_session

from store_manager.dao import metadata as metadata_rows
from store_manager.errors import DatabaseUnavailable

if TYPE_CHECKING:
    from store_manager.settings import Settings

ACTIVE_SITE = "active_site"
"""The name of the metadata entry that has the active data centre, or `ALL_SITES`."""

ALL_SITES = "*"
REFRESH_S = 5

_ADVICE = "Stop all servers with other settings, then run `store-manager cluster take-over` with these settings"


def list_datacenters() -> list[str]:
    """Return the data centres that have replicas of the store, as the driver knows them."""
    session = get_session()
    keyspace = session.cluster.metadata.keyspaces.get(session.keyspace)
    factors = getattr(keyspace and keyspace.replication_strategy, "dc_replication_factors", {})
    return sorted(name for name, factor in factors.items() if factor)


def has_several() -> bool:
    """Tell whether the store has replicas in more than one data centre."""
    return len(list_datacenters()) > 1


def take_over(settings: Settings) -> str:
    """Let only processes with this data centre and serial level write, and return a sentence that says who they are."""
    site = _site_of(settings)
    metadata_rows.record(ACTIVE_SITE, site)
    if metadata_rows.find(ACTIVE_SITE) != site:
        raise DatabaseUnavailable("A takeover with a later time has overruled this one. Check the machines' clocks.")
    return _describe(site)


def require_active(settings: Settings) -> None:
    """Raise DatabaseUnavailable unless a process with these settings may begin to write."""
    if not has_several():
        return
    active = metadata_rows.find(ACTIVE_SITE)
    if active is None:
        raise DatabaseUnavailable(f"The store is in several data centres, and none is recorded as active. {_ADVICE}")
    if active != _site_of(settings):
        raise _standby_error(active)


def find_takeover(settings: Settings) -> DatabaseUnavailable | None:
    """Return why a running server must stop writing, if others have taken over. Adding a data centre stops none."""
    active = metadata_rows.find(ACTIVE_SITE) if has_several() else None
    return None if active is None or active == _site_of(settings) else _standby_error(active)


def _site_of(settings: Settings) -> str:
    return ALL_SITES if settings.cassandra_serial_consistency == "SERIAL" else settings.cassandra_datacenter


def _describe(site: str) -> str:
    if site == ALL_SITES:
        return "Only servers with SERIAL may write, in any data centre."
    return f"Only servers of {site} with LOCAL_SERIAL may write."


def _standby_error(active: str) -> DatabaseUnavailable:
    return DatabaseUnavailable(f"{_describe(active)} {_ADVICE}")
