"""The field `document`, by which a list of movements says where goods went or came from."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from store_manager.controllers.shop.location_fields import LocationField
from store_manager.http import vocabularies
from store_manager.http.fields import FlagField, IdField, NestedOrNull, TextField
from store_manager.http.representations import Fields, Representation
from store_manager.models.consignments import PURCHASE_ORDER, SUPPLIER_RETURN, TRANSFER
from store_manager.services.stocktakes import movement_sources
from store_manager.services.stocktakes.movement_sources import STOCKTAKE, Document

if TYPE_CHECKING:
    from store_manager.models.stocks import Movement, StockPlace


class _WithDocument:
    """A movement, and the document that has made it."""

    def __init__(self, movement: Movement, document: Document) -> None:
        self._movement = movement
        self.document = document

    def __getattr__(self, name: str) -> Any:
        return getattr(self._movement, name)


_OPTIONAL: dict[str, Any] = {"required": True, "nullable": True}
_KIND = vocabularies.declare("MovementDocumentKind", (TRANSFER, PURCHASE_ORDER, SUPPLIER_RETURN, STOCKTAKE))
_DOCUMENT = Representation(
    "MovementDocument",
    {
        "kind": TextField(description="What it is", limits=_KIND, example=TRANSFER, required=True),
        "id": IdField(description="Its id", required=True),
        "number": TextField(description="Its number; null for a stocktake", example="7KQ4-M2XD", **_OPTIONAL),
        "from": LocationField("Where a transfer's goods leave; otherwise null", attribute="source", **_OPTIONAL),
        "to": LocationField("Where these go, or the location of another kind", attribute="destination", required=True),
        "supplier_name": TextField(description="Its supplier; null if it has none", example="Acme", **_OPTIONAL),
        "is_correction": FlagField(description="Whether the movement reverses an arrival", required=True),
    },
)
_FIELD = NestedOrNull(
    _DOCUMENT.model,
    attribute=lambda movement: movement.document if isinstance(movement, _WithDocument) else None,
    description="The transfer, purchase order, return or stocktake that has made it; null if none has",
    required=True,
)
_FIELD.is_in_tables = False
DOCUMENT: Fields = {"document": _FIELD}


def with_documents(place: StockPlace, movements: list[Movement]) -> list[object]:
    """Return the movements of one stock, each with its document if it has one."""
    found = movement_sources.find(place, movements)
    return [_WithDocument(one, found[one.movement_id]) if one.movement_id in found else one for one in movements]
