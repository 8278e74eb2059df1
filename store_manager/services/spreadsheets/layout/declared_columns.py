"""Finds the fields that need no guess, because the user or the program that wrote the file declares them."""

from __future__ import annotations

import re
from dataclasses import replace

from store_manager.services.spreadsheets.formats.name_folding import fold_name
from store_manager.services.spreadsheets.layout import balance_columns, guesses, kinds, purchase_columns, sales_columns
from store_manager.services.spreadsheets.layout.columns import NOT_KEPT, Layout
from store_manager.services.spreadsheets.layout.fields import SKU_AND_NAME
from store_manager.services.spreadsheets.layout.names import PRICES, read_header

_OF_PRODUCTS = re.compile(r"\b(variant|metafields|google|seo|price|incoming|committed|(un)?available)\b")
"""Words that are not in the name of a location."""


def recognise_program(layout: Layout, given_kind: str | None) -> Layout:
    """Return the layout with the way to read purchases, balances or sales, if the file has those. Raises Fault."""
    for recognise in (purchase_columns.recognise, balance_columns.recognise, sales_columns.recognise):
        if program := recognise(layout.header, layout.assigned, given_kind):
            return replace(layout, program=program)
    return layout


def find_fields(layout: Layout) -> Layout:
    """Return the layout with its declared fields."""
    layout = _read_assigned(layout)
    layout = _read_columns_of_program(layout)
    layout = _read_counts_by_location(layout)
    layout = _read_own_details(layout)
    layout = _read_own_pack_fields(layout)
    return replace(layout, declared=frozenset(layout.fields))


def _read_assigned(layout: Layout) -> Layout:
    """Read each column as the field that the user has given it. Any sort of selling price is then the price."""
    for column, field in sorted(layout.assigned.items()):
        if field:
            layout = layout.with_further_columns("price" if field in PRICES else field, column)
    both = layout.columns_of(SKU_AND_NAME)
    if both:
        layout = layout.without_fields(SKU_AND_NAME).with_missing_fields({"sku": both, "name": both})
    return layout


def _read_columns_of_program(layout: Layout) -> Layout:
    """Read the unread columns that the program declares, unless the user has assigned their field."""
    for field, patterns in layout.program.columns.items():
        columns = [
            column
            for pattern in patterns.split(", ")
            for column in layout.unread_columns
            if pattern and re.fullmatch(pattern, layout.header.folded[column])
        ]
        if columns:
            layout = layout.with_missing_fields({field: columns})
    return layout


def _read_counts_by_location(layout: Layout) -> Layout:
    """Read the counts of a file that has a column for each location, under the location's name alone."""
    header = layout.header
    first_columns = layout.program.before_locations
    if first_columns is None or layout.has_any("price", "on_hand") or "sku" not in header.folded:
        return layout
    others = [column for column in layout.unread_columns if not re.fullmatch(first_columns, header.folded[column])]
    counts = tuple(column for column in others if guesses.may_be_counts(header.values_of(column)))
    if counts and all(_may_name_location(header.names[column]) for column in others):
        return replace(layout.with_field("on_hand", counts), location_columns=counts)
    return layout


def _may_name_location(name: str) -> bool:
    """Tell whether a header is neither the name of another field nor about products."""
    folded = fold_name(name)
    is_about_products = NOT_KEPT.search(folded) or _OF_PRODUCTS.search(folded)
    return read_header(name).field in ("", "location") and not is_about_products


def _read_own_details(layout: Layout) -> Layout:
    """Read the columns of the store's own export whose names mean something else in other files."""
    names = layout.header.names
    if "low_stock_at" not in names:
        return layout
    own = {*kinds.BUYING_FIELDS, *kinds.FACET_FIELDS}.difference(layout.fields)
    found = {names[column]: [column] for column in layout.unread_columns if names[column] in own}
    return layout.with_fields({**layout.fields, **found})


def _read_own_pack_fields(layout: Layout) -> Layout:
    """Read `pack_of` and `pack_units`, if the file has both."""
    names = [words.replace(" ", "_") for words in layout.header.words]
    if not all(field in names or field in layout.fields for field in kinds.PACK_FIELDS):
        return layout
    pack_columns = [column for column in layout.unread_columns if names[column] in kinds.PACK_FIELDS]
    for column in pack_columns:
        layout = layout.with_missing_fields({names[column]: [column]})
    return layout
