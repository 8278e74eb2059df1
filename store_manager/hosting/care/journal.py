"""`store-manager log`: the lines that this shop's units have written into systemd's journal."""

from __future__ import annotations

import shutil
import subprocess
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING

import click

from store_manager.hosting.care import installations
from store_manager.hosting.system import systemd
from store_manager.utils.journald import Priority

if TYPE_CHECKING:
    from store_manager.hosting.care.installations import Installation

PURPOSE = "read the log"


def show(installation: Installation, lines: int, *, follow: bool, only_warnings: bool) -> None:
    """Print the last lines, and with `follow` each new one until Ctrl-C. Raises ClickException."""
    if not installation.exists:
        raise click.ClickException(installations.describe_absence())
    if not installation.has_unit:
        raise click.ClickException(
            "This shop has no systemd unit, so its log is in the terminal of `make run`. `make setup` installs a unit."
        )
    if not shutil.which("journalctl"):
        raise click.ClickException("This machine has no journalctl, which shows the log.")
    if only_warnings and not systemd.find_variable("LOG_STYLE"):
        raise click.ClickException(
            "An older version has written this shop's unit, so the log does not mark its warnings. Read all lines "
            "with `make log`. `make setup` renews the unit."
        )
    command = ["journalctl", "--no-pager", "--no-hostname", f"--lines={lines}"]
    if only_warnings:
        command.append("--priority=warning")
    if follow:
        command.append("--follow")
    command += _list_matches(systemd.list_units(Path.cwd()))
    with suppress(KeyboardInterrupt):
        if subprocess.call(_with_permission(command)) > 0:  # noqa: S603 - no shell
            raise click.ClickException("The log can't be read (see above).")


def _list_matches(units: list[str]) -> list[str]:
    """Match the units' own lines, and systemd's warnings about them. Values of one field, and `+`, mean "or"."""
    own = [f"_SYSTEMD_UNIT={name}" for name in units]
    about = [f"UNIT={name}" for name in units]
    warnings = [f"PRIORITY={number}" for number in range(Priority.WARNING + 1)]
    return [*own, "+", "_PID=1", *about, *warnings]


def _with_permission(command: list[str]) -> tuple[str, ...]:
    """Use sudo if this user is in no group that reads the journal. Such a user would miss lines, or see none."""
    probe = ["journalctl", "--system", "--quiet", "--lines=1"]
    if subprocess.run(probe, capture_output=True, check=False).stdout:  # noqa: S603
        return tuple(command)
    with suppress(OSError):
        if subprocess.call(systemd.as_root("true", purpose=PURPOSE)) == 0:  # noqa: S603
            return systemd.as_root(*command, purpose=PURPOSE)
    click.echo(
        "Without sudo, lines may be missing. An administrator can add you to the group systemd-journal.", err=True
    )
    return tuple(command)
