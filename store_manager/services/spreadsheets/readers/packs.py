"""Rows that name a pack. No stock knows a pack, so their lines name its base product and count its units."""

from __future__ import annotations

from contextlib import suppress
from typing import TYPE_CHECKING, Any
from uuid import UUID

from store_manager.services.batches.product_lines import BASE_SKU
from store_manager.services.catalogue.packs import OF_THE_BASE
from store_manager.services.spreadsheets.faults import Fault
from store_manager.services.spreadsheets.layout.kinds import PACK_FIELDS, PRODUCTS
from store_manager.services.spreadsheets.sheets import WrongCell
from store_manager.services.text.normalization import normalize_code

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Mapping

    from store_manager.models.products import Product
    from store_manager.services.spreadsheets.layout.columns import Layout
    from store_manager.services.spreadsheets.options import Target
    from store_manager.services.spreadsheets.readers.rows import Row
    from store_manager.services.spreadsheets.sheets import Line, Sheet


def _find_by_id(target: Target, product_id: UUID) -> Product | None:
    name: dict[str, Any] = {"product_id": product_id}
    return target.find_products([name])[0]


class NewPacks:
    """The packs of a catalogue. Another program's composite item is one if it has several pieces of one product."""

    def __init__(self, layout: Layout, target: Target) -> None:
        self._layout, self._target = layout, target
        self._mixed: set[int] = set()
        """The rows that are continued by a further component."""
        self._above = 0

    def survey(self, row: Row) -> None:
        """Note the composite items that have several components."""
        if "pack_of" in row.filled and row.filled.keys().isdisjoint(("sku", "name")):
            self._mixed.add(self._above)
        else:
            self._above = row.number

    def combine(self, rows: Iterator[Row], sheet: Sheet) -> Iterator[Line]:
        """Yield the lines of a catalogue. The packs come last, because the file may create their bases."""
        bases: set[str] = set()
        packs: list[Row] = []
        for row in rows:
            if row.filled.keys() & PACK_FIELDS and not row.line.refused:
                packs.append(row)
                continue
            if not (row.line.refused or row.values.get("unit") or row.values.get("open_price")):
                bases.add(normalize_code(row.values.get("sku", "")))
            yield row.line
        for row in packs:
            sheet.add_notes(row.number, self._read(row, bases))
            for name, message in [] if row.line.refused else list(self._target.check(PRODUCTS, row.values)):
                row.report(name, Fault("invalid", message=message))
            yield row.line

    def _read(self, row: Row, bases: set[str]) -> list[Fault]:
        """Give a line its base product, which the row names by SKU or id. Return the notes."""
        text = row.get("pack_of") or ""
        base, is_in_file = self._target.find_product(text), bool(text) and normalize_code(text) in bases
        with suppress(ValueError):
            base = base or _find_by_id(self._target, UUID(text))
        if self._layout.program.name and not self._is_pack(row, base, is_in_file=is_in_file):
            columns = (one for field in PACK_FIELDS for one in row.filled.get(field, ()))
            return [Fault("no_pack", columns=self._layout.header.describe(*columns))]
        row.copy("pack_units")
        if base:
            row.put("pack_of", str(base.product_id))
        elif is_in_file:
            row.put(BASE_SKU, text)
        elif text:
            row.report("pack_of", Fault("no_such_product", text=text))
        dropped = [] if self._layout.has_own_columns else [row.values.pop(name, None) for name in OF_THE_BASE]
        return [Fault("of_the_base")] if any(dropped) else []

    def _is_pack(self, row: Row, base: Product | None, *, is_in_file: bool) -> bool:
        units, known = row.copy_aside().get("pack_units") or 0, self._target.find_product(row.values.get("sku", ""))
        is_by_piece = not (base.unit or base.open_price or base.pack_of) if base else is_in_file
        stands_alone = any(map(row.values.get, ("tracked", "unit", "open_price"))) or (known and not known.pack_of)
        return is_by_piece and units > 1 and not (units % 1 or stands_alone or row.number in self._mixed)


def unpack(row: Row, product: Product, target: Target) -> tuple[Product, int]:
    """Return the product whose stock a row fills, and its units in each piece of the row.

    A row with cases keeps its pack, and is refused: the size of its case could count packs or units.
    """
    has_cases = not row.filled.keys().isdisjoint(("cases", "case_size", "case_cost"))
    if not product.pack_of or has_cases or not (base := _find_by_id(target, product.pack_of)):
        return product, 1
    row.notes.append(Fault("packs_as_units"))
    return base, product.pack_units


def add_up_counts(lines: Iterable[Line], named: Mapping[int, Product], sheet: Sheet, target: Target) -> Iterator[Line]:
    """Yield the lines of a count, with one line for the packs and the loose units of a stock.

    `named` has the product of each row. A wrong row refuses the others of its stock, whose sum would be too small.
    """
    base_ids = {product.pack_of for product in named.values() if product.pack_of}
    bases = {key: base for key in base_ids if (base := _find_by_id(target, key))}
    sums: dict[tuple[Any, ...], Line] = {}
    wrong_rows: dict[UUID, int] = {}
    for line in lines:
        product = named.get(line.row)
        if not product or not (base := bases.get(product.pack_of or product.product_id)):
            yield line
        elif line.refused:
            wrong_rows[base.product_id] = line.row
            yield line
        else:
            units = line.values["quantity"] * (product.pack_units or 1)
            first = sums.setdefault((base.product_id, line.values.get("location"), line.values.get("counted_at")), line)
            first.values.pop("barcode", None)
            first.values |= {"sku": base.sku, "quantity": units + (0 if first is line else first.values["quantity"])}
            first.depends_on += (line.row,)
            if first is not line and not (product.pack_of and named[first.row].pack_of):
                sheet.add_notes(line.row, [Fault("packs_and_units")])
            sheet.add_notes(line.row, [Fault("packs_as_units")] if product.pack_of else [])
    for (base_id, *_), line in sums.items():
        if base_id in wrong_rows:
            fault = Fault("invalid", sentence="pack_row_wrong", row=wrong_rows[base_id])
            line.wrong = [*line.wrong, WrongCell(str(line.row), fault.reason, fault.say(sheet.language))]
            line.refused = True
        yield line
