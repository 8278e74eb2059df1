"""`store-manager rollback`: goes back to the version and the data from before the last upgrade.

The former version makes a copy of those data safe. Only then does one switch bring in its code and that copy. So after
an interruption, the shop is as it was, or the next start finishes the switch.

After the switch, the files of this process are those of another version. So it imports everything beforehand.
"""

from __future__ import annotations

import json
import shutil
import subprocess
from contextlib import ExitStack, closing, contextmanager, nullcontext
from pathlib import Path
from typing import TYPE_CHECKING

import click

from store_manager import clocks, logs, machine_files, readiness
from store_manager.database import connections
from store_manager.errors import StoreError
from store_manager.hosting.high_availability import member_state
from store_manager.hosting.run import data_copies, default_backups, local_nodes
from store_manager.hosting.setup import launcher
from store_manager.hosting.system import env_edits, version_switch
from store_manager.hosting.system.version_switch import BEFORE, COMMIT_BEFORE, NEXT, NEXT_COMMIT, VENV
from store_manager.hosting.upgrade import self_upgrade
from store_manager.hosting.upgrade.self_upgrade import CHECK_TIMEOUT_S, MANUAL, git
from store_manager.maintenance.backups import ending_lists, lost_work, saving, storages
from store_manager.maintenance.backups.key_confirmations import Confirmation
from store_manager.settings import Settings, load

if TYPE_CHECKING:
    from collections.abc import Iterator
    from datetime import datetime

STEP = Path("store_manager/hosting/upgrade/former_step.py")
STEP_IN_1_5 = Path(__file__).with_name("step_in_1_5.py")
OTHER_WAYS = f"For other ways back, see {MANUAL}."


def roll_back(*, yes: bool, keep_keys: bool) -> None:
    """Name what a rollback loses, ask unless `yes` is set, and roll back. Raises ClickException."""
    if member_state.exists() or not (self_upgrade.CHECKOUT / ".git").is_dir():
        raise click.ClickException(f"Only the git clone of a shop on one machine can roll back. {OTHER_WAYS}")
    logs.configure("CRITICAL", "console")
    try:
        with version_switch.working_alone(), ExitStack() as stack:
            if version_switch.UNFINISHED.exists():
                raise click.ClickException("A change of version was interrupted. `make rollback` finishes it.")
            self_upgrade.require_shop_in_checkout()
            self_upgrade.clean_up()
            stack.callback(self_upgrade.clean_up)
            _roll_back(load(), yes=yes, keep_keys=keep_keys)
    except BlockingIOError:
        raise click.ClickException("An upgrade or another rollback runs in this folder. Wait for it.") from None
    except (OSError, subprocess.SubprocessError) as error:
        raise click.ClickException(f"{error}\nRun `make rollback` again.") from error


def _roll_back(settings: Settings, *, yes: bool, keep_keys: bool) -> None:
    copy, copied_at = _require_copy()
    shops = list(data_copies.list_shops_in(copy))
    timeout_s = CHECK_TIMEOUT_S * (1 + self_upgrade.require_room() / 2**30)
    commit = _prepare_former_version(copy)
    was_running, was_ready = version_switch.is_store_running(), readiness.is_ready(settings)

    click.echo(f"The shop goes back to version {commit}, and to its data of {copied_at:%Y-%m-%d %H:%M} UTC.")
    with nullcontext() if self_upgrade.has_running_node() else _paused():
        for nodes in shops:
            _name_losses(settings, nodes, copied_at)
    if not keep_keys:
        click.echo("All access keys, devices and PINs are revoked. To keep those of that time, add --keep-keys.")
    if not yes:
        click.confirm("Roll back?", abort=True)

    click.echo("The store pauses. Tills sell offline meanwhile.")
    with _paused():
        trial = data_copies.make_trial(copy)
        for nodes in shops:
            ending_lists.write(storages.Folder(trial), _gather_endings(settings, nodes))
            request = {"nodes": nodes, "data_from": copied_at.isoformat(), "keep_keys": keep_keys, "place": str(trial)}
            _make_safe(trial, request, timeout_s)
        data_copies.end_compactions(trial)
        swaps = _plan_swaps(trial)
        version_switch.switch_with_data(swaps)
    click.echo(f"The shop has version {commit}. The later data are in {', '.join(str(kept) for *_, kept in swaps)}.")
    click.echo("The store starts again." if was_running else "The store was stopped before. Start it as usual.")
    if was_running and was_ready and not launcher.comes_back(settings, timeout_s):
        raise click.ClickException("The store did not start: `make log` says why.")


def _require_copy() -> tuple[Path, datetime]:
    is_upgraded = git("rev-list", "-1", f"{COMMIT_BEFORE}..HEAD", failure=None)
    if not is_upgraded:
        raise click.ClickException(f"This folder has no upgrade to take back. {OTHER_WAYS}")
    dated = data_copies.find_dated()
    if dated is None:
        raise click.ClickException(f"The copy of the data from before the upgrade is gone. {OTHER_WAYS}")
    git("diff", "--stat", "--exit-code", "HEAD", failure="This folder has changes of its own. Commit or undo them.")
    return dated


def _prepare_former_version(copy: Path) -> str:
    """Put the former version into `NEXT`, and return its commit. Only an upgrade by hand has not kept its packages."""
    git("update-ref", NEXT_COMMIT, COMMIT_BEFORE)
    self_upgrade.unpack()
    is_1_5 = '__version__ = "1.5.0"' in git("show", f"{NEXT_COMMIT}:store_manager/__init__.py", failure=None)
    if not is_1_5 and not (NEXT / STEP).exists():
        raise click.ClickException(f"The former version is too old for this command. {OTHER_WAYS}")
    has_packages = (BEFORE / VENV).exists() and BEFORE.stat().st_mtime >= copy.stat().st_mtime
    if has_packages:
        shutil.copytree(BEFORE, NEXT, symlinks=True, dirs_exist_ok=True)
    else:
        self_upgrade.install()
    return git("rev-parse", "--short=12", NEXT_COMMIT)


@contextmanager
def _paused() -> Iterator[None]:
    with version_switch.locking(version_switch.PAUSE):
        self_upgrade.await_pause()
        yield


@contextmanager
def _reading(settings: Settings, nodes: int) -> Iterator[None]:
    """Connect to the present data of a shop. Unless its nodes run, start them meanwhile. Raises StoreError."""
    cluster = local_nodes.find_cluster_to_start(nodes)
    own = saving.with_long_timeouts(local_nodes.point_at(cluster, settings))
    is_running = any(map(cluster.process, cluster.nodes))
    with nullcontext() if is_running else local_nodes.started(cluster), closing(connections.connect(own)) as database:
        database.prepare()
        yield


def _name_losses(settings: Settings, nodes: int, since: datetime) -> None:
    try:
        with _reading(settings, nodes):
            click.echo("\n".join(lost_work.describe(since)))
    except StoreError as error:
        click.echo(f"The present data can't be read, so the work since then can't be counted: {error.message}")
        click.echo("The tills bring back their last three days. All other work since then is lost.")


def _gather_endings(settings: Settings, nodes: int) -> frozenset[ending_lists.Entry]:
    """Return the erasures and voids of all lists, and those of the present data if they can be read."""
    found = ending_lists.read(default_backups.with_default(settings, nodes))
    for problem in found.problems:
        click.echo(f"Warning: {problem}")
    try:
        with _reading(settings, nodes):
            known = ending_lists.read_store()
    except StoreError as error:
        click.echo(f"Warning: the present data can't be read, so only the lists of erasures count: {error.message}")
        if _is_former_1_5() and any(isinstance(entry, Confirmation) for entry in found.endings):
            click.echo(
                "Version 1.5.0 encrypts only for BACKUP_PUBLIC_KEYS. Put your backups' public key there, in .env."
            )
        return found.endings
    _pass_key_to_1_5(known)
    return found.endings | known


def _is_former_1_5() -> bool:
    return not (NEXT / STEP).exists()


def _pass_key_to_1_5(known: frozenset[ending_lists.Entry]) -> None:
    """Put the present data's confirmed key into `.env`, because version 1.5.0 looks for keys only there."""
    key = next((entry.public_key for entry in known if isinstance(entry, Confirmation)), None)
    present = load().backup_public_keys
    if _is_former_1_5() and key and key not in present:
        env_edits.update(machine_files.ENV_FILE.path, {"BACKUP_PUBLIC_KEYS": ",".join((*present, key))})
        click.echo("The backups' confirmed key is now in BACKUP_PUBLIC_KEYS, in .env.")


def _make_safe(trial: Path, request: dict[str, object], timeout_s: float) -> None:
    """Let the former version run the step of every way back on the copy. Raises ClickException."""
    script = STEP_IN_1_5 if _is_former_1_5() else NEXT / STEP
    command = [str((NEXT / VENV).absolute() / "bin/python"), "-P", str(script), json.dumps(request)]
    environment = self_upgrade.point_at_copy(trial) | {"PYTHONPATH": str(NEXT.absolute())}
    if subprocess.call(command, env=environment, close_fds=False, timeout=timeout_s):  # noqa: S603
        raise click.ClickException("The former version could not prepare its data (see above). Nothing was changed.")


def _plan_swaps(trial: Path) -> list[tuple[Path, Path, Path]]:
    now = clocks.system_time().strftime(data_copies.TIME_IN_NAME)
    return [
        (prepared, machine_files.SHOP.named(nodes).path, machine_files.SET_ASIDE_SHOP.named(nodes, now).path)
        for nodes, prepared in data_copies.list_shops_in(trial).items()
    ]
