"""Products and users: rows with values that only one row may have, such as a SKU, a barcode or an e-mail address.

An active row has the claim of each of its unique values (`services.unique_values.claims`). A row is created so:

1. Write the row as a DRAFT, which callers do not see.
2. Claim its values, always in the same order. The last claim commits: from here on the resource exists.
3. Add it to the listings, and make it ACTIVE.

An import takes many products through each of these steps together (`store_manager.services.batches.new_products`).

A value is changed so:

1. Write the new value as pending.
2. Claim it. This commits the change.
3. Replace the old value, and release its claim.

After a crash, the next request that finds the last claim, or the row, does step 3. Without the last claim, a draft
stays hidden and a pending value has no effect. A request that wants a value which such a draft has claimed completes
the draft first. Because all drafts claim in the same order, two of them never wait for each other.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from dataclasses import dataclass
from functools import partial
from itertools import chain
from textwrap import shorten
from typing import TYPE_CHECKING, Any, ClassVar, Generic, NamedTuple, Protocol, TypeVar, cast
from uuid import UUID, uuid4

from store_manager import clocks
from store_manager.dao import claims as claim_rows
from store_manager.dao import clock_resets as clock_reset_rows
from store_manager.dao import conditional
from store_manager.dao import intents as intent_rows
from store_manager.dao import listings as listing_rows
from store_manager.errors import Contended, DatabaseUnavailable, KeyInUse, OutcomeUnknown
from store_manager.models.base import UniqueModel
from store_manager.models.changes import CHANGED, CREATED, Change
from store_manager.models.claims import ResourceState
from store_manager.models.exposure import changeable_columns
from store_manager.services.access import callers
from store_manager.services.indexes import change_log, change_plans
from store_manager.services.indexes.indexed_resources import IndexedResource
from store_manager.services.requests import outcomes
from store_manager.services.requests.idempotency_keys import IdempotencyKey, key_spent_error
from store_manager.services.requests.optimistic_locking import check_version
from store_manager.services.unique_values import claims

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable
    from datetime import datetime

    from store_manager.database.queries import BatchPart
    from store_manager.errors import Conflict, NotFound
    from store_manager.models.claims import Claim

RowT = TypeVar("RowT", bound=UniqueModel)

NOBODY = UUID(int=0)

MAX_SHOWN = 80
"""How many characters of a value the list of changes shows."""


class Rows(Protocol[RowT]):
    """The functions that the DAO of products, or of users, offers."""

    def find(self, key: UUID, /, *, serial: bool = False) -> RowT | None:
        """Return a row in any state, or None."""

    def find_many(self, keys: Iterable[UUID], /) -> dict[UUID, RowT]:
        """Return those that exist, in any state, by id."""

    def insert(self, row: RowT, /) -> bool:
        """Write a new row; return whether the row under this id is the new one."""

    def change(self, row: RowT, values: dict[str, Any], /) -> bool:
        """Change a row if it still has the version that was read; return whether it had."""


def declare_indexed(model: type[RowT], rows: Rows[RowT]) -> IndexedResource[RowT]:
    """Return the object on which a resource declares its indexes. A draft is listed before it becomes active."""
    return IndexedResource(
        model.__table_name__,
        model,
        rows.find,
        rows.find_many,
        is_listed=lambda row: row.state in (ResourceState.DRAFT, ResourceState.ACTIVE),
        is_settled=lambda row: row.state != ResourceState.DRAFT,
    )


class ClaimKey(NamedTuple):
    """What a claim is for: a value, in the form in which values of its kind are compared."""

    kind: str
    value: str


@dataclass(frozen=True)
class UniqueColumn:
    """A column whose values are unique: no two rows have values with the same normalized form (`normalize`).

    `pending` is the column that has a new value until it is claimed; empty if the value can't change. `title` and
    `error` tell callers that another row has the value.
    """

    name: str
    kind: str
    normalize: Callable[[str], str]
    title: str
    error: type[Conflict]
    pending: str = ""
    read: Callable[[Any], list[str]] | None = None
    """Returns the texts of a row, where they are not just the one in the column."""

    def texts_in(self, row: UniqueModel) -> dict[ClaimKey, str]:
        """Return the values of a row by their claims, in the order in which every row claims them."""
        given = self.read(row) if self.read else [getattr(row, self.name)]
        return dict(sorted((self.key_of(text), text) for text in given if text is not None))

    def key_of(self, text: str) -> ClaimKey:
        """Return what the claim of a text is for."""
        return ClaimKey(self.kind, self.normalize(text))

    def key_in(self, row: UniqueModel) -> ClaimKey | None:
        """Return what the claim of a row's value is for, or None if it has no value."""
        text = getattr(row, self.name)
        return None if text is None else self.key_of(text)


class UniqueResource(ABC, Generic[RowT]):
    """The rows of one table, each of which has the claims of its unique values."""

    noun: str
    """What callers call a row."""
    event_kind: str
    path: str
    """The path of the collection in the API."""
    model: type[RowT]
    rows: Rows[RowT]
    indexed: IndexedResource[RowT]
    unique: tuple[UniqueColumn, ...]
    """In the order in which a draft claims them. Servers of version 0.1.0 know only the last one."""
    changeable: UniqueColumn
    """The unique column that callers can change."""
    label: ClassVar[str] = ""
    """The column by which people name a row, where that is no personal data."""
    ended: str
    """The state of a row that was retired or deleted."""
    erased: ClassVar[tuple[str, ...]] = ()
    """The columns that a row loses when it is refused or ends, because they are about a person."""

    details: ClassVar[tuple[str, ...]] = ()
    """What callers can change besides the columns."""
    confidential: ClassVar[tuple[str, ...]] = ()
    """The fields whose values the list of changes does not show."""

    @abstractmethod
    def not_found_error(self, resource_id: UUID) -> NotFound:
        """Return the error for an id without an active row."""

    def writes_on_creation(self, row: RowT) -> Iterable[BatchPart]:
        """Return the idempotent writes that are sent with the index rows of a new resource."""
        return change_log.additions_of(self.last_change_of(row))

    def writes_on_end(self, _row: RowT, /) -> Iterable[BatchPart]:
        """Return the idempotent writes that are sent when the index rows of an ended resource are removed."""
        return ()

    def update(self, row: RowT, values: dict[str, Any]) -> bool:
        """Change a row and its indexes if it still has the version that was read; return whether it had."""
        return self.prepare_update(row, values).make()

    def prepare_update(self, row: RowT, values: dict[str, Any]) -> change_plans.PreparedChange[bool]:
        """Write what must come before the conditional write of `update`."""
        values = values | {"updated_at": time_next_change(row), "updated_by": callers.caller_name()}
        changed = row.replace(**values)
        # The former change may be unlisted, and this write removes its trace from the row.
        former = change_log.additions_of(self.last_change_of(row)) if row.updated_at != row.created_at else ()
        with outcomes.preparing():
            intent_rows.note_versions(self.event_kind, [(self.id_of(row), row.version)], others=former)
        afterwards = self.writes_on_end(changed) if changed.state == self.ended else ()
        listed = self.last_change_of(changed, details=self._compare(row, changed))
        write = self.indexed.prepare_change(row, changed, partial(self.rows.change, row, values), afterwards=afterwards)
        return change_plans.PreparedChange(change_plans.store(listed), listed, write)

    def last_change_of(self, row: RowT, *, details: str | None = None) -> Change:
        """Return what the list of changes has to say of the last change of a row."""
        action = CREATED if row.updated_at == row.created_at else CHANGED
        return Change(
            kind=self.noun.upper(),
            key=self.id_of(row),
            position=listing_rows.position_of(self.id_of(row), row.updated_at),
            action=action if row.state in (ResourceState.DRAFT, ResourceState.ACTIVE) else row.state,
            made_by=row.updated_by,
            label=getattr(row, self.label) if self.label else None,
            details=details,
        )

    def _compare(self, before: RowT, after: RowT) -> str | None:
        """Return which fields differ, with their values unless they are about a person; None once the row has ended."""
        if after.state == self.ended:
            return None
        names = (*changeable_columns(self.model), *self.details, "state")
        pairs = [(name, getattr(before, name), getattr(after, name)) for name in names]
        changed = [
            name if name in self.erased + self.confidential else f"{name}: {_shorten(old)} -> {_shorten(new)}"
            for name, old, new in pairs
            if old != new
        ]
        return "; ".join(changed) or None

    # Creation

    def create(self, values: dict[str, Any], key: IdempotencyKey | None) -> RowT:
        """Create a resource, or return what the first call with this idempotency key created.

        Raises the `error` of a unique column; with a key also `KeyReused`, `KeyInUse` and `KeySpent`.
        """
        if key:
            key.recall(lambda former_id: self.rows.find(former_id, serial=True) is not None)
        first = self.rows.find(key.resource_id, serial=True) if key and not key.is_fresh else None
        if key and first:
            return self._resume_first_call(first, values, key)
        draft = self.build_draft(values, key, at=clocks.now(), by=callers.caller_name(), change_id=uuid4())
        outcomes.locate(self._address_of(draft))
        if not self.rows.insert(draft):
            raise KeyInUse("The first request with this idempotency key is still being processed.")
        return self._claim_and_finish(draft)

    def build_draft(
        self, values: dict[str, Any], key: IdempotencyKey | None, *, at: datetime, by: str | None, change_id: UUID
    ) -> RowT:
        """Return the row that step 1 writes. With a key, the same arguments give the same row."""
        return self.model(
            created_at=at,
            updated_at=at,
            updated_by=by,
            state=ResourceState.DRAFT,
            version=1,
            change_id=change_id,
            request_digest=key.digest if key else None,
            **{self.indexed.id_column: key.resource_id if key else uuid4()},
            **values,
        )

    def _resume_first_call(self, row: RowT, values: dict[str, Any], key: IdempotencyKey) -> RowT:
        """Return the outcome of a key's first call; finish that call if it has been unfinished for too long."""
        key.require_same_request(row.request_digest)
        if row.state == ResourceState.DRAFT:
            key.require_lease_over(row.created_at)
            return self._claim_and_finish(row)
        if row.state == ResourceState.REFUSED:
            # The values of the request, because a refused row may have lost its own.
            taken = self._find_taken(self.model(**values))
            if taken is None:
                raise key_spent_error()
            key.mark_replayed()
            raise taken
        key.mark_replayed()
        return row

    def _find_taken(self, wanted: RowT) -> Conflict | None:
        """Return the error for the first of these values that another row has, or None."""
        for key in self.claims_of(wanted):
            holder_id = self.find_holder(key)
            if holder_id is not None:
                return self.taken_error(wanted, key, holder_id)
        return None

    def _claim_and_finish(self, draft: RowT) -> RowT:
        outcomes.locate(self._address_of(draft))
        self.claim_or_refuse(draft)
        return self.require_created(self.finish(draft))

    def claim_or_refuse(self, draft: RowT) -> None:
        """Claim the values of a stored draft. If another row has one, refuse the draft and raise that `error`."""
        taken = self._claim_all(draft)
        if taken is not None and self.refuse(draft):
            raise taken

    def require_created(self, row: RowT) -> RowT:
        """Return a row that was finished. Raises `Contended` if another request has refused its draft."""
        if row.state == ResourceState.REFUSED:
            raise Contended("The creation took too long and was abandoned; nothing was created.")
        return row

    def abandon(self, resource_id: UUID) -> RowT | None:
        """Refuse a draft that lacks its last claim, so that nobody finishes it later; otherwise return as `find`."""
        row = self.rows.find(resource_id, serial=True)
        if row is None or (row.state == ResourceState.DRAFT and not self.has_claims(row) and self.refuse(row)):
            return None
        return row if row.state == ResourceState.ACTIVE else self.find(resource_id)

    def _claim_all(self, draft: RowT) -> Conflict | None:
        """Claim the values of a draft, in order; return the error for the first one that belongs to another row."""
        for key in self.claims_of(draft):
            holder_id = self.claim(key, self.id_of(draft))
            if holder_id != self.id_of(draft):
                return self.taken_error(draft, key, holder_id)
        return None

    def refuse(self, draft: RowT) -> bool:
        """Refuse a draft, and release what it has claimed; return False if the draft was finished meanwhile."""
        held = self.find_held(draft, list(self.claims_of(draft))[:-1])
        # A late write of its last claim may have been found, and the draft finished, by another request.
        is_refused = self.rows.change(draft, dict.fromkeys(self.erased) | {"state": ResourceState.REFUSED})
        if not is_refused and self.read(self.id_of(draft)).state != ResourceState.REFUSED:
            return False
        release_all(held)
        return True

    def intents_of(self, drafts: list[RowT]) -> list[BatchPart]:
        """Return the writes that give drafts with their claims an event. They must be sent before the activation."""
        return intent_rows.additions_of_versions(self.event_kind, [(self.id_of(one), one.version) for one in drafts])

    def finish(self, draft: RowT) -> RowT:
        """Add a draft that has its claims to the listings and make it active. Idempotent."""
        self.indexed.add(draft, others=[*self.writes_on_creation(draft), *self.intents_of([draft])])
        return self.activate(draft)

    def activate(self, draft: RowT) -> RowT:
        """Make a draft active that has its claims and is listed; return the row as it is then. Idempotent."""
        if self.rows.change(draft, {"state": ResourceState.ACTIVE}):
            return draft.replace(state=ResourceState.ACTIVE, version=draft.version + 1, change_id=None)
        return self.read(self.id_of(draft))

    # Reading

    def read(self, resource_id: UUID) -> RowT:
        """Return a row that is known to exist, at SERIAL."""
        row = self.rows.find(resource_id, serial=True)
        if row is None:
            raise OutcomeUnknown("The row was written, but can't be read.")
        return row

    def find(self, resource_id: UUID) -> RowT | None:
        """Return an active row, or None; a draft that has its claims is finished first."""
        row = self.rows.find(resource_id)
        if row is not None and row.state == ResourceState.DRAFT and self.has_claims(row):
            row = self.finish(row)
        return row if row is not None and row.state == ResourceState.ACTIVE else None

    def get(self, resource_id: UUID) -> RowT:
        """Return an active row. Raises `not_found_error`."""
        row = self.find(resource_id)
        if row is None:
            raise self.not_found_error(resource_id)
        return row

    def find_by(self, *keys: ClaimKey) -> list[RowT]:
        """Return the active rows that have one of these values, which are of one kind, in the order of the values."""
        # Not at SERIAL: no write depends on these claims, and the search goes on while nodes are down.
        found = claim_rows.find_many(keys[0].kind, [key.value for key in keys])
        rows = [
            self.find(key) for key in dict.fromkeys(found[key.value].holder_id for key in keys if key.value in found)
        ]
        return [row for row in rows if row is not None and not self.claims_of(row).keys().isdisjoint(keys)]

    def find_many(self, resource_ids: Iterable[UUID]) -> dict[UUID, RowT]:
        """Return those of these rows that are active, by id; a draft that has its claims is finished first."""
        found = self.rows.find_many(resource_ids)
        rows = {key: self.find(key) if row.state == ResourceState.DRAFT else row for key, row in found.items()}
        return {key: row for key, row in rows.items() if row is not None and row.state == ResourceState.ACTIVE}

    def find_each(self, wanted: list[list[ClaimKey]]) -> list[RowT | None]:
        """Return for each of these lists the active row that has its first value that any row has, or None."""
        values: dict[str, list[str]] = {}
        for key in chain.from_iterable(wanted):
            values.setdefault(key.kind, []).append(key.value)
        holders = {
            ClaimKey(kind, value): claim.holder_id
            for kind, of_kind in values.items()
            for value, claim in claim_rows.find_many(kind, of_kind).items()
        }
        rows = self.find_many(holders.values())

        def find_first(keys: list[ClaimKey]) -> RowT | None:
            named = ((key, rows.get(holders.get(key, NOBODY))) for key in keys)
            return next((row for key, row in named if row is not None and key in self.claims_of(row)), None)

        return [find_first(keys) for keys in wanted]

    def find_taken(self, wanted: list[RowT]) -> list[Conflict | None]:
        """Return for each of these rows the error for its first value that another active row has, or None."""
        keys = [(number, key) for number, row in enumerate(wanted) for key in self.claims_of(row)]
        errors: list[Conflict | None] = [None] * len(wanted)
        for (number, key), holder in zip(keys, self.find_each([[key] for _, key in keys]), strict=True):
            if holder is not None and errors[number] is None and self.id_of(holder) != self.id_of(wanted[number]):
                errors[number] = self.taken_error(wanted[number], key, self.id_of(holder))
        return errors

    # Change

    def change(self, resource_id: UUID, changes: dict[str, Any], version: int | None) -> RowT:
        """Change an active row if it still has this version; None accepts any.

        Raises `not_found_error`, `VersionStale`, and the `error` of the changeable column.
        """
        for _ in conditional.attempts():
            row = self.get(resource_id)
            check_version(row.version, version)
            outcomes.locate(self._address_of(row))
            if self._change(row, changes):
                return self.read(resource_id)
        raise Contended(f"Other requests keep changing this {self.noun}; nothing was changed.")

    def _change(self, row: RowT, changes: dict[str, Any]) -> bool:
        column = self.changeable
        if column.name not in changes:
            return self.update(row, changes)
        text, old = changes[column.name], column.key_in(row)
        if text is not None and column.key_of(text) != old:
            return self._change_value(row, changes, column.key_of(text))
        # The row has this value already, or gives its own up. Both cancel a change to another value.
        held = self.find_held(row, [old]) if text is None else []
        is_changed = self.update(row, changes | {column.pending: None})
        if is_changed:
            release_all(held)
        return is_changed

    def _change_value(self, row: RowT, changes: dict[str, Any], new: ClaimKey) -> bool:
        """Change a row with a new unique value; return False if the row was changed meanwhile."""
        column = self.changeable
        holder_id = self.find_holder(new)
        if holder_id is not None and holder_id != self.id_of(row):
            raise self._taken_error(column, changes[column.name], holder_id)
        if not self.rows.change(row, {column.pending: changes[column.name]}):
            return False
        return self._claim_pending(row, changes, new)

    def _claim_pending(self, row: RowT, changes: dict[str, Any], new: ClaimKey) -> bool:
        """Claim a pending value and replace the old one; return False if the value is no longer pending."""
        column, resource_id = self.changeable, self.id_of(row)
        for _ in conditional.attempts():
            # Read in each attempt: a claim is live only while its holder's row wants the value.
            pending = self.read(resource_id)
            if not self._keeps(pending, new):
                return False
            holder_id = self.claim(new, resource_id)
            if holder_id != resource_id:
                if self.rows.change(pending, {column.pending: None}):
                    raise self._taken_error(column, changes[column.name], holder_id)
                continue
            if any(getattr(pending, name) != getattr(row, name) for name in changes.keys() - {column.name}):
                # Another request has changed one of the same fields meanwhile: keep its change, drop the new value.
                if new in self.claims_of(pending):  # unless a third one has found the claim and finished the change
                    message = f"The {column.title} was changed; another request changed the other fields."
                    raise OutcomeUnknown(message)
                if self.rows.change(pending, {column.pending: None}):
                    return False
                continue
            held = self.find_held(row, self.claims_of(pending).keys() - self.claims_of(pending.replace(**changes)))
            if self.update(pending, changes | {column.pending: None}):
                release_all(held)
                return True
        raise Contended(f"Other requests keep changing this {self.noun}.")

    def finish_change(self, row: RowT) -> bool:
        """Replace a unique value by the pending one, which is claimed; return False if the row has changed."""
        column = self.changeable
        held = self.find_held(row, [column.key_in(row)])
        with callers.as_service():  # the present caller has only come across it
            is_changed = self.update(row, {column.name: getattr(row, column.pending), column.pending: None})
        if is_changed:
            release_all(held)
        return is_changed

    # End

    def end(self, resource_id: UUID, version: int | None) -> None:
        """End an active row: callers no longer see it, and its unique values are free again.

        Raises `not_found_error`, `VersionStale`.
        """
        for _ in conditional.attempts():
            row = self.get(resource_id)
            check_version(row.version, version)
            held = self.find_held(row, [*self.claims_of(row), self.pending_claim_of(row)])
            outcomes.locate(self._address_of(row))
            if self.update(row, dict.fromkeys(self.erased) | {"state": self.ended}):
                release_all(held)
                return
        raise Contended(f"Other requests keep changing this {self.noun}; nothing was changed.")

    # Claims

    def claims_of(self, row: RowT) -> dict[ClaimKey, UniqueColumn]:
        """Return the claims that a row must have, in the order in which a draft acquires them."""
        keys = {key: column for column in self.unique for key in column.texts_in(row)}
        # Two columns may have values of one kind, so only sorting gives all drafts the same order.
        first = sorted(key for key in keys if key.kind != self.unique[-1].kind)
        return {key: keys[key] for key in first} | keys

    def requested_by(self, _row: RowT, /) -> list[ClaimKey]:
        """Return what an unfinished change of a row is claiming (`several_claims`)."""
        return []

    def pending_claim_of(self, row: RowT) -> ClaimKey | None:
        """Return the claim that a row wants for its pending value, or None if it has no pending value."""
        text = getattr(row, self.changeable.pending)
        return None if text is None else self.changeable.key_of(text)

    def wants(self, row: RowT, key: ClaimKey) -> bool:
        """Tell whether a row has a value, or wants it and may still get it."""
        return self._keeps(row, key) or key in self.requested_by(row)

    def _keeps(self, row: RowT, key: ClaimKey) -> bool:
        return row.state in (ResourceState.DRAFT, ResourceState.ACTIVE) and (
            key in self.claims_of(row) or key == self.pending_claim_of(row)
        )

    def find_holder(self, key: ClaimKey) -> UUID | None:
        """Return the id of the row that has a value or may still get it, or None. A draft is completed first."""
        claim = claim_rows.find(*key)
        holder = self.rows.find(claim.holder_id, serial=True) if claim else None
        if holder is None or not self._keeps(holder, key):
            return None
        return self.id_of(holder) if holder.state != ResourceState.DRAFT or self._complete(holder, key) else None

    def claim(self, key: ClaimKey, holder_id: UUID) -> UUID:
        """Claim a value for a holder whose row already wants it; return the id of the row that has the claim now."""
        return claims.acquire(*key, holder_id, lambda other_id: self._is_live(other_id, key))

    def _is_live(self, holder_id: UUID, key: ClaimKey) -> bool:
        """Tell whether the holder of a claim has or wants its value; finish what the holder left undone."""
        row = self.rows.find(holder_id, serial=True)
        if row is None or not self.wants(row, key):
            return False
        if not self._keeps(row, key):
            return not self.rows.change(row, {"requested_claims": None}) and self._is_live(holder_id, key)
        if row.state == ResourceState.DRAFT:
            return self._complete(row, key)
        return key in self.claims_of(row) or self.finish_change(row) or self._is_live(holder_id, key)

    def _complete(self, draft: RowT, found: ClaimKey) -> bool:
        """Finish a draft that was found by one of its claims; return False if another row has one of its values."""
        is_committed = found == list(self.claims_of(draft))[-1] or self.has_claims(draft)
        if not is_committed and self._claim_all(draft) is not None and self.refuse(draft):
            return False
        return self.finish(draft).state == ResourceState.ACTIVE

    def has_claims(self, draft: RowT) -> bool:
        """Tell whether a draft has its last claim, and with it all that it needs. It may need none."""
        return all(claims.find_held(*key, self.id_of(draft)) for key in list(self.claims_of(draft))[-1:])

    def find_held(self, row: RowT, keys: Iterable[ClaimKey | None]) -> list[Claim]:
        """Return those of these claims that a row has."""
        held = [claims.find_held(*key, self.id_of(row)) for key in keys if key is not None]
        return [claim for claim in held if claim is not None]

    def taken_error(self, row: RowT, key: ClaimKey, holder_id: UUID) -> Conflict:
        """Return the error for a value of this row that belongs to another one."""
        column = self.claims_of(row)[key]
        return self._taken_error(column, column.texts_in(row)[key], holder_id)

    def _taken_error(self, column: UniqueColumn, text: str, holder_id: UUID) -> Conflict:
        message = f"The {column.title} {text} belongs to another {self.noun}."
        return column.error(message, param=column.name, **{self.indexed.id_column: str(holder_id)})

    def id_of(self, row: RowT) -> UUID:
        """Return the id of a row."""
        return cast("UUID", getattr(row, self.indexed.id_column))

    def _address_of(self, row: RowT) -> str:
        return f"{self.path}/{self.id_of(row)}"


def time_next_change(row: UniqueModel) -> datetime:
    """Return the present time, or a moment after the row's last change if a clock that is ahead recorded that one.

    So what comes back to a listing is listed there with a later time than it was removed with.
    """
    last: datetime = row.updated_at
    return clocks.now() if clock_reset_rows.is_left_behind(last) else max(clocks.now(), last + clocks.TICK)


def _shorten(value: Any) -> str:
    return "null" if value is None else shorten(str(value), MAX_SHOWN)


def release_all(held: Iterable[Claim]) -> None:
    """Release claims whose holder no longer wants their values."""
    try:
        for claim in held:
            claims.release(claim)
    except (DatabaseUnavailable, OutcomeUnknown):
        return  # the next row with this value takes over a dead claim
