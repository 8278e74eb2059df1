"""What a rollback asks of the former version: to make the copy in LAB_HOME safe. The argument is a request in JSON.

Later versions run this file, so its path and its request must stay as they are. `step_in_1_5` runs it with the package
of version 1.5.0.
"""

from __future__ import annotations

import json
import os
import sys
from contextlib import closing
from dataclasses import replace
from datetime import datetime
from typing import Any

import click

from store_manager import logs
from store_manager.database import connections
from store_manager.errors import StoreError
from store_manager.hosting.node import parent_watch
from store_manager.hosting.run import local_nodes
from store_manager.maintenance.backups import saving, ways_back
from store_manager.settings import Settings, load


def make_safe(settings: Settings, request: dict[str, Any]) -> None:
    """Run the step of every way back on running nodes, and print what it says."""
    data_from = datetime.fromisoformat(request["data_from"])
    with closing(connections.connect(saving.with_long_timeouts(settings))) as database:
        database.prepare()
        told = ways_back.make_safe(settings, data_from, keep_keys=request["keep_keys"], places=[request["place"]])
    click.echo("\n".join(told))


def main() -> None:
    """Start the nodes of the copy, make it safe, and stop them."""
    parent_watch.die_with_parent(os.getppid())
    request = json.loads(sys.argv[1])
    try:
        settings = replace(load(), log_level="ERROR", log_format="console")
        logs.configure(settings.log_level, settings.log_format)
        with local_nodes.running(settings, request["nodes"]) as own:
            make_safe(own, request)
    except StoreError as error:
        sys.exit(error.message)


if __name__ == "__main__":
    main()
