"""Shows what a long command is doing: in one changing line on a terminal, and in plain lines elsewhere."""

from __future__ import annotations

import time
from contextlib import contextmanager
from typing import TYPE_CHECKING

import click
from rich.console import Console
from rich.progress import Progress, SpinnerColumn, TextColumn, TimeElapsedColumn

from store_manager.utils import journald

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

LINE_EVERY_S = 10
"""How often the rows are counted aloud if the output is not a terminal."""

console = Console(stderr=True, highlight=False, soft_wrap=journald.is_wanted())


@contextmanager
def showing_steps(title: str) -> Iterator[Callable[[str], None]]:
    """Yield a function that shows a step: on a terminal each one replaces the last, elsewhere each is a line."""
    if not console.is_terminal:
        console.print(title)
        yield console.print
        return
    with console.status(title) as status:
        yield status.update


@contextmanager
def showing_rows() -> Iterator[Callable[[str, int], None]]:
    """Yield a function that shows a step of a backup or restore, and its rows so far."""
    pause_s, shown_s = 0.1 if console.is_terminal else LINE_EVERY_S, time.monotonic()
    columns = SpinnerColumn(), TimeElapsedColumn(), TextColumn("{task.description}")
    with Progress(*columns, console=console, transient=True, disable=not console.is_terminal) as bar:
        task = bar.add_task("")

        def report(step: str, rows: int) -> None:
            nonlocal shown_s
            if time.monotonic() - shown_s > pause_s or (console.is_terminal and not rows):
                text, shown_s = f"{step}, {rows:,} so far" if rows else step, time.monotonic()
                bar.update(task, description=text)
                if not console.is_terminal:
                    click.echo(f"In progress: {text}", err=True)

        yield report
