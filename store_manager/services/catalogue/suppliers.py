"""Suppliers: create, read, change, retire.

Invariant: the row with the id `id_of` a name is its supplier, or points to it. So one conditional write keeps names
unique, and products need no id. A new name gets its row first; after a crash it is merely reserved for the supplier.
"""

from __future__ import annotations

import re
from collections import Counter
from typing import TYPE_CHECKING, Any
from uuid import UUID, uuid4, uuid5

from store_manager import clocks
from store_manager.dao import conditional
from store_manager.dao import listings as listing_rows
from store_manager.dao import metadata as metadata_rows
from store_manager.dao import suppliers as supplier_rows
from store_manager.dao.indexes import IndexRow
from store_manager.errors import (
    Contended,
    FieldError,
    ReferenceInvalid,
    SupplierExists,
    SupplierNotFound,
    field_error,
)
from store_manager.models.exposure import changeable_columns
from store_manager.models.suppliers import Supplier
from store_manager.services.access import callers
from store_manager.services.indexes.indexed_resources import IndexedResource
from store_manager.services.requests import outcomes
from store_manager.services.requests.optimistic_locking import check_version
from store_manager.services.requests.paging import MAX_PORTION, Page, decode_cursor, encode_cursor
from store_manager.services.shop import facets
from store_manager.services.system import upgrades
from store_manager.services.text import words

if TYPE_CHECKING:
    from collections.abc import Iterable

    from store_manager.services.requests.idempotency_keys import IdempotencyKey

_NAMESPACE = UUID("0b6f5c1e-3a52-4d0e-8f47-6c2d9e1b7a35")
"""The ids of suppliers are derived in this space; a new one would part every product from its supplier."""

RENAMED_AT = "supplier renamed"
"""The name of the metadata entry that says when a supplier was last renamed."""

_CURSOR = re.compile("[0-9a-f]{32}")


def normalize_name(name: str) -> str:
    """Return a name in the form in which two are compared: capitals, accents and surplus spaces make no difference."""
    return facets.key_of(name)


def id_of(name: str) -> UUID:
    """Return the id of the row that keeps this name. A new supplier gets it."""
    return uuid5(_NAMESPACE, normalize_name(name))


def has_name(supplier: Supplier, name: str) -> bool:
    """Tell whether this is the supplier's name, or was."""
    return normalize_name(name) == normalize_name(supplier.name) or had_name(supplier, name)


def had_name(supplier: Supplier, name: str) -> bool:
    """Tell whether this is a former name of the supplier."""
    return normalize_name(name) in map(normalize_name, supplier.former_names or ())


def find_named(names: Iterable[str]) -> dict[str, Supplier]:
    """Return by name the suppliers, also retired ones, that have or had these names."""
    ids = {name: id_of(name) for name in names}
    rows = supplier_rows.find_many(set(ids.values()))
    rows |= supplier_rows.find_many({one.alias_of for one in rows.values() if one.alias_of})
    return {name: rows[rows[key].alias_of or key] for name, key in ids.items() if key in rows}


INDEXED = IndexedResource(
    "suppliers", Supplier, supplier_rows.find, supplier_rows.find_many, is_listed=lambda one: one.alias_of is None
)
INDEXED.index(
    supplier_rows.LISTING,
    lambda one: [IndexRow(supplier_rows.LISTING, (listing_rows.ALL, normalize_name(one.name), one.supplier_id))],
)


def create(values: dict[str, Any], key: IdempotencyKey | None = None) -> Supplier:
    """Create a supplier. A retired one with this name comes back, with only these values.

    Raises `SupplierExists`; with an idempotency key also `KeyReused`.
    """
    _require_storable(values)
    now, request = clocks.now(), {"request_id": key and key.resource_id, "request_digest": key and key.digest}
    new = Supplier(supplier_id=id_of(values["name"]), created_at=now, updated_at=now, **request, **values)
    new = new.replace(updated_by=callers.caller_name(), version=1, change_id=uuid4())
    for _ in conditional.attempts():
        found = supplier_rows.find(new.supplier_id, serial=True)
        if found and found.alias_of:
            found = supplier_rows.find(found.alias_of, serial=True)
        if found and key and found.request_id == key.resource_id:
            key.require_same_request(found.request_digest)
            key.mark_replayed()
            return found
        if found and found.retired_at is None:
            raise SupplierExists(f"The supplier {found.name} exists already.", supplier_id=str(found.supplier_id))
        if found:
            given = {name: getattr(new, name) for name in changeable_columns(Supplier)}
            if changed := _update(found, given | request | {"retired_at": None}):
                return changed
            continue
        with outcomes.preparing():
            INDEXED.add(new)  # first, so that a crash can't hide the supplier
        outcomes.locate(f"/suppliers/{new.supplier_id}")
        if supplier_rows.insert(new):
            return new
    raise _contended_error()


def _require_storable(values: dict[str, Any]) -> None:
    if values.get("payment_days") is not None:
        upgrades.require_finished("A supplier's days to pay")


def get(supplier_id: UUID) -> Supplier:
    """Return a supplier, also a retired one. Raises `SupplierNotFound`."""
    return _require(supplier_rows.find(supplier_id), supplier_id)


def require_active(supplier_id: UUID, param: str = "supplier_id") -> Supplier:
    """Return the supplier that a field of a request names. Raises `ReferenceInvalid` if it is unknown or retired."""
    supplier = supplier_rows.find(supplier_id)
    if supplier is None or supplier.retired_at is not None:
        message = "names no supplier" if supplier is None else "names a retired supplier"
        raise ReferenceInvalid(f"`{param}` {message}.", [FieldError(param, message)])
    return supplier


def require_known(supplier_id: UUID, param: str = "supplier_id") -> Supplier:
    """Return the supplier that a field of a request names, also a retired one. Raises `ReferenceInvalid`."""
    supplier = supplier_rows.find(supplier_id)
    if supplier is None or supplier.alias_of:
        raise ReferenceInvalid(f"`{param}` names no supplier.", [FieldError(param, "names no supplier")])
    return supplier


def find_page(*, limit: int, cursor: str | None, search: str | None = None, retired: bool = False) -> Page[Supplier]:
    """Return a page of the active or the retired suppliers, by name; with `search`, of those with these words in it."""
    last_id = decode_cursor(cursor, _CURSOR)
    last = supplier_rows.find(UUID(last_id)) if last_id else None
    if last_id and last is None:
        raise field_error("cursor", "is not a valid cursor; use the `next` value of the previous page")
    entries = supplier_rows.list_after(normalize_name(last.name) if last else "")
    typed = None if search is None else words.words_of(search)
    wanted = [entry for entry in entries if typed is None or words.has_beginnings(entry.position, typed)]
    items: list[Supplier] = []
    size = min(limit + 1, MAX_PORTION)
    for some in (wanted[start : start + size] for start in range(0, len(wanted), size)):
        found = supplier_rows.find_many({entry.key for entry in some})
        named = {(normalize_name(one.name), key): one for key, one in found.items() if bool(one.retired_at) == retired}
        items += filter(None, (named.get((entry.position, entry.key)) for entry in some))  # not under a former name
        if len(items) > limit:
            return Page(items[:limit], encode_cursor(items[limit - 1].supplier_id.hex))
    return Page(items, None)


def change(supplier_id: UUID, changes: dict[str, Any], version: int | None) -> Supplier:
    """Change an active supplier if it still has this version; None accepts any.

    Raises `SupplierNotFound`, `VersionStale`, and for another name `SupplierExists`.
    """
    _require_storable(changes)
    for _ in conditional.attempts():
        supplier = _require(supplier_rows.find(supplier_id, serial=True), supplier_id)
        if supplier.retired_at is not None:
            raise SupplierNotFound(f"The supplier {supplier.name} is retired; create it again to buy from it.")
        check_version(supplier.version, version)
        if changed := _update(supplier, changes):
            return changed
    raise _contended_error()


def retire(supplier_id: UUID, version: int | None) -> None:
    """Retire a supplier: it gets no new purchase order. Its products and open purchase orders stay.

    Raises `SupplierNotFound`, `VersionStale`.
    """
    change(supplier_id, {"retired_at": clocks.now()}, version)


def _update(supplier: Supplier, values: dict[str, Any]) -> Supplier | None:
    """Write the next version of a supplier and return it; return None if the supplier has changed since it was read."""
    values = values | {"updated_at": clocks.now(), "updated_by": callers.caller_name()}
    if normalize_name(name := values.get("name", supplier.name)) != normalize_name(supplier.name):
        _claim(name, supplier)
        with outcomes.preparing():
            metadata_rows.record(RENAMED_AT, clocks.now().isoformat())
        names = (*(supplier.former_names or ()), supplier.name)
        values["former_names"] = [one for one in names if normalize_name(one) != normalize_name(name)]
    changed = supplier.replace(**values, version=supplier.version + 1)
    outcomes.locate(f"/suppliers/{supplier.supplier_id}")
    return changed if INDEXED.change(supplier, changed, lambda: supplier_rows.change(supplier, values)) else None


def fence_renames() -> None:
    """Make the write of each interrupted rename fail if it arrives later.

    A rename lists the new name before its write, and removes the old name afterwards. So its supplier is listed twice.
    """
    for supplier_id, count in Counter(entry.key for entry in supplier_rows.list_after("")).items():
        if count > 1 and (supplier := supplier_rows.find(supplier_id, serial=True)):
            supplier_rows.change(supplier, {})


def _claim(name: str, supplier: Supplier) -> None:
    """Let a name lead to a supplier. Raises `SupplierExists` if it leads to another one."""
    now = clocks.now()
    alias = Supplier(supplier_id=id_of(name), name=name, alias_of=supplier.supplier_id, created_at=now, updated_at=now)
    with outcomes.preparing():
        supplier_rows.insert(alias.replace(retired_at=now, version=1, change_id=uuid4()))
    row = supplier_rows.find(alias.supplier_id, serial=True) or alias
    if (owner := row.alias_of or row.supplier_id) != supplier.supplier_id:
        raise SupplierExists(f"Another supplier has or had the name {row.name}.", supplier_id=str(owner))


def _require(supplier: Supplier | None, supplier_id: UUID) -> Supplier:
    if supplier is None or supplier.alias_of:
        raise SupplierNotFound(f"There is no supplier {supplier_id}.")
    return supplier


def _contended_error() -> Contended:
    return Contended("Other requests keep changing this supplier; nothing was changed.")
