"""Only one data centre sells, unless all use SERIAL. The node has one, so these tests pretend that there are two."""

from contextlib import ExitStack
from dataclasses import replace
from unittest.mock import Mock
from uuid import UUID

import pytest
from click.testing import CliRunner

from store_manager import app as application
from store_manager.cli import main
from store_manager.database import connections, connectors
from store_manager.database.context import statements
from store_manager.database.stats import StatementStats
from store_manager.errors import DatabaseUnavailable
from store_manager.http.contexts import EXTENSION
from store_manager.services.system import sites
from store_manager.services.upkeep import jobs
from store_manager.settings import to_environment
from tests.support.database import keyspaces
from tests.support.waiting import until


@pytest.fixture
def at(database, settings, monkeypatch):
    """Give a function that returns the settings of a site, for a new store in two data centres."""
    keyspaces.reset(database)
    monkeypatch.setattr(sites, "list_datacenters", lambda: ["east", "west"])
    monkeypatch.setattr(database, "close", lambda: None)
    monkeypatch.setattr(connections, "connect", lambda _: database)
    monkeypatch.setattr("store_manager.logs.configure", Mock())
    return lambda name, level="LOCAL_SERIAL": replace(
        settings, cassandra_datacenter=name, cassandra_serial_consistency=level
    )


@pytest.fixture
def serve(database, monkeypatch):
    """Give a function that starts a server, and returns its client and one round of its watch for a takeover."""
    monkeypatch.setattr(application, "connect", lambda _: database)
    monkeypatch.setattr(application.outage_watch, "start", Mock())
    monkeypatch.setattr(jobs, "start", start := Mock())
    monkeypatch.setattr(connectors, "MAX_PAUSE_S", connectors.FIRST_PAUSE_S)

    def start_server(settings):
        app = application.create_app(settings)
        stack.callback(app.extensions[EXTENSION].connector.close)
        [watch] = [job.run for job in start.call_args.args[0] if job.name == "site"]
        return app.test_client(), watch

    with ExitStack() as stack:
        yield start_server


def run(words, settings):
    return CliRunner().invoke(main, words, env=to_environment(settings))


def add_product(client, sku):
    return client.post("/products", json={"sku": sku, "name": "Mouse", "price": "29.99"})


@pytest.mark.usefixtures("database")
def test_a_store_in_one_data_centre_needs_no_record_and_no_statement(settings):
    with statements(stats=(stats := StatementStats())):
        assert sites.list_datacenters() == [settings.cassandra_datacenter]
        sites.require_active(settings)
        assert sites.find_takeover(settings) is None
    assert stats.statements == 0


@pytest.mark.parametrize(
    ("taker", "may_write"),
    [(("east", "LOCAL_SERIAL"), [True, False, False, False]), (("east", "SERIAL"), [False, False, True, True])],
)
def test_only_settings_that_share_their_conditional_writes_with_the_taker_may_write(at, taker, may_write):
    sites.take_over(at(*taker))
    processes = [at("east"), at("west"), at("east", "SERIAL"), at("west", "SERIAL")]
    assert [sites.find_takeover(one) is None for one in processes] == may_write


def test_without_a_record_no_server_starts_but_one_that_runs_goes_on(at):
    with pytest.raises(DatabaseUnavailable, match=r"none is recorded as active.*cluster take-over"):
        sites.require_active(at("east"))
    assert sites.find_takeover(at("east")) is None


def test_a_takeover_lets_the_standby_write_and_stops_a_server_that_was_left_running(at, serve):
    sites.take_over(at("east"))
    east, watch = serve(at("east"))
    west, _ = serve(at("west"))
    watch()
    assert [add_product(east, "A").status_code, add_product(west, "B").status_code] == [201, 503]
    assert "Only servers of east" in west.get("/readyz").text

    assert run("cluster take-over", at("west")).stdout == "Only servers of west with LOCAL_SERIAL may write.\n"
    watch()
    until(lambda: west.get("/readyz").status_code == 200)
    assert [add_product(east, "C").status_code, add_product(west, "D").status_code] == [503, 201]


@pytest.mark.parametrize(
    "words", ["recover", "sample", "audit --repair", "audit --finish-upgrade", f"undo {UUID(int=1)}"]
)
def test_a_command_of_the_standby_writes_nothing(at, words):
    sites.take_over(at("east"))
    refused = run(words, at("west"))
    assert refused.exit_code != 0
    assert "Only servers of east" in refused.stderr
