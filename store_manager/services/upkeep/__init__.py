"""Background jobs, and the checks of backups, disks, currency and repairs."""
