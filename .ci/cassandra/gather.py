"""Gathers what the Cassandra image is built from, out of the lab: its Java, its jars, its options.

Usage: gather.py JARS_DIRECTORY CONTEXT_DIRECTORY. Nothing here talks to a container engine.
"""

from __future__ import annotations

import shutil
import sys
from pathlib import Path

from store_manager.hosting.node import jars, java, java_package, nodes

RECIPE = Path(__file__).parent


def gather(jars_directory: Path, context: Path) -> None:
    """Fill `context` with all that the Dockerfile beside this file copies."""
    locked = jars.fetch(jars_directory)
    (context / "jars").mkdir(parents=True)
    for jar in locked:
        shutil.copy2(jar, context / "jars")
    runtime = provide_java(jars_directory)
    shutil.copytree(runtime.parents[1], context / "java", symlinks=True)
    for name in ("Dockerfile", "docker-entrypoint.sh", "logback.xml"):
        shutil.copy2(RECIPE / name, context)
    agent = next(jar.name for jar in locked if jar.name.startswith(nodes.JAVA_AGENT_PREFIX))
    (context / "java.options").write_text("\n".join(options(runtime, agent)) + "\n", encoding="utf-8")


def provide_java(jars_directory: Path) -> Path:
    """Return the store's own `java`. A system's has links to files outside its folder, which the image would lack."""
    if package := java_package.find_pinned():
        return java_package.fetch(jars_directory, package) / "bin" / "java"
    return java.find_bundled() or java.provide(jars_directory)


def options(runtime: Path, agent: str) -> list[str]:
    """Return the options of the Java process that do not depend on a container's variables."""
    return [
        f"-javaagent:/opt/cassandra/lib/{agent}",
        *nodes.SMALL_STACK,
        *java.list_flags(runtime),
        "-XX:+UseSerialGC",
        "-XX:TieredStopAtLevel=1",  # as in the lab: these nodes end before the second compiler pays off
        "-XX:+ExitOnOutOfMemoryError",
        "-Djava.net.preferIPv4Stack=true",
        "-Djdk.attach.allowAttachSelf=true",
        *(f"--add-exports={package}=ALL-UNNAMED" for package in nodes.JAVA_EXPORTS),
        *(f"--add-opens={package}=ALL-UNNAMED" for package in nodes.JAVA_OPENS),
        "-Dcassandra-foreground=yes",
        "-Dcassandra.config=file:///etc/cassandra/cassandra.yaml",
        "-Dcassandra-rackdc.properties=file:///etc/cassandra/cassandra-rackdc.properties",
        "-Dcassandra.storagedir=/var/lib/cassandra",
        "-Dlogback.configurationFile=/opt/cassandra/logback.xml",
    ]


if __name__ == "__main__":
    gather(Path(sys.argv[1]), Path(sys.argv[2]))
