"""Finds the shop of the working directory as its unit starts it, even if its `.env` is wrong."""

from __future__ import annotations

import io
import os
from contextlib import ExitStack, contextmanager, redirect_stderr
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

from store_manager import machine_files
from store_manager.errors import SettingError
from store_manager.hosting.errors import DeploymentInvalid
from store_manager.hosting.high_availability import member_state
from store_manager.hosting.run import local_nodes
from store_manager.hosting.system import systemd, version_switch
from store_manager.settings import load

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.settings import Settings

ADDRESS_SETTINGS = ("HTTP_HOST", "HTTP_PORT", "STORE_ADDRESS")
"""With the default of one of these, the commands would ask another store."""


@dataclass(frozen=True)
class Installation:
    """`settings` has the default for each setting of `faults`. It is None if the shop's address is among them."""

    settings: Settings | None
    faults: tuple[str, ...]
    """What keeps `run` from reading its settings."""
    warnings: tuple[str, ...]
    """The lines of `.env` that have no effect."""
    has_unit: bool

    @property
    def exists(self) -> bool:
        """Whether `run` or `setup` has made a shop here."""
        is_set_up = self.settings is None or self.settings.store_address
        has_data = local_nodes.list_shops() or member_state.exists()
        return bool(self.has_unit or is_set_up or has_data or version_switch.is_store_running())


def find() -> Installation:
    """Return the installation of this folder. From now on, this process has the LAB_HOME of its unit.

    Raises DeploymentInvalid for a user who may not read the shop's files, and would find them all damaged.
    """
    env_file = machine_files.ENV_FILE.path
    if os.getuid() != Path.cwd().stat().st_uid and env_file.exists() and not os.access(env_file, os.R_OK):
        raise DeploymentInvalid(f"The shop in {Path.cwd()} belongs to another user. Run the command as that user.")
    has_unit = systemd.NAME in systemd.list_units(Path.cwd())
    if has_unit and (home := systemd.find_variable(machine_files.HOME_VARIABLE)):
        os.environ.setdefault(machine_files.HOME_VARIABLE, home)
    with redirect_stderr(io.StringIO()) as written:
        settings, faults = _load_despite_faults()
    warnings = dict.fromkeys(line.removeprefix("Warning: ") for line in written.getvalue().splitlines())
    return Installation(settings, tuple(faults), tuple(warnings), has_unit)


def _load_despite_faults() -> tuple[Settings | None, list[str]]:
    faults: list[str] = []
    with ExitStack() as stack:
        while True:
            try:
                return load(), faults
            except SettingError as error:
                if error.message in faults:
                    return None, faults
                faults.append(error.message)
                name = error.details.get("setting")
                if not name or name in ADDRESS_SETTINGS:
                    return None, faults
                stack.enter_context(_using_default(name))


@contextmanager
def _using_default(name: str) -> Iterator[None]:
    """Overrule a line of `.env` by an empty variable."""
    former = os.environ.get(name)
    os.environ[name] = ""
    try:
        yield
    finally:
        if former is None:
            del os.environ[name]
        else:
            os.environ[name] = former


def describe_other_unit() -> str | None:
    """Say what to do if this machine's unit starts the shop of another folder."""
    other = systemd.find_other_folder(Path.cwd())
    if other is None:
        return None
    if not systemd.is_gone(other):
        return f"The shop that starts with this machine is in {other}. For that shop, run the command there."
    return (
        f"At every boot, this machine tries to start a shop in {other}, but that folder is gone. If you have moved "
        f"it, move it back. If that shop is gone for good, run `make uninstall ARGS=--gone`."
    )


def describe_absence() -> str:
    """Say that this folder has no shop, and where one may be."""
    advice = describe_other_unit() or "Go to the shop's folder, or make a new shop with `make setup`."
    return f"{Path.cwd()} has no shop. {advice}"
