"""Who may change what names a customer who has privileges: a group, a tax exemption or an account.

Receipts and invoices show whose privileges a sale has used. So a clerk who could rename that customer could hide it.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from store_manager.http import access
from store_manager.services.access import callers
from store_manager.services.money import accounts
from store_manager.services.text import normalization

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    from store_manager.models.users import User

IDENTIFYING = ("name", "email", "tax_number", "business_number")
"""What papers call the customer, and where mailed ones go."""

OPENS_ACCOUNTS = "set_account"


def require_identity_allowed(customer: Mapping[str, Any], find_stored: Callable[[], User | None]) -> None:
    """Raise if these values change who a privileged customer is, and the caller could not grant her privileges.

    A web shop reaches only its own customers, who keep their details up to date there.
    """
    named = [name for name in IDENTIFYING if name in customer]
    may_grant_all = access.may(access.CHANGES_PRICES) and access.may(OPENS_ACCOUNTS)
    if not named or may_grant_all or callers.web_shop():
        return
    stored = find_stored()
    if stored is None:
        return
    changed = [name for name in named if _normalize(customer[name]) != _normalize(stored[name])]
    if not changed:
        return
    action = f"change the `{changed[0]}` of a customer who has"
    if stored.customer_group or stored.tax_exemption:
        access.require_price_change(f"{action} a group or a tax exemption")
    account = accounts.find(stored.user_id)
    if account and (account.limit or account.debt):
        access.require_operation(OPENS_ACCOUNTS, f"{action} an account")


def _normalize(text: str | None) -> str:
    return normalization.normalize_code(text or "")
