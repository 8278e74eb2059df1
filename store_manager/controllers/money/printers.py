"""A till's network printer and its drawer. The use cases are in `store_manager.services.printers`."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from flask_restx import Namespace

from store_manager.controllers.money.tills import TILL_PATH, read_till
from store_manager.errors import (
    PrinterBusy,
    PrinterNotSetUp,
    PrinterSilent,
    PrinterUnreachable,
    ShiftNotFound,
    field_error,
)
from store_manager.http.contexts import store
from store_manager.http.fields import FlagField, TextField, TimeField
from store_manager.http.operations import Answer, Contract, StoreResource, nothing, operation
from store_manager.http.representations import Input
from store_manager.services.access import callers
from store_manager.services.access.roles import CLERK
from store_manager.services.money import shifts
from store_manager.services.printers import drawers, escpos, printing

if TYPE_CHECKING:
    from flask import Response

ns = Namespace("printers", path="/tills", description="The receipt printers and cash drawers of tills")

OPENING = Input(
    "DrawerOpening",
    {
        "pulse": FlagField(description="Whether the server opens the drawer, by the network printer", example=False),
        "opened_at": TimeField(
            description="When the device opened the drawer by itself. A repeat with the same time is listed once"
        ),
        "opened_by": TextField(
            description="Only with `opened_at`: who was signed in then. If that is not the caller, the list names both",
            limits={"minLength": 1, "maxLength": 60, "format": "code"},
        ),
    },
)
_REFUSALS = (ShiftNotFound, PrinterNotSetUp, PrinterBusy, PrinterUnreachable, PrinterSilent)


def _read_known_till(text: str) -> str:
    till = read_till(text)
    if shifts.find_location(till) is None:
        raise ShiftNotFound(f"The shop has no till {till}.")
    return till


@ns.route("/<till>/prints")
@ns.doc(params=TILL_PATH)
class Prints(StoreResource):
    """The jobs of a till's printer."""

    @operation(
        ns,
        Contract(
            "send_print",
            {204: Answer("The printer has taken the job")},
            max_file_bytes=escpos.MAX_JOB_BYTES,
            needs=CLERK,
            refuses=_REFUSALS,
            writes=True,
        ),
    )
    def post(self, till: str, file: bytes) -> Response:
        """Pass ESC/POS commands to the printer that the setting `PRINTERS` names for this till.

        Only the commands of the till's own documents are accepted. The printer has 3 seconds, and nothing is stored or
        repeated. `GET /changes` lists a pulse for the drawer, unless it is the first after a booking of cash.
        """
        printing.print_job(store().settings, _read_known_till(till), file)
        return nothing()


@ns.route("/<till>/drawer-openings")
@ns.doc(params=TILL_PATH)
class DrawerOpenings(StoreResource):
    """The openings of a drawer without a sale."""

    @operation(
        ns,
        Contract(
            "open_drawer",
            {204: Answer("The opening is listed")},
            body=OPENING,
            body_is_optional=True,
            needs=CLERK,
            refuses=_REFUSALS,
            writes=True,
        ),
    )
    def post(self, till: str, body: dict[str, Any]) -> Response:
        """Record that the drawer is opened without a sale, for `GET /changes`."""
        till, opened_at = _read_known_till(till), body.get("opened_at")
        if "opened_by" in body:
            if opened_at is None:
                raise field_error("opened_by", "is only for an earlier opening, which has `opened_at`")
            callers.require_usable_name(body["opened_by"], "opened_by")
            callers.attribute_to_seller(body["opened_by"])
        if not body.get("pulse"):
            drawers.record_opening(till, opened_at)
        elif opened_at is None:
            printing.open_drawer(store().settings, till)
        else:
            raise field_error("opened_at", "can't go with `pulse`, which opens the drawer now")
        return nothing()
