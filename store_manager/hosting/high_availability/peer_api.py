"""The channel between the machines: one request and one response, each a line of JSON, over TLS.

Only the nodes' authority is trusted. Addresses change, so no certificate is checked against one.
"""

from __future__ import annotations

import json
import socket
import ssl
import threading
from contextlib import contextmanager, suppress
from socketserver import BaseRequestHandler
from typing import TYPE_CHECKING, Any

from store_manager import machine_files
from store_manager.errors import StoreError
from store_manager.hosting.errors import DeploymentInvalid
from store_manager.hosting.network.first_page_server import MAX_CONNECTIONS, POLL_S, BoundedServer
from store_manager.hosting.server.main import find_address

if TYPE_CHECKING:
    from collections.abc import Callable, Collection, Iterator

PORT = 7009
TIMEOUT_S, SLOW_TIMEOUT_S = 3.0, 20.0
MAX_BYTES, MAX_CONNECTIONS_PER_DEVICE = 2**20, 12
MAX_STRANGERS = MAX_CONNECTIONS - 2 * MAX_CONNECTIONS_PER_DEVICE
"""The other connections are reserved for the addresses of the two other members."""

Message = dict[str, Any]


class MachineSilent(DeploymentInvalid):
    """A machine of the shop does not respond."""


def make_context(protocol: ssl._SSLMethod = ssl.PROTOCOL_TLS_CLIENT) -> ssl.SSLContext:
    """Return the TLS settings of a member. Raises DeploymentInvalid."""
    context = ssl.SSLContext(protocol)
    context.check_hostname = False
    try:
        context.load_verify_locations(machine_files.AUTHORITY.path)
        context.load_cert_chain(machine_files.MACHINE_KEY.path)
    except OSError as error:
        raise DeploymentInvalid(
            f"The certificates in {machine_files.MACHINES.path} are damaged. "
            "Copy them from another machine of the shop."
        ) from error
    return context


def make_joining_context(authority_pem: str | None) -> ssl.SSLContext:
    """Return the TLS settings of a machine that is no member yet. Without an authority, it trusts any machine."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    if authority_pem:
        context.load_verify_locations(cadata=authority_pem)
    else:
        context.verify_mode = ssl.CERT_NONE
    return context


def call(address: str, context: ssl.SSLContext, request: Message, timeout_s: float = SLOW_TIMEOUT_S) -> Message:
    """Return a machine's response. Raises MachineSilent, and DeploymentInvalid with its reason if it refuses."""
    try:
        with socket.create_connection((address, PORT), timeout_s) as plain, context.wrap_socket(plain) as connection:
            _send(connection, request)
            response = _receive(connection)
    except (OSError, ValueError) as error:
        raise MachineSilent(
            f"The shop's machine at {address} does not answer at TCP port {PORT}. Check that its store runs, and that "
            "no firewall blocks that port."
        ) from error
    if "refusal" in response:
        raise DeploymentInvalid(str(response["refusal"]))
    return response


def accepts(address: str, port: int) -> bool:
    """Tell whether a connection to a port succeeds."""
    with suppress(OSError), socket.create_connection((address, port), TIMEOUT_S):
        return True
    return False


@contextmanager
def serving(
    host: str, respond: Callable[[Message, bool], Message], list_members: Callable[[], Collection[str]] = tuple
) -> Iterator[None]:
    """Serve in the background. `respond` learns whether the caller is a member, and refuses by raising StoreError."""
    context = make_context(ssl.PROTOCOL_TLS_SERVER)
    context.verify_mode = ssl.CERT_OPTIONAL

    class Handler(BaseRequestHandler):
        def handle(self) -> None:
            self.request.settimeout(2 * TIMEOUT_S)
            with context.wrap_socket(self.request, server_side=True) as connection:
                try:
                    response = respond(_receive(connection), bool(connection.getpeercert()))
                except StoreError as error:
                    response = {"refusal": error.message}
                except ValueError, LookupError, TypeError, AttributeError, RecursionError:
                    response = {"refusal": "The request is malformed."}
                _send(connection, response)

    with _Server(list_members, find_address(host, PORT), PORT, Handler) as server:
        threading.Thread(target=server.serve_forever, args=(POLL_S,), name="channel", daemon=True).start()
        try:
            yield
        finally:
            server.shutdown()


class _Server(BoundedServer):
    """Other devices can't take all connections, which would keep the members from hearing each other."""

    def __init__(self, list_members: Callable[[], Collection[str]], *arguments: Any) -> None:
        super().__init__(*arguments)
        self._list_members = list_members
        self._sources: dict[Any, str] = {}

    def verify_request(self, *arguments: Any) -> bool:
        request, source = arguments[0], arguments[1][0].removeprefix("::ffff:")
        sources, members = list(self._sources.values()), self._list_members()
        if source not in members and sum(one not in members for one in sources) >= MAX_STRANGERS:
            return False
        if sources.count(source) >= MAX_CONNECTIONS_PER_DEVICE or not super().verify_request():
            return False
        self._sources[request] = source
        return True

    def shutdown_request(self, request: Any) -> None:
        self._sources.pop(request, None)
        super().shutdown_request(request)


def _send(connection: ssl.SSLSocket, message: Message) -> None:
    connection.sendall(json.dumps(message).encode() + b"\n")


def _receive(connection: ssl.SSLSocket) -> Message:
    with connection.makefile("rb") as file:
        message = json.loads(file.readline(MAX_BYTES))
    if not isinstance(message, dict):
        raise ValueError("not an object")  # noqa: TRY004 - as for any other malformed line
    return message
