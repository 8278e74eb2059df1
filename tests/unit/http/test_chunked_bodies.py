"""A body without a length arrives whole or is refused."""

import select
import socket
import struct
from functools import partial
from io import BytesIO
from unittest.mock import Mock

import pytest
from werkzeug.test import create_environ, run_wsgi_app

from store_manager.controllers.spreadsheets.spreadsheets import LIMITS
from store_manager.errors import ProductNotFound
from store_manager.hosting.server import sockets
from store_manager.hosting.server.buffering import take_turns
from store_manager.http.operations import max_file_bytes
from store_manager.services.spreadsheets import imports, reading
from store_manager.services.spreadsheets.options import Target
from store_manager.settings import Settings
from tests.support.plugins.skips import needs_linux

MAX_BODY_BYTES = Settings().max_body_bytes


def post(app, path, stream, **more):
    limits = {"max_body_bytes": MAX_BODY_BYTES, "max_file_bytes": partial(max_file_bytes, app)}
    environ = create_environ(path, method="POST", headers={"Transfer-Encoding": "chunked"}) | {"wsgi.input": stream}
    return int(run_wsgi_app(take_turns(app, None, turns=1, **limits), environ | more)[1][:3])


@pytest.mark.parametrize("path", ["/spreadsheets", "/spreadsheets/"])
@needs_linux
def test_a_file_as_large_as_its_limit_arrives_whole(store_app, monkeypatch, path):
    sizes = []

    def read(file, _target, **_):
        sizes.append(len(file.read()))
        raise ProductNotFound("The test ends here.")

    monkeypatch.setattr(imports, "target_of", lambda *_: Target("CAD"))
    monkeypatch.setattr(reading, "read", read)
    post(store_app, path, BytesIO(bytes(LIMITS.file_bytes)))
    assert sizes == [LIMITS.file_bytes]


@pytest.mark.parametrize(("path", "limit"), [("/spreadsheets", LIMITS.file_bytes), ("/products", MAX_BODY_BYTES)])
@needs_linux
def test_a_larger_body_is_refused_without_reading_the_rest(store_app, path, limit):
    stream = BytesIO(bytes(2 * limit))
    assert (post(store_app, path, stream), stream.tell()) == (413, limit + 1)


def test_a_server_that_cannot_see_a_cut_demands_the_length_of_a_file(store_app, monkeypatch):
    monkeypatch.setattr(sockets, "IS_LINUX", False)
    environ = create_environ("/spreadsheets", method="POST", headers={"Transfer-Encoding": "chunked"})
    server = take_turns(store_app, None, turns=1, max_body_bytes=99, max_file_bytes=partial(max_file_bytes, store_app))
    body, status, _ = run_wsgi_app(server, environ | {"wsgi.input": BytesIO(b"sku,price\nTV,12")})
    assert status.startswith("400")
    assert b'"param":"Content-Length"' in b"".join(body)


@pytest.fixture
def connection():
    with (
        socket.create_server(("127.0.0.1", 0)) as listener,
        socket.create_connection(listener.getsockname()) as client,
        listener.accept()[0] as accepted,
    ):
        yield client, accepted, listener.getsockname()[1]


@pytest.mark.parametrize("ending", ["closed", "reset", "cut off"])
@pytest.mark.parametrize(("path", "body"), [("/spreadsheets", b"sku,price\nTV,12"), ("/products", b"")])
@needs_linux
def test_a_body_whose_connection_has_ended_is_refused(store_app, connection, monkeypatch, ending, path, body):
    monkeypatch.setattr(sockets, "CLOSING_S", 0)
    client, accepted, port = connection
    if ending == "cut off":
        accepted.shutdown(socket.SHUT_RD)
    else:
        client.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", ending == "reset", 0))
        client.close()
    select.select([accepted], [], [], 30)
    assert post(store_app, path, BytesIO(body), SERVER_PORT=str(port), REMOTE_ADDR="127.0.0.1") == 408


@needs_linux
def test_other_connections_do_not_count_as_a_broken_request(connection, monkeypatch):
    _, accepted, port = connection
    assert not sockets.has_broken_request(port, "127.0.0.1")
    accepted.shutdown(socket.SHUT_RD)
    assert not sockets.has_broken_request(port, "127.0.0.2")
    monkeypatch.setattr(sockets, "time", Mock(monotonic=lambda: 0, sleep=lambda _: accepted.close()))
    assert not sockets.has_broken_request(port, "127.0.0.1")
