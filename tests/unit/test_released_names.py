"""What the manual shows, and what compose files, units and `make upgrade` of a release run, keeps working."""

import runpy
import sys
from importlib import import_module
from importlib.util import find_spec
from pathlib import Path
from unittest.mock import Mock

import pytest

import store_manager
from store_manager.hosting.node import parent_watch
from store_manager.hosting.upgrade import trial_run

ROOT = Path(store_manager.__file__).parents[1]

IMPORTS = {
    "app": "NAMESPACES create_app",
    "cli": "main",
    "clocks": "now",
    "dao.versioned": "VersionedRows",
    "database.queries": "param prepare",
    "http.operations": "READS_OTHER Answer Contract StoreResource answer endpoint operation path_id",
    "http.pagination": "page_of page_query search_field",
    "http.representations": "Input Representation fields_on_create shown_fields",
    "models": "MODELS OrderRow Product Stock",
    "models.base": "StoreModel VersionedModel",
    "models.exposure": "hidden on_create shown writable",
    "models.orders": "Order OrderRow number_of",
    "schema.moves": (
        "Change Create Migrating Put change copy_product_details create identity_of identity_of_category "
        "identity_of_email put put_words"
    ),
    "services.indexes.indexed_resources": "IndexedResource",
    "services.indexes.search": "Search",
    "services.requests.paging": "Page",
    "services.upkeep.indexed": "INDEXED_RESOURCES",
    "services.upkeep.jobs": "Job list_jobs",
}

PROGRAMS = ("cli.upgrade_checks", "readiness", "vendor")
"""Run by `python -m`."""

EDITED_FILES = (
    *("app.py", "errors.py", "http/problems.py", "schema/packaged.py", "settings/declarations.py"),
    *("models/__init__.py", "models/products.py", "services/upkeep/indexed.py", "services/upkeep/jobs.py"),
)
"""The manual has its readers add lines to these."""


@pytest.mark.parametrize("module", IMPORTS)
def test_a_released_import_works(module):
    assert set(IMPORTS[module].split()) <= set(vars(import_module(f"store_manager.{module}")))


@pytest.mark.parametrize("module", PROGRAMS)
def test_a_released_program_can_be_run(module):
    assert 'if __name__ == "__main__":' in Path(find_spec(f"store_manager.{module}").origin).read_text(encoding="utf-8")


@pytest.mark.parametrize("step", ["download", "check"])
def test_the_upgrade_of_an_older_version_reaches_the_steps_of_this_one(monkeypatch, step):
    monkeypatch.setattr(parent_watch, "die_with_parent", Mock())
    monkeypatch.setattr(trial_run, step, done := Mock())
    monkeypatch.setattr(sys, "argv", ["upgrade_checks", step])
    runpy.run_module("store_manager.cli.upgrade_checks", run_name="__main__")
    done.assert_called_once_with()


def test_the_files_that_readers_edit_and_that_an_upgrade_moves_are_in_place():
    missing = [one for one in (*EDITED_FILES, "web/static/vendor") if not (ROOT / "store_manager" / one).exists()]
    assert missing == []
