"""Files that a node killed during a compaction leaves, and which of them the lab deletes."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest

from store_manager.hosting.node.stale_files import finish_compactions

if TYPE_CHECKING:
    from pathlib import Path

LOG = """\
ADD:[/old/place/nb-5-big-,0,8][2504546194]
REMOVE:[/old/place/nb-1-big-,1795358176623,8][1845975579]
REMOVE:[/old/place/nb-2-big-,1795358207007,8][3322586056]
"""
COMMIT = "COMMIT:[,0,0][2613697770]\n"


@pytest.fixture
def table(tmp_path: Path) -> Path:
    """A table's directory: 1 whole, 2 half removed, 12 with a similar name, 5 new."""
    directory = tmp_path / "system_schema" / "types-5a8b"
    directory.mkdir(parents=True)
    for name in ("nb-1-big-Data.db", "nb-1-big-Summary.db", "nb-2-big-Summary.db", "nb-12-big-Data.db"):
        (directory / name).touch()
    (directory / "nb-5-big-Data.db").touch()
    return directory


def test_the_rest_of_a_half_deleted_sstable_is_deleted(table: Path, tmp_path: Path) -> None:
    (table / "nb_txn_compaction_1.log").write_text(LOG.replace("/old/place", str(table)) + COMMIT, encoding="utf-8")
    before = set(table.iterdir())
    assert finish_compactions(tmp_path) == [table / "nb-2-big-Summary.db"]
    assert before - set(table.iterdir()) == {table / "nb-2-big-Summary.db"}


@pytest.mark.parametrize("end", ["", "ABORT:[,0,0][1]\n", "COMM"])
def test_nothing_is_deleted_if_the_compaction_was_not_committed(table: Path, tmp_path: Path, end: str) -> None:
    (table / "nb_txn_compaction_1.log").write_text(LOG.replace("/old/place", str(table)) + end, encoding="utf-8")
    assert finish_compactions(tmp_path) == []


@pytest.mark.parametrize(("end", "kept"), [(COMMIT, {"5", "12"}), ("", {"1", "2", "12"})])
def test_in_a_moved_folder_a_compaction_is_finished_or_undone(table, tmp_path, end, kept):
    (table / "nb-2-big-Data.db").touch()
    (table / "nb_txn_compaction_1.log").write_text(LOG + end, encoding="utf-8")
    finish_compactions(tmp_path)
    assert {path.name.removeprefix("nb-").split("-")[0] for path in table.iterdir()} == kept


def test_a_node_without_data_has_nothing_to_delete(tmp_path: Path) -> None:
    assert finish_compactions(tmp_path / "data") == []
