"""The owner learns of a failed backup and of a full disk, and downloads a backup."""

import threading

from store_manager.errors import BackupFailed
from store_manager.services.system import backup_downloads, backup_records, disks
from tests.support.waiting import until


def test_the_owner_is_warned_and_downloads_a_backup(page, monkeypatch, tmp_path):
    monkeypatch.setattr(disks, "measure", lambda *_: disks.Room(1500, is_nearly_full=True))
    monkeypatch.setattr(backup_records, "find_file_and_failure", lambda: ("s3://backups/a.age", "It refused the login"))
    page.open("/office#/home")
    page.see("The disk is nearly full: 1.5 GB", "The last automatic backup failed")
    page.open("/office#/state")
    page.see("The disk is nearly full", "s3://backups/a.age", "It refused the login")

    made, saved = tmp_path / "made", tmp_path / "saved"
    made.write_bytes(b"\xff\0whole")
    has_shown = threading.Event()

    def make(_settings, on_progress):
        on_progress(0.25)
        has_shown.wait(60)
        backup_records.record_download()
        return "shop.backup.age", made.open("rb")

    monkeypatch.setattr(backup_downloads, "make", make)
    page.driver.execute_cdp_cmd("Page.setDownloadBehavior", {"behavior": "allow", "downloadPath": str(saved)})
    page.click("Download a backup")
    page.see("Making the backup: 25%")
    has_shown.set()
    until((saved / "shop.backup.age").exists)
    assert (saved / "shop.backup.age").read_bytes() == made.read_bytes()
    page.see("The last backup is a download of")

    def fail(*_):
        raise BackupFailed("No space left on device")

    monkeypatch.setattr(backup_downloads, "make", fail)
    page.click("Download a backup")
    page.see("No backup could be made", "No space left on device")
    page.check("state-warnings")
