"""Finds the folders that open only when their user logs in. A store in such a folder would not start at boot.

| kind                     | is known by                                                     |
|--------------------------|-----------------------------------------------------------------|
| eCryptfs, and its likes  | the type of a mount around the folder                           |
| fscrypt                  | a flag of the folder                                            |
| systemd-homed            | a mount of a `.homedir`, or as fscrypt or LUKS                  |
| LUKS, unlocked at login  | a mount of an encrypted device that /etc/fstab does not ask for |
"""

from __future__ import annotations

import fcntl
import os
import re
import struct
from dataclasses import dataclass
from pathlib import Path

from store_manager.hosting.errors import DeploymentInvalid

MOUNTS = Path("/proc/self/mountinfo")
FSTAB = Path("/etc/fstab")
BLOCK_DEVICES = Path("/sys/class/block")

ENCRYPTING_FILE_SYSTEMS = {
    "ecryptfs": "eCryptfs",
    "fuse.cryfs": "CryFS",
    "fuse.encfs": "EncFS",
    "fuse.gocryptfs": "gocryptfs",
}
FS_IOC_GETFLAGS = 0x80086601
FS_ENCRYPT_FL = 0x800


@dataclass(frozen=True)
class Mount:
    """The folder `root` of a file system, which appears at `point`."""

    root: str
    point: Path
    file_system: str
    source: str


def find_protection(folder: Path) -> str | None:
    """Return the name of what keeps a folder closed until a login, or None if it is there at boot."""
    folder = folder.resolve()
    mounts = _list_mounts()
    boot_points = _list_boot_points()
    boot_sources = {mount.source for mount in mounts if mount.point in boot_points}
    for mount in mounts:
        if not folder.is_relative_to(mount.point):
            continue
        if mount.file_system in ENCRYPTING_FILE_SYSTEMS:
            return ENCRYPTING_FILE_SYSTEMS[mount.file_system]
        if mount.root.endswith(".homedir"):
            return "systemd-homed"
        if mount.source not in boot_sources and _is_on_luks(mount.source):
            return "LUKS"
    return "fscrypt" if any(map(_has_encryption_flag, (folder, *folder.parents))) else None


def describe_fault(folder: Path, protection: str) -> str:
    """Say why a shop that needs this folder would not start."""
    return f"{folder} opens only when you log in ({protection}), so the shop would not start at boot."


def require_open(*folders: Path) -> None:
    """Raise DeploymentInvalid if one of these folders is not there at boot."""
    for folder in folders:
        if protection := find_protection(folder):
            raise DeploymentInvalid(f"{describe_fault(folder, protection)} Run `make setup`, which mends that")


def _list_mounts() -> list[Mount]:
    mounts = []
    for line in _read(MOUNTS).splitlines():
        own, _, of_file_system = line.partition(" - ")
        root, point = own.split(" ")[3:5]
        file_system, source = of_file_system.split(" ")[:2]
        mounts.append(Mount(_unescape(root), Path(_unescape(point)), file_system, _unescape(source)))
    return mounts


def _list_boot_points() -> set[Path]:
    """Return the mount points that the system fills by itself at boot."""
    points = {Path("/")}
    for line in _read(FSTAB).splitlines():
        match line.split():
            case [source, point, _, *rest] if not source.startswith("#"):
                options = rest[0].split(",") if rest else []
                if "noauto" not in options:
                    points.add(Path(_unescape(point)))
    return points


def _is_on_luks(source: str) -> bool:
    return source.startswith("/") and _is_encrypted(BLOCK_DEVICES / Path(source).resolve().name)


def _is_encrypted(device: Path) -> bool:
    """Tell whether a block device is encrypted, or lies on one that is, as a logical volume may."""
    return _read(device / "dm" / "uuid").startswith("CRYPT-") or any(map(_is_encrypted, device.glob("slaves/*")))


def _has_encryption_flag(folder: Path) -> bool:
    try:
        descriptor = os.open(folder, os.O_RDONLY | os.O_DIRECTORY)
    except OSError:
        return False
    try:
        (flags,) = struct.unpack_from("I", fcntl.ioctl(descriptor, FS_IOC_GETFLAGS, bytes(8)))
    except OSError:  # this file system has no flags
        return False
    finally:
        os.close(descriptor)
    return bool(flags & FS_ENCRYPT_FL)


def _unescape(field: str) -> str:
    """Read a field of a mount table, which writes a space as its octal code."""
    return re.sub(r"\\([0-7]{3})", lambda code: chr(int(code[1], 8)), field)


def _read(path: Path) -> str:
    try:
        return os.fsdecode(path.read_bytes())
    except OSError:
        return ""
