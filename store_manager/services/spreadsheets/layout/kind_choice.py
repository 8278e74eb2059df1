"""Decides what a file is, and asks where a guess would do harm.

A supplier's list or an order has the columns of a catalogue. Read as one, it would replace the shop's prices and names.
"""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

from store_manager.services.spreadsheets.faults import Choice, Question
from store_manager.services.spreadsheets.layout import cost_signs, guesses, kinds
from store_manager.services.spreadsheets.layout.names import read_header
from store_manager.services.spreadsheets.layout.questions import DOCUMENT_KINDS, assign_columns, kind_question

if TYPE_CHECKING:
    from collections.abc import Sequence

    from store_manager.services.spreadsheets.layout.columns import Layout
    from store_manager.services.spreadsheets.layout.headers import HeaderRow
    from store_manager.services.spreadsheets.layout.known_products import KnownProducts

_ORDERED = re.compile(
    r"((qty|quantity|units) )?(ordered|sold|expected|invoiced)|(order|ordered|sold) (qty|quantity)"
    r"|(qte|quantite) (commandee|vendue|facturee)"
)
_DOCUMENT = re.compile(
    r"(po|purchase order|supply order|delivery|delivery note)( (no|number|id|ref|reference|date))|po|purchase order"
    r"|customer( id| name)?|payment( method| type)?|(line|extended|ext) (total|price|cost|amount)"
)
_DAY = re.compile("fecha|data|datum|tanggal|(purchase|ship|due|received) date|date (received|delivered|purchased)")
_TOTAL = re.compile(r"\b(total|amount|montant|importe|betrag)\b")


def choose_kind(layout: Layout, known: KnownProducts, *, is_recalled: bool) -> kinds.Kind:
    """Return what the file is. Raises Question.

    The layout's kind is given by the user, or recalled from an earlier file, or still unknown.
    The export of a recognised program is asked nothing more, once its kind is clear.
    """
    given = layout.kind.name or layout.program.kind
    if given:
        if given in (kinds.PRODUCTS, kinds.PRICES) and not layout.program.name:
            # A recalled kind says nothing about the prices of this file.
            _require_clear_price(layout, None, is_cut=is_recalled and _cuts_most_prices(layout, known))
        return kinds.KINDS[given]
    guessed = kinds.find_kind(
        layout.fields.keys(), orders=_count_orders(layout), has_pictures=layout.header.has_pictures
    )
    if guessed is None:
        return _choose_kind_with_quantity(layout, known)
    if layout.program.name:
        return guessed
    return _check_guess(layout, known, guessed)


def _count_orders(layout: Layout) -> int:
    """Return how many different numbers the first column of orders has in the sample."""
    columns = layout.columns_of("order")
    return len(set(layout.header.values_of(columns[0]))) if columns else 0


def _check_guess(layout: Layout, known: KnownProducts, guessed: kinds.Kind) -> kinds.Kind:
    """Return the guessed kind, or that of a list of costs. Raises Question if the file may be something else.

    | The guess        | The file may be                    | For example                     |
    |------------------|------------------------------------|---------------------------------|
    | customers        | a list of suppliers                | Vendor, Email                   |
    | products, prices | an order, an invoice or sales      | Invoice no, SKU, Name, Price    |
    | products, prices | a supplier's price list            | SKU, Name, Price, Lead time     |
    | products, stock  | a list of costs                    | SKU, Stock, Wholesale price     |
    | products         | a list of suppliers or customers   | Name, City                      |
    """
    if guessed.name == kinds.CUSTOMERS:
        _require_no_suppliers(layout.header)
    if guessed.name in (kinds.PRODUCTS, kinds.PRICES):
        if _is_document(layout):
            raise _kind_question(layout, DOCUMENT_KINDS)
        _require_clear_price(layout, None, is_cut=_cuts_most_prices(layout, known))
    if guessed.name in (kinds.PRODUCTS, kinds.STOCK) and _has_only_costs(layout):
        return _choose_kind_with_costs(layout, known, guessed)
    if guessed.name == kinds.PRODUCTS:
        if cost_signs.has_trade_price(layout) and known.are_most_renamed():
            raise kind_question([kinds.COSTS, kinds.PRODUCTS])
        if _has_no_sign_of_goods(layout):
            raise kind_question([kinds.PRODUCTS, kinds.SUPPLIERS, kinds.CUSTOMERS])
    return guessed


def _require_no_suppliers(header: HeaderRow) -> None:
    """Raise Question if a list of contacts has a filled column of suppliers."""
    if suppliers := header.find_filled(cost_signs.SUPPLIER_NAME.fullmatch):
        choices = [Choice("as_contacts", kinds.CUSTOMERS)]
        raise Question("unclear_kind", choices, sentence="of_suppliers", columns=header.describe(*suppliers))


def _has_no_sign_of_goods(layout: Layout) -> bool:
    """Tell whether a list of names has no code, amount or stock, but has texts that no product keeps."""
    header = layout.header
    has_goods = layout.has_any("sku", "barcode", "handle", "price", "cost", "on_hand", "quantity")
    if "name" not in layout.fields or has_goods or header.has_pictures:
        return False
    others = [
        column for column in range(len(header.names)) if not layout.is_decided(column) and header.values_of(column)
    ]
    return bool(others) and not any(_has_amounts(header, column) for column in others)


def _has_amounts(header: HeaderRow, column: int) -> bool:
    """Tell whether a column has numbers, other than those of suppliers."""
    is_of_suppliers = cost_signs.SUPPLIER_NAME.fullmatch(header.words[column])
    return guesses.are_amounts(header.values_of(column)) and not is_of_suppliers


def _choose_kind_with_quantity(layout: Layout, known: KnownProducts) -> kinds.Kind:
    """Return the kind of a file whose quantity may be a count, a delivery, a sale or a minimum order.

    Only a list of new products is clear. Raises Question for any other file. So a catalogue whose import was
    interrupted is asked about, because some of its products exist by then.
    """
    if "price" not in layout.fields:
        raise _kind_question(layout, [kinds.STOCK, kinds.DELIVERY])
    if "sold_at" in layout.fields or _is_document(layout):
        raise _kind_question(layout, DOCUMENT_KINDS)
    if cost_signs.list_terms(layout.header):
        _require_clear_price(layout, kinds.PRODUCTS)
    has_rival_codes = len(layout.filled_columns_of("sku")) > 1
    may_be_catalogue = "name" in layout.fields and not has_rival_codes and not _may_be_invoice(layout)
    if may_be_catalogue and known.are_all_new():
        return kinds.KINDS[kinds.PRODUCTS]  # only a product that exists can be counted or delivered
    raise _kind_question(layout, [kinds.STOCK, kinds.DELIVERY, kinds.PRODUCTS])


def _may_be_invoice(layout: Layout) -> bool:
    """Tell whether a file with a price has totals, a sign of a cost, or no usual name for that price."""
    header = layout.header
    price_name = header.names[layout.fields["price"][0]]
    if read_header(price_name).field != "price":
        return True
    return bool(header.find_filled(_TOTAL.search) or cost_signs.find_sign_of_cost(layout))


def _kind_question(layout: Layout, names: Sequence[str]) -> Question:
    """Return the question which of these kinds a file is. One with costs may also be a list of costs."""
    if layout.filled_columns_of("cost", "case_cost") or cost_signs.find_sign_of_cost(layout):
        names = list(dict.fromkeys([*names, kinds.COSTS]))
    ordered = [] if "quantity" in layout.fields else layout.header.find_filled(_ORDERED.fullmatch)[:1]
    return kind_question(names, assign_columns(ordered, "quantity"))


def _is_document(layout: Layout) -> bool:
    """Tell whether the rows may be those of orders, invoices or sales."""
    header = layout.header
    if layout.filled_columns_of("order"):
        return True
    if layout.has_any("on_hand", "low_stock_at"):
        return False
    has_quantity = "quantity" in layout.fields
    is_dated = layout.filled_columns_of("sold_at") or header.find_filled(_DAY.fullmatch)
    if is_dated and (has_quantity or _repeats_names_often(layout)):
        return True
    if has_quantity and "category" not in layout.fields and header.find_filled(_TOTAL.search):
        return True
    return bool(header.find_filled(_DOCUMENT.fullmatch) or header.find_filled(_ORDERED.fullmatch))


def _repeats_names_often(layout: Layout) -> bool:
    """Tell whether a name stands in more than two rows of the sample, on average."""
    names = layout.sample_of("name")
    return len(names) > 2 * len(set(names))


def _require_clear_price(layout: Layout, kind: str | None, *, is_cut: bool = False) -> None:
    """Raise Question if the price may be the cost. `kind` is what the file is if it is not."""
    sign = cost_signs.find_sign_of_cost(layout)
    if not (sign or is_cut):
        return
    [price] = layout.filled_columns_of("price")
    values = {"columns": layout.header.describe(price), "sign": sign}
    choices = [
        Choice("as_costs", kinds.COSTS),
        Choice("price_is_price", kind, assign_columns([price], "price"), values),
    ]
    if advised := layout.filled_columns_of("advised_price")[:1]:
        stock_of_supplier = layout.filled_columns_of("on_hand", "quantity")
        columns = assign_columns([price], "cost") | assign_columns(advised, "price")
        columns |= assign_columns(stock_of_supplier, "")
        with_advice = values | {"advised": layout.header.describe(*advised)}
        choices.append(Choice("price_is_cost", kinds.PRODUCTS, columns, with_advice))
    raise Question("unclear_price", choices, sentence="" if sign else "prices_cut", **values)


def _cuts_most_prices(layout: Layout, known: KnownProducts) -> bool:
    """Tell whether most known products would get a far lower price, which is their cost or has a new name."""
    price = cost_signs.find_plain_price(layout)
    return price is not None and known.are_most_prices_cut(price)


def _has_only_costs(layout: Layout) -> bool:
    """Tell whether a file has costs, and either no price or only the one that a supplier advises."""
    if not layout.filled_columns_of("cost", "case_cost"):
        return False
    prices = {read_header(layout.header.names[column]).field for column in layout.filled_columns_of("price")}
    is_only_advised = prices == {"advised_price"} and "price" not in layout.declared
    return not prices or is_only_advised


def _choose_kind_with_costs(layout: Layout, known: KnownProducts, guessed: kinds.Kind) -> kinds.Kind:
    """Return the kind of a file that has costs, and no selling price of the shop. Raises Question."""
    has_only_codes_and_costs = not layout.filled_columns_of("name", "description", "price", "on_hand")
    is_of_supplier = _is_of_supplier(layout)
    if has_only_codes_and_costs:
        if _has_offers(layout):
            raise kind_question([kinds.SUPPLIERS, kinds.COSTS])
        return kinds.KINDS[kinds.COSTS] if is_of_supplier or "sku" not in layout.fields else guessed
    would_rename = guessed.name == kinds.PRODUCTS and known.are_any_renamed()
    would_overwrite_shop = is_of_supplier and (known.rows or guessed.name == kinds.STOCK)
    if would_rename or would_overwrite_shop:
        raise kind_question([kinds.COSTS, guessed.name])
    return guessed


def _is_of_supplier(layout: Layout) -> bool:
    """Tell whether a list of costs has a trade price, an advised price or another sign of a supplier."""
    has_advised_price = layout.filled_columns_of("price")
    return bool(cost_signs.has_trade_price(layout) or has_advised_price or cost_signs.find_sign_of_supplier(layout))


def _has_offers(layout: Layout) -> bool:
    """Tell whether a list of costs names several suppliers, with their terms or with rival offers."""
    codes = layout.sample_of("sku", "barcode")
    repeats_a_code = len(set(codes)) < len(codes)
    has_several_suppliers = len(set(layout.sample_of("supplier"))) > 1
    return has_several_suppliers and (repeats_a_code or bool(cost_signs.list_terms(layout.header)))
