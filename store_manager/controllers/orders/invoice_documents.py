"""An invoice, a credit note or a quote as a page, and the first two as XML by EN 16931 (UN/CEFACT CII).

An issued invoice keeps every byte of both, so whatever is new depends on its `edition`.
Only its cancellation adds a line to the page, and from the third edition on, returns add what remains to pay.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING, Any, NamedTuple

from flask import render_template

from store_manager import money
from store_manager.controllers.money import papers
from store_manager.controllers.money.paper_formats import Formats
from store_manager.controllers.money.receipts import FRENCH_NUMBERS, LARGE_UNITS, write_quantity
from store_manager.errors import Conflict
from store_manager.http.contexts import store
from store_manager.http.html import read_texts
from store_manager.http.shared_fields import write_rate
from store_manager.models.invoices import CREDIT_NOTE, EXEMPTION_KINDS, QUOTE, SECOND_EDITION
from store_manager.services.orders import invoices, shown_invoices

if TYPE_CHECKING:
    from collections.abc import Sequence
    from decimal import Decimal

    from store_manager.models.invoices import Invoice, InvoicedSale, InvoiceLine, InvoiceTax
    from store_manager.models.parties import Party

TEXTS = read_texts("invoice")
PAPERS = ("a4", "letter")

_LETTER_COUNTRIES = frozenset({"CA", "MX", "US"})
_UNIT_CODES = {None: "H87", "g": "GRM", "ml": "MLT", "mm": "MMT"}
"""Of UN/ECE Recommendation 20."""
_FRENCH_NOTES = ("PMT", "PMD", "AAB")
"""The subjects on which France demands a sentence: costs of recovery, penalties, and a discount for early payment."""
_TAX_NOTE = "TXD"
"""The subject of a statement on taxes."""
_VAT_SCHEMES = {"AT": 9914, "ES": 9920, "EL": 9933, "HU": 9910, "FR": 9957} | {
    country: scheme
    for scheme, country in enumerate(
        re.findall("..", "ADALBABEBGCHCYCZDEEEGBGRHRIELILTLULVMCMEMKMTNLPLPTRORSSISKSMTRVA"), 9922
    )
}
"""The scheme under which a country's VAT number is an electronic address (the code list EAS)."""
_MAX_XML_PLACES = 2
_XML_TOLERANCE = 1
_NOT_IN_XML = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\ufffe\uffff]")
_DIRECTION_CONTROLS = re.compile("[\u202a-\u202e\u2066-\u2069]")
"""In a name or a reference, one of these would reverse the amounts that follow it, also in the text of a mail."""


class _Vat(NamedTuple):
    """A category of EN 16931: S is standard, Z zero-rated, E exempt, O outside VAT; see also `EXEMPTION_KINDS`."""

    category: str
    percent: Decimal = money.ZERO


@dataclass
class _VatSum:
    base: Decimal = money.ZERO
    amount: Decimal = money.ZERO


def render_present_page(invoice: Invoice, language: str, paper: str | None = None) -> str:
    """Return the page for a customer. After a return, it also says what remains to pay today."""
    remainder = None if _has_former_page(invoice) else shown_invoices.Reader(store().timezone).find_remainder(invoice)
    return render_page(invoice, language, paper, remainder=remainder)


def render_page(
    invoice: Invoice,
    language: str | None = None,
    paper: str | None = None,
    offer_names: Sequence[Sequence[str]] = (),
    **more: Any,
) -> str:
    """Return the page in the layout of the invoice's edition. By default it has the invoice's language.

    A quote has `offer_names` for each line. A saved quote adds its state as `saved`, and its `barcode`.
    An invoice may add its `remainder`.
    """
    language = language or invoice.language
    notes = _list_notes(invoice, language)
    if invoice.kind == CREDIT_NOTE or invoice.is_cancellation:  # France demands these notes only of their XML
        notes = [(subject, text) for subject, text in notes if subject not in _FRENCH_NOTES]
    contents = {
        "invoice": invoice,
        "notes": notes,
        "cancellation": None if invoice.kind == QUOTE else invoices.find_cancellation(invoice),
        "tax_name": partial(_name_tax, language=language),
    }
    if _has_former_page(invoice):
        return _render_former_page(invoice, language, paper, contents)
    formats = Formats(language, invoice.currency, invoice.seller.country)
    rows = _name_offers(invoice.lines, offer_names) if offer_names else _list_rows(invoice)
    page = papers.render("invoice", formats, TEXTS[language], paper, rows=rows, **contents, **more)
    return _DIRECTION_CONTROLS.sub("", page) if invoice.has_edition_4 else page


def _has_former_page(invoice: Invoice) -> bool:
    return invoice.edition in (None, SECOND_EDITION)


def _is_of_small_french_firm(invoice: Invoice) -> bool:
    """Tell whether a document cites the exemption of a firm below France's VAT threshold, which has no tax number."""
    return (
        invoice.has_edition_4 and invoice.seller.country == "FR" and not invoice.seller.tax_number and not invoice.taxes
    )


def _name_offers(lines: Sequence[InvoiceLine], offer_names: Sequence[Sequence[str]]) -> list[dict[str, Any]]:
    return [dict(line.items(), offers=names) for line, names in zip(lines, offer_names, strict=True)]


def _list_rows(invoice: Invoice) -> list[InvoiceLine | InvoicedSale]:
    """Return the lines of a page. On a collective invoice, each sale is the heading of its lines."""
    if not invoice.is_collective:
        return list(invoice.lines)
    rows: list[InvoiceLine | InvoicedSale] = []
    for sale in invoice.sales:
        rows += [sale, *sale.lines]
    return rows


def _render_former_page(invoice: Invoice, language: str, paper: str | None, contents: dict[str, Any]) -> str:
    """Return the page of the first two editions. By default it has the paper of the seller's country."""
    texts, places = TEXTS[language], money.decimal_places(invoice.currency)
    separators = FRENCH_NUMBERS if language == "fr" else {}

    def write_amount(value: Decimal) -> str:
        exact = max(places, -int(value.normalize().as_tuple().exponent))
        return f"{value:,.{exact}f}".translate(separators)

    return render_template(
        "invoice.html",
        **contents,
        language=language,
        paper=paper or ("letter" if invoice.seller.country in _LETTER_COUNTRIES else "a4"),
        texts=texts,
        large_units=LARGE_UNITS,
        money=write_amount,
        quantity=partial(write_quantity, language=language),
        percent=lambda rate: texts["percent"].format(rate=write_rate(rate).translate(separators)),
    )


def find_xml_obstacle(invoice: Invoice) -> str | None:
    """Return why EN 16931 can't express an invoice, or None if it can."""
    if any(len(_list_charged(invoice, line)) > 1 for line in invoice.lines):
        return "EN 16931 allows one VAT for each line, and a line of this invoice has several taxes"
    if money.decimal_places(invoice.currency) > _MAX_XML_PLACES:
        return f"EN 16931 allows two decimal places, and {invoice.currency} has more"
    if invoice.is_collective and any(map(_differs_from_rate, _sum_vat(invoice).items())):
        return "EN 16931 allows a tax to differ from its rate by under 1, and the roundings of these sales make more"
    return None


def _list_taxes(invoice: Invoice, line: InvoiceLine) -> list[InvoiceTax]:
    return [tax for tax in invoice.taxes if tax.code in (line.taxes or ())]


def _list_charged(invoice: Invoice, line: InvoiceLine) -> list[InvoiceTax]:
    """Return the taxes of a line that have a rate, and from which the buyer is not exempt."""
    return [tax for tax in _list_taxes(invoice, line) if tax.percent and not tax.exempt]


def _is_exempt(invoice: Invoice, line: InvoiceLine) -> bool:
    """Tell whether an exemption has left a line without any tax."""
    return any(tax.exempt for tax in _list_taxes(invoice, line)) and not _list_charged(invoice, line)


def _note_partial_exemption(invoice: Invoice) -> list[tuple[str | None, str]]:
    """Return the note on what taxed lines are exempt from. The rule BR-S-10 allows their category no such reason."""
    taxed = [line for line in invoice.lines if _list_charged(invoice, line)]
    exempt = {tax.code: tax for line in taxed for tax in _list_taxes(invoice, line) if tax.exempt}
    if not exempt:
        return []
    names = ", ".join(_name_tax(tax, invoice.language) for tax in exempt.values())
    return [(_TAX_NOTE, TEXTS[invoice.language]["exemption"].format(reason=f"{invoice.exemption} ({names})"))]


def _name_tax(tax: InvoiceTax, language: str) -> str:
    return str((language == "fr" and tax.name_fr) or tax.name or tax.code)


def _sum_vat(invoice: Invoice) -> dict[_Vat, _VatSum]:
    sums = dict[_Vat, _VatSum]()
    for line in invoice.lines:
        one = sums.setdefault(_vat_of(invoice, line), _VatSum())
        one.base += line.net
        one.amount += sum((line.taxes or {}).values())
    return sums


def _differs_from_rate(category: tuple[_Vat, _VatSum]) -> bool:
    """Tell whether the rule BR-S-09 refuses a sum. Three sales in a currency without cents can be enough."""
    vat, booked = category
    return abs(booked.amount - round(booked.base * vat.percent / 100, _MAX_XML_PLACES)) >= _XML_TOLERANCE


def render_xml(invoice: Invoice) -> str:
    """Return the XML. Raises `Conflict` if the standard can't express the invoice."""
    if obstacle := find_xml_obstacle(invoice):
        raise Conflict(f"{obstacle}. Use its page.")
    texts = TEXTS[invoice.language]
    kind, has_cards = invoice.exemption_kind, any(line.is_gift_card for line in invoice.lines)
    has_exempt_line = any(_is_exempt(invoice, line) for line in invoice.lines)
    reasons = [invoice.exemption if has_exempt_line and not kind else None, texts["gift_card"] if has_cards else None]
    special = {EXEMPTION_KINDS[kind]: f"{texts[kind]} ({invoice.exemption})"} if kind else {}
    if is_small_firm := _is_of_small_french_firm(invoice):
        special = {"E": texts["small_firm"]}
    xml = render_template(
        "invoice.xml",
        invoice=invoice,
        texts=texts,
        notes=_note_partial_exemption(invoice) + _list_notes(invoice, invoice.language),
        sums=_sum_vat(invoice),
        reasons={"E": "; ".join(filter(None, reasons)), "O": texts["outside_vat"], **special},
        is_small_firm=is_small_firm,
        process=_name_process(invoice),
        unit_codes=_UNIT_CODES,
        vat_of=partial(_vat_of, invoice),
        vat_number_of=lambda party: (invoice.seller.tax_number or is_small_firm) and _find_vat_number(invoice, party),
        vat_schemes=_VAT_SCHEMES if invoice.edition else {},
        siren_of=partial(_find_siren, invoice),
        money=lambda value: f"{value:.2f}",
        exact=lambda value: f"{value.normalize():f}",
    )
    return _NOT_IN_XML.sub(" ", xml)


def _vat_of(invoice: Invoice, line: InvoiceLine) -> _Vat:
    if not invoice.seller.tax_number:
        return _Vat("E" if _is_of_small_french_firm(invoice) else "O")
    if line.is_gift_card:  # the standard forbids O beside other categories
        return _Vat("E")
    if _is_exempt(invoice, line):
        return _Vat(EXEMPTION_KINDS.get(invoice.exemption_kind, "E"))
    charged = _list_charged(invoice, line)
    return _Vat("S", charged[0].percent) if charged else _Vat("Z")


def _name_process(invoice: Invoice) -> str:
    """Return France's code: B for goods, S for services or M for both, then 2 if it is paid and 1 if not."""
    if not invoice.edition:
        return "B1"
    kinds = {"S" if line.is_service else "B" for line in invoice.lines}
    return ("M" if len(kinds) > 1 else kinds.pop()) + ("1" if invoice.on_account or invoice.difference else "2")


def _find_vat_number(invoice: Invoice, party: Party) -> str | None:
    if invoice.edition:
        return party.vat_number
    return party.compact_tax_number if party.compact_tax_number.startswith((party.country, "EL", "XI")) else None


def _find_siren(invoice: Invoice, party: Party) -> str | None:
    """Return the nine digits of a French business, from its SIREN or SIRET, or else from its VAT number."""
    digits = re.sub(r"[^0-9]", "", party.business_number or "")
    if party.country == "FR" and len(digits) in (9, 14):
        return digits[:9]
    found = re.fullmatch("FR..([0-9]{9})", party.compact_tax_number)
    return found[1] if found and party.country == "FR" and invoice.edition else None


def _list_notes(invoice: Invoice, language: str) -> list[tuple[str | None, str]]:
    """Return the sentences below the amounts, each with its subject code, if it has one."""
    texts, notes = TEXTS[language], list[tuple[str | None, str]]()
    if invoice.exemption_kind:
        notes.append((None, texts[invoice.exemption_kind]))
    if _is_of_small_french_firm(invoice):
        notes.append((None, texts["small_firm"]))
    if invoice.reductions:
        notes.append((None, texts["reductions"].format(names=", ".join(invoice.reductions))))
    if invoice.note:
        notes.append((None, invoice.note))
    if invoice.seller.country == "FR" and invoice.kind != QUOTE:
        notes += [(subject, texts[f"note_{subject}"]) for subject in _FRENCH_NOTES]
    return notes
