"""What can be wrong with a file or one of its cells, in a sentence for people.

The sentences stand in `web/texts/spreadsheets.*.json`, by reason, in French and English. Their values `kind` and
`field` are said in the words of the back office. Spaces separate several fields.
"""

from __future__ import annotations

import json
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path
from typing import TYPE_CHECKING

from store_manager.errors import SpreadsheetUnreadable
from store_manager.money import round_amount

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence
    from decimal import Decimal

TEXTS = Path(__file__).parents[2] / "web" / "texts"

LANGUAGES = ("en", "fr")

MAX_SHOWN = 200
"""How many characters of a value a sentence repeats. The `words` that tell encodings apart are all shown."""


class Fault(Exception):
    """Something in a file can't be taken as it stands: the reason, and the values that its sentence names.

    A note on how something was read has the same form, and is not raised.
    """

    def __init__(self, reason: str, *, sentence: str = "", **values: object) -> None:
        super().__init__(reason)
        self.reason, self.values, self._sentence = reason, values, sentence or reason
        self.details: dict[str, object] = {}
        self.explanations: list[Fault] = []
        """What is said after its own sentence."""

    def say(self, language: str) -> str:
        """Return the sentence, and those of its explanations."""
        own_sentence = _say(self._sentence, self.values, language)
        return ". ".join([own_sentence, *(explanation.say(language) for explanation in self.explanations)])

    def as_error(self, language: str) -> SpreadsheetUnreadable:
        """Return the error for a fault that concerns the whole file."""
        return SpreadsheetUnreadable(self.say(language), reason=self.reason, **self.details)


@dataclass(frozen=True)
class Choice:
    """An answer to a question: its sentence, and the kind, columns, goods or encoding that the user names."""

    sentence: str
    kind: str | None
    columns: Mapping[str, str] = field(default_factory=dict)
    values: Mapping[str, str] = field(default_factory=dict)
    goods: str | None = None
    encoding: str | None = None


class Question(Fault):
    """A file can be read in several ways, and the user has to choose."""

    def __init__(self, reason: str, choices: Sequence[Choice], *, sentence: str = "", **values: str) -> None:
        super().__init__(reason, sentence=sentence, **values)
        self.choices = list(choices)

    def as_error(self, language: str) -> SpreadsheetUnreadable:
        """Return the error, with the answers as `choices`."""
        self.details["choices"] = [
            {"label": _say(one.sentence, one.values, language), "kind": one.kind, "columns": one.columns}
            | ({"goods": one.goods} if one.goods else {})
            | ({"encoding": one.encoding} if one.encoding else {})
            for one in self.choices
        ]
        return super().as_error(language)


def show_amount(amount: Decimal, currency: str, language: str) -> str:
    """Return an amount for a sentence, with the currency's decimal places unless it needs more."""
    rounded = round_amount(amount, currency)
    return f"{rounded if rounded == amount else amount.normalize():f}".replace(".", "," if language == "fr" else ".")


def sentences(language: str) -> dict[str, str]:
    """Return the sentence of each reason."""
    return _read_texts(f"spreadsheets.{language}.json")


def read_labels(language: str) -> dict[str, str]:
    """Return the words of the back office, such as those of `kind_history` and `field_sold_at`."""
    return _read_texts(f"areas/import.{language}.json")


@cache
def _read_texts(name: str) -> dict[str, str]:
    texts: dict[str, str] = json.loads((TEXTS / name).read_text(encoding="utf-8"))
    return texts


def _say(sentence: str, values: Mapping[str, object], language: str) -> str:
    texts = {name: str(value) if name == "words" else _shorten(str(value)) for name, value in values.items()}
    for name in texts.keys() & {"kind", "field"}:
        texts[name] = " / ".join(read_labels(language).get(f"{name}_{one}", one) for one in texts[name].split())
    return sentences(language)[sentence].format(**texts)


def _shorten(text: str) -> str:
    return text if len(text) <= MAX_SHOWN else f"{text[:MAX_SHOWN]}…"
