"""All that a node needs from the internet: Java and Cassandra's jars. Once they are here, it needs no network."""

from __future__ import annotations

from typing import TYPE_CHECKING

from store_manager.hosting.node import jars, java

if TYPE_CHECKING:
    from pathlib import Path

    from rich.console import Console

    from store_manager.hosting.node.releases import Release


def fetch(directory: Path, release: Release, console: Console | None = None) -> tuple[Path, list[Path]]:
    """Download what `directory` lacks, and return the paths of `java` and of the jars. Raises NodeError."""
    return java.provide(directory, release, console), jars.fetch(directory, jars.read_lock_file(release), console)
