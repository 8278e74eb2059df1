"""The options of tables: Cassandra's defaults, which values are equal, and what a change of an option costs."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass
from types import MappingProxyType
from typing import Any

from cassandra.metadata import TableMetadataV3

from store_manager.schema.steps import Safety

DEFAULT_GC_GRACE_S = 864_000

DEFAULTS: Mapping[str, Any] = MappingProxyType(
    {
        "additional_write_policy": "99p",
        "bloom_filter_fp_chance": 0.01,
        "caching": {"keys": "ALL", "rows_per_partition": "NONE"},
        "cdc": False,
        "comment": "",
        "compaction": {"class": "SizeTieredCompactionStrategy"},
        "compression": {"class": "LZ4Compressor"},
        "crc_check_chance": 1.0,
        "default_time_to_live": 0,
        "gc_grace_seconds": DEFAULT_GC_GRACE_S,
        "max_index_interval": 2048,
        "memtable": "default",
        "memtable_flush_period_in_ms": 0,
        "min_index_interval": 128,
        "read_repair": "BLOCKING",
        "speculative_retry": "99p",
    }
)
"""The defaults of Cassandra 4.1. An option that is not listed here is compared only if a Model declares it."""

_NOT_OPTIONS = {"dclocal_read_repair_chance", "extensions", "flags", "id", "keyspace_name", "read_repair_chance"}
_NOT_OPTIONS |= {"table_name"}
_IMPLIED = {
    "compaction": {"max_threshold": "32", "min_threshold": "4", "enabled": "true"},
    "compression": {"chunk_length_in_kb": "16", "enabled": "true"},
    "caching": {"keys": "all", "rows_per_partition": "none"},
}
"""Entries that Cassandra adds to the map of an option."""

IGNORED_ALONE = "additional_write_policy"
"""An option that Cassandra 4.1 overlooks when it looks for the changes of an ALTER.

If nothing else changes, the statement succeeds and the old value stays.
"""

_POLICIES = {"additional_write_policy", "speculative_retry", "read_repair"}
_LEVELED_FP_CHANCE = 0.1
_REWRITE = "`nodetool upgradesstables -a` on each node, to rewrite the data that is on its disk already"


@dataclass(frozen=True)
class OptionChange:
    """An option that has another value than it should have."""

    name: str
    existing: Any
    wanted: Any

    @property
    def safety(self) -> Safety:
        """Slow if the nodes have to rewrite their data."""
        return Safety.SLOW if self.name == "compaction" else Safety.SAFE

    @property
    def follow_up(self) -> str | None:
        """What an operator has to do once it is set, if anything."""
        if self.name in {"compression", "bloom_filter_fp_chance"}:
            return _REWRITE
        if self.name == "gc_grace_seconds" and float(self.wanted) < DEFAULT_GC_GRACE_S:
            return f"repair every node at least every {self.wanted} s, or deleted rows come back"
        return None

    def __str__(self) -> str:
        """Return both values, as a part of a sentence."""
        return f"{self.name} is {_format_value(self.existing)}, not {_format_value(self.wanted)}"


def options_of(row: Mapping[str, Any]) -> dict[str, Any]:
    """Return the options in a row of `system_schema.tables`."""
    return {name: value for name, value in row.items() if name not in _NOT_OPTIONS}


def find_changed(declared: Mapping[str, Any], existing: Mapping[str, Any]) -> list[OptionChange]:
    """Return the declared options that have another value and can be set."""
    return [
        OptionChange(name, existing[name], value)
        for name, value in declared.items()
        if name in existing and not is_same(name, value, existing[name]) and not is_disabled(name, declared, existing)
    ]


def is_disabled(name: str, declared: Mapping[str, Any], existing: Mapping[str, Any]) -> bool:
    """Tell whether the nodes accept a declared option and ignore it, because their configuration disables it."""
    return name == "cdc" and bool(declared[name]) and existing.get(name) is None


def find_undeclared(declared: Mapping[str, Any], existing: Mapping[str, Any]) -> list[OptionChange]:
    """Return the options that no Model declares and that have another value than the default."""
    return [
        OptionChange(name, existing[name], default)
        for name, default in DEFAULTS.items()
        if name in existing
        and name not in declared
        and not is_same(name, default, existing[name])
        and not _follows_from_compaction(name, existing)
    ]


def is_same(name: str, one: Any, other: Any) -> bool:
    """Tell whether two values of this option mean the same to Cassandra."""
    return bool(_normalise(name, one) == _normalise(name, other))


def write_options(values: Mapping[str, Any]) -> str:
    """Return options as CQL, joined by AND, in the order of their names."""
    return " AND ".join(TableMetadataV3._make_option_strings(values))  # noqa: SLF001 - as cqlengine writes them


def _format_value(value: Any) -> str:
    if isinstance(value, Mapping):
        return f"{{{', '.join(f'{key}: {_short_class_name(str(one))}' for key, one in value.items())}}}"
    return repr(value) if isinstance(value, str) else str(value)


def _follows_from_compaction(name: str, existing: Mapping[str, Any]) -> bool:
    """Tell whether the value may be the default of leveled tables, which have another bloom filter by default."""
    leveled = _short_class_name(str((existing.get("compaction") or {}).get("class"))) == "LeveledCompactionStrategy"
    return name == "bloom_filter_fp_chance" and leveled and existing[name] == _LEVELED_FP_CHANCE


def _normalise(name: str, value: Any) -> Any:
    if value is None:
        value = DEFAULTS.get(name)
    if isinstance(value, Mapping):
        implied = _IMPLIED.get(name, {})
        pairs = {str(key): _short_class_name(str(one)).lower() for key, one in value.items()}
        return {key: one for key, one in pairs.items() if implied.get(key) != one}
    if name == "comment":
        return str(value)
    if name in _POLICIES:
        return _normalise_policy(str(value))
    try:
        return float(value)
    except TypeError, ValueError:
        return str(value).lower()


def _normalise_policy(value: str) -> str:
    text = re.sub(r"\s", "", value.upper()).replace("PERCENTILE", "P")
    return {"NONE": "NEVER"}.get(text, re.sub(r"(\d)\.0+(?=P|MS)", r"\1", text))


def _short_class_name(name: str) -> str:
    """Return the name of a class without Cassandra's package."""
    return name.rpartition(".")[2] if name.startswith("org.apache.cassandra.") else name
