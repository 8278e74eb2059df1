"""The real servers of older releases are fenced off once the upgrade is finished: `make drill DRILLS=fences`.

It needs the history of the repository.
"""

import socket
import subprocess
import sys
from contextlib import ExitStack, closing, contextmanager, suppress

import requests

from store_manager.database.connections import open_database
from tests.support import backups
from tests.support.database.cassandra_fixtures import settings_for
from tests.support.formats.old_servers import check_out, environment_of
from tests.support.formats.releases import COMMITS, is_at_least
from tests.support.hosting.cluster_commands import SCRIPT
from tests.support.waiting import PATIENCE_S, until

_, *RELEASES = COMMITS
"""The first commit needs no table that later releases can spare."""


@contextmanager
def serving(checkout, settings):
    """Run `serve` of a checkout, and yield a function that returns the response of its `/readyz`, if any."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]

    def probe():
        with suppress(requests.ConnectionError), requests.Session() as session:
            session.trust_env = False
            return session.get(f"http://127.0.0.1:{port}/readyz", timeout=PATIENCE_S).json()
        return {}

    environment = environment_of(settings) | {"HTTP_PORT": str(port), "HTTP_WORKERS": "1"}
    with subprocess.Popen([sys.executable, "-c", SCRIPT, "serve"], cwd=checkout, env=environment) as process:
        try:
            yield probe
        finally:
            process.terminate()


def await_ready(probe, release):
    until(lambda: probe().get("status") in ("ready", "degraded"), f"{release} is ready")


def await_fenced_off(probe, release):
    until(lambda: "The keyspace lacks" in str(probe().get("reasons")), f"{release} misses its table")
    assert probe()["status"] == "unavailable"


def test_no_older_server_becomes_ready_once_the_upgrade_is_finished(cassandra, tmp_path):
    settings = settings_for(cassandra, replicas=1)
    for release in RELEASES:
        check_out(release, tmp_path / release)
    sync = [sys.executable, "-c", SCRIPT, "schema", "sync"]
    subprocess.run(sync, cwd=tmp_path / RELEASES[-1], env=environment_of(settings), check=True)
    with closing(open_database(settings)) as database, ExitStack() as stack:
        stack.callback(database.raw.execute, f"DROP KEYSPACE {settings.cassandra_keyspace}", timeout=PATIENCE_S)
        backups.run(settings, "schema", "sync")
        with ExitStack() as running:
            probes = {}
            for release in RELEASES:
                probes[release] = running.enter_context(serving(tmp_path / release, settings))
                await_ready(probes[release], release)

            backups.run(settings, "audit", "--finish-upgrade")

            for release, probe in probes.items():
                if is_at_least(release, "1.3.0"):  # older ones check the tables only when they start
                    await_fenced_off(probe, release)
        for release in RELEASES:
            with serving(tmp_path / release, settings) as probe:
                await_fenced_off(probe, release)
