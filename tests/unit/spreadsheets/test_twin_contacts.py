"""Which names and phone numbers are the same."""

import random

import pytest

from store_manager.services.customers.twins import MAX_TWINS, Contact, Directory
from store_manager.services.text import phones

SAME_NUMBERS = [
    (
        "514-555-0102",
        "(514) 555 0102",
        "+1 514 555\u20110102",
        "1-514-555-0102",
        "001 514.555.0102",
        "5145550102 ext. 7",
    ),
    ("06 12 34 56 78", "+33 6 12 34 56 78", "00 33 6 12 34 56 78", "+33 (0)6.12.34.56.78", "33612345678", "612345678"),
    ("22 12 34 56", "+47 22123456", "0047 22 12 34 56"),
    ("06 1234 9876", "+39 06 1234 9876"),
    ("0113 496 0000", "+44 113 496 0000", "011 44 113 496 0000", "020 7946 0000 / 0113 496 0000"),
]


def is_same_phone(one, other):
    return Contact.of(None, one).has_phone_of(Contact.of(None, other))


@pytest.mark.parametrize("spellings", SAME_NUMBERS, ids=lambda spellings: spellings[0])
def test_a_number_is_the_same_however_it_is_written_and_the_index_finds_it(spellings):
    for typed in spellings:
        endings = {number.ending for number in phones.read_numbers(typed)}
        for stored in spellings:
            assert is_same_phone(typed, stored), (typed, stored)
            assert endings & set(phones.words_of_phone(stored)), (typed, stored)


@pytest.mark.parametrize(
    "pair",
    [
        ("514 555 0102", "614 555 0102"),
        ("514 555 0102", "555 0102"),
        ("+33 612 345 678", "+34 612 345 678"),
        ("000-000-0000", "000-000-0000"),
        ("none", "none"),
    ],
)
def test_other_numbers_and_placeholders_are_not_the_same(pair):
    assert not is_same_phone(*pair)


def test_signs_between_the_digits_make_no_difference():
    chance = random.Random(1)
    for _ in range(200):
        digits = str(chance.randrange(10**7, 10**13))
        written = "".join(digit + chance.choice(["", "", " ", "-", ".", "\u00a0", ") "]) for digit in digits)
        assert is_same_phone(digits, written), written


@pytest.mark.parametrize(
    ("other", "is_same"),
    [
        ("COTE,  jean luc", True),
        ("Jean\u2011Luc Co\u0302te\u0301", True),
        ("Jean Côté", False),
        ("Jean-Luc Côtés", False),
    ],
)
def test_a_name_is_the_same_in_any_case_and_order(other, is_same):
    assert Contact.of("Jean-Luc Côté", None).has_name_of(Contact.of(other, None)) is is_same


def test_the_twin_with_name_and_phone_comes_first_among_many_namesakes():
    directory = Directory()
    for number in range(100, 130):
        directory.add(Contact.of("Ann Roy", f"514 555 0{number}"), number)
    found = directory.find(Contact.of("roy ann", "+1 514 555 0129"))
    assert (found[0].owner, found[0].same_phone, len(found)) == (129, True, MAX_TWINS)
    assert directory.find(Contact.of("?", None)) == []
