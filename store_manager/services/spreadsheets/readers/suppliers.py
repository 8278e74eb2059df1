"""Reads suppliers and their offers. A product has one supplier, so one of its offers is chosen.

That is the offer of its present supplier, or else the cheapest.
"""

from decimal import Decimal
from typing import TYPE_CHECKING, Any

from store_manager.services.batches.supplier_lines import DETAILS
from store_manager.services.catalogue.suppliers import normalize_name
from store_manager.services.spreadsheets.faults import Fault
from store_manager.services.spreadsheets.readers import units
from store_manager.services.spreadsheets.readers.costs import SupplierReader
from store_manager.services.spreadsheets.readers.matching import PRODUCT_FIELDS
from store_manager.services.spreadsheets.sheets import Line, Sheet, SkippedRow

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.services.spreadsheets.readers.rows import Row, Source


class OfferReader(SupplierReader):
    """A row names a supplier, and perhaps a product. It becomes a line for a new supplier, and one for its offer."""

    def __init__(self, source: Source) -> None:
        super().__init__(source)
        self._present: dict[str, str] = {}
        """By SKU: the normalized name of the supplier that the product has."""
        if "supplier" not in self.layout.fields and not self.hints.supplier:
            raise Fault("supplier_missing")

    def read(self, row: Row) -> None:
        """Read a supplier with its details, and how it sells a product of the shop."""
        row.put("supplier", row.get("supplier") or self.hints.supplier)
        if "supplier" not in row.values:
            row.require("supplier")
        row.copy(*DETAILS)
        if row.filled.keys().isdisjoint(PRODUCT_FIELDS):
            return
        if (product := self.find_product(row)) is None:
            row.notes.append(Fault("offer_not_sold"))
        else:
            self._present[product.sku] = normalize_name(product.supplier or "")
            row.put("sku", product.sku)
            row.copy("supplier_sku")
            row.put("purchase_cost", cost := self.read_cost(row, product))
            self.check_cost(row, product, cost)
            row.put("pack_size", None if product.unit else units.read_case_size(row))

    def combine(self, rows: Iterator[Row], sheet: Sheet) -> Iterator[Line]:
        """Yield the refused rows, then a line for each supplier, then the chosen offer of each product."""
        suppliers: dict[str, Line] = {}
        offers: dict[str, list[Line]] = {}
        for row in rows:
            if row.line.refused:
                yield row.line
                continue
            name = row.values["supplier"]
            supplier = suppliers.setdefault(normalize_name(name), Line(row.number, {"supplier": name}))
            details = {field: row.values.pop(field) for field in DETAILS if field in row.values}
            sheet.add_notes(row.number, list(_add_details(supplier.values, details)))
            row.values["supplier"] = supplier.values["supplier"]
            if "sku" in row.values:
                offers.setdefault(row.values["sku"], []).append(row.line)
            elif supplier.row != row.number:
                self._skip(sheet, row.number, Fault("copy", sentence="same_supplier", row=supplier.row))
        yield from suppliers.values()
        for sku, of_product in offers.items():
            best = min(of_product, key=lambda line: self._rank(sku, line.values))
            for other in of_product:
                if other is not best:
                    self._skip(sheet, other.row, Fault("other_offer"))
            sheet.add_notes(best.row, [Fault("several_offers")] if len(of_product) > 1 else [])
            yield best

    def _rank(self, sku: str, offer: dict[str, Any]) -> tuple[bool, Decimal]:
        return normalize_name(offer["supplier"]) != self._present[sku], Decimal(offer.get("purchase_cost", "Infinity"))

    def _skip(self, sheet: Sheet, row: int, fault: Fault) -> None:
        sheet.skipped.add(SkippedRow(row, fault.reason, fault.say(sheet.language)))


def _add_details(values: dict[str, Any], details: dict[str, Any]) -> Iterator[Fault]:
    """Add what a row says of its supplier, and yield a note for each value that differs from an earlier one."""
    for field, value in details.items():
        if values.setdefault(field, value) != value:
            yield Fault("longest_lead" if field == "lead_days" else "first_detail")
            if field == "lead_days":
                values[field] = max(value, values[field])
