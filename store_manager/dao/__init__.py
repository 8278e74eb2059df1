"""The DAOs contain every query, each with its consistency level, idempotence and partition.

They contain no business rule. Nothing outside this package reads or writes the rows of a Model.
"""

from __future__ import annotations

from store_manager.dao import claims, listings, orders, products, recovery, repairs, stocks, users  # noqa: ICN001

__all__ = ["claims", "listings", "orders", "products", "recovery", "repairs", "stocks", "users"]
