"""Reads barcodes: what is stored for a product, and which stored codes a scan may mean."""

from __future__ import annotations

import re
from unicodedata import normalize

from store_manager.services.text.normalization import clean_barcode, normalize_barcode

FORM = re.compile(r"[A-Za-z]*[0-9][0-9A-Za-z]*")
"""A barcode has a digit, so that a word such as `none` is not taken for one."""

_GTIN = re.compile(r"[0-9]{8}|[0-9]{12,14}")
_UPC_E = re.compile(r"0{6}([01][0-9]{7})")
_UPC_A = re.compile(r"00([01][0-9]{11})")
_ISBN_10 = re.compile(r"(?:0000)?([0-9]{9}[0-9X])")
_ISBN_13 = re.compile(r"0(978[0-9]{10})")
_GS1_LABELS = (
    re.compile(r"^(?:00[0-9]{18}|1[1-7][0-9]{6})*01([0-9]{14})"),  # GS1 element strings, as a scanner sends them
    re.compile(r"\(01\)([0-9]{14})"),  # as they are printed
    re.compile(r"/01/([0-9]{8,14})(?![0-9])"),  # GS1 Digital Link
)
_CARRIERS = (*_GS1_LABELS, re.compile(r"^([0-9]{12,13})(?:[0-9]{2}|[0-9]{5})$"))  # the add-on of a magazine or book


def is_gtin(code: str) -> bool:
    """Tell whether a code has the length and the check digit of a GTIN."""
    weighted = (int(digit) * (3 if position % 2 else 1) for position, digit in enumerate(reversed(code)))
    return bool(_GTIN.fullmatch(code)) and sum(weighted) % 10 == 0


def is_gs1_label(text: str) -> bool:
    """Tell whether a scan has a GTIN together with other data, in one of the forms that GS1 defines."""
    code = clean_barcode(text)
    return not is_gtin(code) and any(carrier.search(code) for carrier in _GS1_LABELS)


def read_one(text: str) -> str:
    """Return the barcode to store. Raises ValueError for several whole codes, which no scan would find as one."""
    if _GTIN.fullmatch(text):
        return text
    groups = [clean_barcode(group) for group in re.split(r"[\s\-\u2010-\u2015]+", normalize("NFKC", text))]
    groups = [group for group in groups if group]
    starts = [0]
    for end in range(1, len(groups) + 1):
        if any(_is_whole(groups[start:end]) for start in starts):
            starts.append(end)
    code = clean_barcode(text)
    if groups and starts[-1] == len(groups) and not _GTIN.fullmatch(code):
        raise ValueError("must be one barcode, not several")
    return code


def _is_whole(groups: list[str]) -> bool:
    return bool(_GTIN.fullmatch(groups[0])) if len(groups) == 1 else is_gtin("".join(groups))


def list_codes_of_scan(text: str) -> list[str]:
    """Return the normalized forms of the barcodes that a scan may mean, first that of exactly these characters.

    The others are the GTIN in a GS1 label or before an add-on, and the long or short form of a UPC or an ISBN.
    """
    code = clean_barcode(text)
    inside = [] if is_gtin(code) else [found[1] for carrier in _CARRIERS if (found := carrier.search(code))]
    codes = [normalize_barcode(one) for one in (text, *filter(is_gtin, inside))]
    others = [normalize_barcode(form) for one in codes for form in (*_other_upc_forms(one), *_other_isbn_forms(one))]
    return list(dict.fromkeys(codes + others))


def _other_isbn_forms(normalized: str) -> list[str]:
    """Return the ISBN-13 of an ISBN-10, or the reverse. An ISBN that begins with 979 has no short form."""
    if (short := _ISBN_10.fullmatch(normalized)) and _build_isbn_10(short[1][:9]) == short[1]:
        return [code for check in "0123456789" if is_gtin(code := f"978{short[1][:9]}{check}")]
    if (long := _ISBN_13.fullmatch(normalized)) and is_gtin(long[1]):
        return [_build_isbn_10(long[1][3:12])]
    return []


def _build_isbn_10(digits: str) -> str:
    weighted = sum(int(digit) * weight for weight, digit in enumerate(digits, start=1))
    return digits + "0123456789X"[weighted % 11]


def _other_upc_forms(normalized: str) -> list[str]:
    if (short := _UPC_E.fullmatch(normalized)) and is_gtin(_expand(short[1])):
        return [_expand(short[1])]
    if (long := _UPC_A.fullmatch(normalized)) and is_gtin(code := long[1]):
        forms = (
            code[:3] + code[8:11] + code[3],
            f"{code[:4]}{code[9:11]}3",
            f"{code[:5]}{code[10]}4",
            code[:6] + code[10],
        )
        return [form + code[-1] for form in forms if _expand(form + code[-1]) == code]
    return []


def _expand(short: str) -> str:
    """Return the UPC-A of a UPC-E, whose seventh digit says where zeros were left out."""
    rule, check = short[6], short[7]
    if rule in "012":
        return f"{short[:3]}{rule}0000{short[3:6]}{check}"
    if rule in "34":
        return f"{short[: int(rule) + 1]}00000{short[int(rule) + 1 : 6]}{check}"
    return f"{short[:6]}0000{rule}{check}"
