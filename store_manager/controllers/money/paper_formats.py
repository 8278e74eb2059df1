"""How the papers write days, addresses, amounts and quantities.

Issued invoices of edition 3 depend on every result. So the names and signs stand here, and come from no library,
whose data change with its releases.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import date
from typing import TYPE_CHECKING

from store_manager import money
from store_manager.controllers.money.paper_countries import translate_address
from store_manager.controllers.money.receipts import FRENCH_NUMBERS, LARGE_UNITS, write_quantity
from store_manager.http.shared_fields import write_rate

if TYPE_CHECKING:
    from decimal import Decimal

_SPACE = "\N{NO-BREAK SPACE}"
_MONTHS = {
    "en": "January February March April May June July August September October November December",
    "fr": "janvier février mars avril mai juin juillet août septembre octobre novembre décembre",
}
_MONTH_FIRST_COUNTRIES = frozenset({"CA", "PH", "PR", "US", None})
"""Where English puts the month before the day. None is a shop that has not named its country."""

_CURRENCIES_BY_SIGN = {
    "$": "ARS AUD BBD BMD BND BSD BZD CAD CLP COP CUP DOP FJD GYD HKD JMD KYD LRD MXN NAD NZD SBD SGD SRD TTD TWD USD "
    "UYU XCD",
    "€": "EUR",
    "£": "FKP GBP GIP SHP",
    "¥": "CNY JPY",
    "₹": "INR",
    "₩": "KRW",
    "₪": "ILS",
    "₫": "VND",
    "₱": "PHP",
    "₦": "NGN",
    "₺": "TRY",
    "₴": "UAH",
    "₽": "RUB",
    "฿": "THB",
    "R$": "BRL",
    "R": "ZAR",
    "RM": "MYR",
    "Rp": "IDR",
    "kr": "DKK ISK NOK SEK",
    "zł": "PLN",
    "Kč": "CZK",
    "Ft": "HUF",
    "FCFA": "XAF XOF",
}
_SIGNS = {code: sign for sign, codes in _CURRENCIES_BY_SIGN.items() for code in codes.split()}


@dataclass(frozen=True)
class Formats:
    """The forms of one paper. `country` is that of the shop."""

    language: str
    currency: str
    country: str | None

    def day(self, value: date) -> str:
        """Return a day as in "May 1, 2026", "1 May 2026" or "1er mai 2026"."""
        day = date.fromisoformat(str(value))  # the driver has a class of its own for days
        month = _MONTHS[self.language].split()[day.month - 1]
        if self.language == "fr":
            return f"{'1er' if day.day == 1 else day.day} {month} {day.year}"
        if self.country in _MONTH_FIRST_COUNTRIES:
            return f"{month} {day.day}, {day.year}"
        return f"{day.day} {month} {day.year}"

    def address(self, lines: str, country: str | None, home: str | None) -> str:
        """Return what `addresses.write` gave for a `country` and a `home`, with the country in the paper's language."""
        return translate_address(lines, country, home) if self.language == "fr" else lines

    def money(self, amount: Decimal) -> str:
        """Return an amount as in "$1,234.50" or "1 234,50 $". A currency without a sign has its code.

        Nothing is rounded: a unit price may have more decimal places than its currency.
        """
        places = max(money.decimal_places(self.currency), -int(amount.normalize().as_tuple().exponent))
        minus = "\N{MINUS SIGN}" if amount < 0 else ""
        digits = f"{abs(amount):,.{places}f}"
        sign = _SIGNS.get(self.currency, self.currency)
        if self.language == "fr":
            return f"{minus}{digits.translate(FRENCH_NUMBERS)}{_SPACE}{sign}"
        gap = _SPACE if sign[-1].isalpha() else ""
        return f"{minus}{sign}{gap}{digits}"

    def price(self, amount: Decimal, price_per: int, unit: str | None) -> str:
        """Return the price of `price_per` units, as in "$8.00", "$20.00 / kg" or "$2.00 / 100 g"."""
        price = self.money(amount)
        if unit and price_per == 1000:  # noqa: PLR2004 - as `LARGE_UNITS` says
            return f"{price} / {LARGE_UNITS[unit]}"
        if unit or price_per > 1:
            return f"{price} / {self.quantity(price_per, unit)}"
        return price

    def quantity(self, units: int, unit: str | None) -> str:
        """Return a quantity as in "3", "350 g" or "1.5 m"."""
        return write_quantity(units, unit, self.language)

    def percent(self, rate: Decimal) -> str:
        """Return a rate as in "9.975%" or "9,975 %"."""
        if self.language == "fr":
            return f"{write_rate(rate).translate(FRENCH_NUMBERS)}{_SPACE}%"
        return f"{write_rate(rate)}%"
