"""Tells apart the rows of a catalogue that have one code or one name: copies, other products, and contradictions."""

from __future__ import annotations

from dataclasses import dataclass, field
from decimal import Decimal
from typing import TYPE_CHECKING

from store_manager.services.spreadsheets.faults import Fault
from store_manager.services.spreadsheets.formats.cells import Cell, is_empty
from store_manager.services.spreadsheets.formats.name_folding import fold_name
from store_manager.services.spreadsheets.readers.rows import Row, Skip
from store_manager.services.spreadsheets.readers.skus import make_sku, options_in
from store_manager.services.text.normalization import normalize_code

if TYPE_CHECKING:
    from collections.abc import Iterable

    from store_manager.services.spreadsheets.layout.columns import Layout
    from store_manager.services.spreadsheets.options import Target

_LANGUAGE_COLUMNS = frozenset({"locale", "language", "lang", "store", "store view code"})
"""With one of these columns, another name for a code is a translation."""

_NUMBERS = ("price", "initial_quantity", "quantity")

RowValue = tuple[str, Decimal] | tuple[int, int]
"""One of `_NUMBERS` with its value, or a column with the hash of its text."""

Label = tuple[str, str]
"""What tells products with one code apart: the name, and the price if the rows have ids of their own."""


@dataclass
class _SharedCode:
    """A code that several products of the file have."""

    rows: dict[int, int]
    """A row of each name, by the hash of the name."""
    skus: dict[Label, str] = field(default_factory=dict)
    holder_row: int | None = None
    """The row of the product that keeps the code, once it was read."""


class Repeats:
    """Gives each product of a file a SKU of its own, which is the same at the next import."""

    def __init__(self, layout: Layout, target: Target) -> None:
        self._target = target
        self._has_translations = any(fold_name(name) in _LANGUAGE_COLUMNS for name in layout.header.names)
        self._first_labels: dict[int, tuple[int, int, int]] = {}
        """By the hash of a code: the hashes of its first label and name, and their row. Hashes need less memory."""
        self._shared: dict[str, _SharedCode] = {}
        self._is_repeated: dict[int, bool] = {}
        """By the hash of a code: whether several rows have it."""
        self._firsts: dict[str, tuple[int, set[RowValue]]] = {}
        """By a SKU of a repeated code: its first row, and what that row says."""
        self._namesakes: dict[str, dict[int, int]] = {}
        """By the SKU that a name gives: the rows with that name, each by the hash of its cells."""

    def survey(self, row: Row) -> None:
        """Note the codes that several rows have, and those that different products have."""
        code = _code_of(row)
        self._is_repeated[hash(code)] = hash(code) in self._is_repeated
        if code and "name" in row.filled and not self._has_translations:
            label = _label_of(row)
            hashes = hash(label), hash(label[0])
            first_label, first_name, first_row = self._first_labels.setdefault(hash(code), (*hashes, row.number))
            if hashes[0] != first_label:
                shared = self._shared.setdefault(code, _SharedCode({first_name: first_row}))
                shared.rows.setdefault(hashes[1], row.number)

    def resolve(self, row: Row) -> None:
        """Change the SKU of a row that is another product than an earlier row with that SKU. Raises Skip for a copy.

        A row that contradicts an earlier one keeps its SKU, so it is reported as repeated.
        """
        self._first_labels.clear()  # the survey is over
        if not (code := _code_of(row)):
            self._number_namesake(row)
            return
        if code in self._shared and "name" in row.filled:
            self._separate(row, self._shared[code])
        if self._is_repeated[hash(code)]:
            self._skip_if_copy(row)

    def _skip_if_copy(self, row: Row) -> None:
        """Skip a row that adds nothing to the first row of its product."""
        numbers: set[RowValue] = {(name, Decimal(row.values[name])) for name in _NUMBERS if name in row.values}
        first, known = self._firsts.setdefault(
            normalize_code(row.values["sku"]), (row.number, numbers | _texts_of(row, range(len(row.cells))))
        )
        if self._has_translations:
            compared: Iterable[int] = row.filled.get("barcode", ())
        elif row.values.get("initial_quantity") or row.values.get("quantity"):
            compared = range(len(row.cells))  # a column that is not read may name a second shelf
        else:
            compared = [one for name, columns in row.filled.items() if name != "id" for one in columns]
        if first != row.number and not row.line.refused and numbers | _texts_of(row, compared) <= known:
            raise Skip("copy", sentence="same_product", row=first)

    def _number_namesake(self, row: Row) -> None:
        rows = self._namesakes.setdefault(row.values["sku"], {})
        cells = hash(tuple(map(_text_of, row.cells)))
        if cells in rows:
            raise Skip("copy")
        if rows:
            row.line.depends_on += (next(reversed(rows.values())),)
            row.put("sku", f"{row.values['sku']}-{len(rows) + 1}")
            row.notes.append(Fault("name_repeated"))
        rows[cells] = row.number

    def _separate(self, row: Row, shared: _SharedCode) -> None:
        """Leave a code to the product that has it in the store, or else to its first row."""
        code, label = row.values["sku"], _label_of(row)
        if label not in shared.skus:
            shared.skus[label] = make_sku([code, row.raw("id") if label[1] else label[0]])
            if shared.holder_row is None and self._target.find_product(shared.skus[label]) is None:
                known = self._target.find_product(code)
                stored = hash(normalize_code(known.name) if known else "")
                if stored == hash(label[0]) or stored not in shared.rows:
                    shared.skus[label], shared.holder_row = code, row.number
                else:
                    row.line.depends_on += (shared.rows[stored],)
        if shared.skus[label] != code:
            row.line.depends_on += (shared.holder_row or max(shared.rows.values()),)
            row.put("sku", shared.skus[label])
            row.notes.append(Fault("code_shared"))


def _text_of(cell: Cell) -> str:
    return "" if is_empty(cell) else normalize_code(str(cell).strip())


def _texts_of(row: Row, columns: Iterable[int]) -> set[RowValue]:
    """Return the filled cells of these columns. Price and stock are left out, because they are compared as numbers."""
    others = set(columns).difference(row.filled.get("price", ()), row.filled.get("on_hand", ()))
    return {(one, hash(_text_of(row.cells[one]))) for one in others if not is_empty(row.cells[one])}


def _code_of(row: Row) -> str:
    """Return what the SKU of a row is made of, unless that is its name."""
    if "sku" in row.filled or ("handle" in row.filled and "id" not in row.filled):
        return normalize_code(" ".join([row.raw("sku"), row.raw("handle"), *options_in(row)]))
    return normalize_code(row.raw("id") or row.get("barcode") or "")


def _label_of(row: Row) -> Label:
    options = "" if "sku" in row.filled else " / ".join(options_in(row))
    return normalize_code(f"{row.raw('name')} {options}".strip()), row.raw("price") if row.filled.keys() >= {
        "sku",
        "id",
    } else ""
