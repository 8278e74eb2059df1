"""`store-manager serve`: the HTTP service, on a Cassandra cluster that runs elsewhere."""

from __future__ import annotations

import click

from store_manager.hosting.server import main as server
from store_manager.settings import load
from store_manager.utils import signals


@click.command()
@signals.exiting()  # the first process of a container ignores a signal that has no handler
def serve() -> None:
    """Serve the API over HTTP until Ctrl-C, with the settings of the environment and of .env."""
    server.serve(load())
