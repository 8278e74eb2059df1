"""Checks of the TLS certificates that settings name, so that a bad one is reported before anything is started."""

from __future__ import annotations

import ssl
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING

from store_manager.errors import SettingError
from store_manager.utils import tls

if TYPE_CHECKING:
    from collections.abc import Iterator

OPENSSL_WEAK_REASONS = ("TOO_SMALL", "TOO_WEAK")
"""How OpenSSL's error reasons end when a certificate's key or signature is unsafe."""

_RSA, _ELLIPTIC, _ED25519 = "2a864886f70d010101", "2a8648ce3d0201", "2b6570"
_CURVES = ("2a8648ce3d030107", "2b81040022")
"""P-256 and P-384. All of these are object identifiers, as certificates encode them."""

_VERSION_TAG, _PUBLIC_KEY = 0xA0, 5
"""The tag of a certificate's optional first field, and the number of its public key among the others."""

_MAX_RSA_BYTES = 4096 // 8 + 30
"""The size of an encoded RSA key of 4,096 bits, with some bytes around it."""


def load_certificate(prefix: str, certificate: str, key: str) -> ssl.SSLContext:
    """Return a server context with a certificate and its key; an empty `key` means that both are in one file.

    Raises SettingError, which names the setting `PREFIX_CERT` or `PREFIX_KEY`.
    """
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    try:
        # The empty password keeps OpenSSL from asking for one on the terminal when the key is encrypted.
        context.load_cert_chain(certificate, key or None, password="")
    except OSError as error:
        if str(getattr(error, "reason", "")).endswith(OPENSSL_WEAK_REASONS):
            raise _rejected_error(f"{prefix}_CERT", certificate, "its key or signature is too weak") from error
        name = f"{prefix}_KEY" if key else f"{prefix}_CERT"
        raise SettingError(
            f"{name} is {key or certificate!r}, but must be a PEM file with the certificate's key, not encrypted",
            setting=name,
        ) from error
    return context


def require_accepted_by_clients(certificate: str, key: str) -> None:
    """Raise SettingError if every client would reject the API's certificate: expired, or not made for a server.

    The standard library does not show a certificate's dates, so a client that trusts only this certificate makes a TLS
    handshake with it, in memory.
    """
    server_context = load_certificate("HTTP_TLS", certificate, key)
    client_context = tls.make_client_context(certificate)
    client_context.check_hostname = False  # only clients know the name that they connect to
    client_context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN  # and which authorities they trust
    to_client, to_server = ssl.MemoryBIO(), ssl.MemoryBIO()
    client = client_context.wrap_bio(to_client, to_server)
    server = server_context.wrap_bio(to_server, to_client, server_side=True)
    try:
        for side in (client, server, client):  # after these three steps the client has verified the certificate
            with suppress(ssl.SSLWantReadError):
                side.do_handshake()
    except ssl.SSLCertVerificationError as error:
        raise _rejected_error("HTTP_TLS_CERT", certificate, error.verify_message) from error
    except ssl.SSLError as error:
        raise _rejected_error("HTTP_TLS_CERT", certificate, "clients have no cipher for its type of key") from error


def require_served(certificate: str) -> None:
    """Raise SettingError if the HTTP server can't use a certificate's type of key: it would end when it loads the key.

    OpenSSL, which checks certificates here, knows more types than rustls, which the server uses. The standard library
    does not show the type, so it is read from the certificate's structure (RFC 5280, 4.1).
    """
    text = Path(certificate).read_text(encoding="utf-8", errors="replace")
    begin, end = "-----BEGIN CERTIFICATE-----", "-----END CERTIFICATE-----"
    first = begin + text.partition(begin)[2].partition(end)[0] + end
    [whole] = _elements(ssl.PEM_cert_to_DER_cert(first))
    fields = [content for tag, content in _elements(next(_elements(whole[1]))[1]) if tag != _VERSION_TAG]
    algorithm, key = (content for _, content in _elements(fields[_PUBLIC_KEY]))
    identifier, *parameters = (content.hex() for _, content in _elements(algorithm))
    if not (
        (identifier == _RSA and len(key) <= _MAX_RSA_BYTES)
        or (identifier == _ELLIPTIC and parameters[0] in _CURVES)
        or identifier == _ED25519
    ):
        raise SettingError(
            f"HTTP_TLS_CERT is {certificate!r}, but must have a key of a type that the server can use: ECDSA on P-256 "
            "or P-384, Ed25519, or RSA of at most 4096 bits, but not RSA-PSS",
            setting="HTTP_TLS_CERT",
        )


def _elements(data: bytes) -> Iterator[tuple[int, bytes]]:
    """Yield the tag and the content of each DER element."""
    at = 0
    while at < len(data):
        tag, length, at = data[at], data[at + 1], at + 2
        if length & 0x80:  # then it is the number of bytes that hold the length
            size = length & 0x7F
            length, at = int.from_bytes(data[at : at + size]), at + size
        yield tag, data[at : at + length]
        at += length


def _rejected_error(name: str, certificate: str, reason: str) -> SettingError:
    return SettingError(
        f"{name} is {certificate!r}, which the other side of a connection would reject: {reason}", setting=name
    )
