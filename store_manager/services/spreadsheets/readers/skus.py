"""Gives each row a SKU. If the file has none that will do, one is made, and it is the same at each import."""

import hashlib
from typing import TYPE_CHECKING

from store_manager.models.exposure import exposure_of
from store_manager.models.products import Product
from store_manager.services.spreadsheets.faults import Fault
from store_manager.services.spreadsheets.formats.name_folding import fold_name
from store_manager.services.text import normalization

if TYPE_CHECKING:
    from store_manager.services.spreadsheets.layout.columns import Layout
    from store_manager.services.spreadsheets.readers.rows import Row

NO_OPTION = frozenset({"default title", "default"})
"""What programs call the only variant of a product."""

MAX_SKU = exposure_of(Product.column("sku")).limits["maxLength"]
MAX_SKU_STEM = 24


class _Clashes:
    """Finds the keys for which rows give different values. `rows` has two such rows of each key."""

    def __init__(self) -> None:
        self.rows: dict[str, tuple[int, int]] = {}
        self._firsts: dict[str, tuple[int, str]] = {}

    def note(self, row: Row, key: str, value: str) -> None:
        first_row, first_value = self._firsts.setdefault(key, (row.number, value))
        if value != first_value:
            self.rows.setdefault(key, (first_row, row.number))


class Skus:
    """The SKUs of one file."""

    def __init__(self, layout: Layout) -> None:
        self._layout, self._shared_skus, self._shared_names = layout, _Clashes(), _Clashes()

    def survey(self, row: Row) -> None:
        """Note the names that products without a code share across categories, and the SKUs that variants share."""
        if row.filled.keys().isdisjoint(("sku", "id", "handle", "barcode")):
            self._shared_names.note(row, product_key_of(row), normalization.normalize_code(row.raw("category")))
        if (sku := row.raw("sku")) and (variant := "\n".join([row.raw("handle"), *options_in(row)])):
            self._shared_skus.note(row, sku, variant)

    def read(self, row: Row, *, handle: str = "", name: str = "") -> str | None:
        """Return the row's own SKU, or make one if that is shared, too long or missing. None if neither works."""
        field = "sku" if "sku" in self._layout.fields else "id"
        sharing_rows = self._shared_skus.rows.get(row.raw("sku"), ())
        is_long = len(row.raw(field)) > MAX_SKU and bool(self._layout.program.name)
        if field in row.filled and not (sharing_rows or is_long):
            sku: str | None = row.get(field)
            return sku
        options = options_in(row)
        row.line.depends_on += sharing_rows
        if sharing_rows:
            reason, parts = "sku_shared", [row.get("sku") or "", *options, row.raw("handle")]
        elif is_long:
            reason, parts = "sku_long", [row.raw(field)]
        elif parts := self._identify(row, handle or row.raw("handle"), name, options):
            reason = "sku_made"
        else:
            return None
        row.notes.append(Fault(reason))
        return make_sku(parts)

    def _identify(self, row: Row, handle: str, name: str, options: list[str]) -> list[str]:
        """Return what is least likely to change of a product: its id, or else its handle, its barcode or its name."""
        if "id" in row.filled:
            return [row.get("id") or ""]
        if not (handle or name):
            return []
        if not handle and (barcode := row.get("barcode")):
            return [normalization.normalize_barcode(barcode).lstrip("0")]
        parts = [handle or name, *options]
        if self._shared_names.rows and (namesakes := self._shared_names.rows.get(product_key_of(row))):
            parts.append(row.raw("category"))
            row.line.depends_on += namesakes
            row.notes.append(Fault("name_shared"))
        return parts


def make_sku(parts: list[str]) -> str:
    """Return a readable SKU that only these texts give."""
    digest = hashlib.sha256("\n".join(map(normalization.normalize_code, parts)).encode()).hexdigest()[:8]
    return "-".join([*fold_name(" ".join(parts))[:MAX_SKU_STEM].split(), digest]).upper()


def options_in(row: Row) -> list[str]:
    """Return the values that tell a variant from the others."""
    return [one for one in row.get_all("option") if one and fold_name(one) not in NO_OPTION]


def product_key_of(row: Row) -> str:
    """Return a text that is the same in all rows about one product."""
    code = next(filter(None, map(row.raw, ("sku", "id", "handle", "barcode", "name"))), "")
    return normalization.normalize_code(" ".join([code, row.raw("handle"), *options_in(row)]))
