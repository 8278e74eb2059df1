"""Copies of the stopped shop: for an upgrade's check, for a rollback by hand, and from before a machine's refill."""

from __future__ import annotations

import os
import re
import shutil
from datetime import datetime, timedelta
from typing import TYPE_CHECKING

from store_manager import clocks, machine_files
from store_manager.hosting.run import local_nodes
from store_manager.hosting.system.version_switch import remove
from store_manager.utils import clock_records

if TYPE_CHECKING:
    from pathlib import Path

TIME_IN_NAME = "%Y%m%dT%H%M%SZ"
KEPT_FOR = timedelta(days=30)

_ANY_OUTDATED_NODE = machine_files.OUTDATED_NODE.named("*Z")


def find_trial() -> Path:
    """Return the folder for a copy that is not kept."""
    return machine_files.TRIAL_HOME.inside(machine_files.HOME.path.resolve()).path


def _copy() -> Path:
    remove(trial := find_trial())
    trial.mkdir(mode=0o700)
    for cluster in map(local_nodes.find_cluster, local_nodes.list_shops()):
        # It follows links, so the copy shares no file.
        shutil.copytree(cluster.directory, trial / cluster.name, ignore=shutil.ignore_patterns(_ANY_OUTDATED_NODE.name))
    return trial


def make_trial() -> Path:
    """Return a fresh copy of LAB_HOME whose nodes can run without touching the shop."""
    trial = _copy()
    # The log of an interrupted compaction has absolute paths, so Cassandra would clean up in the shop's own folder.
    for log in list(trial.glob("*/node*/data/**/*_txn_*.log")):
        text = log.read_text("latin-1")
        for sstable in re.findall(rf"(?m)^{'REMOVE' if 'COMMIT:[' in text else 'ADD'}:\[.*/([\w-]+),\d+,\d+\]", text):
            for file in log.parent.glob(f"{sstable}*"):
                file.unlink()
        log.unlink()
        node_folder = trial.joinpath(*log.relative_to(trial).parts[:2])
        machine_files.NODE_INVENTORY.inside(node_folder).delete()  # it may list them
    machine_files.JARS.inside(trial).path.symlink_to(machine_files.JARS.inside(trial.parent).path)
    return trial


def make_dated() -> Path:
    """Return a dated copy, which replaces those of earlier upgrades. Only a complete copy has a date in its name."""
    copy = _copy()
    os.sync()
    for older in _list_dated():
        remove(older.rename(copy / "older"))
    return copy.rename(copy.with_name(_name_at(machine_files.DATED_COPY, clocks.system_time())))


def set_aside(node_folder: Path) -> Path:
    """Move the data of a late node to a dated folder beside the node's own, and return that."""
    return node_folder.rename(node_folder.with_name(_name_at(machine_files.OUTDATED_NODE, clocks.system_time())))


def remove_expired() -> None:
    """Delete old dated copies, because they keep erased customers. A suspected clock error keeps all."""
    oldest = clocks.system_time() - KEPT_FOR
    outdated = _ANY_OUTDATED_NODE.inside(machine_files.SHOP.named(1).path).list_matches()
    for kind, copies in ((machine_files.DATED_COPY, _list_dated()), (machine_files.OUTDATED_NODE, outdated)):
        for copy in copies:
            if copy.name < _name_at(kind, oldest) and not clock_records.find_suspected_error():
                remove(copy)


def remove_dated() -> None:
    """Delete all dated copies."""
    for copy in _list_dated():
        remove(copy)


def _list_dated() -> list[Path]:
    return machine_files.DATED_COPY.named("????????T??????Z").list_matches()


def _name_at(kind: machine_files.Folder, moment: datetime) -> str:
    return kind.named(moment.strftime(TIME_IN_NAME)).name
