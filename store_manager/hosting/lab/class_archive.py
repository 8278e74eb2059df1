"""Makes an archive of Cassandra's classes, with which nodes start sooner.

    python -m store_manager.hosting.lab.class_archive HOME

The Java runtime maps the classes into memory as it has parsed them, instead of finding and parsing 7,000 of them in 64
jars. A start takes a quarter less processor time (8.8 s instead of 11.7); the archive takes as much as four starts, but
only once. Without an archive, or with one of other jars or of another Java, nodes start as usual.
"""

from __future__ import annotations

import os
import subprocess
import sys
import tempfile
from pathlib import Path

from store_manager import machine_files
from store_manager.errors import NodeError
from store_manager.hosting.lab.clusters import Cluster
from store_manager.hosting.node import jars, java, processes
from store_manager.machine_files import CLASS_ARCHIVE

NETWORK = "127.0.250"


def create(home: Path) -> Path:
    """Create the archive beside the jars of a home, which are downloaded if it lacks them, and return its path.

    A node is started for a moment, to learn which classes it loads. Raises NodeError.
    """
    directory = machine_files.JARS.inside(home).path.resolve()
    with tempfile.TemporaryDirectory(prefix="store-manager-archive-") as work:
        class_list = _list_classes(Path(work), directory)
        class_path = ":".join(str(jar) for jar in jars.fetch(directory))
        new = directory / f".{CLASS_ARCHIVE.name}.{os.getpid()}"
        command = [
            *(str(java.provide(directory)), "-Xshare:dump", "-XX:+UseSerialGC"),
            *(f"-XX:SharedClassListFile={class_list}", f"-XX:SharedArchiveFile={new}", "-cp", class_path),
        ]
        dumped = subprocess.run(command, env=processes.environment(), capture_output=True, text=True, check=False)  # noqa: S603
        if dumped.returncode != 0:
            new.unlink(missing_ok=True)
            said = dumped.stderr.strip() or dumped.stdout[-500:]
            raise NodeError(f"Java could not archive Cassandra's classes: {said}")
    return new.replace(CLASS_ARCHIVE.inside(directory).path)


def _list_classes(scratch: Path, jar_directory: Path) -> Path:
    class_list = scratch / "classes"
    cluster = Cluster(scratch, 1, network=NETWORK, owned=True, jar_directory=jar_directory)
    os.environ["JDK_JAVA_OPTIONS"] = f"-XX:DumpLoadedClassList={class_list}"
    try:
        cluster.up()
        cluster.down()
    finally:
        del os.environ["JDK_JAVA_OPTIONS"]
    return class_list


if __name__ == "__main__":
    os.environ.pop("LAB_CASSANDRA", None)  # only the default release uses the archive
    try:
        create(Path(sys.argv[1]))
    except NodeError as error:
        sys.exit(f"Error: {error}")
