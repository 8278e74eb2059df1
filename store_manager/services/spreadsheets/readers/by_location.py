"""Reads what a catalogue says of a product at each location: its prices, and when to reorder it."""

from __future__ import annotations

import re
from decimal import Decimal
from typing import TYPE_CHECKING, Any

from store_manager.models.locations import MAIN
from store_manager.models.products import BY_LOCATION
from store_manager.services.spreadsheets.faults import Fault

if TYPE_CHECKING:
    from store_manager.models.products import Product
    from store_manager.services.spreadsheets.layout.columns import Layout
    from store_manager.services.spreadsheets.options import Target
    from store_manager.services.spreadsheets.readers.locations import FileLocations
    from store_manager.services.spreadsheets.readers.rows import Row

Columns = dict[str, dict[str, int]]
"""By field and location: the column that has the value."""

_ENTRY = re.compile(r" *([\w-]+) *: *(\d{1,15}(?:\.\d{1,4})?) *")
"""The store exports values by location as `north: 31.99; south: 30.00`."""


class ValuesByLocation:
    """Gives the line of a product its `prices` and reorder levels. What the file does not name stays as it is."""

    def __init__(self, locations: FileLocations, layout: Layout, target: Target) -> None:
        self._locations, self._layout, self._target = locations, layout, target

    def set_aside(self, row: Row) -> Columns:
        """Return the columns of the locations, and leave a row only the price and the minimum of the whole chain."""
        located: Columns = {}
        for field in ("price", "low_stock_at"):
            columns = self._layout.fields.get(field, ())
            if field not in row.filled or not any(map(self._locations.is_named, columns)):
                continue
            general = [one for one in row.filled[field] if not self._locations.is_named(one)]
            own = located[field] = {}
            for column in filter(self._locations.is_named, columns):
                source = column if column in row.filled[field] else next(iter(general), None)
                if source is not None and (location := self._locations.locate(row, column)):
                    own[location] = source
            row.filled[field] = [own.get(MAIN, (general or row.filled[field])[0])]
            if general:
                own.setdefault(MAIN, general[0])
        return located

    def read(self, row: Row, located: Columns, scale: int) -> None:
        """Read the values of these columns, and those that the store has exported."""
        for field in row.filled.keys() & BY_LOCATION:
            self._read_exported(row, field)
        if any(located.values()) and "sku" in row.values:
            known = self._target.find_product(row.values["sku"])
            if located.get("price") and "price" in row.values and not row.values.get("open_price"):
                self._read_prices(row, located["price"], known)
            if located.get("low_stock_at"):
                self._read_levels(row, located["low_stock_at"], known, scale)

    def _read_exported(self, row: Row, field: str) -> None:
        entries = [_ENTRY.fullmatch(part) for part in (row.get(field) or "").split(";")]
        values = {one[1]: one[2] if field == "prices" else Decimal(one[2]) for one in entries if one}
        try:
            if None in entries or any(isinstance(one, Decimal) and one % 1 for one in values.values()):
                raise Fault("not_by_location", text=row.raw(field))  # noqa: TRY301 - reported as an unknown location is
            for name in (MAIN, *values):
                self._locations.note(name)
            found = {self._locations.find(name, allows_closed=True): one for name, one in values.items()}
            row.put(field, {code: int(one) if isinstance(one, Decimal) else one for code, one in found.items()})
        except Fault as fault:
            row.report(field, fault)

    def _read_prices(self, row: Row, columns: dict[str, int], known: Product | None) -> None:
        if known and MAIN not in columns:
            row.values["price"] = f"{known.price:f}"
        prices = {location: f"{price:f}" for location, price in ((known and known.prices) or {}).items()}
        for location, column in columns.items():
            aside = row.copy_aside()
            price = aside.get("price", column)
            row.line.wrong += aside.line.wrong  # the product can be sold without it
            if price is not None and location != MAIN and Decimal(price) != Decimal(row.values["price"]):
                prices[location] = price
            elif price is not None:
                prices.pop(location, None)
        if prices or (known and known.prices):
            row.values["prices"] = prices

    def _read_levels(self, row: Row, columns: dict[str, int], known: Product | None, scale: int) -> None:
        points: dict[str, Any] = dict((known and known.reorder_points) or {})
        targets: dict[str, Any] = dict((known and known.reorder_targets) or {})
        for location, column in columns.items():
            if (level := row.get("low_stock_at", column)) is not None:
                if level * scale % 1:
                    row.report("low_stock_at", Fault("not_whole", text=f"{level:f}"), column)
                    continue
                points[location] = int(level * scale)
                targets[location] = max(targets.get(location, 0), points[location])
        if points:
            row.values |= {"reorder_points": points, "reorder_targets": targets}
            row.notes.append(Fault("levels"))
