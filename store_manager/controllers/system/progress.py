"""`/progress/{request_id}`: how far a long request is."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING

from flask_restx import Namespace

from store_manager.http.fields import WholeField
from store_manager.http.operations import Answer, StoreResource, answer, endpoint, path_id
from store_manager.http.representations import Representation
from store_manager.services.access.roles import VIEWER
from store_manager.services.requests import progress

if TYPE_CHECKING:
    from uuid import UUID

    from flask import Response

ns = Namespace("progress", description="How far a long request is")

PROGRESS = Representation(
    "Progress",
    {
        "percent": WholeField(
            description="The percent that is done; null if this server knows of no long work for the request",
            required=True,
            nullable=True,
            example=40,
        )
    },
)


@dataclass(frozen=True)
class _Progress:
    percent: int | None


@ns.route("/<request_id>")
@ns.doc(params=path_id("request_id", "The UUID that you have sent as `X-Request-ID`"))
class Progress(StoreResource):
    """The progress of one request."""

    @endpoint(ns, "get_progress", {200: Answer("The progress", PROGRESS)}, needs=VIEWER, asks_database=False)
    def get(self, request_id: UUID) -> Response:
        """Read how far a report or a backup is, while you wait for its response."""
        return answer(PROGRESS, _Progress(progress.find_percent(str(request_id))))
