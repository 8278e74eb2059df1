"""What the status of a row says: a sale, a return, a sale that was refunded later, or nothing sold."""

from __future__ import annotations

import re
from enum import Enum
from typing import TYPE_CHECKING

from store_manager.services.spreadsheets.faults import Fault
from store_manager.services.spreadsheets.formats.cells import MAX_WORD
from store_manager.services.spreadsheets.formats.name_folding import fold_name

if TYPE_CHECKING:
    from store_manager.services.spreadsheets.readers.rows import Row


class Status(Enum):
    """The meanings of a status, each with its words. If a row has several, the first one here counts."""

    CANCELLED = (
        "cancell?ed|cancel|cancellation|void|voided|failed|declined|rejected|expired|deleted|trash|draft|quote|quotation"
        "|annulee?|brouillon|devis|cancelad[ao]|anulad[ao]|storniert|annullat[ao]|dibatalkan"
    )
    PARTLY_REFUNDED = "part(ial|ially|ly) (refund|return)(ed)?"
    REFUNDED = "refunded|returned|remboursee?|retournee?|reembolsad[ao]|devuelt[ao]|erstattet"
    RETURN = "refund|return|credit (note|memo)|remboursement|retour|avoir|reembolso|devolucion|devolucao|gutschrift"
    SOLD = (
        "sales?|sold|payment|paid|closed|completed?|fulfilled|shipped|delivered|done|success|successful|invoiced?"
        "|vente|payee?|terminee?|fermee?|livree?|facture|venta|venda|cerrad[ao]|fechad[ao]|pagad[ao]|bezahlt|verkauf"
    )


_FORMS = {status: re.compile(rf"(?<!not )(?<!no )(?<!non )\b({status.value})\b") for status in Status}


def read_status(row: Row) -> Status | None:
    """Return what the statuses of a row mean; None if it has none. An unknown one is a sale, with a note."""
    if "cancelled_at" in row.filled:
        return Status.CANCELLED
    found = set()
    for column in row.filled.get("sale_status", ()):
        text = str(row.cells[column]).strip()[:MAX_WORD]
        status = next((status for status, form in _FORMS.items() if form.search(fold_name(text))), None)
        if status is None:
            row.notes.append(Fault("unknown_status", text=text))
        found.add(status or Status.SOLD)
    return next((status for status in Status if status in found), None)
