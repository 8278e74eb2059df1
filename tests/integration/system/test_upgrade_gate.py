"""The gates for data that servers of an older release would misread."""

from contextlib import suppress
from uuid import uuid4

import pytest

from store_manager import clocks
from store_manager.dao import metadata as metadata_rows
from store_manager.database.context import statements
from store_manager.database.stats import StatementStats
from store_manager.errors import OutcomeUnknown, UpgradeUnfinished
from store_manager.services.system import upgrades
from store_manager.services.system.upgrades import TO_1_1, TO_1_2, UPGRADES
from tests.support.upgrades import unfinished_upgrade

each_upgrade = pytest.mark.parametrize("upgrade", UPGRADES, ids=lambda upgrade: upgrade.release)


@each_upgrade
@pytest.mark.usefixtures("database")
def test_a_new_store_has_no_upgrade_to_finish(upgrade):
    assert upgrades.read()
    upgrade.require_finished("A gift")


@each_upgrade
@pytest.mark.usefixtures("during_upgrade")
def test_a_refusal_names_the_command_that_opens_all_gates(upgrade):
    with pytest.raises(UpgradeUnfinished, match=r"^A gift is not possible .* `store-manager audit --finish-upgrade`"):
        upgrade.require_finished("A gift")
    upgrades.finish()
    assert upgrade.is_finished()
    assert upgrades.read()


@pytest.mark.usefixtures("during_upgrade")
def test_asking_sends_no_statement():
    with statements(stats=(stats := StatementStats())):
        assert not any(upgrade.is_finished() for upgrade in UPGRADES)
    assert stats.statements == 0


@each_upgrade
@pytest.mark.usefixtures("database")
def test_nothing_is_refused_once_another_process_has_finished_the_upgrade(upgrade):
    with unfinished_upgrade(upgrade):
        metadata_rows.record(upgrade.fact, "just now")
        upgrade.require_finished("A gift")
        assert upgrade.is_finished()


@pytest.mark.usefixtures("during_upgrade_to_1_2")
def test_the_features_of_a_release_work_while_the_next_gate_is_closed(api):
    assert not upgrades.read()
    assert not TO_1_2.is_finished()
    api.call("POST", "/suppliers", status=201, name=uuid4().hex)
    api.call("GET", "/events", status=200)


@pytest.mark.usefixtures("during_upgrade_to_1_2")
def test_a_later_upgrade_does_not_make_the_audit_excuse_bookings_as_those_of_version_1_0():
    booked_at = clocks.now()
    upgrades.finish()
    assert TO_1_2.was_unfinished_at(booked_at)
    assert not TO_1_1.was_unfinished_at(booked_at)


@pytest.mark.usefixtures("during_upgrade")
def test_an_interrupted_finish_has_opened_only_the_older_gates(monkeypatch):
    record = metadata_rows.record

    def record_and_fail(name, value):
        record(name, value)
        raise OutcomeUnknown("no response")

    with monkeypatch.context() as failing, suppress(OutcomeUnknown):
        failing.setattr(metadata_rows, "record", record_and_fail)
        upgrades.finish()
    upgrades.read()
    assert upgrades.list_unfinished() == list(UPGRADES[1:])
    upgrades.finish()
    assert upgrades.read()
    assert metadata_rows.find("upgrade_from_1_0_finished"), "servers of 1.1.0 read this name"
