"""Finds a phone number however it is written. No setting names a country, so the index depends on none."""

from __future__ import annotations

import re
from typing import NamedTuple

import phonenumbers

from store_manager.services.text.normalization import fold
from store_manager.services.text.words import END, Reading, readings_of, words_of_code

_NATIONAL_DIGITS, _COMMON_DIGITS = 10, 9
"""How many digits most numbers have without the code of the country, and how many of these are always written."""

_LOCAL_DIGITS = 7
_ENDINGS = (4, _LOCAL_DIGITS, _COMMON_DIGITS, _NATIONAL_DIGITS)
"""From which digit, counted from the end, a phone number is said: its last four, without and with its area code."""

_NUMBER = re.compile(r"\+?\d(?:[\s()./\u2010-\u2015-]*\d){5,}")
"""A number ends before a label or an extension, in any language."""
_TWO_NUMBERS = re.compile(r"((?:\d[^\d/]*){7,})/")
_TYPED = re.compile(rf"\s*(?:tel:)?[\s(]*({_NUMBER.pattern})\s*(?:(?:;?ext|x|poste|#)\W*\d+\s*)?")
_EXIT_CODE = re.compile(r"^(?:00|011)")


def _digits(text: str) -> str:
    return phonenumbers.normalize_digits_only(text)


def _list_numbers(text: str) -> list[str]:
    return _NUMBER.findall(_TWO_NUMBERS.sub(r"\1,", fold(text)))


def _parse_international(number: str) -> phonenumbers.PhoneNumber | None:
    try:
        parsed = phonenumbers.parse(_EXIT_CODE.sub("+", number))
    except phonenumbers.NumberParseException:
        return None
    is_possible = phonenumbers.is_possible_number_with_reason(parsed) == phonenumbers.ValidationResult.IS_POSSIBLE
    return parsed if is_possible else None


def _national_forms(number: str) -> list[str]:
    """Return an international number without and with the trunk prefix of its country; nothing for other numbers."""
    parsed = _parse_international(number)
    if parsed is None:
        return []
    dialled = phonenumbers.format_number(parsed, phonenumbers.PhoneNumberFormat.NATIONAL)
    return [phonenumbers.national_significant_number(parsed), _digits(dialled)]


def words_of_phone(text: str) -> list[str]:
    """Return the words of each number in a text: `+33 6 12 34 56 78` is found by `06 12`, `612345678` and `5678`."""
    words = words_of_code(text)
    for number in _list_numbers(text):
        digits = _digits(number)
        words += [digits, digits.lstrip("0"), *_national_forms(number), *(digits[-length:] for length in _ENDINGS)]
    return [word for word in dict.fromkeys(words) if word]


def readings_of_person(typed: str) -> list[Reading]:
    """Return the `readings_of` a text. A phone number is also read without its extension and its country."""
    number, forms = _TYPED.fullmatch(fold(typed)), []
    if number:
        digits = _digits(number[1])
        ending = [digits[-_COMMON_DIGITS:]] if len(digits) > _NATIONAL_DIGITS else []
        forms = [digits, *(_national_forms(number[1]) or ending)]
    return [*readings_of(typed), *(Reading((form + END,), in_codes_only=True) for form in dict.fromkeys(forms))]


class Number(NamedTuple):
    """A phone number without the code of its country and without leading zeros, and that code if it was written."""

    national: str
    country_code: int | None = None

    @property
    def ending(self) -> str:
        """The digits by which a search finds the number, however it was written."""
        return self.national[-_LOCAL_DIGITS:]

    def is_same(self, other: Number) -> bool:
        """Tell whether two numbers are the same. One without a country may be in any."""
        countries = {self.country_code, other.country_code} - {None}
        return self.national == other.national and len(countries) <= 1


def read_numbers(text: str) -> frozenset[Number]:
    """Return all that the numbers in a text can mean. Zeros alone are no number.

    | Written                                    | Means                                                   |
    |--------------------------------------------|---------------------------------------------------------|
    | `06 12 34 56 78`                           | 612345678 in any country                                |
    | `+33 (0)6 12 34 56 78`                     | 612345678 in France                                     |
    | `00 33 6 12 34 56 78`, or `33612345678`    | 612345678 in France, or 33612345678 in any country      |
    """
    numbers = set[Number]()
    for written in _list_numbers(text):
        digits = _digits(written)
        has_plus = written.startswith("+")
        may_lack_plus = len(digits) > _NATIONAL_DIGITS and not digits.startswith("0")
        parsed = _parse_international(f"+{digits}" if has_plus or may_lack_plus else digits)
        if parsed is not None:
            numbers.add(Number(str(parsed.national_number), parsed.country_code))
        if parsed is None or not has_plus:
            numbers.add(Number(digits.lstrip("0")))
    return frozenset(number for number in numbers if number.national)
