"""Move the search index to partitions that stay small.

Every product and user gets its rows in `search_terms`, while the store sells. The table `words` stays in use for old
servers until `store-manager audit --finish-upgrade`. An e-mail address with a sharp s or a final sigma in its domain
gets the claim by which it is found from now on.
"""

from __future__ import annotations

from datetime import UTC, datetime
from typing import TYPE_CHECKING, Any
from uuid import uuid4

from store_manager.schema.moves import Create, Migrating, create, identity_of_email

if TYPE_CHECKING:
    from collections.abc import Mapping


def migrate(step: Migrating) -> None:
    """Note from when on new servers must copy the changes of old ones, then write what is there."""
    step.record_fact("words_copied_until", datetime.now(UTC).replace(tzinfo=None).isoformat())
    step.rebuild("search_terms")
    step.backfill("e-mail domains", table="users", columns=("email", "state"), write=claim_email)


def claim_email(user: Mapping[str, Any]) -> Create | None:
    """Claim an address whose domain was taken for another one. The former claim stays, for old servers."""
    value = identity_of_email(user["email"] or "")
    if user["state"] != "ACTIVE" or value == value.casefold():
        return None
    return create("claims", {"kind": "email", "value": value, "holder_id": user["user_id"], "claim_id": uuid4()})
