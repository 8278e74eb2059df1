"""The lines of a batch that create products and customers, or change their values."""

from __future__ import annotations

from abc import abstractmethod
from contextlib import suppress
from typing import TYPE_CHECKING, Any, ClassVar
from uuid import UUID, uuid4

from store_manager.dao import conditional
from store_manager.errors import Conflict, Contended, FieldError, ReferenceInvalid, RequestInvalid, VersionStale
from store_manager.models.batches import CHANGED, CREATED, UNCHANGED
from store_manager.services.batches.kinds import Batch, Kind, refuse_repeated
from store_manager.services.batches.previews import require_as_previewed
from store_manager.services.customers import users
from store_manager.services.orders import finding
from store_manager.services.shop import shop

if TYPE_CHECKING:
    from collections.abc import Hashable, Iterator

    from store_manager.services.batches.lines import Line
    from store_manager.services.common.idempotency_keys import IdempotencyKey
    from store_manager.services.unique.resources import UniqueResource


class ResourceKind(Kind):
    """New products or customers, and new values for those that exist."""

    resource: UniqueResource[Any]
    named_by: ClassVar[str]
    """The field that tells whether a line is about one that exists."""
    required: ClassVar[tuple[str, ...]]
    """The fields that a new one must have."""
    changeable: ClassVar[tuple[str, ...]]
    """The fields that a line changes."""
    foreign: ClassVar[tuple[str, ...]] = ()
    """The fields of a line that are no columns of the row."""

    def plan(self, lines: list[Line]) -> None:
        """Compare each line with the product or customer that it names; a new one gets its id."""
        for line, row in zip(lines, self.find_rows(lines), strict=True):
            try:
                self.check(line, row)
            except (RequestInvalid, ReferenceInvalid) as error:
                line.note_error(error)
            if row is not None:
                self._compare(line, row)
            else:
                self._plan_new(line)
        refuse_changed_since_preview(lines)
        refuse_repeated(lines, self._things_of)
        # Decided before any line runs: otherwise a value that another line releases would be free only by chance.
        possible = [line for line in lines if line.problem is None]
        id_column = self.resource.source.id_column
        wanted = [self.resource.model(**line.after or {}, **{id_column: line.planned_id}) for line in possible]
        for line, taken in zip(possible, self.resource.find_taken(wanted), strict=True):
            if taken is not None:
                line.note_error(taken)

    def find_rows(self, lines: list[Line]) -> list[Any]:
        """Return the row that each line names, or None."""
        column = next(column for column in self.resource.unique if column.name == self.named_by)
        names = [line.given.get(self.named_by) for line in lines]
        return self.resource.find_each([[column.key_of(name)] if name else [] for name in names])

    def check(self, line: Line, row: Any) -> None:  # noqa: ARG002 - products need the row
        """Raise what the single call would raise for the values of a line. `row` is None for a new one."""
        shop.require_known(line.given)

    def _compare(self, line: Line, row: Any) -> None:
        """Note which of the given values differ from those of a row."""
        self._set_id(line, self.resource.id_of(row))
        line.after = {
            name: line.given[name]
            for name in self.changeable
            if name in line.given and not self._is_same(row, name, line.given[name])
        }
        line.before = {name: getattr(row, name) for name in line.after}

    def _is_same(self, row: Any, name: str, value: Any) -> bool:
        """Tell whether a row has a value; a barcode is the same however it was scanned."""
        column = next((column for column in self.resource.unique if column.name == name), None)
        if column is None or not isinstance(value, str):
            return bool(getattr(row, name) == value)
        return column.key_of(value) == column.key_in(row)

    def _plan_new(self, line: Line) -> None:
        missing = [name for name in self.required if line.given.get(name) is None]
        if missing:
            message = f"There is no such {self.resource.noun} yet, and a new one needs {' and '.join(missing)}."
            line.note_error(RequestInvalid(message, [FieldError(name, "is required") for name in missing]))
            return
        self._set_id(line, uuid4())
        line.before = None
        line.after = {
            name: value for name, value in line.given.items() if value is not None and name not in self.foreign
        }

    def _things_of(self, line: Line) -> Iterator[Hashable]:
        """Yield what no two lines may be about: a row, and each unique value."""
        yield line.planned_id
        yield from self.resource.claims_of(self.resource.model(**line.after or {}))

    def _set_id(self, line: Line, key: UUID) -> None:
        line.product_id = key

    def preview(self, lines: list[Line]) -> None:
        """Tell what each line would do."""
        for line in lines:
            if line.before is None:
                line.outcome = CREATED
            else:
                line.outcome = CHANGED if line.after else UNCHANGED

    def do(self, batch: Batch, line: Line) -> str:
        """Create what the line names, or change it if its values are still those that were planned with."""
        if line.before is None:
            self.create(line, batch, batch.key_of(line))
            return CREATED
        if not line.after:
            return UNCHANGED
        # A colleague may have set the same values since the plan. An undo of this batch must leave those.
        return CHANGED if self._replace(line.planned_id, line.before, line.after) or line.was_tried else UNCHANGED

    @abstractmethod
    def create(self, line: Line, batch: Batch, key: IdempotencyKey) -> object:
        """Create what a line describes, once under this key."""

    def undo(self, batch: Batch, line: Line) -> str:  # noqa: ARG002 - as other kinds
        """End what the line created; give back the former values, if those of the line are still there."""
        if line.before is not None and line.after is not None:
            return CHANGED if self._replace(line.planned_id, line.after, line.before) else UNCHANGED
        row = self.find_created(line)
        if row is None:  # it ended since, or was never created
            return UNCHANGED
        self.end(row)
        return CHANGED

    def find_created(self, line: Line) -> Any:
        """Return the active row of a line, or None. An unfinished creation is first decided for good."""
        return (self.resource.abandon if line.was_tried else self.resource.find)(line.planned_id)

    def end(self, row: Any) -> None:
        """End a row that a line created."""
        self.resource.end(self.resource.id_of(row), row.version)

    def _replace(self, row_id: UUID, before: dict[str, Any], after: dict[str, Any]) -> bool:
        """Change values; return False if the row has the new ones already.

        Raises `VersionStale` if it has neither those nor the former ones: somebody else has changed them since.
        """
        shop.require_known(after)  # a tax class may have been removed since
        for _ in conditional.attempts():
            row = self.resource.get(row_id)
            if has_values(row, after):
                return False
            if not has_values(row, before):
                raise changed_since_error()
            with suppress(VersionStale):  # other values were changed at this moment
                self.resource.change(row_id, after, row.version)
                return True
        raise Contended(f"Other requests keep changing this {self.resource.noun}; nothing was changed.")


def refuse_changed_since_preview(lines: list[Line]) -> None:
    """Note a problem for each planned line whose values somebody has changed since its preview."""
    for line in lines:
        if line.problem is None:
            try:
                require_as_previewed(line)
            except VersionStale as error:
                line.note_error(error)


def changed_since_error() -> VersionStale:
    """Return the error for a line whose values somebody else has changed."""
    return VersionStale("Somebody else has changed the same values since; nothing was changed.")


def has_values(row: Any, values: dict[str, Any]) -> bool:
    """Tell whether a row has all of these values."""
    return all(getattr(row, name) == value for name, value in values.items())


def _named(customer: dict[str, Any]) -> dict[str, Any]:
    """Return the values of a new customer, who without a name is called by the e-mail address."""
    return customer | {"name": customer.get("name") or customer.get("email")}


class CustomerKind(ResourceKind):
    """New customers, and new values for those whose e-mail address exists. The record has no values of theirs."""

    resource = users.USERS
    named_by = "email"
    required = ("name",)
    changeable = ("name", "phone", "tax_exemption", "exempt_from")

    def _set_id(self, line: Line, key: UUID) -> None:
        line.user_id = key

    def find_rows(self, lines: list[Line]) -> list[Any]:
        """Find each customer by e-mail address, or without one by name and phone."""
        return [
            row if line.given.get("email") else users.find_same(line.given.get("name") or "", line.given.get("phone"))
            for line, row in zip(lines, super().find_rows(lines), strict=True)
        ]

    def _plan_new(self, line: Line) -> None:
        line.given = _named(line.given)
        super()._plan_new(line)

    def _things_of(self, line: Line) -> Iterator[Hashable]:
        yield from super()._things_of(line)
        if not line.given.get("email"):
            yield users.identity_of(line.given["name"], line.given.get("phone"))

    def do(self, batch: Batch, line: Line) -> str:
        """Create or change a customer; after a crash, the values are those that were sent again."""
        if line.was_tried and line.before:
            self._compare(line, users.get(line.planned_id))
            require_as_previewed(line)
            super().do(batch, line)
            return CHANGED
        return super().do(batch, line)

    def create(self, line: Line, batch: Batch, key: IdempotencyKey) -> None:  # noqa: ARG002 - as other kinds
        """Create a customer."""
        given = _named(line.given).items()
        users.create({name: value for name, value in given if value is not None and name not in self.foreign}, key)

    def undo(self, batch: Batch, line: Line) -> str:
        """Delete a new customer; what others had before is not known."""
        if line.before:
            raise Conflict("The store keeps no former values of customers: change this one by hand.")
        return super().undo(batch, line)

    def end(self, row: Any) -> None:
        """Delete a customer who was not changed since, and has not ordered: that can't be undone."""
        if row.updated_at != row.created_at:
            raise VersionStale("Somebody has changed this customer since; nothing was deleted.")
        if finding.find_page(limit=1, cursor=None, user_id=row.user_id).items:
            raise Conflict("This customer has ordered since; nothing was deleted.")
        users.delete(row.user_id, row.version)
