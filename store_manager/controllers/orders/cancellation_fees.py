"""The fee of a cancellation, as requests name it. Its line gets its words in the shop's language."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Any

from store_manager.controllers.money.receipts import write_quantity
from store_manager.errors import field_error
from store_manager.http.contexts import store
from store_manager.http.fields import MoneyField
from store_manager.http.html import read_texts
from store_manager.services.orders.cancellation_fees import Fee
from store_manager.services.orders.line_notes import MAX_ITEM_NOTE_LENGTH
from store_manager.services.shop import shop

if TYPE_CHECKING:
    from store_manager.models.orders import Order, OrderLine

TEXTS = read_texts("fee")

FEE = MoneyField(
    description="What the shop keeps of the deposits, with taxes. It is sold in the place of all items",
    limits={"minimum": 0},
    example="10.00",
)


def read_fee(body: dict[str, Any]) -> Fee | None:
    """Return the fee of a request, if it has one. Raises `RequestInvalid`."""
    if not body.get("fee"):
        return None
    for name in ("items", "swap_to", "undeliverable"):
        if name in body:
            raise field_error("fee", f"can't be combined with `{name}`: it cancels the whole order")
    language = shop.current().language
    return Fee(body["fee"], store().timezone, TEXTS[language]["product"], partial(_write_note, language))


def _write_note(language: str, order: Order) -> str:
    note = TEXTS[language]["note"].format(items=", ".join(_name_line(line, language) for line in order.lines_as_sold))
    return note if len(note) <= MAX_ITEM_NOTE_LENGTH else f"{note[: MAX_ITEM_NOTE_LENGTH - 1]}…"


def _name_line(line: OrderLine, language: str) -> str:
    units = write_quantity(line.row.quantity, line.pricing.unit, language)
    goods = f"{units} {line.row.name}" if line.pricing.unit else f"{units} \N{MULTIPLICATION SIGN} {line.row.name}"
    return f"{goods} ({line.row.line_note})" if line.row.line_note else goods
