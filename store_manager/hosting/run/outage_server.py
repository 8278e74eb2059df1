"""Keeps the address of a managed installation alive while its node can't run, and tries the node again.

A stand-in serves meanwhile: the usual server without a database. Its back office says why, and its tills sell offline.
"""

from __future__ import annotations

import multiprocessing
import signal
import sys
import time
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

import click

from store_manager.errors import NodeError
from store_manager.hosting.node.errors import AlreadyRunning, MachineAlone, StartAgain
from store_manager.hosting.server import main as server
from store_manager.maintenance.node_files.errors import DataDamaged
from store_manager.schema.errors import TRANSIENT_ERRORS
from store_manager.services.system import alarms
from store_manager.utils import journald, signals
from store_manager.utils.journald import Priority

if TYPE_CHECKING:
    from collections.abc import Callable
    from multiprocessing.process import BaseProcess

    from store_manager.errors import StoreError
    from store_manager.settings import Settings

FIRST_PAUSE_S, MAX_PAUSE_S = 5.0, 300.0
"""The pause before the next attempt doubles from the first to the longest."""


class StandIn:
    """Serves from a failure of the node until `make_way`."""

    def __init__(self, settings: Settings) -> None:
        self._settings, self._pause_s = settings, FIRST_PAUSE_S
        self._process: BaseProcess | None = None
        self._has_told = False

    def keep_trying(self, run_store: Callable[[], None]) -> None:
        """Run the store until it ends for another reason than its node. It must call `make_way` before it serves."""
        try:
            while (error := _attempt(run_store)) and not signals.was_told_to_stop():
                if not Path(sys.executable).exists():  # the folder was moved or deleted, so no attempt can succeed
                    raise error
                if isinstance(error, StartAgain):
                    click.echo(f"{error.message} Its node starts again.", err=True)
                    time.sleep(1)
                    continue
                self._step_in(error)
                if isinstance(error, MachineAlone):  # the next attempt itself waits for the others
                    self._pause_s = FIRST_PAUSE_S
                if isinstance(error, DataDamaged):  # it rarely passes, but a disk may be mounted late
                    self._pause_s = MAX_PAUSE_S
                time.sleep(self._pause_s)
                self._pause_s = min(2 * self._pause_s, MAX_PAUSE_S)
        finally:
            self._stop()

    def make_way(self) -> None:
        """Free the shop's port, and end the alarm."""
        self._stop()
        self._pause_s = FIRST_PAUSE_S
        alarms.end(self._settings, *alarms.OUTAGES)

    def _step_in(self, error: StoreError) -> None:
        code = error.code if error.code in alarms.OUTAGES else "DATABASE_STOPPED"
        is_told = self._has_told or not alarms.is_open(code)  # a new alarm is an error in the journal
        self._has_told = True
        alarms.begin(self._settings, code, error.message)
        alarms.end(self._settings, *set(alarms.OUTAGES) - {code})
        text = f"Error: {error.message}\nMeanwhile the back office says why, and the tills sell offline."
        journald.say(text, Priority.INFO if is_told else Priority.ERROR)
        if not (self._process and self._process.is_alive()):
            process = multiprocessing.get_context("spawn").Process(target=_serve, args=(self._settings,))
            process.start()
            self._process = process

    def _stop(self) -> None:
        if self._process:
            self._process.terminate()
            self._process.join()


def _attempt(run_store: Callable[[], None]) -> StoreError | None:
    """Run the store, and return the failure of its node. The server's signal handlers do not outlive it."""
    on_interrupt = signal.getsignal(signal.SIGINT)
    try:
        with signals.exiting():
            run_store()
    except AlreadyRunning:
        raise
    except (NodeError, *TRANSIENT_ERRORS) as error:
        return error
    finally:
        signal.signal(signal.SIGINT, on_interrupt)
    return None


def _serve(settings: Settings) -> None:
    server.exit_with_parent(settings)
    server.serve(replace(settings, http_workers=1), has_database=False)  # more workers would need room on the disk
