"""Reads the labels that scales print. The till does the same in `web/static/till/scan/scale-labels.js`."""

from __future__ import annotations

import re
from decimal import Decimal
from typing import NamedTuple

from store_manager.money import round_to_step
from store_manager.services.text.barcodes import is_gs1_label, is_gtin
from store_manager.services.text.normalization import clean_barcode

FIVE_DIGITS = "FIVE_DIGITS"
ALWAYS_FIVE_DIGITS = "ALWAYS_FIVE_DIGITS"
LAYOUTS = {
    FIVE_DIGITS: re.compile(r"(2[0-9]{6})()([0-9]{5})[0-9]"),
    ALWAYS_FIVE_DIGITS: re.compile(r"(?:0(?=.{12}$))?(2[0-9]{5,6})()([0-9]{5})[0-9]"),
    "VERIFIER_AND_FOUR_DIGITS": re.compile(r"(2[0-9]{6})([0-9])([0-9]{4})[0-9]"),
    "VERIFIER_AND_FIVE_DIGITS": re.compile(r"(2[0-9]{5})([0-9])([0-9]{5})[0-9]"),
}
"""The product's code, the verifier digit and the value. A label does not show which layout it has.

A UPC-A, or an EAN-13 that begins with 02, has a value of four digits in each layout but `ALWAYS_FIVE_DIGITS`.
"""

QUANTITY, PRICE = "QUANTITY", "PRICE"
"""What the value is, for a product with a unit."""

_UPC_A = re.compile(r"0?(2[0-9]{5})([0-9])([0-9]{4})[0-9]")

# The weighted value of each digit, named as in section 7.9 of the GS1 General Specifications.
_TWO_MINUS, _THREE, _FIVE_PLUS, _FIVE_MINUS = "0246891357", "0369258147", "0516273849", "0594837261"

_MEASURES = {"310": ("g", "1000"), "320": ("g", "453.59237"), "311": ("mm", "1000"), "315": ("ml", "1000")}
"""By GS1 application identifier: our unit, and how many make a net kilogram, pound, metre or litre."""

_SEPARATOR = "\x1d"
_OTHER_ELEMENT = rf"00[0-9]{{18}}|01[0-9]{{14}}|1[1-7][0-9]{{6}}|3[1-6][0-9]{{8}}|{_SEPARATOR}"
_OPEN_ELEMENT = rf"(?:10|2[1-9]|3[07-9]|[4-9][0-9])[^{_SEPARATOR}]*{_SEPARATOR}"
_MEASURE = re.compile(
    rf"(?:^(?:{_OTHER_ELEMENT}|{_OPEN_ELEMENT})*?|[(?&])({'|'.join(_MEASURES)})([0-5])[)=]?([0-9]{{6}})"
)
"""A measure as a scanner sends it after other elements, as it is printed, or in a Digital Link."""


class ScaleLabel(NamedTuple):
    """A label of the shop's own scale. It is not `is_valid` if its verifier digit does not fit its value."""

    scale_code: str
    value: int
    is_valid: bool


def read(text: str, layout: str) -> ScaleLabel | None:
    """Return what a label with this layout says, or None for any other text.

    Scales without a verifier put any digit in its place in a UPC-A, so `FIVE_DIGITS` does not check it.
    """
    code = clean_barcode(text)
    found = LAYOUTS[layout].fullmatch(code) or _UPC_A.fullmatch(code)
    if not (found and is_gtin(code)):
        return None
    scale_code, verifier, value = found.groups()
    has_verifier = layout not in (FIVE_DIGITS, ALWAYS_FIVE_DIGITS)
    return ScaleLabel(scale_code, int(value), not has_verifier or int(verifier) == verifier_of(value))


def verifier_of(value: str) -> int:
    """Return the verifier digit of a value with four or five digits."""

    def add_up(*weights: str) -> int:
        return sum(int(weight[int(digit)]) for weight, digit in zip(weights, value, strict=True))

    if len(value) == 4:  # noqa: PLR2004 - the docstring says it
        return 3 * add_up(_TWO_MINUS, _TWO_MINUS, _THREE, _FIVE_MINUS) % 10
    return _FIVE_MINUS.index(str(-add_up(_FIVE_PLUS, _TWO_MINUS, _FIVE_MINUS, _FIVE_PLUS, _TWO_MINUS) % 10))


def read_gs1_quantity(text: str, unit: str) -> int | None:
    """Return the net weight, length or volume in a GS1 label in whole units; None if it has none in this unit."""
    found = _MEASURE.search(_SEPARATOR.join(map(clean_barcode, text.split(_SEPARATOR))))
    if not (found and is_gs1_label(text)):
        return None
    measured_in, factor = _MEASURES[found[1]]
    quantity = Decimal(found[3]).scaleb(-int(found[2])) * Decimal(factor)
    return int(round_to_step(quantity, Decimal(1))) or None if measured_in == unit else None
