"""A body without a length arrives whole or is refused."""

from functools import partial
from io import BytesIO

import pytest
from werkzeug.test import create_environ, run_wsgi_app

from store_manager.controllers.spreadsheets import LIMITS
from store_manager.errors import ProductNotFound
from store_manager.http.operations import max_file_bytes
from store_manager.server.buffering import take_turns
from store_manager.settings import Settings
from store_manager.spreadsheets import reading

MAX_BODY_BYTES = Settings().max_body_bytes


def post(app, path, stream):
    limits = {"max_body_bytes": MAX_BODY_BYTES, "max_file_bytes": partial(max_file_bytes, app), "silence_s": 20}
    environ = create_environ(path, method="POST", headers={"Transfer-Encoding": "chunked"}) | {"wsgi.input": stream}
    return int(run_wsgi_app(take_turns(app, None, turns=1, **limits), environ)[1][:3])


@pytest.mark.parametrize("path", ["/spreadsheets", "/spreadsheets/"])
def test_a_file_as_large_as_its_limit_arrives_whole(store_app, monkeypatch, path):
    sizes = []

    def read(file, **_):
        sizes.append(len(file.read()))
        raise ProductNotFound("The test ends here.")

    monkeypatch.setattr(reading, "read", read)
    post(store_app, path, BytesIO(bytes(LIMITS.file_bytes)))
    assert sizes == [LIMITS.file_bytes]


@pytest.mark.parametrize(("path", "limit"), [("/spreadsheets", LIMITS.file_bytes), ("/products", MAX_BODY_BYTES)])
def test_a_larger_body_is_refused_without_reading_the_rest(store_app, path, limit):
    stream = BytesIO(bytes(2 * limit))
    assert (post(store_app, path, stream), stream.tell()) == (413, limit + 1)


def test_the_part_that_arrived_before_a_client_was_cut_off_is_refused(store_app, clock):
    class Stalling(BytesIO):
        def read(self, size):
            clock[0] += 21
            return super().read(size)

    assert post(store_app, "/spreadsheets", Stalling(b"sku,price\nTV,12")) == 408
