"""The files of the frozen stores, and the changes that their tests excuse."""

import re
from pathlib import Path

import pytest

from tests.support.formats import frozen_stores
from tests.support.formats.comparisons import CHANGES
from tests.support.formats.releases import COMMITS, HISTORIES

CHANGELOG = (Path(__file__).parents[2] / "CHANGELOG.md").read_text(encoding="utf-8")


def test_each_history_has_a_file_below_one_mebibyte():
    assert set(frozen_stores.FOLDER.iterdir()) == set(map(frozen_stores.file_of, HISTORIES))
    assert max(file.stat().st_size for file in frozen_stores.FOLDER.iterdir()) < 2**20


@pytest.mark.parametrize("name", HISTORIES)
def test_each_store_has_pending_work_and_keys_to_replay(name):
    store = frozen_stores.read(name)
    assert any(write[0].get("status") == "PENDING" for write in store.rows["orders"])
    assert any(write[0].get("settled") is False for write in store.rows["orders"])
    assert store.recovered
    assert store.replayed


def test_each_release_before_the_newest_is_frozen():
    _, *older = re.findall(r"^## \[(\d+\.\d+\.\d+)\]", CHANGELOG, re.MULTILINE)
    assert set(older) <= COMMITS.keys()


@pytest.mark.parametrize("change", CHANGES, ids=lambda change: change.sentence[:40])
def test_the_changelog_announces_each_excused_change_under_its_release(change):
    section = next(text for text in CHANGELOG.split("\n## ") if text.lstrip("[").startswith(change.release))
    assert change.sentence in section
