"""The name that is noted with a change, when two people had a part in it.

Both names stand in one text, so the write that makes a change also records who approved or sent it. The marks are the
same in English and French.
"""

from __future__ import annotations

import re
from typing import NamedTuple

_TWO_NAMES = re.compile(r"(?P<name>.*) \((?:OK: (?P<approved_by>.+)|via (?P<sent_by>.+))\)", re.DOTALL)
_MARK = re.compile(r"\((OK:|via\s)", re.IGNORECASE)


class Signature(NamedTuple):
    """Who did something, and who approved it or sent it to the store later."""

    name: str
    approved_by: str | None = None
    sent_by: str | None = None

    @property
    def text(self) -> str:
        """What is stored and shown: `Ada`, `Ada (OK: Marie)` or `Ada (via Bob)`."""
        if self.sent_by:
            return f"{self.name} (via {self.sent_by})"
        return f"{self.name} (OK: {self.approved_by})" if self.approved_by else self.name


def names_in(text: str) -> list[str]:
    """Return the one or two names in the text of a signature."""
    parts = _TWO_NAMES.fullmatch(text)
    return [name for name in parts.groups() if name] if parts else [text]


def caller_in(text: str) -> str:
    """Return who has sent the request of a signature."""
    parts = _TWO_NAMES.fullmatch(text)
    return parts["sent_by"] or parts["name"] if parts else text


def has_mark(name: str) -> bool:
    """Tell whether a name could pass for the signature of two people."""
    return _MARK.search(name) is not None
