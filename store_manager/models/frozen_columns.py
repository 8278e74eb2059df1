"""Collections that are written whole. Cassandra sorts them by their names, so they need not be late columns."""

from __future__ import annotations

from typing import Any

from cassandra.cqlengine import columns


class FrozenMap(columns.Map):
    """A map that is written whole."""

    def __init__(
        self,
        key_type: columns.Text,
        value_type: columns.Text | columns.Tuple | columns.BigInt | columns.Date | columns.Decimal,
    ) -> None:
        super().__init__(key_type, value_type)
        self._freeze_db_type()


class FrozenList(columns.List):
    """A list that is written whole."""

    def __init__(
        self, value_type: columns.Text | columns.UUID | columns.Tuple | columns.UserDefinedType, **options: Any
    ) -> None:
        super().__init__(value_type, **options)
        self._freeze_db_type()
