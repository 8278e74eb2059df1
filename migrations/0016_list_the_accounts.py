"""List the customers' accounts, so that their debts are found without a scan of all cards.

What servers of the previous version open meanwhile is missing until `store-manager audit --finish-upgrade`.
"""

from __future__ import annotations

from store_manager.schema.moves import Migrating, list_account


def migrate(step: Migrating) -> None:
    """Read every card, and write a row for each account."""
    step.backfill("account listing", table="gift_cards", columns=("account_of",), write=list_account)
