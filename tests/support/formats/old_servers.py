"""The code of a release, from the repository's history, and its server."""

import os
import shutil
import socket
import subprocess
import sys
from contextlib import contextmanager, suppress
from pathlib import Path

import requests
from werkzeug import Request, Response

from tests.support.formats.releases import COMMITS
from tests.support.waiting import PATIENCE_S, until

ROOT = Path(__file__).parents[3]
VENDOR = "store_manager/web/static/vendor"
HOP_HEADERS = {"connection", "content-encoding", "content-length", "date", "server", "transfer-encoding"}
SETTINGS = ("port", "keyspace", "replication_factor", "read_timeout_s", "write_timeout_s", "conditional_timeout_s")


def check_out(release, folder):
    """Put the files of a release into a folder. It fetches only those libraries that differ from today's."""
    archive = subprocess.run(["git", "archive", COMMITS[release]], cwd=ROOT, capture_output=True, check=True).stdout
    folder.mkdir(exist_ok=True)
    subprocess.run(["tar", "-x"], cwd=folder, input=archive, check=True)
    shutil.copytree(ROOT / VENDOR, folder / VENDOR, dirs_exist_ok=True)
    if (folder / "store_manager/vendor.py").exists():
        subprocess.run([sys.executable, "-m", "store_manager.vendor"], cwd=folder, check=True)


def environment_of(settings):
    """Return an environment with only those settings that every release knows."""
    known = {f"CASSANDRA_{name.upper()}": str(getattr(settings, f"cassandra_{name}")) for name in SETTINGS}
    return os.environ | known | {"CASSANDRA_HOSTS": ",".join(settings.cassandra_hosts)}


class OldRelease:
    """A `clock` is a number of days ago, or the moment at which it stands."""

    def __init__(self, release, parent, settings):
        self.release = release
        self.folder = parent / release
        self.address = None
        """That of the running server."""
        self._environment = environment_of(settings) | {"RECOVERY_INTERVAL_S": "0", "LOGNAME": "owner"}
        self._session = requests.Session()
        self._session.trust_env = False
        check_out(release, self.folder)

    def _start(self, arguments, clock, **settings):
        command = [sys.executable, Path(__file__).with_name("old_process.py"), *arguments]
        environment = self._environment | settings | {"FROZEN_CLOCK": str(clock)}
        return subprocess.Popen(command, cwd=self.folder, env=environment, stdout=subprocess.PIPE, text=True)

    def run(self, *arguments, clock=0, **settings):
        """Run a command, and return its output."""
        with self._start(arguments, clock, **settings) as process:
            output, _ = process.communicate()
        assert process.returncode == 0, output
        return output

    @contextmanager
    def serving(self, clock=0):
        """Serve during the block, and then die at once."""
        with socket.create_server(("127.0.0.1", 0)) as free:
            port = free.getsockname()[1]
        self.address = f"http://127.0.0.1:{port}"
        with self._start(["application", str(port)], clock) as process:
            try:
                until(self._is_ready, "the old server to be ready")
                yield self
            finally:
                process.kill()

    def _is_ready(self):
        with suppress(requests.ConnectionError):
            return self.send("GET", "/readyz").ok
        return False

    def send(self, method, path, data=None, headers=None):
        headers = (headers or {}) | ({"Content-Type": "application/json"} if data else {})
        return self._session.request(method, self.address + path, data=data, headers=headers, timeout=PATIENCE_S)


def as_application(server):
    @Request.application
    def forward(request):
        response = server.send(request.method, request.full_path, request.get_data(), dict(request.headers))
        headers = {name: value for name, value in response.headers.items() if name.lower() not in HOP_HEADERS}
        return Response(response.content, response.status_code, headers)

    return forward


@contextmanager
def previous_release(database, settings, folder):
    """Version 1.5.0, which can serve the tests' store while that has the table which the upgrade drops."""
    table = f"{settings.cassandra_keyspace}.words"
    columns = "kind text, shard tinyint, beginning text, position text, key uuid"
    key = "PRIMARY KEY ((kind, shard), beginning, position)"
    database.raw.execute(f"CREATE TABLE IF NOT EXISTS {table} ({columns}, {key})", timeout=300)
    try:
        yield OldRelease("1.5.0", folder, settings)
    finally:
        database.raw.execute(f"DROP TABLE {table}", timeout=300)
