"""Finds what the columns mean in a file from a supplier: costs, a delivery, offers or purchase orders."""

from __future__ import annotations

import re
from dataclasses import replace
from typing import TYPE_CHECKING

from store_manager.services.spreadsheets.faults import Choice, Fault, Question
from store_manager.services.spreadsheets.layout import cost_signs, guesses, kinds, purchase_columns
from store_manager.services.spreadsheets.layout.questions import assign_columns, column_question, names_pieces
from store_manager.services.spreadsheets.options import ARRIVED

if TYPE_CHECKING:
    from store_manager.services.spreadsheets.layout.columns import Layout
    from store_manager.services.spreadsheets.options import Hints, Target


_DESCRIPTION = re.compile("(description|designation) ")


def find_purchase_order(layout: Layout, hints: Hints, target: Target) -> Layout:
    """Book a delivery against the order that the user names, or that all its rows name and the store has.

    Raises Fault if the rows name an order of the store, and the user may not book against it.
    """
    if layout.kind.name != kinds.DELIVERY or hints.goods == ARRIVED:
        return layout
    number = hints.purchase_order or purchase_columns.find_purchase_number(layout.header, layout.assigned)
    is_known = bool(number and target.find_order(number))
    if not hints.purchase_order:
        if not is_known:
            return layout
        if not target.may("batch_arrivals"):
            raise Fault("order_not_allowed", number=number)
    arrival_columns = purchase_columns.find_arrival_columns(layout.header, layout.assigned)
    layout = layout.with_fields({**arrival_columns, **layout.fields})
    layout = layout.with_notes(Fault("against_order", number=number))
    return replace(layout, kind=kinds.ARRIVAL, purchase_order=number)


def fit_fields(layout: Layout) -> Layout:
    """Read the cost, totals, name, case size and discount of a supplier's file. Raises Question about the cost."""
    layout = _read_price_as_cost(layout)
    layout = _read_amounts(layout)
    if layout.kind.name == kinds.COSTS:
        layout = _keep_totals_with_quantities(layout)
    layout = _read_description_as_name(layout)
    layout = _read_pack_as_case_size(layout)
    if layout.kind.name == kinds.DELIVERY:
        layout = _read_discount(layout)
    return layout


def _read_price_as_cost(layout: Layout) -> Layout:
    """Read the price as the cost. Raises Question if several prices may be it, except in a delivery."""
    costs = cost_signs.list_possible_costs(layout)
    if not costs:
        return layout
    has_rival_prices = len(costs) > 1 and "cost" not in layout.fields
    if has_rival_prices and layout.kind.name != kinds.DELIVERY:
        raise column_question(layout.header, "cost", costs)
    return layout.with_field("cost", costs)


def _read_amounts(layout: Layout) -> Layout:
    """Read the total of a row, and the quantity and the unit that a cost is for, from the unread columns."""
    all_columns = set(range(len(layout.header.names)))
    taken = dict.fromkeys(all_columns.difference(layout.unread_columns), "")
    amounts = purchase_columns.find_amounts(layout.header, taken, layout.kind.name, layout.fields.keys())
    return layout.with_missing_fields(amounts)


def _keep_totals_with_quantities(layout: Layout) -> Layout:
    """Keep totals and quantities in a list of costs only if it has both. Together, they give a cost."""
    pieces = layout.columns_of("received") or layout.columns_of("quantity")
    cases = layout.columns_of("cases")
    quantities = {field: columns for field, columns in (("received", pieces), ("cases", cases)) if columns}
    layout = layout.without_fields("received", "cases")
    if "row_total" in layout.fields and quantities:
        return layout.with_missing_fields(quantities)
    return layout.without_fields("row_total")


def _read_description_as_name(layout: Layout) -> Layout:
    """Read `Description of goods` as a missing name. Only the name shows that a SKU is another product's."""
    descriptions = [column for column in layout.unread_columns if _DESCRIPTION.match(layout.header.folded[column])]
    if descriptions and "sku" in layout.fields and layout.kind.name in kinds.OF_ITEMS:
        return layout.with_missing_fields({"name": descriptions[:1]})
    return layout


def _read_pack_as_case_size(layout: Layout) -> Layout:
    """Read a pack of only whole numbers as a missing case size, unless the file has units."""
    sizes = [
        column
        for column in layout.columns_of("pack")
        if all(str(cell).strip().isdigit() for cell in layout.header.values_of(column))
    ]
    if sizes and "unit" not in layout.fields:
        return layout.with_missing_fields({"case_size": sizes})
    return layout


def _read_discount(layout: Layout) -> Layout:
    """Read the percentage that is taken off a delivery's costs, unless these are net already."""
    if not layout.has_any("cost", "case_cost") or layout.has_net_cost:
        return layout
    return layout.with_missing_fields(purchase_columns.find_discount(layout.header, layout.assigned))


def require_clear_cases(layout: Layout) -> None:
    """Raise Question if a file has cases, and does not say whether a number is that of pieces or of cases.

    That number is the quantity in a delivery, and the cost in any other file.
    """
    of_pieces, of_cases = ("received", "cases") if layout.kind.name == kinds.DELIVERY else ("cost", "case_cost")
    if of_pieces not in layout.fields or of_pieces in layout.declared or not _has_cases(layout):
        return
    column = layout.fields[of_pieces][0]
    if names_pieces(layout.header.names[column]) or layout.filled_columns_of("unit", of_cases):
        return
    values = {"columns": layout.header.describe(column)}
    choices = [Choice(f"is_{field}", None, assign_columns([column], field), values) for field in (of_pieces, of_cases)]
    raise Question("unclear_cases", choices, **values)


def _has_cases(layout: Layout) -> bool:
    """Tell whether a case size in the sample is above 1."""
    sizes = (cell for column in layout.columns_of("case_size") for cell in layout.header.values_of(column))
    return any(guesses.estimate_amount(size) > 1 for size in sizes)


def note_ordered_pieces(layout: Layout) -> Layout:
    """Note that the quantities of an order with case sizes are pieces, unless a column of units makes them cases."""
    may_seem_cases = layout.has_all("case_size", "quantity") and "unit" not in layout.fields
    if layout.kind.name == kinds.PURCHASES and may_seem_cases:
        return layout.with_notes(Fault("ordered_pieces", columns=layout.header.describe(*layout.fields["quantity"])))
    return layout


def read_name_as_supplier(layout: Layout, hints: Hints) -> Layout:
    """Read the name in a list of contacts as that of the supplier, if nothing else names one."""
    lists_contacts = layout.kind.name == kinds.SUPPLIERS and layout.has_any("contact", "email", "phone", "address")
    has_supplier = bool(hints.supplier) or "supplier" in layout.fields
    has_goods = layout.has_any("sku", "barcode", "supplier_sku", "cost", "case_cost")
    if not lists_contacts or has_supplier or has_goods or "name" not in layout.fields:
        return layout
    return layout.with_guess("supplier", layout.fields["name"]).without_fields("name")
