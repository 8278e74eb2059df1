"""No partition reaches 100 MB at a million products and a million sales a day."""

import json
from pathlib import Path

import pytest

from benchmarks import partition_sizes
from benchmarks.partition_sizes import BOUNDS, MAX_BYTES
from tests.support.shipped import MODELS

RESULT = Path(partition_sizes.__file__).parent / "results" / "partition_sizes.json"


@pytest.mark.parametrize("table", sorted({model.__table_name__ for model in MODELS}))
def test_every_table_has_a_bound_below_100_mb(table):
    assert table in BOUNDS, "state the rows of its largest partition in BOUNDS of benchmarks/partition_sizes.py"
    measured = {row["table"]: row["row_bytes"] for row in json.loads(RESULT.read_text())["rows"]}
    row_bytes = BOUNDS[table].row_bytes or measured.get(table)
    assert row_bytes, "give the bound an estimate of `row_bytes`, or let the benchmark measure the table"
    assert BOUNDS[table].rows * row_bytes < MAX_BYTES
