"""The form in which the names of columns and the words in cells are compared."""

from __future__ import annotations

import re
from functools import lru_cache

from store_manager.services.text.normalization import fold

_WORDS = re.compile(r"[^\W_]+")


@lru_cache(maxsize=4096)
def fold_name(text: str) -> str:
    """Return the words of a name without accents, capitals and signs."""
    return " ".join(_WORDS.findall(fold(text)))
