"""The exports of other programs. Each declares only where its columns differ from the usual names (`names`)."""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import TYPE_CHECKING

from store_manager.services.spreadsheets.formats import invoices

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence


@dataclass(frozen=True)
class Program:
    """How a program names its columns. All patterns are regular expressions on folded headers.

    A file is recognised if it has each of `marks`. `columns` replaces the usual names of a field: commas separate its
    patterns, and the first column that is filled in a row counts. An empty text says that no column is this field.
    """

    name: str
    marks: tuple[str, ...]
    columns: Mapping[str, str]
    category_list: str = "\n"
    """What separates several categories; the first one is read."""
    category_path: str = ">"
    """What separates a category from its parent; the last one is read."""
    continues_rows: bool = False
    """Whether a row without a name is a variant of the row above it."""
    tracker: str | None = None
    """The columns that are empty for a product whose stock is not tracked."""
    before_locations: str | None = None
    """The first columns of an export of stock. Each further column is named after a location, and has its counts."""
    location_in: str | None = None
    """Captures the location in the unfolded header of a count, a price or a level."""
    general_price: str | None = None
    """The column whose price holds at a location that has none of its own."""
    variant_type: str | None = None
    """The `goods_type` of the rows that stand below their product's own row, and add a `surcharge` to its price."""
    kind: str | None = None
    """The kind of its files, unless that depends on their fields."""


_OPTIONS = {"option": r"option ?\d value", "option_name": r"option ?\d name"}

PROGRAMS = (
    Program(
        "Shopify",
        ("(url )?handle", "variant price|option1 value"),
        {
            **_OPTIONS,
            "handle": "(url )?handle",
            "price": "variant price, price",
            "description": "body html, body, description",
            "category": "type, custom product type, product category",
            "on_hand": "(variant )?inventory (qty|quantity)|on hand( current)?",
            "new_count": "on hand new",
            "taxable": "variant taxable, charge tax",
            "id": "",
        },
        continues_rows=True,
        tracker="variant inventory tracker",
        before_locations=r"handle|title|option ?\d (name|value)|sku|hs code|coo",
    ),
    Program(
        "Square",
        ("token|reference handle", "item name", "variation name"),
        {
            "id": "token",
            "price": "price, price .+",
            "option": "variation name",
            "category": "reporting category, categories, category",
            "on_hand": "current quantity.*",
            "new_count": "new quantity.*",
            "low_stock_at": "stock alert count.*",
            "unit": "unit and precision",
            "active": "",
        },
        category_list=",",
        general_price="price",
        location_in="(?:current quantity|new quantity|stock alert count|price) (.+)",
        tracker="(current|new) quantity.*",
    ),
    Program(
        "WooCommerce",
        ("type", "regular price|tarif regulier"),
        {
            "price": "regular price, tarif regulier, price",
            "goods_type": "type",
            "option": r"attribute \d+ value s|valeur s de l attribut \d+",
            "option_name": r"attribute \d+ name|nom de l attribut \d+",
            "barcode": "gtin.*, ean, barcode",
            "description": "description, short description",
            "on_hand": "stock",
            "active": "published, publie",
            "taxable": "tax status",
        },
        category_list=r"(?<!\\),",
        tracker="stock",
    ),
    Program(
        "Lightspeed R-Series",
        ("system id", "item|description"),
        {"sku": "custom sku, manufact sku, system id", "name": "item, description", "on_hand": "qty"},
    ),
    Program(
        "Lightspeed X-Series",
        ("handle", "supply price", "retail price"),
        {
            "price": "retail price",
            "option": r"variant option \w+ value",
            "option_name": r"variant option \w+ name",
            "on_hand": "inventory .+",
            "low_stock_at": "reorder point.*",
        },
        location_in="(?:inventory|reorder[ _]point)[ _](.+)",
        continues_rows=True,
    ),
    Program(
        "Loyverse",
        ("handle", "sold by weight|vendido por peso|vendu au poids|track stock"),
        {
            "option": r"op[tc]ion \d (value|valor|valeur)",
            "option_name": r"op[tc]ion \d (name|nombre|nom)",
            "price": "(price|precio|prix)(?! por defecto| par defaut)( .+)?, default price|precio .+|prix .+",
            "on_hand": "(in stock|en inventario|en stock).*",
            "low_stock_at": "(low stock|existencias bajas|stock faible).*",
            "tracked": "track stock, seguir el inventario, suivi du stock",
            "by_weight": "sold by weight, vendido por peso, vendu au poids",
            "for_sale": "(available for sale|disponible para la venta|disponible a la vente).*",
            "pack_of": "sku of included item",
            "pack_units": "quantity of included item",
        },
        continues_rows=True,
        location_in=r"[^[]+\[(.+)\]",
        general_price="default price|precio por defecto|prix par defaut",
    ),
    Program(
        "PrestaShop",
        ("name", "price tax (ex|in)cl.*", "active 0 1|categories x y z|reference"),
        {"price": "price tax (ex|in)cl.*", "on_hand": "quantity", "low_stock_at": "low stock level"},
        category_list="[,;]",
    ),
    Program(
        "Odoo",
        ("internal reference|external id|default code|categ id.*", "sales? price|list price|public price"),
        {
            "id": "external id, id",
            "price": "sales? price, list price, public price",
            "cost": "cost, standard price",
            "goods_type": "product type, detailed type, type",
            "category": "product category( (complete )?name)?, category, categ id( name)?",
            "active": "can be sold, sale ok, active",
            "unit": "unit of measure, uom id",
            "description": "sales description, description sale, description",
            "on_hand": "quantity on hand|qty available",
        },
        category_path="/",
    ),
    Program(
        "Magento",
        ("sku", "attribute set( code)?"),
        {
            "price": "price",
            "on_hand": "qty",
            "goods_type": "product type, type",
            "active": "product online, status",
            "tracked": "",
            "location": "",
        },
        category_list="[,\n]",
        category_path="/",
    ),
    Program(
        "Bagisto",
        ("sku", "attribute family code"),
        {"goods_type": "type", "on_hand": "inventories"},
        category_list=",",
        category_path="/",
    ),
    Program(
        "Vendure",
        ("optiongroups", "optionvalues"),
        {"handle": "slug", "option": "optionvalues", "option_name": "optiongroups"},
        continues_rows=True,
    ),
    Program(
        "Wix",
        ("handle(id)?", "fieldtype"),
        {
            "handle": "handle(id)?",
            "goods_type": "fieldtype",
            "price": "price",
            "surcharge": "surcharge",
            "option": r"productoption(description|choices)\d",
            "option_name": r"productoptionname\d",
            "description": "description, plaindescription",
            "category": "collection, categoryslugs",
            "on_hand": "inventory",
            "active": "visible",
        },
        category_list=";",
        variant_type="variant",
    ),
    Program(
        "Etsy",
        ("currency code", "(image|imagen|imagem|immagine|bild|afbeelding) ?10"),
        {"on_hand": "quantit(y|e|a)|cantidad|quantidade|stuckzahl|menge|aantal"},
    ),
)

INVOICE = Program("EN 16931", (), {field: field.replace("_", " ") for field in invoices.COLUMNS})
"""An electronic invoice, which is recognised by its format."""

UNKNOWN = Program("", (), {})


def recognise(names: Sequence[str]) -> Program:
    """Return the program that writes these folded headers, or `UNKNOWN`."""
    filled = set(names)
    for program in PROGRAMS:
        if all(any(map(re.compile(mark).fullmatch, filled)) for mark in program.marks):
            return program
    return UNKNOWN
