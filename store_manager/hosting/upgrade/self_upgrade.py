"""`store-manager upgrade`: downloads a new version, checks it on a copy of the shop, and switches to it.

Invariant: an upgrade never changes or replaces the shop's data. Only a store that serves them does. So going back
means that the old store starts again, and no interruption can lose a write that the store has accepted.

After the switch, the files of this process are those of another version. So it imports everything beforehand.
"""

from __future__ import annotations

import os
import shutil
import socket
import subprocess
import sys
from contextlib import ExitStack, contextmanager, nullcontext
from pathlib import Path
from typing import TYPE_CHECKING

import click

from store_manager import logs, machine_files, readiness
from store_manager.hosting.high_availability import member_state
from store_manager.hosting.network import presence
from store_manager.hosting.run import data_copies, local_nodes, turns
from store_manager.hosting.setup import launcher
from store_manager.hosting.system import version_switch
from store_manager.hosting.system.version_switch import NEXT, NEXT_COMMIT, PAUSE, UNFINISHED, UPGRADING, VENV
from store_manager.services.system.machine_states import GrowthStep
from store_manager.settings import Settings, load

if TYPE_CHECKING:
    from collections.abc import Iterator

CHECKOUT = Path(__file__).resolve().parents[3]
MANUAL = "docs/how-to/upgrade.md"
PAGES = ("/counter", "/office")
PAGE_TIMEOUT_S = 120
"""A busy machine is slow to render its first page, and that is no fault of the new version."""

SPARE_BYTES = 2 * 2**30
"""Room for the new packages, and for what the check writes."""

CHECK_TIMEOUT_S = 1200
"""The time for a check or a start. Each GB of data adds as much again."""


def upgrade() -> None:
    """Upgrade this checkout to the newest commit of its branch. Raises ClickException."""
    require_shop_in_checkout()
    try:
        with version_switch.working_alone(), ExitStack() as stack:
            if UNFINISHED.exists():
                raise click.ClickException("An upgrade was interrupted. `make upgrade` finishes it.")
            clean_up()
            stack.callback(clean_up)
            if commit := _fetch():
                membership = member_state.find()
                if membership and (membership.roster.is_shared or not membership.has_node):
                    _upgrade_one_of_several(commit)
                else:
                    _upgrade_to(commit)
            else:
                click.echo("This folder has the newest version already.")
    except BlockingIOError:
        raise click.ClickException("Another upgrade runs in this folder. Wait for it.") from None
    except (OSError, subprocess.SubprocessError) as error:
        raise click.ClickException(f"{error}\nThe shop's data are unchanged. Run `make upgrade` again.") from error


def _upgrade_to(commit: str) -> None:
    settings, timeout_s = load(), CHECK_TIMEOUT_S * (1 + require_room() / 2**30)
    click.echo(f"Downloading {commit}. The shop can sell meanwhile.")
    _download()
    if (membership := member_state.find()) and membership.roster.step != GrowthStep.WAITING:
        raise click.ClickException("The data are being copied to the other machines. Upgrade when that is done.")
    was_running, was_ready = version_switch.is_store_running(), readiness.is_ready(settings)
    with version_switch.locking(PAUSE):
        click.echo("The store pauses while the new version is checked on a copy. Tills sell offline meanwhile.")
        await_pause()
        if fault := _check(timeout_s):
            raise click.ClickException(f"{fault}\nThe shop goes back to its present version, with all its data.")
        _require_no_changes()
        kept = data_copies.make_dated()
        version_switch.switch()
    click.echo(f"The check has passed, and the shop has version {commit}. Its former data are in {kept}.")
    click.echo("The store starts again." if was_running else "The store was stopped before. Start it as usual.")
    if was_running and was_ready:
        if not launcher.comes_back(settings, timeout_s):
            raise click.ClickException("The store did not start: `make log` says why. `make rollback` goes back.")
        click.echo("The store is ready.")


def _upgrade_one_of_several(commit: str) -> None:
    """Try the new version on the shop itself, because a copy of one node has no quorum. Only the code can go back."""
    settings = load()
    require_room(copies=0)
    click.echo(f"Downloading {commit}. The shop can sell meanwhile.")
    _download()
    was_ready = readiness.is_ready(settings)
    UPGRADING.touch()
    with version_switch.locking(UPGRADING), _taking_turn(settings) if member_state.is_shared() else nullcontext():
        click.echo("This machine restarts with the new version. The other machines sell meanwhile.")
        with version_switch.locking(PAUSE):
            await_pause()
            _require_no_changes()
            version_switch.switch()
        if was_ready and not (
            launcher.comes_back(settings, CHECK_TIMEOUT_S)
            and all(presence.responds(settings, one, PAGE_TIMEOUT_S) for one in PAGES)
        ):
            with version_switch.locking(PAUSE):
                await_pause()
                version_switch.switch_back()
            raise click.ClickException(
                "The new version does not work here, and `make log` says why. This machine has its former version "
                "again. `make status` says whether it sells."
            )
    click.echo(f"This machine has version {commit}. Upgrade the others too: new features wait until all three have it.")


@contextmanager
def _taking_turn(settings: Settings) -> Iterator[None]:
    """Keep the other machines from upgrading. Raises ClickException unless the shop can do without this one."""
    logs.configure("CRITICAL", "console")
    with turns.taking_turn(settings) as turn:
        if not turn.has_quorum:  # the new version could not be tried
            raise click.ClickException(
                "The two other machines must sell while this one is upgraded. Start or replace them."
            )
        if turn.need:
            raise click.ClickException(f"{turn.need} Upgrade when one machine may fail.")
        yield


def require_shop_in_checkout() -> None:
    """Raise ClickException unless this is the git clone of a shop, and its owner runs the command."""
    if not (CHECKOUT / ".git").is_dir():
        step = "install the new package with pip"
        if (CHECKOUT / "Makefile").exists():
            step = "put the new ZIP's files in place of the old ones, but keep .env and .lab. Run `make install`"
        raise click.ClickException(
            f"Only a git clone can upgrade itself. Stop the store, and copy {machine_files.HOME.path} to a new folder. "
            f"Then {step}, and start the store. See {MANUAL}."
        )
    if Path.cwd() != CHECKOUT or CHECKOUT.stat().st_uid != os.geteuid():
        raise click.ClickException(f"Run the command in {CHECKOUT}, as the user who owns it, and without sudo.")
    if local_nodes.are_used() and member_state.exists():  # such a machine may be waiting for its node
        return
    if not local_nodes.are_used() or not local_nodes.list_shops():
        raise click.ClickException(
            f"The shop's data are not in {machine_files.HOME.path}. Set LAB_HOME, or see {MANUAL}."
        )
    if version_switch.is_store_running() and not has_running_node():
        raise click.ClickException(
            f"The store runs, but no node in {machine_files.HOME.path} does. Stop the store, or set its LAB_HOME."
        )


def git(*arguments: str, failure: str | None = "git has failed.") -> str:
    """Return git's output. If git fails, raise the `failure`; without one, return an empty text."""
    done = subprocess.run(["git", "-c", "core.fsync=all", *arguments], capture_output=True, text=True, check=False)  # noqa: S603, S607
    if done.returncode and failure:
        raise click.ClickException(f"{failure} Nothing was changed.\n{done.stdout}{done.stderr}".strip())
    return "" if done.returncode else done.stdout.strip()


def _fetch() -> str | None:
    """Return the newest commit, if this folder lacks it. A detached HEAD follows the default branch."""
    has_branch = git("rev-parse", "@{upstream}", failure=None)
    git("fetch", *(() if has_branch else ("origin", "HEAD")), failure="The download failed. Check the network.")
    git("update-ref", NEXT_COMMIT, "@{upstream}" if has_branch else "FETCH_HEAD")
    if not git("rev-list", f"HEAD..{NEXT_COMMIT}"):
        return None
    _require_no_changes()
    return git("rev-parse", "--short=12", NEXT_COMMIT)


def _require_no_changes() -> None:
    failure = f"This folder has changes of its own. Undo them, or upgrade by hand ({MANUAL})."
    git("diff", "--stat", "--exit-code", "HEAD", failure=failure)
    git("merge-base", "--is-ancestor", "HEAD", NEXT_COMMIT, failure=failure)
    git("read-tree", "--dry-run", "-m", "-u", "HEAD", NEXT_COMMIT, failure=failure)  # a new file may be in the way


def require_room(copies: int = 1) -> int:
    """Return the bytes of the shop's data, if the disk has room for a copy and for the download."""
    shops = [local_nodes.find_cluster(nodes).directory for nodes in local_nodes.list_shops()]
    # The running node deletes files meanwhile, which `du` reports as an error.
    sizes = subprocess.run(["du", "-skLc", os.devnull, *shops], capture_output=True, check=False).stdout  # noqa: S603, S607
    size_bytes = 1024 * int(sizes.splitlines()[-1].split()[0])
    for folder, needed_bytes in ((machine_files.HOME.path, copies * size_bytes + SPARE_BYTES), (CHECKOUT, SPARE_BYTES)):
        if shutil.disk_usage(folder).free < needed_bytes:
            raise click.ClickException(f"This needs {needed_bytes // 2**20:,} MB free in {folder}. Make room.")
    return size_bytes


def _download() -> None:
    """Install the new version in `NEXT`, with the owner's own migrations and modules."""
    unpack()
    for name in git("ls-files", "-z", "--others", "--exclude-standard", "migrations", "store_manager").split("\0")[:-1]:
        (NEXT / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(name, NEXT / name)
    install()


def unpack() -> None:
    """Put the files of `NEXT_COMMIT` into `NEXT`."""
    NEXT.mkdir()
    git("archive", f"--output={NEXT / 'code.tar'}", NEXT_COMMIT)
    subprocess.run(["tar", "-xmf", "code.tar"], cwd=NEXT, check=True)  # noqa: S607


def install() -> None:
    """Download the packages, the jars and the Java of the version in `NEXT`. Raises ClickException."""
    python = os.environ.get("PYTHON") or vars(sys)["_base_executable"]
    for command in (["make", "--silent", "-C", str(NEXT), "install", f"PYTHON={python}"], _step_of(NEXT, "download")):
        if subprocess.call(command, close_fds=False):  # noqa: S603
            raise click.ClickException("That version could not be installed (see above). Nothing was changed.")


def _step_of(version: Path, name: str) -> list[str]:
    return [str(CHECKOUT / version / VENV / "bin/python"), "-I", "-m", "store_manager.cli.upgrade_checks", name]


def has_running_node() -> bool:
    """Tell whether a node of this folder's shops runs."""
    clusters = map(local_nodes.find_cluster, local_nodes.list_shops())
    return any(cluster.process(node) for cluster in clusters for node in cluster.nodes)


def await_pause() -> None:
    """Wait until the store and its nodes have stopped. Hold `PAUSE` meanwhile. Raises ClickException."""
    if not version_switch.await_pause() or has_running_node():
        raise click.ClickException("The store did not pause. Stop it, then run the command again.")


def _check(timeout_s: float) -> str | None:
    """Return what is wrong with the new version. What the present version finds, too, is not its fault."""
    found = _try_on_copy(NEXT, timeout_s)
    if found is None:
        return "The new version has failed its check (see above)."
    if found:
        click.echo("The audit has findings. Checking whether the present version has them, too.")
        if new := sorted(found - (_try_on_copy(CHECKOUT, timeout_s) or set())):
            return "\n  ".join([f"The new version has failed its check. New findings: {len(new):,}", *new[:20]])
        click.echo("They are older than this upgrade. Afterwards, `store-manager audit` shows those that are left.")
    return None


def _try_on_copy(version: Path, timeout_s: float) -> set[str] | None:
    """Return the findings of a version on a fresh copy of the data, or None if it does not work."""
    trial = data_copies.make_trial()
    environment = point_at_copy(trial)
    if subprocess.call(_step_of(version, "check"), env=environment, close_fds=False, timeout=timeout_s):  # noqa: S603
        return None
    return set(machine_files.TRIAL_FINDINGS.inside(trial).read())


def point_at_copy(trial: Path) -> dict[str, str]:
    """Return the environment of a process that runs the nodes of a copy."""
    with socket.create_server(("127.0.0.1", 0)) as free:  # on the usual port, an import would write into the copy
        return os.environ | {machine_files.HOME_VARIABLE: str(trial), "LAB_CQL_PORT": str(free.getsockname()[1])}


def clean_up() -> None:
    """Delete the other version and the trial's copy, unless an interrupted switch needs them."""
    if not UNFINISHED.exists():
        version_switch.remove(data_copies.find_trial())
        version_switch.remove(NEXT)
