"""Turns what a service returns into the content of a response, with `flask_restx.marshal`.

Lists are the exception: `marshal` would look up every field again for each entry. So a list field gets a marshaller
that is put together once. `tests/unit/http/test_marshalling.py` compares the result with plain `marshal` for
every model.
"""

from __future__ import annotations

from operator import attrgetter
from typing import TYPE_CHECKING, Any

from flask_restx import fields as restx
from flask_restx import marshal

from store_manager.http.fields import ColumnField, Convert

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Mapping


def marshaller_of(fields: Mapping[str, restx.Raw]) -> Callable[[Any], dict[str, Any]]:
    """Return the function that marshals one object with these fields."""
    bound = {name: _BoundField(name, field) for name, field in fields.items()}
    usual, read_rare = _split(fields)
    few = {name: bound[name] for name in usual}
    blank = _blank_of(fields)

    def marshal_one(thing: Any) -> dict[str, Any]:
        chosen = bound if read_rare and read_rare(thing) else few
        content: dict[str, Any] = marshal(_Record(thing) if isinstance(thing, tuple) else thing, chosen)
        return blank | content if len(blank) > len(chosen) else content

    return marshal_one


def _split(fields: Mapping[str, restx.Raw]) -> tuple[dict[str, restx.Raw], Convert | None]:
    """Return the fields that every response has, and the reader of the attribute that the others name in `only_with`.

    An object without a value in that attribute does not pay for these fields. Its response omits them, except for
    the required ones, which have their value `otherwise`. `only_with` may also be a function of the object.
    """
    usual = {name: field for name, field in fields.items() if not hasattr(field, "only_with")}
    source = next((field.only_with for name, field in fields.items() if name not in usual), None)
    return usual, attrgetter(source) if isinstance(source, str) else source


def _blank_of(fields: Mapping[str, restx.Raw]) -> dict[str, Any]:
    """Return the response for an object without rare values, before its usual fields are filled in."""
    sent = {name: field for name, field in fields.items() if field.required or not hasattr(field, "only_with")}
    return {name: getattr(field, "otherwise", None) for name, field in sent.items()}


class _BoundField(restx.Raw):
    """A field that knows its attribute. A misspelt attribute raises AttributeError, where `Raw` would give null."""

    def __init__(self, name: str, field: restx.Raw) -> None:
        super().__init__()
        self._read, self._format = _reader_of(name, field), _formatter_of(field)

    def output(self, key: str, obj: Any, *, ordered: bool = False) -> Any:  # noqa: ARG002 - `marshal` passes them
        """Return the field's value in this object."""
        value = self._read(obj)
        return value if value is None or self._format is None else self._format(value)


class _Record:
    """The attributes of a named tuple, which `marshal` would take for a list."""

    def __init__(self, values: tuple[Any, ...]) -> None:
        self._values = values

    def __getattr__(self, name: str) -> Any:
        return getattr(self._values, name)


def _reader_of(name: str, field: restx.Raw) -> Convert:
    source: Convert | str = field.attribute or name
    return attrgetter(source) if isinstance(source, str) else source


def _formatter_of(field: restx.Raw) -> Convert | None:
    """Return what formats a value other than None, or None if the value is written as it is."""
    if isinstance(field, restx.Nested):
        return marshaller_of(field.model)
    if not isinstance(field, restx.List):
        is_simple = isinstance(field, ColumnField) and type(field).format is ColumnField.format
        convert: Convert | None = type(field).to_response if is_simple else field.format
        return convert
    if isinstance(field.container, restx.Nested):
        return _compile_list(field.container.model)
    format_item = _formatter_of(field.container)
    return list if format_item is None else lambda items: [None if one is None else format_item(one) for one in items]


def _formatter_in_list(field: restx.Raw) -> Convert | None:
    """Return the formatter of a field of a list's entries. An object inside an entry avoids `marshal`, too."""
    if not isinstance(field, restx.Nested):
        return _formatter_of(field)
    marshal_list = _compile_list(field.model)
    return lambda thing: marshal_list((thing,))[0]


def _compile_list(fields: Mapping[str, restx.Raw]) -> Convert:
    """Return the marshaller of a list of objects."""
    usual, read_rare = _split(fields)
    steps = {name: (name, _reader_of(name, field), _formatter_in_list(field)) for name, field in fields.items()}
    whole = dict.fromkeys(fields)
    empty = _blank_of(fields)  # a copy has its full size at once, and the order of the fields
    plain = [name for name, field in usual.items() if field.attribute is None and _formatter_of(field) is None]
    others = [steps[name] for name in usual if name not in plain]
    rare = [steps[name] for name in fields if name not in plain]

    def marshal_list(things: Iterable[Any]) -> list[dict[str, Any]]:
        entries = []
        for thing in things:
            is_rare = read_rare and read_rare(thing)
            entry = (whole if is_rare else empty).copy()
            for name in plain:
                entry[name] = getattr(thing, name)
            for name, read, formatter in rare if is_rare else others:
                if (value := read(thing)) is not None:
                    entry[name] = value if formatter is None else formatter(value)
            entries.append(entry)
        return entries

    return marshal_list
