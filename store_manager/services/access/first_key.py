"""The first access key, whose secret the operator has chosen in `STORE_FIRST_KEY`.

Invariant: a store takes this setting at most once, so it never revives a key that was revoked or removed.
"""

from __future__ import annotations

from datetime import timedelta
from uuid import UUID

import structlog

from store_manager import clocks
from store_manager.dao import metadata as metadata_rows
from store_manager.errors import SettingError
from store_manager.models.access_keys import KEY, LASTING, AccessKey
from store_manager.services.access import callers, keys
from store_manager.services.system import restores

NAME, ROLE = "First key", "owner"

KEY_ID = UUID("7d1f0c52-6b3e-4a89-9c47-f1257e0a3b68")
"""The id is fixed, so that servers which start together compete for one row. A late write finds that row taken."""

SPENT = "first_key_spent"
"""The name of the metadata entry. It outlasts `keys clear`, which removes the rows of the keys."""

log = structlog.get_logger(__name__)


def require_well_formed(secret: str) -> None:
    """Raise SettingError, which does not show the secret, unless it has the form and the checksum of a key."""
    if not callers.is_well_formed(secret):
        raise SettingError(
            "STORE_FIRST_KEY is no access key, or has a mistyped character. It must be the line that "
            "`store-manager keys generate` prints",
            setting="STORE_FIRST_KEY",
        )


def is_allowed() -> bool:
    """Tell whether a store without keys may take the setting. A restored one can't know what was revoked later."""
    return metadata_rows.find(SPENT) is None and restores.find_time() is None


def spend() -> None:
    """Record that the store has had a key, so that it ignores the setting from now on."""
    metadata_rows.record(SPENT, clocks.now().isoformat())


def create_once(secret: str) -> None:
    """Give the store an owner's key with this secret, unless it has ever had a key. Safe to call at every start."""
    if is_allowed():
        if not any(key.kind in LASTING for key in keys.list_all()):
            keys.save_new(_make_row(secret))
        spend()
    digest = callers.digest_of(secret)
    if not any(key.digest == digest and key.revoked_at is None for key in keys.list_all()):
        log.warning("first_key_ignored", reason="The store has had a key, or was restored. Remove STORE_FIRST_KEY.")


def _make_row(secret: str) -> AccessKey:
    now = clocks.now()
    return AccessKey(
        key_id=KEY_ID,
        kind=KEY,
        name=NAME,
        role=ROLE,
        digest=callers.digest_of(secret),
        created_at=now,
        ends_at=now + timedelta(days=keys.DEFAULT_DAYS),
    )
