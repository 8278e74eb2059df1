"""The products and customers of the sample shop, which sells stationery, books, coffee and a few clothes."""

from __future__ import annotations

from decimal import Decimal
from typing import Any, NamedTuple

EXAMPLE_PREFIX = "952"
"""GS1 reserves barcodes with this prefix for examples, so none of them belongs to a real product."""

_SECTIONS: tuple[tuple[dict[str, Any], tuple[tuple[Any, ...], ...]], ...] = (
    # Each section has the values that its products share. A row has SKU, name, price, cost, stock and other values.
    (
        {"category": "Paper", "supplier": "Rivière Paper"},
        (
            ("PAPER-LTR", "Printer paper, 500 sheets", "8.99", "5.10", 64),
            ("SKETCH-A4", "Sketchbook A4", "16.50", "8.20", 18),
            ("PLANNER", "Weekly planner", "24.00", "11.50", 14, {"sale_price": Decimal("18.00")}),
            ("STICKY", "Sticky notes", "3.49", "1.40", 85),
            ("ENVELOPE", "Envelopes, pack of 25", "5.25", "2.30", 32),
            ("CARD-BDAY", "Birthday card", "5.95", "2.10", 47),
            ("CARD-THANKS", "Thank-you card", "5.95", "2.10", 4, {"low_stock_at": 10}),
            ("POSTCARD", "Postcard of Montréal", "1.75", "0.45", 120),
        ),
    ),
    (
        {"category": "Pens", "supplier": "Plume & Co"},
        (
            ("PEN-FOUNTAIN", "Fountain pen", "42.00", "22.00", 11),
            ("INK-BLUE", "Blue ink, 50 ml", "13.50", "6.40", 16),
            ("PENCIL-HB", "Pencil HB", "1.25", "0.40", 210),
            ("PENCIL-SET", "Coloured pencils, set of 24", "19.95", "10.30", 13),
            ("MARKER", "Highlighter", "2.49", "0.95", 58),
            ("ERASER", "Eraser", "1.49", "0.45", 0, {"low_stock_at": 10}),
        ),
    ),
    (
        {"category": "Desk", "supplier": "Bureau Nord"},
        (
            ("SCISSORS", "Scissors", "9.95", "4.60", 19),
            ("STAPLER", "Stapler", "14.95", "7.20", 12),
            ("TAPE", "Clear tape", "2.95", "1.10", 44),
            ("RULER", "Steel ruler, 30 cm", "6.50", "2.70", 23),
            ("MUG", "Stoneware mug", "18.00", "7.50", 26),
        ),
    ),
    (
        {"category": "Books", "supplier": "Éditions du Quai", "tax_class": "reduced"},
        (
            ("BOOK-WALKS", "Twenty Walks in Montréal", "26.95", "16.20", 15),
            ("BOOK-BIRDS", "Birds of the St. Lawrence", "34.95", "21.00", 12),
            ("BOOK-SOUPS", "Soupes d'hiver", "29.95", "18.00", 3, {"low_stock_at": 5}),
            ("BOOK-DRAW", "Learn to Draw", "21.95", "13.20", 17),
            ("BOOK-FOX", "Le renard et la lune", "14.95", "9.00", 22),
        ),
    ),
    (
        {"category": "Coffee and tea", "supplier": "Brûlerie du Canal", "tax_class": "zero"},
        (
            (
                "COFFEE-BULK",
                "Coffee beans, by weight",
                "38.00",
                "21.00",
                14_500,
                {"unit": "g", "scale_code": "2100042"},
            ),
            ("TEA-BULK", "Green tea, by weight", "72.00", "36.00", 4_200, {"unit": "g"}),
            ("COFFEE-340", "Ground coffee, 340 g", "15.50", "8.90", 28),
            ("TEA-EARL", "Earl Grey, 20 bags", "7.25", "3.60", 35),
            ("SYRUP", "Maple syrup, 540 ml", "12.95", "8.10", 30),
            ("HONEY", "Wildflower honey, 500 g", "11.50", "6.80", 6),
        ),
    ),
    (
        {"category": "Snacks", "supplier": "Brûlerie du Canal"},
        (
            ("CHOCOLATE", "Dark chocolate bar", "4.50", "2.20", 72),
            ("FUDGE", "Maple fudge", "3.75", "1.60", 41),
            ("WATER", "Sparkling water", "2.25", "0.85", 54),
        ),
    ),
    (
        {"category": "Gifts", "supplier": "Atelier Mile End"},
        (
            ("TOTE", "Canvas tote bag", "22.00", "9.00", 24),
            ("CANDLE", "Beeswax candle", "16.00", "7.00", 20),
            ("RIBBON", "Satin ribbon, by length", "2.40", "0.80", 85_000, {"unit": "mm"}),
        ),
    ),
    (
        {"category": "Services", "tracked": False},
        (
            ("WRAP", "Gift wrapping", "3.00", "0.60", None),
            ("COPY", "Photocopy", "0.25", "0.05", None),
            ("MISC", "Other item", "0.00", None, None, {"open_price": True}),
        ),
    ),
)

_FAMILIES: tuple[tuple[str, str, str, str, str, str, list[dict[str, str]]], ...] = (
    # SKU, name, category, supplier, price, cost, and the options of each variant.
    (
        *("NOTE", "Notebook", "Paper", "Rivière Paper", "12.95", "5.80"),
        [{"Size": size, "Ruling": ruling} for size in ("A5", "A6") for ruling in ("Lined", "Dotted", "Blank")],
    ),
    (
        *("GEL", "Gel pen", "Pens", "Plume & Co", "3.25", "1.20"),
        [{"Colour": colour} for colour in ("Black", "Blue", "Red", "Green")],
    ),
    (
        *("TEE", "T-shirt", "Gifts", "Atelier Mile End", "28.00", "11.00"),
        [{"Colour": colour, "Size": size} for colour in ("Navy", "White") for size in ("S", "M", "L")],
    ),
)

PACK_BASE = "WATER"
PACK: dict[str, Any] = {
    "sku": "WATER-6",
    "name": "Sparkling water, pack of 6",
    "price": Decimal("11.50"),
    "category": "Snacks",
    "pack_units": 6,
}

CUSTOMERS: tuple[dict[str, Any], ...] = (
    {"name": "Amélie Tremblay", "email": "amelie@example.ca", "phone": "514-555-0101"},
    {"name": "Karim Haddad", "email": "karim@example.ca", "phone": "514-555-0102"},
    {"name": "Mei Chen", "email": "mei@example.ca"},
    {"name": "Olivier Gagnon", "email": "olivier@example.ca", "phone": "438-555-0104"},
    {"name": "Sofia Rossi", "email": "sofia@example.ca"},
    {"name": "École des Érables", "email": "ecole@example.ca", "phone": "514-555-0106"},
)


class Article(NamedTuple):
    """The values of a product, and its stock after all sample sales. A product without stock has None."""

    values: dict[str, Any]
    stock: int | None


def list_articles() -> list[Article]:
    """Return the products of the sample shop, always in the same order."""
    articles = [
        Article(_values(sku, name, price, cost) | shared | dict(*other), stock)
        for shared, rows in _SECTIONS
        for sku, name, price, cost, stock, *other in rows
    ]
    for prefix, family, category, supplier, price, cost, variants in _FAMILIES:
        for number, options in enumerate(variants):
            sku, name = "-".join([prefix, *options.values()]).upper(), ", ".join([family, *options.values()])
            shared = {"category": category, "supplier": supplier, "family": family, "options": options}
            articles.append(Article(_values(sku, name, price, cost) | shared, 12 + 3 * number))
    for number, (values, stock) in enumerate(articles, 1):
        if stock is not None and "unit" not in values:
            values["barcode"] = _barcode(number)
    return articles


def _values(sku: str, name: str, price: str, cost: str | None) -> dict[str, Any]:
    return {"sku": sku, "name": name, "price": Decimal(price)} | ({"cost": Decimal(cost)} if cost else {})


def _barcode(number: int) -> str:
    """Return an EAN-13 with its check digit."""
    digits = f"{EXAMPLE_PREFIX}{number:09}"
    weighted = sum(int(digit) * (3 if position % 2 else 1) for position, digit in enumerate(digits))
    return f"{digits}{-weighted % 10}"
