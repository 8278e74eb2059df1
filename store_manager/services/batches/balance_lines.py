"""The lines of a batch that bring in balances from another program: gift cards, credit, points and debts.

A code is a secret. It stays in `Line.given`, which is never recorded; the record names the card by its id.
"""

from __future__ import annotations

from contextlib import contextmanager
from dataclasses import replace
from datetime import date
from typing import TYPE_CHECKING, Any

from store_manager.errors import Conflict, FieldError, RequestInvalid, VersionStale
from store_manager.models.batches import BALANCES, LineOutcome
from store_manager.models.gift_cards import OpenInvoice
from store_manager.money import minor_unit
from store_manager.services.batches.kinds import Batch, Kind, refuse_repeated
from store_manager.services.money import methods, opening_balances
from store_manager.services.money.balance_kinds import KINDS
from store_manager.services.money.opening_balances import Opening
from store_manager.services.system import upgrades

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.services.batches.lines import Line

CREDIT, POINTS, DEBT = OF_CUSTOMERS = "store_credit", "points", "debt"
"""The values of a customer's line that are balances."""
OPEN_INVOICES = "open_invoices"
"""The parts of a line's debt. A line that has them needs no `debt`."""
MAX_OPEN_INVOICES = 500
_KIND_OF = {CREDIT: methods.STORE_CREDIT, POINTS: methods.POINTS, DEBT: methods.ACCOUNT}


def has_balances(batch: Batch) -> bool:
    """Tell whether a recorded batch has brought in money, or may have."""
    return batch.head.kind == BALANCES or any((line.after or {}).keys() & OF_CUSTOMERS for line in batch.lines)


@contextmanager
def _explained(amount_field: str) -> Iterator[None]:
    """Put the cause of a refusal into its message, which is all that people see of a line."""
    try:
        yield
    except RequestInvalid as error:
        [cause] = error.fields
        param = amount_field if cause.param == "balance" else cause.param
        raise RequestInvalid(f"The {cause.param} {cause.message}.", [FieldError(param, cause.message)]) from error


class GiftCardKind(Kind):
    """Gift cards with their codes and balances. A line whose balance came in before has an empty `before`."""

    def plan(self, lines: list[Line]) -> None:
        """Find which balances are new, and which codes collide."""
        upgrades.TO_1_1.require_finished("An opening balance")
        for line in lines:
            opening = Opening(line.given["balance"], line.given["code"])
            line.after = {"card_id": str(opening.card_id), "balance": opening.amount}
            try:
                with _explained("balance"):
                    line.before = None if opening_balances.is_new(opening) else {}
            except RequestInvalid as error:
                line.note_error(error)
        refuse_repeated(lines, lambda line: [line.planned_id])

    def preview(self, lines: list[Line]) -> None:
        """Tell which cards are new."""
        for line in lines:
            line.outcome = LineOutcome.CREATED if line.before is None else LineOutcome.UNCHANGED

    def do(self, batch: Batch, line: Line) -> str:
        """Bring in a new card."""
        opening = Opening(line.given["balance"], line.given["code"])
        with _explained("balance"):
            is_new = line.before is None and opening_balances.bring_in(opening, batch.operation_id_of(line))
        return LineOutcome.CREATED if is_new else LineOutcome.UNCHANGED

    def undo(self, batch: Batch, line: Line) -> str:
        """Take the balance off a card that was not used since."""
        if line.before is not None:
            return LineOutcome.UNCHANGED
        if not opening_balances.undo(line.planned_id, batch.operation_id_of(line)):
            raise Conflict("This gift card was used or got a new code since; its balance stays.")
        return LineOutcome.CHANGED


class WithBalance(Kind):
    """Adds credit, points or a debt to the lines of customers. `after` has that balance only if it is yet to come."""

    def __init__(self, customers: Kind, field: str) -> None:
        self._customers, self._field = customers, field

    def plan(self, lines: list[Line]) -> None:
        """Compare each customer with the store, and find whose balance is new."""
        self._customers.plan(lines)
        for line in lines:
            if line.problem is None and line.given.get(self._field) is not None:
                try:
                    with _explained(self._field):
                        is_new = opening_balances.is_new(self._opening_of(line))
                except RequestInvalid as error:
                    line.note_error(error)
                    continue
                if is_new:
                    line.before = None if line.before is None else line.before | {self._field: None}
                    line.after = (line.after or {}) | {self._field: line.given[self._field]}

    def preview(self, lines: list[Line]) -> None:
        """Tell what each line would do. A new balance counts as a change of its customer."""
        self._customers.preview(lines)

    def do(self, batch: Batch, line: Line) -> str:
        """Create or change a customer, and then add the balance: a refused customer has brought in no money."""
        if self._field not in (line.after or {}):
            return self._customers.do(batch, line)
        outcome = self._customers.do(batch, self._without_balance(line))
        with _explained(self._field):
            is_new = opening_balances.bring_in(self._opening_of(line), batch.operation_id_of(line))
        return LineOutcome.CHANGED if is_new and outcome == LineOutcome.UNCHANGED else outcome

    def undo(self, batch: Batch, line: Line) -> str:
        """Take off a balance that was not used since, and then undo the rest of the line."""
        if self._field not in (line.after or {}):
            return self._customers.undo(batch, line)
        kind = KINDS[_KIND_OF[self._field]]
        card_id, what = kind.model.id_for(line.planned_id), kind.noun
        if not opening_balances.undo(card_id, batch.operation_id_of(line)):
            raise Conflict(f"This customer has used the {what} since; it stays, and so does the customer.")
        try:
            self._customers.undo(batch, self._without_balance(line))
        except (Conflict, VersionStale) as error:
            raise Conflict(f"Only the {what} was taken off. {error.message}") from error
        return LineOutcome.CHANGED

    def _opening_of(self, line: Line) -> Opening:
        given = line.given[self._field]
        amount = given * minor_unit(line.currency) if self._field == POINTS else given
        parts = (line.given.get(OPEN_INVOICES) or ()) if self._field == DEBT else ()
        invoices = tuple(OpenInvoice(**one) for one in sorted(parts, key=lambda one: one.get("due_on") or date.max))
        return Opening(amount, user_id=line.planned_id, kind=_KIND_OF[self._field], invoices=invoices)

    def _without_balance(self, line: Line) -> Line:
        def strip(values: dict[str, Any] | None) -> dict[str, Any] | None:
            return None if values is None else {name: value for name, value in values.items() if name != self._field}

        return replace(line, before=strip(line.before), after=strip(line.after))
