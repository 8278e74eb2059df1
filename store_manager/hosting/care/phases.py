"""Finds out what the store of this folder does now. It needs neither an access key nor the database."""

from __future__ import annotations

import json
from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, datetime
from enum import Enum, auto
from http.client import HTTPException
from typing import TYPE_CHECKING
from urllib.error import HTTPError, URLError

import psutil

from store_manager import clocks, machine_files, readiness
from store_manager.errors import StoreError
from store_manager.hosting.high_availability import member_state
from store_manager.hosting.node import processes
from store_manager.hosting.run import local_nodes
from store_manager.hosting.system import systemd, version_switch

if TYPE_CHECKING:
    from store_manager.hosting.care.installations import Installation
    from store_manager.hosting.high_availability.member_state import Membership
    from store_manager.settings import Settings

ANSWER_TIMEOUT_S = 4.0

NODE_START_S = 120.0
"""A node that is younger may still be starting."""


class Phase(Enum):
    """What a store does."""

    SELLING = auto()
    WITHOUT_DATABASE = auto()
    FROZEN = auto()
    STARTING = auto()
    STOPPING = auto()
    AWAITING_DATA = auto()
    """The machine has joined a shop, and has no copy of its data yet."""
    PAUSED = auto()
    FAILING = auto()
    """Its unit starts it again and again."""
    STOPPED = auto()
    UNKNOWN = auto()
    """It runs, but `.env` may no longer say at which address."""


@dataclass(frozen=True)
class Observation:
    """The store's phase, and the state of its unit if it has one."""

    phase: Phase
    unit: systemd.State | None

    @property
    def is_running(self) -> bool:
        """Whether the store has a process that may hold its ports."""
        return self.phase not in (Phase.STOPPED, Phase.FAILING, Phase.PAUSED)


def observe(installation: Installation) -> Observation:
    """Return what the store does. A frozen one takes `ANSWER_TIMEOUT_S`."""
    answered: Phase | None = Phase.UNKNOWN
    if installation.settings:
        answered = _ask(installation.settings) if version_switch.is_store_running() else None
    # These come second, because a start that fails ends while another program at its port is being asked.
    unit = systemd.read_state() if installation.has_unit else None
    activity = unit.activity if unit else "inactive"
    if version_switch.is_paused():
        return Observation(Phase.PAUSED, unit)
    if activity == "deactivating":
        return Observation(Phase.STOPPING, unit)
    if activity == "active" or version_switch.is_store_running():
        return Observation(answered or _explain_closed_port(), unit)
    return Observation(Phase.FAILING if activity == "activating" else Phase.STOPPED, unit)


def _ask(settings: Settings) -> Phase | None:
    """Return what the server's response shows, or None if no store listens."""
    try:
        can_write = json.loads(readiness.fetch(settings, ANSWER_TIMEOUT_S))["writes"] == "all"
    except HTTPError as error:
        error.close()
        return Phase.WITHOUT_DATABASE
    except OSError as error:
        cause = error.reason if isinstance(error, URLError) else error
        return Phase.FROZEN if isinstance(cause, TimeoutError) else None
    except HTTPException, ValueError, LookupError, TypeError:
        return None
    return Phase.SELLING if can_write else Phase.WITHOUT_DATABASE


def _explain_closed_port() -> Phase:
    membership = find_membership()
    if membership and not membership.has_node:
        return Phase.AWAITING_DATA
    return Phase.UNKNOWN if has_newer_settings() else Phase.STARTING


def has_stuck_node() -> bool:
    """Tell whether a database that does not answer has a process that is not starting. Only a restart ends that."""
    if member_state.is_shared():  # then the cause may be on the other machines
        return False
    with suppress(StoreError, psutil.Error):
        clusters = map(local_nodes.find_cluster, local_nodes.list_shops())
        running = [process for cluster in clusters for process in map(cluster.process, cluster.nodes) if process]
        now_s = clocks.system_time().timestamp()
        is_restarting = machine_files.NODE_OUTAGE.path.exists()
        have_started = bool(running) and all(now_s - one.create_time() > NODE_START_S for one in running)
        return any(map(processes.is_frozen, running)) or (have_started and not is_restarting)
    return False


def find_membership() -> Membership | None:
    """Return this machine's membership, unless it has none or that is damaged."""
    with suppress(StoreError):
        return member_state.find()
    return None


def find_start_time() -> datetime | None:
    """Return when the store last began to start, if it has local nodes. Every start writes one of these files."""
    shops = [machine_files.SHOP.named(nodes).path for nodes in local_nodes.list_shops()]
    files = [machine_files.CLOCK_LOCK, *map(machine_files.CLUSTER_RECORD.inside, shops)]
    return max(filter(None, map(find_change_time, files)), default=None)


def has_newer_settings() -> bool:
    """Tell whether `.env` was changed after the store's last start."""
    started_at = find_start_time()
    changed_at = find_change_time(machine_files.ENV_FILE)
    return bool(started_at and changed_at and started_at < changed_at <= clocks.system_time())


def find_change_time(file: machine_files.Entry) -> datetime | None:
    """Return when a file was last written, if it exists."""
    with suppress(OSError):
        return datetime.fromtimestamp(file.path.stat().st_mtime, UTC)
    return None
