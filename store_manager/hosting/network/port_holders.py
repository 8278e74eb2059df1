"""Names the program that has a port, and says how to stop it."""

from __future__ import annotations

import re
import shlex
import subprocess
from contextlib import suppress
from pathlib import Path

import psutil

from store_manager.hosting.node import resources

ASK_TIMEOUT_S = 5


def describe(host: str, port: int) -> str:
    """Return what follows "the port is in use by". Only root can see which program of another user that is."""
    with suppress(psutil.Error):
        if pid := resources.find_listener(host, port):
            program = f"{psutil.Process(pid).name()} (process {pid})"
            if service := _find_service(pid):
                return f"{program}. Stop it with `sudo systemctl disable --now {shlex.quote(service)}`"
            return f"{program}. Stop it with `kill {pid}`, or restart the machine"
    return (
        f"another program, which `sudo ss -ltnpe sport = {port}` names. If that shows a NAME.service, stop it with "
        "`sudo systemctl disable --now NAME`. Otherwise restart the machine"
    )


def _find_service(pid: int) -> str | None:
    """Return the service whose main process this is. A program that was only started through ssh or cron has none."""
    with suppress(OSError, subprocess.SubprocessError):
        found = re.search(r"(?m)/system\.slice/(?:.*/)?(.+\.service)$", _read_control_groups(pid))
        if found and not found[1].startswith("store-manager"):  # a shop must go on starting at boot
            command = ["systemctl", "show", found[1], "--property=MainPID"]
            shown = subprocess.run(command, capture_output=True, text=True, check=True, timeout=ASK_TIMEOUT_S)  # noqa: S603
            return found[1] if f"MainPID={pid}" in shown.stdout.splitlines() else None
    return None


def _read_control_groups(pid: int) -> str:
    return Path(f"/proc/{pid}/cgroup").read_text(encoding="utf-8", errors="replace")
