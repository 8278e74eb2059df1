"""Runs parts of a request in parallel."""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from contextvars import copy_context
from functools import cache, partial
from itertools import islice
from typing import TYPE_CHECKING, Any, overload

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator, Sequence


THREADS = 256
"""Enough for 64 `HTTP_THREADS`: each request runs at most four parts beside the one in its own thread."""


@overload
def run[T, SecondT](
    first: Callable[[], T], second: Callable[[], SecondT], /, *, pool: str = ...
) -> tuple[T, SecondT]: ...
@overload
def run[T, SecondT, ThirdT](
    first: Callable[[], T], second: Callable[[], SecondT], third: Callable[[], ThirdT], /, *, pool: str = ...
) -> tuple[T, SecondT, ThirdT]: ...
@overload
def run[T](first: Callable[[], T], /, *others: Callable[[], T], pool: str = ...) -> tuple[T, ...]: ...
def run(first: Callable[[], Any], /, *others: Callable[[], Any], pool: str = "parallel") -> tuple[Any, ...]:
    """Run these functions in parallel and return their results; raise the error of the first one that failed.

    All have ended when it returns. Each runs with the caller's deadline and consistency levels, and counts its
    statements into the caller's statistics. Code that may itself run in a pool names another `pool`, so that it never
    waits for its own thread.
    """
    futures = [_pool(pool).submit(copy_context().run, other) for other in others]
    try:
        return (first(), *(future.result() for future in futures))
    finally:
        for future in futures:
            future.exception()  # waits for the end


def run_each[T](function: Callable[[T], object], items: Sequence[T], *, at_once: int, pool: str) -> None:
    """Call a function with each item, in at most `at_once` threads; otherwise as `run`."""
    waiting = iter(items)  # shared: each thread takes the next item

    def work() -> None:
        for item in waiting:
            function(item)

    run(*[work] * max(1, min(at_once, len(items))), pool=pool)


def read_each[T, ResultT](
    read: Callable[[T], ResultT], items: Iterable[T], at_once: int = 8
) -> Iterator[tuple[T, ResultT]]:
    """Yield each item with its result, in order. Only `at_once` results are read together and held in memory."""
    waiting = iter(items)
    while some := list(islice(waiting, at_once)):
        yield from zip(some, run(*(partial(read, item) for item in some)), strict=True)


def read_ahead[T](pages: Iterator[T]) -> Iterator[T]:
    """Yield the pages, and read each next one while the caller works. A caller that stops early wastes one read."""

    def read_next() -> list[T]:
        return list(islice(pages, 1))

    found = read_next()
    while found:
        following = _pool("read-ahead").submit(copy_context().run, read_next)
        yield found[0]
        found = following.result()


def run_in_background(function: Callable[[], Any]) -> None:
    """Run a function that may fail or be left out, without the caller's deadline and statistics."""
    with suppress(RuntimeError):  # no thread can be started; what the caller has done still counts
        _pool("parallel").submit(function)


@cache
def _pool(name: str) -> ThreadPoolExecutor:
    return ThreadPoolExecutor(THREADS, thread_name_prefix=name)
