"""What an order saves because its customer is in a group. A clerk can name any customer, so this must stay visible.

An order does not store whom its promotions were for. The version of the settings that it names does, and never changes.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.dao import shop_versions as shop_version_rows
from store_manager.dao.caches import StoreCache
from store_manager.money import ZERO

if TYPE_CHECKING:
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.order_money import AppliedPromotion
    from store_manager.models.orders import Order

_ids_by_version = StoreCache[dict[int, frozenset["UUID"]]](dict)
"""The ids of the promotions for groups, in each version of the settings that this process has asked for."""


def list_promotions(order: Order) -> list[AppliedPromotion]:
    """Return the promotions for groups that save something on an order. A quote keeps them after the group has gone."""
    saving = [one for one in order.terms.promotions if one.amount]
    head = order.head
    if not saving or not (head.user_id or head.customer_group or head.quote_id):
        return []
    for_groups = _read_ids(order.terms.promotions_version or order.terms.shop_version)
    return [one for one in saving if one.promotion_id in for_groups]


def sum_with_codes(order: Order) -> Decimal:
    """Return what the seller's choices of a customer and of codes take off an order."""
    by_group = (one.amount for one in list_promotions(order) if not one.code)
    return order.terms.saved_by_codes + sum(by_group, ZERO)


def _read_ids(version: int) -> frozenset[UUID]:
    known = _ids_by_version.value
    if version in known:
        return known[version]
    # The version is missing if a till has brought the order back after a restore.
    row = shop_version_rows.find(version) or shop_version_rows.find_newest()
    if row is None:
        return frozenset()
    promotions = shop_version_rows.read_promotions(row.promotions_id) if row.promotions_id else ()
    known[row.version] = frozenset(one.promotion_id for one in promotions if one.customer_groups)
    return known[row.version]
