"""The check at start that the store's currency has not changed."""

from __future__ import annotations

from store_manager.dao import facts
from store_manager.errors import SettingError
from store_manager.models.facts import CURRENCY
from store_manager.services.catalogue import products
from store_manager.services.orders import finding


def require_unchanged(currency: str) -> None:
    """Raise SettingError if the prices of the store are in another currency than this one of the settings.

    The currency is recorded at the first start. A store that is older than the record goes by its newest product, and
    one that has neither products nor orders may still change it.
    """
    recorded = facts.find(CURRENCY)
    if recorded == currency:
        return
    offered = products.find_page(limit=1, cursor=None).items
    used = recorded or (offered[0].currency if offered else None)
    if used not in (None, currency) and (offered or finding.find_page(limit=1, cursor=None).items):
        raise SettingError(
            f"STORE_CURRENCY is {currency}, but the prices of this store are in {used}: set it to {used}, or start a "
            "new store with another CASSANDRA_KEYSPACE",
            setting="STORE_CURRENCY",
        )
    facts.record(CURRENCY, currency)
