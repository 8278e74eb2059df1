"""The gate for data that servers of version 1.0.0 would misread."""

import pytest

from store_manager.dao import metadata
from store_manager.database.context import statements
from store_manager.database.stats import StatementStats
from store_manager.errors import UpgradeUnfinished
from store_manager.services.common import upgrades


@pytest.mark.usefixtures("database")
def test_a_new_store_has_no_upgrade_to_finish():
    assert upgrades.read()
    upgrades.require_finished("A gift")


@pytest.mark.usefixtures("during_upgrade")
def test_a_refusal_names_the_command_that_finishes_the_upgrade():
    with pytest.raises(UpgradeUnfinished, match=r"^A gift is not possible .* `store-manager audit --finish-upgrade`"):
        upgrades.require_finished("A gift")
    upgrades.finish()
    assert upgrades.is_finished()
    assert upgrades.read()


@pytest.mark.usefixtures("during_upgrade")
def test_asking_sends_no_statement():
    with statements(stats=(stats := StatementStats())):
        assert not upgrades.is_finished()
    assert stats.statements == 0


@pytest.mark.usefixtures("during_upgrade")
def test_nothing_is_refused_once_another_process_has_finished_the_upgrade():
    metadata.record(upgrades.FINISHED, "just now")
    upgrades.require_finished("A gift")
    assert upgrades.is_finished()
