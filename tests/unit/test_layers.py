"""What the source promises: only DAOs have statements, each says how it is sent, each table what it serves."""

from __future__ import annotations

import ast
import inspect
import re
from pathlib import Path
from typing import TYPE_CHECKING

import pytest

import store_manager
from store_manager.models import MODELS

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.models import StoreModel

PACKAGE = Path(store_manager.__file__).parent
DAOS = [*sorted((PACKAGE / "dao").glob("*.py")), PACKAGE / "schema" / "own_tables.py"]
STATEMENTS = "store_manager.database.statements"
"""Whoever sends a statement of the store needs something of this module."""
SENDERS = {"dao", "database", "schema/own_tables.py", "schema/backfills.py"}
"""Where it may be: the DAOs have the store's statements, the others those on system tables, on the tables of the schema
tools, and on any table that a migration names."""
QUERYSETS = {"objects", "if_not_exists", "if_exists", "iff", "save", "batch", "ttl", "allow_filtering"}
"""By these names cqlengine's Models would write statements that nobody has declared."""
SENDING = {"one", "all", "rows", "run", "execute", "run_batch", "apply"}
"""What sends a statement or is given one to send."""
SHARED = {"conditional.py"}
"""What the DAOs share: it is given the statement by those who say how it is sent."""
FACTS = (("Consistency: ",), ("Idempotent", "idempotent", "Safe to send again"), ("Partition",))


def parse(path: Path) -> ast.Module:
    return ast.parse(path.read_text(encoding="utf-8"))


def files_with(*names: str) -> Iterator[Path]:
    """Give the files of the package whose text has one of these names: parsing all of them takes long."""
    pattern = re.compile(rf"\b(?:{'|'.join(names)})\b")
    for path in PACKAGE.rglob("*.py"):
        if pattern.search(path.read_text(encoding="utf-8")):
            yield path


def attributes_in(node: ast.AST) -> set[str]:
    return {inner.attr for inner in ast.walk(node) if isinstance(inner, ast.Attribute)}


def names_in(node: ast.AST) -> set[str]:
    return {inner.id for inner in ast.walk(node) if isinstance(inner, ast.Name)}


def imports_of(path: Path) -> Iterator[str]:
    for node in ast.walk(parse(path)):
        if isinstance(node, ast.ImportFrom):
            yield from (f"{node.module}.{name.name}" for name in node.names)


def senders_in(path: Path) -> dict[str, ast.FunctionDef]:
    """Return the functions of a DAO that send a statement, themselves or by another function of the module."""
    functions = {node.name: node for node in parse(path).body if isinstance(node, ast.FunctionDef)}
    sending = {name for name, node in functions.items() if (attributes_in(node) | names_in(node)) & SENDING}
    while more := {name for name, node in functions.items() if names_in(node) & sending} - sending:
        sending |= more
    return {name: functions[name] for name in sending}


def test_only_daos_have_the_store_s_statements() -> None:
    offenders = {
        f"{path.relative_to(PACKAGE)}: {name}"
        for path in files_with(STATEMENTS.rpartition(".")[2])
        if not {path.relative_to(PACKAGE).parts[0], str(path.relative_to(PACKAGE))} & SENDERS
        for name in imports_of(path)
        if name.startswith(STATEMENTS) and name != f"{STATEMENTS}.Kind"
    }
    assert not offenders


def test_no_statement_filters_or_counts_what_all_nodes_have() -> None:
    for path in DAOS:
        texts = [node.value for node in ast.walk(parse(path)) if isinstance(node, ast.Constant)]
        for text in (text.upper() for text in texts if isinstance(text, str)):
            assert "ALLOW FILTERING" not in text, path.name
            assert "SELECT COUNT" not in text, path.name


@pytest.mark.parametrize("path", [path for path in DAOS if path.name not in SHARED], ids=lambda path: path.stem)
def test_who_sends_a_statement_says_its_consistency_its_idempotence_and_its_partition(path: Path) -> None:
    for name, function in senders_in(path).items():
        said = " ".join((ast.get_docstring(function) or "").split())
        assert name.startswith("_") or all(any(one in said for one in fact) for fact in FACTS), name


def test_whoever_sends_a_statement_is_known() -> None:
    found = {path.stem: senders_in(path) for path in DAOS}
    assert {"find_at", "touch"} <= found["products"].keys()
    assert {"add", "add_to_all", "walk"} <= found["listings"].keys()
    assert {"scan_products", "scan_recent_movements", "find_orders"} <= found["scans"].keys()
    assert "position_of" not in found["listings"]
    assert not found["chunks"]


@pytest.mark.parametrize("model", MODELS)
def test_every_model_says_which_query_it_serves(model: type[StoreModel]) -> None:
    assert "Serves: " in (inspect.getdoc(model) or "")


@pytest.mark.parametrize("table", sorted({model.__table_name__ for model in MODELS}))
def test_every_table_says_how_large_a_partition_grows(table: str) -> None:
    said = [inspect.getdoc(model) or "" for model in MODELS if model.__table_name__ == table]
    assert any(size in text for text in said for size in ("partition", "a day"))
