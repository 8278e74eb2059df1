"""Serves what a device needs before it trusts the store: the first page and the root certificate.

This application has no other route and no database, so nothing else can cross the network unencrypted.
"""

from __future__ import annotations

import errno
import socket
import threading
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from socketserver import BaseRequestHandler, TCPServer, ThreadingMixIn
from typing import TYPE_CHECKING, Any
from wsgiref.simple_server import WSGIRequestHandler, WSGIServer

import click
from flask import Flask, Response

import store_manager
from store_manager import machine_files
from store_manager.controllers.access import first_page
from store_manager.hosting.network import short_address
from store_manager.hosting.server.main import find_address

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.hosting.network.authorities import Identity
    from store_manager.settings import Settings

MAX_CONNECTIONS = 64
SILENCE_TIMEOUT_S = 10
POLL_S = 0.1


def create_app(store_url: str, root_pem: str, *, leads_to_till: bool = False) -> Flask:
    """Return the application with the two routes. With `leads_to_till`, a known device leaves the page at once."""
    app = Flask(__name__, static_folder=None, template_folder=Path(store_manager.__file__).parent / "web" / "templates")
    app.add_url_rule("/", "first-page", lambda: first_page.respond(store_url, leads_to_till=leads_to_till))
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
    """Serve in the background, at the port after HTTP_PORT. Raises AddressError.

    It also serves the short address, if that is on. If it can't, it only warns.
    """
    address = find_address(settings.http_host, settings.first_page_port)
    with ExitStack() as stack:
        app = create_app(settings.store_url, root.certificate_pem)
        stack.enter_context(_listening(address, settings.first_page_port, app))
        _mark_short_address(is_served=False)  # a store that was killed has left its mark
        if short_address.is_wanted(settings):
            app = create_app(settings.store_url, root.certificate_pem, leads_to_till=True)
            try:
                stack.enter_context(_listening(address, short_address.PORT, app))
            except OSError as error:
                click.echo(f"Warning: {_explain(error)}. {short_address.describe_loss(settings)}", err=True)
            else:
                _mark_short_address(is_served=True)
                stack.callback(_mark_short_address, is_served=False)
        yield


def _explain(error: OSError) -> str:
    if error.errno == errno.EADDRINUSE:
        return f"another program uses port {short_address.PORT}"
    if error.errno == errno.EACCES:
        return f"without its systemd unit, the store may not use port {short_address.PORT}"
    return f"port {short_address.PORT} can't be used ({error.strerror})"


def _mark_short_address(*, is_served: bool) -> None:
    mark = machine_files.SHORT_ADDRESS_SERVED
    with suppress(OSError):  # a full disk must not stop the store
        if is_served:
            mark.path.parent.mkdir(parents=True, exist_ok=True)
            mark.path.touch()
        else:
            mark.delete()


@contextmanager
def _listening(address: str, port: int, app: Flask) -> Iterator[None]:
    with BoundedServer(address, port, _Handler) as server:
        server.set_app(app)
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
