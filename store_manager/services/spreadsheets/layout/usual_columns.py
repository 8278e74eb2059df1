"""Finds the fields that nobody has declared, by the usual names of columns and by their values."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

from store_manager.services.spreadsheets.layout import guesses
from store_manager.services.spreadsheets.layout.names import rate_in, read_header

if TYPE_CHECKING:
    from store_manager.services.spreadsheets.layout.columns import Layout
    from store_manager.services.spreadsheets.layout.headers import HeaderRow


_TAX = re.compile("(tax|taxe|impuesto|imposto|imposta|steuer|pajak) ")
_MODEL = re.compile("model(e|l|l?o)?")
_NAME = re.compile(r"(name|title)\b|^(nom|nombre|libelle) ")


def find_taxes(layout: Layout) -> Layout:
    """Read the columns that say whether a tax applies, such as `Tax - GST (5%)`."""
    taxes = [column for column in layout.unread_columns if _is_flag_of_tax(layout.header, column)]
    return layout.with_further_columns("has_tax", *taxes) if taxes else layout


def _is_flag_of_tax(header: HeaderRow, column: int) -> bool:
    """Tell whether a column is named after a tax and its rate, and has only yes and no."""
    if not _TAX.match(header.folded[column]) or rate_in(header.names[column]) is None:
        return False
    return guesses.are_flags(header.values_of(column))


def match_names(layout: Layout) -> Layout:
    """Read each unread column as the field that its name usually means. A field's likeliest name comes first.

    A declared field takes no further column. A field that the program says it lacks takes none at all.
    """
    header = layout.header
    lacked = {field for field, patterns in layout.program.columns.items() if not patterns}
    closed = layout.declared | lacked
    for column in sorted(layout.unread_columns, key=header.rank_of):
        name = header.names[column]
        usual_field = read_header(name).field
        if not usual_field:
            continue
        field = guesses.correct(usual_field, name, header.values_of(column))
        if field and field not in closed:
            layout = layout.with_further_columns(field, column)
    return layout


def find_price(layout: Layout) -> Layout:
    """Read as the price all columns that may be it, if no column has one of its usual names. `rivals` chooses later.

    | The headers                    | The columns of the price           |
    |--------------------------------|------------------------------------|
    | Name, Price, Unit price        | Price                              |
    | Order no, Price, Unit price    | Price, Unit price                  |
    | Name, Unit price, Member price | Unit price, Member price           |
    | Name, Sale price, RRP          | Sale price                         |
    | SKU, Sale price, RRP           | RRP                                |
    | Name, Member price             | Member price, noted as a guess     |
    | Name, Box price                | Box price, noted as a guess        |
    | SKU, Name, Box price           | none                               |
    """
    if "price" in layout.fields:
        return _add_unit_price_of_sale(layout)
    if layout.program.columns.get("price") == "":
        return layout
    unknown_prices = _list_unknown_prices(layout)
    if substitute := _find_substitute_for_price(layout, has_unknown_prices=bool(unknown_prices)):
        columns = [*layout.fields[substitute], *unknown_prices]
        return layout.without_fields(substitute).with_field("price", columns)
    if unknown_prices:
        return layout.with_guess("price", unknown_prices)
    return _read_price_of_box(layout)


def _add_unit_price_of_sale(layout: Layout) -> Layout:
    """Let the unit price rival an undeclared price. In a sale, `Price` may be the total of the row."""
    if layout.has_all("order", "unit_price") and "price" not in layout.declared:
        return layout.with_further_columns("price", *layout.fields["unit_price"]).without_fields("unit_price")
    return layout


def _list_unknown_prices(layout: Layout) -> list[int]:
    """Return the unread columns with a name such as `Member price`, unless they have only yes and no."""
    header = layout.header
    return [
        column
        for column in layout.unread_columns
        if read_header(header.names[column]).may_be_price and not guesses.are_flags(header.values_of(column))
    ]


def _find_substitute_for_price(layout: Layout, *, has_unknown_prices: bool) -> str | None:
    """Return the field that stands for the price in a file without one, or None."""
    if "unit_price" in layout.fields:
        return "unit_price"
    if layout.has_all("name", "sale_price") and not has_unknown_prices:
        return "sale_price"
    if "advised_price" in layout.fields:
        return "advised_price"
    return None


def _read_price_of_box(layout: Layout) -> Layout:
    """Read `Box price` as the price in a list of names without codes or case sizes. Such a list has no case cost."""
    if "name" not in layout.fields or layout.has_any("sku", "barcode", "supplier_sku", "case_size"):
        return layout
    prices = [column for column in layout.columns_of("case_cost") if "cost" not in layout.header.folded[column]]
    layout = layout.without_fields("case_cost")
    return layout.with_guess("price", prices) if prices else layout


def guess_from_values(layout: Layout) -> Layout:
    """Read a missing field from the only unread column that looks like it.

    A file with a SKU or a barcode may be meant to change only some fields. There, only the type of goods is guessed.
    """
    has_code = layout.has_any("sku", "barcode")
    for field, columns in _group_unread_by_guess(layout).items():
        is_left_to_program = bool(layout.program.kind) and field in layout.program.columns
        is_missing = field not in layout.fields and not is_left_to_program
        may_be_guessed = field == "goods_type" or not has_code
        if is_missing and may_be_guessed and len(columns) == 1:
            layout = layout.with_guess(field, columns)
    return layout


def _group_unread_by_guess(layout: Layout) -> dict[str, list[int]]:
    """Return the unread columns that look like a field, by that field."""
    general_prices = layout.list_general_prices()
    groups: dict[str, list[int]] = {}
    for column in layout.unread_columns:
        if column not in general_prices and (field := _guess_field(layout, column)):
            groups.setdefault(field, []).append(column)
    return groups


def _guess_field(layout: Layout, column: int) -> str:
    """Return the field that a column's values look like, or `name` if its header suggests that, or an empty text."""
    if field := guesses.guess(layout.header.values_of(column)):
        return field
    folded = layout.header.folded[column]
    is_model = "description" not in layout.fields and _MODEL.fullmatch(folded)
    return "name" if is_model or _NAME.search(folded) else ""
