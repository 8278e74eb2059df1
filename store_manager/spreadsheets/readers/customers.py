"""Turns the rows of a file of customers into lines."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.spreadsheets.faults import Fault
from store_manager.spreadsheets.readers.lines import LineReader

if TYPE_CHECKING:
    from store_manager.spreadsheets.readers.rows import Row

IMPORTED_EXEMPTION = "Imported as exempt"
"""The reason of an exemption for which the file has only a yes."""

_GRANTS_EXEMPTIONS = "batch_prices"
_NO_EXEMPTION = frozenset({"no", "n", "false", "0", "none", "non", "faux"})


class CustomerReader(LineReader):
    """Customers, known by their e-mail address, or else by their name and phone."""

    def read(self, row: Row) -> None:
        """Read a customer; first and last name become one name."""
        row.require("email", "phone", "name", "first_name")
        row.put("name", " ".join(filter(None, (row.get("first_name"), row.get("name")))) or None)
        row.copy("email", "phone")
        if "name" not in row.values:
            row.notes.append(Fault("no_name"))
            if "email" not in row.values:  # with an address, the batch names only a customer who is new
                row.put("name", row.values.get("phone"))
        self._read_exemption(row)
        self.report_repeat(row, "email")

    def _read_exemption(self, row: Row) -> None:
        reason = None if row.word("tax_exemption") in _NO_EXEMPTION else row.get("tax_exemption")
        if row.get("tax_exempt") or row.get("taxable") is False:
            reason = reason or IMPORTED_EXEMPTION
        if self.target.may(_GRANTS_EXEMPTIONS):
            row.put("tax_exemption", reason)
            row.copy("exempt_from")
        elif reason or "exempt_from" in row.filled:
            row.notes.append(Fault("exemption_not_allowed"))
