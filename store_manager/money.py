"""Amounts of money: their decimal places, and the store's one rounding rule, half up."""

from decimal import ROUND_HALF_UP, Decimal
from itertools import accumulate, pairwise

USUAL_PLACES = 2
_OTHER_PLACES = {
    0: "BIF CLP DJF GNF ISK JPY KMF KRW PYG RWF UGX UYI VND VUV XAF XOF XPF",
    3: "BHD IQD JOD KWD LYD OMR TND",
    4: "CLF UYW",
}
"""The currencies whose minor unit is no hundredth, by its decimal places.

Source: list one of ISO 4217 as of 2026-02-01, in https://github.com/datasets/currency-codes (`data/codes-all.csv`).
"""
_PLACES = {code: places for places, codes in _OTHER_PLACES.items() for code in codes.split()}


def decimal_places(currency: str) -> int:
    """Return how many decimal places the amounts of a currency have, 2 for a code that ISO 4217 does not know."""
    return _PLACES.get(currency, USUAL_PLACES)


def round_amount(amount: Decimal, currency: str) -> Decimal:
    """Round an amount half up to the decimal places of its currency."""
    return amount.quantize(Decimal(1).scaleb(-decimal_places(currency)), ROUND_HALF_UP)


def line_total(unit_price: Decimal, quantity: int) -> Decimal:
    """Return the price of an order line, which has the decimal places of the unit price."""
    return unit_price * quantity


def split_refund(refund: Decimal, prices: list[Decimal]) -> list[Decimal]:
    """Return the part of a refund that falls on each of these prices, in proportion.

    The refund is at most the sum of the prices, so no part is more than its price.
    """
    places = max(-int(amount.as_tuple().exponent) for amount in (refund, *prices))
    until = list(accumulate((int(price.scaleb(places)) for price in prices), initial=0))
    given = [int(refund.scaleb(places)) * price // (until[-1] or 1) for price in until]
    return [Decimal(after - before).scaleb(-places) for before, after in pairwise(given)]
