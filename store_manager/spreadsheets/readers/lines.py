"""Turns the rows of prices and counts into lines, and has what all readers share."""

from __future__ import annotations

import hashlib
from abc import ABC, abstractmethod
from dataclasses import replace
from decimal import Decimal
from typing import TYPE_CHECKING, Any

from store_manager.models.batches import COUNTS
from store_manager.models.exposure import exposure_of
from store_manager.models.locations import MAIN
from store_manager.models.products import Product
from store_manager.money import round_amount
from store_manager.services.common import texts
from store_manager.spreadsheets import numbers
from store_manager.spreadsheets.faults import Fault
from store_manager.spreadsheets.formats.cells import MAX_WORD, read_number
from store_manager.spreadsheets.layout.guesses import NO_STOCK
from store_manager.spreadsheets.layout.names import fold_name
from store_manager.spreadsheets.measures import MEASURES, OTHER_MEASURES
from store_manager.spreadsheets.readers import packs, units
from store_manager.spreadsheets.readers.places import Places
from store_manager.spreadsheets.readers.rows import Row, Skip

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from store_manager.spreadsheets.layout.columns import Layout
    from store_manager.spreadsheets.options import Hints, Target
    from store_manager.spreadsheets.sheets import Line, Sheet

NO_OPTION = frozenset({"default title", "default"})
"""What programs call the only variant of a product."""

MAX_SKU = exposure_of(Product.column("sku")).limits["maxLength"]
MAX_SKU_STEM = 24

Counts = dict[str, Decimal]
"""Units by the code of their location."""

_IDENTITIES = {"barcode": texts.identity_of_barcode, "email": texts.identity_of_email}


class LineReader(ABC):
    """Reads the rows of one file in their order."""

    def __init__(self, layout: Layout, hints: Hints, target: Target) -> None:
        self.layout, self.hints, self.target = layout, hints, target
        self.places = Places(layout, hints, target)
        self._first_rows: dict[str, int] = {}

    def survey(self, row: Row) -> None:  # noqa: B027 - most rows stand alone
        """Note what other rows need of this one. Called before `read`, if rows can depend on each other."""

    @abstractmethod
    def read(self, row: Row) -> None:
        """Fill the line of a row. Raises Skip."""

    def combine(self, rows: Iterator[Row], _sheet: Sheet, /) -> Iterator[Line]:
        """Yield the lines of the rows that were read, by default one a row."""
        return (row.line for row in rows)

    def check_currency(self, row: Row, field: str) -> None:
        """Report an amount if the column of the currency names another one than the store's."""
        if code := row.raw("currency"):
            try:
                numbers.check_unit(code.upper(), code, self.target.currency)
            except Fault:
                row.report(field, Fault("other_currency", text=code, currency=self.target.currency))

    def first_row_of(self, row: Row, name: str, text: str, location: str = "") -> int:
        """Return the first row that has this value, at a location if one is given. It may be this row."""
        identity = _IDENTITIES.get(name, texts.identity_of)(text)
        return self._first_rows.setdefault(f"{name}{location} {identity}", row.number)

    def report_repeat(self, row: Row, name: str) -> None:
        """Report a value that an earlier row has."""
        if name in row.values and (first := self.first_row_of(row, name, row.values[name])) != row.number:
            row.report(name, Fault("repeated", text=row.values[name], row=first))


class GoodsReader(LineReader):
    """What the readers of rows about products share."""

    def __init__(self, layout: Layout, hints: Hints, target: Target) -> None:
        super().__init__(layout, hints, target)
        self._locations: dict[str, dict[str, tuple[int, Counts | None]]] = {}
        """By `_stock_key_of` and the file's location: the row and its counts, which are None if they are wrong."""
        self._variants: dict[str, tuple[int, str]] = {}
        """By SKU: its first row, and the options of that row."""
        self._shared_skus: dict[str, tuple[int, int]] = {}
        """The SKUs that several variants have, each with two of its rows."""
        self._categories: dict[str, tuple[int, str]] = {}
        """By the name of a product without any code: its first row, and the category of that row."""
        self._shared_names: dict[str, tuple[int, int]] = {}
        """The names that such products have in several categories, each with two of its rows."""

    def read_sku(self, row: Row, *, handle: str = "", name: str = "") -> str | None:
        """Return the SKU of a row. Without one, make it of what is least likely to change, the same at each import."""
        code = "sku" if "sku" in self.layout.fields else "id"
        sharing = self._shared_skus.get(row.raw("sku"))
        is_long = len(row.raw(code)) > MAX_SKU and bool(self.layout.program.name)
        if code in row.filled and not sharing and not is_long:
            sku: str | None = row.get(code)
            return sku
        options = options_in(row)
        handle = handle or row.raw("handle")
        if sharing:
            parts = [row.get("sku") or "", *options, row.raw("handle")]
            row.line.depends_on += sharing
        elif is_long:
            parts = [row.raw(code)]
        elif "id" in row.filled:
            parts = [row.get("id") or ""]
        elif not handle and name and (barcode := row.get("barcode")):
            parts = [texts.identity_of_barcode(barcode).lstrip("0")]
        elif handle or name:
            parts = [handle or name, *options]
            if self._shared_names and (namesakes := self._shared_names.get(self._key_of(row))):
                parts.append(row.raw("category"))
                row.line.depends_on += namesakes
                row.notes.append(Fault("name_shared"))
        else:
            return None
        row.notes.append(Fault("sku_shared" if sharing else "sku_long" if is_long else "sku_made"))
        return make_sku(parts)

    def name_product(self, row: Row, needed: str) -> str:
        """Give the line a SKU or else a barcode, and return which. Raises Skip if the row lacks the needed field."""
        if needed not in row.filled:
            raise Skip("no_value")
        row.require("sku", "barcode", "handle", "id")
        barcode = row.get("barcode")
        key = "barcode" if barcode and "sku" not in row.filled else "sku"
        row.put(key, barcode if key == "barcode" else self.read_sku(row))
        return key

    def put_units(self, row: Row, name: str, count: Decimal | None, *, are_cases: bool = False) -> None:
        """Give a line that names its product a count, converted from the unit of the row to that of the product."""
        measure = units.unit_of(row)
        if count is not None and (are_cases or units.is_case(row)):
            count *= self._count_case(row, is_needed=are_cases)
        elif count is not None and (measure in MEASURES or measure in OTHER_MEASURES):
            unit = self.target.find_unit({key: row.values[key] for key in ("sku", "barcode") if key in row.values})
            if unit is None:
                row.notes.append(Fault("by_piece", unit=measure))
            elif unit == MEASURES.get(measure):
                count *= 1000
            elif unit != measure:
                row.report("unit", Fault("other_unit", text=row.raw("unit"), unit=unit))
        elif "case_size" in row.filled and measure not in units.PIECES:
            row.notes.append(Fault("by_piece", unit=measure))
        else:
            units.note_unknown(row)
        row.put(name, count)

    def _count_case(self, row: Row, *, is_needed: bool) -> Decimal:
        """Return the pieces of a case. If a file has no sizes, the shop may well sell the case as one piece."""
        if size := units.read_case_size(row):
            row.notes.append(Fault("by_case"))
        elif "case_size" in self.layout.fields:
            row.require("case_size")
        elif is_needed:
            row.report("cases", Fault("no_case_size"))
        else:
            row.notes.append(Fault("by_piece", unit=row.word("unit")))
        return size or Decimal(1)

    def fit_amount(self, row: Row, field: str, amount: str, product: Product, measure: str) -> str | None:
        """Return an amount per measure as that for the units that the product's price is for."""
        if measure in MEASURES and MEASURES[measure] == product.unit:
            return self.round(Decimal(amount) * product.price_per / 1000)
        if measure in MEASURES or measure in OTHER_MEASURES:
            row.report(field, Fault("other_unit", sentence="other_price_unit", unit=measure))
            return None
        units.note_unknown(row)
        return amount

    def round(self, amount: Decimal) -> str:
        """Return a computed price or cost."""
        return self.round_money(amount)

    def round_money(self, amount: Decimal) -> str:
        """Return an amount in the store's currency."""
        return f"{round_amount(amount, self.target.currency):f}"

    def read_price(self, row: Row) -> None:
        """Give the line its price, unless the column of the currency names another one."""
        row.copy("price")
        if "price" in row.values and self._has_other_price(row):
            row.notes.append(Fault("first_price", columns=self.layout.header.describe(row.filled["price"][0])))
        if "price" in row.values:
            self.check_currency(row, "price")

    def _has_other_price(self, row: Row) -> bool:
        """Tell whether the columns of a program, such as those of its locations, leave a choice of prices."""
        if len(columns := row.filled["price"]) == 1 or columns[0] in self.layout.assigned:
            return False
        try:
            prices = [read_number(row.cells[column], self.target.currency) for column in columns]
        except Fault:  # such as `variable`
            return True
        return len({one.value if isinstance(one, numbers.Number) else one for one in prices}) > 1

    def survey(self, row: Row) -> None:
        """Note the count of each location, the SKUs that variants share, and the names that categories share."""
        if row.filled.keys().isdisjoint(("sku", "id", "handle", "barcode")):
            key, category = self._key_of(row), texts.identity_of(row.raw("category"))
            first_row, first_category = self._categories.setdefault(key, (row.number, category))
            if category != first_category:
                self._shared_names.setdefault(key, (first_row, row.number))
        if (sku := row.raw("sku")) and (options := "\n".join([row.raw("handle"), *options_in(row)])):
            first_row, first_options = self._variants.setdefault(sku, (row.number, options))
            if options != first_options:
                self._shared_skus.setdefault(sku, (first_row, row.number))
        self.places.note(self.places.name_in(row))
        if {"location", "on_hand"} <= row.filled.keys():
            place = "\n".join(fold_name(str(row.cells[column])[:MAX_WORD]) for column in row.filled["location"])
            self._locations.setdefault(self._stock_key_of(row), {}).setdefault(
                place, (row.number, self._counts_in(row))
            )

    def _key_of(self, row: Row) -> str:
        code = next(filter(None, map(row.raw, ("sku", "id", "handle", "barcode", "name"))), "")
        return texts.identity_of(" ".join([code, row.raw("handle"), *options_in(row)]))

    def _stock_key_of(self, row: Row) -> str:
        """Return what the rows have in common whose counts make one line."""
        return self._key_of(row)

    def _counts_in(self, row: Row) -> Counts | None:
        counts = []
        for column in row.filled.get("on_hand", ()):
            count = Decimal(0) if str(row.cells[column]).strip() in NO_STOCK else row.get("on_hand", column)
            location = self.places.locate(row, column)
            counts.append(None if count is None or location is None else {location: count})
        return _add_up(counts) if counts and None not in counts else None

    def read_counts(self, row: Row, *, negative_as_zero: bool) -> Counts | None:
        """Return the units at each location. Raises Skip for a row whose units are added to an earlier row."""
        counts = self._counts_in(row)
        if {"location", "on_hand"} <= row.filled.keys():
            of_rows = dict(self._locations[self._stock_key_of(row)].values())
            row.line.depends_on += tuple(of_rows)
            if counts is None:
                return None
            if row.number != min(of_rows) and row.number in of_rows:
                raise Skip("other_location")
            if None in of_rows.values():
                row.report("on_hand", Fault("location_wrong"))
                return None
            counts = _add_up(of_rows.values())
        if counts is None or min(counts.values()) >= 0:
            return counts
        if negative_as_zero:
            row.notes.append(Fault("negative_as_zero"))
            return {location: max(count, Decimal(0)) for location, count in counts.items()}
        row.report("on_hand", Fault("invalid", sentence="negative", text=min(counts.values())))
        return None

    def read_count_time(self, row: Row) -> None:
        """Give a count its time, from the row or from the user."""
        if self.hints.counted_at:
            row.put("counted_at", f"{self.hints.counted_at.isoformat()}Z")
        row.copy("counted_at")
        row.line.refused |= "counted_at" in row.filled and "counted_at" not in row.values


def make_sku(parts: list[str]) -> str:
    """Return a readable SKU that only these texts give."""
    digest = hashlib.sha256("\n".join(map(texts.identity_of, parts)).encode()).hexdigest()[:8]
    return "-".join([*fold_name(" ".join(parts))[:MAX_SKU_STEM].split(), digest]).upper()


def options_in(row: Row) -> list[str]:
    """Return the values that tell a variant from the others."""
    return [one for one in row.get_all("option") if one and fold_name(one) not in NO_OPTION]


def _add_up(parts: Iterable[Counts | None]) -> Counts:
    total: Counts = {}
    for part in parts:
        for location, count in (part or {}).items():
            total[location] = total.get(location, 0) + count
    return total


class PriceReader(GoodsReader):
    """New prices."""

    def read(self, row: Row) -> None:
        """Read a product and its price."""
        key = self.name_product(row, "price")
        self.read_price(row)
        measure = units.measure_of_amount(row, "price")
        if measure and not row.line.refused and (product := self.target.find_products([{key: row.values[key]}])[0]):
            row.put("price", self.fit_amount(row, "price", row.values["price"], product, measure))
        self.report_repeat(row, key)


class CountReader(GoodsReader):
    """Counted stock. A row becomes a line for each of its locations."""

    def __init__(self, layout: Layout, hints: Hints, target: Target) -> None:
        super().__init__(layout, hints, target)
        self._stocks: list[dict[str, Any]] = []
        """The units and locations of the last row."""
        self._codes: dict[int, dict[str, str]] = {}
        """By row: what names its product."""

    def note_codes(self, row: Row) -> None:
        """Note the code of a row, which may be that of a pack. Called for all rows before `read`."""
        if key := next((key for key in ("sku", "barcode") if row.get(key)), None):
            self._codes[row.number] = {key: row.get(key)}

    def _stock_key_of(self, row: Row) -> str:
        if not self.places.is_chain:
            return self._key_of(row)
        return f"{self._key_of(row)}\n{self.places.locate(row.copy_aside()) or row.raw('location')}"

    def read(self, row: Row) -> None:
        """Read a product and its units on hand."""
        key, self._stocks = self.name_product(row, "on_hand"), []
        counts = self.read_counts(row, negative_as_zero=self.hints.negative_as_zero) or {}
        for location, count in counts.items():
            self.put_units(row, "quantity", count)
            for name, message in [] if row.line.refused else list(self.target.check(COUNTS, row.values)):
                row.report(name, Fault("invalid", message=message))
            place = {} if location == MAIN else {"location": location}
            self._stocks.append({"quantity": row.values.get("quantity"), **place})
        self.read_count_time(row)
        for location in counts if key in row.values else ():
            if (first := self.first_row_of(row, key, row.values[key], location)) != row.number:
                row.report(key, Fault("repeated", text=row.values[key], row=first))
                break

    def combine(self, rows: Iterator[Row], sheet: Sheet, /) -> Iterator[Line]:
        """Yield a line for each location of a row. Packs are added to the units of their base product."""
        found = zip(self._codes, self.target.find_products(list(self._codes.values())), strict=True)
        named = {number: product for number, product in found if product}
        yield from packs.add_up_counts(self._split_by_location(rows), named, sheet, self.target)

    def _split_by_location(self, rows: Iterator[Row]) -> Iterator[Line]:
        for row in rows:
            if row.line.refused or not self._stocks:
                yield row.line
            else:
                yield from (replace(row.line, values=row.values | stock) for stock in self._stocks)
            self._stocks = []
