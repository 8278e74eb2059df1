"""The sales of a journal by Xero's tax rates, from which Xero fills the tax return.

Xero adds the tax of each line itself. So the journal's own line for a tax keeps only the difference to what was
collected. For example, 10.02 were sold at 20% with a tax of 2.01, and 3.00 without tax:

    account   journal   file     rate
    sales     -13.02    -10.02   20% (VAT on Income), to which Xero adds -2.00
                         -3.00   Zero Rated Income
    tax:VAT    -2.01     -0.01   No VAT
"""

from __future__ import annotations

from collections import defaultdict
from decimal import Decimal
from itertools import groupby
from operator import attrgetter
from typing import TYPE_CHECKING, NamedTuple

from store_manager.errors import FieldError, RequestInvalid
from store_manager.money import ZERO, round_amount

if TYPE_CHECKING:
    from collections.abc import Sequence

    from store_manager.services.reports.accounting import JournalLine
    from store_manager.services.shop.values import Shop


class _Edition(NamedTuple):
    """What Xero calls its rates in one country."""

    without_tax: str
    zero_rated: str
    taxed: str
    unnamed_percent: int | None = None
    """The percent that the name of its rate leaves out."""

    def name_rate(self, percent: Decimal) -> str:
        return self.taxed if percent == self.unnamed_percent else f"{percent.normalize():f}% {self.taxed}"


_EDITIONS = {
    "AUD": _Edition("BAS Excluded", "GST Free Income", "GST on Income", unnamed_percent=10),
    "GBP": _Edition("No VAT", "Zero Rated Income", "(VAT on Income)"),
    "NZD": _Edition("No GST", "Zero Rated", "GST on Income"),
}
"""Elsewhere, each business names its own rates."""


def name_rate_without_tax(currency: str) -> str:
    """Return the rate of the lines that belong in no tax return."""
    return _EDITIONS[currency].without_tax if currency in _EDITIONS else "Tax Exempt"


def split_sales(lines: Sequence[JournalLine], settings: Shop, currency: str) -> Sequence[JournalLine]:
    """Return the lines with each document's sales by rate, if the shop has taxes and Xero has names for them.

    Raises `RequestInvalid` if two taxes apply to the same goods.
    """
    if currency not in _EDITIONS or not settings.taxes:
        return lines
    if doubled := [one.name for one in settings.tax_classes if len(one.taxes) > 1]:
        message = f"takes one tax for a sale, but these tax classes have more: {', '.join(doubled)}"
        raise RequestInvalid(f"`layout` {message}.", [FieldError("layout", message)])
    documents = groupby(lines, attrgetter("day", "document"))
    return [line for _, some in documents for line in _split_document(list(some), currency)]


def _split_document(lines: list[JournalLine], currency: str) -> list[JournalLine]:
    """Give the rates the sales less the returns. So `sales` keeps as much without a rate as `returns` has."""
    edition = _EDITIONS[currency]
    debits = defaultdict[tuple[str, str | None], Decimal](Decimal)
    for line in lines:
        debits[line.account, None] += line.debit - line.credit
    revenue = -debits["sales", None] - debits["returns", None]
    debits["sales", None] += revenue
    debits["sales", edition.zero_rated] -= revenue
    taxed = []
    for tax in filter(attrgetter("percent"), lines[0].taxes):
        taxed.append(("sales", edition.name_rate(tax.percent), -tax.taxable))
        debits["sales", edition.zero_rated] += tax.taxable
        debits[f"tax:{tax.code}", None] += round_amount(tax.taxable * tax.percent / 100, currency)
    others = [(account, rate, debit) for (account, rate), debit in debits.items()]
    return [
        lines[0]._replace(account=account, tax_rate=rate, debit=max(debit, ZERO), credit=max(-debit, ZERO))
        for account, rate, debit in (*others, *taxed)
        if debit
    ]
