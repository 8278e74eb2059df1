"""The protocol by which every document changes (ADR 030).

A document is one partition with a `version` and the flag `settled`. A step writes an intent, *decides* by a write on
the version, and then *settles*: it applies its effects, each of which is idempotent, and sets the flag.

Invariant: only a settled document takes a step, so only the effects of its last step can be missing.
"""

from __future__ import annotations

import time
from dataclasses import dataclass
from typing import TYPE_CHECKING, Protocol

from store_manager.dao import conditional
from store_manager.errors import Conflict, Contended, ReferenceInvalid, RequestInvalid
from store_manager.services.access import approvals
from store_manager.services.requests.optimistic_locking import check_version

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable
    from uuid import UUID

    from store_manager.models.consignments import ConsignmentRow
    from store_manager.models.orders import OrderRow
    from store_manager.services.requests.idempotency_keys import IdempotencyKey


class Document(Protocol):
    """The rows of one partition."""

    @property
    def head(self) -> OrderRow | ConsignmentRow:
        """The row with `version`, `settled` and `updated_at`."""


@dataclass(frozen=True)
class DocumentKind[D: Document]:
    """How to read and settle the documents of one kind. `noun` names them in messages."""

    noun: str
    read: Callable[[UUID], D]
    """Returns a document with every step that was decided, or raises `NotFound`."""
    step_keys_of: Callable[[D], Iterable[str | None]]
    """Returns the `step_key_of` each request that made a step."""
    ensure_settled: Callable[[D], D]
    require_changeable: Callable[[D], None] = lambda _: None
    """Raises for a document that takes no step at all."""
    is_busy: Callable[[D], bool] = lambda _: False
    """Tells whether to wait for the call that left a document unsettled, because settling would undo its work."""

    def advance(
        self,
        document_id: UUID,
        version: int | None,
        key: IdempotencyKey | None,
        step: Callable[[D], D | None],
        first: D | None = None,
    ) -> D:
        """Apply a step to the settled document, once for each key, and return the document.

        The step returns None if another call has changed the document first. It is then tried on the new version.
        `first` is the document for the first attempt, if the caller has read it.
        Raises `NotFound`, `VersionStale`, `KeyReused`, `ApprovalInvalid`, and as the step.
        """
        for pause_s in conditional.attempts(pause=False):
            document, first = first or self.read(document_id), None
            head = document.head
            if any(is_repeated(key, step_key) for step_key in self.step_keys_of(document)):
                return self.ensure_settled(document)
            check_version(head.version, version)
            self.require_changeable(document)
            approvals.require_unchanged(self.noun, head.updated_at)
            if head.settled:
                try:
                    if changed := step(document):
                        return changed
                except Conflict, ReferenceInvalid, RequestInvalid:
                    # Another call with this key may have used up a card or a stock. It has then made its step first.
                    if key is None or self.read(document_id).head.version == head.version:
                        raise
            elif not self.is_busy(document):
                self.ensure_settled(document)
                continue
            time.sleep(pause_s)
        raise Contended(f"Other requests keep changing this {self.noun}; nothing was changed.")


def step_key_of(key: IdempotencyKey | None) -> str:
    """Return what a document stores to recognise the request: its idempotency key and digest, or nothing."""
    return f"{key.resource_id} {key.digest}" if key else ""


def is_repeated(key: IdempotencyKey | None, step_key: str | None) -> bool:
    """Tell whether the step with this stored key was made by an earlier call with the same idempotency key.

    Raises `KeyReused` if that was another request.
    """
    resource_id, _, digest = (step_key or "").partition(" ")
    if key is None or resource_id not in key.ids:
        return False
    key.require_same_request(digest)
    key.mark_replayed()
    return True
