"""The intents that a request finishes itself, after its own work: those of the late costs that its goods bring.

The writer can't do it at once, because a replay waits for the order or the transfer that the writer has yet to settle.
Outside a request, and after a failure, recovery finishes them.
"""

from __future__ import annotations

from contextlib import contextmanager
from contextvars import ContextVar
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.services.documents.intents import Intent

_noted: ContextVar[list[Intent] | None] = ContextVar("follow_ups", default=None)


@contextmanager
def collecting() -> Iterator[list[Intent]]:
    """Collect the intents that are noted inside, also by threads that have a copy of the context."""
    intents: list[Intent] = []
    token = _noted.set(intents)
    try:
        yield intents
    finally:
        _noted.reset(token)


def note(intent: Intent) -> None:
    """Leave a written intent to the end of the present request, if there is one."""
    intents = _noted.get()
    if intents is not None:
        intents.append(intent)
