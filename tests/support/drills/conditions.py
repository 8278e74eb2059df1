"""The conditions under which a drill runs. They tell a fault from a busy machine, and a real disk from memory."""

import os
import platform
import re
import threading
import time
from contextlib import suppress
from pathlib import Path

import psutil

LOAD_INTERVAL_S = 5
IN_MEMORY = {"tmpfs", "ramfs"}


class Conditions:
    """Watches the machine from now until `close`. The nodes of a drill keep their data in the given folders."""

    def __init__(self, folders):
        self._folders = folders
        self._began_s = time.monotonic()
        self._loads = [os.getloadavg()[0]]
        self._is_closed = threading.Event()
        threading.Thread(target=self._watch_load, name="load", daemon=True).start()

    def _watch_load(self):
        while not self._is_closed.wait(LOAD_INTERVAL_S):
            self._loads.append(os.getloadavg()[0])

    def close(self):
        self._is_closed.set()

    def describe(self):
        """Return the texts for the record, by column."""
        disks = sorted({describe_disk(folder) for folder in self._folders})
        return {
            "duration": f"{time.monotonic() - self._began_s:.0f} s",
            "disk": " and ".join(disks),
            "load": f"{self._loads[0]:.1f}, at most {max(self._loads):.1f}",
            "processor": f"{os.cpu_count()} cores of {name_processor()}",
        }


def describe_disk(folder):
    """Return the file system of a folder, and what it lies on: `ext4 on an SSD`, or `tmpfs in memory`."""
    path = folder.resolve()
    mounts = [mount for mount in psutil.disk_partitions(all=True) if path.is_relative_to(mount.mountpoint)]
    mount = max(reversed(mounts), key=lambda mount: len(mount.mountpoint))  # a later mount hides an earlier one
    if mount.fstype in IN_MEMORY:
        return f"{mount.fstype} in memory"
    return f"{mount.fstype} on {describe_device(Path(mount.device).resolve().name)}"


def describe_device(name):
    if name.startswith(("vd", "xvd")):  # these claim to rotate, whatever is behind them
        return "a virtual disk"
    device = Path("/sys/class/block", name).resolve()
    for disk in (device, device.parent):  # a partition lies in the folder of its disk
        with suppress(OSError):
            rotates = (disk / "queue/rotational").read_text().strip() == "1"
            return "a hard disk" if rotates else "an SSD"
    return "an unknown device"


def name_processor():
    with suppress(OSError):
        if found := re.search(r"^model name\s*: (.+)", Path("/proc/cpuinfo").read_text(), re.MULTILINE):
            return found[1]
    return platform.machine()
