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

_COPIED_EMAIL = re.compile(r"(?:[^<>]*+<)?+(?:mailto:)*+([^<>\s@]++@[^<>\s@]++)>?", re.IGNORECASE)
"""An address and what surrounds it. It never goes back (`+`): a body may have a million characters."""

_AROUND_BARCODE = re.compile(r"^'|^\][A-Za-z][0-9A-Za-z]|\.0+$")

_KEPT_IN_DOMAINS = {"ß": "ß", "ẞ": "ß", "ς": "ς"}
"""Case folding would replace these letters, but each makes another domain (IDNA 2008)."""

_GTIN_LENGTHS = range(7, 15)
"""How many digits a GTIN has: 8, 12, 13 or 14, or fewer, because spreadsheets drop the zeros before a number."""

_ON_KEYBOARDS = str.maketrans(
    dict.fromkeys("\u2018\u2019\u201a\u201b\u2032\u02bc\u00b4`", "'")
    | dict.fromkeys("\u201c\u201d\u201e\u201f\u2033", '"')
    | dict.fromkeys("\u2010\u2011\u2012\u2013\u2014\u2015\u2212", "-")
)
"""The quotes and dashes that phones and word processors put in the place of those on a keyboard."""


def normalize_code(text: str) -> str:
    """Return a SKU in the form in which two of them are compared.

    Letter case, width, invisible characters, surplus spaces and the shape of quotes and dashes make no difference;
    accents do.
    """
    if _is_plain(text):
        return " ".join(text.replace("`", "'").split()).upper()  # ASCII has no other sign of `_ON_KEYBOARDS`
    # Twice: the first step takes some of these characters apart, and makes others.
    plain = normalize("NFKC", text.translate(_ON_KEYBOARDS)).translate(_ON_KEYBOARDS)
    visible = " ".join(_drop_invisible(plain).split())
    # In capitals, because most SKUs are written so: version 0.1.0 stored their claims as they were typed.
    return normalize("NFKC", visible.upper())


def normalize_category(category: str) -> str:
    """Return a category in the form in which two of them are compared: as SKUs, but without accents.

    Many people leave them out in capitals, and on a keyboard that lacks them.
    """
    return normalize_code(fold(category))


def trim(text: str) -> str:
    """Return a text without the spaces, line ends and invisible characters before and after it."""
    if _is_plain(text):
        return text.strip()
    seen = [position for position, c in enumerate(text) if _drop_invisible(c).strip()]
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
    if text.isascii() and text.isalnum():
        return text
    typed = _drop_invisible(normalize("NFKC", text))
    return _AROUND_BARCODE.sub("", "".join(c for c in typed if not c.isspace() and category(c) != "Pd"))


def normalize_email(email: str) -> str:
    """Return an e-mail address in the form in which two of them are compared."""
    name, at, domain = clean_email(email).rpartition("@")
    return name.casefold() + at + "".join(_KEPT_IN_DOMAINS.get(c) or c.casefold() for c in domain)


def normalize_barcode(barcode: str) -> str:
    """Return a barcode in the form in which two of them are compared.

    Some scanners send zeros before a GTIN and some do not, so all its lengths are compared as 14 digits.
    """
    code = clean_barcode(barcode)
    return code.zfill(_GTIN_LENGTHS[-1]) if len(code) in _GTIN_LENGTHS and code.isdecimal() else code.upper()


def fold(text: str) -> str:
    """Return a text without accents, capitals, wide and invisible characters; its punctuation and spaces stay."""
    if _is_plain(text):
        return text.lower()
    letters = normalize("NFKD", _NUMERO.sub("no", normalize("NFKC", text).casefold()))
    return "".join(c for c in _drop_invisible(letters) if category(c)[0] != "M").translate(_PLAIN_LETTERS)


def _is_plain(text: str) -> bool:
    """Tell whether a text is printable ASCII, which needs no look at each character."""
    return text.isascii() and text.isprintable()


def _drop_invisible(text: str) -> str:
    if _is_plain(text):
        return text
    return "".join(c for c in _INVISIBLE.sub("", text) if c.isspace() or category(c) not in {"Cc", "Cf"})
