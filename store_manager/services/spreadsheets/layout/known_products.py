"""Compares the rows of a file with the products that the store has."""

from __future__ import annotations

from dataclasses import dataclass
from decimal import Decimal
from functools import cached_property
from typing import TYPE_CHECKING, NamedTuple

from store_manager.services.spreadsheets.formats.cells import Cell, is_empty
from store_manager.services.spreadsheets.layout import guesses
from store_manager.services.text.normalization import normalize_code

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.models.products import Product
    from store_manager.services.spreadsheets.layout.columns import Layout
    from store_manager.services.spreadsheets.options import Target

MAX_LOOKED_UP = 5_000
"""In how many rows the codes are compared with the store, to tell that it knows none."""

MIN_COMPARED = 3
"""With fewer known products, the store's prices tell nothing about a column."""


_DEEP_CUT = Decimal("0.75")
_NEAR_COST = Decimal("1.1")


class KnownRow(NamedTuple):
    """A row of the file, and the store's product with the row's code."""

    cells: list[Cell]
    product: Product


@dataclass(frozen=True)
class KnownProducts:
    """The store's products that a file names. They are looked up only when a decision needs them."""

    layout: Layout
    target: Target

    @cached_property
    def rows(self) -> list[KnownRow]:
        """One row of the sample for each product that the store has. Ids count only in a file without other codes."""
        codes = self.layout.filled_columns_of("sku", "barcode", "supplier_sku") or self.layout.filled_columns_of("id")
        by_sku = {row.product.sku: row for row in self._look_up(codes, self.layout.header.sample)}
        return list(by_sku.values())

    def count_in(self, column: int) -> int:
        """Return how many products of the store a column of the sample names."""
        return len({row.product.sku for row in self._look_up([column], self.layout.header.sample)})

    def are_all_new(self) -> bool:
        """Tell whether the store knows no SKU or barcode of the first `MAX_LOOKED_UP` rows. Raises Fault."""
        rows = list(self.layout.header.read_rows(MAX_LOOKED_UP))
        return not any(self._look_up(self.layout.filled_columns_of("sku", "barcode"), rows))

    def are_any_renamed(self) -> bool:
        """Tell whether the file would give a known product another name."""
        return any(map(self._is_renamed, self.rows))

    def are_most_renamed(self) -> bool:
        """Tell whether the file would give more than half of the known products another name."""
        return guesses.are_most([self._is_renamed(row) for row in self.rows])

    def are_most_prices_cut(self, price_column: int) -> bool:
        """Tell whether a column would cut the price of more than two thirds of the known products, as costs would."""
        priced = [row for row in self.rows if price_column < len(row.cells)]
        cut = [row for row in priced if self._is_cut(row, price_column)]
        return len(priced) >= MIN_COMPARED and 3 * len(cut) > 2 * len(priced)

    def _is_cut(self, row: KnownRow, price_column: int) -> bool:
        """Tell whether a row takes a quarter or more off the price, and is near the cost or has a new name.

        For a product that sells at 10.00 and costs 5.00, 5.50 is a cut. 7.50 is one only with a new name.
        """
        amount = guesses.estimate_amount(row.cells[price_column])
        is_near_cost = self.target.shows_costs and amount <= (row.product.cost or 0) * _NEAR_COST
        is_far_lower = 0 < amount <= row.product.price * _DEEP_CUT
        return is_far_lower and (is_near_cost or self._is_renamed(row))

    def _is_renamed(self, row: KnownRow) -> bool:
        """Tell whether a row has another name than its product. A file without names gives its description."""
        columns = self.layout.columns_of("name") or self.layout.columns_of("description")
        if not columns or columns[0] >= len(row.cells):
            return False
        name = row.cells[columns[0]]
        return not is_empty(name) and normalize_code(str(name)) != normalize_code(row.product.name)

    def _look_up(self, columns: list[int], rows: list[list[Cell]]) -> Iterator[KnownRow]:
        """Yield the rows whose code the store knows, column by column. A code is a SKU, unless it is a barcode."""
        for column in columns:
            key = "barcode" if column in self.layout.columns_of("barcode") else "sku"
            filled = [cells for cells in rows if column < len(cells) and not is_empty(cells[column])]
            products = self.target.find_products([{key: guesses.estimate_code(cells[column])} for cells in filled])
            yield from (KnownRow(cells, product) for cells, product in zip(filled, products, strict=True) if product)
