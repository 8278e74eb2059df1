"""The schema's commands warn of a Model that `MODELS` lacks."""

import sys

import pytest

from store_manager import models
from store_manager.schema.unlisted_models import list_warnings

HEAD = """
from cassandra.cqlengine import columns
from store_manager.models import Product, StoreModel
"""


@pytest.fixture
def write_file(tmp_path, monkeypatch):
    """Put a file that nobody imports into the package of the Models."""
    monkeypatch.setattr(models, "__path__", [*models.__path__, str(tmp_path)])
    yield lambda text: (tmp_path / "forgotten.py").write_text(HEAD + text)
    sys.modules.pop("store_manager.models.forgotten", None)
    vars(models).pop("forgotten", None)


def test_the_stores_own_models_are_all_listed():
    assert list(list_warnings()) == []


def test_a_model_is_named_if_its_table_or_one_of_its_columns_would_be_missing(write_file):
    write_file("""
class Base(StoreModel):
    __abstract__ = True
    product_id = columns.UUID(partition_key=True)
class Rating(Base):
    stars = columns.Integer()
class Name(Base):
    __table_name__ = "products"
    name = columns.Text()
class Nickname(Base):
    __table_name__ = "products"
    nickname = columns.Text()
Alias = Rating
""")
    assert list(list_warnings()) == [
        f"A sync ignores the Model {name} of store_manager.models.forgotten. "
        "List it in MODELS, in store_manager/models/__init__.py"
        for name in ("Rating", "Nickname")
    ]


def test_a_file_that_cannot_be_imported_is_named_and_stops_nothing(write_file):
    write_file("class Rating(")
    [warning] = list_warnings()
    assert warning.startswith("store_manager.models.forgotten can't be imported, so a sync ignores its Models: Syntax")
