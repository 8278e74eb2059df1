"""The rows of the webhooks."""

from __future__ import annotations

from typing import Any
from uuid import UUID, uuid4

from cassandra.query import UNSET_VALUE

from store_manager.dao import conditional
from store_manager.database.queries import param, params, prepare
from store_manager.models.events import Webhook

ALL = "all"
"""The one partition."""

_CHANGEABLE = Webhook.columns_except("scope", "webhook_id", "url", "kinds", "secret", "created_at", "created_by")
_ONE = Webhook.objects.filter(scope=ALL, webhook_id=param())
_LIST = prepare(Webhook.objects.filter(scope=ALL))
_FIND = prepare(_ONE)
_INSERT = prepare(Webhook.objects.if_not_exists().insert())
_CHANGE = prepare(_ONE.iff(version=param()).update(**params(*_CHANGEABLE)))
_DELETE = prepare(_ONE.iff(secret=param()).delete())


def list_all() -> list[Webhook]:
    """Return every webhook.

    Consistency: the read level. Idempotent. Partition: the only one.
    """
    return _LIST.all()


def find(webhook_id: UUID) -> Webhook | None:
    """Return a webhook, or None.

    Consistency: SERIAL. Idempotent. Partition: the only one.
    """
    return _FIND.one(webhook_id=webhook_id, level=conditional.SERIAL)


def insert(webhook: Webhook) -> None:
    """Write a webhook under its new id.

    Consistency: LWT on the absence of the row. Safe to send again. Partition: the only one.
    """
    conditional.apply(lambda: _INSERT.run(webhook, scope=ALL), lambda: True)


def change(webhook: Webhook, **values: Any) -> Webhook | None:
    """Change a webhook and return it; return None if it was changed or deleted since it was read.

    Consistency: LWT on `version`. Safe to send again. Partition: the only one.
    """
    after = webhook.replace(**values, version=webhook.version + 1, change_id=uuid4())
    kept = {name: UNSET_VALUE for name in _CHANGEABLE if getattr(after, name) == getattr(webhook, name)}
    is_written = conditional.apply(
        lambda: _CHANGE.run(after, if_version=webhook.version, **kept),
        lambda: conditional.has_written(find(webhook.webhook_id), after.change_id, after.version),
    )
    return after if is_written else None


def delete(webhook: Webhook) -> None:
    """Delete a webhook in any version.

    Consistency: LWT on the secret, which never changes. Safe to send again. Partition: the only one.
    """
    conditional.apply(lambda: _DELETE.run(webhook, if_secret=webhook.secret), lambda: True)
