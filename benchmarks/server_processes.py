"""Runs servers of the store and its commands as processes of their own."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import time
from contextlib import suppress
from typing import TYPE_CHECKING

import psutil

from benchmarks.histories.clients import HttpServer, NoAnswerError
from store_manager.errors import StoreError
from store_manager.hosting.node import processes
from store_manager.settings import to_environment

if TYPE_CHECKING:
    from pathlib import Path

    from store_manager.settings import Settings

START_TIMEOUT_S = 120.0
POLL_S = 0.2

CLI = "import sys; from store_manager.cli import main; main(sys.argv[1:])"
SERVE = (CLI, "serve")


class ChaosError(StoreError):
    """A server, a node or the store as a whole did not start, or did not recover from a fault."""

    code = "CHAOS"


class ServerProcess:
    """A server with its worker processes; all of them end with this process.

    `program` is the Python code that it runs, with its arguments; by default `store-manager serve`.
    """

    def __init__(self, number: int, settings: Settings, directory: Path, program: tuple[str, ...] = SERVE) -> None:
        """Prepare a server that logs to a file in `directory`; nothing is started yet."""
        self.name = f"server {number}"
        self.settings = settings
        self._directory = directory
        self._program = program
        self._starts = 0
        self._process: psutil.Process | None = None

    def start(self) -> None:
        """Start it, and return when it listens; raises ChaosError if it does not."""
        self._starts += 1
        output = self._directory / f"{self.name.replace(' ', '-')}.{self._starts}.log"
        variables = [f"{name}={value}" for name, value in to_environment(self.settings).items()]
        command = [str(shutil.which("env")), *variables, sys.executable, "-c", *self._program]
        self._process = processes.spawn(command, output, os.getpid())
        probe = HttpServer(self.settings.http_host, self.settings.http_port, timeout_s=POLL_S * 5, connections=1)
        deadline_s = time.monotonic() + START_TIMEOUT_S
        while not _listens(probe):
            if time.monotonic() > deadline_s or not processes.is_alive(self._process):
                raise ChaosError(f"{self.name} does not listen; see {output}")
            time.sleep(POLL_S)

    def kill(self) -> None:
        """Kill it with its workers, as a power failure would."""
        for process in self.tree():
            processes.kill(process)
            processes.wait_until_ended(process, START_TIMEOUT_S)

    def freeze(self) -> None:
        """Suspend it with its workers."""
        for process in self.tree():
            with suppress(psutil.NoSuchProcess):
                process.suspend()

    def thaw(self) -> None:
        """Resume it with its workers."""
        for process in self.tree():
            with suppress(psutil.NoSuchProcess):
                process.resume()

    def tree(self) -> list[psutil.Process]:
        """Return its main process and its workers, nothing if it does not run."""
        if self._process is None or not processes.is_alive(self._process):
            return []
        return [self._process, *self._process.children(recursive=True)]


def _listens(server: HttpServer) -> bool:
    with suppress(NoAnswerError):
        server.send("GET", "/livez", None, {})
        return True
    return False


def run_command(settings: Settings, *arguments: str, cli: str = CLI) -> str:
    """Return the output of a `store-manager` command; raises ChaosError if it fails without any."""
    command, environment = [sys.executable, "-c", cli, *arguments], {**os.environ, **to_environment(settings)}
    done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)  # noqa: S603
    if done.returncode and not done.stdout:
        raise ChaosError(f"`store-manager {' '.join(arguments)}` failed ({done.returncode}): {done.stderr.strip()}")
    return done.stdout
