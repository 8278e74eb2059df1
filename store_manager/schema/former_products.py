"""Converts what older releases have stored for a product."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.dao import product_details as product_detail_rows
from store_manager.dao import products as product_rows

if TYPE_CHECKING:
    from uuid import UUID


def copy_details(product_id: UUID) -> None:
    """Write the details of a product from their JSON text to their columns, if the text is newer. Idempotent."""
    if product := product_rows.find(product_id):
        product_detail_rows.copy_details(product)


def delete_typed_forms() -> None:
    """Delete the claims and category rows of the text as it was typed. Idempotent, and safe while the store sells."""
