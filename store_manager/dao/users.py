"""The rows of the users. The services decide which state may follow which."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any
from uuid import UUID, uuid4

from store_manager.dao import chunks, conditional
from store_manager.database.statements import declare
from store_manager.models.exposure import changeable_columns
from store_manager.models.users import User

if TYPE_CHECKING:
    from collections.abc import Iterable

MAX_KEYS = 100
"""How many users one statement reads."""

CHANGEABLE = (*changeable_columns(User), "pending_email", "state", "updated_at", "updated_by")
"""Every column that can change; each change writes all of them, so that there is only one statement."""

_FIND = declare(User, "SELECT {columns} FROM {table} WHERE user_id = ?")
_FIND_MANY = declare(User, "SELECT {columns} FROM {table} WHERE user_id IN ?")
_INSERT = declare(User, "INSERT INTO {table} ({columns}) VALUES ({markers}) IF NOT EXISTS")
_CHANGE = declare(
    User,
    "UPDATE {table} SET {assignments}, version = ?, change_id = ? WHERE user_id = ? IF version = ?",
    columns=CHANGEABLE,
)


def insert(user: User) -> bool:
    """Write a new user; return whether the user under this id is the new one.

    Consistency: LWT. Safe to send again. Partition: (user_id).
    """
    return conditional.apply(
        lambda: _INSERT.run(*user.values_to_insert()), lambda: _wrote(user.user_id, user.change_id, 1)
    )


def find(user_id: UUID, *, serial: bool = False) -> User | None:
    """Return the user in any state, or None.

    Consistency: the read level, or SERIAL when asked. Idempotent. Partition: (user_id).
    """
    return _FIND.one(user_id, level=conditional.SERIAL if serial else None)


def find_many(user_ids: Iterable[UUID]) -> dict[UUID, User]:
    """Return those of these users that exist, in any state, by id.

    Consistency: the read level. Idempotent. Partitions: each (user_id), `MAX_KEYS` a statement.
    """
    return {row.user_id: row for ids in chunks.split(user_ids, MAX_KEYS) for row in _FIND_MANY.all(ids)}


def change(user: User, values: dict[str, Any]) -> bool:
    """Change a user if it still has the version that was read; return whether it had.

    Consistency: LWT on `version`. Safe to send again. Partition: (user_id).
    """
    change_id, version = uuid4(), user.version + 1
    changed = [values.get(name, getattr(user, name)) for name in CHANGEABLE]
    return conditional.apply(
        lambda: _CHANGE.run(*changed, version, change_id, user.user_id, user.version),
        lambda: _wrote(user.user_id, change_id, version),
    )


def _wrote(user_id: UUID, change_id: UUID, version: int) -> bool:
    return conditional.has_written(find(user_id, serial=True), change_id, version)
