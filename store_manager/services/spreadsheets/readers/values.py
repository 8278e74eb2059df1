"""Reads a cell as the value of its field. The whole file tells what `1,234` and `01/02/2026` mean."""

from __future__ import annotations

import re
from contextlib import suppress
from datetime import UTC, date, datetime, time, timedelta
from decimal import Decimal
from typing import TYPE_CHECKING, Any

from store_manager.money import decimal_places, minor_unit, round_to_step
from store_manager.services.batches.purchase_lines import COST_STEP
from store_manager.services.spreadsheets import numbers
from store_manager.services.spreadsheets.faults import Fault
from store_manager.services.spreadsheets.formats import cells
from store_manager.services.spreadsheets.layout import kinds
from store_manager.services.spreadsheets.layout.fields import AMOUNT, CODE, COUNT, FIELDS, FLAG, TIME, list_fields
from store_manager.services.spreadsheets.layout.names import read_header
from store_manager.services.spreadsheets.measures import split_amount
from store_manager.services.spreadsheets.options import DAY_FIRST
from store_manager.services.spreadsheets.readers import months

if TYPE_CHECKING:
    from store_manager.services.spreadsheets.formats.cells import Cell
    from store_manager.services.spreadsheets.layout.columns import Layout
    from store_manager.services.spreadsheets.options import Hints, Target

_TAKEN_DAMAGED = ("name", "description", "category", "supplier", "option", "option_name")
"""The texts of a product that are better taken with a damaged letter than lost."""

MAX_NUMBER = 10**15
MAX_KNOWN_VALUES = 10_000
MONTHS = 12
DIGITS_OF_A_GROUP = 3
"""In a currency with as many decimal places, `8.250` is an ordinary price."""

_CONTROLS = re.compile("[\x80-\x9f]")
"""What is left of some letters when a program reads UTF-8 in any older encoding."""

_TAX_REMARK = re.compile(r"(.{1,30}?) +(HT|TTC|[A-Za-z]{2,9}\.? [A-Za-z]{3,8}\.?) *")
_LOCAL_TIME = re.compile(r"(\d\d?)[./-](\d\d?)[./-](\d{4}|\d\d)(?:,? +(.+))?")
_YEAR_FIRST = re.compile(r"(\d{4})[./-](\d\d?)[./-](\d\d?)(?:[ T]+(.+))?")
_BY_LOCATION = re.compile(r"[\w -]+=(-?\d{1,9})(?:,|$)")
"""Counts as `front=2,back=30`."""


class ValueReader:
    """Reads the cells of one file, once it has observed all its rows."""

    def __init__(self, layout: Layout, target: Target, hints: Hints) -> None:
        self._layout, self._target, self._given_sign = layout, target, hints.decimal_sign
        self._numbers = [column for field in list_fields(AMOUNT, COUNT) for column in layout.fields.get(field, ())]
        self._times = [column for field in list_fields(TIME) for column in layout.fields.get(field, ())]
        self._is_lenient = layout.kind.name == kinds.PRODUCTS and not layout.has_own_columns
        """A catalogue of another program may have damaged texts, and remarks on tax beside its prices."""
        self._has_unit_costs = layout.kind.name in (kinds.DELIVERY, kinds.SUPPLIERS, kinds.PURCHASES)
        self._has_prices = layout.kind.name in (kinds.PRODUCTS, kinds.PRICES)
        self._signs: set[str] = set()
        self._day_first: set[bool] = set()
        self._given_day_first = {hints.dates == DAY_FIRST} if hints.dates else None
        self._known_values: dict[tuple[str, int, str], Any] = {}
        """The values of recent short texts that needed no note. Prices, categories and flags repeat in many rows."""

    def observe(self, row: list[Cell]) -> None:
        """Note which decimal sign, and which order of day and month, a row proves."""
        for column in self._numbers:
            if column < len(row) and row[column]:
                with suppress(Fault):
                    number = cells.read_number(split_amount(row[column])[0], self._target.currency)
                    if isinstance(number, numbers.Number) and number.sign:
                        self._signs.add(number.sign)
        for column in self._times:
            found = _LOCAL_TIME.fullmatch(str(row[column]).strip()) if column < len(row) else None
            if found and max(int(found[1]), int(found[2])) > MONTHS:
                self._day_first.add(int(found[1]) > MONTHS)

    def read(self, field: str, column: int, cell: Cell, notes: list[Fault]) -> Any:
        """Return the value of a filled cell, and add to `notes` how it was converted. Raises Fault."""
        if not isinstance(cell, str):  # equal numbers may differ in their decimal places
            return self._convert(field, column, cell, notes)
        key = (field, column, cell)
        if key in self._known_values:
            return self._known_values[key]
        note_count = len(notes)
        value = self._convert(field, column, cell, notes)
        if len(notes) == note_count and len(cell) <= cells.MAX_WORD:
            if len(self._known_values) == MAX_KNOWN_VALUES:
                self._known_values.clear()
            self._known_values[key] = value
        return value

    def _convert(self, field: str, column: int, cell: Cell, notes: list[Fault]) -> Any:
        value_type = FIELDS[field].type
        if value_type == AMOUNT:
            return self._read_amount(field, column, cell, notes)
        if field == "discount_rate" and isinstance(cell, str):
            cell = cell.strip().removesuffix("%")
        if value_type == COUNT:
            return self._read_count(cell)
        if value_type == TIME:
            return self._read_time(field, cell)
        if value_type == FLAG:
            return cells.read_flag(cell)
        return cells.read_code(cell) if value_type == CODE else self._read_text(field, cell, notes)

    def _read_text(self, field: str, cell: Cell, notes: list[Fault]) -> str:
        if self._is_lenient and field in _TAKEN_DAMAGED and isinstance(cell, str) and cells.is_damaged(cell):
            notes.append(Fault("still_garbled"))
            return cells.trim(cell.replace("\x00", ""))
        if self._is_lenient and isinstance(cell, str) and not cell.isascii() and _CONTROLS.search(cell):
            notes.append(Fault("still_garbled"))
        return cells.read_text(cell)

    def _resolve(self, number: numbers.Number | numbers.UnclearNumber, places: int | None = None) -> Decimal:
        """Return a number. `places` are the decimal places of the currency, if it is an amount."""
        if isinstance(number, numbers.UnclearNumber):
            if places == 0 and not (self._given_sign or self._signs or self._layout.program.name):
                return number.resolve("," if number.sign == "." else ".")  # such a currency has no fractions
            expects_point = bool(self._layout.program.name) or (places or 0) >= DIGITS_OF_A_GROUP
            signs = self._signs or ({"."} if expects_point and number.sign == "." else set())
            return number.resolve(self._given_sign or (next(iter(signs)) if len(signs) == 1 else None))
        if not number.value.is_finite() or abs(number.value) > MAX_NUMBER:
            raise Fault("not_a_number", text=number.value)
        return number.value

    def _read_count(self, cell: Cell) -> Decimal:
        if isinstance(cell, str) and "=" in cell and len(cell) < cells.MAX_WORD and not _BY_LOCATION.sub("", cell):
            return Decimal(sum(map(int, _BY_LOCATION.findall(cell))))
        return self._resolve(cells.read_number(cell))

    def _read_amount(self, field: str, column: int, cell: Cell, notes: list[Fault]) -> str:
        currency, header = self._target.currency, read_header(self._layout.header.names[column])
        number = cells.read_number(self._without_tax_remark(column, split_amount(cell)[0], notes), currency)
        is_unclear = isinstance(number, numbers.UnclearNumber)
        amount = self._resolve(number, decimal_places(currency))
        if header.currency:
            numbers.check_unit(header.currency, f"{amount:f} {header.currency}", currency)
        if sign := numbers.find_other_currency(self._layout.header.names[column], currency):
            columns = self._layout.header.describe(column)
            notes.append(Fault("not_converted", columns=columns, sign=sign, currency=currency))
        if header.is_cents:
            amount = amount.scaleb(-decimal_places(currency))
        is_unit_cost = field == "purchase_cost" or (field in ("cost", "case_cost") and self._has_unit_costs)
        rounded = round_to_step(amount, COST_STEP if is_unit_cost else minor_unit(currency))
        # `1.299` may be a mistyped thousand and 0.001 is not free, so neither is rounded.
        # `19.995` is rounded if the user names the decimal sign, or a program's file shows it.
        is_sign_known = self._given_sign or ((self._layout.program.name or field == "freight") and self._signs)
        if rounded and rounded != amount and (not is_unclear or is_sign_known):
            notes.append(
                Fault(
                    "rounded",
                    sentence="cost_rounded" if is_unit_cost else "",
                    columns=self._layout.header.describe(column),
                )
            )
            amount = rounded
        elif rounded != amount and isinstance(number, numbers.UnclearNumber) and self._has_prices:
            number.resolve(None)  # raises the Fault that asks for the decimal sign
        return f"{amount:f}"

    def _without_tax_remark(self, column: int, cell: Cell, notes: list[Fault]) -> Cell:
        """Return the amount of `9,99 incl. VAT`, if the shop's prices treat tax in the same way."""
        found = _TAX_REMARK.fullmatch(cell) if self._is_lenient and isinstance(cell, str) else None
        includes_tax = read_header(found[2]).includes_tax if found else None
        if found is None or includes_tax is None or self._target.prices_include_tax not in (None, includes_tax):
            return cell
        notes.append(Fault("with_tax" if includes_tax else "without_tax", columns=self._layout.header.describe(column)))
        return found[1]

    def _read_time(self, field: str, cell: Cell) -> str:
        """Return a moment in UTC, or the day of an expiry.

        A time without an offset is the store's, and a sale lasts through its last day.
        """
        try:
            moment = datetime.fromisoformat(cell.isoformat()) if isinstance(cell, date) else self._parse_time(cell)
            if field == "expires_on":  # a day on a package is the same in every time zone
                return moment.date().isoformat()
            if moment.tzinfo is None:
                if moment.time() == time() and field == "counted_at":
                    raise Fault("no_hour", text=moment.date())
                is_last_day = field in ("sale_until", "expires_at") and moment.time() == time()
                moment = moment.replace(tzinfo=self._target.timezone) + timedelta(days=is_last_day)
            return moment.astimezone(UTC).isoformat()
        except (ValueError, OverflowError) as error:
            raise Fault("not_a_time", text=cell) from error

    def _parse_time(self, cell: Cell) -> datetime:
        text = months.with_numbers(cells.read_text(cell))
        if found := _YEAR_FIRST.fullmatch(text):
            year, month, day = map(int, found.groups()[:3])
        elif found := _LOCAL_TIME.fullmatch(text):
            month, day, year = map(int, found.groups()[:3])
            day_first = self._given_day_first or self._day_first
            if month != day and len(day_first) != 1:
                raise Fault("unclear_day", text=text)
            if day_first == {True}:
                month, day = day, month
            year += 0 if found[3][2:] else 2000
        else:
            raise Fault("not_a_time", text=text)
        clock = re.sub(r"^(?=\d:)", "0", (found[4] or "00:00").upper().replace(" ", "").replace("UTC", "Z"))
        if clock.startswith("24"):  # Python 3.14 would read it as the start of the same day
            raise ValueError(clock)
        hour = time.fromisoformat(re.sub("[AP]M$", "", clock))
        if clock.endswith("M"):
            hour = hour.replace(hour=hour.hour % 12 + 12 * clock.endswith("PM"))
        return datetime.combine(date(year, month, day), hour)
