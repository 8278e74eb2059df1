"""Access keys: make, list, revoke. How they let callers in is in `store_manager.services.access.callers`."""

from __future__ import annotations

from contextlib import suppress
from datetime import timedelta
from functools import partial
from typing import TYPE_CHECKING, NamedTuple
from uuid import UUID, uuid4

from store_manager import clocks
from store_manager.dao import access_keys as access_key_rows
from store_manager.errors import (
    AccessKeyLimit,
    AccessKeyNotFound,
    Conflict,
    DatabaseUnavailable,
    OutcomeUnknown,
    SignInLinkSpent,
)
from store_manager.models.access_keys import DEVICE, ENROLMENT, KEY, LASTING, LINK, SESSION, AccessKey
from store_manager.models.changes import ACCESS_KEY, CREATED, REVOKED, Change
from store_manager.services.access import callers, makers, pins
from store_manager.services.indexes import change_log, change_plans
from store_manager.services.requests import outcomes
from store_manager.services.text import normalization

if TYPE_CHECKING:
    from collections.abc import Collection
    from datetime import datetime

DEFAULT_DAYS, MAX_DAYS = 365, 3650
"""How long a key lasts."""

MAX_KEYS_OF_NAME = 2
"""The old key and the new one, so that a program changes its key without a gap. More would be forgotten ones."""

LINK_MINUTES = 15
"""How long a link signs somebody in: as long as it takes to fetch the phone."""

CODE_LENGTH = 12
"""The secret of a link is made from a code of 60 random bits, which people can type into an installed app.

A million guesses a second for `LINK_MINUTES` have a chance of one in a billion. So the code needs no count of wrong
guesses, which all processes would have to share, and by which a stranger could lock the owner out.
"""

EXTRA_TTL_S = 3600
"""How much longer a row lasts than its key: the clocks of the nodes and of the services may differ."""


class NewKey(NamedTuple):
    """A key that was just made, with its secret, which nothing keeps."""

    key: AccessKey
    secret: str
    code: str | None = None
    """Of a link: what people can type in place of its secret."""


def create(name: str, role: str, days: int = DEFAULT_DAYS, locations: Collection[str] = ()) -> NewKey:
    """Make a key. Raises AccessKeyLimit if the name has two already that have not ended, RequestInvalid for ours."""
    now, normalized = clocks.now(), normalization.normalize_code(name)
    alive = [key for key in list_all() if key.kind == KEY and key.revoked_at is None and key.ends_at > now]
    if sum(normalization.normalize_code(key.name) == normalized for key in alive) >= MAX_KEYS_OF_NAME:
        raise AccessKeyLimit(f"{name} has {MAX_KEYS_OF_NAME} keys already; revoke the one that is no longer used.")
    return insert(KEY, name, role, now + timedelta(days=days), locations)


def create_link(name: str, role: str, locations: Collection[str] = (), *, is_closed: bool = False) -> NewKey:
    """Make a link that signs one browser in.

    Raises Conflict while there is no key, and so nobody has to sign in, unless the store `is_closed` by its settings.
    """
    if not is_closed and not any(key.kind in LASTING for key in access_key_rows.list_all()):
        raise Conflict("This store has no access key yet, so nobody has to sign in. Create a key first.")
    return insert(LINK, name, role, clocks.now() + timedelta(minutes=LINK_MINUTES), locations)


def url_of(link: NewKey, store_url: str) -> str:
    """Return the address that signs a browser in, at a store that is reached by `store_url`.

    The secret stands after `#`, which browsers never send: no server, proxy or log on the way gets to see it, and a
    messenger that looks the address up for a preview does not use it up.
    """
    return f"{store_url}/sign-in#{link.secret}"


def read_link_secret(given: str) -> str:
    """Return the secret of a link, given that secret or the link's code."""
    is_code = sum(map(str.isalnum, given)) == CODE_LENGTH
    return callers.make_secret(pins.digest_of_code(given)) if is_code else given


def sign_in(link_id: UUID, hours: int) -> NewKey:
    """Exchange a link for the key of a signed-in browser. Raises SignInLinkSpent if it was used, even at this moment.

    The browser gets a new secret, whatever it had: nobody can sign others in under a key that they know themselves
    (session fixation).
    """
    return redeem(link_id, LINK, SESSION, timedelta(hours=hours))


def redeem(link_id: UUID, link_kind: str, kind: str, lifetime: timedelta) -> NewKey:
    """Put a key of this kind, with a new secret, in the place of a link. Raises SignInLinkSpent."""
    try:
        link = get(link_id)
    except AccessKeyNotFound as error:
        raise sign_in_link_spent_error() from error
    now, secret = clocks.now(), callers.make_secret()
    session = AccessKey(
        **{
            **vars(link),
            "kind": kind,
            "digest": callers.digest_of(secret),
            "created_at": now,
            "ends_at": now + lifetime,
        }
    )
    if link.kind != link_kind or link.ends_at <= now or not access_key_rows.exchange(link, session, _ttl_s(session)):
        raise sign_in_link_spent_error()
    return NewKey(session, secret)


def sign_in_link_spent_error() -> SignInLinkSpent:
    """Return the one error for a link that was used, has ended or never was one."""
    return SignInLinkSpent("This link is invalid, expired or already used.")


def insert(kind: str, name: str, role: str | None, ends_at: datetime, locations: Collection[str] = ()) -> NewKey:
    """Make a key of any kind. Raises RequestInvalid for a reserved name, AccessKeyNeeded for a revoked caller."""
    callers.require_usable_name(name)
    code = pins.make_code(CODE_LENGTH) if kind in (LINK, ENROLMENT) else None
    secret, maker = read_link_secret(code) if code else callers.make_secret(), callers.caller()
    key_id = uuid4()
    key = AccessKey(
        key_id=key_id,
        kind=kind,
        name=name,
        role=role,
        digest=callers.digest_of(secret),
        created_at=clocks.now(),
        created_by=None if maker is None else maker.name,
        ends_at=ends_at,
        locations=set(locations),
        lineage=makers.read_lineage(key_id),
    )
    save_new(key)
    if makers.read().is_revoked:
        revoke(key)
        raise callers.access_key_needed_error()
    return NewKey(key, secret, code)


def save_new(key: AccessKey) -> None:
    """Write a key and list that change, unless a key of its id exists."""
    change_plans.make(_describe(key, CREATED, key.created_at), partial(access_key_rows.insert, key, _ttl_s(key)))


def _describe(key: AccessKey, action: str, at: datetime) -> Change:
    limit = f"; locations: {', '.join(sorted(key.locations))}" if key.locations else ""
    details, by = f"kind: {key.kind}; role: {key.role}{limit}" if key.role else f"kind: {DEVICE}", callers.caller_name()
    return change_log.describe(ACCESS_KEY, key.key_id, at, action, made_by=by, label=key.name, details=details)


def _ttl_s(key: AccessKey) -> int:
    """Return how long what is written of a key now must last; 0 is forever."""
    return 0 if key.kind in LASTING else int((key.ends_at - clocks.now()).total_seconds()) + EXTRA_TTL_S


def list_all() -> list[AccessKey]:
    """Return all keys, newest first, also those that have ended or were revoked."""
    return sorted(access_key_rows.list_all(), key=lambda key: key.created_at, reverse=True)


def get(key_id: UUID) -> AccessKey:
    """Return a key. Raises AccessKeyNotFound."""
    for key in access_key_rows.list_all():
        if key.key_id == key_id:
            return key
    raise AccessKeyNotFound(f"There is no access key {key_id}.")


def end_session(key: AccessKey) -> None:
    """Sign out: revoke the session of a link, or end that of a device, which stays enrolled. A KEY stays."""
    if key.kind == SESSION:
        revoke(key)
    elif key.kind == DEVICE:
        # A new digest, which no secret has. The write is refused only if this session has been replaced or revoked.
        ended = key.replace(session_digest=uuid4().hex, session_ends_at=clocks.now(), pin_id=None)
        outcomes.locate("/session")
        access_key_rows.set_session(key, ended)


def end_former_session(key_id: UUID) -> None:
    """End the session of a browser that has just got another one; without a response, it ends by itself."""
    with suppress(AccessKeyNotFound, DatabaseUnavailable, OutcomeUnknown):
        end_session(get(key_id))


def revoke_if_possible(key_id: UUID) -> None:
    """Revoke a key whose only holder has just got another one, if the database responds."""
    with suppress(AccessKeyNotFound, DatabaseUnavailable, OutcomeUnknown):
        revoke(get(key_id))


def remove(key: AccessKey) -> None:
    """Remove a key, and that there ever was one. Without any, a store on loopback opens at its next start."""
    access_key_rows.delete(key)


def revoke(key: AccessKey) -> None:
    """Revoke a key, if it was not revoked before. Every process heeds it within `callers.MAX_AGE_S`.

    Raises AccessKeyNotFound if it is gone.
    """
    while key.revoked_at is None:
        at = clocks.now()
        outcomes.locate("/keys")
        if change_plans.make(_describe(key, REVOKED, at), partial(access_key_rows.revoke, key, at, _ttl_s(key))):
            return
        key = get(key.key_id)  # a link that was used since it was read is a session now
