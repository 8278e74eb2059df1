"""Followers: each keeps a copy of the store by its events, which must equal the store at the end.

They start on an empty store, and read a resource only when an event names it. So a missing event, or one that came
before its change, leaves a copy outdated.
"""

from __future__ import annotations

import json
import threading
import time
from contextlib import contextmanager, suppress
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from itertools import cycle
from queue import Empty, SimpleQueue
from typing import TYPE_CHECKING, Any

from benchmarks.histories.clients import NoAnswerError, get_until_answered, send_until_answered

if TYPE_CHECKING:
    from collections.abc import Callable, Iterable, Iterator, Sequence

    from benchmarks.histories.clients import Server

Event = dict[str, Any]

HOST = "127.0.0.1"
POLL_S = 0.5
PATHS = {
    "PRODUCT": "/products/{id}",
    "STOCK": "/stocks/{id}",
    "ORDER": "/orders/{id}",
    "CUSTOMER": "/users/{id}",
    "TRANSFER": "/transfers/{id}",
    "PURCHASE_ORDER": "/purchase-orders/{id}",
}
WITHOUT_EVENTS = ("waiting", "customer_name")
"""An order shows these from its stocks and its customer. They change without an event of the order."""


@contextmanager
def receive(on_events: Callable[[list[Event]], object]) -> Iterator[str]:
    """Run a webhook's endpoint on loopback, and yield its URL."""

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            on_events(json.loads(self.rfile.read(int(self.headers["Content-Length"])))["events"])
            with suppress(OSError):  # the sender has given up
                self.send_response(HTTPStatus.NO_CONTENT)
                self.end_headers()

        def log_message(self, *_: object) -> None:
            pass

    with ThreadingHTTPServer((HOST, 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://{HOST}:{server.server_port}/"
        finally:
            server.shutdown()


class Follower:
    """A copy of the resources that events have named, by path."""

    def __init__(self, name: str, servers: Sequence[Server], fetch: Callable[[Server], list[Event]]) -> None:
        self.name = name
        self.copy: dict[str, Any] = {}
        self._servers, self._fetch = cycle(servers), fetch

    def run(self, stopped: threading.Event) -> None:
        """Follow until `stopped` is set. A read that fails is repeated at another server."""
        outdated: set[str] = set()
        while not stopped.is_set():
            server = next(self._servers)
            with suppress(NoAnswerError):
                outdated |= set(map(path_of, self._fetch(server)))
                for path in list(outdated):
                    self.copy[path] = _read(server, path, timeout_s=0)
                    outdated.remove(path)
            stopped.wait(POLL_S)


def path_of(event: Event) -> str:
    """Return where the resource of an event is read."""
    is_branch = event["kind"] == "STOCK" and event["location"] != "main"
    return PATHS[event["kind"]].format(**event) + (f"?location={event['location']}" if is_branch else "")


def _read(server: Server, path: str, timeout_s: float = 60.0) -> Any:
    """Return the fields of a resource that have events, or None if there is none. A rejected order needs no event."""
    reply = get_until_answered(server, path, timeout_s=timeout_s)
    if reply.status != HTTPStatus.OK or reply.body.get("status") == "REJECTED":
        return None
    return {name: value for name, value in reply.body.items() if name not in WITHOUT_EVENTS}


@contextmanager
def follow(servers: Sequence[Server]) -> Iterator[list[Follower]]:
    """Run a follower of the feed and one of a webhook. The servers must list `HOST` in `WEBHOOK_PRIVATE_HOSTS`."""
    page, posted, stopped = (
        get_until_answered(servers[0], "/events").body,
        SimpleQueue[list[Event]](),
        threading.Event(),
    )

    def read_feed(server: Server) -> list[Event]:
        page.update(get_until_answered(server, f"/events?after={page['next']}", timeout_s=0).body)
        return list(page["events"])

    def take_posted(_: Server) -> list[Event]:
        events: list[Event] = []
        with suppress(Empty):
            while True:
                events += posted.get_nowait()
        return events

    followers = [Follower("feed", servers, read_feed), Follower("webhook", servers, take_posted)]
    with receive(posted.put) as url:
        send_until_answered(servers[0], "POST", "/webhooks", {"url": url})
        for follower in followers:
            threading.Thread(target=follower.run, args=(stopped,), name=follower.name, daemon=True).start()
        try:
            yield followers
        finally:
            stopped.set()


def find_gaps(followers: Sequence[Follower], server: Server, paths: Iterable[str], patience_s: float) -> list[str]:
    """Return where the copies differ from a store at rest, once they have caught up or the time is over."""
    stored = {path: _read(server, path) for path in {*paths, *(path for one in followers for path in list(one.copy))}}
    end_s = time.monotonic() + patience_s
    while True:
        gaps = [(one, path) for one in followers for path, body in stored.items() if one.copy.get(path) != body]
        if not gaps or time.monotonic() >= end_s:
            return sorted(_describe_gap(follower, path, stored[path]) for follower, path in gaps)
        time.sleep(POLL_S)
        stored |= {path: _read(server, path) for _, path in gaps[:100]}  # recovery may have fenced them since


def _describe_gap(follower: Follower, path: str, stored: dict[str, Any] | None) -> str:
    copied, stored = follower.copy.get(path) or {}, stored or {}
    fields = sorted(name for name in copied | stored if copied.get(name) != stored.get(name))
    return f"The copy of the {follower.name}'s follower differs at {path}, in {', '.join(fields)}"
