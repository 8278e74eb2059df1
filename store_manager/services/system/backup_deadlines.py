"""How old a store's last backup may get before it is overdue."""

from __future__ import annotations

from datetime import timedelta
from typing import TYPE_CHECKING

from store_manager import clocks

if TYPE_CHECKING:
    from datetime import datetime

    from store_manager.settings import Settings

GRACE_HOURS = 24


def find_limit_hours(settings: Settings) -> int:
    """Return BACKUP_ALARM_HOURS, or a day more than the schedule's interval if it is below that. 0 means no limit."""
    if 0 < settings.backup_alarm_hours < settings.backup_every_hours:
        return settings.backup_every_hours + GRACE_HOURS
    return settings.backup_alarm_hours


def is_new(settings: Settings, created_at: datetime) -> bool:
    """Tell whether a store of this time (naive UTC) still has time for its first backup."""
    return clocks.now() - created_at < timedelta(hours=find_limit_hours(settings))
