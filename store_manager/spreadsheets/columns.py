"""What a file can be, and by which names its columns are recognised, in English and French."""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import TYPE_CHECKING

from store_manager.services.common.texts import fold
from store_manager.spreadsheets.faults import Fault

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping, Sequence

PRODUCTS, PRICES, STOCK, DELIVERY, CUSTOMERS = "products", "prices", "stock", "delivery", "customers"

NAMES: dict[str, tuple[str, ...]] = {
    "sku": (
        "sku",
        "ugs",
        "reference",
        "ref",
        "item number",
        "item no",
        "item code",
        "product code",
        "article number",
        "article no",
        "article code",
        "part number",
        "part no",
        "stock keeping unit",
        "code article",
        "code produit",
        "reference article",
        "reference produit",
        "ref article",
        "ref produit",
        "numero d article",
        "no d article",
        "no article",
        "code",
    ),
    "barcode": (
        "barcode",
        "bar code",
        "ean",
        "ean13",
        "ean 13",
        "gtin",
        "gtin13",
        "gtin 13",
        "upc",
        "ean upc",
        "upc ean",
        "code barre",
        "code barres",
        "codes barres",
        "code a barres",
        "gencod",
        "gencode",
        "code ean",
        "isbn",
    ),
    "name": (
        "name",
        "nom",
        "product name",
        "item name",
        "nom du produit",
        "nom produit",
        "nom de l article",
        "designation",
        "libelle",
        "intitule",
        "product",
        "produit",
        "title",
        "titre",
    ),
    "full_name": ("full name", "nom complet", "customer name", "nom du client", "customer", "client"),
    "last_name": ("last name", "surname", "family name", "nom de famille"),
    "first_name": ("first name", "prenom", "given name"),
    "price": (
        "price",
        "prix",
        "selling price",
        "sales price",
        "retail price",
        "unit price",
        "prix de vente",
        "prix de vente ttc",
        "prix ttc",
        "prix unitaire",
        "prix unitaire ttc",
        "prix public",
        "pu",
        "pu ttc",
        "p u",
        "rrp",
        "msrp",
        "tarif",
    ),
    "currency": ("currency", "devise", "monnaie"),
    "category": (
        "category",
        "categorie",
        "product category",
        "categorie de produit",
        "department",
        "famille",
        "rayon",
        "product type",
        "type de produit",
        "type",
    ),
    "low_stock_at": (
        "low stock at",
        "minimum stock",
        "min stock",
        "stock minimum",
        "stock mini",
        "stock min",
        "reorder point",
        "reorder level",
        "seuil d alerte",
        "seuil",
        "minimum",
    ),
    "description": ("description", "descriptif", "long description", "description longue", "details"),
    "on_hand": (
        "stock",
        "in stock",
        "on hand",
        "quantity on hand",
        "qty on hand",
        "quantity in stock",
        "stock on hand",
        "counted",
        "en stock",
        "quantite en stock",
        "qte en stock",
        "stock actuel",
        "inventaire",
        "compte",
    ),
    "received": (
        "received",
        "delivered",
        "quantity received",
        "qty received",
        "quantity delivered",
        "qty delivered",
        "quantity shipped",
        "qty shipped",
        "shipped",
        "quantite recue",
        "qte recue",
        "quantite livree",
        "qte livree",
        "recu",
        "livre",
        "livree",
        "expedie",
    ),
    "quantity": ("quantity", "qty", "quantite", "qte", "units", "unites", "pieces", "nombre", "count"),
    "email": (
        "email",
        "e mail",
        "email address",
        "e mail address",
        "courriel",
        "adresse e mail",
        "adresse email",
        "adresse courriel",
        "adresse electronique",
        "mail",
        "adresse mail",
    ),
    "phone": (
        "phone",
        "telephone",
        "tel",
        "phone number",
        "telephone number",
        "numero de telephone",
        "no de telephone",
        "no telephone",
        "mobile",
        "mobile phone",
        "cell phone",
        "cell",
        "portable",
        "tel portable",
        "cellulaire",
    ),
}
"""By field: the names of its column without accents and signs. Of two columns, the one named earlier here is read."""

KNOWN = {name: (field, rank) for field, names in NAMES.items() for rank, name in enumerate(names)}
_PRODUCT_KEYS = ("sku", "barcode")
_WORDS = re.compile(r"[^\W_]+")
_REMARK = re.compile(r"\([^)]*\)|\[[^]]*\]")
_UNITS = frozenset({"cad", "eur", "usd", "gbp", "chf", "ttc"})


@dataclass(frozen=True)
class Kind:
    """What a file can be: the batch that takes its lines, and its columns by the name of a line's value.

    A line is found by `keys`, the first that it has. `needed` are the columns without which there is nothing to do.
    """

    name: str
    batch_kind: str
    fields: Mapping[str, tuple[str, ...]]
    needed: tuple[str, ...]
    keys: tuple[str, ...] = _PRODUCT_KEYS
    repeats: bool = False
    """Whether two rows may be about the same thing."""


KINDS: dict[str, Kind] = {
    kind.name: kind
    for kind in (
        Kind(
            PRODUCTS,
            "products",
            {name: (name,) for name in ("sku", "barcode", "name", "price", "category", "low_stock_at", "description")},
            needed=(),
            keys=("sku",),
        ),
        Kind(PRICES, "prices", {"sku": ("sku",), "barcode": ("barcode",), "price": ("price",)}, needed=("price",)),
        Kind(
            STOCK,
            "counts",
            {"sku": ("sku",), "barcode": ("barcode",), "quantity": ("on_hand", "quantity")},
            needed=("quantity",),
        ),
        Kind(
            DELIVERY,
            "adjustments",
            {"sku": ("sku",), "barcode": ("barcode",), "delta": ("received", "quantity")},
            needed=("delta",),
            repeats=True,
        ),
        Kind(
            CUSTOMERS,
            "customers",
            {
                "name": ("full_name", "last_name", "name"),
                "first_name": ("first_name",),
                "email": ("email",),
                "phone": ("phone",),
            },
            needed=("name", "email"),
            keys=("email",),
        ),
    )
}


def fold_name(header: str) -> str:
    """Return the name of a column without accents, signs, remarks in parentheses, and units at its end."""
    words = _WORDS.findall(fold(_REMARK.sub(" ", header))) or _WORDS.findall(fold(header))
    if " ".join(words) not in KNOWN and len(words) > 1 and words[-1] in _UNITS:
        words.pop()
    return " ".join(words)


def match(headers: Sequence[str], named: Mapping[str, str]) -> dict[str, int]:
    """Return the column of each field that these headers name.

    `named` says of some headers which field they are, or none. Raises Fault if two columns have the same name.
    """
    chosen = {fold_name(header): field for header, field in named.items()}
    found: dict[str, tuple[int, int]] = {}
    for column, header in enumerate(headers):
        name = fold_name(header) if header else ""
        field, rank = (chosen[name], -1) if name in chosen else KNOWN.get(name, ("", 0))
        if not field:
            continue
        if field not in found or rank < found[field][0]:
            found[field] = (rank, column)
        elif rank == found[field][0]:
            first = found[field][1]
            raise Fault("same_column", first=letter_of(first), second=letter_of(column), name=header)
    return {field: column for field, (_, column) in found.items()}


def has_header(fields: Iterable[str]) -> bool:
    """Tell whether a row that names these fields can be the header."""
    found = set(fields)
    return len(found) > 1 and not found.isdisjoint(("sku", "barcode", "email"))


def find_kind(fields: Mapping[str, int]) -> Kind:
    """Return what a file with these columns is; raises Fault if that is not clear."""
    has_quantity = "quantity" in fields
    if "email" in fields:
        return KINDS[CUSTOMERS]
    if "received" in fields:
        return KINDS[DELIVERY]
    if "price" in fields and not has_quantity:
        return KINDS[PRODUCTS if "name" in fields else PRICES]
    if "on_hand" in fields and not has_quantity:
        return KINDS[STOCK]
    if has_quantity:
        possible = [STOCK, DELIVERY, *([PRODUCTS] if "price" in fields else [])]
        raise Fault("unclear_kind", kinds=", ".join(possible))
    return KINDS[PRODUCTS]


def choose_columns(kind: Kind, fields: Mapping[str, int]) -> dict[str, int]:
    """Return the column of each value of a line; raises Fault if one is missing that a file of this kind needs."""
    columns = {
        value: next(fields[name] for name in names if name in fields)
        for value, names in kind.fields.items()
        if any(name in fields for name in names)
    }
    if "full_name" in fields:
        columns.pop("first_name", None)
    for wanted in (kind.keys, *((name,) for name in kind.needed)):
        if not any(name in columns for name in wanted):
            names = " / ".join(NAMES[kind.fields[name][-1]][0] for name in wanted)
            raise Fault("column_missing", kind=kind.name, names=names)
    return columns


def letter_of(column: int) -> str:
    """Return the letters of a column, counted from 0, as spreadsheet programs show them."""
    letters = ""
    number = column + 1
    while number:
        number, rest = divmod(number - 1, 26)
        letters = chr(ord("A") + rest) + letters
    return letters
