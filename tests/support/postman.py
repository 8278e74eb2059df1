"""Runs the Postman collection with newman, against a store of this process."""

import json
import subprocess
import tempfile
import threading
from contextlib import contextmanager
from datetime import datetime, timedelta
from pathlib import Path
from typing import NamedTuple

import pytest
from werkzeug.serving import WSGIRequestHandler, make_server
from werkzeug.test import run_wsgi_app

from docs.postman.example import Example
from docs.postman.examples import FOLDERS
from docs.postman.generate import HERE
from docs.postman.saved_responses import Recorded
from tests.support.plugins.seeds import drawing_from
from tests.support.plugins.times import at

NEWMAN = HERE / "node_modules" / ".bin" / "newman"
needs_newman = pytest.mark.skipif(not NEWMAN.exists(), reason="needs Node.js and `make docs/postman/node_modules`")

OPENING_TIME = datetime(2025, 3, 12, 14)  # noqa: DTZ001 - naive UTC, as the store's clock
FOLDER_TIME = timedelta(minutes=10)
"""Each folder begins at its own time, so that a new example moves the times of no other folder."""


class _QuietHandler(WSGIRequestHandler):
    def log(self, *_):
        pass


@contextmanager
def serving(application):
    """Serve one request at a time on loopback, and yield the address."""
    server = make_server("127.0.0.1", 0, application, request_handler=_QuietHandler)
    threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
    try:
        yield f"http://127.0.0.1:{server.port}"
    finally:
        server.shutdown()
        server.server_close()


def run_newman(collection: str, url: str, *folders: str, **variables: str) -> list[str]:
    """Run these folders of a collection's text, or all. Return the failures, each as "request: message"."""
    with tempfile.TemporaryDirectory() as directory:
        source = Path(directory, "collection.json")
        report = Path(directory, "report.json")
        source.write_text(collection, encoding="utf-8")
        command = [NEWMAN, "run", source, "--reporters=json", f"--reporter-json-export={report}"]
        command += [f"--folder={folder}" for folder in folders]
        command += [f"--env-var={name}={value}" for name, value in {"baseUrl": url, **variables}.items()]
        ended = subprocess.run(command, capture_output=True, text=True, check=False)
        assert report.exists(), ended.stdout + ended.stderr
        failures = json.loads(report.read_text(encoding="utf-8"))["run"]["failures"]
    return [f"{failure['source']['name']}: {failure['error']['message']}" for failure in failures]


class _Turn(NamedTuple):
    example: Example
    seed: str
    moment: datetime


def _list_turns():
    for number, (folder, examples) in enumerate(FOLDERS.items(), 1):
        for second, example in enumerate(examples):
            moment = OPENING_TIME + number * FOLDER_TIME + timedelta(seconds=second)
            yield _Turn(example, f"{folder} {example.operation} {example.name}", moment)


class Recorder:
    """Stands before the store while all examples run in order, and keeps its responses.

    Each example has its own time and its own seed, so the store responds alike on every day. No background job runs:
    `jobs` has what to do in their place, before each example of an operation.
    """

    def __init__(self, application, jobs):
        self.responses: list[Recorded] = []
        self._application = application
        self._jobs = jobs
        self._turns = list(_list_turns())

    def __call__(self, environ, start_response):
        example, seed, moment = self._turns[len(self.responses)]
        is_example = environ.get("HTTP_X_REQUEST_ID") != "postman-guard"
        environ.pop("HTTP_ACCEPT_ENCODING", None)
        if is_example and example.operation in self._jobs:
            with at(moment):
                self._jobs[example.operation]()
        with at(moment), drawing_from(seed if is_example else "guard"):
            chunks, status, headers = run_wsgi_app(self._application, environ, buffered=True)
            body = b"".join(chunks)
        if is_example:
            self.responses.append(Recorded(example.operation, int(status.split()[0]), dict(headers), body))
        start_response(status, headers.to_wsgi_list())
        return [body]
