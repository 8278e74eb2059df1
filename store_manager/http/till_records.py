"""Adds the sealed records of a request's bookings to its response, for a till that asks for them."""

from __future__ import annotations

from contextlib import contextmanager, suppress
from functools import partial
from typing import TYPE_CHECKING

import orjson
from flask import after_this_request, request

from store_manager.database import work_notes
from store_manager.errors import DatabaseUnavailable, OutcomeUnknown
from store_manager.models.claims import ResourceState
from store_manager.services.requests import till_notes
from store_manager.services.till_records import records

if TYPE_CHECKING:
    from collections.abc import Iterator

    from flask import Response

    from store_manager.models.users import User

ENVIRON_KEY = "HTTP_TILL_RECORDS"
"""The header `Till-Records`, with any value."""

WITH_CUSTOMERS = "customers"
"""The value by which a till promises to delete the record of a customer whom the store erases."""


@contextmanager
def adding_to_response() -> Iterator[None]:
    """Give the response the member `till_records`. A refusal gets it too: a part of its work may be booked.

    The till brings back what it gets a record of, so only its other work asks for a backup.
    """
    notes = till_notes.collect()
    after_this_request(partial(_add, notes))
    with work_notes.deferring() as written:
        yield
    if not notes:
        work_notes.note(written)


def note_customer(user: User) -> None:
    """Add the record of a new customer, if the till asks for those."""
    if request.environ.get(ENVIRON_KEY) == WITH_CUSTOMERS and user.state == ResourceState.ACTIVE:
        till_notes.add(user)


def _add(notes: list[till_notes.Note], response: Response) -> Response:
    # In the body, because a large order would exceed what proxies allow for headers.
    if notes and response.is_json:
        with suppress(DatabaseUnavailable, OutcomeUnknown):  # the key can't be read, but the booking stands
            if sealed := [record.seal() for record in records.make_all(notes)]:
                response.direct_passthrough = False
                members = response.get_data().rstrip()[1:-1]
                response.set_data(b'{%b%b"till_records":%b}' % (members, b"," * bool(members), orjson.dumps(sealed)))
    return response
