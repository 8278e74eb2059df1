"""The part of `store-manager setup` that lets the owner use a backup folder which belongs to somebody else."""

from __future__ import annotations

import os
import shlex
from pathlib import Path
from typing import TYPE_CHECKING

import click

from store_manager.hosting.errors import DeploymentInvalid
from store_manager.hosting.system import systemd
from store_manager.maintenance.backups import dated_backups, disk_marker

if TYPE_CHECKING:
    from store_manager.utils.prompts import Questions

PURPOSE = "give you the backups' folder"
_BACKUP_FILES = ("(", "-name", "*Z.*backup*", "-o", "-name", "*Z.*increment-*", "-o", "-name", disk_marker.MARK, ")")


def create(folder: Path) -> None:
    """Create a folder that is the owner's, with sudo if need be. Raises DeploymentInvalid."""
    try:
        folder.mkdir(parents=True, exist_ok=True)
    except PermissionError:
        user, group = str(os.getuid()), str(os.getgid())
        _administer(folder, "install", "-d", "-m", "700", "-o", user, "-g", group, "--", str(folder))
    except OSError as error:
        raise DeploymentInvalid(
            f"{folder} can't be created: {error.strerror}. Check the disk on another computer, and eject it there"
        ) from error


def offer_creation(questions: Questions, folder: Path) -> None:
    """Offer to create a missing folder, unless it would be on the store's disk, as in a bare mount point."""
    may_ask = questions.is_asking and not os.path.lexists(folder) and is_on_other_disk(folder.parent)
    if may_ask and questions.confirm(f"Create {folder}?", default=True):
        create(folder)


def offer_entry(questions: Questions, top: Path) -> None:
    """Let the owner pass a disk's top folder, which a desktop closes when it formats. Raises DeploymentInvalid."""
    if os.access(top, os.X_OK):
        return
    if not questions.confirm("Only another user may enter this disk. Let all users enter it, with sudo?", default=True):
        raise DeploymentInvalid(f"The store can't enter {top}. Use another disk, or run `sudo chmod a+x {top}`")
    _administer(top, "chmod", "a+x", "--", str(top))


def is_on_other_disk(folder: Path) -> bool:
    """Tell whether a folder exists, and is neither on the system's disk nor on the store's."""
    try:
        return folder.stat().st_dev not in {Path.cwd().stat().st_dev, Path("/").stat().st_dev}
    except OSError:
        return False


def is_closed(folder: Path, access: int = os.R_OK | os.W_OK) -> bool:
    """Tell whether a folder exists, and it or its backups deny this user the access."""
    if not os.path.isdir(folder):  # noqa: PTH112 - it never raises
        return False
    if not os.access(folder, access | os.X_OK):
        return True
    return any(dated_backups.list_keyspaces([file.name]) and not os.access(file, os.R_OK) for file in folder.iterdir())


def offer_ownership(questions: Questions, folder: Path) -> None:
    """Give the owner a closed folder and its backups, if the owner agrees. Else raise DeploymentInvalid."""
    if not is_closed(folder):
        return
    if os.statvfs(folder).f_flag & os.ST_RDONLY:
        raise DeploymentInvalid(f"The disk of {folder} is read-only. Check it on another computer, and eject it there")
    if _has_other_use(folder):
        raise DeploymentInvalid(
            f"{folder} belongs to another user, who may need it. Name a new folder, such as {folder / 'shop-backups'}"
        )
    owner = f"{os.getuid()}:{os.getgid()}"
    question = f"{folder} belongs to another user. Make it yours, with sudo?"
    if not (questions.is_asking and questions.confirm(question, default=True)):
        raise DeploymentInvalid(
            f"{folder} belongs to another user. Let the setup change that when it asks, or run "
            f"`sudo chown -R {owner} {shlex.quote(str(folder))}`"
        )
    _administer(folder, "chown", owner, "--", str(folder))
    _administer(folder, "chmod", "u+rwx", "--", str(folder))
    _administer(
        folder, "find", f"{folder}/", "-maxdepth", "1", *_BACKUP_FILES, "-exec", "chown", "-h", owner, "{}", "+"
    )


def _has_other_use(folder: Path) -> bool:
    """Tell whether a folder is the system's, or has files but no backups."""
    is_top_level = len(folder.resolve().parents) <= 1 and not folder.is_mount()
    try:
        names = [path.name for path in folder.iterdir() if path.name != "lost+found"]
    except PermissionError:  # only a folder on another disk can be taken on trust
        return not is_on_other_disk(folder)
    return disk_marker.is_bare(names) and (bool(names) or is_top_level)


def _administer(folder: Path, *command: str) -> None:
    try:
        systemd.administer(*command, purpose=PURPOSE)
    except DeploymentInvalid as error:
        click.echo(f"If you have mounted a FAT, exFAT or NTFS disk yourself, it needs the option uid={os.getuid()}.")
        raise DeploymentInvalid(f"{folder} did not become yours, because {error.message}") from error
