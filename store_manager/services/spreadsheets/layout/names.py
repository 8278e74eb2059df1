"""What the name of a column says."""

from __future__ import annotations

import re
from dataclasses import dataclass
from decimal import Decimal
from functools import lru_cache

from store_manager.services.spreadsheets.formats.name_folding import fold_name
from store_manager.services.spreadsheets.layout.fields import FIELDS
from store_manager.services.text.normalization import fold

PRICES = ("price", "unit_price", "advised_price")
"""The fields that can be the selling price, the most likely first."""

_KNOWN = {
    name.replace(" ", ""): (field, rank)
    for field, declared in FIELDS.items()
    for rank, name in enumerate(declared.names.split(", "))
    if name
}
_LESS_LIKELY = 100

_CAMEL_CASE = re.compile(r"(?<=[a-z])(?=[A-Z])")
_REMARK = re.compile(r"\([^)]*\)|\[[^]]*\]")
_SUBJECT = re.compile(
    r"^(products?|prod|item|variant|article|default|producto|produto|artikel|produkt) "
    r"| (du |des |del? |do )?(produit|article|producto|produto|articulo|prodotto|articolo|produk|barang)s?$"
)
_TAX = "(tax|taxes|vat|gst|tva|iva|mwst|btw)"
_WITH_TAX = re.compile(
    rf"\b(ttc|brutto|(inc|in[ck]l|including|with|avec|co[nm]) {_TAX}|{_TAX} (incl|included|inclus[ae]s?))\b"
)
_WITHOUT_TAX = re.compile(
    rf"\b(ht|netto|(ex|ex[ck]l|excluding|without|before|hors|avant|sin|sem|senza|ohne) {_TAX}|{_TAX} (excl|excluded))\b"
)
_CURRENCY = re.compile(
    r"\b(?:(?:in|en) )?(cad|euros?|eur|usd|gbp|chf|aud|nzd|jpy|cny|inr|mxn|brl|sek|nok|dkk|pln|zar|xof)\b"
)
_CURRENCY_SIGN = re.compile(r"US\$|\$ ?US\b|[$€£¥₹]|(?<=\()(?!TTC|RRP|MRP|NET|NEW|OLD)[A-Z]{3}(?=\))")
_RATE = re.compile(r"\((\d{1,3}(?:[.,]\d{1,6})?) ?%\)$")
_CENTS = re.compile(r"\b((in|en) )?(cents?|centimes|pence)\b")
_COST = re.compile(
    r"\b(cost[eo]?|purchase|buy|buying|wholesale|supplier|achat|cout|coutant|fournisseur|compra|custo|acquisto"
    r"|trade|dealer|reseller|revendeur|mayor|mayoreo|mayorista|atacado|proveedor|beli|modal|grosir)\b"
)
_PRICE = re.compile(r"\b(prices?|prix|tarif|precio|preis|prezzo|preco|prijs|harga)\b")
_OTHER_PRICE = re.compile(
    r"\b(old|former|previous|was|compare|ancien|total|shipping|min|max|kg|kilo|litre|lb|id|type|date|currency"
    r"|anterior|antigo|ext|extended|^(line|row) price|price (group|level)|groupe de prix)\b"
)


@dataclass(frozen=True)
class Header:
    """What the name of a column says. `field` is empty for an unknown name; the lowest `rank` of a field wins."""

    field: str
    rank: int
    includes_tax: bool | None
    currency: str | None
    is_cents: bool
    may_be_price: bool


def words_of(header: str) -> str:
    """Return the folded words of a header, also of one such as `unitPrice`."""
    return fold_name(_CAMEL_CASE.sub(" ", header))


@lru_cache(maxsize=4096)
def read_header(text: str) -> Header:
    """Return what the name of a column says. Tax, currency and cents count the same inside and outside brackets."""
    spaced = _CAMEL_CASE.sub(" ", text)
    words = words_of(text)
    field, rank = _look_up(words)
    if not field and "?" not in text:
        field, rank = _look_up(fold_name(_REMARK.sub(" ", spaced)))
        if field in PRICES and _COST.search(words):
            field = "cost"
        elif field in PRICES and _OTHER_PRICE.search(words):
            field = ""
    if not field and words.endswith((" unit cost", " cost price")) and not _OTHER_PRICE.search(words):
        field, rank = "cost", 2 * _LESS_LIKELY
    if field == "on_hand" and "?" in text:  # yes or no is no count
        field = ""
    with_tax, without_tax = bool(_WITH_TAX.search(words)), bool(_WITHOUT_TAX.search(words))
    code, sign = _CURRENCY.search(words), _CURRENCY_SIGN.search(text)
    return Header(
        field,
        rank,
        includes_tax=None if with_tax == without_tax else with_tax,
        currency=code[1].upper() if code else sign[0].replace(" ", "") if sign else None,
        is_cents=bool(_CENTS.search(words)),
        may_be_price=not field
        and bool(_PRICE.search(words))
        and not (_COST.search(words) or _OTHER_PRICE.search(words)),
    )


def names_other_amount(header: str) -> bool:
    """Tell whether a name says that its amount is neither the price nor the cost, as `Old price` and `Total` do."""
    return bool(_OTHER_PRICE.search(words_of(header)))


def rate_in(header: str) -> Decimal | None:
    """Return the percent in the name of a column such as `Tax - GST (5%)`."""
    found = _RATE.search(fold(header))
    return Decimal(found[1].replace(",", ".")) if found else None


def _look_up(words: str) -> tuple[str, int]:
    for remark in (_WITH_TAX, _WITHOUT_TAX, _CURRENCY, _CENTS):
        words = remark.sub("", words)
    if known := _KNOWN.get(words.replace(" ", "")):
        return known
    field, rank = _KNOWN.get(_SUBJECT.sub("", words).replace(" ", ""), ("", 0))
    return field, rank + _LESS_LIKELY


def letter_of(column: int) -> str:
    """Return the letters of a column, counted from 0, as spreadsheet programs show them."""
    letters = ""
    number = column + 1
    while number:
        number, rest = divmod(number - 1, 26)
        letters = chr(ord("A") + rest) + letters
    return letters
