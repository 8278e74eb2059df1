"""Pauses the store for an upgrade, and switches its folder to the new version. A rollback also swaps the data.

The pause is a file lock. So the store starts again as soon as the upgrade ends, even if the upgrade was killed.

A switch replaces this file and `.venv`. So it first saves this file as `UNFINISHED`, which finishes an interrupted
switch when it is run. That is why this file uses only the standard library.
"""

from __future__ import annotations

import fcntl
import json
import os
import shutil
import signal
import subprocess
import sys
import threading
import time
from contextlib import contextmanager
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

HERE = Path()
"""The store's folder. Each running store has a shared lock on it."""

WORK = Path(".upgrade")
NEXT, BEFORE, PAUSE, UNFINISHED = WORK / "next", WORK / "before", WORK / "pause", WORK / "switch.py"
UPGRADING = WORK / "upgrading"
NEXT_COMMIT, COMMIT_BEFORE = "refs/next-upgrade", "refs/before-upgrade"
COMMIT_LEFT = "refs/before-switch"
"""Where the last switch began, in either direction."""
DATA_SWAPS = NEXT / "data-swaps.json"
VENV = Path(".venv")
DOWNLOADED = (VENV, Path("store_manager/web/static/vendor"))
POLL_S = 0.5
STOP_TIMEOUT_S = 300

_SOURCE = Path(__file__).read_bytes()
"""Read before any switch, because the next version may have moved this file."""

_KEPT_LOCK = "LAB_KEPT_LOCK"
"""The variable that names the descriptor with which a stopped store still locks `HERE` while it restarts to wait."""

restart_variables: dict[str, str] = {}
"""What a store adds to its environment when it starts again after a pause."""


@contextmanager
def locking(path: Path, mode: int = fcntl.LOCK_EX) -> Iterator[int]:
    """Lock a file or folder. A child that is started with `close_fds=False` keeps the lock until it ends, too."""
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.set_inheritable(descriptor, mode != fcntl.LOCK_SH)
        fcntl.flock(descriptor, mode)
        yield descriptor
    finally:
        os.close(descriptor)


@contextmanager
def working_alone() -> Iterator[None]:
    """Keep other upgrades and invitations out of this folder. Raises BlockingIOError if one is there."""
    WORK.mkdir(exist_ok=True)
    PAUSE.touch()
    with locking(WORK, fcntl.LOCK_EX | fcntl.LOCK_NB):
        yield


def _is_locked(path: Path, mode: int) -> bool:
    try:
        with locking(path, mode | fcntl.LOCK_NB):
            return False
    except BlockingIOError:
        return True


def is_store_running() -> bool:
    """Tell whether a store of this folder starts, runs or stops. A paused one does not count."""
    return _is_locked(HERE, fcntl.LOCK_EX)


def is_upgrading() -> bool:
    """Tell whether an upgrade runs in this folder."""
    return UPGRADING.exists() and _is_locked(UPGRADING, fcntl.LOCK_SH)


def is_work_under_way() -> bool:
    """Tell whether an upgrade, an invitation, a rescue or a restart is `working_alone` in this folder."""
    return WORK.exists() and _is_locked(WORK, fcntl.LOCK_SH)


def await_pause() -> bool:
    """Wait until the store has stopped, and tell whether it has. Hold `PAUSE` meanwhile."""
    deadline_s = time.monotonic() + STOP_TIMEOUT_S
    while is_store_running() and time.monotonic() < deadline_s:
        time.sleep(POLL_S)
    return not is_store_running()


def is_paused() -> bool:
    """Tell whether the store of this folder has to stop and wait."""
    return PAUSE.exists() and _is_locked(PAUSE, fcntl.LOCK_SH)


@contextmanager
def pausing_for_upgrades() -> Iterator[None]:
    """End the block by SIGTERM when an upgrade asks for a pause. Afterwards, this process runs its command again."""
    if kept_lock := os.environ.pop(_KEPT_LOCK, None):
        os.close(int(kept_lock))  # not earlier, or a switch could replace the modules while they were imported
    environment, has_ended, is_asked = dict(os.environ), threading.Event(), threading.Event()

    def watch() -> None:
        while not has_ended.wait(POLL_S):
            if is_paused() and signal.getsignal(signal.SIGTERM) is not signal.SIG_DFL:
                is_asked.set()
                os.kill(os.getpid(), signal.SIGTERM)
                return

    def restart(lock: int | None = None) -> None:
        if lock:
            os.set_inheritable(os.dup2(lock, 3), True)  # noqa: FBT003 - it takes no keyword
            environment[_KEPT_LOCK] = "3"
        os.closerange(4 if lock else 3, 4096)  # the server's socket would stay open, and tills would wait for it
        os.execve(sys.executable, [sys.executable, *sys.orig_argv[1:]], environment | restart_variables)  # noqa: S606

    with locking(HERE, fcntl.LOCK_SH) as lock:
        if not is_paused() and not UNFINISHED.exists():
            threading.Thread(target=watch, name="upgrades", daemon=True).start()
            try:
                yield
            finally:
                has_ended.set()
                if is_asked.is_set():
                    restart(lock)
            return
    sys.stderr.write("The store waits for `make upgrade`, an invitation or a rescue, and then starts by itself.\n")
    with locking(PAUSE, fcntl.LOCK_SH):
        is_unfinished = UNFINISHED.exists()
    if is_unfinished and subprocess.call([os.path.realpath(sys.executable), "-I", UNFINISHED]):  # noqa: S603
        sys.exit(1)
    restart()


def remove(folder: Path) -> None:
    """Delete a folder, if it exists."""
    if folder.exists():
        shutil.rmtree(folder)


def switch() -> None:
    """Move the code and the packages of `NEXT` here, and the present packages to `BEFORE`. Hold `PAUSE` meanwhile."""
    remove(BEFORE)
    _run("git", "update-ref", COMMIT_BEFORE, "HEAD")
    _commit()


def switch_with_data(swaps: Iterable[tuple[Path, Path, Path]]) -> None:
    """Switch to `NEXT` and to other data, both or neither. Hold `PAUSE` meanwhile.

    A swap names the prepared folder, the folder that it replaces, and where that one is kept.
    """
    DATA_SWAPS.write_text(json.dumps([[str(folder.absolute()) for folder in swap] for swap in swaps]))
    _commit()


def _commit() -> None:
    # A venv has its own path in its scripts, and that of the code in its editable installation.
    for path in (*(NEXT / VENV).glob("bin/*"), *(NEXT / VENV).glob("lib/*/site-packages/__editable__*")):
        if path.is_file() and not path.is_symlink():
            path.write_bytes(path.read_bytes().replace(f"/{NEXT}".encode(), b""))
    _run("git", "update-ref", COMMIT_LEFT, "HEAD")
    (draft := UNFINISHED.with_suffix(".new")).write_bytes(_SOURCE)
    os.sync()
    draft.rename(UNFINISHED)
    os.sync()
    _finish()


def switch_back() -> None:
    """Undo a switch, by a switch to what it has moved to `BEFORE`. Hold `PAUSE` meanwhile."""
    remove(NEXT)
    BEFORE.rename(NEXT)
    _run("git", "update-ref", NEXT_COMMIT, COMMIT_BEFORE)
    switch()


def _swap_data() -> None:
    for swap in json.loads(DATA_SWAPS.read_text()) if DATA_SWAPS.exists() else ():
        prepared, present, kept = map(Path, swap)
        if prepared.exists():
            if present.exists():
                present.rename(kept)
            prepared.rename(present)


def _finish() -> None:
    _swap_data()
    _run("git", "-c", "core.fsync=all", "reset", "--quiet", "--hard", NEXT_COMMIT)
    for folder in DOWNLOADED:
        if (NEXT / folder).exists():
            if folder.exists():
                remove(BEFORE / folder)
                (BEFORE / folder).parent.mkdir(parents=True, exist_ok=True)
                folder.rename(BEFORE / folder)
            folder.parent.mkdir(parents=True, exist_ok=True)
            (NEXT / folder).rename(folder)
    _run("make", "--silent", "--touch", "install")  # or the next `make` would install it all again
    os.sync()
    UNFINISHED.unlink()
    os.sync()


def _run(*command: str) -> None:
    subprocess.run(command, check=True, close_fds=False)  # noqa: S603 - no shell, and no word of the user's


if __name__ == "__main__":
    try:
        with locking(PAUSE):
            if UNFINISHED.exists():
                for left in (*HERE.glob(".git/*.lock"), *HERE.glob(".git/refs/**/*.lock"), Path(".git/index")):
                    left.unlink(missing_ok=True)
                _run("git", "read-tree", COMMIT_LEFT)  # with a fresh index, git writes every file again
                _finish()
    except (OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"The upgrade can't be finished: {error}\nCorrect that, then run `make upgrade` again.")
    sys.stderr.write("The interrupted upgrade is finished. Start the store, unless it starts by itself.\n")
