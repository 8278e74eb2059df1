"""Several tags in one text, as files have them. Semicolons separate them. In a text without one, commas may.

So `Austen, Jane; autumn` has two tags, and so has `wool, autumn`. The pages do the same in `shared/facets.js`.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Sequence


def split(text: str, *, at_commas: bool = True) -> list[str]:
    """Return the tags in a text, without surplus spaces."""
    parts = text.split("," if at_commas and ";" not in text else ";")
    return list(filter(None, (" ".join(part.split()) for part in parts)))


def join(tags: Sequence[str]) -> str:
    """Return the text that `split` reads as these tags."""
    text = "; ".join(tags)
    return f"{text};" if len(tags) == 1 and "," in text else text
