"""Previews and undoes an action, newest batch first, and tells people what becomes of each line.

A call takes as many batches as fit into it. Its `next` is the cursor of the rest.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from store_manager.dao import suppliers as supplier_rows
from store_manager.dao import users as user_rows
from store_manager.database import context
from store_manager.models.batches import ARRIVALS, BALANCES, CUSTOMERS, HISTORY, PURCHASES, LineOutcome
from store_manager.models.text_enums import TextEnum
from store_manager.services.batches import records, runs
from store_manager.services.catalogue.products import PRODUCTS
from store_manager.services.requests.paging import decode_cursor, encode_cursor

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping
    from uuid import UUID

    from store_manager.models.batches import BatchLine
    from store_manager.models.products import Product
    from store_manager.services.batches.kinds import Batch
    from store_manager.services.batches.lines import Line, Problem

MAX_BATCHES = 5
"""How many batches one call takes."""

SHARE_TO_GO_ON = 0.75
"""With a smaller part of its time left, a call begins no further batch."""


class Subject(TextEnum):
    """What a line can be about."""

    PRODUCT = "product"
    CUSTOMER = "customer"
    GIFT_CARD = "gift_card"
    SALE = "sale"
    SUPPLIER = "supplier"
    PURCHASE_ORDER = "purchase_order"


_SUBJECTS = {
    CUSTOMERS: Subject.CUSTOMER,
    BALANCES: Subject.GIFT_CARD,
    HISTORY: Subject.SALE,
    PURCHASES: Subject.PURCHASE_ORDER,
    ARRIVALS: Subject.PURCHASE_ORDER,
}
_INTERNAL_FIELDS = ("order_id", "card_id", "supplier_id", "purchase_order_id", "arrived_as", "version", "number")


@dataclass(frozen=True)
class UndoLine:
    """What an undo does to one line: its values go from `present` to `former`. What it removes has no `former`."""

    subject: Subject
    name: str | None
    product: Product | None
    user_id: UUID | None
    location: str
    present: dict[str, Any]
    former: dict[str, Any] | None
    outcome: str
    problem: Problem | None


@dataclass(frozen=True)
class UndoPart:
    """The lines of some batches of an action. `left` counts the batches from the cursor `next` on."""

    action_id: UUID
    lines: list[UndoLine]
    batches: int
    left: int
    next: str | None


type Check = Callable[[Batch], None]
"""Raises unless the caller may undo a batch."""


def preview(heads: list[BatchLine], cursor: str | None, check: Check = lambda _: None) -> UndoPart:
    """Tell what an undo of these batches of an action would do now. Raises as `runs.get`."""

    def preview_batch(batch: Batch) -> Batch:
        runs.preview_undo(batch)
        return batch

    return _go_through(heads, cursor, check, preview_batch)


def undo(heads: list[BatchLine], cursor: str | None, check: Check = lambda _: None) -> UndoPart:
    """Undo these batches of an action. Raises as `runs.undo`. If a line is `unknown`, `next` repeats its batch."""
    return _go_through(heads, cursor, check, lambda batch: runs.undo(batch.head.batch_id))


def _go_through(heads: list[BatchLine], cursor: str | None, check: Check, act: Callable[[Batch], Batch]) -> UndoPart:
    last_position = decode_cursor(cursor)
    waiting = [head for head in heads if last_position is None or records.position_of(head) <= last_position]
    lines: list[UndoLine] = []
    with context.deadline(runs.LEASE_S):
        allowed_s = context.require_time()
        for head in waiting[: -MAX_BATCHES - 1 : -1]:
            batch = runs.get(head.batch_id)
            check(batch)
            names = _Names(batch)  # an undo erases the names of customers
            done = [line for line in act(batch).lines if line.taken_back]
            lines += [_describe(batch.head.kind, line, names) for line in done]
            if any(line.taken_back == LineOutcome.UNKNOWN for line in done):
                break
            waiting.pop()
            if (context.remaining_s() or 0.0) < allowed_s * SHARE_TO_GO_ON:
                break
    following = encode_cursor(records.position_of(waiting[-1])) if waiting else None
    return UndoPart(heads[0].batch_id, lines, batches=len(heads), left=len(waiting), next=following)


class _Names:
    """The products of a batch, also the retired ones, and the names of its customers and suppliers."""

    def __init__(self, batch: Batch) -> None:
        self.products = PRODUCTS.rows.find_many({line.product_id for line in batch.lines if line.product_id})
        self._customers = user_rows.find_names({line.user_id for line in batch.lines if line.user_id})
        supplier_ids = {line.planned_id for line in batch.lines if "supplier_id" in (line.after or {})}
        self._suppliers = supplier_rows.find_many(supplier_ids)

    def name_of(self, line: Line) -> str | None:
        """Return the name of what a line is about, or the number of a document. A gift card's code is a secret."""
        if line.product_id in self.products:
            return str(self.products[line.product_id].name)
        if line.user_id:
            return self._customers.get(line.user_id)
        after = line.after or {}
        supplier = self._suppliers.get(line.planned_id)
        name: str | None = supplier.name if supplier else after.get("number") or after.get("name")
        return name


def _describe(kind: str, line: Line, names: _Names) -> UndoLine:
    present = _without_internal(line.after or {})
    is_creation = line.before is None and (line.after is not None or line.user_id is not None)
    former = None if is_creation else _without_internal(line.before or {})
    return UndoLine(
        subject=_SUBJECTS.get(kind, Subject.PRODUCT if line.product_id else Subject.SUPPLIER),
        name=names.name_of(line),
        product=names.products.get(line.product_id) if line.product_id else None,
        user_id=line.user_id,
        location=line.location,
        present={field: value for field, value in present.items() if field in (former or {}) or value is not None},
        former=former,
        outcome=line.taken_back or LineOutcome.UNCHANGED,
        problem=line.problem if line.taken_back in (LineOutcome.REFUSED, LineOutcome.UNKNOWN) else None,
    )


def _without_internal(values: Mapping[str, Any]) -> dict[str, Any]:
    return {field: value for field, value in values.items() if field not in _INTERNAL_FIELDS}
