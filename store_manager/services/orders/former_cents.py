"""The leftover cents of a discount, which version 1.5.0 gave to the earlier line. That can move a total by a cent.

Its orders have those amounts for good, and its tills charge them until they are reloaded. The first row that fits wins:

    the order                                        its cents are placed
    was charged the total of one placement only      in that way
    has the amounts of one placement already         in that way
    is priced before the upgrade is finished         by line order, as the audit of 1.5.0 expects
    any other                                        by `pricing.price`, whatever the order of the lines
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.models.order_money import read_pricing
from store_manager.services.system import upgrades

if TYPE_CHECKING:
    from collections.abc import Sequence
    from decimal import Decimal

    from store_manager.models.orders import OrderRow
    from store_manager.services.money.pricing import Priced


def choose(present: Priced, former: Priced, lines: Sequence[OrderRow], charged: Decimal | None) -> Priced:
    """Return one of two pricings of these lines. The `former` one has placed its cents by line order."""
    if present == former:
        return present
    if present.total != former.total and charged in (present.total, former.total):
        return present if charged == present.total else former
    stored = [(row.total, read_pricing(row.pricing).discount) for row in lines]
    for priced in (present, former):
        if [(line.total, line.discount) for line in priced.lines] == stored:
            return priced
    return present if upgrades.is_finished() else former
