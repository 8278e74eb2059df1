"""The releases of Cassandra that the lab can run, and what each one needs."""

from __future__ import annotations

import os
from dataclasses import dataclass, field
from pathlib import Path

from store_manager.lab.errors import LabError


@dataclass(frozen=True)
class Release:
    """A release of Cassandra; `java_flags` and `settings` are added to those that every node has."""

    version: str
    lock_file: Path
    java_versions: tuple[str, ...]
    java_flags: tuple[str, ...] = ()
    settings: dict[str, object] = field(default_factory=dict, compare=False)

    @property
    def name(self) -> str:
        """The version without its patch level, such as `4.1`."""
        return self.version.rpartition(".")[0]

    @property
    def coordinates(self) -> str:
        """The Maven coordinates of the server."""
        return f"org.apache.cassandra:cassandra-all:{self.version}"


_OPENED_FOR_JAVA_17 = (
    *("java.io", "java.lang", "java.lang.reflect", "java.math", "java.net", "java.nio", "java.util"),
    *("java.util.concurrent", "java.util.concurrent.atomic", "sun.nio.ch"),
)

DEFAULT = Release("4.1.10", Path(__file__).with_name("jars.lock"), ("11",))
CASSANDRA_5 = Release(
    "5.0.9",
    Path(__file__).with_name("jars-5.0.lock"),
    ("11", "17"),
    java_flags=(
        "-XX:+UnlockDiagnosticVMOptions",
        "--add-exports=java.management/com.sun.jmx.remote.security=ALL-UNNAMED",
        *(f"--add-opens=java.base/{package}=ALL-UNNAMED" for package in _OPENED_FOR_JAVA_17),
    ),
    # The default provider is a native library that is not among the jars.
    settings={"crypto_provider": {"class_name": "org.apache.cassandra.security.JREProvider"}},
)
RELEASES = {release.name: release for release in (DEFAULT, CASSANDRA_5)}


def choose(recorded: str | None) -> Release:
    """Return the release that wrote a cluster's data; for a new cluster that of LAB_CASSANDRA, or the default.

    Raises LabError if LAB_CASSANDRA names an unknown release, or another one than `recorded`.
    """
    name = os.environ.get("LAB_CASSANDRA", "").strip() or recorded or DEFAULT.name
    if name not in RELEASES:
        raise LabError(f"LAB_CASSANDRA must be {' or '.join(RELEASES)}, not {name!r}.")
    if recorded and name != recorded:
        raise LabError(
            f"This cluster has data of Cassandra {recorded}, but LAB_CASSANDRA is {name}: unset LAB_CASSANDRA, "
            "choose another LAB_HOME, or remove the data first."
        )
    return RELEASES[name]
