"""Adds up the rows of a supplier's document, and compares them with the totals that it states."""

import re
from collections import defaultdict
from decimal import Decimal
from typing import TYPE_CHECKING

from store_manager.money import minor_unit
from store_manager.services.spreadsheets.faults import Fault
from store_manager.services.spreadsheets.formats.cells import MAX_WORD
from store_manager.services.spreadsheets.formats.name_folding import fold_name

if TYPE_CHECKING:
    from store_manager.services.spreadsheets.readers.rows import Row, Skip, Source

_TOTAL = re.compile(r"\b((sub)?totals?|totaux|totale|totaal|\w*summe|gesamt\w*)\b")
_COUNTS = ("received", "cases", "quantity")


class Sums:
    """The sums of one document. It gets all rows in their order."""

    def __init__(self, source: Source) -> None:
        self._sheet, self._step = source.sheet, minor_unit(source.target.currency)
        self._all = self._before_total = Decimal(0)
        self._rows, self._is_footer = 0, False
        """The rows since the last total. After a total, a row without goods belongs to the footer, as the tax does."""
        self._columns: defaultdict[str, list[Decimal]] = defaultdict(lambda: [Decimal(0)] * 2)
        """By field: the sum of all goods so far, and of those since the last total."""

    def is_goods(self, row: Row) -> bool:
        """Tell whether a row counts goods. One that is called a total does, unless it adds up the rows above."""
        if row.filled.keys().isdisjoint(_COUNTS):
            return False
        is_called_total = any(_TOTAL.search(row.word(field)) for field in row.filled)
        return not is_called_total or any(one not in self._columns[field] for field, one in _numbers_of(row).items())

    def add(self, row: Row, skip: Skip | None) -> Skip | None:
        """Count a row, and return why it is skipped. The first total after the goods is wrong unless they give it."""
        stated = row.copy_aside().get("row_total")
        amount = row.item.amount if stated is None else Decimal(stated)
        is_goods = not skip or self._sheet.layout.invoice or self.is_goods(row)  # an invoice's totals are no rows
        for field, number in _numbers_of(row).items():
            whole, part = self._columns[field]
            self._columns[field] = [whole + number, part + number] if is_goods else [whole, Decimal(0)]
        if amount is None or (self._is_footer and not is_goods):
            return skip
        if skip and not is_goods and self._is_total(row, amount):
            expected, rows = (self._all, self._all - self._before_total), self._rows
            self._before_total, self._rows, self._is_footer = self._all, 0, True
            if skip.reason == "left_out" or any(abs(amount - one) <= self._step * rows / 2 for one in expected):
                return skip
            row.report("row_total", Fault("other_sum", amount=f"{self._all:f}", text=row.raw("row_total")))
            return None
        self._all, self._rows, self._is_footer = self._all + amount, self._rows + 1, False
        if skip or row.line.refused:
            self._sheet.left_out += amount
        elif row.item.amount is not None:
            self._sheet.total = (self._sheet.total or 0) + row.item.amount
        return skip

    def _is_total(self, row: Row, amount: Decimal) -> bool:
        texts = [fold_name(str(cell)[:MAX_WORD]) for cell in row.cells if cell]
        return any(map(_TOTAL.search, texts)) or (len(texts) == 1 and amount == self._all)


def _numbers_of(row: Row) -> dict[str, Decimal]:
    aside = row.copy_aside()
    return {field: Decimal(number) for field in (*_COUNTS, "cost") if (number := aside.get(field)) is not None}
