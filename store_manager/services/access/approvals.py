"""Approvals: a colleague's PIN allows one request that the caller's own role does not.

Invariant: an approval has at most one effect. It names the digest of one request of one caller. If that request has an
idempotency key, the digest includes the key, and repeats find the first outcome. Otherwise a conditional write uses the
approval up before the request is processed. If the process dies after that, the colleague has to approve again.

What a request does also depends on its order or card. So an approval ends when these are changed after it was given.
"""

from __future__ import annotations

from datetime import timedelta
from typing import TYPE_CHECKING
from uuid import UUID, uuid4

from store_manager import clocks
from store_manager.dao import approvals as approval_rows
from store_manager.dao import clock_resets as clock_reset_rows
from store_manager.errors import ApprovalInvalid
from store_manager.models.staff import Approval
from store_manager.services.access import callers, staff
from store_manager.services.requests import outcomes

if TYPE_CHECKING:
    from datetime import datetime

    from store_manager.models import StaffMember

MINUTES = 10
"""How long an approval lasts."""


def create(approver: StaffMember, request_digest: str) -> Approval:
    """Record that a person, whose PIN was checked, allows the request with this digest."""
    approval = Approval(
        approval_id=uuid4(),
        request_digest=request_digest,
        pin_id=approver.pin_id,
        ends_at=clocks.now() + timedelta(minutes=MINUTES),
    )
    with outcomes.preparing():  # nobody was told its id
        approval_rows.insert(approval)
    return approval


def use(approval_id: UUID, request_digest: str, *, is_repeatable: bool) -> tuple[StaffMember, datetime]:
    """Return who has approved this request, and when (naive UTC). Raises `ApprovalInvalid`."""
    approval = approval_rows.find(approval_id)
    if approval is None or approval.request_digest != request_digest:
        raise ApprovalInvalid("This approval was not given for this request.")
    approver = next((member for member in staff.list_all() if member.pin_id == approval.pin_id), None)
    if approver is None or approval.ends_at <= clocks.now():
        raise ApprovalInvalid("This approval has ended.")
    with outcomes.preparing():
        if not is_repeatable and not approval_rows.use(approval):
            raise ApprovalInvalid("This approval was used already.")
    return approver, approval.ends_at - timedelta(minutes=MINUTES)


def require_unchanged(thing: str, changed_at: datetime) -> None:
    """Raise `ApprovalInvalid` if the present request was approved before this change (naive UTC) of what it acts on."""
    caller = callers.caller()
    if (
        caller
        and caller.approved_at
        and caller.approved_at < changed_at
        and not clock_reset_rows.is_left_behind(changed_at)
    ):
        raise ApprovalInvalid(f"The {thing} was changed after this approval was given.")
