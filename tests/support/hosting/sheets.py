"""A shop whose setup has asked nothing, and whose backups are encrypted all the same."""

from store_manager.hosting.system import env_edits, restore_sheet
from store_manager.maintenance.backups import encryption


def encrypt_for_sheet(folder):
    """Put the key of the folder's sheet into its `.env`, if it has a sheet. The sheet stays, for a later restore."""
    if (sheet := folder / restore_sheet.PATH).exists():
        [key] = encryption.parse_secret_keys(sheet.read_bytes())
        env_edits.update(folder / ".env", {"BACKUP_PUBLIC_KEYS": str(key.to_public())})
