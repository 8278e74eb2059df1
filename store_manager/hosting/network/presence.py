"""What `run` does for a managed installation: it renews the certificate, and lets devices find the store."""

from __future__ import annotations

import http.client
import json
import socket
import ssl
import threading
from contextlib import closing, contextmanager, suppress
from dataclasses import replace
from typing import TYPE_CHECKING

import click

from store_manager import clocks, logs, machine_files
from store_manager.errors import SettingError, StoreError
from store_manager.hosting.network import host_names, interfaces, shop_certificates
from store_manager.services.system import alarms
from store_manager.utils import tls

if TYPE_CHECKING:
    from collections.abc import Iterator

    from store_manager.hosting.network.mdns import Sharing
    from store_manager.settings import Settings

CHECK_EVERY_S = 30.0
"""How often the certificate is checked. The clock may be corrected at any time after a boot."""

PROBE_TIMEOUT_S = 5.0


def require_no_other_https(settings: Settings) -> None:
    """Raise SettingError if the settings bring a certificate or a proxy of their own."""
    if settings.http_tls_cert or settings.http_trusted_proxies:
        name = "HTTP_TLS_CERT" if settings.http_tls_cert else "HTTP_TRUSTED_PROXIES"
        raise SettingError(
            f"{name} is set, but a shop of `setup` (STORE_ADDRESS) makes its own certificate, and has no proxy: "
            "use only one of the two",
            setting=name,
        )


@contextmanager
def on_network(settings: Settings, sharing: Sharing | None = None) -> Iterator[Settings]:
    """Serve the first page, announce the name and keep the certificate valid; yield the settings that use it.

    Without STORE_ADDRESS it does nothing. Raises SettingError, DeploymentInvalid and AddressError.
    """
    if not settings.store_address:
        yield settings
        return
    from store_manager.hosting.network import first_page_server, mdns  # noqa: PLC0415 - only such a shop needs their libraries

    require_no_other_https(settings)
    root = shop_certificates.read_root(settings)
    if shop_certificates.is_clock_behind(root):
        click.echo(
            f"Warning: this machine's clock says {clocks.system_time():%Y-%m-%d}, which is before the shop was set up. "
            "Set the clock, or sales get a wrong date.",
            err=True,
        )
    if host_names.is_foreign(settings.store_address):
        click.echo(
            f"Warning: this machine does not have the address {settings.store_address}, so devices can't reach the "
            "store. Give it back to this machine in your router.",
            err=True,
        )
    shop_certificates.renew(settings)
    with first_page_server.serving(settings, root), mdns.announcing(settings, sharing), _renewing(settings):
        yield replace(settings, http_tls_cert=str(shop_certificates.server_file_of(settings)))


@contextmanager
def _renewing(settings: Settings) -> Iterator[None]:
    """Renew the certificate's file when it is due. The server notices that, and replaces its workers."""
    stopping = threading.Event()

    def renew_when_due() -> None:
        reason = None
        while not stopping.wait(CHECK_EVERY_S):
            try:
                shop_certificates.renew(settings)
            except StoreError as error:
                if reason != error.message:
                    click.echo(f"Warning: the certificate can't be renewed. {error.message}", err=True)
                reason = error.message

    threading.Thread(target=renew_when_due, name="certificate", daemon=True).start()
    try:
        yield
    finally:
        stopping.set()


def is_ready(settings: Settings) -> bool:
    """Tell whether this shop's store is ready, with a certificate that its devices accept."""
    return responds(settings, "/readyz")


def find_served_outage(settings: Settings) -> alarms.Alarm | None:
    """Return why this shop's store runs without its node, if it does."""
    outage = alarms.find_outage(settings)
    return outage if outage and responds(settings, "/livez") else None


def find_host(settings: Settings) -> str:
    """Return the address at which this machine reaches its own store."""
    return interfaces.LOOPBACK if settings.http_host == interfaces.EVERY_ADDRESS else settings.http_host


def find_writes(settings: Settings, timeout_s: float = PROBE_TIMEOUT_S) -> str | None:
    """Return which part of the rows this machine's server can write, or None if it does not respond."""
    with suppress(ValueError, TypeError):
        return str(json.loads(_get(settings, "/readyz", timeout_s)[1]).get("writes"))
    return None


def responds(settings: Settings, path: str, timeout_s: float = PROBE_TIMEOUT_S) -> bool:
    """Tell whether this machine's server responds to a GET with success."""
    return _get(settings, path, timeout_s)[0] == http.client.OK


def _get(settings: Settings, path: str, timeout_s: float = PROBE_TIMEOUT_S) -> tuple[int, bytes]:
    if not shop_certificates.has_root(settings):
        return 0, b""
    try:
        return _request(settings, path, timeout_s)
    except OSError, http.client.HTTPException:
        return 0, b""


def find_certificate_fault(settings: Settings, timeout_s: float) -> str | None:
    """Return why a device with this machine's clock would refuse the certificate that the server shows, if so."""
    with suppress(OSError, http.client.HTTPException):
        try:
            _request(settings, "/livez", timeout_s)
        except ssl.SSLCertVerificationError as error:
            return error.verify_message
    return None


def _request(settings: Settings, path: str, timeout_s: float) -> tuple[int, bytes]:
    root = machine_files.ROOT_CERTIFICATE.inside(shop_certificates.folder_of(settings))
    context = tls.make_client_context(root.path)
    with closing(http.client.HTTPConnection(settings.store_address, settings.http_port)) as connection:
        plain = socket.create_connection((find_host(settings), settings.http_port), timeout_s)
        connection.sock = context.wrap_socket(plain, server_hostname=settings.store_address)
        connection.request("GET", path, headers={logs.WATCH_HEADER: "1"})
        response = connection.getresponse()
        return response.status, response.read()
