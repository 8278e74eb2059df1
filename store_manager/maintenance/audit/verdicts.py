"""What an audit means for a managed installation: its alarm, and the backups that it keeps."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager import machine_files
from store_manager.maintenance.audit.findings import Code, Finding, Severity
from store_manager.services.system import alarms, backup_records, kept_backups

if TYPE_CHECKING:
    from store_manager.settings import Settings


def _find_newest_backups() -> list[str]:
    """Return the address of the newest backup in BACKUP_TO, else that of the store's last backup, else none."""
    if noted := kept_backups.find(machine_files.NEWEST_BACKUP):
        return noted
    last_file, _ = backup_records.find_file_and_failure()
    return [last_file] if last_file else []


class Verdict:
    """Collects the faults that one audit finds. Create it before the audit begins. Other stores note nothing."""

    def __init__(self, settings: Settings) -> None:
        self._settings = settings
        self._accepted = set(machine_files.ACCEPTED_FINDINGS.find() or [])
        self.faults: set[str] = set()
        self.is_repairable = self.may_finish_upgrade = True
        if settings.store_address:
            self._backups = _find_newest_backups()
            kept_backups.write(machine_files.BACKUP_BEFORE_AUDIT, self._backups)
            kept_backups.keep_for_good([])  # version 1.3.0 shared none

    def add(self, finding: Finding) -> None:
        """Count a finding that is wrong and not accepted. Similar SKUs are no damage: older versions allowed them."""
        fault = f"{finding.code} {finding.where!a}"
        is_wrong = finding.severity is Severity.WRONG and not finding.repaired and finding.code is not Code.SKU_ALIKE
        if is_wrong and finding.code in (Code.LISTING_MISSING, Code.WORD_MISSING):
            self.may_finish_upgrade = False  # afterwards, reports and searches would omit what the missing row lists
        if is_wrong and fault not in self._accepted:
            self.faults.add(fault)
            self.is_repairable &= finding.repairable and not finding.shows_loss

    def conclude(self, *, accept: bool = False) -> str:
        """Begin or end the alarm, and return what to do, if anything. Accepted faults never begin it again."""
        if not self._settings.store_address:
            return ""
        machine_files.AUDIT_ATTEMPTS.delete()
        alarms.end(self._settings, "AUDIT_UNFINISHED")
        advice = self._advise() if self.faults else ""
        if not self.faults:
            kept_backups.write(machine_files.BACKUP_BEFORE_PASSED_AUDIT, self._backups)
        elif alarms.Alarm("AUDIT_FAILED", advice) not in alarms.list_open(self._settings):
            kept_backups.keep_for_good([*self._backups, *kept_backups.find(machine_files.BACKUP_BEFORE_PASSED_AUDIT)])
        if self.faults and not accept:
            alarms.begin(self._settings, "AUDIT_FAILED", advice)
            return advice
        kept_backups.write_here(machine_files.ACCEPTED_FINDINGS, [*self._accepted, *self.faults])
        alarms.end(self._settings, "AUDIT_FAILED")
        return ""

    def _advise(self) -> str:
        codes = ", ".join(sorted({fault.partition(" ")[0] for fault in self.faults}))
        if sound := kept_backups.find(machine_files.BACKUP_BEFORE_PASSED_AUDIT):
            origin = f"If data are lost, restore {sound[0]}, which is from before the last audit that passed."
        else:
            origin = "No backup is known to be free of this, and an older version may have left it."
        return f"Found {codes}. {origin} To go on with the present data, run `store-manager audit --repair --accept`."
