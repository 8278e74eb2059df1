"""The parameters by which reports group and filter products. The rules are in `services.reports.groupings`."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from store_manager.controllers.catalogue.facets import selection_fields
from store_manager.http.fields import TextField
from store_manager.http.pagination import CommaList
from store_manager.services.reports import groupings

if TYPE_CHECKING:
    from collections.abc import Iterable

    from store_manager.http.representations import Fields

_NAME = {"minLength": 1, "maxLength": 200}

FILTERS: Fields = {
    **selection_fields(),
    "style": TextField(description="Only the products of this `family`", limits=_NAME),
    "size": TextField(description="Only the products whose option Size, Taille or Pointure is this", limits=_NAME),
    "without": CommaList(
        TextField(limits={"enum": list(groupings.NAMED)}),
        f"Only the products that lack these, separated by commas: {', '.join(groupings.NAMED)}",
    ),
}


def by_field(values: Iterable[str] = groupings.BY) -> TextField:
    """Return the parameter `by`."""
    description = "How the entries are grouped. A product without a `family` is a style of its own"
    return TextField(description=description, limits={"enum": list(values)}, default=groupings.PRODUCT)


def read_filter(query: dict[str, Any]) -> groupings.Filter:
    """Return the filter of a query with the `FILTERS`."""
    names = tuple((name, query[name]) for name in groupings.NAMED if query[name] is not None)
    return groupings.Filter(names, tuple(query["without"] or ()))
