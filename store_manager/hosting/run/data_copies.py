"""Copies of the stopped shop: for an upgrade's check, for a rollback, and from before a machine's refill."""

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


def _copy(source: Path | None = None) -> Path:
    remove(trial := find_trial())
    trial.mkdir(mode=0o700)
    own = [local_nodes.find_cluster(nodes).directory for nodes in local_nodes.list_shops()]
    for shop in list_shops_in(source).values() if source else own:
        # It follows links, so the copy shares no file.
        shutil.copytree(shop, trial / shop.name, ignore=shutil.ignore_patterns(_ANY_OUTDATED_NODE.name))
    return trial


def list_shops_in(copy: Path) -> dict[int, Path]:
    """Return the folders of a copy's shops, by their numbers of nodes."""
    folders = machine_files.SHOP.named("[0-9]").inside(copy).list_matches()
    return {int(folder.name[-1]): folder for folder in sorted(folders)}


def make_trial(source: Path | None = None) -> Path:
    """Return a fresh copy of LAB_HOME, or of a dated copy, whose nodes can run without touching the shop."""
    trial = _copy(source)
    end_compactions(trial)
    machine_files.JARS.inside(trial).path.symlink_to(machine_files.JARS.inside(trial.parent).path)
    return trial


def end_compactions(trial: Path) -> None:
    """Clean up after interrupted compactions. Their logs have absolute paths, so Cassandra would do it elsewhere."""
    for log in list(trial.glob("*/node*/data/**/*_txn_*.log")):
        text = log.read_text("latin-1")
        for sstable in re.findall(rf"(?m)^{'REMOVE' if 'COMMIT:[' in text else 'ADD'}:\[.*/([\w-]+),\d+,\d+\]", text):
            for file in log.parent.glob(f"{sstable}*"):
                file.unlink()
        log.unlink()
        node_folder = trial.joinpath(*log.relative_to(trial).parts[:2])
        machine_files.NODE_INVENTORY.inside(node_folder).delete()  # it may list them


def make_dated() -> Path:
    """Return a dated copy, which replaces those of earlier upgrades. Only a complete copy has a date in its name."""
    copy = _copy()
    os.sync()
    for older in _list_dated():
        remove(older.rename(copy / "older"))
    return copy.rename(copy.with_name(_name_at(machine_files.DATED_COPY, clocks.system_time())))


def find_dated() -> tuple[Path, datetime] | None:
    """Return the copy of the last upgrade, and when it was made (naive UTC)."""
    copy = max(_list_dated(), default=None)
    if copy is None:
        return None
    return copy, datetime.strptime(copy.name, machine_files.DATED_COPY.named(TIME_IN_NAME).name)  # noqa: DTZ007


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
