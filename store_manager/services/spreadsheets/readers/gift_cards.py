"""Turns the rows of a file of gift cards into lines. No message repeats a code, which is a secret."""

from __future__ import annotations

import re
from contextlib import closing
from datetime import UTC, datetime
from decimal import Decimal
from typing import TYPE_CHECKING

from store_manager import clocks
from store_manager.services.money import gift_cards
from store_manager.services.spreadsheets.faults import Fault
from store_manager.services.spreadsheets.layout.guesses import is_nothing
from store_manager.services.spreadsheets.readers.lines import LineReader
from store_manager.services.spreadsheets.readers.rows import Skip
from store_manager.services.spreadsheets.sheets import Line, Sheet, Spool, WrongCell, name_rows

if TYPE_CHECKING:
    from collections.abc import Iterator
    from uuid import UUID

    from store_manager.services.spreadsheets.readers.rows import Row

_MASKED = re.compile(r"[*•●…]|\.\.\.|^[xX]{4}|[xX]{6}")
_ENDED = re.compile(
    "0|n|no|false|non|inactive|disabled|deactivated|void|voided|cancell?ed|expired|blocked|closed|deleted|pending"
    "|not active|refunded|lost|stolen|inactif|desactivee?|annulee?|expiree?"
)
_USABLE = re.compile("1|y|yes|true|oui|active|activated|enabled|valid|open|issued|unused|partial.*|actif|valide")
_NEVER = frozenset({"never", "none", "no expiry", "no expiration", "jamais"})


class GiftCardReader(LineReader):
    """Gift cards, each with its code and what is left on it."""

    def read(self, row: Row) -> None:
        """Read a card. One that can't pay for anything is skipped."""
        status = row.word("card_status")
        expiry = None if row.word("expires_at") in _NEVER else row.get("expires_at")
        is_ended = _ENDED.fullmatch(status) or not is_nothing(row.raw("cancelled_at"))
        if is_ended:
            raise Skip("card_ended")
        if expiry and datetime.fromisoformat(expiry) <= clocks.now().replace(tzinfo=UTC):
            columns = self.layout.header.describe(*row.filled["expires_at"])
            raise Skip("card_ended", sentence="card_expired", columns=columns)
        row.require("card_code")
        row.require("opening_balance")
        balance = row.get("opening_balance")
        if balance is not None and not Decimal(balance):
            raise Skip("no_balance")
        if balance is not None and Decimal(balance) < 0:
            row.report("opening_balance", Fault("negative_balance"))
        self.check_currency(row, "opening_balance")
        if _MASKED.search(row.raw("card_code")):
            row.report("card_code", Fault("masked_code"))
        row.put("code", row.get("card_code"))
        row.put("balance", balance)
        if status and not _USABLE.fullmatch(status):
            row.notes.append(Fault("unknown_card_status", text=row.raw("card_status")))
        if expiry:
            row.notes.append(Fault("no_expiry"))
        if gift_cards.is_guessable(row.raw("card_code")):
            row.notes.append(Fault("guessable_code"))

    def combine(self, rows: Iterator[Row], sheet: Sheet) -> Iterator[Line]:
        """Yield the lines. All rows of one card are refused: a balance comes in once, so it has to be the right one."""
        with closing(Spool[Line]()) as spool:
            rows_of: dict[UUID, list[int]] = {}
            for row in rows:
                spool.add(row.line)
                if "code" in row.values:
                    rows_of.setdefault(gift_cards.id_of(row.values["code"]), []).append(row.number)
            for line in spool:
                if "code" in line.values and len(same := rows_of[gift_cards.id_of(line.values["code"])]) > 1:
                    fault = Fault("codes_collide", rows=name_rows(same))
                    line.wrong.append(
                        WrongCell(sheet.cell_name_of(line.row, "code"), fault.reason, fault.say(sheet.language))
                    )
                    line.refused = True
                yield line
