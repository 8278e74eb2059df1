"""Intents: a call that will change an order writes one first, so that recovery finds what a crash left unfinished."""

from __future__ import annotations

from contextlib import suppress
from dataclasses import dataclass, field
from typing import TYPE_CHECKING
from uuid import UUID, uuid4

from store_manager.dao import intents as intent_rows
from store_manager.database import context
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown

if TYPE_CHECKING:
    from collections.abc import Iterable
    from datetime import datetime

    from store_manager.database.queries import BatchPart

PLACING, ADVANCING, CHANGING = "placing", "advancing", "changing"
"""The scopes of intents: to place an order, to fulfil or cancel one, and to change one in another way."""

WITHDRAWAL_TIMEOUT_S = 10.0
"""No caller waits for a withdrawal."""


@dataclass(frozen=True)
class Intent:
    """The intent of one call to change an order.

    An intent has no effect on the order itself, so it does no harm if its write is lost or applied late. Each call has
    an intent of its own, and can withdraw it if it changed nothing: then recovery has nothing to check.
    """

    scope: str
    order_id: UUID
    at: datetime
    call_id: UUID = field(default_factory=uuid4)

    def write(self, *, others: Iterable[BatchPart] = ()) -> None:
        """Write the intent by a statement that makes `others`. Raises `DatabaseUnavailable` if it may be missing."""
        error = self.try_to_write(others=others)
        if error is not None:
            raise error

    def try_to_write(self, *, others: Iterable[BatchPart] = ()) -> DatabaseUnavailable | None:
        """Write the intent, and `others`; return the error if it may be missing."""
        try:
            intent_rows.note_intent(self.scope, self.order_id, self.at, self.call_id, others=others)
        except DatabaseUnavailable as error:
            return error
        except OutcomeUnknown as error:
            return DatabaseUnavailable("The database did not respond; nothing was changed.", **error.details)
        return None

    def withdraw(self) -> None:
        """Withdraw the intent, if the database answers; otherwise recovery checks the order and changes nothing."""
        with suppress(DatabaseUnavailable, OutcomeUnknown), context.deadline(WITHDRAWAL_TIMEOUT_S):
            intent_rows.forget_intent(self.scope, self.order_id, self.at, self.call_id)
