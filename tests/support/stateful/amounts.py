"""The refusals and the arithmetic of the model. Amounts are whole cents."""

from fractions import Fraction
from math import floor


class RefusedError(Exception):
    """The store must refuse the request with this code."""


def require(condition, code):
    if not condition:
        raise RefusedError(code)


def cents(amount):
    exact = Fraction(amount) * 100
    assert exact.denominator == 1, amount
    return int(exact)


def rounded(value, step=1):
    return floor(Fraction(value) / step + Fraction(1, 2)) * step


def spread(amount, weights):
    """Split an amount by the largest remainder method."""
    exact = [Fraction(amount * weight, sum(weights) or 1) for weight in weights]
    parts = [floor(one) for one in exact]
    while sum(parts) < amount:
        parts[max(range(len(parts)), key=lambda index: exact[index] - parts[index])] += 1
    return parts
