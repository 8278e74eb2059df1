"""The kinds and columns that people have confirmed, by the headers of a file."""

from __future__ import annotations

from store_manager.database.queries import param, prepare
from store_manager.models.imports import ConfirmedLayout

_LIST = prepare(ConfirmedLayout.objects.filter(headers_digest=param()))
_SAVE = prepare(ConfirmedLayout.objects.insert())


def list_for(headers_digest: str) -> list[ConfirmedLayout]:
    """Return the layout of each kind that was confirmed for these headers.

    Consistency: the read level. Idempotent. Partition: (headers_digest).
    """
    return _LIST.all(headers_digest=headers_digest)


def save(layout: ConfirmedLayout) -> None:
    """Store a layout, replacing the earlier one of its kind.

    Consistency: the write level. Idempotent. Partition: (headers_digest).
    """
    _SAVE.run(layout)
