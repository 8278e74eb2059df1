"""How typed text is compared: loosely to find something, strictly to tell whether two values are the same."""

from __future__ import annotations

import re
from unicodedata import category, normalize

_INVISIBLE = re.compile("[\u034f\u115f\u1160\u17b4\u17b5\u180b-\u180f\u3164\ufe00-\ufe0f\uffa0\U000e0000-\U000e0fff]")
"""Characters that nobody sees, though Unicode counts them among letters and accents; others have a category."""

_PLAIN_LETTERS = str.maketrans(
    {"œ": "oe", "æ": "ae", "ø": "o", "ł": "l", "đ": "d", "ð": "d", "þ": "th", "ı": "i", "×": "x"}  # noqa: RUF001
)
"""Letters that Unicode does not take apart, as they are typed on a keyboard that lacks them: `coeur` for *cœur*."""

_NUMERO = re.compile(r"\bn°")
"""The French sign for a number, which is typed `no` on a keyboard that lacks it."""

_UNSPACED = "\u0e00-\u0eff\u1000-\u109f\u1780-\u17ff\u2e80-\u9fff\uf900-\ufaff\U00020000-\U0003ffff"
"""Scripts without spaces between words: each character is a part, so that a word in the middle is found, too."""

_RUN = re.compile(r"[^\W_]+")
_PART = re.compile(rf"\d+|[{_UNSPACED}]|[^\W\d_{_UNSPACED}]+")
_ELISION = re.compile(r"\b\w['\u2019](?=\w)")
"""A French article that lost its vowel: the `l'` of *l'eau*."""

_NATIONAL_DIGITS, _COMMON_DIGITS = 10, 9
"""How many digits a phone number has without the code of the country, and how many of these are always written."""

_PHONE_ENDINGS = (4, 7, _COMMON_DIGITS, _NATIONAL_DIGITS)
"""From which digit, counted from the end, a phone number is said: its last four, without and with its area code."""

_PHONE_NUMBER = re.compile(r"\s*(?:tel:)?([\d\s+()./-]+)")
"""What people and phones write of a number, digits included."""

_COPIED_EMAIL = re.compile(r"(?:[^<>]*+<)?+(?:mailto:)*+([^<>\s@]++@[^<>\s@]++)>?", re.IGNORECASE)
"""An address and what surrounds it. It never goes back (`+`): a body may have a million characters."""

_AROUND_BARCODE = re.compile(r"^'|^\][A-Za-z][0-9A-Za-z]|\.0+$")

_PLURAL = re.compile(r"(?<=[^\W\d_]{3})(?:(?<=[sxz])es|(?<=[cs]h)es|ies|aux|s|(?<=u)x)$")
"""The end of a French or English plural, with what its singular has otherwise."""

_GTIN_LENGTHS = range(7, 15)
"""How many digits a GTIN has: 8, 12, 13 or 14, or fewer, because spreadsheets drop the zeros before a number."""

_ON_KEYBOARDS = str.maketrans(
    dict.fromkeys("\u2018\u2019\u201a\u201b\u2032\u02bc\u00b4`", "'")
    | dict.fromkeys("\u201c\u201d\u201e\u201f\u2033", '"')
    | dict.fromkeys("\u2010\u2011\u2012\u2013\u2014\u2015\u2212", "-")
)
"""The quotes and dashes that phones and word processors put in the place of those on a keyboard."""


def identity_of(text: str) -> str:
    """Return a SKU in the form in which two of them are compared.

    Letter case, width, invisible characters, surplus spaces and the shape of quotes and dashes make no difference;
    accents do.
    """
    # Twice: the first step takes some of these characters apart, and makes others.
    plain = normalize("NFKC", text.translate(_ON_KEYBOARDS)).translate(_ON_KEYBOARDS)
    visible = " ".join(_drop_invisible(plain).split())
    # In capitals, because most SKUs are written so: claims of older versions, made of the text itself, stay right.
    return normalize("NFKC", visible.upper())


def identity_of_category(category: str) -> str:
    """Return a category in the form in which two of them are compared: as SKUs, but without accents.

    Many people leave them out in capitals, and on a keyboard that lacks them.
    """
    return identity_of(fold(category))


def trim(text: str) -> str:
    """Return a text without the spaces, line ends and invisible characters before and after it."""
    seen = [place for place, c in enumerate(text) if _drop_invisible(c).strip()]
    return text[seen[0] : seen[-1] + 1] if seen else ""


def clean_email(text: str) -> str:
    """Return an e-mail address as it was meant: without invisible and wide characters, and without spaces around it.

    Mail programs copy it as `Jane Doe <jd@example.ca>`, and browsers as `mailto:jd@example.ca`.
    """
    visible = _drop_invisible(normalize("NFKC", text)).strip()
    copied = _COPIED_EMAIL.fullmatch(visible)
    return copied[1] if copied else visible


def clean_barcode(text: str) -> str:
    """Return a barcode without what is added to its digits.

    People write spaces and hyphens, scanners send a line end, and some the kind of the code (`]E0`) in front.
    Spreadsheets write `.0` behind it, and our tables for them an apostrophe in front.
    """
    typed = _drop_invisible(normalize("NFKC", text))
    return _AROUND_BARCODE.sub("", "".join(c for c in typed if not c.isspace() and category(c) != "Pd"))


def identity_of_email(email: str) -> str:
    """Return an e-mail address in the form in which two of them are compared."""
    return clean_email(email).casefold()


def identity_of_barcode(barcode: str) -> str:
    """Return a barcode in the form in which two of them are compared.

    Some scanners send zeros before a GTIN and some do not, so all its lengths are compared as 14 digits.
    """
    digits = clean_barcode(barcode)
    return digits.zfill(_GTIN_LENGTHS[-1]) if len(digits) in _GTIN_LENGTHS else digits


def words_of(text: str) -> list[str]:
    """Return the words by which a text is found, without accents and capitals, each once.

    What punctuation separates is found in parts and as one: `USB-C` gives `usb`, `c` and `usbc`. So are letters and
    digits: `MOUSE7` gives `mouse`, `7` and `mouse7`.
    """
    words: dict[str, None] = {}
    for typed in fold(text).split():
        runs = _RUN.findall(typed)
        words |= dict.fromkeys(part for run in runs for part in _PART.findall(run))
        words |= dict.fromkeys([*runs, "".join(runs)] if runs else [])
    return list(words)


def words_of_phone(number: str) -> list[str]:
    """Return the words by which a phone number is found, however its digits are grouped where it is searched.

    `+33 6 12 34 56 78` is found by `06 12`, `612345678` and `5678`.
    """
    digits = "".join(_RUN.findall(fold(number)))
    national = [f"0{digits[-9:]}"] if number.strip().startswith("+") else []
    endings = [digits[-length:] for length in _PHONE_ENDINGS]
    return [word for word in dict.fromkeys([*words_of(number), digits, *national, *endings]) if word]


def readings_of(typed: str) -> list[list[str]]:
    """Return the ways to understand what somebody searches for, the most literal first; none without letter or digit.

    Each is a list of beginnings of words, all of which have to be found. `mouse-pad` is first looked for as `mousepad`,
    then as `mouse` and `pad`; `mouse pad` as `mouse` and `pad`, then as `mousepad`.
    """
    folded = fold(typed)
    as_typed = [word for word in ("".join(_RUN.findall(one)) for one in folded.split()) if word]
    if not as_typed:
        return []
    parts = _PART.findall(_ELISION.sub(" ", folded))
    readings = (_drop_implied(words) for words in (as_typed, parts, ["".join(as_typed)]))
    return [list(reading) for reading in dict.fromkeys(readings) if reading]


def readings_of_product(typed: str) -> list[list[str]]:
    """Return the ways to understand what somebody types to find a product, as `readings_of` does.

    The last one is the singular: `lampes` finds a `Lampe`, and `batteries` a `Battery`.
    """
    readings = readings_of(typed)
    singular = [list(_drop_implied([_PLURAL.sub("", word) for word in reading])) for reading in readings[:1]]
    return readings + [reading for reading in singular if reading not in readings]


def readings_of_person(typed: str) -> list[list[str]]:
    """Return the ways to understand what somebody types to find a person, as `readings_of` does.

    A phone shows who calls with the code of the country, with which few people write a number down. So the last way to
    understand a long number is by its last nine digits, which no country changes.
    """
    readings, number = readings_of(typed), _PHONE_NUMBER.fullmatch(fold(typed))
    digits = "".join(_RUN.findall(number[1])) if number else ""
    return [*readings, [digits[-_COMMON_DIGITS:]]] if len(digits) > _NATIONAL_DIGITS else readings


def _drop_implied(words: list[str]) -> tuple[str, ...]:
    """Leave out each word that another one begins with."""
    distinct = list(dict.fromkeys(words))
    return tuple(one for one in distinct if not any(other != one and other.startswith(one) for other in distinct))


def fold(text: str) -> str:
    """Return a text without accents, capitals, wide and invisible characters; its punctuation and spaces stay."""
    letters = normalize("NFKD", _NUMERO.sub("no", normalize("NFKC", text).casefold()))
    return "".join(c for c in _drop_invisible(letters) if category(c)[0] != "M").translate(_PLAIN_LETTERS)


def _drop_invisible(text: str) -> str:
    return "".join(c for c in _INVISIBLE.sub("", text) if c.isspace() or category(c) not in {"Cc", "Cf"})
