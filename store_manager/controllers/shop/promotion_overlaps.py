"""`/promotions/overlaps`: which promotions a planned one would meet, and which of them wins."""

from __future__ import annotations

from typing import Any
from uuid import uuid4

from flask import Response
from flask_restx import fields as restx

from store_manager.controllers.shop.location_fields import LocationField
from store_manager.controllers.shop.promotions import PROMOTION_NEW, ns
from store_manager.http import vocabularies
from store_manager.http.contexts import store
from store_manager.http.fields import FlagField, IdField, TimeField
from store_manager.http.operations import Answer, StoreResource, answer, endpoint
from store_manager.http.representations import Input, Representation, shown_fields
from store_manager.http.shared_fields import amount, list_of, text
from store_manager.models import OrderRow
from store_manager.services.access.roles import MANAGER
from store_manager.services.orders import promotion_overlaps
from store_manager.services.shop import promotions

__all__ = ["ns"]  # the namespace of all calls on promotions, this one included

_OR_NULL: dict[str, Any] = {"required": True, "nullable": True}

ITEM = Representation(
    "OverlapItem",
    {
        **shown_fields(OrderRow, only=("product_id", "name", "quantity"), under="row"),
        "unit": text(
            "What `quantity` counts; null for pieces",
            "g",
            attribute="pricing.unit",
            limits=vocabularies.UNIT,
            **_OR_NULL,
        ),
    },
)
EXAMPLE = Representation(
    "OverlapExample",
    {
        "items": list_of(ITEM, "A basket on which each of the two promotions would save"),
        "regular": amount("What it costs without promotions, with taxes only if prices include them"),
        "with_this": amount("What it costs with only the promotion of the request"),
        "with_other": amount("What it costs with only the other promotion"),
        "with_both": amount("What it costs while both run"),
        "winner": text(
            "Which promotion the basket gets. With `EITHER`, they save the same",
            "THIS",
            limits={"enum": list(promotion_overlaps.Winner)},
            required=True,
        ),
    },
)
OVERLAP = Representation(
    "PromotionOverlap",
    {
        "promotion_id": IdField(
            attribute="other.promotion.promotion_id", description="The other promotion", required=True
        ),
        "name": text("Its name", "Tea week", attribute="other.promotion.name", required=True),
        "code": text("The code that it needs", "SUMMER10", attribute="other.shown_code", **_OR_NULL),
        "starts_at": TimeField(
            attribute="meeting.starts_at", description="From when both apply, UTC; null for now", **_OR_NULL
        ),
        "ends_at": TimeField(attribute="meeting.ends_at", description="Until when; null for no end", **_OR_NULL),
        "locations": restx.List(
            LocationField("A location"),
            attribute="meeting.locations",
            description="Where both apply; empty for all",
            required=True,
        ),
        "customer_groups": restx.List(
            text("A customer group", "Trade"),
            attribute="meeting.customer_groups",
            description="Who gets both; empty for everybody",
            required=True,
        ),
        "is_exclusive": FlagField(description="Whether both have the same `exclusion_group`", required=True),
        "examples": list_of(EXAMPLE, "The smallest basket, and each larger one that has another winner"),
    },
)
OVERLAPS = Representation(
    "PromotionOverlaps",
    {
        "overlaps": list_of(OVERLAP, f"At most {promotion_overlaps.MAX_OVERLAPS} running or scheduled promotions"),
        "has_more": FlagField(description="Whether further promotions overlap it", example=False, required=True),
    },
)
PLANNED = Input(
    "PromotionPlanned",
    {
        **{
            name: field
            for name, field in PROMOTION_NEW.model.items()
            if name not in ("name", "code", "barcode", "position")
        },
        "promotion_id": IdField(description="The stored promotion that this one would replace"),
    },
    example={"kind": "each", "percent": 30, "categories": ["Tea"]},
)


@ns.route("/overlaps")
class PromotionOverlaps(StoreResource):
    """The promotions that a planned one would meet."""

    @endpoint(
        ns,
        "find_promotion_overlaps",
        {200: Answer("The overlaps", OVERLAPS)},
        body=PLANNED,
        needs=MANAGER,
        writes=False,
    )
    def post(self, body: dict[str, Any]) -> Response:
        """Show which promotions could apply to the same basket as this one, and which wins. This writes nothing.

        Each example has the shop's own products, and leaves all further promotions out.
        """
        planned = promotions.build({"promotion_id": uuid4(), "name": "Planned"} | body)
        return answer(OVERLAPS, promotion_overlaps.find(planned, store().currency, store().timezone))
