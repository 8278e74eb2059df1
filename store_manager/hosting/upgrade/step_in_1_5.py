"""Runs this version's `former_step` with the Python and the package of version 1.5.0, which lacks it.

That version has no `ending_lists` either, so this module stands in for it. Every import here is one of version 1.5.0.
Nothing of that version runs after the tills' records, so a card's money is voided at once.
"""

from __future__ import annotations

import runpy
from datetime import datetime
from importlib import import_module
from pathlib import Path
from types import SimpleNamespace
from typing import TYPE_CHECKING, Any
from uuid import UUID, uuid4

from store_manager import clocks
from store_manager.dao import gift_cards as card_rows
from store_manager.dao import users as user_rows
from store_manager.models.claims import ResourceState
from store_manager.models.gift_cards import Card, CardAction, CardOperation
from store_manager.models.users import User
from store_manager.money import ZERO
from store_manager.services.access import callers
from store_manager.services.customers.users import USERS
from store_manager.services.money import card_bookings, gift_cards

if TYPE_CHECKING:
    from collections.abc import Sequence

PACKAGE = Path(__file__).parents[2]
BACKUPS = "store_manager.maintenance.backups"

NO_CODE = UUID(int=0)
"""No code has this digest."""


def read(_settings: object, places: Sequence[str]) -> list[list[str]]:
    """Return the words of each line in the lists that the rollback has just written."""
    files = [file for place in places for file in Path(place).glob("erased-*.txt")]
    return [line.split(" ", 3) for file in files for line in file.read_text(encoding="utf-8").splitlines()]


def apply(lines: list[list[str]]) -> tuple[int, list[UUID]]:
    """Repeat the erasures and the voids. Return how many the data lacked, and the voided cards that they never had."""
    repeated = 0
    unknown_cards = []
    with callers.as_service():
        for kind, key, *rest in lines:
            if kind == "customer":
                repeated += _erase(UUID(key))
            elif kind == "card":
                if card_rows.find(UUID(key)) is None:
                    unknown_cards.append(UUID(key))
                repeated += _void(UUID(key), datetime.fromisoformat(rest[0]), rest[1])
            elif kind == "code":
                repeated += _end_replaced_code(UUID(key), datetime.fromisoformat(rest[0]))
    return repeated, unknown_cards


def describe(lines: list[list[str]], applied: tuple[int, list[UUID]]) -> list[str]:
    """Return what the operator is told."""
    repeated, unknown_cards = applied
    if not lines:
        return ["No erased customers and no voided gift cards were found"]
    told = [f"Customers erased again, and codes of gift cards ended again: {repeated:,}"]
    if unknown_cards:
        names = ", ".join(map(str, unknown_cards))
        told.append(f"These cards have no code. If the tills' records bring money back onto them, void it: {names}")
    return told


def _erase(user_id: UUID) -> bool:
    """Erase a customer whatever is owed, and tell whether that was needed. No till's record replaces a DELETED row."""
    user = user_rows.find(user_id, serial=True)
    now = clocks.now()
    if user is None:
        values = {"created_at": now, "updated_at": now, "version": 1, "change_id": uuid4()}
        user_rows.insert(User(user_id=user_id, state=ResourceState.DELETED, **values))
        return True
    if user.state == ResourceState.DELETED:
        return False
    USERS.update(user, {"state": ResourceState.DELETED, "erasure_begun_at": now})
    import_module("store_manager.services.customers.erasures").finish(user_id)
    return True


def _void(card_id: UUID, at: datetime, operation: str) -> bool:
    """End the code of a card and void its balance, and tell whether that was needed."""
    card = card_rows.find(card_id)
    if card is None:  # no till's record replaces it
        gift_cards.create(gift_cards.empty_card(card_id).replace(code_id=NO_CODE))
        return True
    history = gift_cards.history(card_id)
    if any(one.operation == operation or (one.kind == CardAction.NEW_CODE and one.at > at) for one in history):
        return False

    def build(present: Card) -> CardOperation:
        return CardOperation(kind=CardAction.VOID, amount=-present.balance, at=at)

    card_bookings.apply_and_book(card, operation, build, code_id=NO_CODE)
    return True


def _end_replaced_code(card_id: UUID, at: datetime) -> bool:
    """End a code that was replaced later, and tell whether that was needed. The card keeps its money."""
    card = card_rows.find(card_id)
    if card is None:
        gift_cards.create(gift_cards.empty_card(card_id).replace(code_id=NO_CODE))
        return True
    if any(one.kind == CardAction.NEW_CODE and one.at >= at for one in gift_cards.history(card_id)):
        return False
    ending = CardOperation(kind=CardAction.NEW_CODE, amount=ZERO, at=at)
    gift_cards.apply_once(card_id, f"code ended {at.isoformat()}", lambda _: ending, code_id=NO_CODE)
    return True


def load_former_step() -> dict[str, Any]:
    """Give the package of version 1.5.0 the two modules that it lacks, and return the names of `former_step`."""
    backups = import_module(BACKUPS)
    vars(backups)["ending_lists"] = SimpleNamespace(read=read, apply=apply, describe=describe)
    vars(backups)["ways_back"] = SimpleNamespace(**runpy.run_path(str(PACKAGE / "maintenance/backups/ways_back.py")))
    return runpy.run_path(str(Path(__file__).with_name("former_step.py")))


if __name__ == "__main__":
    load_former_step()["main"]()
