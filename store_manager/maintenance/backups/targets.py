"""Where a backup goes, and in which form."""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from datetime import timedelta
from pathlib import Path
from typing import TYPE_CHECKING

from store_manager import machine_files
from store_manager.maintenance.backups import dated_backups, encryption, storages
from store_manager.maintenance.backups.errors import BackupFailed
from store_manager.services.system import backup_keys, disks

if TYPE_CHECKING:
    from collections.abc import Sequence

    from pyrage.x25519 import Recipient

    from store_manager.settings import Settings


@dataclass(frozen=True)
class Target:
    """Where a backup goes, and who can decrypt it. Without a `name`, it gets a dated one.

    A backup that `is_recorded` counts as the store's last one, in `/health` and in the back office. `shop` has the
    key of the shop's root, so only an encrypted backup gets it.
    """

    storage: storages.Storage
    name: str | None = None
    recipients: Sequence[Recipient] = ()
    retention: dated_backups.Retention | None = None
    is_recorded: bool = True
    shop: dict[str, str] | None = field(default=None, repr=False)
    increments: str = "never"
    full_interval: timedelta = timedelta(days=7)
    watcher: Settings | None = field(default=None, repr=False)
    """The settings of the managed installation whose BACKUP_TO this is. It has alarms about this storage."""

    def with_confirmed_key(self) -> Target:
        """Return a target that also encrypts for the key that the connected store has recorded, if there is one."""
        key = backup_keys.find_confirmed()
        if not key or key in map(str, self.recipients):
            return self
        return replace(self, recipients=[*self.recipients, *encryption.parse_public_keys([key])])

    def leaves_machine(self) -> bool:
        """Tell whether the storage is a bucket, or on another disk than the store. In a container, every volume is."""
        own_folders = (Path.cwd(), machine_files.HOME.path)
        return not any(disks.are_same(str(self.storage), str(folder)) for folder in own_folders)

    @classmethod
    def at(
        cls,
        address: str,
        settings: Settings,
        retention: dated_backups.Retention | None = None,
        *,
        is_folder: bool = False,
        is_recorded: bool = True,
    ) -> Target:
        """Return the target of an address, without reading it. Raises `SettingError`."""
        is_remote = storages.is_remote(address)
        storage, name = (
            (storages.open_storage(address, settings), None) if is_folder else storages.locate(address, settings)
        )
        if is_remote and name:
            raise BackupFailed(f"A backup in a storage gets a dated name. Name only its folder: {storage}")
        recipients, days = encryption.parse_public_keys(settings.backup_public_keys), settings.backup_full_every_days
        is_own = not name and str(storage) in (
            settings.backup_to.rstrip("/"),
            str(Path(settings.backup_to).expanduser()),
        )
        watcher = settings if settings.store_address and settings.backup_to and is_own else None
        return cls(
            storage,
            name,
            recipients,
            retention,
            is_recorded,
            None,
            settings.backup_increments,
            timedelta(days),
            watcher,
        )
