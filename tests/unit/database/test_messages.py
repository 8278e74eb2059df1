"""The messages of the protocol, as the store has them written."""

from __future__ import annotations

import pytest
from cassandra import ConsistencyLevel, ProtocolVersion
from cassandra.protocol import ExecuteMessage, ProtocolHandler, QueryMessage

from store_manager.database.messages import SKIP_METADATA, Messages


def written(handler: type[ProtocolHandler], message: ExecuteMessage | QueryMessage) -> bytes:
    return handler.encode_message(message, 7, ProtocolVersion.V5, compressor=None, allow_beta_protocol_version=False)


@pytest.mark.parametrize("values", [[], [b"one", None, b"three" * 100]])
@pytest.mark.parametrize("paging_state", [None, b"page 2"])
def test_a_prepared_read_asks_for_rows_alone_and_differs_in_nothing_else(
    values: list[bytes | None], paging_state: bytes | None
) -> None:
    def read(*, knows_columns: bool) -> ExecuteMessage:
        return ExecuteMessage(
            b"q" * 16,
            values,
            ConsistencyLevel.LOCAL_QUORUM,
            ConsistencyLevel.LOCAL_SERIAL,
            fetch_size=5000,
            paging_state=paging_state,
            timestamp=1,
            skip_meta=knows_columns,
            result_metadata_id=b"m" * 16,
        )

    plain, lean = (written(handler, read(knows_columns=True)) for handler in (ProtocolHandler, Messages))
    changed = [(before, after) for before, after in zip(plain, lean, strict=True) if before != after]
    assert [after ^ before for before, after in changed] == [SKIP_METADATA]
    assert lean[50] & SKIP_METADATA  # after the header, two ids with their lengths, the level, three bytes of flags
    assert written(Messages, read(knows_columns=False)) == plain


def test_other_messages_stay_as_they_are() -> None:
    query = QueryMessage("SELECT now() FROM system.local", ConsistencyLevel.ONE)
    assert written(Messages, query) == written(ProtocolHandler, query)
