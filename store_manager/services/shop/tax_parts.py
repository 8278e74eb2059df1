"""A part of a tax, from which a customer can be exempt. Its code, such as `HST:8`, names percentage points of that tax.

The orders of such a customer have two taxes in place of the one: the rest under its own code, and the exempt part.
So prices, receipts, invoices and reports need no rule of their own. With 13% of HST, and an exemption from `HST:8`:

    tax    percent  on 100.00
    HST          5       5.00
    HST:8        8     exempt
"""

from __future__ import annotations

import re
from decimal import Decimal
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping

_CODE = re.compile(r"([^:]+):([0-9]{1,2}(?:\.[0-9]{1,4})?)")


class TaxPart(NamedTuple):
    """Some `percent` points of a `tax`."""

    code: str
    tax: str
    percent: Decimal


def parse(codes: Iterable[str]) -> list[TaxPart]:
    """Return the parts among these codes."""
    matches = filter(None, map(_CODE.fullmatch, codes))
    return [TaxPart(match[0], match[1], Decimal(match[2])) for match in matches]


def tax_of(code: str) -> str:
    """Return the code of the tax that a code names, wholly or in part."""
    return next((part.tax for part in parse([code])), code)


def split(rates: Mapping[str, Decimal], exempt_from: Iterable[str]) -> dict[str, Decimal]:
    """Return these percents by tax code, with each exempt part as a tax of its own. A part is at most its tax."""
    divided = dict(rates)
    for part in parse(exempt_from):
        if part.tax in rates:
            divided[part.code] = min(part.percent, rates[part.tax])
            divided[part.tax] -= divided[part.code]
    return divided
