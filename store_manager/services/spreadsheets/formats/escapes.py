"""Text that stays text in a spreadsheet program.

Such a program takes some texts for something else: `=1+1` for a formula, `007` for 7, `12-5` for a day. Such a text
gets an apostrophe in front. So does one that begins with an apostrophe: a program that reads the file takes one away.
"""

from __future__ import annotations

import re

_MONTH = (
    "jan(uary)?|feb(ruary)?|mar(ch)?|apr(il)?|may|june?|july?|aug(ust)?|sept?(ember)?|oct(ober)?|nov(ember)?"
    "|dec(ember)?|janv(ier)?|févr(ier)?|mars|avr(il)?|mai|juin|juil(let)?|août|septembre|octobre|novembre"
    "|déc(embre)?"
)
_CHANGED_BY_SPREADSHEETS = re.compile(
    rf"""
    ['=+\-@\t\r\n].*                                     # begins like a formula
    | (?=.*\d) (?!(0|[1-9]\d{{0,10}})\Z) [\d\s.,:/e%+$€£()-]*  # a number, an amount or a date; no short whole number
    | (?=.*\d) [\d\s.,/-]* ({_MONTH}) [\d\s.,/-]*         # a date such as MAR-1
    | \d[\d:]* \s [ap]m?                                  # a time: 3 A is 3:00 AM
    | true | false | vrai | faux
    | \#(N/A|REF!|VALUE!|NAME\?|DIV/0!|NUM!|NULL!|N/D|VALEUR!|NOM\?|NOMBRE!|NUL!)  # what a formula that fails shows
    """,
    re.DOTALL | re.IGNORECASE | re.VERBOSE,
)
"""The texts that a spreadsheet in English or French takes for something else."""


def escape(text: str) -> str:
    """Return a text such that a spreadsheet program shows it as it is."""
    return f"'{text}" if _CHANGED_BY_SPREADSHEETS.fullmatch(text) else text


def unescape(text: str) -> str | None:
    """Reverse `escape`. Return None for a text that it did not write: `'t Hooft` is a name."""
    return text[1:] if text.startswith("'") and _CHANGED_BY_SPREADSHEETS.fullmatch(text[1:]) else None
