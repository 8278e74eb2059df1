"""The part of `store-manager setup` that lists the disks, and mounts one for the backups. `--yes` mounts nothing."""

from __future__ import annotations

import os
import re
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import TYPE_CHECKING

import click

from store_manager.errors import StoreError
from store_manager.hosting.errors import DeploymentInvalid
from store_manager.hosting.setup import folder_access
from store_manager.hosting.system import attached_disks, disk_mounts
from store_manager.maintenance.backups import dated_backups, disk_marker, storages
from store_manager.utils import prompts

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.hosting.system.attached_disks import Disk
    from store_manager.utils.prompts import Questions

NONE = ("", "none", "no", "n")


def show_disks(disks: list[Disk]) -> list[Disk]:
    """Print the disks, and return those that have a number."""
    usable = [disk for disk in disks if not disk.obstacle or disk.find_lasting_mount()]
    if disks:
        click.echo("These disks are connected:")
    for number, disk in enumerate(usable, start=1):
        click.echo(f"  {number}. {disk}")
    for disk in disks:
        if disk not in usable:
            click.echo(f"  -  {disk} can't be used.\n     {disk.obstacle}")
    return usable


def read_number(typed: str, disks: list[Disk]) -> Disk | None:
    """Return the disk of a number, or None if the answer is no number. Raises DeploymentInvalid."""
    if not (number := re.fullmatch(r"(\d{1,9})\.?", typed)):
        return None
    if not 1 <= int(number[1]) <= len(disks):
        raise DeploymentInvalid(f"No disk has the number {number[1]}.")
    return disks[int(number[1]) - 1]


def provide_folder(questions: Questions, disk: Disk, shop_address: str, present: str) -> Path:
    """Return the shop's folder on a disk, which is mounted for good. Raises DeploymentInvalid.

    If the backups are on this disk already, their folder stays.
    """
    name = Path(re.sub(r"[^a-z0-9]+", "-", shop_address.removesuffix(".local")) + "-backups")
    for mount_point in (*disk.mount_points, disk_mounts.MOUNT_POINT):
        if Path(present).is_relative_to(mount_point):
            name = Path(present).relative_to(mount_point)
    folder = (disk.find_lasting_mount() or _mount(questions, disk)) / name
    folder_access.create(folder)
    folder_access.offer_ownership(questions, folder)
    return folder


def prepare_folder(questions: Questions, folder: Path) -> Path:
    """Return where a folder that the owner has named is from now on. Raises DeploymentInvalid."""
    folder = _leave_desktop(questions, folder)
    if folder.is_relative_to(disk_mounts.MOUNT_POINT) and not _is_mounted():
        disk = _ask_for_disk(questions, attached_disks.list_disks(), f"Which disk gets the backups, in {folder}?")
        if disk is None:
            raise DeploymentInvalid(_describe_absence(folder))
        _mount(questions, disk)
    folder_access.offer_creation(questions, folder)
    folder_access.offer_ownership(questions, folder)
    return folder


def look_after(questions: Questions, address: str) -> None:
    """Offer what the shop's backup folder lacks on this machine: a disk, a further disk, or the right to write."""
    if not address or storages.is_remote(address):
        return
    folder = Path(address).expanduser()
    try:
        if folder.is_relative_to(disk_mounts.MOUNT_POINT):
            _offer_further_disk(questions, folder)
        elif _find_desktop_disk(folder):
            click.echo(f"{_describe_desktop(folder)} To mend that, change where backups go, and choose that disk.")
        if disk_marker.is_at_hand(storages.Folder(folder)) or folder_access.is_on_other_disk(folder):
            folder_access.offer_ownership(questions, folder)
        else:
            click.echo(_describe_absence(folder))
    except StoreError as error:
        click.echo(f"Warning: {error.message}", err=True)


def _offer_further_disk(questions: Questions, folder: Path) -> None:
    is_at_hand = disk_marker.is_at_hand(storages.Folder(folder))
    disks = [disk for disk in attached_disks.list_disks() if not (is_at_hand and disk_mounts.is_known(disk))]
    question = "Which disk gets the backups" + (" too, in turn?" if disk_mounts.is_installed() else "?")
    if disk := _ask_for_disk(questions, disks, question):
        _mount(questions, disk)
        folder_access.create(folder)
        folder_access.offer_ownership(questions, folder)
        disk_marker.accept(storages.Folder(folder), click.echo)
        click.echo(f"This disk gets the backups whenever it is mounted, in {folder}.")


@contextmanager
def reaching_backups(questions: Questions, address: str, *, is_trial: bool) -> Iterator[str]:
    """Yield where the backups of `--restore` are on this machine. After a trial, their disk is unmounted again."""
    if storages.is_remote(address):
        yield address
        return
    had_unit = disk_mounts.is_installed()
    path = named = Path(address).expanduser().absolute()
    try:
        if not _may_have_backups(path):
            path = _find_on_disk(questions, path)
        elif not is_trial and os.path.isdir(path):  # noqa: PTH112 - it never raises
            path = _leave_desktop(questions, path)
        _open_backups(questions, path, is_trial=is_trial)
        yield address if path == named else str(path)
    finally:
        is_borrowed = is_trial and not had_unit
        if is_borrowed and disk_mounts.is_installed():
            disk_mounts.remove()
            click.echo("You can unplug the disk now.")


def _may_have_backups(path: Path) -> bool:
    """Tell whether a path is neither missing nor a bare mount point."""
    try:
        return path.is_file() or bool(dated_backups.list_keyspaces([file.name for file in path.iterdir()]))
    except OSError as error:
        return isinstance(error, PermissionError)


def _find_on_disk(questions: Questions, former: Path) -> Path:
    """Return the backups on the disk that the owner chooses. The lost machine may have mounted it anywhere."""
    disk = _ask_for_disk(questions, attached_disks.list_disks(), "Which disk has the backups?")
    if disk is None:
        if not os.path.lexists(former):
            click.echo(f"{former} is not there. If it is on a disk, connect that, and run the setup without --yes.")
        return former
    top = disk.find_lasting_mount() or _mount(questions, disk)
    endings = (top.joinpath(*former.parts[start:]) for start in range(1, len(former.parts) + 1))
    if found := next(filter(_may_have_backups, endings), None):
        click.echo(f"The backups are in {found}.")
        return found
    raise DeploymentInvalid(
        f"This disk has no backups in a folder like {former}. It is mounted at {top}: name the right folder there, or "
        "connect another disk"
    )


def _open_backups(questions: Questions, path: Path, *, is_trial: bool) -> None:
    """Offer the ownership of backups that the owner can't read. A restored shop must also write there."""
    if folder_access.is_closed(path, os.R_OK):
        if is_trial:
            click.echo("If these backups become yours, run `make setup` on the shop's machine when its disk is back.")
        folder_access.offer_ownership(questions, path)
    elif not is_trial:
        try:
            folder_access.offer_ownership(questions, path)
        except DeploymentInvalid as error:  # the shop must come back all the same
            click.echo(f"Warning: the shop can't back up there. {error.message}", err=True)


def release_disks(questions: Questions, address: str) -> None:
    """Offer to forget the disks, if the backups now go elsewhere."""
    is_unused = disk_mounts.is_installed() and not Path(address).is_relative_to(disk_mounts.MOUNT_POINT)
    if is_unused and questions.confirm("No longer mount the former backup disk? Its backups stay", default=False):
        with suppress(DeploymentInvalid):  # sudo has said why, and the disk does no harm
            disk_mounts.remove()


def _ask_for_disk(questions: Questions, disks: list[Disk], question: str) -> Disk | None:
    usable = show_disks(disks) if questions.is_asking else []
    if not usable:
        return None

    def check(typed: str) -> str:
        if typed.lower() not in NONE and not read_number(typed, usable):
            raise DeploymentInvalid("Type the number that stands before the disk, or none.")
        return typed

    return read_number(questions.text(f"{question} Its number, or none", "none", check), usable)


def _mount(questions: Questions, disk: Disk) -> Path:
    if not (disk_mounts.is_known(disk) and disk_mounts.MOUNT_POINT in disk.mount_points):
        _offer_mount(questions, disk)
    folder_access.offer_entry(questions, disk_mounts.MOUNT_POINT)
    return disk_mounts.MOUNT_POINT


def _offer_mount(questions: Questions, disk: Disk) -> None:
    if lasting := disk.find_lasting_mount():
        raise DeploymentInvalid(
            f"/etc/fstab mounts this disk at {lasting}, but the backups go into {disk_mounts.MOUNT_POINT}. Use another "
            "disk, or change where backups go"
        )
    leaves = "".join(f", and no longer at {path}" for path in disk.mount_points if path != disk_mounts.MOUNT_POINT)
    click.echo(f"The disk will be at {disk_mounts.MOUNT_POINT}{leaves}. Its files stay.")
    if not questions.confirm("Mount it now and at every boot? That needs sudo", default=True):
        raise DeploymentInvalid("The disk was not mounted.")
    disk_mounts.add(disk)
    if disk.file_system == "vfat":
        click.echo("A FAT disk takes no backup of more than 4 GB. A large shop needs ext4 or exFAT.")
    click.echo(f"The disk is mounted. Before you unplug it, run `sudo umount {disk_mounts.MOUNT_POINT}`.")


def _is_mounted() -> bool:
    return any(disk_mounts.MOUNT_POINT in disk.mount_points for disk in attached_disks.list_disks())


def _find_desktop_disk(folder: Path) -> Disk | None:
    around = (disk for disk in attached_disks.list_disks() if disk.find_desktop_mount(folder))
    return next((disk for disk in around if not disk.find_lasting_mount()), None)


def _leave_desktop(questions: Questions, folder: Path) -> Path:
    """Return where a folder is after its disk was mounted for good, if only a desktop had mounted it."""
    disk = _find_desktop_disk(folder)
    top = disk and disk.find_desktop_mount(folder)
    if not (disk and top):
        return folder
    click.echo(_describe_desktop(folder))
    if questions.is_asking and prompts.has_terminal() and not disk.obstacle:  # a script has no answer for this
        try:
            return _mount(questions, disk) / folder.relative_to(top)
        except DeploymentInvalid as error:
            click.echo(error.message)
    return folder


def _describe_desktop(folder: Path) -> str:
    return f"Warning: a desktop has mounted {folder}. After a reboot, no backup is made until somebody logs in."


def _describe_absence(folder: Path) -> str:
    if folder.is_relative_to(disk_mounts.MOUNT_POINT):
        advice = "Connect it. If this machine has never had it, then run `make setup`, without --yes"
    else:
        advice = "Mount it there. Or connect it, run `make setup`, change where backups go, and choose that disk"
    return f"The disk of {folder} is not on this machine, which makes no backup without it. {advice}."
