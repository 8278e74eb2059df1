"""The gate for data that servers of the previous release would misread, and the fence against older servers."""

import json
from unittest.mock import Mock

import pytest
from click.testing import CliRunner

from store_manager import clocks
from store_manager.cli import main
from store_manager.dao import indexes as index_rows
from store_manager.dao import listings as listing_rows
from store_manager.dao import metadata as metadata_rows
from store_manager.database import connections
from store_manager.database.context import statements
from store_manager.database.stats import StatementStats
from store_manager.errors import DatabaseUnavailable, SchemaBehind, UpgradeUnfinished
from store_manager.schema import fences
from store_manager.services.system import backup_records, past_upgrades, upgrades
from store_manager.settings import to_environment
from tests.support.database import keyspaces
from tests.support.shop import shops


@pytest.fixture
def audit(database, settings, monkeypatch):
    """Run the command on a new store, in this process. Return its status and its output."""
    keyspaces.reset(database)
    monkeypatch.setattr(connections, "connect", lambda _: Mock(wraps=database, close=Mock(), **vars(database)))
    monkeypatch.setattr("store_manager.logs.configure", Mock())

    def run(*options):
        ran = CliRunner().invoke(main, ["audit", *options], env=to_environment(settings), catch_exceptions=False)
        return ran.exit_code, ran.stdout

    return run


@pytest.mark.usefixtures("database")
def test_a_new_store_has_no_upgrade_to_finish():
    assert upgrades.read()
    upgrades.require_finished("A gift")


@pytest.mark.usefixtures("during_upgrade")
def test_a_refusal_names_the_command_that_opens_the_gate(database, settings):
    with pytest.raises(UpgradeUnfinished, match=r"^A gift is not possible .* `store-manager audit --finish-upgrade`"):
        upgrades.require_finished("A gift")
    fences.finish_upgrade(database, settings)
    assert upgrades.is_finished()
    upgrades.require_finished("A gift")


@pytest.mark.usefixtures("during_upgrade")
def test_a_store_of_the_previous_release_is_served_while_the_gate_is_closed(api):
    upgrades.require_servable()
    assert api.call("GET", "/readyz", status=200)["status"] != "unavailable"


@pytest.mark.usefixtures("during_upgrade")
def test_asking_sends_no_statement():
    with statements(stats=(stats := StatementStats())):
        assert not upgrades.is_finished()
        upgrades.require_not_fenced_off()
    assert stats.statements == 0


@pytest.mark.usefixtures("during_upgrade")
def test_nothing_is_refused_once_another_process_has_finished_the_upgrade():
    metadata_rows.record(upgrades.OLDEST_RELEASE, upgrades.RELEASE)
    upgrades.require_finished("A gift")
    assert upgrades.is_finished()


@pytest.mark.usefixtures("during_upgrade")
def test_the_finish_has_one_time_and_leaves_those_of_past_upgrades_alone(database, settings):
    booked_at = clocks.now()
    fences.finish_upgrade(database, settings)
    finished_at = metadata_rows.find(upgrades.FINISHED_AT)
    fences.finish_upgrade(database, settings)
    assert metadata_rows.find(upgrades.FINISHED_AT) == finished_at >= booked_at.isoformat()
    assert not past_upgrades.TO_1_5.was_unfinished_at(booked_at)


@pytest.mark.usefixtures("during_upgrade")
@pytest.mark.parametrize("later", ["2.1.0", "10.0.0"])
def test_a_server_turns_unready_and_cannot_start_once_a_later_release_has_finished_its_upgrade(api, later):
    metadata_rows.record(upgrades.OLDEST_RELEASE, later)
    upgrades.read()  # as the background job does
    [reason] = api.call("GET", "/readyz", status=503)["reasons"]
    assert f"needs servers of version {later} or later" in reason
    with pytest.raises(SchemaBehind, match=later):
        upgrades.require_servable()


def test_the_audit_tells_of_an_unfinished_upgrade_and_finishes_it(audit, request):
    request.getfixturevalue("during_upgrade")
    assert "The upgrade is not finished" in audit()[1]
    assert json.loads(audit("--json")[1])["unfinished_upgrades"] == [upgrades.RELEASE]
    printed = audit("--finish-upgrade")[1]
    assert ("The upgrade is finished" in printed, "not finished" in printed) == (True, False)
    assert upgrades.read()
    assert json.loads(audit("--json")[1])["unfinished_upgrades"] == []


def test_the_upgrade_stays_unfinished_while_a_list_cannot_be_repaired(audit, monkeypatch, request):
    request.getfixturevalue("during_upgrade")
    monkeypatch.setenv("ORDER_PENDING_LIMIT_S", "0")
    product = shops.new_product()
    index_rows.remove([listing_rows.PRODUCTS.row(listing_rows.ALL, product.product_id, product.created_at)])
    with monkeypatch.context() as outage:
        outage.setattr(backup_records, "announce_repair", Mock(side_effect=DatabaseUnavailable("No answer")))
        status, printed = audit("--finish-upgrade")
    assert (status, "The upgrade is not finished" in printed, upgrades.read()) == (1, True, False)
    assert (audit("--finish-upgrade")[0], upgrades.read()) == (0, True)
