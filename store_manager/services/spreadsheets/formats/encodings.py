"""Finds the encoding of a CSV file.

Most files have a byte-order mark or are UTF-8. The others are in an older encoding of a spreadsheet program. Words with
accents show which one: only the right one gives *Café*, the others give *CafÈ* and *CafÚ*. Detectors for all languages,
such as charset-normalizer, are often wrong about files with so few accents.
"""

from __future__ import annotations

import codecs
import re
from typing import TYPE_CHECKING

from store_manager.services.spreadsheets.faults import Fault

if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import BinaryIO

USUAL_OLD = "windows-1252"
"""As Excel on Windows writes CSV in French and English."""

OLD = (USUAL_OLD, "macintosh", "cp850")
"""The older encodings that are recognised: those of Excel on Windows, on a Mac, and for MS-DOS."""

ENCODINGS = ("utf-8", "utf-16", *OLD, "windows-1250", "iso-8859-15")
"""The encodings that people can name."""

_MARKS = (
    (codecs.BOM_UTF8, "utf-8-sig"),
    (codecs.BOM_UTF32_LE, "utf-32"),  # before UTF-16, whose mark it begins with
    (codecs.BOM_UTF32_BE, "utf-32"),
    (codecs.BOM_UTF16_LE, "utf-16"),
    (codecs.BOM_UTF16_BE, "utf-16"),
)

_CHUNK = 1 << 20
_SAMPLE = 4096
_MAX_WORDS = 2000
"""How many different words with accents are compared."""

_ACCENTED = re.compile(rb"[^\s;,|\"]*[\x80-\xff][^\s;,|\"]*")
_NOT_ASCII = re.compile(r"[^\x00-\x7f]")
_LETTERS = re.compile(r"[^\W\d_]+")
_CAPITALS = re.compile("[A-Z]{2,}")
"""Some programs leave letters with accents small when they write capitals."""

_USUAL_LETTERS = frozenset("àâäáãçéèêëíîïñóôöõúùûüÿœæß")
_USUAL_SIGNS = frozenset("\u2019\u2018\u201c\u201d«»\u2013—…€£°•©®™²³½¼±µºª\u00a0\u202f")
_INSIDE_WORDS = frozenset("\u2019\u2018")
_SINGLE = frozenset("àôÀÔ")

_BYTES = {sign: byte for byte in range(0x80, 0xA0) if (sign := bytes([byte]).decode(USUAL_OLD, "ignore"))}
_NEXT_BYTE = f"[\x80-\xbf{''.join(_BYTES)}]"
_MISREAD = re.compile(f"[\xc2-\xc6]{_NEXT_BYTE}|[\xe1\xe2\xef]{_NEXT_BYTE}{{2}}|\xf0{_NEXT_BYTE}{{3}}")


def find_encoding(file: BinaryIO) -> str:
    """Return the encoding of a file; raises Fault if it can't be told. The file's position is changed."""
    file.seek(0)
    sample = file.read(_SAMPLE)
    for mark, encoding in _MARKS:
        if sample.startswith(mark):
            return encoding
    if sample.count(0) > len(sample) // 4:
        return "utf-16-le" if sample[1::2].count(0) > sample[::2].count(0) else "utf-16-be"
    return "utf-8" if _is_mostly_utf8(file) else _find_old_encoding(set(_find_accented(file)))


def mend(text: str) -> str:
    """Return a text as it was before a program read its UTF-8 as Windows-1252, once or twice."""
    for _ in range(2):
        text = _MISREAD.sub(_read_as_utf8, text)
    return text


def _read_as_utf8(found: re.Match[str]) -> str:
    try:
        return bytes(_BYTES.get(sign, ord(sign)) for sign in found[0]).decode()
    except UnicodeDecodeError:
        return found[0]


def _read_chunks(file: BinaryIO) -> Iterator[bytes]:
    file.seek(0)
    while chunk := file.read(_CHUNK):
        yield chunk


def _is_mostly_utf8(file: BinaryIO) -> bool:
    """Tell whether a file is UTF-8; a few damaged characters are found later, in their cells."""
    decoder = codecs.getincrementaldecoder("utf-8")("replace")
    accented = damaged = 0
    for chunk in _read_chunks(file):
        if chunk.isascii():
            continue
        text = decoder.decode(chunk)
        accented += len(_NOT_ASCII.findall(text))
        damaged += text.count("\ufffd") - chunk.count("\ufffd".encode())  # some were damaged earlier
    return damaged * 5 <= accented


def _find_accented(file: BinaryIO) -> Iterator[bytes]:
    """Yield words with accents; a word that two chunks share may come in parts."""
    count = 0
    for chunk in _read_chunks(file):
        for word in _ACCENTED.findall(chunk):
            yield word
            count += 1
            if count >= _MAX_WORDS:
                return


def _find_old_encoding(words: set[bytes]) -> str:
    oddities = {encoding: sum(_count_oddities(word, encoding) for word in words) for encoding in OLD}
    fewest = min(oddities.values())
    found = [encoding for encoding in OLD if oddities[encoding] == fewest]
    if fewest > len(words) or (len(found) > 1 and USUAL_OLD not in found):
        raise Fault("unknown_encoding")
    return found[0]


def _count_oddities(word: bytes, encoding: str) -> int:
    """Return how unlikely a word is in French or English if it is in this encoding."""
    try:
        text = word.decode(encoding)
    except UnicodeDecodeError:
        return 10
    odd = sum(2 for c in text if not c.isascii() and c.lower() not in _USUAL_LETTERS and c not in _USUAL_SIGNS)
    for letters in _LETTERS.findall(text):
        if letters.isascii():
            continue
        has_usual_case = letters.islower() or letters.isupper() or letters.istitle()
        if not (has_usual_case and (len(letters) > 1 or letters in _SINGLE)):
            odd += 1 if _CAPITALS.fullmatch(_NOT_ASCII.sub("", letters)) else 3
    signs = re.findall(r"(?<=[^\W\d_])[^\w\s](?=[^\W\d_])", text)
    return odd + sum(2 for sign in signs if not sign.isascii() and sign not in _INSIDE_WORDS)
