"""A pytest plugin that divides the tests into a quick tier, which `make test` runs, and a slow one.

A test without a database is quick, unless it has the mark `slow`. Any other test is slow, unless it has the mark
`quick`. The mark of a test counts before that of its file.
"""

import pytest

from tests.support.plugins.folders import WITHOUT_DATABASE, folder_of


def pytest_addoption(parser):
    parser.addoption("--tier", choices=("quick", "slow"), help="run only the tests of `make test`, or only the others")


def pytest_configure(config):
    config.addinivalue_line("markers", "slow: `make test` leaves it out, because it takes over a second")
    config.addinivalue_line("markers", "quick: `make test` runs it on Cassandra, because it shows the usual case")


def pytest_ignore_collect(collection_path, config):
    """Spare the quick tier the import of files that can't have a test for it."""
    if config.option.tier == "quick" and collection_path.match("test_*.py"):
        folder = collection_path.relative_to(config.rootpath / "tests").parts[0]
        if folder not in WITHOUT_DATABASE and "mark.quick" not in collection_path.read_text(encoding="utf-8"):
            return True
    return None


@pytest.hookimpl(trylast=True)  # after `-k` and `-m`
def pytest_collection_modifyitems(config, items):
    if tier := config.option.tier:
        config.hook.pytest_deselected(items=[item for item in items if tier_of(item) != tier])
        items[:] = [item for item in items if tier_of(item) == tier]


@pytest.hookimpl(wrapper=True, tryfirst=True)  # below the list of failures
def pytest_terminal_summary(terminalreporter, config):
    yield
    if config.option.tier == "quick":
        terminalreporter.write_line("These were the quick tests. `make test-all` runs all of them.")


def tier_of(item):
    marked = next((mark.name for mark in item.iter_markers() if mark.name in ("quick", "slow")), None)
    return marked or ("quick" if folder_of(item) in WITHOUT_DATABASE else "slow")
