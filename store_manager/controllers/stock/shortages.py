"""The flag `allow_short`, which sales, orders, counts and adjustments share."""

from __future__ import annotations

from typing import Any

from store_manager.http.access import require_operation
from store_manager.http.fields import FlagField
from store_manager.models.exposure import RARELY_SET


def _flag(description: str) -> dict[str, FlagField]:
    remark = "The stock then shows them as `short`. It needs a role with `adjust_stock`"
    return {"allow_short": FlagField(description=f"{description}. {remark}", example=False, limits=RARELY_SET)}


ALLOW_SHORT = _flag("True also accepts units that are not in stock")
ALLOW_BELOW_RESERVED = _flag("True also removes units that open orders have reserved")


def check_allow_short(given: dict[str, Any]) -> bool:
    """Tell whether a body or a line has the flag. Raises `OperationNotAllowed` if so."""
    if not given.get("allow_short"):
        return False
    require_operation("adjust_stock")
    return True
