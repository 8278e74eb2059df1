"""Downloads of Cassandra's jars from a registry on loopback that can misbehave."""

from __future__ import annotations

import hashlib
import socket
import threading
from collections import namedtuple
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from io import StringIO
from typing import TYPE_CHECKING

import pytest
from rich.console import Console

from store_manager.errors import NodeError
from store_manager.hosting.node import jars, releases
from store_manager.hosting.node.jars import Jar

if TYPE_CHECKING:
    from collections.abc import Iterator
    from pathlib import Path

Usage = namedtuple("Usage", "total used free")  # noqa: PYI024 (as shutil has it)


class Registry(ThreadingHTTPServer):
    """Serves what it holds by path; a body that is cut short breaks off."""

    daemon_threads = True

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.bodies: dict[str, bytes] = {}
        self.cut: set[str] = set()
        self.asked: list[str] = []

    def put(self, name: str, body: bytes) -> Jar:
        """Hold a jar, and return its line of a lock file."""
        self.bodies[f"/org/example/{name}/1.0/{name}-1.0.jar"] = body
        return Jar("org.example", name, "", "1.0", hashlib.sha256(body).hexdigest(), len(body))


class _Handler(BaseHTTPRequestHandler):
    server: Registry

    def do_GET(self) -> None:
        self.server.asked.append(self.path)
        body = self.server.bodies.get(self.path)
        if body is None:
            self.send_error(404)
            return
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body[: len(body) // 2] if self.path in self.server.cut else body)

    def log_message(self, *_: object) -> None:
        """Stay silent."""


@pytest.fixture
def registry(monkeypatch: pytest.MonkeyPatch) -> Iterator[Registry]:
    with Registry() as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        _use_registry(monkeypatch, server.server_port)
        yield server
        server.shutdown()


def _use_registry(monkeypatch: pytest.MonkeyPatch, port: int) -> None:
    monkeypatch.setattr("jgo.maven._core.DEFAULT_REMOTE_REPOS", {})
    monkeypatch.setenv("MAVEN_MIRROR_URL", f"http://127.0.0.1:{port}/")


def _fetch(directory: Path, *locked: Jar) -> list[Path]:
    return jars.fetch(directory, list(locked), Console(file=StringIO()))


def test_every_missing_jar_is_downloaded_under_its_name(registry: Registry, tmp_path: Path) -> None:
    one, two = registry.put("one", b"first"), registry.put("two", b"second" * 5000)
    paths = _fetch(tmp_path, one, two)
    assert [path.name for path in paths] == ["one-1.0.jar", "two-1.0.jar"]
    assert [path.read_bytes() for path in paths] == [b"first", b"second" * 5000]


def test_a_mirror_that_is_no_url_is_named(registry, tmp_path, monkeypatch):
    monkeypatch.setenv("MAVEN_MIRROR_URL", "127.0.0.1/maven")
    with pytest.raises(NodeError, match="MAVEN_MIRROR_URL must begin with"):
        _fetch(tmp_path, registry.put("one", b"first"))


def test_existing_jars_are_not_downloaded_again(registry: Registry, tmp_path: Path) -> None:
    one = registry.put("one", b"first")
    _fetch(tmp_path, one)
    registry.asked.clear()
    _fetch(tmp_path, one)
    assert registry.asked == []


def test_a_jar_with_a_wrong_checksum_is_refused_and_deleted(registry: Registry, tmp_path: Path) -> None:
    expected = registry.put("one", b"first")
    got = registry.put("one", b"other")
    with pytest.raises(NodeError) as refused:
        _fetch(tmp_path, expected)
    for told in ("org.example:one:1.0", expected.sha256, got.sha256):
        assert told in refused.value.message
    assert not list(tmp_path.glob("*.jar"))


def test_a_jar_that_was_changed_on_disk_is_refused_with_what_to_do(registry: Registry, tmp_path: Path) -> None:
    one = registry.put("one", b"first")
    (path,) = _fetch(tmp_path, one)
    path.write_bytes(b"changed")
    with pytest.raises(NodeError, match=f"remove {path}"):
        _fetch(tmp_path, one)


def test_a_broken_download_is_reported_and_the_next_run_fetches_only_the_rest(
    registry: Registry, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(jars, "MAX_CONCURRENT_DOWNLOADS", 1)
    one, two = registry.put("one", b"first"), registry.put("two", b"second" * 5000)
    registry.cut = {path for path in registry.bodies if "two" in path}
    with pytest.raises(NodeError, match=r"org\.example:two:1\.0 was interrupted: try again"):
        _fetch(tmp_path, one, two)
    registry.cut.clear()
    registry.asked.clear()
    assert all(path.exists() for path in _fetch(tmp_path, one, two))
    assert not any("one" in path for path in registry.asked)


def test_an_unreachable_registry_is_reported(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    _use_registry(monkeypatch, port)
    with pytest.raises(NodeError, match="can't be reached"):
        _fetch(tmp_path, Jar("org.example", "one", "", "1.0", "0" * 64, 5))


def test_a_jar_that_the_registry_does_not_have_is_named(registry: Registry, tmp_path: Path) -> None:
    assert registry.bodies == {}
    with pytest.raises(NodeError, match=r"did not deliver org\.example:one:1\.0"):
        _fetch(tmp_path, Jar("org.example", "one", "", "1.0", "0" * 64, 5))


def test_a_full_disk_is_reported_before_any_download(
    registry: Registry, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    one = registry.put("one", b"first")
    monkeypatch.setattr("shutil.disk_usage", lambda _: Usage(10, 9, 1))
    with pytest.raises(NodeError, match=r"too full .* make room"):
        _fetch(tmp_path, one)
    assert registry.asked == []


def test_an_unusable_directory_is_reported(registry: Registry, tmp_path: Path) -> None:
    jar = registry.put("tool", b"content")
    (tmp_path / "file").touch()
    with pytest.raises(NodeError, match=r"file/jars can't be used \(not a directory\)"):
        _fetch(tmp_path / "file" / "jars", jar)

    (tmp_path / jar.file_name).mkdir()
    with pytest.raises(NodeError, match=rf"{jar.file_name} can't be used \(is a directory\)"):
        _fetch(tmp_path, jar)


def test_partial_downloads_of_a_killed_run_are_deleted(registry: Registry, tmp_path: Path) -> None:
    (tmp_path / ".download-killed").mkdir()
    (tmp_path / ".download-killed" / "one-1.0.jar").write_bytes(b"fi")
    _fetch(tmp_path, registry.put("one", b"first"))
    assert not list(tmp_path.glob(".download-*"))


@pytest.mark.parametrize(("release", "count"), [(releases.DEFAULT, 65), (releases.CASSANDRA_5, 100)])
def test_the_lock_file_names_every_jar_once_and_no_address(release, count) -> None:
    locked = jars.read_lock_file(release)
    assert len({jar.file_name for jar in locked}) == len(locked) == count
    assert all(len(bytes.fromhex(jar.sha256)) == 32 and jar.size_bytes > 0 for jar in locked)
    assert any(jar.coordinates == release.coordinates for jar in locked)
    assert "//" not in release.lock_file.read_text(encoding="utf-8")


@pytest.mark.parametrize("release", releases.RELEASES.values())
def test_the_lock_file_has_only_the_mended_lz4_and_every_override(release) -> None:
    locked = jars.read_lock_file(release)
    assert [jar.group for jar in locked if jar.artifact == "lz4-java"] == ["at.yawk.lz4"]
    assert set(release.overrides.values()) <= {jar.coordinates for jar in locked}


def test_a_former_jar_stays_for_a_rollback_but_is_not_on_the_class_path(registry: Registry, tmp_path: Path) -> None:
    kept = registry.put("kept", b"both versions use it")
    _, former = _fetch(tmp_path, kept, registry.put("former", b"faulty"))
    class_path = _fetch(tmp_path, kept, registry.put("mended", b"mended"))
    assert [jar.read_bytes() for jar in class_path] == [b"both versions use it", b"mended"]
    assert former.read_bytes() == b"faulty"


def test_a_line_of_the_lock_file_is_read_as_it_was_written() -> None:
    for jar in (Jar("g", "a", "", "1", "ab", 3), Jar("g", "a", "linux", "1", "ab", 3)):
        assert Jar.parse(jar.line) == jar
