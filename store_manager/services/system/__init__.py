"""The state of the store itself: alarms, leases, backups, restores and upgrades."""
