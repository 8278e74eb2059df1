"""Amounts of money: their decimal places, and the store's one rounding rule, half up."""

from decimal import Decimal
from fractions import Fraction
from itertools import accumulate, pairwise
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Sequence

ZERO = Decimal(0)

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
_WITH_USUAL_PLACES = """
AED AFN ALL AMD ANG AOA ARS AUD AWG AZN BAM BBD BDT BGN BMD BND BOB BOV BRL BSD BTN BWP BYN BZD CAD CDF CHE CHF CHW
CNY COP COU CRC CUC CUP CVE CZK DKK DOP DZD EGP ERN ETB EUR FJD FKP GBP GEL GHS GIP GMD GTQ GYD HKD HNL HRK HTG HUF
IDR ILS INR IRR JMD KES KGS KHR KPW KYD KZT LAK LBP LKR LRD LSL MAD MDL MGA MKD MMK MNT MOP MRU MUR MVR MWK MXN MXV
MYR MZN NAD NGN NIO NOK NPR NZD PAB PEN PGK PHP PKR PLN QAR RON RSD RUB SAR SBD SCR SDG SEK SGD SHP SLE SLL SOS SRD
SSP STN SVC SYP SZL THB TJS TMT TOP TRY TTD TWD TZS UAH USD USN UYU UZS VED VES WST XCD XCG YER ZAR ZMW ZWG ZWL
"""
CURRENCIES = frozenset([*_PLACES, *_WITH_USUAL_PLACES.split()])
"""The codes of ISO 4217, without metals and test codes. A store also runs with another code, such as a newer one."""


def decimal_places(currency: str) -> int:
    """Return how many decimal places the amounts of a currency have, 2 for a code that ISO 4217 does not know."""
    return _PLACES.get(currency, USUAL_PLACES)


def minor_unit(currency: str) -> Decimal:
    """Return the smallest amount of a currency, such as 0.01."""
    return Decimal(1).scaleb(-decimal_places(currency))


def round_to_step(amount: Decimal | Fraction, step: Decimal) -> Decimal:
    """Round an amount to a multiple of `step`. Half a step is rounded away from zero."""
    (top, bottom), (step_top, step_bottom) = amount.as_integer_ratio(), step.as_integer_ratio()
    steps = (2 * abs(top) * step_bottom + bottom * step_top) // (2 * bottom * step_top)
    return step * (steps if top >= 0 else -steps)


def round_amount(amount: Decimal | Fraction, currency: str) -> Decimal:
    """Round an amount half up to the decimal places of its currency."""
    return round_to_step(amount, minor_unit(currency))


def share(amount: Decimal, weights: Sequence[Decimal | Fraction], currency: str) -> list[Decimal]:
    """Split an amount in proportion to the weights, so that the parts add up to it.

    Each part is rounded down. The minor units that are left go to the largest remainders, the earlier part first.
    """
    unit = minor_unit(currency)
    units = int(amount / unit)
    if not units:
        return [0 * unit for _ in weights]
    whole = sum((Fraction(weight) for weight in weights), Fraction())
    parts = [divmod(units * Fraction(weight), whole) for weight in weights]
    by_remainder = sorted(range(len(parts)), key=lambda index: -parts[index][1])
    rounded_up = set(by_remainder[: units - sum(part for part, _ in parts)])
    return [(part + (index in rounded_up)) * unit for index, (part, _) in enumerate(parts)]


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
