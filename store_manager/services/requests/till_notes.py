"""What the present request has booked. It is collected only if the caller is a till that keeps records."""

from __future__ import annotations

from contextvars import ContextVar
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from store_manager.models.gift_cards import Card, CardOperation
    from store_manager.models.orders import Order
    from store_manager.models.tills import Posting, Shift
    from store_manager.models.users import User


class CardNote(NamedTuple):
    """A card that was issued, or an operation that no order has made."""

    card: Card
    operation: CardOperation | None = None


type Note = "Order | Posting | Shift | CardNote | User"

_notes: ContextVar[list[Note] | None] = ContextVar("till_notes", default=None)


def collect() -> list[Note]:
    """Return the list to which the rest of this request adds its notes."""
    notes: list[Note] = []
    _notes.set(notes)
    return notes


def add(note: Note | None) -> None:
    """Note something that is decided: an order, a posting, a closed shift, a card, or a new customer."""
    if note is not None and (notes := _notes.get()) is not None:
        notes.append(note)
