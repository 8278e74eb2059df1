"""Approvals over HTTP: how a refusal names its request, and how the header `Approval` is checked against it."""

from __future__ import annotations

import hashlib
import json
from typing import TYPE_CHECKING

from flask import request

from store_manager.errors import ApprovalInvalid, FieldError, RequestInvalid
from store_manager.http import requests
from store_manager.http.contexts import store
from store_manager.services.access import approvals

if TYPE_CHECKING:
    from store_manager.services.access.callers import Caller

HEADER, ENVIRON_KEY = "Approval", "HTTP_APPROVAL"

IS_APPROVABLE = "store_manager.is_approvable"
"""The key, in the WSGI environment, that says whether a colleague may approve the operation."""

REQUEST_FORM = "^[a-z_]{1,60}:[0-9a-f]{64}$"
"""An `approval_request`: the operation that the caller's role lacks, and the digest of the request."""


def describe_request(caller: Caller, operation: str) -> dict[str, str]:
    """Return the `approval_request` of a refusal, or nothing if no colleague can approve this request."""
    return {"approval_request": f"{operation}:{_digest_request(caller)}"} if _can_be_approved(caller) else {}


def apply(caller: Caller, *, is_keyed: bool) -> Caller:
    """Return the caller with the approver of the header, at the locations that both have.

    Raises `ApprovalInvalid` and `RequestInvalid`.
    """
    errors: list[FieldError] = []
    approval_id = requests.read_id(HEADER, request.environ[ENVIRON_KEY], errors)
    if approval_id is None:
        raise RequestInvalid("1 field is not valid", errors)
    if not _can_be_approved(caller):
        raise ApprovalInvalid("Nobody can approve this request.")
    store().connector.require()
    is_repeatable = is_keyed and requests.KEY_HEADER in request.headers
    approver, approved_at = approvals.use(approval_id, _digest_request(caller), is_repeatable=is_repeatable)
    shared = tuple(sorted(approver.locations.intersection(caller.locations or approver.locations)))
    if approver.locations and not shared:
        raise ApprovalInvalid(f"{approver.name} works at other locations.")
    return caller._replace(
        approver_name=approver.name,
        approver_role=approver.role,
        approved_at=approved_at,
        locations=shared or caller.locations,
    )


def _can_be_approved(caller: Caller) -> bool:
    return caller.staff_id is not None and request.environ[IS_APPROVABLE]


def _digest_request(caller: Caller) -> str:
    """Return what identifies the present request, its person and its device."""
    headers = [request.headers.get(name) for name in (requests.KEY_HEADER, *requests.PRECONDITIONS.values())]
    head = json.dumps([str(caller.staff_id), str(caller.key_id), request.method, request.full_path, *headers])
    return hashlib.sha256(head.encode() + requests.read_bytes(store().settings.max_body_bytes)).hexdigest()
