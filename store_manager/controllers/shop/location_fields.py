"""The fields and the query parameter by which requests and responses name a location."""

from __future__ import annotations

from typing import Any

from store_manager.http.fields import TextField
from store_manager.models.locations import MAIN
from store_manager.services.shop import locations


class LocationField(TextField):
    """The code of a location, in a body, a query or a response. `locations.resolve` checks that it exists."""

    def __init__(self, description: str = "The location; by default `main`", **options: Any) -> None:
        limits = {"minLength": 1, "maxLength": 64, "format": "code"}
        super().__init__(description=description, limits=limits, **{"example": MAIN, **options})

    def convert(self, given: Any) -> str:
        """Return the code in lower case."""
        return locations.clean_code(super().convert(given))


LOCATION = {"location": LocationField()}
"""The optional parameter or field, to add to a `Query` or an `Input`."""
