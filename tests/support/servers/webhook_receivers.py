"""A webhook's endpoint on loopback, and a feed that does not make tests wait."""

import ssl
import threading
from contextlib import contextmanager
from datetime import timedelta
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from store_manager import clocks
from store_manager.dao import intents as intent_rows
from store_manager.dao import listings as listing_rows
from store_manager.dao import recovery as checkpoint_rows
from store_manager.services.events import watermark
from store_manager.services.recovery import recovery
from tests.support.waiting import until


class Receiver(ThreadingHTTPServer):
    """Keeps the headers and the body of each request, and responds with `status` while `is_free` is set.

    `status` may be a function of the body.
    """

    def __init__(self):
        super().__init__(("127.0.0.1", 0), _Handler)
        self.url = f"http://127.0.0.1:{self.server_port}/hook"
        self.requests, self.status, self.is_free = [], 204, threading.Event()
        self.retry_after = None
        self.is_free.set()


class _Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self.server.requests.append((dict(self.headers), body))
        self.server.is_free.wait()
        self.send_response(self.server.status(body) if callable(self.server.status) else self.server.status)
        if self.server.retry_after:
            self.send_header("Retry-After", self.server.retry_after)
        self.send_header("Location", "/elsewhere")
        self.end_headers()

    def log_message(self, *_):
        pass


@contextmanager
def receiving(certificate=None):
    with Receiver() as receiver:
        if certificate:
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            tls.load_cert_chain(certificate)
            receiver.socket = tls.wrap_socket(receiver.socket, server_side=True)
            receiver.url = receiver.url.replace("http:", "https:")
        threading.Thread(target=receiver.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield receiver
        finally:
            receiver.is_free.set()
            receiver.shutdown()


def _next_millisecond():
    now = clocks.now()
    until(lambda: clocks.now() > now)


def skip_earlier_events():
    """Move recovery and the watermark to the present, past what other tests have left."""
    _next_millisecond()
    now = listing_rows.time_of(clocks.now())
    for purpose in (*watermark.PURPOSES.values(), watermark.WATERMARK):
        for shard in range(intent_rows.INTENTS.shards):
            checkpoint_rows.save_checkpoint(purpose, shard, now)


def advance_feed():
    """Do a round of recovery that waits for no call, so that the feed has all changes until now."""
    _next_millisecond()
    with watermark.advancing(timedelta(0)):
        list(recovery.recover(recovery.Limits(timedelta(0), None)))
