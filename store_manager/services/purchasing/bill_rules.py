"""What a bill matches, and where its copies stand. Pure functions."""

from __future__ import annotations

import re
from dataclasses import replace
from operator import attrgetter
from typing import TYPE_CHECKING

from store_manager.errors import DeliveryBilled, field_error
from store_manager.models.bills import NO_POSITION, Bill, BillKind, BillStatus, Match, Section, to_day
from store_manager.services.purchasing.deliveries import DeliveryKind
from store_manager.services.text import normalization

if TYPE_CHECKING:
    from collections.abc import Iterable

    from store_manager.services.purchasing.deliveries import Delivery


def position_of_number(kind: str, number: str) -> str:
    """Return the form in which two numbers are compared: `f 1041` is `F-1041`. Credit notes have their own numbers."""
    code = normalization.normalize_code(number)
    return f"{kind} {re.sub(r'[\W_]', '', code) or code}"


def position_of_date(bill: Bill) -> str:
    """Return where a bill stands among those of its supplier."""
    return f"{bill.dated_on} {bill.bill_id}"


def list_copies(bill: Bill) -> list[Bill]:
    """Return the rows of a bill. A void one frees its number and its deliveries."""
    places = [(Section.ANY, NO_POSITION), (Section.DATED, position_of_date(bill))]
    places += [(Section.BOOKED, str(day)) for day in sorted({entry.booked_on for entry in bill.entries})]
    if bill.status == BillStatus.OPEN:
        places.append((Section.OPEN, str(to_day(bill.due_on))))
    if bill.status != BillStatus.VOID:
        places.append((Section.NUMBER, position_of_number(bill.kind, bill.number)))
    copies = [bill.replace(section=section, position=position) for section, position in places]
    for match in bill.matches if bill.status != BillStatus.VOID else ():
        section = Section.DELIVERY if match.credit is None else Section.CREDIT
        copies.append(bill.replace(section=section, position=match.delivery_id, stored_matches=[tuple(match)]))
    return copies


def match(bill: Bill, named: Iterable[Delivery], *, is_final: bool) -> list[Match]:
    """Return what a bill charges or credits of these deliveries. Raises `DeliveryBilled`, `RequestInvalid`.

    | It names | A bill | A credit note |
    |---|---|---|
    | a delivery or its freight | charges it, unless another bill does | is refused |
    | a return | deducts all that is expected | credits as much as it has left, the oldest first |

    For example, 30.00 and 20.00 are expected for two returns. A credit note of 40.00 before tax settles the first and
    leaves 10.00 expected for the second. If it `is_final`, nothing more is expected.
    """
    left = bill.net
    matches = []
    for found in sorted(named, key=attrgetter("made_at")):
        delivery = replace(found, bills=tuple(other for other in found.bills if other.bill_id != bill.bill_id))
        if delivery.kind != DeliveryKind.RETURN:
            _require_billable(bill, delivery)
            matches.append(Match(delivery.delivery_id))
            continue
        expected = delivery.expected_credit
        if not expected:
            raise _taken_error("No more credit is expected for this return", delivery)
        credit = min(left, expected) if bill.kind == BillKind.CREDIT_NOTE else expected
        left -= credit
        matches.append(Match(delivery.delivery_id, credit, is_final or credit == delivery.credit))
    return matches


def _require_billable(bill: Bill, delivery: Delivery) -> None:
    if bill.kind == BillKind.CREDIT_NOTE:
        raise field_error("deliveries", "must name only returns in a credit note")
    if delivery.bills:
        raise _taken_error("This delivery is billed already", delivery)


def _taken_error(cause: str, delivery: Delivery) -> DeliveryBilled:
    others = ", ".join(other.number for other in delivery.bills)
    message = f"{cause}: see {others}." if others else f"{cause}."
    return DeliveryBilled(message)
