"""A column whose values are unique, and the claims that its values need."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, NamedTuple

if TYPE_CHECKING:
    from collections.abc import Callable

    from store_manager.errors import Conflict
    from store_manager.models.base import UniqueModel


class ClaimKey(NamedTuple):
    """What a claim is for: a value, in the form in which values of its kind are compared."""

    kind: str
    value: str


@dataclass(frozen=True)
class UniqueColumn:
    """A column whose values are unique: no two rows have values with the same normalized form (`normalize`).

    `pending` is the column that has a new value until it is claimed; empty if the value can't change. `title` and
    `error` tell callers that another row has the value.
    """

    name: str
    kind: str
    normalize: Callable[[str], str]
    title: str
    error: type[Conflict]
    pending: str = ""
    read: Callable[[Any], list[str]] | None = None
    """Returns the texts of a row, where they are not just the one in the column."""
    has_typed_claims: bool = False
    """Whether a stored row may also have the claim of its text as it was typed. Versions up to 1.5.0 wrote it.

    Version 0.1.0 allowed twins such as `abc` and `ABC`. Only one has the normalized claim, so the typed one finds the
    other.
    """

    def texts_in(self, row: UniqueModel) -> dict[ClaimKey, str]:
        """Return the values of a row by their claims, in the order in which every row claims them."""
        if self.read is None:
            text = getattr(row, self.name)
            return {} if text is None else {self.key_of(text): text}
        texts = self.read(row)
        return dict(sorted((self.key_of(text), text) for text in texts if text is not None)) if texts else {}

    def key_of(self, text: str) -> ClaimKey:
        """Return what the claim of a text is for."""
        return ClaimKey(self.kind, self.normalize(text))

    def key_in(self, row: UniqueModel) -> ClaimKey | None:
        """Return what the claim of a row's value is for, or None if it has no value."""
        text = getattr(row, self.name)
        return None if text is None else self.key_of(text)
