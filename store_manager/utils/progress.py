"""Shows what a long command is doing: in one changing line on a terminal, and in plain lines elsewhere."""

from __future__ import annotations

import sys
import threading
import time
from contextlib import contextmanager, nullcontext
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
            click.echo(f"In progress: {describe()}", err=True)
            pause_s = LINE_EVERY_S

    printer = threading.Thread(target=print_lines, name="progress", daemon=True)
    printer.start()
    try:
        yield
    finally:
        ended.set()
        printer.join()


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
