"""Marks that say what the API does with a column, next to the column's declaration.

- `writable`: callers may set it when they create the resource and when they change it.
- `on_create`: callers may set it when they create the resource.
- `shown`: callers see it and can't set it. This is also the default.
- `staff_name`: callers whose role allows it see who did something; others see null.
- `hidden`: callers never see it.

`store_manager.http.representations` derives the API's fields from these marks.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from cassandra.cqlengine import columns

if TYPE_CHECKING:
    from store_manager.models.base import StoreModel


@dataclass(frozen=True)
class ApiExposure:
    """How a column appears in the API: `name` if it differs from the column's, `limits` as in JSON Schema.

    A `forgotten` column is required, and becomes null when its resource is deleted. One with `names_staff` has the name
    of somebody who works in the shop. A column that `is_detail` has its default in most rows. The example request
    leaves it out, and so does a compact response for a row without details.
    """

    settable_on_create: bool = False
    settable_on_change: bool = False
    hidden: bool = False
    forgotten: bool = False
    nullable: bool = True
    names_staff: bool = False
    is_detail: bool = False
    name: str | None = None
    description: str | None = None
    example: Any = None
    limits: dict[str, Any] = field(default_factory=dict)


SHOWN = ApiExposure()

EXAMPLE_ID, EXAMPLE_USER_ID = "0f8fad5b-d9cb-469f-a165-70867728950e", "7c9e6679-7425-40de-944b-e07fc1f90ae7"
"""The ids in Swagger's examples. The sample's mouse and customer have them, so the examples run on a new store."""

RARELY_SET: dict[str, Any] = {"x-rarely-set": True}
"""Keeps a writable column out of the example request, which has to work in every shop."""


def exposure_of(column: columns.Column) -> ApiExposure:
    """Return a column's mark."""
    mark = getattr(column, "api_mark", SHOWN)
    return mark if isinstance(mark, ApiExposure) else SHOWN


def changeable_columns(model: type[StoreModel]) -> tuple[str, ...]:
    """Return the names of the columns that callers may set when they change the resource."""
    return tuple(name for name, mark in _list_marks(model) if mark.settable_on_change)


def fixed_columns(model: type[StoreModel]) -> tuple[str, ...]:
    """Return the names of the columns that callers may set only when they create the resource."""
    return tuple(name for name, mark in _list_marks(model) if mark.settable_on_create and not mark.settable_on_change)


def detail_columns(model: type[StoreModel]) -> tuple[str, ...]:
    """Return the names of the columns that are marked with `is_detail`."""
    return tuple(name for name, mark in _list_marks(model) if mark.is_detail)


def _list_marks(model: type[StoreModel]) -> list[tuple[str, ApiExposure]]:
    return [(name, exposure_of(model.column(name))) for name in model.columns_except()]


def _marked[ColumnT: columns.Column](column: ColumnT, mark: ApiExposure) -> ColumnT:
    column.api_mark = mark
    return column


def writable[ColumnT: columns.Column](
    column: ColumnT,
    description: str,
    *,
    example: Any = None,
    forgotten: bool = False,
    is_detail: bool = False,
    **limits: Any,
) -> ColumnT:
    """Let callers set this column when they create the resource and when they change it."""
    mark = ApiExposure(
        settable_on_create=True,
        settable_on_change=True,
        forgotten=forgotten,
        description=description,
        example=example,
        is_detail=is_detail,
        limits=limits | RARELY_SET if is_detail else limits,
    )
    return _marked(column, mark)


def on_create[ColumnT: columns.Column](
    column: ColumnT, description: str, *, example: Any = None, is_detail: bool = False, **limits: Any
) -> ColumnT:
    """Let callers set this column only when they create the resource."""
    mark = ApiExposure(
        settable_on_create=True,
        description=description,
        example=example,
        is_detail=is_detail,
        limits=limits | RARELY_SET if is_detail else limits,
    )
    return _marked(column, mark)


def shown[ColumnT: columns.Column](
    column: ColumnT,
    description: str,
    *,
    name: str | None = None,
    example: Any = None,
    nullable: bool = True,
    is_detail: bool = False,
) -> ColumnT:
    """Show this column to callers, who can't set it; under another name, if one is given.

    `nullable=False` promises a value in every response, also for rows of older releases. Unlike cqlengine's `required`,
    it asks nothing of the table's other kinds of rows.
    """
    mark = ApiExposure(name=name, description=description, example=example, nullable=nullable, is_detail=is_detail)
    return _marked(column, mark)


def staff_name[ColumnT: columns.Column](column: ColumnT, description: str) -> ColumnT:
    """Show this column, the name of who did something, to callers whose role may see people."""
    return _marked(column, ApiExposure(names_staff=True, description=description, example="Marie"))


def hidden[ColumnT: columns.Column](column: ColumnT) -> ColumnT:
    """Keep this column out of every response."""
    return _marked(column, ApiExposure(hidden=True))
