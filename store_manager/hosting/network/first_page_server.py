"""Serves what a device needs before it trusts the store: the first page and the root certificate.

This application has no other route and no database, so nothing else can cross the network unencrypted.
"""

from __future__ import annotations

import socket
import threading
from contextlib import contextmanager
from pathlib import Path
from socketserver import BaseRequestHandler, TCPServer, ThreadingMixIn
from typing import TYPE_CHECKING, Any
from wsgiref.simple_server import WSGIRequestHandler, WSGIServer

from flask import Flask, Response

import store_manager
from store_manager.controllers.access import first_page
from store_manager.hosting.server.main import find_address

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.hosting.network.authorities import Identity
    from store_manager.settings import Settings

MAX_CONNECTIONS = 64
SILENCE_TIMEOUT_S = 10
POLL_S = 0.1


def create_app(store_url: str, root_pem: str) -> Flask:
    """Return the application with the two routes."""
    app = Flask(__name__, static_folder=None, template_folder=Path(store_manager.__file__).parent / "web" / "templates")
    app.add_url_rule("/", "first-page", lambda: first_page.respond(store_url))
    app.add_url_rule("/shop.crt", "root", lambda: Response(root_pem, content_type="application/x-x509-ca-cert"))

    @app.errorhandler(404)
    def point_to_store(_error: Exception) -> Response:
        return Response(f"The store is at {store_url}/\n", status=404, mimetype="text/plain")

    @app.after_request
    def forbid_caching(response: Response) -> Response:
        response.headers["Cache-Control"] = "no-store"
        return response

    return app


@contextmanager
def serving(settings: Settings, root: Identity) -> Iterator[None]:
    """Serve in the background, at the port after HTTP_PORT. Raises AddressError."""
    port = settings.first_page_port
    with BoundedServer(find_address(settings.http_host, port), port, _Handler) as server:
        server.set_app(create_app(settings.store_url, root.certificate_pem))
        threading.Thread(target=server.serve_forever, args=(POLL_S,), name="plain-http", daemon=True).start()
        try:
            yield
        finally:
            server.shutdown()


class _Handler(WSGIRequestHandler):
    timeout = SILENCE_TIMEOUT_S

    def log_message(self, *_: Any) -> None:
        """Log nothing: a browser that tries HTTPS first would fill the log."""


class BoundedServer(ThreadingMixIn, WSGIServer):
    """Has a thread for each connection, up to `MAX_CONNECTIONS`."""

    daemon_threads = True
    request_queue_size = MAX_CONNECTIONS

    def __init__(self, address: str, port: int, handler: type[BaseRequestHandler]) -> None:
        self.address_family = socket.AF_INET6 if ":" in address else socket.AF_INET
        self._free = threading.Semaphore(MAX_CONNECTIONS)
        super().__init__((address, port), handler)

    def server_bind(self) -> None:
        """Listen. The inherited method asks DNS for the machine's name, which may take long."""
        TCPServer.server_bind(self)
        self.server_name, self.server_port = str(self.server_address[0]), self.server_address[1]
        self.setup_environ()

    def verify_request(self, *_: Any) -> bool:
        """Take a connection if there is room."""
        return self._free.acquire(blocking=False)

    def finish_request(self, request: Any, client_address: Any) -> None:
        """Handle the request, then make room for another connection."""
        try:
            super().finish_request(request, client_address)
        except OSError:  # the client was silent, or has left
            pass
        finally:
            self._free.release()
