"""Users: create, read, change, delete."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Any

from store_manager.dao import listings, users
from store_manager.errors import EmailTaken, FieldError, RequestInvalid, UserNotFound
from store_manager.models.claims import ACTIVE, EMAIL
from store_manager.models.exposure import changeable_columns
from store_manager.models.users import DELETED, User
from store_manager.services.common import texts
from store_manager.services.common.pages import Page, read_page
from store_manager.services.indexes import changes
from store_manager.services.indexes.search import USER_INDEX
from store_manager.services.unique.resources import UniqueColumn, UniqueResource

if TYPE_CHECKING:
    from datetime import datetime
    from uuid import UUID

    from store_manager.services.common.idempotency_keys import IdempotencyKey

_EMAIL = UniqueColumn("email", EMAIL, texts.identity_of_email, "e-mail address", EmailTaken, pending="pending_email")


class _Users(UniqueResource[User]):
    """Users, each with an e-mail address of their own."""

    noun, path, model, rows = "user", "/users", User, users
    index = USER_INDEX
    unique, changeable = (_EMAIL,), _EMAIL
    ended = DELETED
    erased = (*changeable_columns(User), "pending_email")

    def not_found_error(self, resource_id: UUID) -> UserNotFound:
        """Return the error for an id without a user."""
        return UserNotFound(f"There is no user {resource_id}.", user_id=str(resource_id))

    def add_to_listings(self, row: User) -> None:
        """Add a user to the listing of all users."""
        place, creation = (listings.USERS, listings.ALL), changes.additions_of(self.last_change_of(row))
        listings.add_to_all([place], row.user_id, row.created_at, others=creation)
        USER_INDEX.add(row)

    def remove_from_listings(self, row: User, at: datetime) -> None:  # noqa: ARG002 - a user is never listed again
        """Remove a deleted user from the listing of all users."""
        listings.remove(listings.USERS, listings.ALL, row.user_id, row.created_at)


USERS = _Users()


def create(values: dict[str, Any], key: IdempotencyKey | None = None) -> User:
    """Create a user.

    Raises `EmailTaken`; with an idempotency key also `KeyReused`, `KeyInUse` and `KeySpent`.
    """
    return USERS.create(values, key)


def get(user_id: UUID) -> User:
    """Return a user. Raises `UserNotFound`."""
    return USERS.get(user_id)


def find_page(*, limit: int, cursor: str | None, search: str | None = None, email: str | None = None) -> Page[User]:
    """Return a page of users, newest first, of those with all words of a search text, or the one with this e-mail."""

    def keep(user: User) -> bool:
        return bool(user.state == ACTIVE)

    if email is not None:
        if search is not None:
            message = "can't be combined with `search`"
            raise RequestInvalid("These filters can't be combined.", [FieldError("email", message)])
        return Page(USERS.find_by(_EMAIL.key_of(email)), None)
    if search is not None:
        return USER_INDEX.find_page(search, cursor=cursor, limit=limit, keep=keep)
    walk = partial(listings.walk, listings.USERS, listings.ALL)
    return read_page(walk, users.find_many, cursor=cursor, limit=limit, keep=keep)


def change(user_id: UUID, changes: dict[str, Any], version: int | None) -> User:
    """Change a user if the user still has this version; None accepts any.

    Raises `UserNotFound`, `VersionStale`, `EmailTaken`.
    """
    return USERS.change(user_id, changes, version)


def delete(user_id: UUID, version: int | None) -> None:
    """Delete all that callers have set of a user; the id and the orders stay. Raises `UserNotFound`, `VersionStale`."""
    USERS.end(user_id, version)
