"""Turns a sales history, one item a row, into one line a sale. A sale with a wrong row is refused as a whole."""

from __future__ import annotations

from contextlib import closing
from datetime import datetime
from typing import TYPE_CHECKING

from store_manager.services.common.texts import identity_of
from store_manager.spreadsheets.faults import Fault
from store_manager.spreadsheets.readers.lines import GoodsReader
from store_manager.spreadsheets.sheets import Line, Sheet, Spool, WrongCell

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.spreadsheets.readers.rows import Row


class HistoryReader(GoodsReader):
    """Sales of the past. A negative quantity is a return."""

    def read(self, row: Row) -> None:
        """Read a row as a sale of one item."""
        for group in self.layout.kind.needs:
            row.require(*group)
        row.put("sku", self.read_sku(row, name=row.raw("name")))
        row.copy("name")
        if (quantity := row.get("quantity")) is not None:
            row.put("quantity", float(quantity) if quantity % 1 else quantity)  # such as 0.25 kg
        self.read_price(row)
        item = {"unit_price" if name == "price" else name: row.values.pop(name) for name in list(row.values)}
        row.values |= {"number": row.get("order"), "sold_at": row.get("sold_at"), "items": [item]}

    def combine(self, rows: Iterator[Row], sheet: Sheet) -> Iterator[Line]:
        """Yield each sale with all its rows, wherever they stand. It has the time of its first row."""
        with closing(Spool[Line]()) as spool:
            positions: dict[str | int, list[int]] = {}
            for row in rows:
                positions.setdefault(identity_of(row.raw("order")) or row.number, []).append(spool.add(row.line))
            for of_sale in positions.values():
                sale, *others = map(spool.get, of_sale)
                sale.depends_on = tuple(line.row for line in others)
                sale.wrong += [cell for line in others for cell in line.wrong]
                if not sale.wrong:
                    sale.values["items"] += [line.values["items"][0] for line in others]
                    sale.wrong = self._check(sale, others, sheet)
                sale.refused = bool(sale.wrong)
                yield sale

    def _check(self, sale: Line, others: list[Line], sheet: Sheet) -> list[WrongCell]:
        faults = [
            (sale.row, Fault("invalid", message=text))
            for _, text in self.target.check(sheet.kind.batch_kind, sale.values)
        ]
        began = datetime.fromisoformat(sale.values["sold_at"])
        faults += [
            (line.row, Fault("other_sale", row=sale.row))
            for line in others
            if abs(datetime.fromisoformat(line.values["sold_at"]) - began).days
        ]
        return [
            WrongCell(sheet.place_of(row, "order"), fault.reason, fault.say(sheet.language)) for row, fault in faults
        ]
