"""One test for each clause of the store's design: an object-mapper-centric API (ADR 002)."""

import configparser
import re
import tomllib
from decimal import Decimal
from pathlib import Path
from unittest.mock import MagicMock, Mock
from uuid import UUID

import decouple
import flask_restx
import pytest
from cassandra.cqlengine import columns, connection, management, models
from testcontainers.core.container import DockerContainer

from store_manager.database import queries
from store_manager.database.statements import STATEMENTS, Rows
from store_manager.http import marshalling
from store_manager.models import MODELS, Product, StoreModel
from store_manager.schema import recorded_ddl
from store_manager.settings import load
from tests.support.database import containers

ROOT = Path(__file__).parents[2]
MOUSE = Product(product_id=UUID(int=101), sku="M", name="Mouse", price=Decimal("9.50"), state="ACTIVE", version=1)


@pytest.fixture
def session(monkeypatch):
    """A session that answers every statement with the mouse."""
    session = Mock()
    session.execute.side_effect = lambda *_, **__: Rows([dict(vars(MOUSE))])
    registered = Mock(session=session, cluster=Mock(protocol_version=5))
    monkeypatch.setattr(connection, "get_connection", lambda *_: registered)
    monkeypatch.setattr(models, "DEFAULT_KEYSPACE", "shop")
    return session


def test_the_store_depends_on_the_libraries_of_its_design():
    project = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))["project"]
    needed = {re.match(r"[\w-]+", line)[0].lower() for line in project["dependencies"]}
    assert {"flask", "flask-restx", "cassandra-driver", "python-decouple"} <= needed


@pytest.mark.usefixtures("session")
def test_the_models_are_an_object_mapper():
    assert all(issubclass(model, models.Model) for model in MODELS)
    assert Product.objects.filter(product_id=MOUSE.product_id).first() == MOUSE


@pytest.mark.usefixtures("store_app")
def test_cqlengine_writes_every_declared_statement_except_counts_by_group():
    assert len(STATEMENTS) > len(MODELS)
    assert [one for one in STATEMENTS if not isinstance(one, queries.Query) and " count(" not in one.cql] == []


def test_a_model_defines_its_table_through_sync_table():
    class Shelf(StoreModel):
        name = columns.Text(partition_key=True)
        width_mm = columns.Integer()

    assert recorded_ddl.sync_table is management.sync_table
    [ddl] = recorded_ddl.table_ddl("shop", Shelf, None)
    assert re.match(r'CREATE TABLE IF NOT EXISTS shop.shelf \("name" text *, "width_mm" int', ddl)


@pytest.mark.parametrize("name", ["products", "stocks", "orders", "users"])
def test_restx_namespaces_expose_the_resources(store_app, name):
    rules = [rule for rule in store_app.url_map.iter_rules() if rule.rule.startswith(f"/{name}")]
    assert rules
    for rule in rules:
        assert issubclass(store_app.view_functions[rule.endpoint].view_class, flask_restx.Resource)


@pytest.mark.usefixtures("session")
def test_restx_marshals_the_responses_and_applies_masks(client, monkeypatch):
    assert marshalling.marshal is flask_restx.marshal
    monkeypatch.setattr(marshalling, "marshal", marshal := Mock(wraps=flask_restx.marshal))
    response = client.get(f"/products/{MOUSE.product_id}", headers={"X-Fields": "name,price"})
    assert response.json == {"name": "Mouse", "price": "9.50"}
    assert marshal.called


def test_python_decouple_reads_the_settings(monkeypatch, tmp_path):
    monkeypatch.setattr(decouple.Config, "get", lambda _, name, **__: {"HTTP_PORT": "5432"}.get(name, ""))
    assert load(tmp_path).http_port == 5432


def test_a_request_reaches_the_database_as_a_prepared_statement(client, session):
    assert client.get(f"/products/{MOUSE.product_id}").status_code == 200
    statement, values = session.execute.call_args.args
    assert statement in STATEMENTS
    assert values == [MOUSE.product_id]


def test_the_import_linter_enforces_controller_service_dao_model():
    contracts = configparser.ConfigParser()
    contracts.read(ROOT / "setup.cfg")
    wanted = ["controllers", "services", "dao", "models"]
    layers = contracts["importlinter:contract:way-of-a-request"]["layers"].split()
    assert [layer for layer in layers if layer in wanted] == wanted


def test_the_tests_start_cassandra_with_testcontainers(monkeypatch):
    assert issubclass(containers.CassandraContainer, DockerContainer)
    monkeypatch.setattr(containers, "CassandraContainer", container := MagicMock())
    monkeypatch.setattr(containers, "engine_has_image", lambda _: True)
    with containers.start_container():
        container.return_value.__enter__.assert_called_once()


def test_no_source_stands_in_a_new_top_level_folder():
    folders = {path.parent.name for path in ROOT.glob("[!.]*/*.py")}
    assert folders <= {"store_manager", "tests", "docs", "migrations", "compose", "benchmarks"}
