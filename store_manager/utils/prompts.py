"""Asks the owner, until an answer can be used. Ctrl-C raises `click.Abort`."""

from __future__ import annotations

import os
import sys
from contextlib import contextmanager, nullcontext
from dataclasses import dataclass
from typing import TYPE_CHECKING

import click

from store_manager.errors import StoreError

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator


_CLEAR = "\x1b[H\x1b[J"
"""It erases from the top down. Some terminals answer an erasure of the whole screen by scrolling it away."""
TO_SECOND_SCREEN, TO_FIRST_SCREEN = f"\x1b[?1049h{_CLEAR}", f"{_CLEAR}\x1b[?1049l"


def has_terminal() -> bool:
    """Tell whether a person types the answers, and not a script."""
    return sys.stdin is not None and sys.stdin.isatty()


def can_erase() -> bool:
    """Tell whether a person reads the output on a screen that can be erased, and no pipe keeps a copy."""
    return has_terminal() and sys.stdout.isatty() and os.environ.get("TERM") != "dumb"


@contextmanager
def private_screen() -> Iterator[None]:
    """Show the block's text on the terminal's second screen, which has no scrollback, and erase it afterwards."""
    click.echo(TO_SECOND_SCREEN, nl=False)
    try:
        yield
    finally:
        click.echo(TO_FIRST_SCREEN, nl=False)


def ask_privately(question: str, parse: Callable[[str], str], default: str | None = None) -> str:
    """Ask for a secret that is too long to type unseen. It is shown only where it can be erased afterwards."""
    questions = Questions(is_asking=True)
    if not can_erase():
        return questions.text(question, default, parse, secret=has_terminal())
    with private_screen():
        return questions.text(question, default, parse)


@contextmanager
def _prefilled(text: str) -> Iterator[None]:
    try:
        import readline  # noqa: PLC0415 - it changes how all later input is read
    except ImportError:  # some builds of Python lack it
        yield
        return
    readline.set_startup_hook(lambda: readline.insert_text(text))
    try:
        yield
    finally:
        readline.set_startup_hook()


@dataclass(frozen=True)
class Questions:
    """Without `is_asking`, each question has its default as its answer."""

    is_asking: bool

    def text(
        self, question: str, default: str | None = None, parse: Callable[[str], str] = str, *, secret: bool = False
    ) -> str:
        """Return what `parse` makes of the answer. If it raises StoreError or ValueError, say why and ask again.

        A terminal offers the refused answer for correction, unless it is `secret`.
        """
        if not self.is_asking:
            return parse(default or "")
        typed = ""
        while True:
            with _prefilled(typed) if typed and not secret else nullcontext():
                typed = click.prompt(question, default, hide_input=secret, show_default=bool(default) and not secret)
            try:
                return parse(typed.strip())
            except (StoreError, ValueError) as error:
                click.echo(str(error))

    def confirm(self, question: str, *, default: bool) -> bool:
        """Return whether the answer is yes."""
        return click.confirm(question, default) if self.is_asking else default
