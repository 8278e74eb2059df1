"""Rows that name a pack. No stock knows a pack, so their lines name its base product and count its units."""

from __future__ import annotations

from contextlib import suppress
from typing import TYPE_CHECKING, Any
from uuid import UUID

from store_manager.spreadsheets.faults import Fault
from store_manager.spreadsheets.sheets import WrongCell

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Mapping

    from store_manager.models.products import Product
    from store_manager.spreadsheets.options import Target
    from store_manager.spreadsheets.readers.rows import Row
    from store_manager.spreadsheets.sheets import Line, Sheet


def _find_by_id(target: Target, product_id: UUID) -> Product | None:
    name: dict[str, Any] = {"product_id": product_id}
    return target.find_products([name])[0]


def read_content(row: Row, target: Target) -> None:
    """Give the line of a product its base product, which the row names by SKU or id."""
    row.copy("pack_units")
    if text := row.get("pack_of"):
        base = target.find_product(text)
        with suppress(ValueError):
            base = base or _find_by_id(target, UUID(text))
        if base:
            row.put("pack_of", str(base.product_id))
        else:
            row.report("pack_of", Fault("no_such_product", sentence="no_base_product", text=text))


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
