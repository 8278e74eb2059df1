"""A pytest plugin that chooses tests: the quick tier of `make test`, the slow tier, or those of `make check`.

A test without a database is quick, unless it has the mark `slow`. Any other test is slow, unless it has the mark
`quick`. The mark of a test counts before that of its file.

All tests don't fit the budget of `.ci/run`. So the name of a slow test's file puts it into one of four quarters.
A run with `--quarter` leaves out the other three, except for tests that have changed or have the mark `every_quarter`.
"""

import random
from functools import cache

import pytest

from tests.support import areas
from tests.support.plugins.folders import WITHOUT_DATABASE, folder_of

QUARTERS = (1, 2, 3, 4)

IN_EVERY_QUARTER = (
    *("tests/cluster/", "tests/machines/"),  # nodes fail, replicas heal, and a shop grows
    *("tests/integration/orders/", "tests/integration/money/"),  # no sale is lost, and nothing is sold twice
    *("tests/container/test_images", "tests/integration/http/test_store.py"),  # the job testcontainers
    *("tests/unit/", "tests/tools/"),  # they are cheap
)
"""The beginnings of the paths of the slow tests that always run."""

CHANGE = pytest.StashKey[areas.Change]()
CHANGE_OF_TESTS = pytest.StashKey[areas.Change]()


def pytest_addoption(parser):
    parser.addoption("--tier", choices=("quick", "slow"), help="run only the tests of `make test`, or only the others")
    parser.addoption("--since", metavar="COMMIT", help="run the quick tests, and those of the areas that have changed")
    parser.addoption("--quarter", type=int, choices=QUARTERS, help="run only this quarter of the slow tests")
    parser.addoption("--changed-since", metavar="COMMIT", help="beside the quarter, run the tests that have changed")


def pytest_configure(config):
    config.addinivalue_line("markers", "slow: `make test` leaves it out, because it takes over a second")
    config.addinivalue_line("markers", "quick: `make test` runs it on Cassandra, because it shows the usual case")
    config.addinivalue_line("markers", "every_quarter: CI always runs it, although its file is in one quarter")
    config.addinivalue_line("markers", "area(name): it tests this area, in a file that tests all areas")
    if config.option.since:
        config.stash[CHANGE] = areas.find_change(config.rootpath, config.option.since)
    if config.option.changed_since:
        config.stash[CHANGE_OF_TESTS] = areas.find_change(config.rootpath, config.option.changed_since, "tests")


def pytest_ignore_collect(collection_path, config):
    """Spare the quick tier the import of files that can't have a test for it."""
    if config.option.tier == "quick" and collection_path.match("test_*.py"):
        folder = collection_path.relative_to(config.rootpath / "tests").parts[0]
        if not can_have_quick_tests(collection_path, folder):
            return True
    return None


@cache
def can_have_quick_tests(file, folder):
    return folder in WITHOUT_DATABASE or "mark.quick" in file.read_text(encoding="utf-8")


@pytest.hookimpl(trylast=True)  # after `-k` and `-m`
def pytest_collection_modifyitems(config, items):
    left_out = {item for item in items if not is_chosen(item, config)}
    config.hook.pytest_deselected(items=list(left_out))
    items[:] = [item for item in items if item not in left_out]


def is_chosen(item, config):
    tier = tier_of(item)
    if config.option.tier not in (None, tier):
        return False
    return tier == "quick" or (is_concerned(item, config) and has_its_turn(item, config))


def is_concerned(item, config):
    """Tell whether a test belongs to what has changed since `--since`, by its file or by its mark `area`."""
    change = config.stash.get(CHANGE, None)
    return change is None or has_changed_area(item, change) or change.needs(file_of(item))


def has_its_turn(item, config):
    """A test has changed if its file has, or the helpers of its mark `area`, among which are its cases."""
    if config.option.quarter in (None, quarter_of(item)) or is_in_every_quarter(item):
        return True
    change = config.stash.get(CHANGE_OF_TESTS, None)
    return change is not None and (file_of(item) in change.paths or has_changed_area(item, change))


def is_in_every_quarter(item):
    return item.nodeid.startswith(IN_EVERY_QUARTER) or item.get_closest_marker("every_quarter") is not None


def has_changed_area(item, change):
    return any(mark.args[0] in change.areas for mark in item.iter_markers("area"))


def quarter_of(item):
    """A file's tests share a quarter, as they share fixtures. A file that tests all areas is too long for one."""
    name = item.nodeid if item.get_closest_marker("area") else file_of(item)
    return random.Random(name).choice(QUARTERS)


def file_of(item):
    return item.nodeid.partition("::")[0]


@pytest.hookimpl(wrapper=True, tryfirst=True)  # below the list of failures
def pytest_terminal_summary(terminalreporter, config):
    yield
    if config.option.tier == "quick":
        terminalreporter.write_line("These were the quick tests. `make test-all` runs all of them.")


def tier_of(item):
    if not can_have_quick_tests(item.path, folder_of(item)):  # else a mark from a helper would leave it in no tier
        return "slow"
    marked = next((mark.name for mark in item.iter_markers() if mark.name in ("quick", "slow")), None)
    return marked or ("quick" if folder_of(item) in WITHOUT_DATABASE else "slow")
