"""There is one gate, for the previous release. Older formats are known only at the door."""

import re
from pathlib import Path

import pytest

import store_manager
from store_manager.schema.packaged import PACKAGED
from store_manager.services.system import upgrades
from store_manager.services.system.past_upgrades import PAST_UPGRADES

PACKAGE = Path(store_manager.__file__).parent
SOURCES = {str(path.relative_to(PACKAGE)): path.read_text(encoding="utf-8") for path in PACKAGE.rglob("*.py")}
GATE, PAST = "services/system/upgrades.py", "services/system/past_upgrades.py"


def files_with(pattern):
    return {name for name, text in SOURCES.items() if re.search(pattern, text, re.MULTILINE)}


def test_only_the_newest_upgrade_has_a_gate():
    begun = [name for name in PACKAGED if "_begin_the_upgrade_to_" in name]
    past = [upgrade.migration for upgrade in PAST_UPGRADES]
    assert [name for name in begun if name not in past] == begun[-1:] == [upgrades.MIGRATION], (
        "see docs/contributing.md"
    )


def test_the_gate_is_that_of_this_release():
    major, minor = store_manager.__version__.split(".")[:2]
    assert f"{major}.{minor}.0" == upgrades.RELEASE
    assert upgrades.MIGRATION.endswith(f"_to_{major}_{minor}")


def test_each_upgrade_has_a_later_migration_than_the_one_before_and_a_fact_of_its_own():
    places = [PACKAGED.index(name) for name in (*(one.migration for one in PAST_UPGRADES), upgrades.MIGRATION)]
    assert places == sorted(set(places))
    assert len({upgrades.FINISHED_AT, *(one.fact for one in PAST_UPGRADES)}) == len(places)


@pytest.mark.parametrize(
    ("pattern", "allowed"),
    [
        (r"(?<!class )\bUpgradeUnfinished\(", {GATE}),
        (r"\.was_created_after\(", {GATE, PAST, "services/shop/minimums.py"}),  # a default, which waits for nothing
        (r"\.list_unrecorded\b", {GATE, "schema/conversion.py"}),
        (r"\bupgrade_from_\d", {GATE, PAST}),
    ],
    ids=["refusing", "age of the store", "older format", "finish times"],
)
def test_nothing_else_has_what_a_second_gate_needs(pattern, allowed):
    assert files_with(pattern) == allowed


def test_nothing_that_handles_requests_imports_the_converter():
    importers = {name.partition("/")[0] for name in files_with(r"^\s*(from|import) store_manager\.schema\b")}
    assert "cli" in importers
    assert importers.isdisjoint({"services", "controllers", "http", "dao", "models", "app.py"})
