"""Splits names, codes and search texts into words, and lists the ways to understand a search text."""

from __future__ import annotations

import re
from typing import NamedTuple

from store_manager.services.text.normalization import fold

END = " "
"""Follows a whole word. A typed word with it matches only that word; without it, all words that begin so."""

UNSPACED = "\u0e00-\u0eff\u1000-\u109f\u1780-\u17ff\u2e80-\u9fff\uf900-\ufaff\U00020000-\U0003ffff"
"""Scripts without spaces between words: each character is a part, so that a word in the middle is found, too."""

_HANGUL = "\u1100-\u11ff"
_HANGUL_SYLLABLE = f"[{_HANGUL}][\u1160-\u11ff]*"
_TO_HIRAGANA = {katakana: katakana - 0x60 for katakana in range(0x30A1, 0x30F7)}

_SIGN = re.compile(r"(?<=\d)(?:[^\w\s]|_)+(?=\d)")
_SIGNS = {".": ".", ",": ".", "/": "/", "\N{FRACTION SLASH}": "/", ":": ":"}
"""How a sign between digits is written in a word. Any other one is a hyphen."""
_SEPARATOR = re.compile("[/:-]")
_RUN = re.compile(r"(?:[^\W_]|(?<=\d)[./:-](?=\d))+")
_PART = re.compile(rf"\d+(?:[./:-]\d+)*|{_HANGUL_SYLLABLE}|(?=\w)[{UNSPACED}]|[^\W\d_{UNSPACED}{_HANGUL}]+")
_COMPLETE = re.compile(rf"[\d{_HANGUL}]")
"""A number or a syllable is complete once something follows it: `33cl` does not find `330 cl`."""
_DECIMAL = re.compile(r"(?:0|[1-9]\d{0,2})\.\d{1,2}(?![\d.])")
_BEFORE_FRACTION = re.compile(r"(?<=\d)(?=[\u00bc-\u00be\u2150-\u215e])")

_PLAIN = re.compile(r"(?:(?:[A-Za-z]++|[0-9]++)(?: |\Z))*+")
"""A text with nothing to fold or to split, as many names are."""

_ELISION = re.compile(r"\b\w['\u2019](?=[^\W\d])")
"""A French article that lost its vowel: the `l'` of *l'eau*."""

_PLURAL = re.compile(r"(?<=[^\W\d_]{3})(?:(?<=[sxz])es|(?<=[cs]h)es|ies|aux|s|(?<=u)x)$")
"""The end of a French or English plural, with what its singular has otherwise."""


class Words(NamedTuple):
    """The words of a resource, each with its `END`. In codes, signs between digits make no difference."""

    of_names: list[str]
    of_codes: list[str]


class Reading(NamedTuple):
    """One way to understand a search text: a resource must have all these words."""

    words: tuple[str, ...]
    in_codes_only: bool = False

    def fits(self, found: Words) -> bool:
        """Tell whether a resource with these words is a match."""
        return all(self._has(found, typed) for typed in self.words)

    def _has(self, found: Words, typed: str) -> bool:
        if not self.in_codes_only and any(word.startswith(typed) for word in found.of_names):
            return True
        is_size = len(self.words) > 1 and _DECIMAL.match(typed)  # `glue 2.5` does not mean the SKU `GLUE-25`
        wanted = typed if is_size else drop_signs(typed)
        return any(word.startswith(wanted) for word in found.of_codes)


def drop_signs(word: str) -> str:
    """Return a word without the signs between its digits."""
    return _SIGN.sub("", word)


def _normalize(text: str) -> str:
    folded = fold(_BEFORE_FRACTION.sub(" ", text)).translate(_TO_HIRAGANA)
    return _SIGN.sub(lambda sign: _SIGNS.get(sign[0], "-"), folded)


def words_of(text: str) -> list[str]:
    """Return the words by which a name is found, without accents and capitals, each once.

    What punctuation separates is found in parts and as one: `USB-C` gives `usb`, `c` and `usbc`. So are letters and
    digits. A sign between digits stays: `2,5` gives only `2.5`, and `38/40` gives `38/40`, `38` and `40`.
    """
    if _PLAIN.fullmatch(text):
        return list(dict.fromkeys(text.lower().split()))
    words: list[str] = []
    for typed in _normalize(text).split():
        if typed.isascii() and (typed.isalpha() or typed.isdigit()):  # most words have nothing to split
            words.append(typed)
            continue
        runs = _RUN.findall(typed)
        whole = [*_PART.findall(typed), *runs]
        words += [*whole, *(side for word in whole for side in _SEPARATOR.split(word)), "".join(runs)]
    return [word for word in dict.fromkeys(words) if word]


def has_beginnings(text: str, typed: list[str]) -> bool:
    """Tell whether each of the typed words, at least one, begins a word of a text."""
    of_text = words_of(text)
    return bool(typed) and all(any(word.startswith(one.rstrip(END)) for word in of_text) for one in typed)


def words_of_code(text: str) -> list[str]:
    """Return the words by which a code is found: those of a name, also without their signs and split at them."""
    words = words_of(text)
    if all(map(str.isalnum, words)):
        return words
    sides = (side for word in words for side in _SIGN.split(word))
    return list(dict.fromkeys([*words, *map(drop_signs, words), *sides]))


def readings_of(typed: str) -> list[Reading]:
    """Return the ways to understand a search text, the most literal first; none without a letter or digit.

    Whole words come before beginnings. `mouse-pad` is first `mousepad`, then `mouse` and `pad`.
    """
    text = _normalize(typed)
    literal = [word for one in text.split() if (word := "".join(_RUN.findall(one)))]
    if not literal:
        return []
    parts: list[str] = []
    for one in _ELISION.sub(" ", text).split():
        found = _PART.findall(one)
        parts += [part + END if _COMPLETE.match(part) else part for part in found[:-1]] + found[-1:]
    readings = [_reading([word + END for word in literal]), _reading(literal), _reading(parts)]
    if not any(map(_DECIMAL.match, parts)):
        readings.append(_reading(["".join(_RUN.findall("-".join(literal)))]))
        if _SIGN.search(text):
            readings.append(_reading([side for part in parts for side in _SIGN.split(part)], in_codes_only=True))
    return [reading for reading in dict.fromkeys(readings) if reading.words]


def readings_of_product(typed: str) -> list[Reading]:
    """Return the `readings_of` a text, and last its singular: `lampes` finds a `Lampe`, and `batteries` a `Battery`."""
    readings = readings_of(typed)
    singular = [_reading([_PLURAL.sub("", word) for word in literal.words]) for literal in readings[1:2]]
    return list(dict.fromkeys(readings + singular))


def _reading(words: list[str], *, in_codes_only: bool = False) -> Reading:
    """Return a reading without the words that another one begins with."""
    needed = (one for one in words if not any(other != one and other.startswith(one) for other in words))
    return Reading(tuple(dict.fromkeys(needed)), in_codes_only)
