"""Downloads Cassandra's jars, as a lock file names them with their checksums.

A lock file holds the Maven coordinates, the SHA-256 and the size of each jar. The jars come from Maven Central, or
from the URL in MAVEN_MIRROR_URL. To update the lock files after a change in `releases.py`, run
`python -m store_manager.hosting.node.jars lock`.
"""

from __future__ import annotations

import errno
import fcntl
import hashlib
import os
import shutil
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor, as_completed
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any

from rich.console import Console
from rich.progress import BarColumn, DownloadColumn, Progress, TextColumn, TimeRemainingColumn

from store_manager import machine_files
from store_manager.errors import NodeError
from store_manager.hosting.node import releases
from store_manager.hosting.node.errors import translate_file_errors

if TYPE_CHECKING:
    from collections.abc import Callable, Iterator

    from jgo.maven import Artifact, MavenContext

MAX_CONCURRENT_DOWNLOADS = 8
REGISTRY_TIMEOUT_S = 30
MIN_FREE_BYTES = 64 * 2**20
"""What must stay free on the disk beside the jars."""

PARTIAL_PREFIX = ".download-"
OTHER_SOURCES = "Or name a mirror in MAVEN_MIRROR_URL, or copy .lab/jars from another machine."


@dataclass(frozen=True)
class Jar:
    """One line of the lock file."""

    group: str
    artifact: str
    classifier: str
    version: str
    sha256: str
    size_bytes: int

    @property
    def coordinates(self) -> str:
        """`group:artifact[:classifier]:version`."""
        return ":".join(part for part in (self.group, self.artifact, self.classifier, self.version) if part)

    @property
    def file_name(self) -> str:
        """The name of its file, which no other jar of the lock file has."""
        return "-".join(part for part in (self.artifact, self.version, self.classifier) if part) + ".jar"

    @property
    def line(self) -> str:
        """The line as text."""
        return f"{self.coordinates} sha256:{self.sha256} {self.size_bytes}"

    @classmethod
    def parse(cls, line: str) -> Jar:
        """Read a line of the lock file."""
        coordinates, checksum, size_bytes = line.split()
        group, artifact, *classifier, version = coordinates.split(":")
        return cls(group, artifact, "".join(classifier), version, checksum.removeprefix("sha256:"), int(size_bytes))


def read_lock_file(release: releases.Release = releases.DEFAULT) -> list[Jar]:
    """Return every jar that the lock file of a release names."""
    lines = (line.strip() for line in release.lock_file.read_text(encoding="utf-8").splitlines())
    return [Jar.parse(line) for line in lines if line and not line.startswith("#")]


def fetch(directory: Path, jars: list[Jar] | None = None, console: Console | None = None) -> list[Path]:
    """Download the jars that `directory` lacks, by default of those in the lock file, and return the path of each.

    An interrupted download keeps the jars that are complete. Raises NodeError if the registry can't be reached, a
    download breaks off, a jar has another checksum, the disk is full, or the directory can't be used.
    """
    jars = read_lock_file() if jars is None else jars
    with translate_file_errors(directory), working_alone(directory):
        missing = [jar for jar in jars if not _is_present(jar, directory)]
        if missing:
            require_disk_space(directory, sum(jar.size_bytes for jar in missing))
            _download_all(missing, directory, console)
    return [directory / jar.file_name for jar in jars]


def checksum_of(path: Path) -> str:
    """Return the SHA-256 of a file, in hexadecimal."""
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


@contextmanager
def working_alone(directory: Path) -> Iterator[None]:
    """Keep other processes out of the directory, and remove what a killed one left in it."""
    directory.mkdir(parents=True, exist_ok=True)
    with machine_files.JARS_LOCK.inside(directory).open() as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # the kernel releases it when the process ends, so it never outlives it
        for partial_download in directory.glob(f"{PARTIAL_PREFIX}*"):
            shutil.rmtree(partial_download, ignore_errors=True)
        yield


def _is_present(jar: Jar, directory: Path) -> bool:
    path = directory / jar.file_name
    if not path.exists():
        return False
    _verify(jar, path, f"remove {path} and try again")
    return True


def _verify(jar: Jar, path: Path, remedy: str) -> None:
    actual = checksum_of(path)
    if actual != jar.sha256:
        raise NodeError(
            f"The jar {jar.coordinates} is not the locked one (SHA-256 expected {jar.sha256}, got {actual}): {remedy}."
        )


def require_disk_space(directory: Path, size_bytes: int) -> None:
    """Raise NodeError unless the disk has room for a download of this size."""
    needed_bytes = size_bytes + MIN_FREE_BYTES
    free_bytes = shutil.disk_usage(directory).free
    if free_bytes < needed_bytes:
        raise _disk_full_error(directory, needed_bytes, free_bytes)


def _disk_full_error(directory: Path, needed_bytes: int, free_bytes: int) -> NodeError:
    return NodeError(
        f"The disk of {directory} is too full for Cassandra and its Java: {needed_bytes // 2**20} MB are needed and "
        f"{free_bytes // 2**20} MB are free; make room and try again."
    )


@contextmanager
def showing_download(name: str, size_bytes: int, console: Console | None) -> Iterator[Callable[[int], None]]:
    """Show a progress bar, and yield the function that advances it by a number of bytes."""
    columns = (TextColumn("{task.description}"), BarColumn(), DownloadColumn(), TimeRemainingColumn())
    with Progress(*columns, console=console or Console(stderr=True)) as progress:
        task = progress.add_task(f"Downloading {name}", total=size_bytes)
        yield lambda count: progress.advance(task, count)


def _download_all(missing: list[Jar], directory: Path, console: Console | None) -> None:
    size_bytes = sum(jar.size_bytes for jar in missing)
    with (
        showing_download("Cassandra", size_bytes, console) as advance,
        ThreadPoolExecutor(MAX_CONCURRENT_DOWNLOADS) as pool,
    ):
        jobs = [pool.submit(_download, jar, directory, advance) for jar in missing]
        try:
            for job in as_completed(jobs):
                job.result()
        except BaseException:
            pool.shutdown(cancel_futures=True)
            raise


def _download(jar: Jar, directory: Path, advance: Callable[[int], None]) -> None:
    # jgo writes straight to the final name, so it gets a directory of its own: a partial jar never gets into
    # `directory`.
    with tempfile.TemporaryDirectory(prefix=PARTIAL_PREFIX, dir=directory) as cache:
        path = _resolve(jar, Path(cache), advance)
        _verify(jar, path, "the registry or something on the way to it changed it; try again from another network")
        path.replace(directory / jar.file_name)


def _open_registry(cache: Path, **resolver_options: Any) -> MavenContext:
    from jgo.maven import MavenContext, PythonResolver  # noqa: PLC0415 - a shop that has its jars saves their memory

    mirror = os.environ.get("MAVEN_MIRROR_URL", "").strip().rstrip("/")
    if mirror and not mirror.startswith(("http://", "https://")):
        raise NodeError("MAVEN_MIRROR_URL must begin with https:// or http://.")
    remote = {"mirror": mirror} if mirror else None
    resolver = PythonResolver(**resolver_options)
    return MavenContext(resolver, cache, local_repos=[], remote_repos=remote, timeout=REGISTRY_TIMEOUT_S)


def _resolve(jar: Jar, cache: Path, advance: Callable[[int], None]) -> Path:
    import requests  # noqa: PLC0415 - as in _open_registry

    @contextmanager
    def count_bytes(_name: str, _total_bytes: int) -> Iterator[Callable[[int], None]]:
        yield advance

    context = _open_registry(cache, progress_callback=count_bytes)
    component = context.project(jar.group, jar.artifact).at_version(jar.version)
    try:
        return component.artifact(jar.classifier).resolve()
    except (requests.ConnectTimeout, requests.exceptions.ProxyError, requests.exceptions.SSLError) as error:
        raise _unreachable_error(jar) from error
    except (requests.exceptions.ChunkedEncodingError, requests.Timeout) as error:
        raise NodeError(
            f"The download of {jar.coordinates} was interrupted: try again, complete jars are kept."
        ) from error
    except requests.RequestException as error:
        raise _unreachable_error(jar) from error
    except OSError as error:
        if error.errno != errno.ENOSPC:
            raise
        raise _disk_full_error(cache.parent, jar.size_bytes, shutil.disk_usage(cache).free) from error
    except RuntimeError as error:
        raise NodeError(
            f"The package registry did not deliver {jar.coordinates}: check the network's proxy and try again. "
            + OTHER_SOURCES
        ) from error


def _unreachable_error(jar: Jar) -> NodeError:
    return NodeError(
        f"The registry of Java packages can't be reached for {jar.coordinates}: check the network and try again. "
        + OTHER_SOURCES
    )


def update_lock_file(release: releases.Release) -> int:
    """Resolve Cassandra with its run-time dependencies, write the lock file, and return the number of jars."""
    with tempfile.TemporaryDirectory() as cache:
        context = _open_registry(Path(cache))
        inputs, dependencies = context.resolver.resolve([context.create_dependency(release.coordinates)])
        artifacts = [_override(context, release, one.artifact) for one in inputs + dependencies]
        jars = sorted(map(_lock, artifacts), key=lambda jar: jar.coordinates)
    header = "# Written by `python -m store_manager.hosting.node.jars lock`: coordinates, checksum, bytes.\n"
    release.lock_file.write_text(header + "".join(f"{jar.line}\n" for jar in jars), encoding="utf-8")
    return len(jars)


def _override(context: MavenContext, release: releases.Release, artifact: Artifact) -> Artifact:
    coordinates = release.overrides.get(f"{artifact.groupId}:{artifact.artifactId}")
    return context.create_dependency(coordinates).artifact if coordinates else artifact


def _lock(artifact: Artifact) -> Jar:
    path = artifact.resolve()
    version, size_bytes = artifact.version, path.stat().st_size
    return Jar(artifact.groupId, artifact.artifactId, artifact.classifier, version, checksum_of(path), size_bytes)


if __name__ == "__main__":
    if sys.argv[1:] != ["lock"]:
        sys.exit("usage: python -m store_manager.hosting.node.jars lock")
    for known in releases.RELEASES.values():
        Console().print(f"{update_lock_file(known)} jars locked in {known.lock_file.name}")
