"""A chain of increments in a folder, which a test compares with a full backup."""

from dataclasses import replace
from pathlib import Path
from unittest.mock import patch

from benchmarks import backup_comparisons
from store_manager import clocks
from store_manager.maintenance.backups import dated_backups, encryption, fetching, saving
from store_manager.maintenance.backups.targets import Target
from tests.support.database.keyspaces import finish_background_work
from tests.support.servers.webhook_receivers import advance_feed
from tests.support.waiting import until

SECRET, PUBLIC = encryption.create_key()


class Chain:
    """Encrypted backups without a margin, so that an increment has only what it follows."""

    def __init__(self, database, settings, folder):
        self.database, self.folder, self.names = database, folder, []
        self.settings = replace(settings, backup_increments="always", backup_public_keys=(PUBLIC,))

    def save(self, on_progress=lambda *_: None, margin_s=0, **changed):
        """Make the next backup, and return whether it is an increment."""
        finish_background_work()
        advance_feed()
        if self.names:
            until(
                lambda: clocks.now().replace(microsecond=0) > dated_backups.time_of(self.names[-1]), "the next second"
            )
        target = Target.at(str(self.folder), replace(self.settings, **changed))
        with patch.object(saving, "MARGIN_S", margin_s):
            self.saved = saving.save(self.database, target, on_progress=on_progress)
        self.names.append(Path(self.saved.address).name)
        return bool(self.saved.manifest.previous)

    def fetch(self):
        return fetching.fetch(str(self.folder), self.settings, SECRET.encode)

    def compare(self):
        """Add an increment, and return how the chain differs from a full backup."""
        assert self.save()
        full = Target.at(str(self.folder / "full"), replace(self.settings, backup_public_keys=()), is_recorded=False)
        saving.save(self.database, full, on_progress=lambda *_: None)
        with self.fetch() as merged:
            return backup_comparisons.compare(merged, self.folder / "full")
