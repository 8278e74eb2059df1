"""The disks of this machine that could take backups, as `lsblk` describes them."""

from __future__ import annotations

import json
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any

from store_manager import machine_files

if TYPE_CHECKING:
    from collections.abc import Collection, Iterator

TIMEOUT_S = 10
MIN_SIZE_BYTES = 8_000_000
"""Anything smaller is an empty card reader, or a partition that only holds other partitions."""

WITH_OWNERS = ("ext2", "ext3", "ext4", "xfs", "btrfs", "f2fs")
WITHOUT_OWNERS = ("exfat", "vfat", "ntfs")
"""These file systems do not store who owns a file, so the options of the mount say it."""

_COLUMNS = "NAME,TYPE,SIZE,RO,FSTYPE,LABEL,UUID,MODEL,PARTTYPE,MOUNTPOINTS"
_SYSTEM_FOLDERS = frozenset(map(Path, ("/", "/boot", "/boot/efi", "/boot/firmware", "/home", "/usr", "/var")))
_DESKTOP_FOLDERS = (Path("/media"), Path("/run/media"))
_ENCRYPTED = ("crypto_LUKS", "BitLocker")
_NOT_FOR_FILES = ("swap", "squashfs", "iso9660", "zfs_member", "linux_raid_member", "LVM2_member")
_SERVICE_PARTITIONS = (
    "0xef",  # EFI, in an MBR
    "0x27",  # Windows recovery, in an MBR
    "c12a7328-f81f-11d2-ba4b-00a0c93ec93b",  # EFI
    "de94bba4-06d1-4d40-a16a-bfd50179d6ac",  # Windows recovery
    "e3c9e316-0b5c-4db8-817d-f92df00215ae",  # Microsoft reserved
)
_FILE_SYSTEM_NAMES = {"vfat": "FAT", "exfat": "exFAT", "ntfs": "NTFS", "": "no file system"}


@dataclass(frozen=True)
class Disk:
    """A partition, or a disk that has none. `name` is its label, or else the model."""

    device: str
    name: str
    size_bytes: int
    file_system: str
    uuid: str
    mount_points: tuple[Path, ...]
    is_read_only: bool
    is_encrypted: bool

    def __str__(self) -> str:
        size_mb = self.size_bytes / 1e6
        size = f"{size_mb / 1000:,.0f} GB" if size_mb >= 1000 else f"{size_mb:.0f} MB"  # noqa: PLR2004
        places = "".join(f", mounted at {path}" for path in self.mount_points[:1])
        file_system = _FILE_SYSTEM_NAMES.get(self.file_system, self.file_system)
        return f"{self.name or 'Unnamed'}, {size}, {file_system} ({self.device}{places})"

    @property
    def obstacle(self) -> str | None:
        """Why the store can't mount it, and what to do."""
        if self.is_encrypted:
            return "It is encrypted, so it would stay locked after a reboot. Use another disk."
        if not (self.uuid and self.file_system in WITH_OWNERS + WITHOUT_OWNERS):
            return "If it has nothing that you need, format it as ext4 or exFAT, which erases it. The setup never does."
        if self.is_read_only:
            return "It is write-protected. Unlock it, or use another disk."
        return None

    def find_desktop_mount(self, folder: Path) -> Path | None:
        """Return where a desktop has mounted this disk, if the folder is in there."""
        around = (path for path in self.mount_points if folder.is_relative_to(path))
        return next((path for path in around if any(map(path.is_relative_to, _DESKTOP_FOLDERS))), None)

    def find_lasting_mount(self) -> Path | None:
        """Return where /etc/fstab has mounted it."""
        return next((path for path in self.mount_points if _run("findmnt", "--fstab", "--mountpoint", str(path))), None)


def list_disks() -> list[Disk]:
    """Return the disks that hold neither the system nor the store. Without `lsblk`, there are none."""
    listing = _run("lsblk", "--json", "--bytes", "--paths", f"--output={_COLUMNS}")
    own_folders = (Path.cwd(), machine_files.HOME.path.resolve())
    own_mounts = {next(filter(Path.is_mount, (folder, *folder.parents))) for folder in own_folders}
    return parse(listing, own_mounts) if listing else []


def parse(listing: str, own_mounts: Collection[Path] = ()) -> list[Disk]:
    """Return the disks of `lsblk --json --bytes`, without the drives that have the system or one of `own_mounts`."""
    found: dict[str, Disk] = {}
    for drive in json.loads(listing)["blockdevices"]:
        is_system = not _SYSTEM_FOLDERS.union(own_mounts).isdisjoint(_list_all_mount_points(drive))
        if is_system or drive["type"] == "rom" or drive["name"].startswith("/dev/zram"):
            continue
        disks = list(_read_disks(drive, drive.get("model") or "", is_encrypted=False))
        formatted = [disk for disk in disks if disk.file_system]
        found |= {disk.device: disk for disk in formatted or disks}  # each drive of an array lists that array
    return list(found.values())


def _read_disks(entry: dict[str, Any], model: str, *, is_encrypted: bool) -> Iterator[Disk]:
    file_system = entry.get("fstype") or ""
    is_encrypted = is_encrypted or file_system in _ENCRYPTED
    if children := entry.get("children"):
        for child in children:
            yield from _read_disks(child, model, is_encrypted=is_encrypted)
        return
    size_bytes = int(entry.get("size") or 0)
    is_reserved = file_system in _NOT_FOR_FILES or entry.get("parttype") in _SERVICE_PARTITIONS
    if size_bytes >= MIN_SIZE_BYTES and not is_reserved:
        yield Disk(
            device=entry["name"],
            name="".join(filter(str.isprintable, entry.get("label") or model)).strip(),
            size_bytes=size_bytes,
            file_system=file_system,
            uuid=entry.get("uuid") or "",
            mount_points=_read_mount_points(entry),
            is_read_only=entry.get("ro") in (True, "1"),
            is_encrypted=is_encrypted,
        )


def _read_mount_points(entry: dict[str, Any]) -> tuple[Path, ...]:
    return tuple(Path(path) for path in entry["mountpoints"] if path)


def _list_all_mount_points(entry: dict[str, Any]) -> Iterator[Path]:
    yield from _read_mount_points(entry)
    for child in entry.get("children", ()):
        yield from _list_all_mount_points(child)


def _run(*command: str) -> str:
    """Return what a program prints, or nothing if it fails."""
    try:
        done = subprocess.run(command, capture_output=True, check=True, timeout=TIMEOUT_S)  # noqa: S603
    except OSError, subprocess.SubprocessError:
        return ""
    return done.stdout.decode(errors="replace")
