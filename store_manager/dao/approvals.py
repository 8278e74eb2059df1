"""The rows of the approvals."""

from __future__ import annotations

from uuid import UUID, uuid4

from store_manager.dao import conditional
from store_manager.database.queries import NULL, param, prepare
from store_manager.models.staff import Approval

TTL_S = 24 * 3600
"""How long a row lasts: much longer than the approval, because the clocks of nodes and servers may differ."""

_ONE = Approval.objects.filter(approval_id=param())

_FIND = prepare(_ONE)
_INSERT = prepare(Approval.objects.if_not_exists().ttl(param()).insert())
_USE = prepare(_ONE.iff(request_digest=param(), use_id=NULL).ttl(param()).update(use_id=param()))


def find(approval_id: UUID) -> Approval | None:
    """Return an approval, or None.

    Consistency: SERIAL. Idempotent. Partition: (approval_id).
    """
    return _FIND.one(approval_id=approval_id, level=conditional.SERIAL)


def insert(approval: Approval) -> bool:
    """Write a new approval; return whether it is there.

    Consistency: LWT on the absence of the row. Safe to send again. Partition: (approval_id).
    """
    return conditional.apply(lambda: _INSERT.run(approval, ttl=TTL_S), lambda: find(approval.approval_id) is not None)


def use(approval: Approval) -> bool:
    """Mark an approval as used; return whether this call was the first to do so.

    Consistency: LWT on `use_id`, which is set once. Safe to send again. Partition: (approval_id).
    """
    use_id = uuid4()
    return conditional.apply(
        lambda: _USE.run(approval, use_id=use_id, ttl=TTL_S, if_request_digest=approval.request_digest),
        lambda: (row := find(approval.approval_id)) is not None and row.use_id == use_id,
    )
