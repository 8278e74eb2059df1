"""Idempotency keys: a repeated request finds the outcome of the first one, in any process and after any restart.

There is no table of keys. The id of the created resource is derived from the key, and the resource's row contains a
digest of the request. So the row says whether the request was received before, whether it is still being processed, and
how it ended. A request that was refused without a change has no row, and is decided again.

Two callers may choose the same key, such as a receipt number. So the digest of such a key also names its caller, and
another caller is refused. The id does not depend on the caller: a repeated request can never create a second resource.
"""

from __future__ import annotations

import hashlib
import re
from dataclasses import dataclass
from typing import TYPE_CHECKING
from uuid import UUID, uuid5

from store_manager import clocks
from store_manager.dao import clock_resets as clock_reset_rows
from store_manager.database import context
from store_manager.errors import KeyInUse, KeyReused, KeySpent
from store_manager.services.text import actor_names, normalization

if TYPE_CHECKING:
    from collections.abc import Callable
    from datetime import datetime, timedelta

KEY_NAMESPACE = UUID("5d9a1c9e-7f0b-4c39-9a53-0f3f7a6f6f11")
"""Ids that follow from keys are derived in this space; a new one would forget every key."""

_UNIQUE = re.compile(r"[0-9a-f]{8}(-?[0-9a-f]{4}){3}-?[0-9a-f]{12}", re.IGNORECASE)
"""A UUID or 32 hexadecimal digits, which two callers do not choose by chance."""

_OF_WEB_SHOP = "web-"
"""Begins the owner of a web shop's key, so that a person or another role of the same name is another caller."""

DELIVERY_KEY = "delivery."
_OF_DELIVERY = re.compile(rf"{re.escape(DELIVERY_KEY)}[0-9a-f]{{40}}-\d+")
"""The key of a piece of a supplier's document. It has one batch, whether that is against a purchase order or not."""


@dataclass
class IdempotencyKey:
    """The key of one request.

    `resource_id` is derived from the key, `digest` from the request; `lease` is how long the first call may take.
    `replayed` is set once the outcome of the first call was found. `former_id` is the id that version 0.1.0 derived
    from a key in quotes, which it took for another key. `owner` is what `owner_of` returns; the digest ends with it.
    """

    resource_id: UUID
    digest: str
    lease: timedelta
    replayed: bool = False
    former_id: UUID | None = None
    owner: str = ""
    is_fresh: bool = False
    """Whether the id was just made at random, so that there is no first call to look for."""

    def __post_init__(self) -> None:
        """Add the owner to the digest, which services store."""
        if self.owner:
            self.set_body_digest(self.body_digest)

    def set_body_digest(self, body_digest: str) -> None:
        """Identify the request by this digest, and keep the owner."""
        self.digest = f"{body_digest}:{self.owner}" if self.owner else body_digest

    @property
    def body_digest(self) -> str:
        """The digest without the owner."""
        return self.digest.partition(":")[0]

    @property
    def ids(self) -> tuple[str, str]:
        """The id and the former one, as text."""
        return str(self.resource_id), str(self.former_id)

    def recall(self, is_used: Callable[[UUID], bool]) -> None:
        """Use the former id if a first call was recorded under it."""
        if self.former_id is not None and is_used(self.former_id):
            self.resource_id = self.former_id

    def require_same_request(self, digest: str | None, *, by: str | None = None) -> None:
        """Raise `KeyReused` unless this is the stored digest of the same request from the same caller.

        `by` is the name of the first caller if the row has it, for digests that were stored without an owner.
        """
        body_digest, _, owner = (digest or "").partition(":")
        self._require_owner(owner or _hash_caller(by))
        if digest is None or body_digest != self.body_digest:
            raise KeyReused("This idempotency key was used for another request; use a new key.")

    def require_same_caller(self, by: str | None) -> None:
        """Raise `KeyReused` unless this caller may repeat what `by` did. For rows that store no digest."""
        self._require_owner(_hash_caller(by))

    def _require_owner(self, owner: str) -> None:
        # A repeat returns the resource, so a web shop may not even repeat a key that has no owner.
        if self.owner.startswith(_OF_WEB_SHOP) and owner != self.owner:
            raise KeyReused("Another caller has used this idempotency key. That may be your former access key.")
        if self.owner and owner not in ("", self.owner):
            raise KeyReused("Another caller has used this idempotency key; use a UUID, or a prefix of your own.")

    def require_lease_over(self, started_at: datetime) -> None:
        """Raise `KeyInUse` while the first call, started at this time (naive UTC), may still be running."""
        if clocks.now() < started_at + self.lease and not clock_reset_rows.is_left_behind(started_at):
            raise KeyInUse("The first request with this idempotency key is still being processed.")

    def mark_replayed(self) -> None:
        """Note that the outcome of the first call was found."""
        self.replayed = True
        context.note_change()


def owner_of(key: str, caller_name: str | None, web_shop: str | None = None) -> str:
    """Return what identifies the only caller who may repeat a key, or "" if every caller may.

    The name counts, so a new access key or sign-in changes nothing. A unique key has no owner: a till may send its
    waiting sales after a colleague has signed in. Each key of a `web_shop` has an owner.
    """
    if web_shop:
        return _OF_WEB_SHOP + _hash_name(web_shop)
    return "" if _UNIQUE.search(key) else _hash_name(caller_name)


def _hash_caller(signature: str | None) -> str:
    return _hash_name(signature and actor_names.caller_in(signature))


def _hash_name(name: str | None) -> str:
    return hashlib.sha256(normalization.normalize_code(name).encode()).hexdigest()[:16] if name else ""


def derive_id(call: str, key: str) -> UUID:
    """Return the id that follows from a key for a call of the API, such as `POST /products`."""
    return uuid5(KEY_NAMESPACE, key if _OF_DELIVERY.fullmatch(key) else f"{call}\n{key}")


def key_spent_error() -> KeySpent:
    """Return the error for a key whose first call was abandoned: it changed nothing, and never will."""
    return KeySpent("The first request with this idempotency key was abandoned and changed nothing; use a new key.")
