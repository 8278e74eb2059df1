"""Access keys: what proves who calls."""

from __future__ import annotations

from cassandra.cqlengine import columns

from store_manager.models.base import StoreModel
from store_manager.models.exposure import RARELY_SET, hidden, shown, writable

KEY, SESSION, LINK = "KEY", "SESSION", "LINK"
"""The kinds: a key that programs send, the key of a signed-in browser, and a link that signs one in, once."""

DEVICE, ENROLMENT = "DEVICE", "ENROLMENT"
"""Two kinds without a role: the key of a browser on which PINs work, and a link that enrols one, once."""

LASTING = (KEY, DEVICE)
"""The kinds whose rows never expire. A store that has such a row is closed."""


class AccessKey(StoreModel):
    """A key that lets a caller in. Serves: every process reads all of them every few seconds. Owned by LWT.

    A KEY or DEVICE stays when it has ended or was revoked: a store that ever had one never opens again by itself.
    Sessions and links expire.

    Partition size: 1 short row for each key, device, session and link; a few hundred in a large shop.
    """

    __table_name__ = "access_keys"
    __written_by__ = "store_manager.services.access.keys"

    scope = hidden(columns.Text(partition_key=True))
    key_id = shown(columns.UUID(primary_key=True), "The key's id, by which it is revoked")
    kind = shown(
        columns.Text(),
        "KEY: sent by a program; SESSION: of a signed-in browser; LINK: signs a browser in, once",
        example=KEY,
        nullable=False,
    )
    name = writable(
        columns.Text(),
        "Its holder, such as a person, a till or a web shop. Changes are recorded under this name",
        example="Marie",
        required=True,
        minLength=1,
        maxLength=60,
        format="code",
    )
    role = writable(
        columns.Text(),
        "What it may do: `viewer`, `clerk`, `manager`, `owner`, `monitor` or a role of `STORE_ROLES`. "
        "A key, but no link, can also have `webshop`",
        example="clerk",
        required=True,
        minLength=1,
        maxLength=60,
    )
    digest = hidden(columns.Text())
    """The SHA-256 of the secret, which is kept nowhere."""
    created_at = shown(columns.DateTime(), "When it was made, UTC", nullable=False)
    created_by = shown(columns.Text(), "Who created it; null if it was created by `store-manager keys`")
    ends_at = shown(columns.DateTime(), "When it expires, UTC", nullable=False)
    revoked_at = shown(columns.DateTime(), "When it was revoked, UTC; null if it was not")
    locations = writable(
        columns.Set(columns.Text), "The only locations at which it may work; empty for all", example=[], **RARELY_SET
    )
    session_digest = hidden(columns.Text())
    """Of a DEVICE: the SHA-256 of the secret of its present or last session."""
    session_ends_at = hidden(columns.DateTime())
    pin_id = hidden(columns.UUID())
    """Of a DEVICE: the PIN with which that session began."""
    lineage = hidden(columns.Set(columns.UUID))
    """Its own id, and those of all keys that it came from, also through people. Empty if it is older than 2.0.

    The whole line is stored, because the rows of links and sessions expire.
    """
