"""A pytest plugin that chooses tests: the quick tier of `make test`, the slow tier, or those of `make check`.

A test without a database is quick, unless it has the mark `slow`. Any other test is slow, unless it has the mark
`quick`. The mark of a test counts before that of its file.

A slow test that only varies another one has the mark `repeats`. `.ci/run` and `make check` run a quarter of those,
which the seed chooses.
"""

import random

import pytest

from tests.support import areas
from tests.support.plugins.folders import WITHOUT_DATABASE, folder_of

SAMPLED_SHARE = 0.25
"""The part of the tests with the mark `repeats` that `--sample` keeps."""

CHANGE = pytest.StashKey[areas.Change]()


def pytest_addoption(parser):
    parser.addoption("--tier", choices=("quick", "slow"), help="run only the tests of `make test`, or only the others")
    parser.addoption("--since", metavar="COMMIT", help="run the quick tests, and those of the areas that have changed")
    parser.addoption("--sample", action="store_true", help="run only a quarter of the tests with the mark `repeats`")


def pytest_configure(config):
    config.addinivalue_line("markers", "slow: `make test` leaves it out, because it takes over a second")
    config.addinivalue_line("markers", "quick: `make test` runs it on Cassandra, because it shows the usual case")
    config.addinivalue_line("markers", "repeats: it varies another test, so `--sample` may leave it out")
    config.addinivalue_line("markers", "area(name): it tests this area, in a file that tests all areas")
    if config.option.since:
        config.stash[CHANGE] = areas.find_change(config.rootpath, config.option.since)


def pytest_ignore_collect(collection_path, config):
    """Spare the quick tier the import of files that can't have a test for it."""
    if config.option.tier == "quick" and collection_path.match("test_*.py"):
        folder = collection_path.relative_to(config.rootpath / "tests").parts[0]
        if folder not in WITHOUT_DATABASE and "mark.quick" not in collection_path.read_text(encoding="utf-8"):
            return True
    return None


@pytest.hookimpl(trylast=True)  # after `-k` and `-m`
def pytest_collection_modifyitems(config, items):
    left_out = {item for item in items if not is_chosen(item, config)}
    config.hook.pytest_deselected(items=list(left_out))
    items[:] = [item for item in items if item not in left_out]


def is_chosen(item, config):
    tier = tier_of(item)
    if config.option.tier not in (None, tier):
        return False
    if tier == "quick":
        return True
    if change := config.stash.get(CHANGE, None):
        # A test that is marked with a changed area is not left to the sample.
        marked_areas = {mark.args[0] for mark in item.iter_markers("area")}
        if marked_areas & change.areas:
            return True
        if not change.needs(item.nodeid.partition("::")[0]):
            return False
    return not config.option.sample or is_in_sample(item, config)


def is_in_sample(item, config):
    """A file with the mark `repeats` runs whole or not at all, and always if `--since` finds its area changed."""
    for marked, _ in item.iter_markers_with_node("repeats"):
        if isinstance(marked, pytest.Module) and CHANGE in config.stash:
            continue
        return random.Random(f"{config.option.seed} {marked.nodeid}").random() < SAMPLED_SHARE
    return True


@pytest.hookimpl(wrapper=True, tryfirst=True)  # below the list of failures
def pytest_terminal_summary(terminalreporter, config):
    yield
    if config.option.tier == "quick":
        terminalreporter.write_line("These were the quick tests. `make test-all` runs all of them.")


def tier_of(item):
    marked = next((mark.name for mark in item.iter_markers() if mark.name in ("quick", "slow")), None)
    return marked or ("quick" if folder_of(item) in WITHOUT_DATABASE else "slow")
