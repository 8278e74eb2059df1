"""A pytest plugin that divides the tests into a quick tier, which `make test` runs, and a slow one.

A test gets the mark `slow` from its folder, or because it or one of its fixtures uses a costly helper. A test that
takes seconds for another reason carries that mark itself. The mark `smoke` keeps a slow test in the quick tier.
"""

import inspect
from collections import Counter
from functools import cache

import pytest

from tests.support.plugins.folders import SHARE_NODES, WITHOUT_DATABASE, folder_of

SLOW_FOLDERS = SHARE_NODES | {"browser"}

COSTLY_HELPERS = frozenset(
    {
        "start_chrome",  # a browser
        *("lab_cluster", "start_container"),  # nodes
        *("store_keyspace", "own_keyspace", "new_keyspace"),  # a keyspace
        *("subprocess", "Process"),  # a process
        "crash_at_each_write",  # a run for each statement
    }
)

SHARED_FIXTURES = "tests.conftest"
"""The node and the keyspace of this module serve all tests of a worker."""

LEFT_OUT = pytest.StashKey[dict[str, int]]()
"""The number of slow tests in each folder, if the run leaves them out."""


def pytest_addoption(parser):
    parser.addoption("--tier", choices=("quick", "slow"), help="run only the tests of `make test`, or only the others")


def pytest_configure(config):
    config.addinivalue_line("markers", "slow: `make test` leaves it out; most tests get this mark from what they need")
    config.addinivalue_line("markers", "smoke: `make test` runs it although it is slow")
    config.addinivalue_line("markers", "cassandra: it uses the shared node; tests get this mark from their fixtures")


def pytest_itemcollected(item):
    if "cassandra" in item.fixturenames:
        item.add_marker("cassandra")
    if has_costly_needs(item):
        item.add_marker("slow")


@pytest.hookimpl(trylast=True)  # after `-k` and `-m`
def pytest_collection_modifyitems(config, items):
    if not (tier := config.option.tier):
        return
    others = [item for item in items if tier_of(item) != tier]
    items[:] = [item for item in items if tier_of(item) == tier]
    config.hook.pytest_deselected(items=others)
    if tier == "quick":
        config.stash[LEFT_OUT] = dict(Counter(map(folder_of, others)))
        if hasattr(config, "workeroutput"):
            config.workeroutput["left_out"] = config.stash[LEFT_OUT]


def pytest_testnodedown(node):
    """Only the workers collect tests, and each collects all of them."""
    if left_out := getattr(node, "workeroutput", {}).get("left_out"):
        node.config.stash[LEFT_OUT] = left_out


@pytest.hookimpl(wrapper=True, tryfirst=True)  # below the list of failures
def pytest_terminal_summary(terminalreporter, config):
    yield
    if left_out := config.stash.get(LEFT_OUT, None):
        folders = ", ".join(f"{count} in {folder}" for folder, count in sorted(left_out.items()))
        terminalreporter.write_line(f"Slow tests that were left out: {folders}.")
        terminalreporter.write_line("`make test-all` runs all tests, and `make test TESTS=tests/browser` one folder.")


def tier_of(item):
    return "slow" if item.get_closest_marker("slow") and not item.get_closest_marker("smoke") else "quick"


def has_costly_needs(item):
    if folder_of(item) in WITHOUT_DATABASE:
        return False
    if folder_of(item) in SLOW_FOLDERS:
        return True
    fixtures = [definitions[-1].func for definitions in item._fixtureinfo.name2fixturedefs.values()]
    own_fixtures = [fixture for fixture in fixtures if fixture.__module__ != SHARED_FIXTURES]
    return any(find_names(function) & COSTLY_HELPERS for function in (item.function, *own_fixtures))


@cache
def find_names(function):
    """Return the names that a function uses, also through the functions of `tests` that it calls."""
    names, seen, waiting = set(), set(), [function]
    while waiting:
        current = inspect.unwrap(waiting.pop())
        if current in seen or not current.__module__.startswith("tests."):
            continue
        seen.add(current)
        used = list_names(current.__code__)
        names |= used
        values = [current.__globals__.get(name) for name in used]
        values += [vars(module).get(name) for module in values if inspect.ismodule(module) for name in used]
        waiting += filter(inspect.isfunction, values)
    return names


def list_names(code):
    """Return the global names and attributes in a function's code and in its inner functions."""
    return set(code.co_names).union(*(list_names(inner) for inner in code.co_consts if inspect.iscode(inner)))
