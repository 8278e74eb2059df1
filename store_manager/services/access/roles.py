"""Roles: each is a set of operations, by the names that Swagger shows.

Each operation names the least role that may use it (`needs` of its contract). One that names none is for owners alone,
so that a new call is never open by mistake.

The role `webshop` stands apart, because only a program's key can have it. `web_shop_rights` lists its operations.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.errors import SettingError
from store_manager.services.access import web_shop_rights

if TYPE_CHECKING:
    from collections.abc import Iterable, Mapping

VIEWER, CLERK, MANAGER, OWNER, MONITOR = "viewer", "clerk", "manager", "owner", "monitor"
"""The ready-made roles; `monitor` is for tools such as Prometheus."""

WEBSHOP = "webshop"

EVERY_ROLE, NO_KEY = "every role", "no key"
"""What an operation needs that each caller with a key may use, and one that needs no key."""

INCLUDED: Mapping[str, frozenset[str]] = {
    VIEWER: frozenset({VIEWER}),
    CLERK: frozenset({VIEWER, CLERK}),
    MANAGER: frozenset({VIEWER, CLERK, MANAGER, MONITOR}),
    OWNER: frozenset({VIEWER, CLERK, MANAGER, MONITOR, OWNER}),
    MONITOR: frozenset({MONITOR}),
}
"""Whose operations each ready-made role has."""

IMPLIED: Mapping[str, tuple[str, ...]] = {
    "give_up_items": ("swap_items",),
    "list_batches": ("list_actions",),
    "take_back_batch": ("preview_undo", "undo_action"),
}
"""What a role also gets with an operation, because several calls could do the same. So it can approve that too."""


def names_with(operation: str, needed: str) -> list[str]:
    """Return the ready-made roles that may use an operation with this need."""
    names = [role for role, included in INCLUDED.items() if needed in (*included, EVERY_ROLE)]
    return [*names, WEBSHOP] if operation in web_shop_rights.OPERATIONS else names


def of_keys(roles: Mapping[str, frozenset[str]]) -> dict[str, frozenset[str]]:
    """Return the roles that a program's key can have, given the roles of `resolve`."""
    return {**roles, WEBSHOP: roles.get(WEBSHOP, web_shop_rights.OPERATIONS)}


def is_web_shop(role: str, roles: Mapping[str, frozenset[str]]) -> bool:
    """Tell whether a key's role is the built-in `webshop`, and not one that `STORE_ROLES` has named so."""
    return role == WEBSHOP and WEBSHOP not in roles


def resolve(needs: Mapping[str, str], own: Iterable[str] = ()) -> dict[str, frozenset[str]]:
    """Return the operations of each role that both people and programs can have.

    `needs` has the need of each operation. `own` are roles of `STORE_ROLES`, such as `packer=viewer+fulfil_order`: they
    are made of operations and of ready-made roles, which they may also replace. Raises SettingError for an unknown
    part.
    """
    ready = {
        role: frozenset(name for name, needed in needs.items() if needed in (*included, EVERY_ROLE))
        for role, included in INCLUDED.items()
    }
    common = frozenset(name for name, needed in needs.items() if needed == EVERY_ROLE)
    roles = dict(ready)
    for one in own:
        role, _, parts = one.partition("=")
        roles[role] = common
        for part in parts.split("+"):
            if part not in ready and part not in needs:
                raise SettingError(
                    f"STORE_ROLES gives {role} {part!r}, which is neither an operation of Swagger nor one of the roles "
                    f"{', '.join(ready)}",
                    setting="STORE_ROLES",
                )
            roles[role] |= ready.get(part, {part, *IMPLIED.get(part, ())})
    return roles
