"""A `Handover` is a partial fulfilment or a return of an order's units. The order's row keeps each one as JSON."""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import datetime
from decimal import Decimal
from typing import TYPE_CHECKING, Self
from uuid import UUID

import orjson

from store_manager.models.locations import MAIN
from store_manager.models.order_money import read_amounts, sum_taxes
from store_manager.models.text_enums import TextEnum

if TYPE_CHECKING:
    from collections.abc import Iterable


class HandoverKind(TextEnum):
    """What happens to the units of a handover."""

    HANDED_OVER = "HANDED_OVER"
    RETURNED = "RETURNED"
    GIVEN_UP = "GIVEN_UP"
    """They were paid, but never handed over."""


NOTHING = (0, Decimal(0))
"""The sum of a line without handovers."""


@dataclass(frozen=True)
class HandoverItem:
    """Units of one line of an order.

    Of units that came back, `restock` says whether they went back into the stock, `refund` what was paid back for them.
    `taxes` are part of the refund. A refund without units has the quantity 0.
    """

    line: int
    product_id: UUID
    quantity: int
    restock: bool = False
    refund: Decimal = Decimal(0)
    taxes: dict[str, Decimal] = field(default_factory=dict)


@dataclass(frozen=True)
class Handover:
    """One partial fulfilment or return; `number` counts those of the order from 1.

    `version` is that of the order which the handover made: the order is settled when the stock is updated. `at` is
    naive UTC, `by` the name of the caller, `step_key` the idempotency key of the request with its digest, or "".
    `location` is where the units left or came back. Only a return can have another one than its order.
    """

    number: int
    kind: str
    version: int
    at: datetime
    by: str | None
    items: tuple[HandoverItem, ...]
    note: str | None = None
    step_key: str = ""
    location: str = MAIN

    @property
    def refund(self) -> Decimal:
        """The money that was paid back."""
        return sum((item.refund for item in self.items), Decimal(0))

    @property
    def taxes(self) -> dict[str, Decimal]:
        """The taxes in the refund, by code."""
        return sum_taxes(item.taxes for item in self.items)

    @property
    def restocked(self) -> dict[UUID, int]:
        """The units of each product that went back into the stock."""
        units: dict[UUID, int] = {}
        for item in self.items:
            if item.restock:
                units[item.product_id] = units.get(item.product_id, 0) + item.quantity
        return units

    def encode(self) -> str:
        """Return everything but the number as JSON."""
        items = [  # without taxes, an item has five members
            [one.line, one.product_id, one.quantity, one.restock, one.refund, *([one.taxes] if one.taxes else [])]
            for one in self.items
        ]
        members = [self.kind, self.version, self.at, self.by, items, self.note, self.step_key]
        if self.location != MAIN:
            members.append(self.location)
        return orjson.dumps(members, default=str).decode()

    @classmethod
    def decode(cls, number: int, text: str) -> Self:
        """Return the handover that was stored under this number."""
        kind, version, at, by, rows, note, step_key, *later = orjson.loads(text)
        items = (
            HandoverItem(line, UUID(product_id), quantity, restock, Decimal(refund), *map(read_amounts, more[:1]))
            for line, product_id, quantity, restock, refund, *more in rows
        )
        return cls(number, kind, version, datetime.fromisoformat(at), by, tuple(items), note, step_key, *later[:1])


def sum_by_line(handovers: Iterable[Handover]) -> dict[int, tuple[int, Decimal]]:
    """Return the units of each line in these handovers, and the money that was paid back for them."""
    sums: dict[int, tuple[int, Decimal]] = {}
    for handover in handovers:
        for item in handover.items:
            units, refund = sums.get(item.line, NOTHING)
            sums[item.line] = units + item.quantity, refund + item.refund
    return sums
