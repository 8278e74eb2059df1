"""The messages of CQL's protocol, without what both sides have known since a statement was prepared.

By itself, the driver has the nodes describe the columns of every response, and looks up each time how to read each
column. For a product, that takes longer than reading its row.
"""

from __future__ import annotations

from functools import lru_cache
from typing import Any, NamedTuple

from cassandra.bytesio import BytesIOReader
from cassandra.deserializers import make_deserializers
from cassandra.obj_parser import ListParser
from cassandra.parsing import ParseDesc
from cassandra.policies import ColDesc
from cassandra.protocol import ExecuteMessage, ProtocolHandler, ResultMessage

SKIP_METADATA = 0x02
"""The flag that asks for a response without a description of its columns, unless that has changed."""

LAST_FLAGS = 5
"""Where the last byte of the flags is, counted from the consistency level."""

_PARSER = ListParser()


class Execution(ExecuteMessage):
    """Sends a prepared statement, and asks for the rows alone: the driver knows that flag, but never sets it."""

    def _write_query_params(self, f: Any, protocol_version: int) -> None:
        start = f.tell()
        super()._write_query_params(f, protocol_version)
        if self.skip_meta:
            f.getbuffer()[start + LAST_FLAGS] |= SKIP_METADATA


class Columns(NamedTuple):
    """The columns of a response, and how their values are read."""

    names: list[str]
    types: list[Any]
    reading: ParseDesc


@lru_cache(maxsize=1024)
def _describe(metadata: tuple[Any, ...], protocol_version: int) -> Columns:
    names, types = [column[2] for column in metadata], [column[3] for column in metadata]
    described = [ColDesc(*column[:3]) for column in metadata]
    return Columns(names, types, ParseDesc(names, types, None, described, make_deserializers(types), protocol_version))


class Result(ResultMessage):
    """A response; how its rows are read is found out once for each statement."""

    def recv_results_rows(
        self, f: Any, protocol_version: int, user_type_map: Any, result_metadata: Any, _encryption: Any
    ) -> None:
        """Read the rows."""
        self.recv_results_metadata(f, user_type_map)
        columns = _describe(tuple(self.column_metadata or result_metadata), protocol_version)
        self.column_names, self.column_types = columns.names, columns.types
        self.parsed_rows = _PARSER.parse_rows(BytesIOReader(f.read()), columns.reading)


class Messages(ProtocolHandler):
    """Says to the driver which classes it shall use."""

    message_types_by_opcode = {**ProtocolHandler.message_types_by_opcode, ResultMessage.opcode: Result}  # noqa: RUF012

    @classmethod
    def encode_message(cls, msg: Any, *frame: Any, **options: Any) -> bytes:
        """Return a message as it is sent."""
        if type(msg) is ExecuteMessage:
            msg.__class__ = Execution  # the driver has no other way to choose it
        return bytes(super().encode_message(msg, *frame, **options))
