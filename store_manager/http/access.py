"""Lets callers in: finds out who sends a request, and whether their role includes the operation."""

from __future__ import annotations

from contextlib import suppress
from typing import TYPE_CHECKING, Any, NamedTuple

from flask import request

from store_manager.errors import (
    AccessKeyNeeded,
    DatabaseUnavailable,
    DeviceNotEnrolled,
    OperationNotAllowed,
    field_error,
)
from store_manager.http import approvals, rates
from store_manager.http.contexts import store
from store_manager.http.fields import COST_IS_SHOWN, SEES_COST, SEES_PEOPLE, STAFF_IS_SHOWN
from store_manager.http.problems import OriginNotAllowed
from store_manager.models.access_keys import DEVICE, KEY, SESSION
from store_manager.models.locations import ALL
from store_manager.services.access import callers, web_shop_rights
from store_manager.services.access.roles import EVERY_ROLE, NO_KEY, is_web_shop, of_keys
from store_manager.services.shop import locations, promotions
from store_manager.services.system import alarms
from store_manager.services.text import normalization

if TYPE_CHECKING:
    from collections.abc import Callable, Collection, Mapping
    from uuid import UUID

    from flask import Response

    from store_manager.http.contexts import StoreContext
    from store_manager.models.users import User
    from store_manager.services.access.callers import Caller

SCHEME = "access key"
"""What Swagger calls the way in which callers say who they are."""


CHANGES_PRICES = "batch_prices"
"""The operation that a role needs to sell something at another price."""

SAFE_METHODS = ("GET", "HEAD", "OPTIONS")
"""What changes nothing."""

DEVICE_COOKIE_S = 400 * 24 * 3600
"""The longest time for which browsers keep a cookie."""


class Device(NamedTuple):
    """The enrolled browser that calls, with the secret of its cookie."""

    device_id: UUID
    name: str
    secret: str


def admit(
    context: StoreContext,
    operation: str,
    needed: str,
    *,
    alternative: str = "",
    is_keyed: bool = False,
    is_final: bool = False,
) -> bool:
    """Let the caller use an operation, if the role has it or its `alternative`.

    Raises AccessKeyNeeded, OperationNotAllowed, TooManyRequests, and DatabaseUnavailable while no key can be checked.

    Returns false if that can't be decided yet: this process has never read the keys, and on this machine they may not
    be needed. What asks the database then has to ask again once that responds, with `is_final`. Everything else may go
    on: a process that never reached the database has nothing of the store to tell.
    """
    if needed == NO_KEY:
        return True
    keys = context.keys
    if not keys.are_known:
        if not (keys.are_needed or is_final):
            return False
        if outage := alarms.find_outage(context.settings):
            raise DatabaseUnavailable(outage.message, alarm=outage.code)
        # The connector's own reason names the nodes, and a caller without a key gets this response, too.
        raise DatabaseUnavailable("The database has not responded yet, so no access key can be checked.")
    if keys.is_open():
        return True
    caller = _identify(context)
    callers.set_caller(caller)
    rates.count_request(caller)
    if approvals.ENVIRON_KEY in request.environ:
        callers.set_caller(approvals.apply(caller, is_keyed=is_keyed))
    allowed = operations_of(caller, context)
    STAFF_IS_SHOWN.set(SEES_PEOPLE in allowed)
    COST_IS_SHOWN.set(SEES_COST in allowed)
    is_also_open = caller.web_shop is None and (needed == EVERY_ROLE or alternative in allowed)
    if operation not in allowed and not is_also_open:
        _require(operation, f"does not include {operation}")
    return True


def operations_of(caller: Caller, context: StoreContext) -> frozenset[str]:
    """Return the operations of a caller's role."""
    return web_shop_rights.OPERATIONS if caller.web_shop else context.roles.get(caller.role, frozenset())


def may(operation: str) -> bool:
    """Tell whether the role of the caller has an operation, or that of a colleague who approved this request."""
    caller, context = callers.caller(), store()
    if caller is None or operation in operations_of(caller, context):
        return True
    return operation in context.roles.get(caller.approver_role or "", ())


def require_operation(name: str, action: str | None = None) -> None:
    """Raise unless the caller may also use this operation. `action` tells the caller what needs it."""
    _require(name, f"lacks {name}, so it can't {action}" if action else f"lacks {name}")


def _require(operation: str, reason: str) -> None:
    caller = callers.caller()
    if caller is not None and not may(operation):
        raise OperationNotAllowed(f"The role {caller.role} {reason}.", **approvals.describe_request(caller, operation))


def require_price_change(action: str = "choose a `unit_price`") -> None:
    """Raise unless the caller may sell at another price than that of the product."""
    _require(CHANGES_PRICES, f"lacks {CHANGES_PRICES}, so it can't {action}")


def require_exemption_allowed(customer: Mapping[str, object]) -> None:
    """Raise if these values grant or may widen a tax exemption, and the caller may not change prices."""
    if customer.get("tax_exemption") or ("exempt_from" in customer and "tax_exemption" not in customer):
        require_price_change("grant a `tax_exemption`")


def require_group_allowed(customer: dict[str, Any], find_stored: Callable[[], User | None]) -> dict[str, Any]:
    """Return the values of a customer to store. Raise if they change the group, and the caller may not change prices.

    A limited caller also needs the locations of the promotions for the old and the new group.
    Either caller may repeat the stored group. It is left out then, so that it can't undo a manager's change meanwhile.
    """
    if "customer_group" not in customer or (may(CHANGES_PRICES) and locations.is_allowed(ALL)):
        return customer
    stored = find_stored()
    wanted, present = customer["customer_group"], stored.customer_group if stored else None
    if normalization.normalize_category(wanted or "") == normalization.normalize_category(present or ""):
        return {name: value for name, value in customer.items() if name != "customer_group"}
    require_price_change("set, change or remove a `customer_group`")
    promotions.require_groups_allowed(wanted, present)
    return customer


def require_grantable(role: str, *, to_program: bool = False) -> None:
    """Raise unless the caller may make, or revoke, a key of this role: nobody gives or takes more than they have."""
    roles = of_keys(store().roles) if to_program else store().roles
    caller = callers.caller()
    if caller is None:
        if "create_key" not in roles.get(role, ()):  # everybody would be locked out, the caller included
            message = "must be owner for the first key: from then on, only a key with that permission can create others"
            raise field_error("role", message)
    elif role not in roles:
        raise field_error("role", f"must be one of {', '.join(roles)}")
    elif not roles[role] <= roles[caller.role]:
        raise OperationNotAllowed(f"The role {caller.role} does not include all that {role} does.")


def read_limit(named: Collection[str] | None) -> set[str]:
    """Return the locations to which a request limits somebody; none means all. Raises unless the caller has them."""
    limit = {locations.resolve(text, "locations", allows_closed=True) for text in named or ()}
    if limit and callers.caller() is None:
        raise field_error("locations", "must be empty for the first key, which has to manage all others")
    _require_within_own_limit(limit)
    return limit


def _require_within_own_limit(limit: Collection[str]) -> None:
    for location in limit or (ALL,):
        locations.require_allowed(location)


def require_revocable(role: str, limit: Collection[str] = ()) -> None:
    """Raise unless the caller may end or change the access of somebody with this role and these locations."""
    _require_within_own_limit(limit)
    if role in of_keys(store().roles):  # a role that the settings no longer have is of no use to anybody
        require_grantable(role, to_program=True)


def _identify(context: StoreContext) -> Caller:
    """Return who calls. Raises AccessKeyNeeded."""
    scheme, _, secret = request.environ.get("HTTP_AUTHORIZATION", "").partition(" ")
    if scheme.lower() == "bearer":
        caller = context.keys.identify(secret.strip(), KEY)
        if is_web_shop(caller.role, context.roles):
            return caller._replace(web_shop=normalization.normalize_code(caller.name))
        return caller
    cookie = request.cookies.get(cookie_name()) if "HTTP_COOKIE" in request.environ else None
    if cookie is None:
        raise callers.access_key_needed_error()
    caller = context.keys.identify(cookie, SESSION)
    if request.method not in SAFE_METHODS:
        require_own_page()
    return caller


def find_session() -> UUID | None:
    """Return the key of the session that the calling browser has, or None if it has none that can be checked."""
    cookie = request.cookies.get(cookie_name())
    if cookie is not None:
        with suppress(AccessKeyNeeded, DatabaseUnavailable):
            return store().keys.identify(cookie, SESSION).key_id
    return None


def require_device() -> Device:
    """Return the enrolled browser that calls. Raises DeviceNotEnrolled."""
    secret = request.cookies.get(cookie_name("store_device"))
    if secret is not None:
        with suppress(AccessKeyNeeded):
            key = store().keys.identify(secret, DEVICE)
            return Device(key.key_id, key.name, secret)
    raise callers.device_not_enrolled_error()


def find_device() -> Device | None:
    """Return the enrolled browser that calls, or None if it is none that can be checked."""
    try:
        return require_device()
    except DeviceNotEnrolled, DatabaseUnavailable:
        return None


def set_session_cookie(response: Response, secret: str, hours: int) -> None:
    """Give the browser the key of its session."""
    _set_cookie(response, cookie_name(), secret, hours * 3600)


def set_device_cookie(response: Response, device: Device) -> None:
    """Give the browser the key that shows that it is enrolled."""
    _set_cookie(response, cookie_name("store_device"), device.secret, DEVICE_COOKIE_S)


def _set_cookie(response: Response, name: str, secret: str, age_s: int) -> None:
    # No script can read it, not even one that somebody smuggled into a page.
    response.set_cookie(name, secret, max_age=age_s, secure=request.is_secure, httponly=True, samesite="Strict")


def cookie_name(name: str = "store_session") -> str:
    """Return the name of the cookie that holds the key of a signed-in or enrolled browser.

    With HTTPS it begins with `__Host-`: browsers take such a cookie from this very host alone, so that neither a page
    of a neighbouring host nor one without HTTPS can plant its own (session fixation).
    """
    return f"__Host-{name}" if request.is_secure else name


def require_own_page() -> None:
    """Raise OriginNotAllowed unless a page of this service sends the request.

    Browsers add cookies also to what other pages send (cross-site request forgery). `SameSite` keeps them from pages of
    other sites, but not of other ports and subdomains; `Origin`, which no page can change, tells all of them apart.
    """
    if request.environ.get("HTTP_ORIGIN") != request.host_url.rstrip("/"):
        raise OriginNotAllowed("Only the pages of this store may do that for a signed-in browser.")
