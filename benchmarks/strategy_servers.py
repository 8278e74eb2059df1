"""A server like that of `store-manager serve`, but with one of the strategies, and with counts of conditional writes.

python -c "from benchmarks.strategy_servers import main; main()" lock
"""

from __future__ import annotations

import sys
from functools import partial
from typing import TYPE_CHECKING

from benchmarks.strategies import STRATEGIES
from benchmarks.write_counters import WriteCounter
from store_manager import app as composition
from store_manager import settings
from store_manager.database import connections
from store_manager.hosting.server import main as server
from store_manager.services.stock import balances, reservations

if TYPE_CHECKING:
    from flask import Flask

    from store_manager.database.connections import Database
    from store_manager.settings import Settings

PROGRAM = "from benchmarks.strategy_servers import main; main()"
COUNTS_PATH = "/benchmark/counts"

_load_store = server._load_app  # noqa: SLF001 - creates the application in each worker


def load(strategy: str, settings: Settings) -> Flask:
    """Create the application of one worker with a strategy, and count what it sends."""
    counter = WriteCounter()

    def connect_and_count(settings: Settings) -> Database:
        database = connections.connect(settings)
        counter.install(database)
        return database

    setattr(composition, "connect", connect_and_count)  # noqa: B010 - mypy knows the real one
    writers = STRATEGIES[strategy]()
    for service in (balances, reservations):
        setattr(service, "GROUP_COMMITS", writers)  # noqa: B010
    app = _load_store(settings)
    app.add_url_rule(COUNTS_PATH, view_func=counter.reset)
    return app


def main() -> None:
    """Serve until a signal, with the settings of the environment; the first argument is the strategy."""
    server._load_app = partial(load, sys.argv[1])  # noqa: SLF001
    server.serve(settings.load())
