"""Chooses the column that counts, where several columns may be one field."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.services.spreadsheets.faults import Fault
from store_manager.services.spreadsheets.layout import cost_signs, kinds
from store_manager.services.spreadsheets.layout.columns import SEVERAL, Layout
from store_manager.services.spreadsheets.layout.names import read_header
from store_manager.services.spreadsheets.layout.questions import column_question

if TYPE_CHECKING:
    from store_manager.services.spreadsheets.layout.headers import HeaderRow
    from store_manager.services.spreadsheets.layout.known_products import KnownProducts
    from store_manager.services.spreadsheets.options import Target

_OF_KNOWN_PRODUCTS = (kinds.PRICES, kinds.COSTS, kinds.STOCK, kinds.DELIVERY, kinds.PURCHASES)
"""The kinds of files that create no product."""


_NEVER_GUESSED = ("sku", "name", "on_hand", "received", "email")
"""The fields for which equally likely columns raise a question. Any other field takes the first."""


def choose_columns(layout: Layout, field: str, known: KnownProducts, target: Target) -> Layout:
    """Return the layout with only the columns of a field that count. Raises Fault.

    A filled column wins over an empty one, and then the likeliest name wins.
    A declared field and a field of `SEVERAL` keep all their columns. The price has rules of its own.
    """
    columns = layout.filled_columns_of(field) or list(layout.fields[field])
    if field == "price":
        return _choose_price(layout, columns, known, target)
    if field in layout.declared or field in SEVERAL:
        return layout
    best_rank = layout.header.rank_of(columns[0])
    best = [column for column in columns if layout.header.rank_of(column) == best_rank]
    if field == "sku" and len(columns) > 1:
        best = _list_likeliest_codes(layout, columns, best, known)
    if len(best) > 1 and field in _NEVER_GUESSED:
        raise column_question(layout.header, field, best)
    return layout.with_field(field, best[:1])


def _list_likeliest_codes(layout: Layout, columns: list[int], by_name: list[int], known: KnownProducts) -> list[int]:
    """Return the columns of SKUs that are equally likely. `by_name` are those with the likeliest header.

    In a file that creates no product, the column that names the most products of the store wins.
    In any other file the header wins, unless its column names no product and another column does.
    """
    counts = {column: known.count_in(column) for column in columns}
    highest_count = max(counts.values())
    best_known = [column for column in columns if counts[column] == highest_count]
    if layout.kind.name in _OF_KNOWN_PRODUCTS:
        have_same_values = len({tuple(layout.header.values_of(column)) for column in best_known}) == 1
        return best_known[:1] if have_same_values else best_known
    is_header_in_doubt = counts[by_name[0]] == 0 and highest_count > 0
    return sorted({*by_name, *best_known}) if is_header_in_doubt else by_name


def _choose_price(layout: Layout, columns: list[int], known: KnownProducts, target: Target) -> Layout:
    """Return the layout with the price that suits the store's taxes and currency. Raises Fault.

    Only a recognised program may have several prices, as it has for several locations.

    | The store's prices | The prices of the file | The result                                 |
    |--------------------|------------------------|--------------------------------------------|
    | include tax        | Prix HT, Prix TTC      | Prix TTC; in past sales, Prix HT           |
    | exclude tax        | Prix HT, Prix TTC      | Prix HT                                    |
    | have no taxes      | Prix HT, Prix TTC      | Prix TTC, which the customer pays          |
    | have no taxes      | Prix HT                | Prix HT                                    |
    | include tax        | Prix HT                | `other_tax`, unless the user assigns it    |
    | any                | Price, Retail price    | a question                                 |
    """
    header = layout.header
    wants_tax = _should_include_tax(layout, target)
    best = _list_suitable_prices(header, columns, target.currency, wants_tax=wants_tax)
    is_assigned = best[0] in layout.assigned
    is_history = layout.kind.name == kinds.HISTORY
    may_have_several = bool(layout.program.name) and not is_assigned
    if len(best) > 1 and not may_have_several:
        raise column_question(header, "price", best, or_costs=not is_history and _may_be_costs(known))
    includes_tax = read_header(header.names[best[0]]).includes_tax
    has_other_tax = None not in (includes_tax, wants_tax) and includes_tax != wants_tax
    if has_other_tax and not is_assigned:
        raise Fault("other_tax", sentence="history_with_tax" if is_history else "", columns=header.describe(best[0]))
    notes = _list_notes_on_price(layout, best[0], target)
    return layout.with_field("price", [*best, *layout.list_general_prices()]).with_notes(*notes)


def _should_include_tax(layout: Layout, target: Target) -> bool | None:
    """Tell whether the file's price should include tax; None if the store has no taxes."""
    if layout.kind.name == kinds.HISTORY and target.prices_include_tax:
        return False  # revenue excludes tax, also where prices include it
    return target.prices_include_tax


def _list_suitable_prices(header: HeaderRow, columns: list[int], currency: str, *, wants_tax: bool | None) -> list[int]:
    """Return the prices whose header names no other treatment of tax, and of those, no other currency.

    A condition that no column meets is passed over. A store without taxes prefers what the customer pays.
    """
    said = {column: read_header(header.names[column]) for column in columns}
    prefers_tax = True if wants_tax is None else wants_tax
    by_tax = [column for column in columns if said[column].includes_tax in (None, prefers_tax)] or columns
    return [column for column in by_tax if said[column].currency in (None, currency)] or by_tax


def _may_be_costs(known: KnownProducts) -> bool:
    """Tell whether a file with several prices could change the costs of the store's products.

    This asks the layout from before the kind was chosen, which still has all costs and unit prices.
    """
    if known.layout.filled_columns_of("cost"):
        return False
    return bool(cost_signs.list_possible_costs(known.layout) and known.rows)


def _list_notes_on_price(layout: Layout, column: int, target: Target) -> list[Fault]:
    """Return what people should know about the tax and the cents of the chosen price."""
    said = read_header(layout.header.names[column])
    is_history_without_totals = layout.kind.name == kinds.HISTORY and "order_total" not in layout.fields
    reasons = []
    if said.includes_tax is not None:
        reasons.append("with_tax" if said.includes_tax else "without_tax")
    elif is_history_without_totals and target.prices_include_tax:
        reasons.append("history_may_have_tax")
    if said.is_cents:
        reasons.append("cents")
    return [Fault(reason, columns=layout.header.describe(column)) for reason in reasons]


def note_added_counts(layout: Layout, target: Target) -> Layout:
    """Note that a store with one location adds up several columns of stock."""
    counts = layout.columns_of("on_hand")
    if len(counts) > 1 and not target.is_chain:
        return layout.with_notes(Fault("columns_added", columns=layout.header.describe(*counts)))
    return layout
