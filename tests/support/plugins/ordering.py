"""A pytest plugin that shuffles the test files by the run's seed, as far as that costs no time."""

import random

from tests.support.plugins.folders import SHARE_NODES, WITHOUT_DATABASE, folder_of

LONGEST_FILES = frozenset({"test_audit.py", "test_field_effects.py"})
"""Each takes longer than all tests without a database, so it must not be among the last files."""


def pytest_collection_modifyitems(config, items):
    folders = list(dict.fromkeys(map(folder_of, items)))
    items.sort(key=lambda item: rank(item, folders, config.option.seed))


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
