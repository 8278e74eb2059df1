"""Gives general fields the meaning that they have in one kind of file, and drops those that it must not read."""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING

from store_manager.services.spreadsheets.formats.cells import Cell, is_empty
from store_manager.services.spreadsheets.layout import balance_columns, kinds
from store_manager.services.spreadsheets.layout.columns import PACK_SIZE, Layout
from store_manager.services.spreadsheets.options import COMMAND_LIMITS
from store_manager.services.text.normalization import normalize_code

if TYPE_CHECKING:
    from store_manager.services.spreadsheets.layout.headers import HeaderRow
    from store_manager.services.spreadsheets.options import Target

_REQUIRED_IF_PRESENT = {
    kinds.HISTORY: (("order",), ("quantity",), ("sku", "id", "name")),
    kinds.PURCHASES: (("order",),),
}
"""By kind of file: each row must fill one field of a group, if the file has any of them."""


def fit_general_fields(layout: Layout) -> Layout:
    """Find the name, and read a quantity as what a delivery has brought, or else as the stock."""
    if layout.kind.name == kinds.CUSTOMERS:
        layout = _read_name_of_customer(layout)
        layout = _read_details_of_customer(layout)
    elif _is_named_by_description(layout):
        layout = layout.with_field("name", layout.fields["description"]).without_fields("description")
    if "quantity" not in layout.fields:
        return layout
    meaning = "received" if layout.kind.name == kinds.DELIVERY else "on_hand"
    return layout.with_missing_fields({meaning: layout.fields["quantity"]})


def _is_named_by_description(layout: Layout) -> bool:
    """Tell whether an undeclared description stands for the missing name of items, or of goods with a price."""
    if "name" in layout.fields or "description" not in layout.fields or "description" in layout.declared:
        return False
    has_priced_goods = "price" in layout.fields and layout.kind.name != kinds.SUPPLIERS
    return layout.kind.name in kinds.OF_ITEMS or has_priced_goods


def _read_name_of_customer(layout: Layout) -> Layout:
    """Read the full name, or else the last name, as an undeclared name. A full name needs no first name."""
    if "name" in layout.declared:
        return layout
    if "full_name" in layout.fields and "first_name" not in layout.declared:
        layout = layout.without_fields("first_name")
    name = layout.columns_of("full_name") or layout.columns_of("last_name")
    return layout.with_field("name", name) if name else layout


def _read_details_of_customer(layout: Layout) -> Layout:
    """Read the unread columns whose names mean something only for customers, such as `Points` and `City`."""
    for field, columns in balance_columns.find_customer_columns(layout.header, layout.assigned).items():
        if columns[0] in layout.unread_columns:
            layout = layout.with_missing_fields({field: columns})
    return layout


def drop_misleading(layout: Layout, target: Target) -> Layout:
    """Leave out the columns that have their usual meaning only beside certain others."""
    if "name" in layout.fields and layout.fields["name"] == layout.columns_of("sku"):
        layout = layout.without_fields("name")  # it has shown the kind of file, and names only new products
    if "option" not in layout.declared and not _needs_options(layout):
        layout = layout.without_fields("option")
    if _is_unit_of_size(layout):
        layout = layout.without_fields("unit")
    if not _has_exported_options(layout):
        layout = layout.without_fields("family", "options")
    if not _has_use_for_location(layout, target):
        layout = layout.without_fields("location")
    if "sale_price" not in layout.fields:
        layout = layout.without_fields("on_sale")
    return layout


def _needs_options(layout: Layout) -> bool:
    """Tell whether only columns such as size and colour can tell products apart."""
    names = layout.header.values_of(layout.fields["name"][0]) if "name" in layout.fields else []
    repeats_a_name = len(set(names)) < len(names)
    return repeats_a_name or not layout.has_any("sku", "barcode", "id")


def _is_unit_of_size(layout: Layout) -> bool:
    """Tell whether an undeclared unit follows a size. `5, kg` describes a bag, and its price is not per kilogram."""
    if "unit" not in layout.fields or "unit" in layout.declared:
        return False
    column = layout.fields["unit"][0]
    return column > 0 and bool(PACK_SIZE.search(layout.header.folded[column - 1]))


def _has_exported_options(layout: Layout) -> bool:
    """Tell whether a file has families, and their options as JSON, as the store exports them."""
    if not layout.has_all("family", "options"):
        return False
    return all(str(cell).startswith("{") for cell in layout.header.values_of(layout.fields["options"][0]))


def _has_use_for_location(layout: Layout, target: Target) -> bool:
    """Tell whether a location says where a chain's goods go, where a sale was made, or where stock was counted."""
    if layout.kind.name in kinds.FROM_SUPPLIERS:
        return target.is_chain
    return layout.kind.name == kinds.HISTORY or "on_hand" in layout.fields


def read_pack_as_option(layout: Layout) -> Layout:
    """Read the pack of products as their option, if it tells apart the rows of one name. Raises Fault."""
    is_plain_catalogue = layout.kind.name == kinds.PRODUCTS and not layout.program.name
    if not is_plain_catalogue or not layout.has_all("pack", "name") or "option" in layout.fields:
        return layout
    pack_column = layout.fields["pack"][0]
    names = _find_names_with_several_packs(layout.header, layout.fields["name"][0], pack_column)
    if not names:
        return layout
    return replace(layout.with_field("option", [pack_column]), packed_names=names)


def _find_names_with_several_packs(header: HeaderRow, name_column: int, pack_column: int) -> frozenset[str]:
    """Return the normalized names whose rows have different packs. A row without a name has that of the row above."""
    first_packs: dict[str, str] = {}
    names: set[str] = set()
    name = ""
    for cells in header.read_rows(COMMAND_LIMITS.rows):
        name = _read_normalized(cells, name_column) or name
        pack = _read_normalized(cells, pack_column)
        if not pack:
            continue
        first_packs.setdefault(name, pack)
        if pack != first_packs[name]:
            names.add(name)
    return frozenset(names)


def _read_normalized(cells: list[Cell], column: int) -> str:
    return normalize_code(str(cells[column] or "")) if column < len(cells) else ""


def drop_empty(layout: Layout) -> Layout:
    """Leave out a column without any value, if each row would otherwise have to fill it. Raises Fault."""
    for group in _REQUIRED_IF_PRESENT.get(layout.kind.name, ()):
        columns = [column for field in group for column in layout.columns_of(field)]
        if columns and _are_empty(layout.header, columns):
            layout = layout.without_fields(*group)
    return layout


def _are_empty(header: HeaderRow, columns: list[int]) -> bool:
    """Tell whether no row fills any of these columns. The sample usually shows that one does."""
    if any(map(header.values_of, columns)):
        return False
    rows = header.read_rows(COMMAND_LIMITS.rows)
    return all(is_empty(cells[column]) for cells in rows for column in columns if column < len(cells))


def drop_fields_of_other_kinds(layout: Layout) -> Layout:
    """Leave out the fields that this kind of file does not read."""
    return layout.without_fields(*(field for field in layout.fields if field not in layout.kind.fields))
