"""The rows of the mails and their listing."""

from __future__ import annotations

from datetime import date, timedelta
from operator import attrgetter
from typing import TYPE_CHECKING, Any
from uuid import uuid4

from cassandra.query import UNSET_VALUE

from store_manager.dao import conditional
from store_manager.dao import listings as listing_rows
from store_manager.dao.versioned import VersionedRows
from store_manager.database.queries import param, params, prepare
from store_manager.models.mails import KEPT, Mail, MailListing

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator, Mapping
    from datetime import datetime

BODIES = ("html_body", "text_body", "xml_body")

_CHANGEABLE = Mail.columns_except("mail_id", "version", "change_id")
_ROWS = VersionedRows(Mail, unlisted=BODIES)
find, find_many, insert = _ROWS.find, _ROWS.find_many, _ROWS.insert

_CHANGE = prepare(
    Mail.objects.filter(mail_id=param())
    .ttl(param())
    .iff(version=param())
    .update(**params(*_CHANGEABLE, "version", "change_id"))
)
_LIST = prepare(MailListing.objects.insert())
_ENTRIES = prepare(
    MailListing.objects.filter(
        scope=param(), day=param(), position__gt=param("after"), position__lt=param("before")
    ).limit(None)
)

_KEYS = prepare(
    MailListing.objects.filter(scope__in=param("scopes"), day__in=param("days"), position__gt=param("after"))
    .only(["scope", "position", "key"])
    .limit(None)
)


def change(mail: Mail, values: Mapping[str, Any], now: datetime) -> Mail | None:
    """Write the next version of a mail and return it; return None if the mail has changed since it was read.

    The columns of a mail expire together. So a new `queued_at` writes all of them, and needs a mail with its bodies.

    Consistency: LWT on `version`. Safe to send again. Partition: (mail_id).
    """
    left = values.get("queued_at", mail.queued_at) + KEPT - now
    others = {} if "queued_at" in values else {name: UNSET_VALUE for name in _CHANGEABLE if name not in values}
    changed = mail.replace(**values, version=mail.version + 1, change_id=uuid4())
    is_applied = conditional.apply(
        lambda: _CHANGE.run(changed, **others, if_version=mail.version, ttl=max(int(left.total_seconds()), 1)),
        lambda: conditional.has_written(find(mail.mail_id, serial=True), changed.change_id, changed.version),
    )
    return changed if is_applied else None


def position_of(mail: Mail) -> str:
    """Return where a mail stands in the listing."""
    return f"{listing_rows.time_of(mail.queued_at)}/{mail.mail_id}"


def add_to_listing(mail: Mail, scopes: Iterable[str]) -> None:
    """List a mail at its `queued_at`.

    Consistency: the write level. Idempotent. Partitions: each (scope, day).
    """
    for scope in scopes:
        _LIST.run(scope=scope, day=mail.queued_at.date(), position=position_of(mail), key=mail.mail_id)


def list_entries(scopes: list[str], since: datetime, until: datetime) -> list[MailListing]:
    """Return the entries of a few small scopes from `since` to the end of the day of `until`, newest first.

    Consistency: the read level. Idempotent. Partitions: each (scope, day), in one statement.
    """
    days = [since.date() + timedelta(days=number) for number in range((until.date() - since.date()).days + 1)]
    entries = _KEYS.all(scopes=scopes, days=days, after=listing_rows.time_of(since))
    return sorted(entries, key=attrgetter("position"), reverse=True)


def walk(scope: str, since: datetime, until: datetime, before: str = listing_rows.AFTER_ALL) -> Iterator[MailListing]:
    """Yield the entries from `since` to the end of the day of `until` that lie before a position, newest first.

    Consistency: the read level. Idempotent. Partitions: (scope, day), one after the other.
    """
    day = min(until.date(), date.fromisoformat(before[:10]))
    while day >= since.date():
        yield from _ENTRIES.all(scope=scope, day=day, after=listing_rows.time_of(since), before=before)
        day -= timedelta(days=1)
