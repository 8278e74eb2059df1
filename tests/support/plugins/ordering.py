"""A pytest plugin that shuffles the test files by a seed, as far as that costs no time."""

import random

from tests.support.plugins.folders import SHARE_NODES, WITHOUT_DATABASE, folder_of

LONGEST_FILES = frozenset({"test_audit.py", "test_field_effects.py"})
"""Each takes longer than all tests without a database, so it must not be among the last files."""


def pytest_addoption(parser):
    parser.addoption("--order-seed", type=int, help="repeat the order of the tests that an earlier run printed")


def pytest_configure(config):
    if hasattr(config, "workerinput"):
        config.option.order_seed = config.workerinput["order_seed"]
    elif config.option.order_seed is None:
        config.option.order_seed = random.randrange(1_000_000)


def pytest_configure_node(node):
    """All workers must collect the same order."""
    node.workerinput["order_seed"] = node.config.option.order_seed


def pytest_report_header(config):
    return f"Order of the tests: --order-seed={config.option.order_seed}"


def pytest_terminal_summary(terminalreporter, config):
    terminalreporter.write_line(pytest_report_header(config))


def pytest_collection_modifyitems(config, items):
    folders = list(dict.fromkeys(map(folder_of, items)))
    items.sort(key=lambda item: rank(item, folders, config.option.order_seed))


def rank(item, folders, seed):
    """Keep a file's tests together for their fixtures. A selection of tests keeps the order that it has among all."""
    folder, file = folder_of(item), item.nodeid.partition("::")[0]
    # A node reads all its table definitions for each schema change, so such files come before there are many.
    keeps_schema = "schema" not in (item.path.parent.name, *item.path.stem.split("_"))
    if folder in SHARE_NODES:  # they take longest
        # One file looks at nodes that have just come up, and a restarted node has to compile its code again.
        restarts = item.get_closest_marker("restarts_nodes") is not None
        return 0, folders.index(folder), item.path.name != "test_cluster_up.py", keeps_schema, restarts
    if folder in WITHOUT_DATABASE:  # these short files come last, so that all workers end together
        return 2, draw(seed, file), draw(seed, item.name)
    return 1, keeps_schema, draw(seed, file) * (0.5 if item.path.name in LONGEST_FILES else 1)


def draw(seed, name):
    return random.Random(f"{seed} {name}").random()
