"""A resumed machine lacks what was revoked, erased and issued on the restored one. Its next start makes up for that."""

from __future__ import annotations

from contextlib import closing
from typing import TYPE_CHECKING, Any

import click

from store_manager import machine_files
from store_manager.database import connections
from store_manager.hosting.run import local_nodes
from store_manager.maintenance.backups import saving, ways_back

if TYPE_CHECKING:
    from store_manager.settings import Settings


def _file_of(nodes: int) -> machine_files.File[dict[str, Any]]:
    return machine_files.RESUMED.inside(machine_files.SHOP.named(nodes).path)


def mark(*, keep_keys: bool) -> None:
    """Keep the shops of this machine from serving until `make_safe` has ended. It needs no database."""
    for nodes in local_nodes.list_shops():
        _file_of(nodes).write({"keep_keys": keep_keys})


def make_safe_if_marked(settings: Settings, nodes: int) -> None:
    """Connect and call `make_safe`, if the shop was resumed. Its nodes run, and its server does not."""
    if _file_of(nodes).path.exists():
        with closing(connections.connect(saving.with_long_timeouts(settings))) as database:
            database.prepare()
            make_safe(settings, nodes)


def make_safe(settings: Settings, nodes: int) -> None:
    """Run the step of every way back on a resumed shop, and then remove its mark."""
    keep_keys = (_file_of(nodes).find() or {}).get("keep_keys", False)
    click.echo("\n".join(ways_back.make_safe(settings, None, keep_keys=keep_keys)), err=True)
    _file_of(nodes).delete()
