"""Cursors: opaque, checked, and never trusted."""

from __future__ import annotations

import pytest
from hypothesis import given
from hypothesis import strategies as st

from store_manager.errors import RequestInvalid
from store_manager.services.requests import paging

POSITION = "2026-11-22T12:00:00.123Z/7f0c2b1a-0000-4000-8000-000000000001"


@pytest.mark.parametrize("position", [POSITION, "2026-11-22"])
def test_a_cursor_comes_back_as_the_position_it_was_made_of(position: str) -> None:
    assert paging.decode_cursor(paging.encode_cursor(position)) == position


def test_no_cursor_is_the_beginning() -> None:
    assert paging.decode_cursor(None) is None


@pytest.mark.parametrize(
    "cursor", ["", "x", "%%%", "2026", paging.encode_cursor("2026-02-31"), paging.encode_cursor(POSITION + "0")]
)
def test_a_broken_cursor_is_refused_by_name(cursor: str) -> None:
    with pytest.raises(RequestInvalid) as refused:
        paging.decode_cursor(cursor)
    assert [field.param for field in refused.value.fields] == ["cursor"]


@given(st.text() | st.text().map(paging.encode_cursor) | st.dates().map(str).map(paging.encode_cursor))
def test_whatever_is_sent_as_a_cursor_is_read_or_refused(cursor: str) -> None:
    try:
        position = paging.decode_cursor(cursor)
    except RequestInvalid:
        return
    assert paging.POSITION.fullmatch(position)
