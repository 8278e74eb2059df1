"""Recognises a file of past sales, and finds the columns that only such a file has.

The patterns are those of `header_patterns`.
"""

from __future__ import annotations

import re
from typing import TYPE_CHECKING

from store_manager.services.spreadsheets.layout.header_patterns import SUPPLIER, Headers, squeeze
from store_manager.services.spreadsheets.layout.kinds import HISTORY
from store_manager.services.spreadsheets.layout.programs import Program
from store_manager.services.spreadsheets.layout.questions import DOCUMENT_KINDS, kind_question

if TYPE_CHECKING:
    from collections.abc import Mapping

    from store_manager.services.spreadsheets.layout.headers import HeaderRow

SHOPIFY, SQUARE, LOYVERSE = "Shopify", "Square", "Loyverse"

_NET_SALES = "netsales|ventasnetas|ventesnettes|vendasliquidas|nettoumsatz|venditenette|penjualanbersih"
_GROSS_SALES = "grosssales|ventasbrutas|ventesbrutes|vendasbrutas|bruttoumsatz|venditelorde|penjualankotor"
NET = f"{_NET_SALES}|net(amount|total|revenue)|(total|montant)ht|(total|amount)(ex|excl|excluding|without)(tax|vat)"
"""The totals from which discounts are already taken."""
GROSS = f"{_GROSS_SALES}|gross(amount|revenue)"
"""The totals before discounts."""

_SOLD = f"{_NET_SALES}|{_GROSS_SALES}|(total)?(sales?|revenue)(amount|value|total)?"
_RECEIPT_TYPE = "receipttype|tipoderecibo|typede(recu|ticket)|belegart|tipodi(ricevuta|scontrino)|jenisstruk"
_RECEIPT_NUMBER = "receiptnumber|(numero|no?)d[eo](recibo|recu|ticket)|belegnummer|nomorstruk"
_OF_PURCHASES = f"{SUPPLIER}, (po|purchaseorder)(id|no|number|ref|reference)"
_VAGUE_NUMBERS = ("", "order", "sale", "sales")
"""In a list of products or customers, such a column is a rank, a flag or a count."""

_COLUMNS = {
    "order": f"{_RECEIPT_NUMBER}, (order|sales?|receipt|transaction|ticket|bill|txn)(id|no|number|ref|reference)?, "
    "(numerode|node)?commande, (numerode)?pedido, bestellnummer, rechnungsnummer, folio",
    "sold_at": "(order|sales?|transaction|purchase)?(date(and)?time|timestamp), (sales|purchase)date, created(at|on)?, "
    "datecreated, dateof(sale|purchase), fecha(deventa|yhora)?, datum, data, tanggal",
    "sold_time": "(order|sales?|transaction)?time, timeofday, heure, hora, uhrzeit, ora",
    "time_zone": "timezone, fuseauhoraire, zonahoraria",
    "quantity": "(quantity|qty|units|items)(sold|ordered), (order|transaction|sales?|sold|item)(quantity|qty)",
    "name": "(item|product)description, productdetail",
    "row_total": f"{NET}, (line|item|row)(total|subtotal|amount), extendedprice, {_SOLD}, subtotal, {GROSS}, "
    "total(price|amount|value|ttc)?, amount, montant(ttc)?, importe, betrag",
    "row_discount": "(line|item)?discounts?(amount|value|percent|percentage|pct|rate)?, remises?, reductions?, "
    "descuentos?, descontos?, rabatte?, diskon",
    "row_tax": r"(sales)?(tax|taxes|vat|gst)(amount|\d+)?, (montant)?tva, impuestos?, impostos?, steuern, pajak",
    "sale_status": f"{_RECEIPT_TYPE}|(event|transaction|sale|document)type"
    "|(order|payment|financial|transaction|sale)?status|statut|etat|estado",
}
"""The columns of any file of sales. They add to the usual names."""

_WITHOUT_PRICES = dict.fromkeys(("price", "unit_price"), "")
_PROGRAMS: dict[str, tuple[str, dict[str, str]]] = {
    SHOPIFY: (
        "lineitem(quantity|price|name)",
        {
            **dict.fromkeys(("id", "option", "row_total", "row_tax"), ""),
            "order": "name, order(name|number|id)?, id",
            "sold_at": "createdat, paidat, processedat",
            "quantity": "lineitemquantity",
            "name": "lineitemname",
            "price": "lineitemprice",
            "sku": "lineitemsku",
            "row_discount": "lineitemdiscount",
            "sale_status": "financialstatus",
            "cancelled_at": "cancell?edat",
            "order_subtotal": "subtotal",
            "order_discount": "discountamount",
            "order_shipping": "shipping",
            "order_tax": "taxes",
            "order_total": "total",
            "order_refund": "refundedamount",
        },
    ),
    SQUARE: (
        "pricepointname|eventtype, transactionid, netsales|grosssales",
        {**_WITHOUT_PRICES, "name": "item", "option": "pricepointname", "id": "token", "quantity": "qty"},
    ),
    LOYVERSE: (
        f"{_RECEIPT_TYPE}, {_NET_SALES}|{_GROSS_SALES}",
        {**_WITHOUT_PRICES, "name": "item(name)?|articulo|article|artikel|articolo|barang", "option": "variante?"},
    ),
}
"""By program: the headers that it must have, and its own columns. An empty text says that no column is this field."""


def recognise(header: HeaderRow, assigned: Mapping[int, str], kind: str | None) -> Program | None:
    """Return how to read a file of sales; None for any other file. `kind` is what the user says that it is.

    Raises Fault if it may be one, and the usual names would not show that.
    """
    if kind not in (None, HISTORY):
        return None
    headers = Headers(header, assigned)
    usual = headers.usual
    program, own = next(
        ((name, own) for name, (marks, own) in _PROGRAMS.items() if all(map(headers.find, marks.split(", ")))),
        ("", {"option": ""}),
    )
    patterns = {field: forms for field, forms in _COLUMNS.items() if field not in usual} | own
    found = {field: headers.find(forms) for field, forms in patterns.items()}
    columns = usual | {field: of_field[0] for field, of_field in found.items() if of_field}
    if not (program or kind or _are_surely_sales(header, headers, columns)):
        return None
    if not found.get("sale_status"):
        found["sale_status"] = [one for one in headers.find("type") if _has_returns(header, one)]
    declared = {field: headers.declare(of_field) for field, of_field in found.items() if of_field or field in own}
    if "row_total" in columns and not usual.keys() & {"price", "unit_price"}:
        declared["price"] = ""
        if not program and "description" in usual and "name" not in columns:
            declared["name"] = headers.declare([usual["description"]])
    return Program(program, (), declared, kind=HISTORY)


def _has_returns(header: HeaderRow, column: int) -> bool:
    return any(str(cell).strip().lower() in ("refund", "return", "retour") for cell in header.values_of(column))


def _are_surely_sales(header: HeaderRow, headers: Headers, columns: Mapping[str, int]) -> bool:
    """Tell whether the rows are sales. Raises Question if they may as well be products or purchases."""
    fields, usual = columns.keys(), headers.usual.keys()
    is_vague = (squeeze(header.names[columns["order"]]) if "order" in fields else "") in _VAGUE_NUMBERS
    if is_vague and fields & {"email", "phone"} and not fields & {"price", "unit_price", "quantity"}:
        return False
    may_be_catalogue = is_vague and "price" in usual and usual & {"category", "on_hand"} and "sold_at" not in usual
    if may_be_catalogue and not {"sold_at", "quantity"} <= fields:
        return False
    if not _are_sales(header, columns, set(usual)):
        return False
    if may_be_catalogue or ("supplier" not in usual and any(map(header.values_of, headers.find(_OF_PURCHASES)))):
        raise kind_question(DOCUMENT_KINDS)
    return True


def _are_sales(header: HeaderRow, columns: Mapping[str, int], usual: set[str]) -> bool:
    fields, has_price = columns.keys(), bool(usual & {"price", "unit_price"})
    total = squeeze(header.names[columns["row_total"]]) if "row_total" in fields else ""
    if "received" in fields or not (has_price or total):
        return False
    if "order" in fields and "quantity" in fields and "supplier" not in fields:
        is_charged = has_price or "cost" not in fields  # a total beside only a cost is what the shop has paid
        if is_charged and len(set(header.values_of(columns["order"]))) > 1:
            return True
    if "on_hand" in fields:
        return False
    if re.fullmatch(_SOLD, total) and "sold_at" in fields and fields & {"order", "quantity"}:
        return True
    if re.fullmatch(f"{_NET_SALES}|{_GROSS_SALES}", total) and not (has_price or fields & {"email", "phone"}):
        return True
    is_asked_later = has_price and "quantity" in usual and usual & {"order", "sold_at"}
    has_only_total = not has_price and "sold_at" in usual and "cost" not in fields
    is_dated = "sold_at" in fields and ("order" in fields or (total and ("quantity" in fields or has_only_total)))
    if is_dated and not is_asked_later:
        raise kind_question(DOCUMENT_KINDS)
    return False
