"""The page *Where things are* names all that the tree has, and nothing else. Files named `my_…` are a learner's."""

from __future__ import annotations

import ast
import re
from pathlib import Path

import pytest

from store_manager import models

ROOT = Path(__file__).parents[3]
SOURCE = ROOT / "store_manager"
PAGE = (ROOT / "docs" / "where-things-are.md").read_text(encoding="utf-8")
SECTIONS = dict(re.findall(r"^## ([^\n]+)\n(.*?)(?=^## |\Z)", PAGE, re.MULTILINE | re.DOTALL))
FOLDER_OF_SECTION = {
    "The areas of the services": SOURCE / "services",
    "The parts of hosting": SOURCE / "hosting",
    "The parts of maintenance": SOURCE / "maintenance",
}
ROW = re.compile(r"^\| `(\w+/|\w+\.py)` \|(.*)$", re.MULTILINE)
"""A row of a table that describes one folder or module."""
PATH = re.compile(r"`(\w[\w/]*(?:/|\.py|\.cfg))`(?:\s+`([\w.]+)`)?")
"""A file or folder, and the name in it if one follows."""


def list_folders(parent: Path) -> set[str]:
    """Return the folders with code or pages. A folder that a move has left with only its caches does not count."""
    return {
        f"{folder.name}/"
        for folder in parent.iterdir()
        if not folder.name.startswith("my_")
        and any(file.suffix in {".py", ".js"} and not file.name.startswith("my_") for file in folder.rglob("*"))
    }


def list_modules(parent: Path) -> set[str]:
    return {file.name for file in parent.glob("*.py") if not file.name.startswith(("__", "my_"))}


def list_described(section: str) -> set[str]:
    return {name for name, _ in ROW.findall(SECTIONS[section])}


def list_mentions() -> list[tuple[Path, str]]:
    """Return each path that the page names, with the name that follows it, or with an empty one."""
    mentions = []
    prose = PAGE
    for section, parent in FOLDER_OF_SECTION.items():
        for row in ROW.finditer(SECTIONS[section]):
            for path, name in PATH.findall(row[2]):
                mentions.append(((SOURCE if path.startswith("services/") else parent / row[1]) / path, name))
            prose = prose.replace(row[0], "")
    for path, name in PATH.findall(prose):
        is_in_repository = (ROOT / Path(path).parts[0]).exists() and not (SOURCE / path).exists()
        mentions.append(((ROOT if is_in_repository else SOURCE) / path, name))
    return mentions


def list_definitions(body: list[ast.stmt]) -> set[str]:
    """Return the names that a module or a class defines. A method has the form `Class.method`."""
    names = set()
    for statement in body:
        if isinstance(statement, ast.ClassDef):
            names |= {statement.name, *(f"{statement.name}.{name}" for name in list_definitions(statement.body))}
        elif isinstance(statement, ast.FunctionDef):
            names.add(statement.name)
        elif isinstance(statement, ast.Assign | ast.AnnAssign):
            names |= {one.id for one in ast.walk(statement) if isinstance(one, ast.Name) and type(one.ctx) is ast.Store}
    return names


def test_the_page_describes_every_package_and_no_other() -> None:
    assert list_described("The packages") == list_folders(SOURCE)


def test_the_page_describes_every_loose_module_and_no_other() -> None:
    assert list_described("The loose modules") == list_modules(SOURCE)


@pytest.mark.parametrize("section", FOLDER_OF_SECTION)
def test_the_page_describes_every_area_and_part_and_no_other(section: str) -> None:
    parent = FOLDER_OF_SECTION[section]
    assert list_described(section) == list_folders(parent) | list_modules(parent)


def test_the_three_models_have_the_file_and_the_table_that_the_page_says() -> None:
    rows = re.findall(r"^\| `(\w+)` \| \[`(\S+)`\]\S+ \| `(\w+)` \|", SECTIONS["The three Models"], re.MULTILINE)
    three = {"Product": models.Product, "Stock": models.Stock, "Order": models.Order}
    assert rows == [
        (name, f"models/{model.__module__.rpartition('.')[2]}.py", model.__table_name__)
        for name, model in three.items()
    ]


def test_every_path_on_the_page_exists() -> None:
    assert {str(path.relative_to(ROOT)) for path, _ in list_mentions() if not path.exists()} == set()


def test_every_name_after_a_file_is_defined_in_that_file() -> None:
    named = [(path, name) for path, name in list_mentions() if name and path.is_file()]
    assert (SOURCE / "controllers/catalogue/products.py", "Products.post") in named
    assert [
        f"{path.relative_to(ROOT)} {name}"
        for path, name in named
        if name not in list_definitions(ast.parse(path.read_text(encoding="utf-8")).body)
    ] == []


def test_every_area_of_the_controllers_is_an_area_of_the_services() -> None:
    assert list_folders(SOURCE / "controllers") - list_folders(SOURCE / "services") == set()


@pytest.mark.parametrize("tier", ["unit", "integration"])
def test_every_folder_of_tests_is_an_area_or_a_package_or_is_on_the_page(tier: str) -> None:
    others = list_folders(ROOT / "tests" / tier) - list_folders(SOURCE / "services") - list_folders(SOURCE)
    assert {folder for folder in others if f"`tests/{tier}/{folder}`" not in PAGE} == set()
