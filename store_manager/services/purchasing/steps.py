"""What purchase orders and transfers share: the draft, and how a step is decided and written.

A kind only *plans*: its functions check a request against the consignment and return rows. They write nothing.
"""

from __future__ import annotations

from collections import Counter
from dataclasses import dataclass
from functools import cached_property
from typing import TYPE_CHECKING, Any, NamedTuple
from uuid import UUID, uuid4

from store_manager import clocks
from store_manager.dao import consignments as consignment_rows
from store_manager.dao import products as product_rows
from store_manager.dao import stocks as stock_rows
from store_manager.errors import (
    ConsignmentStateConflict,
    Contended,
    FieldError,
    ReferenceInvalid,
    StockShort,
    field_error,
)
from store_manager.models.base import MAX_QUANTITY
from store_manager.models.claims import ResourceState
from store_manager.models.consignments import (
    MAX_ROWS,
    MAX_STEPS,
    Consignment,
    ConsignmentRow,
    ConsignmentStatus,
    Step,
    StepAction,
)
from store_manager.models.intents import Scope
from store_manager.models.stocks import stock_id_of
from store_manager.services.access import callers
from store_manager.services.catalogue import packs
from store_manager.services.catalogue.products import is_on_sale
from store_manager.services.documents.intents import Intent
from store_manager.services.documents.protocol import DocumentKind, is_repeated, step_key_of
from store_manager.services.purchasing import settling
from store_manager.services.requests import outcomes
from store_manager.services.requests.idempotency_keys import key_spent_error
from store_manager.services.shop import currencies, locations
from store_manager.services.stock import consignment_moves
from store_manager.services.system import upgrades

if TYPE_CHECKING:
    from collections.abc import Callable, Container, Iterable, Mapping, Sequence
    from contextlib import AbstractContextManager
    from decimal import Decimal

    from store_manager.errors import Conflict, NotFound
    from store_manager.models.products import Product
    from store_manager.services.requests.idempotency_keys import IdempotencyKey


class Item(NamedTuple):
    """Units of a product in a request. Only a purchase order takes more than the quantity."""

    product_id: UUID
    quantity: int | None = None
    packs: int | None = None
    pack_size: int | None = None
    unit_cost: Decimal | None = None
    unit: str | None = None
    free: int = 0
    damaged: int = 0


@dataclass(frozen=True)
class Plan:
    """The next step, and the status after it. Its items change the stocks at `location`."""

    action: str
    status: str
    location: str | None = None
    items: Sequence[ConsignmentRow] = ()
    note: str | None = None
    freight: Decimal | None = None
    expects_more: bool = False


@dataclass(frozen=True)
class ConsignmentKind:
    """Creates, reads and changes the consignments of one kind. `path` is that of their collection."""

    name: str
    noun: str
    path: str
    not_found: type[NotFound]

    @cached_property
    def _documents(self) -> DocumentKind[Consignment]:
        return DocumentKind(
            self.noun,
            lambda consignment_id: self.get(consignment_id, serial=True),
            lambda consignment: (step.row.step_key for step in consignment.steps),
            self._ensure_settled,
        )

    def url_of(self, consignment: Consignment) -> str:
        """Return where callers read a consignment."""
        return f"{self.path}/{consignment.head.consignment_id}"

    def get(self, consignment_id: UUID, *, serial: bool = False) -> Consignment:
        """Return a consignment. Raises `not_found`, and `OperationNotAllowed` if it is only for other locations."""
        found = consignment_rows.find(consignment_id, serial=serial)
        if found is None or found.head.kind != self.name:
            raise self.not_found(f"There is no {self.noun} {consignment_id}.")
        locations.require_allowed(*found.locations)
        return found

    def create(self, key: IdempotencyKey | None, plan: Callable[[], Sequence[ConsignmentRow]]) -> Consignment:
        """Write a draft, once for each key. `plan` returns its head, then its lines.

        Raises `UpgradeUnfinished`, `KeyReused`, `KeySpent`, and as `plan`.
        """
        upgrades.TO_1_1.require_finished(f"A {self.noun}")
        if key and (first := self._find_first(key)):
            return first
        (head, *lines), at = plan(), clocks.now()
        currencies.fix(head.currency)
        head = head.replace(
            kind=self.name, status=ConsignmentStatus.DRAFT, created_at=at, updated_at=at, **_signature(key)
        )
        head = head.replace(made_at=at, version=1, change_id=uuid4(), settled=False)
        draft = Consignment(_number(key.resource_id if key else uuid4(), 0, [head, *lines]))
        with self._changing(draft):
            created = settling.settle(draft) if consignment_rows.insert(draft) else None
        if created := created or (self._find_first(key) if key else None):
            return created
        raise Contended(f"The {self.noun} took too long and was abandoned; nothing was changed.")

    def _find_first(self, key: IdempotencyKey) -> Consignment | None:
        first = consignment_rows.find(key.resource_id, serial=True)
        if first is not None and first.head.status == ConsignmentStatus.VOID:
            raise key_spent_error()
        if first is None or not is_repeated(key, first.head.step_key):
            return None
        locations.require_allowed(*first.locations)
        return self._ensure_settled(first)

    def change(
        self,
        consignment_id: UUID,
        version: int | None,
        values: Mapping[str, Any],
        plan_lines: Callable[[Consignment], Sequence[ConsignmentRow]] | None = None,
    ) -> Consignment:
        """Give a draft another `note`, `expected_on` or lines, or a sent one another day. Raises as `advance`."""

        def step(draft: Consignment) -> Consignment | None:
            if draft.head.status == ConsignmentStatus.SENT and set(values) == {"expected_on"} and not plan_lines:
                with self._changing(draft):
                    return consignment_rows.change_day(draft, draft.head.replace(**values, updated_at=clocks.now()))
            self.require_status(draft, "changed", ConsignmentStatus.DRAFT)
            lines = plan_lines(draft) if plan_lines else draft.rows[1:]
            rows = _number(consignment_id, 0, [draft.head.replace(**values, updated_at=clocks.now()), *lines])
            with self._changing(draft):
                return consignment_rows.change_draft(draft, Consignment(rows))

        return self._documents.advance(consignment_id, version, None, step)

    def advance(
        self,
        consignment_id: UUID,
        version: int | None,
        key: IdempotencyKey | None,
        plan: Callable[[Consignment], Plan | None],
    ) -> Consignment:
        """Make the step that `plan` returns, once for each key; None says that it is done already.

        Raises as `get`, `DocumentKind.advance` and `plan`.
        """

        def step(consignment: Consignment) -> Consignment | None:
            planned = plan(consignment)
            return consignment if planned is None else self._decide(consignment, planned, key)

        return self._documents.advance(consignment_id, version, key, step)

    def _decide(self, consignment: Consignment, plan: Plan, key: IdempotencyKey | None) -> Consignment | None:
        head, number, at = consignment.head, len(consignment.steps) + 1, clocks.now()
        rows = sum(
            not (head.source and one.corrects) for one in consignment.rows
        )  # nobody asks for those of a transfer
        if plan.action != StepAction.CLOSING and (number >= MAX_STEPS or rows + len(plan.items) >= MAX_ROWS):
            raise ConsignmentStateConflict(f"This {self.noun} has too many steps; it can only be closed.")
        row = ConsignmentRow(action=plan.action, location=plan.location, note=plan.note, freight=plan.freight)
        ended_at = None if plan.status == ConsignmentStatus.CLOSED else head.closed_at
        row = row.replace(expects_more=plan.expects_more or None, ended_at=ended_at)
        row, *items = _number(head.consignment_id, number, [row.replace(made_at=at, **_signature(key)), *plan.items])
        values = {"status": plan.status, "updated_at": at}
        values["closed_at"] = (head.closed_at or at) if plan.status == ConsignmentStatus.CLOSED else None
        with self._changing(consignment):
            changed = consignment_rows.add_step(consignment, Step(row, tuple(items)), values)
            return changed and settling.settle(changed)

    def _changing(self, consignment: Consignment) -> AbstractContextManager[None]:
        return Intent(Scope.CONSIGNING, consignment.head.consignment_id, clocks.now()).around(self.url_of(consignment))

    def _ensure_settled(self, consignment: Consignment) -> Consignment:
        outcomes.locate(self.url_of(consignment))
        return settling.settle(consignment)

    def require_status(self, consignment: Consignment, done: str, *allowed: str) -> None:
        """Raise `ConsignmentStateConflict` unless a consignment has one of these statuses. `done` is a participle."""
        if (status := consignment.head.status) not in allowed:
            raise ConsignmentStateConflict(
                f"The {self.noun} is {status}; it can only be {done} while it is {' or '.join(allowed)}."
            )


def _signature(key: IdempotencyKey | None) -> dict[str, str | None]:
    return {"made_by": callers.caller_name(), "step_key": step_key_of(key) or None}


def _number(consignment_id: UUID, step: int, rows: Iterable[ConsignmentRow]) -> tuple[ConsignmentRow, ...]:
    return tuple(row.replace(consignment_id=consignment_id, step=step, line=line) for line, row in enumerate(rows))


def find_products(
    items: Sequence[Item], known: Container[UUID] = (), *, takes_retired: bool = False
) -> dict[UUID, Product]:
    """Return the items' products. Raises `ReferenceInvalid` unless each is `known`, or on sale with a stock."""
    found, errors = product_rows.find_many(item.product_id for item in items), []
    for number, item in enumerate(items):
        param = f"items[{number}].product_id"
        if item.product_id in known:
            continue
        product = found.get(item.product_id)
        if not (is_on_sale(product) or (takes_retired and product and product.state == ResourceState.RETIRED)):
            errors.append(FieldError(param, f"no such product, or it is retired: {item.product_id}"))
        elif not found[item.product_id].tracked:
            errors.append(FieldError(param, packs.explain_missing_stock(found[item.product_id])))
    if errors:
        raise ReferenceInvalid("Some of these products do not exist, or have no stock.", errors)
    return found


def build_line(product: Product, quantity: int) -> ConsignmentRow:
    """Return a line that keeps what people need to know of its product."""
    kept = {name: getattr(product, name) for name in ("product_id", "sku", "name", "unit", "price_per")}
    return ConsignmentRow(quantity=quantity, **kept)


def count_units(items: Sequence[Item], lines: Mapping[UUID, ConsignmentRow]) -> Counter[UUID]:
    """Return the units by product; the items of one product add up.

    Raises `RequestInvalid`, and `ReferenceInvalid` for a product that is not in `lines`.
    """
    if unknown := [
        FieldError(f"items[{number}].product_id", f"is not on this document: {item.product_id}")
        for number, item in enumerate(items)
        if item.product_id not in lines
    ]:
        raise ReferenceInvalid("Some of these products are not on this document.", unknown)
    units = Counter[UUID]()
    for number, item in enumerate(items):
        pack_size, unit = item.pack_size or lines[item.product_id].pack_size, lines[item.product_id].unit
        if item.unit not in (None, unit):
            raise field_error(f"items[{number}].unit", f"does not fit: this product is counted in {unit or 'pieces'}")
        given = (item.quantity is not None) + (item.packs is not None)
        if given > 1 or not (given or item.free or item.damaged):
            raise field_error(f"items[{number}]", "must have either `quantity` or `packs`")
        if item.packs and not pack_size:
            raise field_error(f"items[{number}].packs", "needs a `pack_size`, on the line or on its product")
        units[item.product_id] += item.quantity or (item.packs or 0) * (pack_size or 0)
        if units[item.product_id] + item.free > MAX_QUANTITY:
            raise field_error(f"items[{number}]", f"must make at most {MAX_QUANTITY} units of its product")
    return units


def count_line_units(consignment: Consignment, items: Sequence[Item]) -> Counter[UUID]:
    """Return the units that the items of a step name. Raises as `count_units`."""
    return count_units(items, {key: line.row for key, line in consignment.lines.items()})


def require_at_most(
    named: Iterable[UUID], units: Mapping[UUID, int], limits: Mapping[UUID, int], error: type[Conflict], message: str
) -> None:
    """Raise an error whose `lines` are those of the `named` products that have more units than their limit."""
    if lines := [
        {"line": number, "product_id": str(key), "requested": units[key], "available": limits[key]}
        for number, key in enumerate(named)
        if units[key] > limits[key]
    ]:
        raise error(message, lines=lines)


def completes(consignment: Consignment, units: Mapping[UUID, int]) -> bool:
    """Tell whether nothing is outstanding once these units have arrived."""
    return all(line.outstanding.units <= units.get(key, 0) for key, line in consignment.lines.items())


def plan_outflow(
    location: str,
    units: Mapping[UUID, int],
    named: Iterable[UUID],
    came_at: Mapping[UUID, int] | None = None,
    consignment_id: UUID | None = None,
) -> list[ConsignmentRow]:
    """Return the items that take these units from a location. Raises `StockShort` if a read shows too few.

    Nothing is reserved, so a sale may still come first. Settling then records how many units have left.
    `came_at` is that of `Operation`, by product. With it, the step reverses arrivals of this consignment.
    """
    heads = stock_rows.find_many(stock_id_of(key, location) for key in units)
    available = Counter[UUID]()
    for head in heads.values():
        key = head.place.product_id
        available[key] = head.available
        if came_at is not None and consignment_id:
            written_off = consignment_moves.count_written_off(head, came_at.get(key))
            available[key] += written_off or consignment_moves.find_settled(head, consignment_id, units[key]).units
    result = "sent" if came_at is None else "taken back. If only a cost was wrong, correct the order's costs"
    message = f"There is not enough stock at {location}; nothing was {result}."
    require_at_most(named, units, available, StockShort, message)
    return [ConsignmentRow(product_id=key, quantity=0, requested=requested) for key, requested in units.items()]
