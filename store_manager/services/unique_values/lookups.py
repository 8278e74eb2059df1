"""Finds the active rows of a resource, by id or by a unique value. A draft that has its claims is finished first."""

from __future__ import annotations

from itertools import chain
from typing import TYPE_CHECKING

from store_manager.dao import claims as claim_rows
from store_manager.models.claims import ResourceState
from store_manager.services.unique_values import locks
from store_manager.services.unique_values.columns import ClaimKey

if TYPE_CHECKING:
    from collections.abc import Iterable
    from uuid import UUID

    from store_manager.errors import Conflict
    from store_manager.models.base import UniqueModel
    from store_manager.services.unique_values.resources import UniqueResource


def find[RowT: UniqueModel](resource: UniqueResource[RowT], resource_id: UUID) -> RowT | None:
    """Return an active row, or None."""
    row = resource.rows.find(resource_id)
    if row is None:
        return None
    if row.state == ResourceState.DRAFT and locks.has_claims(resource, row):
        row = resource.finish(row)
    return row if row.state == ResourceState.ACTIVE else None


def get[RowT: UniqueModel](resource: UniqueResource[RowT], resource_id: UUID) -> RowT:
    """Return an active row. Raises the resource's `not_found_error`."""
    row = find(resource, resource_id)
    if row is None:
        raise resource.not_found_error(resource_id)
    return row


def find_many[RowT: UniqueModel](resource: UniqueResource[RowT], resource_ids: Iterable[UUID]) -> dict[UUID, RowT]:
    """Return those of these rows that are active, by id."""
    active = {}
    for resource_id, row in resource.rows.find_many(resource_ids).items():
        if row.state == ResourceState.ACTIVE:
            active[resource_id] = row
        elif row.state == ResourceState.DRAFT and (finished := find(resource, resource_id)):
            active[resource_id] = finished
    return active


def find_by[RowT: UniqueModel](resource: UniqueResource[RowT], *keys: ClaimKey) -> list[RowT]:
    """Return the active rows that have one of these values, which are of one kind, in the order of the values."""
    # Not at SERIAL: no write depends on these claims, and the search goes on while nodes are down.
    found = claim_rows.find_many(keys[0].kind, [key.value for key in keys])
    holder_ids = dict.fromkeys(found[key.value].holder_id for key in keys if key.value in found)
    holders = [find(resource, holder_id) for holder_id in holder_ids]
    return [row for row in holders if row is not None and not resource.possible_claims_of(row).keys().isdisjoint(keys)]


def find_each[RowT: UniqueModel](resource: UniqueResource[RowT], wanted: list[list[ClaimKey]]) -> list[RowT | None]:
    """Return one result for each of these lists: the active row that has one of its values, or None.

    If several rows do, the earlier value decides.
    """
    holder_ids = _find_holder_ids(chain.from_iterable(wanted))
    holders = find_many(resource, holder_ids.values())

    def find_first(keys: list[ClaimKey]) -> RowT | None:
        for key in keys:
            holder = holders.get(holder_ids[key]) if key in holder_ids else None
            if holder is not None and resource.may_have_claim(holder, key):
                return holder
        return None

    return [find_first(keys) for keys in wanted]


def _find_holder_ids(keys: Iterable[ClaimKey]) -> dict[ClaimKey, UUID]:
    values_by_kind: dict[str, list[str]] = {}
    for key in keys:
        values_by_kind.setdefault(key.kind, []).append(key.value)
    return {
        ClaimKey(kind, value): claim.holder_id
        for kind, values in values_by_kind.items()
        for value, claim in claim_rows.find_many(kind, values).items()
    }


def find_taken[RowT: UniqueModel](resource: UniqueResource[RowT], wanted: list[RowT]) -> list[Conflict | None]:
    """Return for each of these rows the error for its first value that another active row has, or None."""
    numbered_keys = [(number, key) for number, row in enumerate(wanted) for key in resource.possible_claims_of(row)]
    holders = find_each(resource, [[key] for _, key in numbered_keys])
    errors: list[Conflict | None] = [None] * len(wanted)
    for (number, key), holder in zip(numbered_keys, holders, strict=True):
        if holder is None or errors[number] is not None:
            continue
        if resource.id_of(holder) != resource.id_of(wanted[number]):
            errors[number] = resource.taken_error(wanted[number], key, resource.id_of(holder))
    return errors
