"""Numbers as people write them: `1 234,50 €`, `$1,234.50`, `1'234.50`."""

from __future__ import annotations

import re
import unicodedata
from dataclasses import dataclass
from decimal import Decimal
from functools import lru_cache

from store_manager.money import CURRENCIES
from store_manager.services.spreadsheets.faults import Fault

DECIMAL_SIGNS = (".", ",")

_SPACES = re.compile("[ \u00a0\u2009\u202f'\u2019]")
"""What some countries write between thousands; never a decimal sign."""

_FORM = re.compile(
    r"(?P<before>[^\d.,+-]*)(?P<sign>[+-]?)(?P<between>[^\d.,+-]*)(?P<digits>[\d., ]*\d[., ]*)(?P<after>\D*)", re.ASCII
)
_EXPONENT = re.compile(r"-?\d(?:([.,])\d+)?[eE][+-]?0?\d")
"""Programs write small numbers so. Spreadsheets write those with more than eleven digits so, and lose some."""

_PLAIN = re.compile(r"-?\d{1,15}(?:([.,])\d\d?)?", re.ASCII)
"""How nearly all numbers are written."""

MAX_LENGTH = 60
"""Longer text is no number."""

_GROUPED = re.compile(r"\d{1,3}( \d{3})+|\d+")
_ABBREVIATED = re.compile(r"^(R[sp]|S/|kr)\.", re.IGNORECASE)
"""The point of `Rs. 120` is no decimal sign."""

_NEGATIVE = re.compile(r"^\(([^()+-]+)\)$|^([^()+-]*\d) ?-$")
"""Accountants write `(1)` or `1-`. The dash of `12.-` stands for no cents."""

_MINUS = str.maketrans("\u2212\u2013", "--")

_DOLLARS = frozenset(
    (
        "ARS",
        "AUD",
        "BBD",
        "BSD",
        "BZD",
        "CAD",
        "CLP",
        "COP",
        "FJD",
        "HKD",
        "JMD",
        "MXN",
        "NZD",
        "SGD",
        "TTD",
        "TWD",
        "USD",
        "XCD",
    )
)
_CURRENCIES: dict[str, frozenset[str]] = {
    "$": _DOLLARS,
    "$CA": frozenset({"CAD"}),
    "CA$": frozenset({"CAD"}),
    "C$": frozenset({"CAD"}),
    "$US": frozenset({"USD"}),
    "US$": frozenset({"USD"}),
    "\u20ac": frozenset({"EUR"}),
    "EURO": frozenset({"EUR"}),
    "EUROS": frozenset({"EUR"}),
    "\u00a3": frozenset({"GBP"}),
    "\u20b9": frozenset({"INR"}),
    "\u00a5": frozenset({"JPY", "CNY"}),
    "R$": frozenset({"BRL"}),
    "RP": frozenset({"IDR"}),
    "RM": frozenset({"MYR"}),
    "RS": frozenset({"INR", "PKR", "LKR", "NPR", "MUR"}),
    "S/": frozenset({"PEN"}),
    "KR": frozenset({"SEK", "NOK", "DKK", "ISK"}),
    "ZŁ": frozenset({"PLN"}),
    "TL": frozenset({"TRY"}),
    "₺": frozenset({"TRY"}),
    "₱": frozenset({"PHP"}),
    "฿": frozenset({"THB"}),
    "₦": frozenset({"NGN"}),
    "₫": frozenset({"VND"}),
    "₩": frozenset({"KRW"}),
    "KČ": frozenset({"CZK"}),
    "FT": frozenset({"HUF"}),
    "LEI": frozenset({"RON", "MDL"}),
    "\u0420\u0423\u0411": frozenset({"RUB", "BYN"}),
    "ГРН": frozenset({"UAH"}),
    "円": frozenset({"JPY"}),
    "元": frozenset({"CNY", "TWD"}),
}
"""What a sign beside an amount can mean. Other currencies are written by their code."""

_PER_SOMETHING = re.compile(r"\b(per|for|par|pour|sq)\b\W*\w+", re.IGNORECASE)
_PART_OF_NAME = re.compile(r"\b[A-Z]{1,2}\$|\bS/|[^\W\d_]+|\S")


@dataclass(frozen=True)
class Number:
    """A number. `sign` is the decimal sign that its writing proves, None if it would be the same with the other one."""

    value: Decimal
    sign: str | None = None


@dataclass(frozen=True)
class UnclearNumber:
    """`1,234`: a thousand or one, according to what the decimal sign is."""

    text: str
    sign: str

    def resolve(self, decimal_sign: str | None) -> Decimal:
        """Return the number in a file with this decimal sign; raises Fault if that is not known."""
        thousands, decimal = self.text.replace(self.sign, ""), self.text.replace(self.sign, ".")
        if decimal_sign is None:
            raise Fault("unclear_number", text=self.text, thousands=thousands, decimal=f"{decimal}0")
        return Decimal(decimal if decimal_sign == self.sign else thousands)


def parse(text: str, currency: str | None = None) -> Number | UnclearNumber:
    """Return the number that a text means; with `currency`, also without the sign of that currency.

    Raises Fault for what is no number, or an amount in another currency.
    """
    if (usual := _PLAIN.fullmatch(text) or _EXPONENT.fullmatch(text)) is not None:
        return Number(Decimal(text.replace(",", ".")), usual[1])
    plain = _ABBREVIATED.sub(r"\1 ", _SPACES.sub(" ", text).translate(_MINUS).strip())
    found = _FORM.fullmatch(_NEGATIVE.sub(r"-\1\2", plain)) if len(plain) <= MAX_LENGTH else None
    if found is None:
        raise Fault("not_a_number", text=text)
    for unit in (found["before"], found["between"], found["after"]):
        check_unit(unit.strip(), text, currency)
    minus, digits = found["sign"].replace("+", ""), found["digits"].strip()
    signs = [c for c in digits if c in DECIMAL_SIGNS]
    if not signs:
        return Number(_join(minus, digits, "", text))
    last = signs[-1]
    whole, _, fraction = digits.rpartition(last)
    if len(set(signs)) == len(signs):  # 1,234.50 or 12.50: the last sign is the decimal one
        if len(signs) == 1 and len(fraction) == 3 and re.fullmatch(r"[1-9]\d{0,2}", whole):  # noqa: PLR2004 - thousands
            return UnclearNumber(minus + digits, last)
        return Number(_join(minus, re.sub("[.,]", " ", whole), fraction, text), last)
    if len(set(signs)) == 1:  # 1,234,567
        other = DECIMAL_SIGNS[last == DECIMAL_SIGNS[0]]
        return Number(_join(minus, digits.replace(last, " "), "", text), other)
    if signs.count(last) > 1:
        raise Fault("not_a_number", text=text)
    return Number(_join(minus, re.sub("[.,]", " ", whole), fraction, text), last)  # 1,234,567.50


def check_unit(unit: str, text: str, currency: str | None) -> None:
    """Raise Fault if what stands beside a number is not the store's currency."""
    if not unit:
        return
    meant = _CURRENCIES.get(unit.upper())
    if meant is None and re.fullmatch("[A-Z]{3}", unit):
        meant = frozenset({unit})
    if meant is None or currency is None:
        raise Fault("not_a_number", text=text)
    if currency not in meant:
        raise Fault("other_currency", text=text, currency=currency)


@lru_cache(maxsize=256)
def find_other_currency(header: str, currency: str) -> str | None:
    """Return the sign or code in the name of a column that stands for another currency than this one."""
    parts: list[str] = _PART_OF_NAME.findall(_PER_SOMETHING.sub(" ", header))
    for part in parts:
        if meant := _CURRENCIES.get(part.upper()) or CURRENCIES & {part.upper()}:
            if currency not in meant:
                return part
        elif unicodedata.category(part[-1]) == "Sc" and not (part[:-1] and currency.startswith(part[:-1])):
            return part
    return None


def _join(minus: str, whole: str, fraction: str, text: str) -> Decimal:
    if (whole and not _GROUPED.fullmatch(whole)) or not re.fullmatch(r"\d*", fraction):
        raise Fault("not_a_number", text=text)
    return Decimal(f"{minus}{whole.replace(' ', '') or '0'}{'.' if fraction else ''}{fraction}")
