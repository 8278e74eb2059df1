"""A pytest plugin that orders the tests: unit tests at random, the others in the order that costs least."""

import random

from tests.support.folders import SHARE_NODES, WITHOUT_DATABASE, folder_of


def pytest_addoption(parser):
    parser.addoption("--order-seed", type=int, help="repeat the order of unit tests that an earlier run printed")


def pytest_configure(config):
    if hasattr(config, "workerinput"):
        config.option.order_seed = config.workerinput["order_seed"]
    elif config.option.order_seed is None:
        config.option.order_seed = random.randrange(1_000_000)


def pytest_configure_node(node):
    """All workers must collect the same order."""
    node.workerinput["order_seed"] = node.config.option.order_seed


def pytest_report_header(config):
    return f"Order of the unit tests: --order-seed={config.option.order_seed}"


def pytest_terminal_summary(terminalreporter, config):
    terminalreporter.write_line(pytest_report_header(config))


def pytest_collection_modifyitems(config, items):
    folders = list(dict.fromkeys(map(folder_of, items)))
    items.sort(
        key=lambda item: (
            # Folders whose files stay together come first: they take longest, and all workers shall end together.
            folder_of(item) not in SHARE_NODES,
            folders.index(folder_of(item)),
            random_rank(item, config.option.order_seed) if folder_of(item) in WITHOUT_DATABASE else (),
            # This one looks at nodes that have just come up.
            item.path.name != "test_cluster_up.py",
            # A node reads all its table definitions for each schema change, so these come before there are many.
            "schema" not in (item.path.parent.name, *item.path.stem.split("_")),
            # A restarted node has to compile its code again.
            item.get_closest_marker("restarts_nodes") is not None,
        )
    )


def random_rank(item, seed):
    """Keep a file's tests together for their fixtures. A selection of tests keeps the order that it has among all."""
    return tuple(random.Random(f"{seed} {name}").random() for name in (item.nodeid.partition("::")[0], item.name))
