"""Devices: browsers that are enrolled once, and on which the staff sign in by PIN.

A device is an access key without a role. Its row holds its one session, which each sign-in overwrites. So a revoked
device has no session, and hundreds of sign-ins a day leave no tombstones in the partition that every process reads.
"""

from __future__ import annotations

from datetime import timedelta
from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.dao import access_keys as access_key_rows
from store_manager.dao import conditional
from store_manager.errors import AccessKeyNotFound, Contended
from store_manager.models.access_keys import DEVICE, ENROLMENT
from store_manager.services.access import callers, keys
from store_manager.services.requests import outcomes
from store_manager.services.system import restores

if TYPE_CHECKING:
    from datetime import datetime
    from uuid import UUID

    from store_manager.models import AccessKey, StaffMember

LIFETIME = timedelta(days=keys.MAX_DAYS)

MAX_SESSION_HOURS = 12
"""People share a device, so the person who opens the shop must not find yesterday's manager signed in."""


def list_all() -> list[AccessKey]:
    """Return the devices and the unused links that enrol one, newest first."""
    now = clocks.now()
    found = (key for key in keys.list_all() if key.kind in (DEVICE, ENROLMENT))
    return [key for key in found if key.revoked_at is None and key.ends_at > now]


def create_link(name: str) -> keys.NewKey:
    """Make a link that enrols one browser under this name."""
    return keys.insert(ENROLMENT, name, None, clocks.now() + timedelta(minutes=keys.LINK_MINUTES))


def find_revoking_restore(secret: str) -> datetime | None:
    """Return the time of the last restore (naive UTC), unless the device with this secret was revoked after it."""
    restored_at, digest = restores.find_time(), callers.digest_of(secret)
    ends = (key.revoked_at or key.ends_at for key in keys.list_all() if key.digest == digest)
    return restored_at if restored_at and all(end <= restored_at for end in ends) else None


def enrol(link_id: UUID) -> keys.NewKey:
    """Exchange a link for the key of a device. Raises `SignInLinkSpent` if it was used, even at this moment."""
    return keys.redeem(link_id, ENROLMENT, DEVICE, LIFETIME)


def create(name: str) -> keys.NewKey:
    """Enrol a device without a link, for an owner who has shown a recovery code."""
    return keys.insert(DEVICE, name, None, clocks.now() + LIFETIME)


def revoke(device_id: UUID) -> None:
    """Revoke a device with its session, or an unused link. Raises `AccessKeyNotFound`."""
    device = keys.get(device_id)
    if device.kind not in (DEVICE, ENROLMENT):
        raise AccessKeyNotFound(f"There is no device {device_id}.")
    keys.revoke(device)


def start_session(device_id: UUID, member: StaffMember, hours: int) -> str:
    """Sign a person in, in place of the one before; return the session's secret. Raises `DeviceNotEnrolled`."""
    secret = callers.make_secret()
    session = {
        "session_digest": callers.digest_of(secret),
        "session_ends_at": clocks.now() + timedelta(hours=hours),
        "pin_id": member.pin_id,
    }
    for _ in conditional.attempts():
        device = next((one for one in list_all() if one.key_id == device_id), None)
        if device is None:
            raise callers.device_not_enrolled_error()
        outcomes.locate("/session")
        if access_key_rows.set_session(device, device.replace(**session)):
            return secret
    raise Contended("Other requests kept signing in on this device.")
