"""Finds the rows of a file that would add a twin of a customer, or of an earlier row."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple
from uuid import UUID

from store_manager.services.customers import twins, users
from store_manager.services.spreadsheets import imports
from store_manager.services.spreadsheets.faults import Fault
from store_manager.services.unique_values import lookups

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.models.users import User
    from store_manager.services.spreadsheets.options import Target
    from store_manager.services.spreadsheets.sheets import Line, Sheet

SAME_NAME_AND_PHONE, SAME_PHONE, SAME_NAME, CUSTOMER_CHOSEN = REASONS = (
    "same_name_and_phone",
    "same_phone",
    "same_name",
    "customer_chosen",
)


class Finding(NamedTuple):
    """What a row has in common with a customer. Without `user_id`, the twin is an earlier row."""

    row: int
    fault: Fault
    user_id: UUID | None


class _Row(NamedTuple):
    """The values of a line that tell who it is about."""

    number: int
    name: str | None
    phone: str | None
    email: str | None
    contact: twins.Contact

    @classmethod
    def of(cls, line: Line) -> _Row:
        name, phone, email = map(line.values.get, ("name", "phone", "email"))
        return cls(line.row, name, phone, email, twins.Contact.of(name, phone))

    def means(self, user: User) -> bool:
        """Tell whether the import finds this customer by name and phone, and so adds nobody."""
        return not self.email and users.is_meant(user, self.name or "", self.phone)


def find(sheet: Sheet, target: Target) -> Iterator[Finding]:
    """Yield the likeliest twin of each row that adds a customer, and each customer whom a person has chosen instead.

    Only a user who may list the store's customers is told of them.
    """
    may_list = target.may("list_users")
    if may_list:
        yield from _list_chosen(sheet)
    rows = list(_list_unknown(sheet))
    customers = twins.read_directory([row.contact for row in rows] if may_list else [])
    earlier_rows = twins.Directory[_Row]()
    for row in rows:
        stored = customers.find(row.contact)
        if any(row.means(twin.owner) for twin in stored):
            continue
        if stored:
            user = stored[0].owner
            fault = Fault(_reason_of(stored[0]), new=_describe(row), known=_describe(user))
            yield Finding(row.number, fault, user.user_id)
        elif earlier := earlier_rows.find(row.contact):
            reason, first = _reason_of(earlier[0]), earlier[0].owner
            fault = Fault(reason, sentence=f"{reason}_in_file", new=_describe(row), row=first.number)
            yield Finding(row.number, fault, None)
        earlier_rows.add(row.contact, row)


def _list_chosen(sheet: Sheet) -> Iterator[Finding]:
    for _, lines in imports.split(sheet):
        chosen = [(line, UUID(line.values["user_id"].strip())) for line in lines if "user_id" in line.values]
        found = lookups.find_many(users.USERS, [user_id for _, user_id in chosen])
        for line, user_id in chosen:
            if user_id in found:  # otherwise the batch refuses the line
                fault = Fault(CUSTOMER_CHOSEN, new=_describe(_Row.of(line)), known=_describe(found[user_id]))
                yield Finding(line.row, fault, user_id)


def _list_unknown(sheet: Sheet) -> Iterator[_Row]:
    """Yield the rows that name no customer by id or by e-mail address."""
    for _, lines in imports.split(sheet):
        rows = [_Row.of(line) for line in lines if "user_id" not in line.values]
        owners = users.find_by_emails([row.email for row in rows])
        yield from (row for row, owner in zip(rows, owners, strict=True) if owner is None)


def _reason_of(twin: twins.Twin[Any]) -> str:
    if twin.same_phone:
        return SAME_NAME_AND_PHONE if twin.same_name else SAME_PHONE
    return SAME_NAME


def _describe(person: User | _Row) -> str:
    return " · ".join(dict.fromkeys(filter(None, (person.name, person.phone or person.email))))
