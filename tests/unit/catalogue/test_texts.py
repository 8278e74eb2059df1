"""How typed text is compared."""

from __future__ import annotations

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st

from store_manager.services.text.normalization import (
    clean_barcode,
    clean_email,
    fold,
    normalize_barcode,
    normalize_category,
    normalize_code,
    normalize_email,
    trim,
)
from store_manager.services.text.phones import readings_of_person, words_of_phone
from store_manager.services.text.words import END, Words, drop_signs, readings_of, readings_of_product, words_of

repeatable = settings(derandomize=True, max_examples=100)


@pytest.mark.parametrize(
    ("text", "words"),
    [
        ("USB-C", ["usb", "c", "usbc"]),
        ("MOUSE7", ["mouse", "7", "mouse7"]),
        ("Câble  USB ", ["cable", "usb"]),
        ("cafe\N{COMBINING ACUTE ACCENT} CAFÉ", ["cafe"]),
        ("L\N{RIGHT SINGLE QUOTATION MARK}eau", ["l", "eau", "leau"]),
        ("Cœur", ["coeur"]),
        ("ＭＯＵＳＥ", ["mouse"]),  # noqa: RUF001 - typed with full-width letters
        ("mo\N{SOFT HYPHEN}use\N{ZERO WIDTH SPACE}", ["mouse"]),
        ("SKU-MOUSE7\r\n", ["sku", "mouse", "7", "mouse7", "skumouse7"]),
        ("3.5 mm", ["3.5", "mm"]),
        ("10\N{MULTIPLICATION SIGN}15", ["10", "x", "15", "10x15"]),
        ("N\N{DEGREE SIGN} 5", ["no", "5"]),
        ("無線鼠標", ["無", "線", "鼠", "標", "無線鼠標"]),
        ("Straße İzmir", ["strasse", "izmir"]),
        (" -_'\N{HOT BEVERAGE}\N{VARIATION SELECTOR-16} ", []),
    ],
)
def test_a_text_is_found_by_these_words(text, words):
    assert words_of(text) == words


@pytest.mark.parametrize(
    ("text", "identity"),
    [
        ("mouse-7\r\n", "MOUSE-7"),
        ("  Mouse \t 7 ", "MOUSE 7"),
        ("\N{ZERO WIDTH NO-BREAK SPACE}ＭＯＵＳＥ－７", "MOUSE-7"),  # noqa: RUF001
        ("cafe\N{COMBINING ACUTE ACCENT}", "CAFÉ"),
        ("cafe", "CAFE"),
        ("a\x00b", "AB"),
        ("Children\N{RIGHT SINGLE QUOTATION MARK}s", "CHILDREN'S"),  # as phones and word processors write it
        ("Children\N{ACUTE ACCENT}s", "CHILDREN'S"),
        ("mouse\N{EN DASH}7", "MOUSE-7"),
        ("mouse\N{NON-BREAKING HYPHEN}7", "MOUSE-7"),
        ("mouse\N{MINUS SIGN}7", "MOUSE-7"),
        ("27\N{RIGHT DOUBLE QUOTATION MARK}", '27"'),
        ("27\N{DOUBLE PRIME}", '27"'),
    ],
)
def test_what_people_type_for_one_value_has_one_identity(text, identity):
    assert normalize_code(text) == identity


@pytest.mark.parametrize(
    "typed", ["VETEMENTS D'ETE", "vêtements d\N{RIGHT SINGLE QUOTATION MARK}été ", "Vêtements  d'ÉTÉ"]
)
def test_accents_make_no_other_category(typed):
    assert normalize_category(typed) == "VETEMENTS D'ETE"


@repeatable
@given(st.text(max_size=30))
def test_the_identity_of_a_category_is_its_own_identity(text):
    identity = normalize_category(text)
    assert normalize_category(identity) == identity


@repeatable
@given(st.text(max_size=30))
@example("\N{GREEK SMALL LETTER IOTA WITH DIALYTIKA AND TONOS}")
@example("\N{SMALL EM DASH}\N{LATIN SMALL LETTER N PRECEDED BY APOSTROPHE}\N{FULLWIDTH GRAVE ACCENT}")
def test_an_identity_is_its_own_identity(text):
    identity = normalize_code(text)
    assert normalize_code(identity) == identity
    assert identity == identity.strip()


@repeatable
@given(st.text(max_size=30))
def test_letter_case_and_surplus_spaces_change_no_identity(text):
    assert normalize_code(f" {text.upper()}\n") == normalize_code(text)


@repeatable
@given(st.text(max_size=30), st.text(max_size=30))
def test_words_are_plain_and_each_text_adds_its_own(one, other):
    words = words_of(f"{one} {other}")
    assert set(words) == {*words_of(one), *words_of(other)}
    assert all(drop_signs(word).isalnum() for word in words)
    assert all(word in words_of(word) for word in words)


@pytest.mark.parametrize(
    ("typed", "readings"),
    [
        ("Mouse ", [["mouse"]]),
        ("mouse-pad", [["mousepad"], ["mouse", "pad"]]),
        ("mouse pad", [["mouse", "pad"], ["mousepad"]]),
        ("MOUSE-7\r\n", [["mouse7"], ["mouse", "7"]]),
        ("l\N{RIGHT SINGLE QUOTATION MARK}huile", [["lhuile"], ["huile"]]),
        ("mo mouse mo", [["mouse"], ["momousemo"]]),
        ("- ' _ \N{HOT BEVERAGE}", []),
    ],
)
def test_what_somebody_types_is_understood_literally_first(typed, readings):
    assert [list(reading.words) for reading in readings_of(typed)[1:]] == readings


@repeatable
@given(st.text(max_size=30))
def test_whatever_has_words_is_found_by_its_own_text(text):
    words, readings = words_of(text), readings_of(text)
    assert bool(words) == bool(readings)
    assert all(reading.fits(Words([word + END for word in words], [])) for reading in readings[:2])


@pytest.mark.parametrize(
    ("number", "typed"),
    [
        ("+1 (514) 555-0199", "514-555-0199"),
        ("+1 (514) 555-0199", "+15145550199"),
        ("514.555.0199", "(514) 555 0199"),
        ("5145550199", "555-0199"),
        ("5145550199", "514 555 0199"),
        ("+33 6 12 34 56 78", "06 12 34 56 78"),
        ("+33612345678", "5678"),
        ("514-555-0177 poste 12", "555 0177"),
        ("514-555-0177x12", "+15145550177"),
        ("5145550177", "514-555-0177 ext. 3"),
        ("514 555-0177 / 438 555-0100", "5550177"),
        ("cell 514 555-0177, home 438 555-0100", "+1 438 555 0100"),
        ("20 12 34 56", "+4520123456"),
        ("+44 20 7946 0958", "020 7946 0958"),
        ("030/1234567", "+49 30 1234567"),
        ("0045 20123456", "20 12 34 56"),
        ("06 12 34 56 78", "+33 6 12 34 56 78"),  # as a phone shows who calls
        ("+33 (0)6 12 34 56 78", "0033612345678"),
        ("438 555-0199", "+1 438 555-0199"),
        ("+1 438 555-0199", "tel:+1-438-555-0199"),
        ("+1 438 555-0199", "011 1 438 555 0199"),
    ],
)
def test_a_phone_number_is_found_however_it_is_written(number, typed):
    words = words_of_phone(number)
    readings = readings_of_person(typed)
    assert any(reading.fits(Words([], [word + END for word in words])) for reading in readings)


@pytest.mark.parametrize(
    ("typed", "name"),
    [
        *(("lampes rouges", "Lampe rouge"), ("manteaux", "Manteau"), ("journaux", "Journal")),
        *(("batteries", "Battery"), ("bougies", "Bougie"), ("boxes", "Box"), ("watches", "Watch")),
    ],
)
def test_a_product_is_found_by_the_plural_of_its_name(typed, name):
    assert all(any(word.startswith(one) for word in words_of(name)) for one in readings_of_product(typed)[-1].words)


@pytest.mark.parametrize("typed", ["gas", "MOUSE-7S", "xxl", "-"])
def test_short_words_and_codes_have_no_singular(typed):
    assert readings_of_product(typed) == readings_of(typed)


@pytest.mark.parametrize("typed", ["Jane Doe", "jd1234567890@example.ca"])
def test_what_is_no_phone_number_has_the_usual_readings(typed):
    assert readings_of_person(typed) == readings_of(typed)


@pytest.mark.parametrize(
    ("typed", "barcode"),
    [
        ("4006381333931\r\n", "4006381333931"),
        (" 978-2-07-036822-8", "9782070368228"),
        ("\N{FULLWIDTH DIGIT FOUR}006 381\N{NO-BREAK SPACE}333931", "4006381333931"),
        ("]E04006381333931\r", "4006381333931"),
        ("4006381333931.0", "4006381333931"),
        ("'4006381333931", "4006381333931"),  # copied from a spreadsheet with one of our tables
    ],
)
def test_a_barcode_is_read_without_what_people_and_scanners_add(typed, barcode):
    assert clean_barcode(typed) == barcode


def test_the_lengths_of_a_gtin_are_one_barcode_and_other_codes_keep_their_zeros():
    assert len({normalize_barcode(typed) for typed in ("036000291452", "0036000291452", "00036000291452")}) == 1
    assert normalize_barcode("036000291452") == normalize_barcode("36000291452")  # out of a spreadsheet
    assert normalize_barcode("007") != normalize_barcode("7")


@pytest.mark.parametrize("copied", ["Jane Doe <jd@example.ca>", "mailto:jd@example.ca", "<jd@example.ca>\n"])
def test_an_email_address_is_read_as_mail_programs_and_browsers_copy_it(copied):
    assert clean_email(copied) == "jd@example.ca"


@given(st.text())
@repeatable
def test_trimming_changes_neither_the_identity_nor_what_is_trimmed(text):
    assert normalize_code(trim(text)) == normalize_code(text)
    assert trim(trim(text)) == trim(text)


@given(st.emails(), st.text("0123456789 -\n"))
@settings(repeatable, max_examples=30)  # making an address takes long
def test_the_identity_of_an_email_or_barcode_is_its_own_identity(email, barcode):
    assert normalize_email(normalize_email(email)) == normalize_email(email)
    assert normalize_barcode(normalize_barcode(barcode)) == normalize_barcode(barcode)


def test_an_address_is_looked_for_in_a_long_text_without_going_back():
    text = "mailto:" * 20_000
    assert clean_email(text) == text


@repeatable
@given(st.text(st.characters(max_codepoint=127)))
@example("Jane`s  USB-C 2,5 kg")
def test_plain_text_takes_a_shortcut_to_the_same_result(text):
    invisible = "\N{ZERO WIDTH SPACE}"
    for read in (fold, normalize_code, words_of):
        assert read(text) == read(text + invisible)


@pytest.mark.parametrize(
    "text", ["Blue MUG 12", "mug mug ", "mug12", "12mug 3", " a  b", "2 5", "a_b", "a\n", "it`s", ""]
)
def test_plain_ascii_has_the_words_and_the_identity_that_the_full_rules_give(text):
    with_invisible = f"\N{ZERO WIDTH SPACE}{text}"
    assert words_of(text) == words_of(with_invisible)
    assert normalize_code(text) == normalize_code(with_invisible)
