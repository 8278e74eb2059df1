"""Shows what a long command is doing: in one changing line on a terminal, and in plain lines elsewhere."""

from __future__ import annotations

import sys
import threading
from contextlib import contextmanager, nullcontext
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING

import click
from rich.console import Console
from rich.progress import (
    BarColumn,
    MofNCompleteColumn,
    Progress,
    SpinnerColumn,
    TextColumn,
    TimeElapsedColumn,
    TimeRemainingColumn,
)

from store_manager.utils import journald

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

LINE_EVERY_S = 10
"""How often the rows are counted aloud if the output is not a terminal."""

FIRST_LINE_AFTER_S = 0.5
"""A task that ends sooner says nothing there."""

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
def showing_task(title: str, total: int | None = None) -> Iterator[Callable[[int], None]]:
    """Yield a function that adds to what a task has done.

    A terminal shows a bar. If the output is a file or a pipe, lines go to stderr, also while the task reports nothing.
    """
    numbers = [TimeElapsedColumn()] if total is None else [MofNCompleteColumn(), TimeRemainingColumn()]
    columns = TextColumn("{task.description}"), BarColumn(), *numbers
    is_terminal = sys.stdout.isatty()
    with Progress(*columns, transient=True, disable=not is_terminal) as bar:
        task_id = bar.add_task(title, total=total)
        [task] = bar.tasks

        def describe() -> str:
            done = f"{task.completed:,.0f}"
            if total is not None:
                return f"{title}, {done} of {total:,}"
            return f"{title}, {done} so far" if task.completed else title

        with nullcontext() if is_terminal else _printing_lines(describe):
            yield partial(bar.advance, task_id)


@contextmanager
def _printing_lines(describe: Callable[[], str]) -> Iterator[None]:
    ended = threading.Event()

    def print_lines() -> None:
        pause_s = FIRST_LINE_AFTER_S
        while not ended.wait(pause_s):
            if text := describe():
                click.echo(f"In progress: {text}", err=True)
                pause_s = LINE_EVERY_S

    printer = threading.Thread(target=print_lines, name="progress", daemon=True)
    printer.start()
    try:
        yield
    finally:
        ended.set()
        printer.join()


@dataclass
class _Step:
    name: str
    rows: int = 0

    def move_to(self, name: str, rows: int) -> None:
        self.name = name
        self.rows = rows

    def __str__(self) -> str:
        return f"{self.name}, {self.rows:,} so far" if self.rows else self.name


@contextmanager
def showing_rows(first_step: str = "") -> Iterator[Callable[[str, int], None]]:
    """Yield a function that shows a step of a backup or restore, and its rows so far.

    If the output is not a terminal, lines go to stderr from the first step on, also while a step reports nothing.
    """
    step = _Step(first_step)
    columns = SpinnerColumn(), TimeElapsedColumn(), TextColumn("{task.fields[step]}")
    with Progress(*columns, console=console, transient=True, disable=not console.is_terminal) as bar:
        bar.add_task("", step=step)
        with nullcontext() if console.is_terminal else _printing_lines(partial(str, step)):
            yield step.move_to
