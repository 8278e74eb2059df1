"""Finds a phone number however it is written. No setting names a country, so the index depends on none."""

from __future__ import annotations

import re

import phonenumbers

from store_manager.services.text.normalization import fold
from store_manager.services.text.words import END, Reading, readings_of, words_of_code

_NATIONAL_DIGITS, _COMMON_DIGITS = 10, 9
"""How many digits most numbers have without the code of the country, and how many of these are always written."""

_ENDINGS = (4, 7, _COMMON_DIGITS, _NATIONAL_DIGITS)
"""From which digit, counted from the end, a phone number is said: its last four, without and with its area code."""

_NUMBER = re.compile(r"\+?\d(?:[\s()./\u2010-\u2015-]*\d){5,}")
"""A number ends before a label or an extension, in any language."""
_TWO_NUMBERS = re.compile(r"((?:\d[^\d/]*){7,})/")
_TYPED = re.compile(rf"\s*(?:tel:)?[\s(]*({_NUMBER.pattern})\s*(?:(?:;?ext|x|poste|#)\W*\d+\s*)?")
_EXIT_CODE = re.compile(r"^(?:00|011)")


def _digits(text: str) -> str:
    return phonenumbers.normalize_digits_only(text)


def _national_forms(number: str) -> list[str]:
    """Return an international number without and with the trunk prefix of its country; nothing for other numbers."""
    try:
        parsed = phonenumbers.parse(_EXIT_CODE.sub("+", number))
    except phonenumbers.NumberParseException:
        return []
    if phonenumbers.is_possible_number_with_reason(parsed) != phonenumbers.ValidationResult.IS_POSSIBLE:
        return []
    dialled = phonenumbers.format_number(parsed, phonenumbers.PhoneNumberFormat.NATIONAL)
    return [phonenumbers.national_significant_number(parsed), _digits(dialled)]


def words_of_phone(text: str) -> list[str]:
    """Return the words of each number in a text: `+33 6 12 34 56 78` is found by `06 12`, `612345678` and `5678`."""
    words = words_of_code(text)
    for number in _NUMBER.findall(_TWO_NUMBERS.sub(r"\1,", fold(text))):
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
