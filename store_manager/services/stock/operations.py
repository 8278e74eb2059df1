"""The values with which the rules of stock work: an operation, the balance before it, and the decision."""

from __future__ import annotations

from dataclasses import dataclass, field
from enum import StrEnum
from typing import TYPE_CHECKING

from store_manager.models.stocks import Action

if TYPE_CHECKING:
    from datetime import datetime
    from decimal import Decimal
    from uuid import UUID

    from store_manager.models.expiries import DatedUnits
    from store_manager.models.products import Product
    from store_manager.models.stocks import OperationState, Stock, StockPlace
    from store_manager.services.stock.flows import CostAdjustment, Flow
    from store_manager.services.stock.lots import Lot


BY_HAND = (Action.COUNT, Action.ADJUST, Action.REVALUE)
"""What a person does to a stock directly, without an order or a consignment."""

ANY_SHORTAGE = 2**63
"""The `max_short` of a request with `allow_short`, and of what is already decided."""


class Finds(StrEnum):
    """Which units an operation books as found, because they were sold although the stock does not show them."""

    SOLD_AHEAD = "SOLD_AHEAD"  # those that are not on hand; the next units that come settle them
    COUNTED_OFF = "COUNTED_OFF"  # all its units, because a count after the sale has already taken them off


@dataclass(frozen=True)
class Operation:
    """One requested change of a product's stock.

    `quantity` is the number of units to move, the new count, or the signed adjustment. For a change or a partial
    fulfilment, it is how many units stay reserved.
    """

    action: Action
    operation_id: UUID
    quantity: int = 0
    place: StockPlace | None = None  # may be left out at the main location
    max_short: int = 0  # how many units it may take or reserve beyond those available
    takes_reserved: bool = False  # a sending may take any unit on hand, and orders then wait again
    finds: Finds | None = None  # of a reservation whose units leave at once, or of an adjustment `for_sale`
    in_one_piece: bool = False  # exactly `quantity` units are reserved and then fulfilled, which saves reads

    # What its movement records.
    order_id: UUID | None = None
    consignment_id: UUID | None = None
    reason: str | None = None
    note: str | None = None
    made_by: str | None = None
    flow: Flow | None = None  # only if the reason does not tell it
    happened_at: datetime | None = None  # of an offline sale, or a count of an earlier time
    expiries: list[DatedUnits] | None = None  # of units that come, that are taken back, or that are the last of a day

    # What keeps it from being done twice, or too late.
    expected_version: int | None = None  # the stock must have this version
    order_version: int | None = None  # the version of the order that asks for a change or a partial fulfilment
    digest: str | None = None  # of a request with an idempotency key
    history: History | None = None  # stands in for the operation's row after archiving has deleted it

    # What its units are worth.
    value: Decimal | None = None  # of all units that move, if the caller knows it
    unit_cost: Decimal | None = (
        None  # of a delivery or a revaluation; with the `product`, it gives one of its neighbours
    )
    cost_named: Lot | None = None  # of a revaluation, or of a corrected delivery
    product: Product | None = field(default=None, compare=False, repr=False)  # if the caller has just read it

    # What it reverses.
    is_undo: bool = False  # of a batch's line or of an arrival
    sold_ahead: int = 0  # what it adds to those of the stock: by the undo of a count, or by settling them
    missing_again: int = 0  # the units that had turned up by the recount that it undoes
    already_counted: int = 0  # the units of an arrival that a count has added before it
    written_off: int = 0  # the damaged units of a customer's return
    late_costs: tuple[CostAdjustment, ...] = ()  # what it adds to earlier movements
    came_at: int | None = None  # the stock's version after the arrival that it corrects; see `count_written_off`

    def __post_init__(self) -> None:
        """Refuse to reserve less than one unit: it would release units that other orders hold."""
        if self.action in (Action.RESERVE, Action.TAKE) and self.quantity < 1:
            raise ValueError(f"a reservation of {self.quantity} units")

    @property
    def is_remembered(self) -> bool:
        """Whether a row records the operation, so that it is done only once."""
        return self.digest is not None or self.action not in BY_HAND


@dataclass(frozen=True)
class Balance:
    """The units of a stock. A stock that was never counted has version 0.

    `counted` is the version that its last count made, and `drained` the last one that has left for the ledger.
    `missing` and `sold_ahead` are the units of those columns of `Stock`.
    """

    on_hand: int = 0
    reserved: int = 0
    version: int = 0
    counted: int = field(default=0, compare=False)
    drained: int = field(default=0, compare=False)
    missing: int = field(default=0, compare=False)
    sold_ahead: int = field(default=0, compare=False)

    @classmethod
    def of(cls, head: Stock | None) -> Balance:
        """Return the balance of a stock's first row, which may not exist yet."""
        if head is None:
            return cls()
        return cls(
            on_hand=head.on_hand,
            reserved=head.reserved,
            version=head.version,
            counted=head.counted or 0,
            drained=head.drained,
            missing=head.missing[0] if head.missing else 0,
            sold_ahead=head.units_sold_ahead,
        )

    @property
    def available(self) -> int:
        """Units that can still be sold."""
        return max(self.on_hand - self.reserved, 0)

    @property
    def short(self) -> int:
        """Units that were sold or promised, and are not there."""
        return self.sold_ahead + max(self.reserved - self.on_hand, 0)

    def count_written_off(self, came_at: int | None) -> int:
        """Return how many units of a wrong arrival, at the version `came_at`, a later count may have written off.

        A correction of that arrival finds them again before it takes them out, so that they don't leave twice.
        """
        return self.missing if came_at is not None and self.counted > came_at else 0


@dataclass(frozen=True)
class Reservation:
    """The recorded state of an operation, how many units it holds, and which version of its order has set that.

    `value` is that of the units that its last movement took or brought. `done_version` is the version of the stock that
    a taking made.
    """

    held: int
    state: str  # the text of an `OperationState`, as it was read
    order_version: int | None = None
    value: Decimal | None = None
    done_version: int | None = None


@dataclass(frozen=True)
class History:
    """What the movements of a stock up to the version `read_until` say of an operation: its `last` state, or nothing.

    It stands for a missing row of the operation as long as the stock is not archived beyond `max_drained`.
    """

    read_until: int
    max_drained: int
    last: Reservation | None = None


class Refusal(StrEnum):
    """Why an operation was refused."""

    SHORT = "SHORT"
    VOIDED = "VOIDED"
    NOT_HELD = "NOT_HELD"
    BELOW_RESERVED = "BELOW_RESERVED"
    BELOW_ZERO = "BELOW_ZERO"
    TOO_MUCH = "TOO_MUCH"
    STALE = "STALE"
    FORGOTTEN = "FORGOTTEN"


@dataclass(frozen=True)
class Decision:
    """The result of one operation. Without a `refusal`, the operation is done, now or by an earlier attempt."""

    operation: Operation
    after: Balance
    refusal: Refusal | None = None
    changes: bool = False  # whether it makes a new version of the stock
    delta: int = 0
    reserved_delta: int = 0
    held: int = 0  # for the operation's row
    state: OperationState | None = None  # for the operation's row; None writes no row
    value: Decimal | None = None  # of the units that it took or brought, now or earlier
    parts: dict[Flow, int] = field(default_factory=dict)  # the units of a count or an adjustment, by their cause
    sold_ahead: int = 0  # what it adds to those of the stock
    reserving: Decision | None = None  # the version before: a taking reserves, or units that must leave are found
    already_sold: Decision | None = None  # the version after: units that came or were freed settle those sold ahead

    @property
    def last(self) -> Balance:
        """The balance after all its versions."""
        return (self.already_sold or self).after
