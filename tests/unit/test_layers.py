"""What the source promises: only DAOs have statements, each says how it is sent, each table what it serves."""

from __future__ import annotations

import ast
import inspect
import re
import tomllib
from importlib.util import find_spec
from pathlib import Path
from typing import TYPE_CHECKING

import pytest

import store_manager
from store_manager.database.statements import STATEMENTS, Kind
from store_manager.models import MODELS

if TYPE_CHECKING:
    from collections.abc import Iterator


PACKAGE = Path(store_manager.__file__).parent
DAOS = [
    *sorted((PACKAGE / "dao").glob("*.py")),
    *(PACKAGE / "schema" / name for name in ("own_tables.py", "former_products.py")),
]
SENDING_MODULES = tuple(f"store_manager.database.{name}" for name in ("statements", "queries"))
"""Code that sends a statement imports from one of these modules."""
SENDERS = {"dao", "database", "schema/own_tables.py", "schema/backfills.py", "schema/former_products.py"}
"""Where it may be: the DAOs have the store's statements, the others those on system tables, on the tables of the schema
tools, on any table that a migration names, and on the old form of a product, which no service may touch."""
QUERYSETS = {"objects", "if_not_exists", "if_exists", "iff", "allow_filtering"}
SHORTCUTS = {"create", "get", "filter", "all", "ttl", "batch"}
"""Methods of a Model's class that start a queryset."""
SENDING = {"one", "all", "rows", "run", "execute", "run_batch", "apply"}
"""What sends a statement or is given one to send."""
SHARED = {"conditional.py"}
"""What the DAOs share: it is given the statement by those who say how it is sent."""
WITHOUT_TABLE = {"caches", "chunks", "commits", "conditional", "shared_writes", "versioned"}
"""The helpers in `dao`, which are imported under their own names."""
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
        for path in files_with("statements", "queries")
        if not {path.relative_to(PACKAGE).parts[0], str(path.relative_to(PACKAGE))} & SENDERS
        for name in imports_of(path)
        if name.startswith(SENDING_MODULES) and not name.endswith((".Kind", ".BatchPart"))
    }
    assert not offenders


def test_each_dao_has_an_alias_of_its_own_that_shows_its_layer() -> None:
    project = tomllib.loads((PACKAGE.parent / "pyproject.toml").read_text(encoding="utf-8"))
    aliases = project["tool"]["ruff"]["lint"]["flake8-import-conventions"]["extend-aliases"]
    modules = {path.stem for path in (PACKAGE / "dao").glob("*.py") if not path.name.startswith(("__", "my_"))}
    assert set(aliases) == {f"store_manager.dao.{name}" for name in modules - WITHOUT_TABLE}, "see pyproject.toml"
    assert len({alias for alias in aliases.values() if alias.endswith("_rows")}) == len(aliases)


def test_only_daos_have_querysets() -> None:
    models = {model.__name__ for model in MODELS}
    offenders = {
        f"{path.relative_to(PACKAGE)}:{node.lineno}"
        for path in files_with(*QUERYSETS, *models)
        if path not in DAOS and path.parent.name != "database"
        for node in ast.walk(parse(path))
        if isinstance(node, ast.Attribute)
        and (node.attr in QUERYSETS or (node.attr in SHORTCUTS and getattr(node.value, "id", "") in models))
    }
    assert not offenders


@pytest.mark.usefixtures("store_app")
def test_a_model_with_conditional_writes_names_its_service() -> None:
    conditional = [one.cql for one in STATEMENTS if one.kind is Kind.CONDITIONAL]
    # The key of the tills' records, in `store_facts`, is a partition without plain writes.
    for model in (one for one in MODELS if one.__table_name__ != "store_facts"):
        if any(f" {model.table_name()} " in cql for cql in conditional):
            assert model.__written_by__, f"set __written_by__ of {model.__name__} to the module of the service"
        assert not model.__written_by__ or find_spec(model.__written_by__), model.__name__


def test_no_statement_filters_or_counts_what_all_nodes_have() -> None:
    for path in DAOS:
        assert "allow_filtering" not in attributes_in(parse(path)), path.name
        texts = [node.value for node in ast.walk(parse(path)) if isinstance(node, ast.Constant)]
        for text in (text.upper() for text in texts if isinstance(text, str)):
            assert "ALLOW FILTERING" not in text, path.name
            assert "SELECT COUNT" not in text, path.name


def test_who_sends_a_statement_says_its_consistency_its_idempotence_and_its_partition() -> None:
    for path in (one for one in DAOS if one.name not in SHARED):
        for name, function in senders_in(path).items():
            said = " ".join((ast.get_docstring(function) or "").split())
            assert name.startswith("_") or all(any(one in said for one in fact) for fact in FACTS), (path.name, name)


def test_whoever_sends_a_statement_is_known() -> None:
    found = {path.stem: senders_in(path) for path in DAOS}
    assert {"find_at", "touch"} <= found["products"].keys()
    assert "walk" in found["listings"]
    assert "forget_intent" in found["intents"]
    assert {"scan_products", "scan_recent_movements", "find_orders"} <= found["scans"].keys()
    assert "position_of" not in found["listings"]
    assert not found["chunks"]


def test_every_model_says_which_query_it_serves() -> None:
    assert [model.__name__ for model in MODELS if "Serves: " not in (inspect.getdoc(model) or "")] == []


def test_every_table_says_how_large_a_partition_grows() -> None:
    stated = {one.__table_name__ for one in MODELS if states_size(one.__doc__ or "", vars(inspect.getmodule(one)))}
    assert {model.__table_name__ for model in MODELS} - stated == set(), (
        'the docstring needs a sentence like "Partition size: at most 300 rows."'
    )


def states_size(docstring: str, constants: dict[str, object]) -> bool:
    """Return whether the sentence on the size has a unit, and a number or a numeric constant of the module."""
    sentence = " ".join(docstring.split()).partition("Partition size: ")[2].partition(". ")[0]
    has_constant = any(isinstance(constants.get(name), int) for name in re.findall(r"`(\w+)`", sentence))
    has_number = has_constant or re.search(r"\b(\d+|one)\b", sentence)
    return bool(has_number and re.search(r"\b(rows?|[KM]B)\b", sentence))


@pytest.mark.parametrize(
    "vague",
    ["A partition a day.", "Partition size: few rows. See 3.", "Partition size: `GONE` rows.", "Partition size: 5."],
)
def test_a_size_without_a_number_or_a_unit_does_not_count(vague: str) -> None:
    assert not states_size(vague, {})
