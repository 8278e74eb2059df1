"""Asks the owner, until an answer can be used. Ctrl-C raises `click.Abort`."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

import click

from store_manager.errors import StoreError

if TYPE_CHECKING:
    from collections.abc import Callable


@dataclass(frozen=True)
class Questions:
    """Without `is_asking`, each question has its default as its answer."""

    is_asking: bool

    def text(
        self, question: str, default: str | None = None, parse: Callable[[str], str] = str, *, secret: bool = False
    ) -> str:
        """Return what `parse` makes of the answer. If it raises StoreError or ValueError, say why and ask again."""
        if not self.is_asking:
            return parse(default or "")
        while True:
            typed = click.prompt(question, default, hide_input=secret, show_default=bool(default) and not secret)
            try:
                return parse(typed.strip())
            except (StoreError, ValueError) as error:
                click.echo(str(error))

    def confirm(self, question: str, *, default: bool) -> bool:
        """Return whether the answer is yes."""
        return click.confirm(question, default) if self.is_asking else default
