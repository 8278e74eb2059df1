"""The how-to "deploy a schema change", followed to the letter: its edits are made, and its commands run, in order."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import uuid
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

from store_manager.database.connections import Database, open_database
from store_manager.models import Product
from store_manager.settings import Settings, to_environment
from tests.support.database.cassandra_fixtures import sync_new_keyspace
from tests.support.documents import read_blocks
from tests.support.plugins.seeds import unique_suffix

if TYPE_CHECKING:
    from collections.abc import Iterator

    from tests.support.database.cassandra_fixtures import Place

ROOT = Path(__file__).parents[3]
PAGE = ROOT / "docs" / "how-to" / "deploy-a-schema-change.md"
ABOVE = '    created_at = shown(columns.DateTime(), "When it was created, UTC", nullable=False)\n'
MODELS = "MODELS: tuple[type[StoreModel], ...] = (\n"
PRODUCTS = 5


@dataclass
class Reader:
    """Somebody who does what the page says, in a checkout of their own."""

    checkout: Path
    settings: Settings

    @property
    def products(self) -> Path:
        return self.checkout / "store_manager" / "models" / "products.py"

    def run(self, commands: str) -> str:
        """Type a block of commands, with `store-manager` on the path as in an activated environment."""
        path = f"{Path(sys.executable).parent}:{os.environ['PATH']}"
        ran = subprocess.run(
            ["bash", "-euo", "pipefail", "-c", commands],
            cwd=self.checkout,
            env={**os.environ, **to_environment(self.settings), "PATH": path, "PYTHONPATH": str(self.checkout)},
            capture_output=True,
            stdin=subprocess.DEVNULL,
            check=False,
            text=True,
        )
        assert ran.returncode == 0, f"{commands}\n{ran.stdout}\n{ran.stderr}"
        return ran.stdout

    def edit(self, path: Path, before: str, after: str) -> None:
        text = path.read_text(encoding="utf-8")
        assert text.count(before) == 1
        path.write_text(text.replace(before, after), encoding="utf-8")


@pytest.fixture
def reader(settings: Settings, tmp_path: Path) -> Reader:
    for folder in ("store_manager", "migrations"):
        shutil.copytree(ROOT / folder, tmp_path / folder)  # with what is compiled
    models = tmp_path / "store_manager" / "models" / "__init__.py"
    text = models.read_text(encoding="utf-8")
    before, _, rest = text.partition(MODELS)
    # One table: with all of them, the same commands take much longer.
    models.write_text(f"{before}{MODELS}    Product,\n{rest[rest.index(')') :]}", encoding="utf-8")
    return Reader(tmp_path, replace(settings, cassandra_keyspace=f"test_how_to_{unique_suffix()}"))


@pytest.fixture
def cluster(reader: Reader, cassandra: Place) -> Iterator[Database]:
    database = open_database(reader.settings)
    yield database
    if not cassandra.temporary:
        database.raw.execute(f"DROP KEYSPACE IF EXISTS {reader.settings.cassandra_keyspace}")
    database.close()


def test_whoever_follows_the_page_adds_a_column_moves_its_rows_and_drops_it(reader: Reader, cluster: Database) -> None:
    sync_new_keyspace(cluster, reader.settings, (Product,))
    blocks = read_blocks(PAGE)
    line, model, migration = (text for kind, text in blocks if kind == "python")
    told: list[str] = []
    for kind, text in blocks:
        if text == line:
            reader.edit(reader.products, ABOVE, line + ABOVE)
        elif text == model:
            reader.products.write_text(reader.products.read_text(encoding="utf-8") + "\n\n" + model, encoding="utf-8")
            models = reader.checkout / "store_manager" / "models" / "__init__.py"
            reader.edit(models, "    ProductLookup,\n)\n", "    ProductLookup,\n    ProductWeight,\n)\n")
            reader.edit(models, MODELS, f"{MODELS}    ProductWeight,\n")
            weigh(cluster, reader.settings)
        elif text == migration:
            Path(reader.checkout, told[-1].strip()).write_text(migration, encoding="utf-8")
        elif kind == "sh":
            if "--allow" in text:
                reader.edit(reader.products, line, "")
            told.append(reader.run(text))
    assert "ALTER TABLE" in told[0]
    assert find(cluster, reader, "SELECT product_id, net_weight_g FROM product_weights") == {
        (uuid.UUID(int=number), number) for number in range(PRODUCTS)
    }
    cluster.cluster.refresh_table_metadata(reader.settings.cassandra_keyspace, "products")
    assert (
        "net_weight_g"
        not in cluster.cluster.metadata.keyspaces[reader.settings.cassandra_keyspace].tables["products"].columns
    )
    assert "drop column products.net_weight_g" in reader.run("store-manager schema history")


def weigh(cluster: Database, settings: Settings) -> None:
    """Do as the service does meanwhile: it stores products with a weight."""
    for number in range(PRODUCTS):
        cluster.raw.execute(
            f"INSERT INTO {settings.cassandra_keyspace}.products (product_id, net_weight_g) "
            f"VALUES ({uuid.UUID(int=number)}, {number})"
        )


def find(cluster: Database, reader: Reader, query: str) -> set[Any]:
    named = query.replace("FROM ", f"FROM {reader.settings.cassandra_keyspace}.")
    return {tuple(row.values()) for row in cluster.raw.execute(named)}
