"""The consistency level of a request: which one it has, who may choose it, and what the answer says about it."""

from __future__ import annotations

from typing import Any
from unittest.mock import create_autospec
from uuid import UUID

import pytest
from cassandra import ConsistencyLevel

from store_manager.app import create_app
from store_manager.database import context
from store_manager.database.connections import Database
from store_manager.database.health import Availability, Coverage, Health, NodeHealth
from store_manager.database.statements import Kind
from store_manager.database.stats import StatementResult
from store_manager.errors import OrderNotFound, ProductNotFound, StockNotFound
from store_manager.services.catalogue import products
from store_manager.services.orders import lifecycle
from store_manager.services.reports import best_sellers
from store_manager.services.stock import stock_lists
from store_manager.settings import Settings

ID = UUID(int=7)
NODE = NodeHealth("10.0.0.1", "dc1", up=True, clock_skew_s=0.0, schema_version="v")
LOCAL_ONE, LOCAL_QUORUM = ConsistencyLevel.LOCAL_ONE, ConsistencyLevel.LOCAL_QUORUM


class Asked:
    """Stands for the services: remembers at which level each was to read, and whether the answer may be stale."""

    def __init__(self) -> None:
        self.reading: list[tuple[int | None, bool]] = []
        self.answered: list[StatementResult] = []
        self.attempts = 1

    def find(self, error: type[Exception]) -> Any:
        def find(*_: Any, **__: Any) -> Any:
            terms = context.current()
            self.reading.append((terms.read_level, terms.may_be_stale))
            assert terms.stats is not None, "what is sent for a request is counted"
            for one in self.answered:
                terms.stats.add(0.001, one, attempts=self.attempts)
            raise error("nothing there")

        return find


@pytest.fixture
def asked(monkeypatch: pytest.MonkeyPatch) -> Asked:
    asked = Asked()
    for service, error in ((products, ProductNotFound), (stock_lists, StockNotFound), (lifecycle, OrderNotFound)):
        monkeypatch.setattr(service, "get", asked.find(error))
    monkeypatch.setattr(stock_lists, "overview", asked.find(StockNotFound))
    monkeypatch.setattr(best_sellers, "find", asked.find(StockNotFound), raising=False)
    return asked


@pytest.fixture
def database() -> Any:
    return create_autospec(Database, instance=True)


def test_each_kind_of_read_has_a_level_of_its_own_and_only_catalogue_and_stock_may_be_stale(
    database: Any, asked: Asked
) -> None:
    own = Settings(
        cassandra_catalogue_consistency="LOCAL_ONE",
        cassandra_stock_consistency="TWO",
        cassandra_read_consistency="ALL",
    )
    app = create_app(own, database)
    for path in (f"/products/{ID}", f"/stocks/{ID}", "/stocks/reports/overview-stocks", f"/orders/{ID}"):
        assert app.test_client().get(path).status_code == 404
    assert asked.reading == [
        (LOCAL_ONE, True),
        (ConsistencyLevel.TWO, True),
        (ConsistencyLevel.TWO, True),
        (ConsistencyLevel.ALL, False),
    ]
    assert context.current() == context.StatementContext(), "nothing is left of it afterwards"


def test_stale_reads_can_be_turned_off(database: Any, asked: Asked) -> None:
    app = create_app(Settings(cassandra_stale_reads=False), database)
    app.test_client().get(f"/products/{ID}")
    assert asked.reading == [(LOCAL_QUORUM, False)]


def test_a_caller_who_asks_for_a_level_gets_it_or_nothing(client: Any, asked: Asked) -> None:
    client.get(f"/products/{ID}", headers={"Consistency-Level": "ALL"})
    assert asked.reading == [(ConsistencyLevel.ALL, False)]


@pytest.mark.parametrize("level", ["", "SERIAL", "LOCAL_SERIAL", "ANY", "EACH_QUORUM", "all", "ONE, TWO", "\xff"])
def test_an_unknown_level_is_refused_beside_all_else_that_is_wrong(client: Any, asked: Asked, level: str) -> None:
    refused = client.get("/products?limit=0", headers={"Consistency-Level": level})
    assert refused.status_code == 400
    assert [error["param"] for error in refused.json["errors"]] == ["limit", "Consistency-Level"]
    assert asked.reading == []


@pytest.mark.parametrize(("method", "path"), [("POST", "/orders"), ("DELETE", f"/products/{ID}"), ("GET", "/livez")])
def test_only_a_get_of_what_is_stored_takes_a_level(client: Any, method: str, path: str) -> None:
    refused = client.open(path, method=method, json={}, headers={"Consistency-Level": "ONE"})
    assert refused.status_code == 400
    assert "Consistency-Level" in [error["param"] for error in refused.json["errors"]]


def test_the_answer_says_who_answered_at_which_levels_and_after_how_many_attempts(client: Any, asked: Asked) -> None:
    asked.answered = [
        StatementResult("10.0.0.2", Kind.READ, "LOCAL_QUORUM"),
        StatementResult("10.0.0.1", Kind.CONDITIONAL, "LOCAL_SERIAL"),
        StatementResult("10.0.0.2", Kind.READ, "LOCAL_QUORUM"),
    ]
    asked.attempts = 3
    headers = client.get(f"/products/{ID}").headers
    assert headers["Coordinator-Node"] == "10.0.0.2, 10.0.0.1"
    assert headers["Consistency-Level"] == "LOCAL_QUORUM, LOCAL_SERIAL"
    assert headers["Coordinator-Attempts"] == "3"
    assert "Possibly-Stale" not in headers


def test_the_answer_says_that_it_may_be_stale(client: Any, asked: Asked) -> None:
    asked.answered = [StatementResult("10.0.0.2", Kind.READ, "LOCAL_ONE", may_miss=True)]
    assert client.get(f"/products/{ID}").headers["Possibly-Stale"] == "true"


def test_what_asked_no_node_names_none(client: Any) -> None:
    assert "Coordinator-Node" not in client.get("/livez").headers


def test_the_figures_count_what_each_coordinator_answered_by_what_it_was(client: Any, asked: Asked) -> None:
    kinds = (Kind.READ, Kind.READ, Kind.WRITE, Kind.CONDITIONAL)
    asked.answered = [StatementResult("10.9.9.9", kind, "LOCAL_QUORUM") for kind in kinds]
    client.get(f"/products/{ID}")
    client.get(f"/products/{ID}")
    figures = client.get("/metrics").text
    for kind, answered in (("read", 4), ("write", 2), ("conditional", 2)):
        assert f'store_cql_coordinated_total{{coordinator="10.9.9.9",kind="{kind}"}} {answered}.0' in figures


@pytest.mark.parametrize(
    ("reach", "status", "reads", "writes"),
    [
        (Availability(Coverage.ALL, Coverage.ALL), (200, "ready"), "all", "all"),
        (Availability(Coverage.ALL, Coverage.NONE), (200, "degraded"), "all", "none"),
        (Availability(Coverage.SOME, Coverage.SOME), (200, "degraded"), "some", "some"),
        (Availability(Coverage.NONE, Coverage.NONE), (503, "unavailable"), "none", "none"),
    ],
)
def test_the_store_is_ready_for_as_long_as_anything_can_be_read_and_says_what_can_not(
    database: Any, reach: Availability, status: tuple[int, str], reads: str, writes: str
) -> None:
    database.health.return_value = Health((NODE,))
    database.availability.return_value = reach
    answer: Any = create_app(Settings(), database).test_client().get("/readyz")
    assert (answer.status_code, answer.json["status"]) == status
    assert (answer.json["reads"], answer.json["writes"]) == (reads, writes)
    assert len(answer.json["reasons"]) == (reads != "all") + (writes != "all")


@pytest.mark.parametrize(
    ("reading", "exact", "said"),
    [
        (
            Coverage.ALL,
            Coverage.NONE,
            ["Orders and users can't be read: too few replicas can be reached for THIS_LEVEL"],
        ),
        (
            Coverage.ALL,
            Coverage.SOME,
            ["Some orders and users can't be read: too few replicas can be reached for THIS_LEVEL"],
        ),
        (Coverage.ALL, Coverage.ALL, []),
        (Coverage.SOME, Coverage.SOME, ["Some rows can't be read: too few replicas can be reached"]),
    ],
)
def test_what_can_not_be_read_while_the_rest_is_read_as_it_was_is_said(
    database: Any, reading: Coverage, exact: Coverage, said: list[str]
) -> None:
    database.health.return_value = Health((NODE,))
    database.availability.return_value = Availability(
        reading, Coverage.ALL, (("orders and users", exact, "THIS_LEVEL"),)
    )
    answer: Any = create_app(Settings(), database).test_client().get("/readyz")
    assert answer.json["reads"] == reading.name.lower()
    assert answer.json["reasons"] == said
