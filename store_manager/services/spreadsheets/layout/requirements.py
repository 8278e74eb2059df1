"""Refuses a file that lacks a column which its kind needs, or that has no use for one of the user's options."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.services.spreadsheets.faults import Choice, Fault, Question
from store_manager.services.spreadsheets.layout import kinds
from store_manager.services.spreadsheets.options import ARRIVED

if TYPE_CHECKING:
    from store_manager.services.spreadsheets.layout.columns import Layout
    from store_manager.services.spreadsheets.options import Hints


def require_fields(layout: Layout, *, is_kind_guessed: bool) -> None:
    """Raise Fault if the file lacks a field that its kind needs. A guessed kind raises a Question for another kind."""
    header = layout.header
    named_columns = header.describe(*(column for column, name in enumerate(header.names) if name))
    has_names_of_customers = layout.kind.name == kinds.CUSTOMERS and "name" in layout.declared
    has_enough_fields = len(layout.fields) > 1 or has_names_of_customers
    if not has_enough_fields and not header.known_count:
        raise Fault("no_header", sentence="unknown_columns", columns=named_columns)
    missing = _find_missing_group(layout)
    if missing is None:
        return
    values = {"kind": layout.kind.name, "field": " ".join(missing[:2]), "columns": named_columns}
    if is_kind_guessed:
        other_kinds = [Choice(f"as_{name}", name) for name in kinds.KINDS if name != layout.kind.name]
        raise Question("column_missing", other_kinds, sentence="guess_lacks_column", **values)
    raise Fault("column_missing", sentence="", **values)


def _find_missing_group(layout: Layout) -> tuple[str, ...] | None:
    """Return the first group of fields of which the file needs one and has none.

    Products that have only names also need a price, if an unread column may be it.
    """
    for group in layout.kind.needs:
        if not layout.has_any(*group):
            return group
    has_only_names = layout.kind.name == kinds.PRODUCTS and not layout.has_any("sku", "handle")
    return ("price",) if has_only_names and layout.may_hide_price else None


def require_use_of_options(layout: Layout, hints: Hints) -> None:
    """Raise Fault for the first option that would do nothing in this file."""
    is_about_counts = hints.replace_stock or hints.counted_at or hints.negative_as_zero or hints.round_down
    if is_about_counts and "on_hand" not in layout.fields:
        raise Fault("no_counts")
    for option, has_use in _tell_use_of_options(layout, hints).items():
        if getattr(hints, option) and not has_use:
            raise Fault("unused_option", sentence=f"unused_{option}")


def _tell_use_of_options(layout: Layout, hints: Hints) -> dict[str, bool]:
    """Return whether each option would do something in this file, by its name in `Hints`."""
    kind = layout.kind
    is_against_order = kind == kinds.ARRIVAL
    is_plain_delivery = kind.name == kinds.DELIVERY and not is_against_order
    checks_costs = kind.name in (*kinds.FROM_SUPPLIERS, kinds.PRODUCTS)
    return {
        "location": kind.name in (kinds.PURCHASES, kinds.HISTORY) or is_plain_delivery or "on_hand" in layout.fields,
        "supplier": kind.name in kinds.FROM_SUPPLIERS,
        "accepted_costs": checks_costs,
        "accept_all_costs": checks_costs,
        "purchase_order": is_against_order or hints.goods == ARRIVED,
        "allow_more": is_against_order,
        "allow_short": kind.name == kinds.STOCK or hints.replace_stock or hints.counted_at is not None,
    }
