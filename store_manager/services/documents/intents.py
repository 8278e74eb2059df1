"""Intents: write-ahead records. A call writes one before it changes a document, so recovery finds interrupted work."""

from __future__ import annotations

from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from typing import TYPE_CHECKING
from uuid import UUID, uuid4

from store_manager.dao import intents as intent_rows
from store_manager.database import context
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown
from store_manager.services.requests import outcomes
from store_manager.utils import parallel

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator
    from datetime import datetime

    from store_manager.database.queries import BatchPart
    from store_manager.models.intents import Scope

WITHDRAWAL_TIMEOUT_S = 10.0
"""No caller waits for a withdrawal."""


@dataclass(frozen=True)
class Intent:
    """The intent of one call to change a document.

    An intent has no effect on the document itself, so it does no harm if its write is lost or applied late. Each call
    has an intent of its own, and can withdraw it if it changed nothing: then recovery has nothing to check.
    """

    scope: Scope
    document_id: UUID
    at: datetime
    call_id: UUID = field(default_factory=uuid4)

    def write(self, *, others: Iterable[BatchPart] = ()) -> None:
        """Write the intent by a statement that makes `others`. Raises `DatabaseUnavailable` if it may be missing."""
        with outcomes.preparing():
            intent_rows.note_intent(self.scope, self.document_id, self.at, self.call_id, others=others)

    def withdraw(self) -> None:
        """Withdraw the intent, if the database responds; otherwise recovery checks the document."""
        with suppress(DatabaseUnavailable, OutcomeUnknown), context.deadline(WITHDRAWAL_TIMEOUT_S):
            intent_rows.forget_intent(self.scope, self.document_id, self.at, self.call_id)

    @contextmanager
    def around(self, url: str, others: Iterable[BatchPart] = ()) -> Iterator[None]:
        """Surround the writes to the document at this URL. Unless the block ends normally, recovery finishes it."""
        self.write(others=others)
        outcomes.locate(url)
        yield
        parallel.run_in_background(self.withdraw)
