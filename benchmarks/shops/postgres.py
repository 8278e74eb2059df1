"""A temporary PostgreSQL server. Its defaults flush each commit to disk before the response."""

from __future__ import annotations

import os
import pwd
import secrets
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING

from benchmarks.server_processes import ChaosError
from benchmarks.shops.base import start_process
from benchmarks.shops.tills import HOST

if TYPE_CHECKING:
    from contextlib import ExitStack

    import psutil


@dataclass(frozen=True)
class Postgres:
    """A running server, and the address of its only database."""

    process: psutil.Process
    url: str

    def run(self, sql: str) -> str:
        """Run statements, and return what they print."""
        command = [str(find_programs() / "psql"), "-XAtq", "-v", "ON_ERROR_STOP=1", self.url]
        return subprocess.run(command, input=sql, stdout=subprocess.PIPE, text=True, check=True).stdout.strip()  # noqa: S603

    def analyze(self) -> None:
        """Collect the statistics of the tables that have rows, as autovacuum would within a minute."""
        self.run(
            "SELECT 'ANALYZE ' || relid::regclass FROM pg_stat_user_tables WHERE pg_relation_size(relid) > 0 \\gexec"
        )


def find_programs() -> Path:
    """Return the directory of PostgreSQL's programs. Raises `ChaosError`."""
    found = shutil.which("postgres") or max(Path("/usr/lib/postgresql").glob("*/bin/postgres"), default=None)
    if found is None:
        raise ChaosError("PostgreSQL is not installed; on Debian: apt-get install postgresql")
    return Path(found).resolve().parent


def start(stack: ExitStack, port: int, logs: Path) -> Postgres:
    """Start an empty server, which is deleted with the stack."""
    programs, password = find_programs(), secrets.token_hex(16)
    home = Path(stack.enter_context(TemporaryDirectory(prefix="postgres-")))
    home.joinpath("password").write_text(password, encoding="utf-8")
    prefix = []
    if os.geteuid() == 0:  # PostgreSQL refuses to run as root
        user = pwd.getpwnam("nobody")
        os.chown(home, user.pw_uid, user.pw_gid)
        prefix = ["setpriv", f"--reuid={user.pw_uid}", f"--regid={user.pw_gid}", "--clear-groups", "--pdeathsig=keep"]
    options = ["--username=shop", "--auth=scram-sha-256", "--pwfile=password", "--encoding=UTF8", "--no-locale"]
    initdb = [*prefix, str(programs / "initdb"), "--no-sync", *options, "data"]
    subprocess.run(initdb, cwd=home, check=True, stdout=subprocess.DEVNULL)  # noqa: S603
    command = [*prefix, programs / "postgres", "-D", home / "data", "-h", HOST, "-p", port, "-k", "", "-c", "jit=off"]
    process = start_process(stack, command, logs / f"postgres-{port}.log", ready="ready to accept connections")
    return Postgres(process, f"postgresql://shop:{password}@{HOST}:{port}/postgres")
