"""Runs `backup` and `restore` as an operator does, and compares keyspaces."""

import os
import subprocess
import sys

from store_manager.settings.loading import to_environment
from tests.support.hosting.cluster_commands import SCRIPT

SOURCES = ("products", "users", "claims", "orders", "stocks", "stock_ledger", "gift_cards", "shifts", "journal")


def run(settings, *arguments, status=0, timeout_s=600):
    """Run a command in a process of its own, and return what it printed."""
    command = [sys.executable, "-c", SCRIPT, *map(str, arguments)]
    environment = os.environ | to_environment(settings)
    done = subprocess.run(
        command, env=environment, input="", capture_output=True, text=True, timeout=timeout_s, check=False
    )
    assert done.returncode == status, done.stdout + done.stderr
    return done.stdout + done.stderr


def dump(database, settings, tables=SOURCES):
    """Return all rows of these tables, as Cassandra prints them."""
    keyspace = settings.cassandra_keyspace
    return {name: list(database.raw.execute(f"SELECT JSON * FROM {keyspace}.{name}")) for name in tables}
