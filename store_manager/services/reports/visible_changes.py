"""Which changes a caller who is limited to locations may read."""

from __future__ import annotations

import re
from functools import cache
from typing import TYPE_CHECKING

from store_manager.dao import orders as order_rows
from store_manager.models.changes import LOCATION, ORDER, PROMOTION, STOCK, TILL
from store_manager.models.locations import ALL
from store_manager.services.money import shifts
from store_manager.services.shop import locations
from store_manager.services.stock import balances

if TYPE_CHECKING:
    from store_manager.models.changes import Change


def select(changes: list[Change]) -> list[Change]:
    """Return these changes without those of the locations where the caller may not work, or of what is there."""
    if locations.is_allowed(ALL):
        return changes
    found = order_rows.find_many({change.key for change in changes if change.kind == ORDER})
    location_of_till = cache(shifts.find_location)

    def is_own(change: Change) -> bool:
        if change.kind == ORDER:
            return change.key in found and locations.is_allowed(found[change.key].location)
        if change.kind == STOCK:
            return locations.is_allowed(balances.location_of(change))
        if change.kind == LOCATION:
            return locations.is_allowed(change.label)
        return change.kind != TILL or locations.is_allowed(location_of_till(change.label) or ALL)

    return [_without_code(change) for change in changes if is_own(change)]


def _without_code(change: Change) -> Change:
    """Return a change that only says that a promotion's code was set: it may be another shop's."""
    if change.kind != PROMOTION or not change.details:
        return change
    return change.replace(details=re.sub(r"(^|; )code: [^;]*", r"\1code", change.details))
