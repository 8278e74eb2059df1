"""Webhooks: add, list, test, resume, delete. `deliveries` sends their events."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple
from uuid import UUID, uuid4

from store_manager import clocks
from store_manager.dao import conditional
from store_manager.dao import webhooks as webhook_rows
from store_manager.database import context
from store_manager.errors import Conflict, Contended, WebhookNotFound
from store_manager.models.events import KINDS, MAX_WEBHOOKS, Webhook
from store_manager.models.text_enums import TextEnum
from store_manager.services.access import callers
from store_manager.services.events import feed, http_sender
from store_manager.services.system import restores

if TYPE_CHECKING:
    from collections.abc import Collection
    from datetime import datetime


class WebhookState(TextEnum):
    """Whether a webhook gets its events."""

    ACTIVE = "ACTIVE"
    FAILING = "FAILING"
    PAUSED = "PAUSED"
    PAUSED_BY_RESTORE = "PAUSED_BY_RESTORE"


HEALTHY = {"failing_since": None, "retry_at": None, "failed_until": None}
"""The columns of a webhook that has no failed delivery to repeat."""


class Shown(NamedTuple):
    """A webhook and its state."""

    row: Webhook
    state: str

    @property
    def kinds(self) -> list[str]:
        """The kinds of events that it gets."""
        return [kind for kind in KINDS if kind in (self.row.kinds or KINDS)]


def _show(row: Webhook, restored_at: datetime | None) -> Shown:
    if row.restored_at != restored_at:
        return Shown(row, WebhookState.PAUSED_BY_RESTORE)
    return Shown(
        row,
        WebhookState.PAUSED if row.is_paused else WebhookState.FAILING if row.failing_since else WebhookState.ACTIVE,
    )


def create(url: str, kinds: Collection[str], private_hosts: Collection[str]) -> Shown:
    """Add a webhook that gets these kinds, or all. Raises `RequestInvalid`, `Conflict`."""
    http_sender.check_url(url, private_hosts)
    if len(webhook_rows.list_all()) >= MAX_WEBHOOKS:
        raise Conflict(f"A store can have {MAX_WEBHOOKS} webhooks. Delete one first.")
    row = Webhook(
        webhook_id=uuid4(),
        url=url,
        kinds=set(kinds),
        secret=http_sender.make_secret(),
        created_at=clocks.now(),
        created_by=callers.caller_name(),
        position=feed.find_start(),
        restored_at=restores.find_time(),
        version=1,
        change_id=uuid4(),
    )
    webhook_rows.insert(row)
    return Shown(row, WebhookState.ACTIVE)


def list_all() -> list[Shown]:
    """Return all webhooks, oldest first."""
    found = sorted(webhook_rows.list_all(), key=lambda row: row.created_at)
    restored_at = restores.find_time() if found else None
    return [_show(row, restored_at) for row in found]


def get(webhook_id: UUID) -> Shown:
    """Return a webhook. Raises `WebhookNotFound`."""
    row = webhook_rows.find(webhook_id)
    if row is None:
        raise WebhookNotFound(f"There is no webhook {webhook_id}.")
    return _show(row, restores.find_time())


def send_test(webhook_id: UUID, private_hosts: Collection[str]) -> http_sender.Failure | None:
    """Post a message without events, also to a paused webhook. Raises `WebhookNotFound`."""
    row = get(webhook_id).row
    message = http_sender.Message(f"msg_{uuid4().hex}", http_sender.TEST, clocks.now())
    return http_sender.post(row, message, private_hosts, min(http_sender.TIMEOUT_S, context.require_time() / 2))


def resume(webhook_id: UUID) -> Shown:
    """Let a paused or failing webhook go on at once. Raises `WebhookNotFound`.

    If its position is too old or from before a restore, it starts again, and the endpoint is told so first.
    """
    for _ in conditional.attempts():
        row, state = get(webhook_id)
        values: dict[str, object] = {**HEALTHY, "is_paused": False}
        if state == WebhookState.PAUSED_BY_RESTORE or feed.has_expired(row.position):
            values |= {"position": feed.find_start(), "restored_at": restores.find_time(), "has_gap": True}
        if changed := webhook_rows.change(row, **values):
            return Shown(changed, WebhookState.ACTIVE)
    raise Contended("Other requests keep changing this webhook; nothing was changed.")


def delete(webhook_id: UUID) -> None:
    """Delete a webhook. Raises `WebhookNotFound`."""
    webhook_rows.delete(get(webhook_id).row)
