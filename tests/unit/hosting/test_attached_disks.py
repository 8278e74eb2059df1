"""Which disks `store-manager setup` offers, for listings in the shapes that `lsblk --json` has on real machines."""

import json
import random
from pathlib import Path

import pytest

from store_manager.hosting.system import attached_disks

GB = 10**9
EFI, RESERVED = "c12a7328-f81f-11d2-ba4b-00a0c93ec93b", "e3c9e316-0b5c-4db8-817d-f92df00215ae"


def device(name, fstype=None, *children, at=(None,), **more):
    entry = {"name": f"/dev/{name}", "type": "disk", "size": 64 * GB, "ro": False, "fstype": fstype, "label": None}
    entry |= {"uuid": fstype and f"id-{name}", "model": None, "parttype": None, "mountpoints": list(at)}
    return entry | ({"children": list(children)} if children else {}) | more


def parse(*drives, own_mounts=()):
    return attached_disks.parse(json.dumps({"blockdevices": drives}), own_mounts)


NEVER_OFFERED = [
    device(
        "nvme0n1", None, device("p1", "vfat", at=["/boot/efi"]), device("p2", "ext4", at=["/"]), device("p3", "ntfs")
    ),
    device("sdx", None, device("sdx3", "crypto_LUKS", device("c", "LVM2_member", device("root", "ext4", at=["/"])))),
    device("sdy", None, device("sdy1", "btrfs", at=["/var/log", "/.snapshots", "/"])),
    device("mmcblk0", None, device("m1", "vfat", at=["/boot/firmware"]), device("m2", "ext4")),
    device("mmcblk0boot0", size=4194304, ro=True),
    device("vda", at=["/"]),
    device("sdz", None, device("sdz1", "zfs_member"), device("sdz9", size=1024)),
    device("loop0", "squashfs", type="loop", at=["/snap/core22/1380"], ro=True),
    device("zram0", at=["[SWAP]"]),
    device("sr0", type="rom", size=1073741312),
    device("sdw", size=0, model="Card Reader"),
    device("sdv", size=None),
]
ARRAY = device("md0", "xfs", label="nas")
OFFERED = {
    "Elements, 2,000 GB, NTFS (/dev/sda1, mounted at /media/léa/My Disk)": [
        device("sda", None, device("sda1", "ntfs", label="Elements", size=2000365289472, at=["/media/léa/My Disk"]))
    ],
    "Expansion, 64 GB, exFAT (/dev/sdb2)": [
        device("sdb", None, device("sdb1", "vfat", parttype=EFI), device("sdb2", "exfat", label="Expansion"))
    ],
    "Cruzer Blade, 16 GB, FAT (/dev/sdc)": [
        device("sdc", "vfat", model="Cruzer Blade    ", size="15597568000", ro="0")
    ],
    "T7, 64 GB, ext4 (/dev/sdd3)": [
        device("sdd", None, device("sdd1", parttype=RESERVED), device("sdd2"), device("sdd3", "ext4"), model="T7")
    ],
    "nas, 64 GB, xfs (/dev/md0)": [device(name, "linux_raid_member", ARRAY) for name in ("sde", "sdf")],
    "[2J, 67 MB, ext4 (/dev/loop7)": [device("loop7", "ext4", type="loop", size=2**26, label="\x1b[2J\n")],
}


@pytest.mark.parametrize("seed", range(20))
def test_any_machine_offers_its_data_disks_and_nothing_else(seed):
    chance = random.Random(seed)
    expected = chance.sample(sorted(OFFERED), chance.randint(0, len(OFFERED)))
    drives = chance.sample(NEVER_OFFERED, 8) + [drive for line in expected for drive in OFFERED[line]]
    chance.shuffle(drives)
    assert sorted((str(disk), disk.obstacle) for disk in parse(*drives)) == [(line, None) for line in sorted(expected)]


@pytest.mark.parametrize(
    ("drive", "advice"),
    [
        (device("sda"), "format it"),
        (device("sda", None, device("sda1", "vfat", parttype=EFI), device("sda2", "apfs")), "format it"),
        (device("sda", None, device("sda1", "BitLocker")), "encrypted"),
        (device("sda", "crypto_LUKS", device("open", "ext4", at=["/media/lea/safe"])), "encrypted"),
        (device("sda", "exfat", ro=True), "write-protected"),
    ],
)
def test_a_disk_that_cannot_be_used_comes_with_advice(drive, advice):
    assert [advice in disk.obstacle for disk in parse(drive)] == [True]


def test_the_disk_of_the_store_s_data_is_not_offered():
    drive = device("sda", None, device("sda1", "ext4", at=["/srv"]), device("sda2", "ext4"))
    assert (len(parse(drive)), parse(drive, own_mounts=[Path("/srv")])) == (2, [])
