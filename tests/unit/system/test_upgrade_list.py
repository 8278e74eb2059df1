"""The list of upgrades and their shims agrees with the package."""

import re
from pathlib import Path

import store_manager
from store_manager.schema.packaged import PACKAGED
from store_manager.services.system import upgrades


def test_each_upgrade_has_a_later_migration_than_the_one_before_and_a_fact_of_its_own():
    places = [PACKAGED.index(upgrade.migration) for upgrade in upgrades.UPGRADES]
    assert places == sorted(set(places))
    assert len({upgrade.fact for upgrade in upgrades.UPGRADES}) == len(places)


def test_this_version_has_a_gate():
    minor_version = store_manager.__version__.rpartition(".")[0]
    assert f"{minor_version}.0" in [upgrade.release for upgrade in upgrades.UPGRADES]


def test_the_list_of_shims_names_files_that_exist():
    files = re.findall(r"`([\w/]+\.(?:py|js))`", upgrades.__doc__)
    assert files
    assert [file for file in files if not (Path(store_manager.__file__).parent / file).exists()] == []
