"""Reads units on hand. A file may have a column for each location, or a row for each location or shelf."""

from contextlib import closing
from decimal import Decimal
from typing import TYPE_CHECKING

from store_manager.models.batches import COUNTS
from store_manager.models.locations import MAIN
from store_manager.services.spreadsheets.faults import Fault
from store_manager.services.spreadsheets.formats.cells import MAX_WORD
from store_manager.services.spreadsheets.formats.name_folding import fold_name
from store_manager.services.spreadsheets.layout.guesses import NO_STOCK
from store_manager.services.spreadsheets.measures import MEASURES
from store_manager.services.spreadsheets.readers import packs, units
from store_manager.services.spreadsheets.readers.lines import GoodsReader
from store_manager.services.spreadsheets.readers.rows import Row, Skip, Source
from store_manager.services.spreadsheets.readers.skus import product_key_of
from store_manager.services.spreadsheets.sheets import Line, Sheet, Spool

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.models.products import Product

Counts = dict[str, Decimal]
"""Units by the code of their location."""


class _Shelves:
    """The rows whose counts add up to one line. Of several rows about one shelf, only the first counts."""

    def __init__(self) -> None:
        self.rows: dict[str, int] = {}  # by the name of the shelf
        self.total: Counts | None = {}  # None if a count is wrong

    def add(self, row: Row, counts: Counts | None) -> None:
        name = "\n".join(fold_name(str(row.cells[column])[:MAX_WORD]) for column in row.filled["location"])
        if self.rows.setdefault(name, row.number) == row.number:
            self.total = _plus(self.total, counts)


def _plus(total: Counts | None, counts: Counts | None) -> Counts | None:
    if total is None or counts is None:
        return None
    return total | {location: total.get(location, 0) + count for location, count in counts.items()}


class StockReader(GoodsReader):
    """What the readers of counts and of catalogues share."""

    def __init__(self, source: Source) -> None:
        super().__init__(source)
        self._shelves: dict[str, _Shelves] = {}

    def survey(self, row: Row) -> None:
        """Add up the counts of the rows that make one line."""
        super().survey(row)
        if {"location", "on_hand"} <= row.filled.keys():
            self._shelves.setdefault(self._line_key_of(row), _Shelves()).add(row, self._counts_in(row))

    def _line_key_of(self, row: Row) -> str:
        return product_key_of(row)

    def _counts_in(self, row: Row) -> Counts | None:
        total: Counts | None = {}
        for column in row.filled.get("on_hand", ()):
            count = Decimal(0) if str(row.cells[column]).strip() in NO_STOCK else row.get("on_hand", column)
            location = self.locations.locate(row, column)
            total = None if count is None or location is None else _plus(total, {location: count})
        return total or None

    def read_counts(self, row: Row, *, negative_as_zero: bool) -> Counts | None:
        """Return the units at each location, None if they are missing or wrong. Raises Skip for a further shelf."""
        counts = self._counts_in(row)
        if {"location", "on_hand"} <= row.filled.keys():
            shelves = self._shelves[self._line_key_of(row)]
            first_row, *other_rows = shelves.rows.values()
            row.line.depends_on += (first_row, *other_rows)
            if counts is None:
                return None
            if row.number in other_rows:
                raise Skip("other_location")
            if (counts := shelves.total) is None:
                row.report("on_hand", Fault("location_wrong"))
        if counts is None or min(counts.values()) >= 0:
            return counts
        if negative_as_zero:
            row.notes.append(Fault("negative_as_zero"))
            return {location: max(count, Decimal(0)) for location, count in counts.items()}
        row.report("on_hand", Fault("invalid", sentence="negative", text=min(counts.values())))
        return None

    def put_count(self, row: Row, name: str, count: Decimal | None) -> None:
        """Give the line a count. A fraction of a unit is reported, unless the user has it rounded down."""
        if count is None or count == int(count):
            row.put(name, count)
        elif self._may_be_kilograms(row):
            row.report(name, Fault("not_whole", sentence="fraction_of_measure", text=f"{count:f}"))
        elif self.hints.round_down:
            row.notes.append(Fault("rounded_down"))
            row.put(name, int(count))
        else:
            self.source.sheet.has_fractions = True
            row.report(name, Fault("not_whole", sentence="fractional_count", text=f"{count:f}"))

    def _may_be_kilograms(self, row: Row) -> bool:
        """Tell whether a row's product is sold by measure, and its count was not converted."""
        code: dict[str, str] = {key: row.values[key] for key in ("sku", "barcode") if key in row.values}
        is_converted = "unit" in row.values or units.unit_of(row) in MEASURES
        return bool(code and not is_converted and self.target.find_unit(code))

    def read_count_terms(self, row: Row) -> None:
        """Give a count its time, from the row or from the user, and say whether it may leave the stock short."""
        if self.hints.allow_short:
            row.values["allow_short"] = True
        if self.hints.counted_at:
            row.put("counted_at", f"{self.hints.counted_at.isoformat()}Z")
        row.copy("counted_at")
        row.line.refused |= "counted_at" in row.filled and "counted_at" not in row.values


class CountReader(StockReader):
    """Counted stock. A row becomes a line for each of its locations."""

    def __init__(self, source: Source) -> None:
        super().__init__(source)
        self._named: dict[int, Product] = {}

    def _line_key_of(self, row: Row) -> str:
        if not self.locations.is_chain:
            return product_key_of(row)
        return f"{product_key_of(row)}\n{self.locations.locate(row.copy_aside()) or row.raw('location')}"

    def read(self, row: Row) -> None:
        """Read a product and its units on hand."""
        if "on_hand" not in row.filled:
            raise Skip("no_value")
        key = self.name_product(row, product := self.find_product(row))
        if product:
            self._named[row.number] = product
            if units.lacks_unit(row) and not row.item.case_size:
                row.notes.append(Fault("counted_in", unit=product.unit))
        counts = self.read_counts(row, negative_as_zero=self.hints.negative_as_zero) or {}
        for location, count in counts.items():
            self.put_units(row, "quantity", count)
            for name, message in [] if row.line.refused else list(self.target.check(COUNTS, row.values)):
                row.report(name, Fault("invalid", message=message))
            at_location = {} if location == MAIN else {"location": location}
            row.parts.append({"quantity": row.values.get("quantity"), **at_location})
        self.read_count_terms(row)
        for location in counts:
            self.report_repeat(row, key, location)

    def combine(self, rows: Iterator[Row], sheet: Sheet, /) -> Iterator[Line]:
        """Yield the lines, with the packs added to the units of their base product."""
        with closing(Spool[Line]()) as lines:  # only the last row tells which stocks have packs
            for line in super().combine(rows, sheet):
                lines.add(line)
            yield from packs.add_up_counts(lines, self._named, sheet, self.target)
